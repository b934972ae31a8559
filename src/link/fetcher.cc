#include "link/fetcher.h"

#include <algorithm>

#include "link/source_versions.h"
#include "record/batch.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/offset_for_leader_epoch_request.h"
#include "wire/offset_for_leader_epoch_response.h"

namespace mq::link {
namespace {

constexpr int16_t kLastFetchWithNames = 12;
constexpr int32_t kPartitionFetchBytes = 4 << 20;
constexpr Duration kLongPoll = 500ms;
constexpr Duration kShortPoll = 5ms;  // while a partition is about to return to the session
constexpr Duration kFetchWithin = 30s;
constexpr size_t kFetchResponseBytesMax = 1_GiB;  // one batch may exceed the request's limit

template <class Topic>
Topic& fetchEntryOf(std::vector<Topic>& topics, const PartitionCopy& copy) {
  if (topics.empty() || topics.back().topic != copy.name().topic)
    topics.push_back({.topic = copy.name().topic, .topicId = copy.sourceId()});
  return topics.back();
}

}  // namespace

Fetcher::Fetcher(Shard& shard, Source& source, const FetchLimits& limits, int32_t broker, bool hasTopicIds)
    : shard_(shard),
      source_(source),
      limits_(limits),
      broker_(broker),
      hasTopicIds_(hasTopicIds),
      listing_(shard.log(), "link-task-failed"),
      fetching_(shard.log(), "link-task-failed") {}

void Fetcher::add(std::shared_ptr<PartitionCopy> copy) {
  const TopicPartition name = copy->name();
  joining_[name] = std::move(copy);
}

void Fetcher::tick() {
  hasTicked_ = true;
  for (auto& [name, member] : members_)
    if (member.copy->sourceLeader() != broker_ || member.copy->position() != member.asked) changed_.insert(name);
  if (fetching_.isEmpty() && (askedCount_ > 0 || !changed_.empty() || !joining_.empty())) fetching_.add(run());
  if (listing_.isEmpty()) listing_.add(listOffsets());
}

// Ends when no partition has a position.
Co<void> Fetcher::run() {
  restartSession();
  for (;;) {
    admitJoining();
    if (const Duration wait = std::max(std::exchange(pause_, 0s), limits_.throttle->delay(shard_.now())); wait > 0s) {
      co_await finishWrites();
      co_await shard_.after(wait);
      continue;
    }
    wire::FetchRequest request = nextRequest();
    if (askedCount_ == 0) {
      co_await finishWrites();
      if (changed_.empty()) co_return;
      restartSession();  // the source has not heard of this request
      pause_ = kShortPoll;
      continue;
    }
    if (sessionEpoch_ == 0 || !sourceChecksEpochs_) {
      const Result<bool> isReady = co_await adaptToSource(request);
      if (!isReady || !*isReady) {
        co_await finishWrites();
        isReady ? restartSession() : take(isReady.failure());
        continue;
      }
    }
    const CallOptions options{hasTopicIds_ ? int16_t{INT16_MAX} : kLastFetchWithNames, kFetchWithin,
                              kFetchResponseBytesMax};
    askedAt_ = shard_.wallNow();
    kj::Promise<Result<Fetched>> fetching = source_.call(std::move(request), broker_, options);
    co_await finishWrites();
    const Result<Fetched> response = co_await fetching;
    take(response);
  }
}

Co<void> Fetcher::finishWrites() {
  std::vector<kj::Promise<void>> writes = std::exchange(writes_, {});
  for (kj::Promise<void>& write : writes) co_await write;
}

// The next request is a full one. It keeps the id, so that the source closes the old session.
void Fetcher::restartSession() {
  sessionEpoch_ = 0;
  askedCount_ = 0;
  for (auto& [name, member] : members_)
    if (std::exchange(member.asked, std::nullopt)) changed_.insert(name);
}

// A partition needs a response after it has joined, and the source omits one that its session has already.
void Fetcher::admitJoining() {
  for (auto& [name, copy] : std::exchange(joining_, {})) {
    Member& member = members_[name];
    if (member.asked) restartSession();
    names_[copy->sourceId()] = name.topic;
    member.copy = std::move(copy);
    changed_.insert(name);
  }
}

wire::FetchRequest Fetcher::nextRequest() {
  wire::FetchRequest request{
      .minBytes = 1, .maxBytes = limits_.responseBytes, .sessionId = sessionId_, .sessionEpoch = sessionEpoch_};
  std::multimap<uint64_t, std::pair<const PartitionCopy*, FetchPosition>> named;  // the longest unserved first
  for (const TopicPartition& name : std::exchange(changed_, {})) {
    Member& member = members_.at(name);
    const bool stays = member.copy->sourceLeader() == broker_;
    const std::optional<FetchPosition> position = stays ? member.copy->position() : std::nullopt;
    if (position && position != member.asked) named.emplace(member.servedIn, std::pair(member.copy.get(), *position));
    if (position && !member.asked) ++askedCount_;
    if (!position && member.asked) {
      --askedCount_;
      fetchEntryOf(request.forgottenTopicsData, *member.copy).partitions.push_back(name.partition);
    }
    member.asked = position;
    if (!stays)
      members_.erase(name);
    else if (!position && member.copy->resumesSoon())
      changed_.insert(name);
  }
  for (const auto& [servedIn, entry] : named) {
    const auto& [copy, position] = entry;
    fetchEntryOf(request.topics, *copy)
        .partitions.push_back({.partition = copy->name().partition,
                               .currentLeaderEpoch = position.sourceEpoch.value(),
                               .fetchOffset = position.offset.value(),
                               .lastFetchedEpoch = position.lastEpoch.value(),
                               .partitionMaxBytes = kPartitionFetchBytes});
  }
  request.maxWaitMs = static_cast<int32_t>((changed_.empty() ? kLongPoll : kShortPoll) / 1ms);
  return request;
}

// False: a partition has left, so the request is out of date.
Co<Result<bool>> Fetcher::adaptToSource(wire::FetchRequest& request) {
  const Result<int16_t> version = co_await source_.versionOf(wire::FetchRequest::kDescriptor, broker_);
  if (!version) co_return version.failure();
  sourceChecksEpochs_ = *version >= kFetchChecksEpoch;
  if (sourceChecksEpochs_) co_return true;
  Result<bool> agree = co_await checkEpochs(request);
  for (auto& topic : request.topics)
    for (auto& partition : topic.partitions) partition.lastFetchedEpoch = kNoLeaderEpoch.value();
  co_return agree;
}

// Once after each interruption is enough, because a leader loses no records within its epoch.
Co<Result<bool>> Fetcher::checkEpochs(const wire::FetchRequest& fetch) {
  wire::OffsetForLeaderEpochRequest request{.replicaId = -1};
  std::map<TopicPartition, FetchPosition> asked;
  for (const auto& topic : fetch.topics) {
    for (const auto& partition : topic.partitions) {
      const Member& member = members_.at({topic.topic, partition.partition});
      if (partition.lastFetchedEpoch < 0 || !member.copy->needsEpochCheck()) continue;
      asked.emplace(member.copy->name(), *member.asked);
      if (request.topics.empty() || request.topics.back().topic != topic.topic)
        request.topics.push_back({.topic = topic.topic});
      request.topics.back().partitions.push_back(
          {partition.partition, partition.currentLeaderEpoch, partition.lastFetchedEpoch});
    }
  }
  if (asked.empty()) co_return true;
  const auto response = co_await source_.call(std::move(request), broker_);
  if (!response) co_return response.failure();
  bool agree = true;
  for (const auto& topic : response->topics) {
    for (const auto& end : topic.partitions) {
      const auto entry = asked.extract({topic.topic, end.partition});
      if (!entry) continue;
      PartitionCopy& copy = *members_.at(entry.key()).copy;
      // For an epoch that the source does not know, only the comparison of the last batch is left.
      const bool hasDiverged = end.endOffset >= 0 && (LeaderEpoch(end.leaderEpoch) < entry.mapped().lastEpoch ||
                                                      Offset(end.endOffset) < entry.mapped().offset);
      if (end.errorCode != Error::none)
        copy.fail(end.errorCode);
      else if (hasDiverged)
        copy.takeDivergence(LeaderEpoch(end.leaderEpoch), Offset(end.endOffset));
      agree = agree && end.errorCode == Error::none && !hasDiverged;
    }
  }
  if (!asked.empty()) co_return Failure(Error::networkException, "the source leaves the end of a leader epoch out");
  co_return agree;
}

void Fetcher::take(const Result<Fetched>& response) {
  const Error error = response ? response->errorCode : response.errorCode();
  if (error != Error::none) {
    const bool hasLostSession =
        sessionEpoch_ > 0 && (error == Error::fetchSessionIdNotFound || error == Error::invalidFetchSessionEpoch ||
                              error == Error::fetchSessionTopicIdError);
    for (auto& [name, member] : members_) {
      if (!hasLostSession && member.asked && member.copy->sourceLeader() == broker_)
        member.copy->fail(response ? Failure(error) : response.failure());
    }
    return restartSession();
  }
  const uint64_t bytes = takePartitions(*response);
  if (bytes > 0) limits_.throttle->spend(bytes, shard_.now());
  // Kafka leaves all partitions out of a response that exceeds a quota.
  const bool isWithheld = response->throttleTimeMs > 0 && response->responses.empty();
  pause_ = std::clamp<Duration>(response->throttleTimeMs * 1ms, 0s, kFetchWithin);
  if (!isWithheld && std::exchange(hasTicked_, false)) {
    for (auto& [name, member] : members_)
      if (member.asked) member.copy->takeContact(askedAt_, std::cmp_less_equal(bytes, limits_.responseBytes / 2));
  }
  sessionId_ = response->sessionId;
  sessionEpoch_ = sessionEpoch_ == INT32_MAX ? 1 : sessionEpoch_ + 1;
  if (sessionId_ == 0) restartSession();  // the source has no free session
}

uint64_t Fetcher::takePartitions(const Fetched& response) {
  ++responses_;
  uint64_t bytes = 0;
  for (const auto& topic : response.responses) {
    const auto known = names_.find(topic.topicId);
    TopicPartition name{topic.topic.empty() && known != names_.end() ? known->second : topic.topic, 0};
    for (const PartitionCopy::Fetched& fetched : topic.partitions) {
      name.partition = fetched.partitionIndex;
      const auto found = members_.find(name);
      if (found == members_.end()) continue;
      Member& member = found->second;
      if (!member.asked || member.copy->sourceLeader() != broker_) continue;
      changed_.insert(name);
      const Bytes records = fetched.records ? fetched.records->view() : Bytes();
      const bool isTorn = record::nextBatch(records).kind == record::NextBatch::Kind::torn;
      if (isTorn && bytes == 0)  // the first batch of a response is whole, whatever its size (KIP-74)
        member.copy->fail(Error::corruptMessage);
      else
        writes_.push_back(
            member.copy->takeFetched(*member.asked, askedAt_, fetched, response).attach(std::shared_ptr(member.copy)));
      if (!records.empty() && !isTorn) member.servedIn = responses_;
      bytes += records.size();
    }
  }
  return bytes;
}

Co<void> Fetcher::listOffsets() {
  wire::ListOffsetsRequest request{.replicaId = -1, .timeoutMs = 10'000};
  std::map<TopicPartition, std::pair<std::shared_ptr<PartitionCopy>, replica::Position>> asked;
  for (const auto& [name, member] : members_) {
    const std::optional<replica::Position> which = member.copy->wantedOffset();
    if (!which || member.copy->sourceLeader() != broker_) continue;
    asked.emplace(name, std::pair(member.copy, *which));
    if (request.topics.empty() || request.topics.back().name != name.topic)
      request.topics.push_back({.name = name.topic});
    request.topics.back().partitions.push_back({.partitionIndex = name.partition,
                                                .currentLeaderEpoch = member.copy->sourceEpoch().value(),
                                                .timestamp = std::to_underlying(*which)});
  }
  if (asked.empty()) co_return;
  const WallMs askedAt = shard_.wallNow();
  const auto response = co_await source_.call(std::move(request), broker_);
  std::erase_if(asked, [this](const auto& entry) { return entry.second.first->sourceLeader() != broker_; });
  if (!response) {
    for (const auto& [name, entry] : asked) entry.first->fail(response.failure());
    co_return;
  }
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      const auto found = asked.find({topic.name, partition.partitionIndex});
      if (found == asked.end()) continue;
      const auto& [copy, which] = found->second;
      partition.errorCode == Error::none ? copy->takeOffset(which, askedAt, Offset(partition.offset))
                                         : copy->fail(partition.errorCode);
    }
  }
}

}  // namespace mq::link
