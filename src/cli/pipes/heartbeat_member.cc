// A member in the consumer protocol (KIP-848): each heartbeat says what it has and is told what it should have.
#include <random>
#include <thread>

#include "base/escape.h"
#include "base/random.h"
#include "cli/client/kafka_client.h"
#include "cli/output.h"
#include "cli/pipes/member.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"

namespace mq::cli {
namespace {
using namespace std::chrono_literals;
using std::chrono::milliseconds;
using Heartbeat = wire::ConsumerGroupHeartbeatRequest;

constexpr int32_t kJoining = 0, kLeaving = -1, kLeavingForAWhile = -2;  // as member epochs
constexpr int32_t kRebalanceTimeoutMs = 300'000;

class HeartbeatMember final : public Member {
 public:
  HeartbeatMember(const Arguments& arguments, const Subscription& subscription, LateSpans& late)
      : Member(arguments, subscription, late), topics_(subscription.topics.begin(), subscription.topics.end()) {
    std::random_device device;
    id_ = Prng(uint64_t{device()} << 32 | device()).uuid().toString();
    if (client_.versionOf<Heartbeat>() < 0)
      fail(exitFailed, "{} does not support the consumer group protocol (KIP-848); use --protocol classic",
           client_.where());
    auto metadata = client_.metadata(&topics_);
    for (const auto& topic : metadata.topics) names_[topic.topicId] = topic.name.value_or("");
  }

  const Record* next(milliseconds wait) override {
    serve();
    const bool wasIdle = fetcher_.isDone();
    const Record* record = nextRecord(wait);
    if (record == nullptr && wasIdle && fetcher_.isDone() && !isDone()) std::this_thread::sleep_for(wait);
    return record;
  }
  bool isDone() const override { return Member::isDone() && !target_; }

  void keepSession() override {
    if (!isFenced_ && Clock::now() >= heartbeatDue_) heartbeat();
  }
  void serve() override {
    keepSession();
    if (target_) reconcile();
  }

  std::optional<std::string> commit() override {
    // A dropped connection takes a request timeout to be noticed.
    for (auto deadline = Clock::now() + (Interrupts::any() ? 1 : 2) * client_.timeout(); commitOnce() != Error::none;) {
      if (isFenced_ || Clock::now() >= deadline) return trouble_;
      std::this_thread::sleep_for(kShortWait);
      heartbeat();  // the epoch may be stale
    }
    return std::nullopt;
  }

  void leave() override {
    auto problem = commit();
    if (epoch_ != kJoining) send(heartbeatOf(arguments_.has("instance") ? kLeavingForAWhile : kLeaving));
    failIfUncommitted(problem);
  }

 private:
  Identity identity() override { return {id_, epoch_}; }
  Assignment assignment() const override { return epoch_ == kJoining ? Assignment::awaited : Assignment::reconciled; }
  std::string whyUnassigned() const override { return heartbeats_.isPresent() ? heartbeats_.message() : ""; }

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
    const std::set<TopicPartition> has = owned();
    for (const auto& [id, name] : names_) {
      std::vector<int32_t> partitions;
      for (auto at = has.lower_bound({name, 0}); at != has.end() && at->topic == name; ++at)
        partitions.push_back(at->partition);
      if (!partitions.empty()) request.topicPartitions->push_back({.topicId = id, .partitions = partitions});
    }
    auto response = send(request);
    heartbeatDue_ = Clock::now() + kShortWait;
    const Error error = response ? response->errorCode : Error::networkException;
    if (error != Error::none) {
      if (response) trouble_ = describeError(error, response->errorMessage);
      return refused(error);
    }
    heartbeats_.clear();
    if (!deleted_.empty()) checkTopics();
    id_ = response->memberId.value_or(id_);
    epoch_ = response->memberEpoch;
    heartbeatDue_ = Clock::now() + std::clamp<milliseconds>(milliseconds(response->heartbeatIntervalMs), 10ms, 1s);
    if (!response->assignment) return;
    target_.emplace();
    for (const auto& topic : response->assignment->topicPartitions) {
      if (!names_.contains(topic.topicId)) {
        checkTopics();
        continue;  // a static member had it before it returned with other topics
      }
      for (int32_t partition : topic.partitions) target_->insert({names_[topic.topicId], partition});
    }
    const auto losesTopic = [&](const TopicPartition& at) {
      const auto kept = target_->lower_bound({at.topic, 0});
      return kept == target_->end() || kept->topic != at.topic;
    };
    if (std::ranges::any_of(has, losesTopic)) checkTopics();
    if (target_ == has) target_.reset();
  }

  void checkTopics() {
    wire::MetadataResponse metadata;
    tryClient([&](Client& client) { metadata = client.metadata(&topics_); });
    for (const auto& topic : metadata.topics) {
      const std::string name = topic.name.value_or("");
      if (topic.errorCode == Error::none && !names_.contains(topic.topicId))
        fail(exitFailed, "group {}: a topic was deleted and recreated while it was being read", quoteShort(group_));
      if (topic.errorCode == Error::unknownTopicOrPartition &&
          deleted_.try_emplace(name, Clock::now()).first->second.takeIfDue(Clock::now()))
        tell(fmt::format("topic {} was deleted", quoteShort(name)));
    }
  }

  void refused(Error error) {
    if (error == Error::fencedMemberEpoch || error == Error::unknownMemberId ||
        (error == Error::groupIdNotFound && epoch_ != kJoining)) {
      tell(trouble_ + "; rejoining, and uncommitted records will be read again");
      isFenced_ = true;
      target_.emplace();
      return;
    }
    if (isRetriable(error)) {
      heartbeats_.note(fmt::format("group {}: {}", quoteShort(group_), trouble_), failedAfter_);
      return heartbeats_.report(isBounded_);
    }
    bool isTaken = error == Error::unreleasedInstanceId || error == Error::fencedInstanceId;
    fail(isTaken ? exitConflict : exitCodeOf(error), "group {}: {}", quoteShort(group_), trouble_);
  }

  void reconcile() {
    std::set<TopicPartition> target = *std::exchange(target_, std::nullopt), revoked;
    for (const TopicPartition& at : owned()) {
      if (!target.contains(at)) revoked.insert(at);
    }
    if (!revoked.empty()) revoke(revoked);
    if (isFenced_ && owned().empty()) {
      isFenced_ = false;
      epoch_ = kJoining;
    }
    heartbeatDue_ = {};
    if (target_) return;  // a newer one came meanwhile
    for (const TopicPartition& at : owned()) target.erase(at);
    take(target);
    for (const TopicPartition& at : target)
      if (arguments_.has("verbose")) tell("assigned " + fmt::to_string(at));
  }

  void revoke(const std::set<TopicPartition>& revoked) {
    if (beforeRevoke_) beforeRevoke_(revoked);
    if (auto problem = isFenced_ ? std::nullopt : commit())
      tell("the last commit before a rebalance failed: " + *problem);
    for (const TopicPartition& at : revoked)
      if (arguments_.has("verbose")) tell("revoked " + fmt::to_string(at));
    giveUp(revoked);
  }

  const std::vector<std::string> topics_;
  std::map<Uuid, std::string> names_;
  std::map<std::string, Reminder> deleted_;

  std::string id_;
  int32_t epoch_ = kJoining;
  std::optional<std::set<TopicPartition>> target_;  // while it differs from what is owned
  bool isFenced_ = false;
  Clock::time_point heartbeatDue_{};
  Trouble heartbeats_{client_.timeout()};
};

}  // namespace

std::unique_ptr<Member> heartbeatMember(const Arguments& arguments, const Subscription& subscription, LateSpans& late) {
  return std::make_unique<HeartbeatMember>(arguments, subscription, late);
}

}  // namespace mq::cli
