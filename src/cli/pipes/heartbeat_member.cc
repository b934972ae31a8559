// A member in the consumer protocol (KIP-848): each heartbeat says what it has and is told what it should have.
#include <random>
#include <thread>

#include "base/address.h"
#include "base/escape.h"
#include "base/group_kinds.h"
#include "base/random.h"
#include "cli/output.h"
#include "cli/pipes/fetcher.h"
#include "cli/pipes/member.h"
#include "cli/pipes/partition_progress.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"

namespace mq::cli {
namespace {
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;
using Heartbeat = wire::ConsumerGroupHeartbeatRequest;

constexpr int32_t kJoining = 0, kLeaving = -1, kLeavingForAWhile = -2;  // as member epochs
constexpr int32_t kRebalanceTimeoutMs = 300'000;
constexpr int16_t kLastCommitByName = 9;

class HeartbeatMember final : public Member {
 public:
  HeartbeatMember(const Arguments& arguments, const Subscription& subscription)
      : arguments_(arguments),
        group_(*arguments.text("group")),
        topics_(subscription.topics.begin(), subscription.topics.end()),
        isBounded_(arguments.has("exit") || subscription.range.to),
        isCommitting_(!arguments.has("no-commit")),
        options_(clientOptions(arguments)),
        client_(options_),
        fetcher_(
            {.client = options_, .read = subscription.read, .withControl = arguments.has("control"), .restarts = true},
            {}),
        spans_(subscription.spans) {
    std::random_device device;
    id_ = Prng(uint64_t{device()} << 32 | device()).uuid().toString();
    if (client_->versionOf<Heartbeat>() < 0)
      fail(exitFailed, "{} does not support the consumer group protocol (KIP-848); use --protocol classic",
           client_->where());
    if (subscription.range.from.kind != OffsetPoint::Kind::stored) {
      for (const auto& [at, bounds] : spans_)
        beginnings_[at] = PartitionProgress(bounds.from, bounds.logEnd, bounds.to);
    }
    auto metadata = client_->metadata(&topics_);
    for (const auto& topic : metadata.topics) names_[topic.topicId] = topic.name.value_or("");
    for (const auto& broker : metadata.brokers)
      options_.brokers.push_back(Address{broker.host, static_cast<uint16_t>(broker.port)}.toString());
  }

  const Record* next(milliseconds wait) override {
    serve();
    if (!fetcher_.isDone()) {
      const Record* record = fetcher_.next(wait);
      if (record) owned_.at({std::string(record->topic), record->partition}).progress.handOut(record->offset);
      return record;
    }
    if (wait == kNoWait) return nullptr;
    // Having nothing to read is the end only when no partition is still on its way from another member.
    if (isBounded_ && epoch_ != kJoining) {
      bool isStable = false;
      tryClient(
          [&](Client& client) { isStable = describeGroup(client, group_).state == kafkaName(GroupState::stable); });
      heartbeat();
      isDone_ = isStable && epoch_ != kJoining && !target_;
    }
    if (!isDone_ && !target_) std::this_thread::sleep_for(wait);
    return nullptr;
  }
  bool isDone() const override { return isDone_; }

  void keepSession() override {
    if (!isFenced_ && Clock::now() >= heartbeatDue_) heartbeat();
  }
  void serve() override {
    keepSession();
    if (target_) reconcile();
  }

  uint64_t serialOf(const TopicPartition& at) const override { return owned_.contains(at) ? owned_.at(at).serial : 0; }
  void delivered(const TopicPartition& at, int64_t next) override {
    if (auto found = owned_.find(at); found != owned_.end()) found->second.progress.deliver(next);
  }

  void commitSometimes() override {
    if (Clock::now() >= commitDue_) commitOnce();  // what fails is covered by the next, and the last one is reported
  }
  std::optional<std::string> commit() override {
    // A dropped connection takes a request timeout to be noticed.
    for (auto deadline = Clock::now() + (Interrupts::any() ? 1 : 2) * options_.timeout; !commitOnce();) {
      if (isFenced_ || Clock::now() >= deadline) return trouble_;
      std::this_thread::sleep_for(kShortWait);
      heartbeat();  // the epoch may be stale
    }
    return std::nullopt;
  }

  void leave() override {
    auto problem = commit();
    if (epoch_ != kJoining) send(heartbeatOf(arguments_.has("instance") ? kLeavingForAWhile : kLeaving));
    if (problem)
      fail(exitFailed, "group {}: the last records could not be committed and will be delivered again: {}",
           quoteShort(group_), *problem);
  }

 private:
  struct Owned {
    uint64_t serial = 0;
    PartitionProgress progress;
    int64_t committed = -1;
  };

  void tell(const std::string& text) const { complain(fmt::format("group {}: {}", quoteShort(group_), text)); }

  // False: a broker has failed, and trouble_ says how.
  bool tryClient(const std::function<void(Client&)>& call) {
    try {
      call(*client_);
      return true;
    } catch (const CommandError& error) {
      if (error.exitCode == exitDenied) throw;
      trouble_ = error.message;
      client_.emplace(options_);
      return false;
    }
  }

  Heartbeat heartbeatOf(int32_t epoch) const {
    return {.groupId = group_,
            .memberId = id_,
            .memberEpoch = epoch,
            .instanceId = arguments_.text("instance"),
            .rackId = arguments_.text("rack")};
  }
  std::optional<Heartbeat::Response> send(const Heartbeat& request) {
    std::optional<Heartbeat::Response> response;
    tryClient([&](Client& client) {
      response = client.callCoordinator(group_, request, [](auto& answer) { return answer.errorCode; });
    });
    return response;
  }

  // Always with all fields, so that an answer that was lost needs no care.
  void heartbeat() {
    Heartbeat request = heartbeatOf(epoch_);
    request.rebalanceTimeoutMs = kRebalanceTimeoutMs;
    request.subscribedTopicNames = topics_;
    request.topicPartitions.emplace();
    for (const auto& [id, name] : names_) {
      std::vector<int32_t> partitions;
      for (auto at = owned_.lower_bound({name, 0}); at != owned_.end() && at->first.topic == name; ++at)
        partitions.push_back(at->first.partition);
      if (!partitions.empty()) request.topicPartitions->push_back({.topicId = id, .partitions = partitions});
    }
    auto response = send(request);
    heartbeatDue_ = Clock::now() + kShortWait;
    const Error error = response ? response->errorCode : Error::networkException;
    if (error != Error::none) {
      if (response) trouble_ = describeError(error, response->errorMessage);
      return refused(error);
    }
    failingSince_.reset();
    id_ = response->memberId.value_or(id_);
    epoch_ = response->memberEpoch;
    heartbeatDue_ = Clock::now() + std::clamp<milliseconds>(milliseconds(response->heartbeatIntervalMs), 10ms, 1s);
    if (!response->assignment) return;
    target_.emplace();
    for (const auto& topic : response->assignment->topicPartitions) {
      if (!names_.contains(topic.topicId))
        fail(exitFailed, "group {}: a topic was deleted and recreated while it was being read", quoteShort(group_));
      for (int32_t partition : topic.partitions) target_->insert({names_[topic.topicId], partition});
    }
    if (target_->size() == owned_.size() &&
        std::ranges::all_of(*target_, [&](auto& at) { return owned_.contains(at); }))
      target_.reset();
  }

  void refused(Error error) {
    if (error == Error::fencedMemberEpoch || error == Error::unknownMemberId ||
        (error == Error::groupIdNotFound && epoch_ != kJoining)) {
      tell(trouble_ + "; rejoining, and uncommitted records will be read again");
      isFenced_ = true;
      target_.emplace();
      return;
    }
    if (!failingSince_) failingSince_ = Clock::now();
    if (isRetriable(error) && (!isBounded_ || Clock::now() - *failingSince_ < 3 * options_.timeout)) return;
    bool isTaken = error == Error::unreleasedInstanceId || error == Error::fencedInstanceId;
    fail(isTaken ? exitConflict : exitCodeOf(error), "group {}: {}", quoteShort(group_), trouble_);
  }

  void reconcile() {
    std::set<TopicPartition> target = *std::exchange(target_, std::nullopt), revoked;
    for (const auto& [at, state] : owned_) {
      if (!target.contains(at)) revoked.insert(at);
    }
    if (!revoked.empty()) revoke(revoked);
    if (isFenced_ && owned_.empty()) {
      isFenced_ = false;
      epoch_ = kJoining;
    }
    heartbeatDue_ = {};
    if (target_) return;  // a newer one came meanwhile
    std::erase_if(target, [&](auto& at) { return owned_.contains(at); });
    if (!target.empty()) assign(target);
  }

  void revoke(const std::set<TopicPartition>& revoked) {
    if (beforeRevoke_) beforeRevoke_(revoked);
    if (auto problem = isFenced_ ? std::nullopt : commit())
      tell("the last commit before a rebalance failed: " + *problem);
    for (const TopicPartition& at : revoked) {
      if (arguments_.has("verbose")) tell("revoked " + fmt::to_string(at));
      if (const int64_t reached = owned_[at].progress.committable(); !isCommitting_ && reached >= 0)
        beginnings_[at] = PartitionProgress(reached);
      owned_.erase(at);
      fetcher_.drop(at);
    }
  }

  void assign(const std::set<TopicPartition>& added) {
    StoredOffsets stored;
    if (!tryClient([&](Client& client) { stored = storedOffsets(client, group_); })) {
      std::this_thread::sleep_for(kShortWait);  // the next heartbeat names them again
      return;
    }
    std::vector<std::string> fresh;
    for (const TopicPartition& at : added) {
      // A partition that was made after the command began lies behind its end.
      PartitionBounds bounds = spans_.contains(at) ? spans_[at]
                               : isBounded_        ? PartitionBounds{0, 0}
                                                   : PartitionBounds{};
      Owned& state = owned_[at] = {.serial = ++serials_};
      if (stored.contains(at)) state.committed = bounds.from = stored[at].offset;
      auto own = beginnings_.extract(at);
      state.progress = own ? own.mapped() : PartitionProgress(bounds.from);
      bounds.from = state.progress.position();
      if (!own && !stored.contains(at)) fresh.push_back(fmt::to_string(at));
      if (arguments_.has("verbose")) tell("assigned " + fmt::to_string(at));
      fetcher_.add(at, bounds);
    }
    if (!fresh.empty() && !arguments_.has("quiet"))
      tell(fmt::format("no committed offset for {}; starting at the beginning", fmt::join(fresh, ", ")));
  }

  bool commitOnce() {
    commitDue_ = Clock::now() + 1s;
    wire::OffsetCommitRequest request{.groupId = group_, .generationIdOrMemberEpoch = epoch_, .memberId = id_};
    for (auto& [at, state] : owned_) {
      state.progress.reach(fetcher_.positionOf(at));
      const int64_t offset = state.progress.committable();
      if (offset < 0 || offset == state.committed) continue;
      topicEntry(request.topics, at.topic)
          .partitions.push_back({.partitionIndex = at.partition, .committedOffset = offset});
    }
    if (!isCommitting_ || request.topics.empty()) return true;
    auto errorOf = [](const wire::OffsetCommitResponse& response) {
      for (const auto& topic : response.topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.errorCode != Error::none) return partition.errorCode;
        }
      }
      return Error::none;
    };
    bool isDone = tryClient([&](Client& client) {
      Error error = errorOf(client.callCoordinator(group_, request, errorOf, kLastCommitByName));
      failOnError(client.where(), error);
      for (auto& [at, state] : owned_) state.committed = state.progress.committable();
    });
    commitDue_ = Clock::now() + 1s;  // a slow failure must leave time for records
    return isDone;
  }

  const Arguments& arguments_;
  const std::string group_;
  const std::vector<std::string> topics_;
  const bool isBounded_, isCommitting_;
  ClientOptions options_;
  std::optional<Client> client_;
  Fetcher fetcher_;
  Spans spans_;
  std::map<Uuid, std::string> names_;
  std::map<TopicPartition, PartitionProgress> beginnings_;  // count once, instead of what is stored: -o, --no-commit

  std::string id_;
  int32_t epoch_ = kJoining;
  std::map<TopicPartition, Owned> owned_;
  std::optional<std::set<TopicPartition>> target_;  // while it differs from what is owned
  uint64_t serials_ = 0;
  bool isFenced_ = false, isDone_ = false;
  Clock::time_point heartbeatDue_{}, commitDue_{};
  std::optional<Clock::time_point> failingSince_;
  std::string trouble_;
};

}  // namespace

std::unique_ptr<Member> heartbeatMember(const Arguments& arguments, const Subscription& subscription) {
  return std::make_unique<HeartbeatMember>(arguments, subscription);
}

}  // namespace mq::cli
