#include "config/topic_settings.h"

#include <algorithm>

#include "config/broker_settings.h"
#include "config/names.h"
#include "config/text.h"

namespace mq::config {
namespace {

using T = TopicSettings;
constexpr int64_t kHour = 3600000;
constexpr Change kLive = Change::live;
constexpr std::string_view kNeverMs = "9223372036854775807";

constexpr Setting kDurability[] = {
    {.name = "durability",
     .broker = "durability",
     .field = &kField<&T::durability>,
     .change = kLive,
     .copied = Copied::no,
     .own = true,
     .doc = "When a write is acknowledged. fsync: after the leader (acks=1) or every in-sync replica (acks=all) has "
            "synced it to disk; concurrent writes share one sync. page-cache: as in Kafka, once the operating system "
            "has the data, so a power loss or kernel crash can lose acknowledged records on that machine."},
    {.name = "flush.messages",
     .broker = "log.flush.interval.messages",
     .field = &kField<&T::flushMessages>,
     .min = 1,
     .change = kLive,
     .doc = "The log is synced after at most this many records. 1 syncs every write before it is acknowledged. It only "
            "adds syncs and never weakens the durability setting."},
    {.name = "flush.ms",
     .broker = "log.flush.interval.ms",
     .aliases = {{{"log.flush.scheduler.interval.ms", 1}}},
     .field = &kField<&T::flushMs>,
     .min = 0,
     .change = kLive,
     .doc = "The log is synced at most this long after a write. It only adds syncs and never weakens the durability "
            "setting."},
};

constexpr Setting kBatches[] = {
    {.name = "compression.type",
     .broker = "compression.type",
     .field = &kField<&T::compression>,
     .change = kLive,
     .doc = "How batches are stored. auto: an uncompressed batch is compressed with lz4 if it is large enough and "
            "shrinks by an eighth; clients that are not known to read lz4 receive it uncompressed. producer: batches "
            "are stored as sent. uncompressed, gzip, snappy, lz4, zstd: every batch is converted to that codec."},
    {.name = "compression.gzip.level",
     .broker = "compression.gzip.level",
     .field = &kField<&T::gzipLevel>,
     .min = -1,
     .max = 9,
     .change = kLive,
     .doc = "Compression level for compression.type=gzip: 1 to 9, or -1 for zlib's default. As in Kafka, a request "
            "that sets 0 is refused."},
    {.name = "compression.lz4.level",
     .broker = "compression.lz4.level",
     .field = &kField<&T::lz4Level>,
     .min = 1,
     .max = 17,
     .change = kLive,
     .doc = "Compression level for compression.type=lz4. compression.type=auto always uses the fastest level."},
    {.name = "compression.zstd.level",
     .broker = "compression.zstd.level",
     .field = &kField<&T::zstdLevel>,
     .min = -131072,
     .max = 22,
     .change = kLive,
     .doc = "Compression level for compression.type=zstd."},
    {.name = "max.message.bytes",
     .broker = "message.max.bytes",
     .field = &kField<&T::maxMessageBytes>,
     .min = 0,
     .change = kLive,
     .sim = {4096, 1048588},
     .doc = "Maximum size of a record batch, as the producer sent it."},
    {.name = "max.decompressed.message.bytes",
     .broker = "max.decompressed.message.bytes",
     .field = &kField<&T::maxDecompressedBytes>,
     .min = 1,
     .max = 2147483639,
     .change = kLive,
     .doc = "Maximum size of one record in a compressed batch after decompression. A batch with a larger record is "
            "refused."},
    {.name = "message.timestamp.type",
     .broker = "log.message.timestamp.type",
     .field = &kField<&T::timestampType>,
     .change = kLive,
     .doc = "Whether a record keeps the producer's timestamp (CreateTime) or gets the broker's time of the append "
            "(LogAppendTime)."},
    {.name = "message.timestamp.before.max.ms",
     .broker = "log.message.timestamp.before.max.ms",
     .field = &kField<&T::timestampBeforeMaxMs>,
     .min = 0,
     .change = kLive,
     .doc = "With CreateTime, the broker refuses a record whose timestamp is more than this before its own clock."},
    {.name = "message.timestamp.after.max.ms",
     .broker = "log.message.timestamp.after.max.ms",
     .field = &kField<&T::timestampAfterMaxMs>,
     .min = 0,
     .change = kLive,
     .doc = "With CreateTime, the broker refuses a record whose timestamp is more than this after its own clock."},
};

constexpr Setting kReplicas[] = {
    {.name = "balance.mode",
     .broker = "balance.mode",
     .field = &kField<&T::balanceMode>,
     .change = kLive,
     .copied = Copied::no,
     .own = true,
     .doc =
         "Which replicas the controller moves by itself. repair: only those of brokers and disks that stay down. on: "
         "it also relieves full disks, restores the spread over racks, and fills new brokers. off: none, and it "
         "cancels its moves. The strictest one of a topic's and all nodes' values applies."},
    {.name = "min.insync.replicas",
     .broker = "min.insync.replicas",
     .field = &kField<&T::minInSyncReplicas>,
     .min = 0,
     .change = kLive,
     .copied = Copied::no,
     .doc = "A write with acks=all is refused while fewer replicas are in sync. The partition's number of replicas "
            "caps the value. 0 selects 2 for a partition with three or more replicas and 1 otherwise; DescribeConfigs "
            "shows the selected number."},
    {.name = "unclean.leader.election.enable",
     .broker = "unclean.leader.election.enable",
     .field = &kField<&T::uncleanLeaderElection>,
     .change = kLive,
     .copied = Copied::no,
     .doc = "Whether an out-of-sync replica may become leader when no other replica is available. Such an election can "
            "lose acknowledged records."},
    {.name = "leader.replication.throttled.replicas",
     .field = &kField<&T::leaderThrottledReplicas>,
     .change = kLive,
     .transient = true,
     .doc = "Replicas whose outgoing replication is throttled: a list of PARTITION:BROKER, or * for all."},
    {.name = "follower.replication.throttled.replicas",
     .field = &kField<&T::followerThrottledReplicas>,
     .change = kLive,
     .transient = true,
     .doc = "Replicas whose incoming replication is throttled: a list of PARTITION:BROKER, or * for all."},
};

constexpr Setting kSegments[] = {
    {.name = "segment.bytes",
     .broker = "log.segment.bytes",
     .field = &kField<&T::segmentBytes>,
     .min = 1048576,
     .change = kLive,
     .doc = "The log rolls to a new segment when the active one would exceed this size."},
    // Behind segment.bytes in this table, so that it wins where both are given.
    {.name = "internal.segment.bytes",
     .field = &kField<&T::segmentBytes>,
     .min = 14,
     .change = kLive,
     .hidden = true,
     .sim = {1024, 65536},
     .doc = "segment.bytes without its lower bound, for tests."},
    {.name = "segment.ms",
     .broker = "log.roll.ms",
     .aliases = {{{"log.roll.hours", kHour}}},
     .field = &kField<&T::segmentMs>,
     .min = 1,
     .change = kLive,
     .off = kNeverMs,
     .sim = {1000, 600000},
     .doc = "The log rolls to a new segment when the first record of the active one is older than this, so that "
            "retention and compaction can process it."},
    {.name = "segment.jitter.ms",
     .broker = "log.roll.jitter.ms",
     .aliases = {{{"log.roll.jitter.hours", kHour}}},
     .field = &kField<&T::segmentJitterMs>,
     .min = 0,
     .change = kLive,
     .doc =
         "A random time up to this value is subtracted from segment.ms, so that partitions do not all roll at once."},
    {.name = "segment.index.bytes",
     .broker = "log.index.size.max.bytes",
     .field = &kField<&T::segmentIndexBytes>,
     .min = 4,
     .change = kLive,
     .doc = "The log rolls to a new segment when the offset index or time index reaches this size."},
    {.name = "index.interval.bytes",
     .broker = "log.index.interval.bytes",
     .field = &kField<&T::indexIntervalBytes>,
     .min = 0,
     .change = kLive,
     .sim = {64, 8192},
     .doc = "Approximate number of log bytes between two index entries."},
    {.name = "preallocate",
     .broker = "log.preallocate",
     .field = &kField<&T::preallocate>,
     .change = kLive,
     .unused = true,
     .doc = "No effect: mq reserves disk space by itself as a segment grows."},
    {.name = "file.delete.delay.ms",
     .broker = "log.segment.delete.delay.ms",
     .field = &kField<&T::fileDeleteDelayMs>,
     .min = 0,
     .change = kLive,
     .doc = "Time that the files of a deleted segment stay on disk."},
};

constexpr Setting kCleanup[] = {
    {.name = "cleanup.policy",
     .broker = "log.cleanup.policy",
     .field = &kField<&T::cleanup>,
     .change = kLive,
     .deletes = Deletes::withAnyPolicy,
     .copied = Copied::always,
     .doc = "How old records are removed. delete removes whole segments according to retention.ms and retention.bytes. "
            "compact keeps the latest record of each key. Both can be given. Empty: nothing is removed."},
    {.name = "retention.ms",
     .broker = "log.retention.ms",
     .aliases = {{{"log.retention.minutes", 60000}, {"log.retention.hours", kHour}}},
     .field = &kField<&T::retentionMs>,
     .min = -1,
     .change = kLive,
     .deletes = Deletes::byRetention,
     .copied = Copied::always,
     .off = "-1",
     .doc = "A segment is deleted when its newest record is older than this. -1: no time limit."},
    {.name = "retention.bytes",
     .broker = "log.retention.bytes",
     .field = &kField<&T::retentionBytes>,
     .floor = -1,
     .change = kLive,
     .deletes = Deletes::byRetention,
     .copied = Copied::always,
     .off = "-1",
     .doc = "The oldest segment of a partition is deleted if the partition still has this size without it. The limit "
            "applies to each partition. -1 or any other negative value: no size limit."},
    {.name = "retention.policy",
     .field = &kField<&T::retentionPolicy>,
     .max = 4096,
     .change = kLive,
     .deletes = Deletes::byRetention,
     .own = true,
     .doc = "Retention policy of a plugin, as NAME or NAME:ARGUMENT. It can delete records earlier or keep them longer "
            "than retention.ms and retention.bytes. consumed:GROUP,GROUP deletes what all these groups have consumed. "
            "While the policy is missing or fails, retention deletes nothing. Empty: no policy."},
    {.name = "min.cleanable.dirty.ratio",
     .broker = "log.cleaner.min.cleanable.ratio",
     .field = &kField<&T::minCleanableDirtyRatio>,
     .min = 0,
     .max = 1,
     .change = kLive,
     .doc = "A partition is compacted when at least this fraction of its log is uncompacted."},
    {.name = "min.compaction.lag.ms",
     .broker = "log.cleaner.min.compaction.lag.ms",
     .field = &kField<&T::minCompactionLagMs>,
     .min = 0,
     .change = kLive,
     .deletes = Deletes::byCompaction,
     .off = "0",
     .doc = "Minimum age of a record before compaction may remove it."},
    {.name = "max.compaction.lag.ms",
     .broker = "log.cleaner.max.compaction.lag.ms",
     .field = &kField<&T::maxCompactionLagMs>,
     .min = 1,
     .change = kLive,
     .deletes = Deletes::byCompactingSooner,
     .off = kNeverMs,
     .doc = "Maximum time before a record becomes eligible for compaction."},
    {.name = "delete.retention.ms",
     .broker = "log.cleaner.delete.retention.ms",
     .field = &kField<&T::deleteRetentionMs>,
     .min = 0,
     .change = kLive,
     .deletes = Deletes::byCompaction,
     .off = kNeverMs,
     .doc = "Time that compaction keeps tombstones and transaction markers, so that consumers can read them. They are "
            "also kept until every replica of the partition has compacted past them."},
};

constexpr Setting kRemote[] = {
    {.name = "remote.storage.enable",
     .field = &kField<&T::remoteStorage>,
     .change = kLive,
     .deletes = Deletes::withAnyPolicy,
     .copied = Copied::no,
     .doc = "Whether sealed segments are copied to the store that remote.log.storage.url names. retention.ms and "
            "retention.bytes then apply to the whole partition, local and remote."},
    {.name = "local.retention.ms",
     .broker = "log.local.retention.ms",
     .field = &kField<&T::localRetentionMs>,
     .min = -2,
     .change = kLive,
     .copied = Copied::no,
     .doc = "In a tiered topic, the local copy of an uploaded segment is deleted when its newest record is older than "
            "this. -2: the value of retention.ms; -1: no time limit."},
    {.name = "local.retention.bytes",
     .broker = "log.local.retention.bytes",
     .field = &kField<&T::localRetentionBytes>,
     .min = -2,
     .change = kLive,
     .copied = Copied::no,
     .doc = "In a tiered topic, the local copy of an uploaded segment is deleted if the replica still has this size "
            "without it. -2: the value of retention.bytes; -1: no size limit."},
    {.name = "remote.log.copy.disable",
     .field = &kField<&T::remoteCopyDisabled>,
     .change = kLive,
     .copied = Copied::no,
     .doc = "Stops the uploads of a tiered topic. Records in the store stay readable until retention deletes them."},
    {.name = "remote.log.delete.on.disable",
     .field = &kField<&T::remoteDeleteOnDisable>,
     .change = kLive,
     .copied = Copied::no,
     .doc = "Permits remote.storage.enable=false while the store holds records of the topic. Those that are not on the "
            "disk of every in-sync replica are then lost."},
    {.name = "remote.log.recall",
     .field = &kField<&T::remoteRecall>,
     .change = kLive,
     .transient = true,
     .own = true,
     .doc = "Stops the uploads of a tiered topic, copies its records back to every replica, and then deletes them from "
            "the store. mq tier recall sets it."},
    {.name = "remote.copy.lag.ms",
     .broker = "log.remote.copy.lag.ms",
     .field = &kField<&T::remoteCopyLagMs>,
     .min = -1,
     .change = kLive,
     .copied = Copied::no,
     .doc =
         "A sealed segment is uploaded when its newest record is this old, or when remote.copy.lag.bytes is reached. "
         "0: at once; -1: the local retention time."},
    {.name = "remote.copy.lag.bytes",
     .broker = "log.remote.copy.lag.bytes",
     .field = &kField<&T::remoteCopyLagBytes>,
     .min = -1,
     .change = kLive,
     .copied = Copied::no,
     .doc = "A sealed segment is uploaded when this many bytes follow it, or when remote.copy.lag.ms is reached. 0: at "
            "once; -1: the local retention size."},
};

constexpr Setting kTopicShareGroups[] = {
    {.name = "errors.deadletterqueue.group.enable",
     .field = &kField<&TopicSettings::acceptsDeadLetters>,
     .change = kLive,
     .doc = "Whether share groups may write their dead letters to this topic."},
};

constexpr Section kTopicSections[] = {
    {"Durability", kDurability},
    {"Batches", kBatches},
    {"Replicas", kReplicas},
    {"Segments", kSegments},
    {"Cleanup", kCleanup},
    {"Remote storage", kRemote},
    {"Share groups", kTopicShareGroups},
};

const Setting* findTopicRow(std::string_view name) { return find(topicTable(), name); }

Failure unknownTopicSetting(std::string_view name) {
  std::string near = nearest(name, topicNames());
  return failure(Error::invalidConfig, "Unknown topic config name: {}{}", quoted(name),
                 near.empty() ? "" : fmt::format("; did you mean {}?", near));
}

// `unit` is "ms" or "bytes". A negative limit is no limit, and a local one of -2 follows the total one.
Result<void> checkLocalRetention(const TopicSettings& settings, std::string_view unit, int64_t local, int64_t total) {
  if (local == -2 || local == total) return {};
  if (total >= 0 && (local < 0 || local > total)) {
    return failure(Error::invalidConfig, "local.retention.{} ({}) must not be more than retention.{} ({})", unit, local,
                   unit, total);
  }
  if (settings.remoteCopyDisabled) {
    return failure(Error::invalidConfig,
                   "with remote.log.copy.disable=true, local.retention.{} ({}) must be -2 or equal to retention.{} "
                   "({}), because new segments stay on the local disk",
                   unit, local, unit, total);
  }
  return {};
}

// What single values cannot show.
Result<void> checkRelations(const TopicSettings& settings) {
  if (settings.minCompactionLagMs > settings.maxCompactionLagMs) {
    return failure(Error::invalidConfig, "min.compaction.lag.ms ({}) is above max.compaction.lag.ms ({})",
                   settings.minCompactionLagMs, settings.maxCompactionLagMs);
  }
  if (!settings.remoteStorage) return {};
  if (auto ok = checkLocalRetention(settings, "ms", settings.localRetentionMs, settings.retentionMs); !ok) return ok;
  return checkLocalRetention(settings, "bytes", settings.localRetentionBytes, settings.retentionBytes);
}

Result<void> checkTopicValues(const TopicSettings& defaults, const Overrides& overrides) {
  TopicSettings settings = defaults;
  for (const auto& [name, value] : overrides) {
    const Setting* row = findTopicRow(name);
    if (row == nullptr) return unknownTopicSetting(name);
    if (Result<void> assigned = assign(*row, value, &settings); !assigned) return assigned;
  }
  return checkRelations(settings);
}

}  // namespace

Table topicTable() { return kTopicSections; }

bool deleteAlike(const TopicSettings& one, const TopicSettings& other) {
  if (one == other) return true;
  const auto applies = [&one](Deletes how) {
    if (how == Deletes::nothing || how == Deletes::withAnyPolicy) return how == Deletes::withAnyPolicy;
    return how == Deletes::byRetention ? one.cleanup.deletes : one.cleanup.compacts;
  };
  for (const Section& section : topicTable()) {
    for (const Setting& row : section.rows)
      if (applies(row.deletes) && row.field->print(&one) != row.field->print(&other)) return false;
  }
  return true;
}

const Setting* topicRowOf(std::string_view brokerSetting) {
  for (const Section& section : topicTable()) {
    for (const Setting& row : section.rows)
      if (row.broker == brokerSetting || std::ranges::count(row.aliases, brokerSetting, &Alias::name) > 0) return &row;
  }
  return nullptr;
}

std::span<const std::string_view> topicNames() {
  static const std::vector<std::string_view> names = [] {
    std::vector<std::string_view> listed;
    for (const Section& section : topicTable()) {
      for (const Setting& row : section.rows) {
        if (!row.hidden) listed.push_back(row.name);
      }
    }
    std::sort(listed.begin(), listed.end());
    return listed;
  }();
  return names;
}

Result<void> checkTopic(const TopicSettings& defaults, const Overrides& overrides) {
  if (Result<void> checked = checkTopicValues(defaults, overrides); !checked) return checked;
  return refuseNewGzipLevelZero({}, overrides);
}

Result<Overrides> alterTopic(const TopicSettings& defaults, const Overrides& now,
                             std::span<const Alteration> alterations) {
  auto effective = [&](const Setting& row) { return row.field->print(&defaults); };
  Result<Overrides> altered = alter(now, alterations, findTopicRow, unknownTopicSetting, effective);
  if (!altered) return altered;
  if (Result<void> checked = checkTopicValues(defaults, *altered); !checked) return checked.failure();
  if (Result<void> checked = refuseNewGzipLevelZero(now, *altered); !checked) return checked.failure();
  return altered;
}

TopicSettings resolveTopic(const TopicSettings& defaults, const Overrides& overrides,
                           std::vector<std::string>* ignored) {
  TopicSettings settings = defaults;
  for (const auto& [name, value] : overrides) {
    const Setting* row = findTopicRow(name);
    if ((row == nullptr || !assign(*row, value, &settings)) && ignored != nullptr) ignored->push_back(name);
  }
  // internal.segment.bytes wins, whatever the order of names.
  if (auto internal = overrides.find("internal.segment.bytes"); internal != overrides.end()) {
    (void)assign(*findTopicRow(internal->first), internal->second, &settings);
  }
  return settings;
}

std::vector<Entry> describeTopic(const BrokerConfig& broker, const Overrides& overrides) {
  TopicSettings settings = resolveTopic(broker.settings().topicDefaults, overrides);
  std::vector<Entry> entries;
  for (std::string_view name : topicNames())
    entries.push_back(describeRow(*findTopicRow(name), &settings, overrides, Source::dynamicTopic, broker));
  return entries;
}

std::string_view nameOf(BalanceMode mode) { return Names<BalanceMode>::names[static_cast<size_t>(mode)]; }
std::string_view nameOf(Durability durability) { return Names<Durability>::names[static_cast<size_t>(durability)]; }
std::string_view nameOf(CompressionType type) { return Names<CompressionType>::names[static_cast<size_t>(type)]; }
std::string_view nameOf(TimestampType type) { return Names<TimestampType>::names[static_cast<size_t>(type)]; }

bool isOwnTopicSetting(std::string_view name) {
  const Setting* row = find(topicTable(), name);
  return row != nullptr && row->own;
}

bool isOwnTopicValue(std::string_view name, std::string_view value) {
  return isOwnTopicSetting(name) || (name == "compression.type" && value == "auto");
}

}  // namespace mq::config
