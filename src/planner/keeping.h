// The rules for keeping deleted topics and records, which the controller, the leaders and the commands share. Pure.
#pragma once
#include <vector>

#include "config/broker_settings.h"
#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::planner {

enum class NotKept : uint8_t {
  no,        // deletions are kept
  level,     // cluster.version is too low
  window,    // log.restore.window.ms is 0
  internal,  // the topic holds the state of coordinators
  excluded,  // by log.restore.exclude
  copy,      // a link copies the topic from another cluster
};
NotKept whyNotKept(const metadata::Image& image, const config::BrokerSettings& settings, const metadata::Topic& topic);

// Unlimited without cleanup.policy=delete.
metadata::Retention retentionOf(const config::TopicSettings& settings);
metadata::FileRetention fileRetentionOf(const config::TopicSettings& defaults);
// The topic defaults of a broker, as far as retention goes. `own` stands in for a file that is not recorded.
config::TopicSettings retentionDefaultsOf(const metadata::Image& image, NodeId node, const config::BrokerConfig& own);
// Those that any broker has; never none.
std::vector<config::TopicSettings> retentionDefaultsOfBrokers(const metadata::Image& image,
                                                              const config::BrokerConfig& own);

// What a restore can do for one partition of a live topic: wanted <= available <= start <= its visible start.
struct RecordsRestore {
  Offset wanted;     // the visible start at the time that was asked for
  Offset available;  // the records below it are gone
  Offset start;      // the present retention would delete the records below it again
  metadata::HiddenRemoval removal = metadata::HiddenRemoval::none;  // of the last records below `available`
};
// `hidden` may be null. The offsets are the leader's (replica::HiddenStatus).
RecordsRestore planRecordsRestore(const metadata::Hidden* hidden, WallMs since, metadata::StoredStart storedStart,
                                  Offset visibleStart, Offset retainedFrom);

// Whether an unclean election has cut off deleted records that a restore to `start` would have brought back.
bool isCutFromRestore(const metadata::Hidden& hidden, const metadata::CutHidden& cut, Offset start);

// Before cluster.version goes below kClusterVersionRestore, where hidden records would reappear.
Result<void> checkNothingKept(const metadata::Image& image);
std::vector<metadata::Record> recordsForgettingHidden(const metadata::Image& image);

}  // namespace mq::planner
