// Settings that Kafka 4.4 lets an admin client change and that have no counterpart in mq. Tools and scripts set them as
// a matter of course, so mq checks, stores and describes them. Settings that restrict access are not here: accepting
// one without enforcing it would be unsafe.
#include "config/names.h"
#include "config/text.h"

namespace mq::config {
namespace {

constexpr int64_t kAnyValue = std::numeric_limits<int64_t>::min();

template <class T, int64_t Default>
constexpr Setting unusedRow(std::string_view name, int64_t min, std::string_view doc, bool hidden = false) {
  return {.name = name,
          .field = &kUnusedField<T, Default>,
          .min = min,
          .change = Change::live,
          .unused = true,
          .hidden = hidden,
          .doc = doc};
}

constexpr std::string_view kNoThreadPools = "No effect: the setting shards determines the number of threads.";
constexpr std::string_view kNoTierPools = "No effect: the threads for uploads and downloads do this work.";
constexpr std::string_view kNoAssignmentDelay = "No effect: mq computes a new assignment as soon as the group changes.";
constexpr std::string_view kNoOffload = "No effect: the coordinator computes assignments itself.";

constexpr Setting kUnusedBrokerRows[] = {
    unusedRow<int32_t, 8>("num.io.threads", 1, kNoThreadPools),
    unusedRow<int32_t, 3>("num.network.threads", 1, kNoThreadPools),
    unusedRow<int32_t, 1>("num.replica.fetchers", 1, kNoThreadPools),
    unusedRow<int32_t, 10>("background.threads", 1, kNoThreadPools),
    unusedRow<int64_t, 60000>("sasl.kerberos.min.time.before.relogin", kAnyValue,
                              "No effect: a broker needs no ticket of its own."),
    unusedRow<bool, 1>("transaction.partition.verification.enable", kAnyValue,
                       "No effect: mq always verifies that a partition belongs to the producer's transaction."),
    unusedRow<int32_t, 1000>("group.consumer.assignment.interval.ms", 0, kNoAssignmentDelay),
    unusedRow<int32_t, 1048588>("group.coordinator.cached.buffer.max.bytes", 524288,
                                "No effect: the group coordinator has no such buffer."),
    unusedRow<bool, 0>("follower.fetch.last.tiered.offset.enable", kAnyValue,
                       "No effect: a new replica of a tiered partition always starts after the last tiered offset."),
    unusedRow<int32_t, 500>("remote.fetch.max.wait.ms", 1,
                            "No effect: a download continues when the fetch that started it times out."),
    unusedRow<int64_t, 1073741824>("remote.log.index.file.cache.total.size.bytes", 1,
                                   "No effect: remote.log.cache.bytes limits the cache of tiered storage."),
    unusedRow<int32_t, 10>("remote.log.manager.expiration.thread.pool.size", 1, kNoTierPools),
    unusedRow<int32_t, 2>("remote.log.manager.follower.thread.pool.size", 1, kNoTierPools),
    unusedRow<bool, 0>("remote.log.storage.system.enable", kAnyValue,
                       "No effect: remote.log.storage.url turns tiered storage on."),
};

// A group lists these only if they are set on it.
template <class T, int64_t Default = 0>
constexpr Setting unusedGroupRow(std::string_view name, int64_t min, std::string_view doc) {
  return unusedRow<T, Default>(name, min, doc, true);
}

constexpr Setting kUnusedGroupRows[] = {
    unusedGroupRow<int32_t, 1000>("consumer.assignment.interval.ms", 0, kNoAssignmentDelay),
    unusedGroupRow<bool, 1>("consumer.assignor.offload.enable", kAnyValue, kNoAssignmentDelay),
    unusedGroupRow<bool, 1>("share.assignor.offload.enable", kAnyValue, kNoOffload),
    unusedGroupRow<std::string>("streams.assignor.name", kAnyValue, "No effect: the only assignor is sticky."),
    unusedGroupRow<bool, 1>("streams.assignor.offload.enable", kAnyValue, kNoOffload),
    unusedGroupRow<int32_t, 2>("streams.num.warmup.replicas", 0, "No effect: streams groups get no warm-up tasks."),
};

}  // namespace

std::span<const Setting> unusedBrokerRows() { return kUnusedBrokerRows; }
std::span<const Setting> unusedGroupRows() { return kUnusedGroupRows; }

}  // namespace mq::config
