#include "admin/partitions.h"

#include <algorithm>
#include <ranges>

#include "admin/changes.h"
#include "admin/lookup.h"
#include "base/saturating.h"

namespace mq::admin {
namespace {

// The leader's own write gets at least this long, so that a deletion with a timeout of 0 can succeed.
constexpr Duration kOwnDeleteWithin = 10s;
constexpr Duration kReplicatedDeleteWithin = 1s;
// If the controller has not recorded a trim by then, its records are removed instead of kept.
constexpr Duration kKeepingAwaitedFor = 5s;

// Runs fn(partition) on the shard that owns it.
template <class T, class Fn>
kj::Promise<Result<T>> atPartition(Context& context, const Result<metadata::TopicRef>& topic, int32_t index, Fn fn) {
  const Located located = locate(topic, index);
  if (located.error != Error::none) return Result<T>(located.error);
  return atOwner(context, located.id, [id = located.id, fn](replica::Partitions& partitions) -> kj::Promise<Result<T>> {
    if (replica::Partition* partition = partitions.find(id)) return fn(*partition);
    return Result<T>(partitions.whyMissing(id));
  });
}

// A damaged log can be trimmed whatever its topic is, because nothing else brings its last replica back.
kj::Promise<Result<Offset>> deleteAtOwner(Context& context, const Located& located, Offset before, bool isInternalTopic,
                                          Duration patience) {
  if (located.error != Error::none) return Result<Offset>(located.error);
  return atOwner(context, located.id,
                 [id = located.id, before, isInternalTopic,
                  patience](replica::Partitions& partitions) -> kj::Promise<Result<Offset>> {
                   replica::Partition* partition = partitions.find(id);
                   if (partition != nullptr && partition->isLeader() && partition->offlineReason())
                     return partitions.trimDamaged(id, before);
                   if (isInternalTopic) return Result<Offset>(Error::invalidTopicException);
                   if (partition == nullptr) return Result<Offset>(partitions.whyMissing(id));
                   return partition->deleteRecords(before, patience);
                 });
}

Result<Offset> startIfReadable(replica::Partition& partition) {
  if (!partition.isLeader() || partition.offlineReason()) return Error::notLeaderOrFollower;
  return partition.logStart();
}

// When the controller recorded the trim that has moved the start to this offset. nullopt: its records are not kept.
std::optional<WallMs> keptTrimTime(const metadata::Image& image, const TopicIdPartition& id, Offset start) {
  const metadata::HiddenRef hidden = image.hidden(id);
  if (!hidden || hidden->start < start || hidden->removeBelow >= start) return std::nullopt;
  for (const metadata::HidingStep& step : hidden->steps | std::views::reverse)
    if (step.from < start) return step.last;
  return std::nullopt;
}

template <class T>
kj::Promise<Result<T>> timingOut(Context& context, Duration limit, kj::Promise<Result<T>> promise) {
  return promise.exclusiveJoin(context.shard().after(limit).then([]() -> Result<T> { return Error::requestTimedOut; }));
}

// A request can name many partitions, so only the first result carries the message of a denial.
template <class T>
Co<std::vector<Result<T>>> resultsInOrder(Result<metadata::TopicRef> topic,
                                          std::vector<kj::Promise<Result<T>>> pending) {
  std::vector<Result<T>> results;
  results.reserve(pending.size());
  for (auto& promise : pending) results.push_back(co_await kj::mv(promise));
  if (!topic && !results.empty()) results.front() = topic.failure();
  co_return results;
}

}  // namespace

Co<std::vector<Result<replica::FoundOffset>>> findOffsets(Context& context, const Principal& principal,
                                                          std::string topic, std::vector<OffsetQuery> queries,
                                                          int32_t timeoutMs) {
  const Duration tieredTimeout =
      durationOfMs(timeoutMs > 0 ? timeoutMs : context.settings().remoteListOffsetsTimeoutMs);
  auto found = findTopic(context, principal, Operation::describe, topic);
  std::vector<kj::Promise<Result<replica::FoundOffset>>> pending;
  pending.reserve(queries.size());
  for (const OffsetQuery& query : queries) {
    pending.push_back(
        atPartition<replica::FoundOffset>(context, found, query.partition, [query](replica::Partition& partition) {
          if (query.isOfThisReplica) return partition.findReplicaOffset(query.timestamp, query.currentLeaderEpoch);
          return partition.findOffset(query.timestamp, query.isolation, query.currentLeaderEpoch);
        }));
    if (found && !context.image().tierHead({(*found)->id, query.partition})->isEmpty())
      pending.back() = timingOut(context, tieredTimeout, kj::mv(pending.back()));
  }
  co_return co_await resultsInOrder(std::move(found), std::move(pending));
}

Co<std::vector<Result<replica::Partition::EpochEnd>>> findEpochEnds(Context& context, const Principal& principal,
                                                                    std::string topic,
                                                                    std::map<int32_t, int32_t> epochs) {
  using End = replica::Partition::EpochEnd;
  auto found = findTopic(context, principal, Operation::describe, topic);
  std::vector<kj::Promise<Result<End>>> pending;
  pending.reserve(epochs.size());
  for (const auto& asked : epochs) {
    const auto find = [epoch = LeaderEpoch(asked.second)](replica::Partition& partition) {
      return partition.findEpochEnd(epoch, kNoLeaderEpoch);
    };
    pending.push_back(atPartition<End>(context, found, asked.first, find));
  }
  co_return co_await resultsInOrder(std::move(found), std::move(pending));
}

Co<std::vector<Result<Offset>>> deleteRecords(Context& context, const Principal& principal, std::string topic,
                                              std::vector<RecordDeletion> deletions, Duration timeout) {
  auto found = findTopic(context, principal, Operation::delete_, topic);
  const bool isDenied = found.errorCode() == Error::topicAuthorizationFailed;
  if (!found && !isDenied && isInternal(topic)) found = Error::invalidTopicException;
  std::vector<kj::Promise<Result<Offset>>> starts, pending;
  pending.reserve(deletions.size());
  for (const RecordDeletion& deletion : deletions) {
    // The owner runs both calls in this order.
    starts.push_back(atPartition<Offset>(context, found, deletion.partition, startIfReadable));
    const metadata::Partition* partition = found ? (*found)->partition(deletion.partition) : nullptr;
    const bool isReplicated = partition != nullptr && partition->isr.size() > 1;
    const Duration limit = std::max(timeout, isReplicated ? kReplicatedDeleteWithin : kOwnDeleteWithin);
    auto deleted = deleteAtOwner(context, locate(found, deletion.partition), deletion.before, isInternal(topic),
                                 std::min(kKeepingAwaitedFor, limit / 2));
    pending.push_back(timingOut(context, limit, kj::mv(deleted)));
  }
  auto results = co_await resultsInOrder(found, std::move(pending));
  std::vector<kj::Promise<Result<Offset>>> startsAfter;
  startsAfter.reserve(results.size());
  for (size_t i = 0; i < results.size(); ++i) {
    // The leader may have deleted them, and only a follower has not yet.
    startsAfter.push_back(
        results[i].errorCode() != Error::requestTimedOut
            ? kj::Promise<Result<Offset>>(results[i])
            : timingOut(context, kReplicatedDeleteWithin,
                        atPartition<Offset>(context, found, deletions[i].partition, startIfReadable)));
  }
  std::vector<planner::Change::Value> moved;
  std::optional<WallMs> keptSince;
  for (size_t i = 0; i < results.size() && !isDenied; ++i) {
    const Result<Offset> after = co_await startsAfter[i];
    if (after) {
      const Result<Offset> start = co_await starts[i];
      planner::Change::Value value{.name = fmt::format("{}:{}", topic, deletions[i].partition),
                                   .to = fmt::to_string(after->value())};
      if (start) value.from = fmt::to_string(start->value());
      if (value.from != value.to) {
        moved.push_back(std::move(value));
        if (const auto time = keptTrimTime(context.image(), {(*found)->id, deletions[i].partition}, *after))
          keptSince = std::min(*time, keptSince.value_or(*time));
      }
    }
    context.audit().changed(principal, "DeleteRecords", security::Resource::topic(topic).toString(),
                            results[i].errorCode(),
                            fmt::format("partition {}, before offset {}", deletions[i].partition,
                                        results[i].value_or(deletions[i].before)));
  }
  recordRecordDeletion(context, principal, topic, std::move(moved), keptSince);
  co_return results;
}

Co<std::vector<Result<Producers>>> describeProducers(Context& context, const Principal& principal, std::string topic,
                                                     std::vector<int32_t> partitions, ProducersOf source) {
  const auto read = [source](replica::Partition& partition) -> Result<Producers> {
    if (source == ProducersOf::leader && !partition.isLeader()) return Error::notLeaderOrFollower;
    return partition.producers();
  };
  auto found = findTopic(context, principal, Operation::read, topic);
  std::vector<kj::Promise<Result<Producers>>> pending;
  pending.reserve(partitions.size());
  for (const int32_t index : partitions) pending.push_back(atPartition<Producers>(context, found, index, read));
  co_return co_await resultsInOrder(std::move(found), std::move(pending));
}

}  // namespace mq::admin
