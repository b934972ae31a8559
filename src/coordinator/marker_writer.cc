#include "coordinator/marker_writer.h"

#include <algorithm>
#include <map>

#include "controller/controller.h"
#include "coordinator/group_coordinator.h"
#include "record/builder.h"

namespace mq::coordinator {
namespace {

constexpr Duration kFirstPause = 20ms;
constexpr Duration kLongestPause = 1s;
constexpr Duration kTellAfter = 10s;
constexpr Duration kRemoteWithin = 30s;   // one attempt
constexpr Duration kTogetherWithin = 2s;  // after that, no partition waits for the others of its leader

// It has been deleted since the transaction added it, and not for good.
bool mayLackMarkers(const metadata::Image& image, const AddedTopic& added) {
  const metadata::TopicRef live = image.topic(added.id);
  return live ? live->restoredEpoch() != added.restoredEpoch : image.keptTopic(added.id) != nullptr;
}

kj::Promise<Result<void>> append(Shard& shard, replica::Partition& partition, const TransactionMarker& marker) {
  auto type = marker.commits ? record::ControlType::commit : record::ControlType::abort;
  const auto append = std::make_shared<replica::PromisedAppend>();
  append->batch = append->owned =
      record::endTxnMarker(type, marker.producer.id, marker.producer.epoch, marker.coordinatorEpoch, shard.wallNow());
  append->options.origin = storage::Origin::coordinator;
  partition.submit(append);
  return append->promise().then(
      [](Result<replica::Produced>&& result) { return result ? Result<void>() : Result<void>(result.failure()); });
}

// On the shard of the partition.
kj::Promise<Result<void>> writeMarker(Shard& shard, const CoordinatorShard& there, const MarkerRequest& request) {
  const auto& [id, marker, strict, leaderEpoch] = request;
  replica::Partition* partition = there.partitions->find(id);
  if (partition == nullptr) return Result<void>(there.partitions->whyMissing(id));
  // WriteTxnMarkers names no epoch.
  if (leaderEpoch != kNoLeaderEpoch && leaderEpoch < partition->leaderEpoch())
    return Result<void>(Error::fencedLeaderEpoch);
  if (partition->asLink().skipsMarkerOf(marker.producer.id)) return Result<void>();
  storage::ProducerMarker asked{.producer = marker.producer.id,
                                .epoch = marker.producer.epoch,
                                .coordinatorEpoch = marker.coordinatorEpoch,
                                .aborted = !marker.commits};
  // The last epoch cannot be bumped, so an open transaction of that epoch is the marker's own and not a later one.
  if (auto may = partition->mayEnd(asked, strict && asked.epoch < INT16_MAX); !may) return may;
  if (partition->name().topic != kOffsetsTopic) return append(shard, *partition, marker);
  auto ended = there.groups->ask<Left>(id.partition,
                                       [&marker](Groups& groups, const Now&, Answer<Left> answer, Effects& effects) {
                                         groups.endTransaction(marker, std::move(answer), effects);
                                       });
  return ended.then([](Result<Left>&& result) { return result ? Result<void>() : Result<void>(result.failure()); });
}

Co<std::vector<Error>> writeMarkers(Shard& shard, CoordinatorShard there, MarkerRequests requests) {
  std::vector<kj::Promise<Result<void>>> written;
  for (const MarkerRequest& request : requests) written.push_back(writeMarker(shard, there, request));
  std::vector<Error> errors;
  for (auto& one : written) errors.push_back((co_await one).errorCode());
  co_return errors;
}

}  // namespace

Co<Result<std::vector<Error>>> writeMarkersHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                                MarkerRequests requests) try {
  const auto ownerOf = [&](const MarkerRequest& request) {
    return shards[from.index()].partitions->shardOf(request.partition);
  };
  std::vector<MarkerRequests> shares(shards.size());
  for (const MarkerRequest& request : requests) shares[ownerOf(request)].push_back(request);
  std::map<uint32_t, kj::Promise<std::vector<Error>>> calls;
  for (uint32_t owner = 0; owner < shares.size(); ++owner) {
    if (shares[owner].empty()) continue;
    auto write = [there = shards[owner], share = std::move(shares[owner])](Shard& shard) {
      return writeMarkers(shard, there, share);
    };
    calls.emplace(owner, from.call(owner, std::move(write)));
  }
  std::vector<std::vector<Error>> ofShards(shards.size());
  for (auto& [owner, call] : calls) ofShards[owner] = co_await call;
  std::vector<size_t> taken(shards.size());
  std::vector<Error> errors;
  for (const MarkerRequest& request : requests) errors.push_back(ofShards[ownerOf(request)][taken[ownerOf(request)]++]);
  co_return errors;
} catch (const kj::Exception& reason) {
  co_return Failure(Error::kafkaStorageError, describe(reason));
}

kj::Promise<Result<void>> writeMarkerHere(Shard& from, const std::vector<CoordinatorShard>& shards,
                                          const MarkerRequest& request) {
  uint32_t owner = shards[from.index()].partitions->shardOf(request.partition);
  return from.call(owner, [there = shards[owner], request](Shard& shard) { return writeMarker(shard, there, request); })
      .catch_([](kj::Exception&& e) { return Result<void>(Failure(Error::kafkaStorageError, describe(e))); });
}

MarkerWriter::MarkerWriter(Shard& shard, controller::MetadataFeed& feed, const CoordinatorNode& node,
                           LeaderEpoch coordinatorEpoch, Done done)
    : shard_(shard),
      feed_(feed),
      node_(node),
      coordinatorEpoch_(coordinatorEpoch),
      done_(std::move(done)),
      tasks_(shard.log(), "marker-failed") {}

void MarkerWriter::write(EndedTransaction ended) { tasks_.add(run(std::move(ended))); }

Co<void> MarkerWriter::run(EndedTransaction ended) {
  // The caller may be in a step or at the end of its load, where it cannot take the result yet.
  if (ended.partitions.empty()) co_await kj::evalLater([] {});
  std::map<NodeId, Share> shares;
  for (const TopicPartition& partition : ended.partitions) {
    const auto request = requestFor(ended, partition);
    Share& share = shares[request ? request->first : kNoNode];
    share.partitions.push_back(&partition);
    if (request) share.requests.push_back(request->second);
  }
  std::vector<kj::Promise<void>> leaders;
  for (auto& [leader, share] : shares) leaders.push_back(writeShare(ended, leader, std::move(share)));
  for (auto& leader : leaders) co_await leader;
  for (const auto& [name, topic] : ended.topics)
    if (ended.commits && mayLackMarkers(*feed_.image(), topic)) co_await keepCommit(ended, name, topic);
  done_(ended.transactionalId, ended.producer);
}

// The producer's next transaction has not begun. So one that is open in that topic is this one.
Co<void> MarkerWriter::keepCommit(const EndedTransaction& ended, const std::string& name, const AddedTopic& topic) {
  controller::ControllerClient client =
      controller::ControllerClient(shard_, *node_.controller).within(static_cast<int32_t>(kRemoteWithin / 1ms));
  const planner::KeepCommitRequest request{topic.id, topic.restoredEpoch, ended.producer.id};
  Result<controller::Answered> kept = Error::requestTimedOut;
  // It waits for a controller as a marker waits for a leader. One of 0.10.0 lets the request fail sooner.
  for (Instant end = shard_.now(); !kept && shard_.now() >= end;) {
    end = shard_.now() + kRemoteWithin;
    kept = co_await client.ask(request);
  }
  if (kept) co_return;
  shard_.log().warning("marker-refused",
                       "{}: the transaction of producer {} has committed, but a restore of {} may abort its part: {}",
                       ended.transactionalId, ended.producer.id, name, kept.failure().message);
}

Co<void> MarkerWriter::writeShare(const EndedTransaction& ended, NodeId leader, Share share) {
  std::vector<Error> errors;
  kj::Promise<void> together = kj::READY_NOW;
  if (leader != kNoNode && share.requests.size() > 1) {
    auto call = tryTogether(leader, std::move(share.requests)).then([&errors](Result<std::vector<Error>>&& result) {
      if (result) errors = std::move(*result);
    });
    auto forked = call.fork();
    together = forked.addBranch();
    co_await forked.addBranch().exclusiveJoin(shard_.after(kTogetherWithin));
  }
  std::vector<kj::Promise<void>> left;
  for (size_t i = 0; i < share.partitions.size(); ++i)
    if (i >= errors.size() || errors[i] != Error::none) left.push_back(writeUntilDone(ended, *share.partitions[i]));
  for (auto& partition : left) co_await partition;
  co_await together;  // a marker that is still on its way could end the producer's next transaction
}

kj::Promise<Result<std::vector<Error>>> MarkerWriter::tryTogether(NodeId leader, MarkerRequests requests) {
  if (leader == node_.id || node_.others == nullptr) return writeMarkersHere(shard_, node_.shards, std::move(requests));
  auto send = [others = node_.others, leader, requests = std::move(requests)] {
    return others->writeMarkers(leader, requests, kRemoteWithin);
  };
  return shard_.call(0, std::move(send)).catch_([](kj::Exception&&) {
    return Result<std::vector<Error>>(Error::networkException);
  });
}

Co<void> MarkerWriter::writeUntilDone(const EndedTransaction& ended, const TopicPartition& partition) {
  Failure why(Error::requestTimedOut, "it is not committed yet");  // while the first attempt lasts
  auto tell = [&] {
    shard_.log().warning("marker-slow", "{}: cannot write the transaction marker to {}: {} {}; retrying",
                         ended.transactionalId, partition, why.error, why.message);
  };
  const kj::Promise<void> telling = shard_.after(kTellAfter).then(std::move(tell)).eagerlyEvaluate(nullptr);
  for (Duration pause = kFirstPause;; pause = std::min(pause * 2, kLongestPause)) {
    auto written = co_await tryOnce(ended, partition);
    if (written) co_return;
    why = written.failure();
    // The partition has seen a later epoch or transaction of the producer, which it accepts only after this one ended.
    // TRANSACTION_COORDINATOR_FENCED proves nothing of the kind. It is retried until this node loses the leadership.
    if (why.error == Error::invalidProducerEpoch) {
      shard_.log().warning("marker-refused", "{}: the transaction on {} of producer {} epoch {} has already ended: {}",
                           ended.transactionalId, partition, ended.producer.id, ended.producer.epoch, why.message);
      co_return;
    }
    auto topic = feed_.image()->topic(partition.topic);
    if (topic == nullptr || topic->partition(partition.partition) == nullptr) co_return;  // deleted: see mayEnterHere()
    co_await shard_.after(pause);
  }
}

std::optional<std::pair<NodeId, MarkerRequest>> MarkerWriter::requestFor(const EndedTransaction& ended,
                                                                         const TopicPartition& partition) const {
  auto topic = feed_.image()->topic(partition.topic);
  const metadata::Partition* place = topic == nullptr ? nullptr : topic->partition(partition.partition);
  if (place == nullptr) return std::nullopt;
  return {{place->leader,
           {.partition = {topic->id, partition.partition},
            .marker = {ended.producer, coordinatorEpoch_.value(), ended.commits},
            .strict = ended.clientVersion >= kEpochPerTransaction,
            .leaderEpoch = place->leaderEpoch}}};
}

kj::Promise<Result<void>> MarkerWriter::tryOnce(const EndedTransaction& ended, const TopicPartition& partition) {
  const auto found = requestFor(ended, partition);
  if (!found) return Result<void>(Error::unknownTopicOrPartition);
  const auto& [leader, request] = *found;
  if (leader == kNoNode) return Result<void>(Error::leaderNotAvailable);
  if (leader == node_.id || node_.others == nullptr) return writeMarkerHere(shard_, node_.shards, request);
  return shard_
      .call(0, [others = node_.others, leader, request] { return others->writeMarker(leader, request, kRemoteWithin); })
      .catch_([](kj::Exception&& e) { return Result<void>(Failure(Error::networkException, describe(e))); });
}

}  // namespace mq::coordinator
