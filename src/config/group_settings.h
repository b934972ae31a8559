// The settings of consumer, share and streams groups (AlterConfigs of resource type GROUP), by Kafka 4.4's names.
// Effective values are resolved from the broker's (GroupLimits) and the group's overrides, which metadata holds as
// text. Plain values.
#pragma once
#include <cstdint>
#include <vector>

#include "config/setting.h"

namespace mq::config {

class BrokerConfig;
struct BrokerSettings;

struct ConsumerGroupSettings {
  int32_t sessionMs = 45000;
  int32_t heartbeatMs = 5000;
  friend bool operator==(const ConsumerGroupSettings&, const ConsumerGroupSettings&) = default;
};

enum class ShareIsolation : uint8_t { readUncommitted, readCommitted };

struct ShareOffsetReset {
  enum class To : uint8_t { latest, earliest, duration };
  To to = To::latest;
  int64_t durationMs = 0;  // before now
  std::string text = "latest";
  friend bool operator==(const ShareOffsetReset&, const ShareOffsetReset&) = default;
};

struct ShareGroupSettings {
  int32_t sessionMs = 45000;
  int32_t heartbeatMs = 5000;
  int32_t assignmentIntervalMs = 1000;
  int32_t lockMs = 30000;
  int32_t deliveryLimit = 5;
  int32_t locksMax = 2000;
  int32_t retryBackoffMs = 0;
  ShareOffsetReset offsetReset = {};
  ShareIsolation isolation = ShareIsolation::readUncommitted;
  bool allowsRenewal = true;
  std::string deadLetterTopic = {};  // empty: none
  bool deadLetterCopiesRecord = false;
  friend bool operator==(const ShareGroupSettings&, const ShareGroupSettings&) = default;
};

struct StreamsGroupSettings {
  int32_t sessionMs = 45000;
  int32_t heartbeatMs = 5000;
  int32_t assignmentIntervalMs = 1000;
  int32_t standbys = 0;
  int32_t taskOffsetIntervalMs = 60000;
  int32_t initialDelayMs = 3000;
  int64_t acceptableLag = 10000;
  std::string clientTags = {};  // separated by commas
  friend bool operator==(const StreamsGroupSettings&, const StreamsGroupSettings&) = default;
};

// What the rows of groupTable() point into.
struct AllGroupSettings {
  ConsumerGroupSettings consumer;
  ShareGroupSettings share;
  StreamsGroupSettings streams;
};

// group.share.* and group.streams.*. Only the members that `least` and `most` name have bounds.
struct ShareLimits {
  ShareGroupSettings defaults;
  ShareGroupSettings least{.sessionMs = 45000,
                           .heartbeatMs = 5000,
                           .assignmentIntervalMs = 0,
                           .lockMs = 15000,
                           .deliveryLimit = 2,
                           .locksMax = 100};
  ShareGroupSettings most{.sessionMs = 60000,
                          .heartbeatMs = 15000,
                          .assignmentIntervalMs = 15000,
                          .lockMs = 60000,
                          .deliveryLimit = 10,
                          .locksMax = 4000};
  friend bool operator==(const ShareLimits&, const ShareLimits&) = default;
};
struct StreamsLimits {
  StreamsGroupSettings defaults;
  StreamsGroupSettings least{
      .sessionMs = 45000, .heartbeatMs = 5000, .assignmentIntervalMs = 0, .standbys = 0, .taskOffsetIntervalMs = 15000};
  StreamsGroupSettings most{.sessionMs = 60000,
                            .heartbeatMs = 15000,
                            .assignmentIntervalMs = 15000,
                            .standbys = 2,
                            .taskOffsetIntervalMs = INT32_MAX};
  friend bool operator==(const StreamsLimits&, const StreamsLimits&) = default;
};

inline constexpr std::string_view kDeadLetterTopicSetting = "errors.deadletterqueue.topic.name";

// What the broker allows all groups. The first three are group.consumer.*.
struct GroupLimits {
  ConsumerGroupSettings defaults;
  ConsumerGroupSettings least{.sessionMs = 45000, .heartbeatMs = 5000};
  ConsumerGroupSettings most{.sessionMs = 60000, .heartbeatMs = 15000};
  ShareLimits share = {};
  StreamsLimits streams = {};
  static GroupLimits of(const BrokerSettings& broker);
};

Table groupTable();

// As checkTopic, alterTopic, resolveTopic and describeTopic (topic_settings.h).
Result<void> checkGroup(const GroupLimits& limits, const Overrides& overrides);
Result<Overrides> alterGroup(const GroupLimits& limits, const Overrides& now, std::span<const Alteration> alterations);
// What was committed under other limits is brought into those of today.
ConsumerGroupSettings resolveGroup(const GroupLimits& limits, const Overrides& overrides);
// An override that is invalid or outside the limits counts as unset.
StreamsGroupSettings resolveStreamsGroup(const GroupLimits& limits, const Overrides& overrides);
ShareGroupSettings resolveShareGroup(const GroupLimits& limits, const Overrides& overrides);
std::vector<Entry> describeGroup(const BrokerConfig& broker, const Overrides& overrides);

}  // namespace mq::config
