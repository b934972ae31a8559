// The rules about a topic: its replication, reassignments, hot keys and retention. Pure.
#pragma once
#include <map>

#include "config/broker_settings.h"
#include "metadata/image.h"
#include "monitor/finding.h"
#include "monitor/groups/leader_source.h"
#include "monitor/history/event.h"
#include "storage/last_runs.h"

namespace mq::monitor {

using StorageFaults = std::map<NodeId, std::string>;  // why brokers cannot store records: "its disk is full"
using FollowerEvidence = std::map<NodeId, std::vector<std::string>>;  // what leaders say of those outside the ISR

// --- replication.cc

struct ReplicationEvidence {
  metadata::ImageRef image;
  TopicScope scope;                                 // the image has its topic
  std::vector<Event> elections = {}, shrinks = {};  // the newest first
  FollowerEvidence fromLeaders = {};
  StorageFaults storageFaults = {};
};
std::vector<int32_t> partitionsIn(const metadata::Topic& topic, const TopicScope& scope);
std::map<NodeId, std::vector<int32_t>> outsideIsr(const metadata::Topic& topic, const TopicScope& scope);
std::vector<Finding> judgeReplication(const ReplicationEvidence& evidence, const config::BrokerSettings& settings,
                                      WallMs now);

// --- reassignments.cc

// `offsets` belong to `moving`, or are empty. `file` has this broker's throttles.
std::vector<Finding> judgeReassignments(const metadata::Image& image, const std::vector<TopicPartition>& moving,
                                        const GatheredOffsets& offsets, StorageFaults faults,
                                        const config::BrokerSettings& file);

// --- hot_keys.cc

struct HotPartition {
  int32_t partition = 0;
  int64_t records = 0;
  double meanOfOthers = 0;
};
struct KeySample {
  struct Key {
    std::string quoted;
    int64_t records = 0;
    double share = 0;
  };
  uint64_t sampledRecords = 0, keylessRecords = 0;
  std::vector<Key> keys;  // the most frequent first
};
// `recent` has the number of recent records of each partition where that is known. The hottest comes first.
std::vector<HotPartition> hotPartitions(const std::map<int32_t, int64_t>& recent, std::optional<int32_t> only);
Finding hotFinding(const std::string& topic, const HotPartition& hot, Duration within, const Result<KeySample>& sample);

// --- retention.cc

struct Deletion {  // as mq-api(7) describes it for the segments of a partition
  std::string state, rule, summary;
  std::optional<std::string> heldBy;
  std::optional<int64_t> atMs, bytesUntil, limitMs, limitBytes;
};
// storage::LastRuns without the leader's clock.
struct LastDeletion {
  int64_t agoMs = 0;
  storage::DeletionRun::Reason reason = {};  // its numbers are sent to other brokers
  int64_t first = 0, end = 0;
  // Of the newest deleted record, if retention deleted it: its timestamp, its age by that, and its time on the leader.
  std::optional<int64_t> timestampMs = std::nullopt, ageMs = std::nullopt, storedMs = std::nullopt;
};
struct LastCompaction {
  int64_t agoMs = 0;
  uint64_t read = 0, removed = 0;
  uint32_t fruitlessRuns = 0;
};
struct PartitionRuns {
  int32_t partition = 0;
  std::optional<LastDeletion> deletion = std::nullopt;
  std::optional<LastCompaction> compaction = std::nullopt;
  std::string compactionFailure = {};
};
std::string_view whyCleanerIsOff(const config::BrokerSettings& settings);  // a literal; empty: it is on
PartitionRuns runsOf(int32_t partition, const storage::LastRuns& runs, std::string_view cleanerOff, WallMs now);
std::vector<Finding> lastRunConcerns(const std::string& topic, const PartitionRuns& runs,
                                     const config::TopicSettings& settings);

struct PartitionRetention {
  std::optional<Deletion> total, local;
  int64_t compactedEnd = 0;
  std::string tierProblem;
  PartitionRuns lastRuns = {};
};
std::vector<Finding> judgeRetention(const std::string& topic, const std::vector<PartitionRetention>& partitions,
                                    const config::TopicSettings& settings);

}  // namespace mq::monitor
