#include "coordinator/policy_retention.h"

#include "base/escape.h"
#include "coordinator/group_offsets.h"
#include "plugin/names.h"

namespace mq::coordinator {
namespace {

constexpr Duration kPolicyWaitMax = 15s;  // for a coordinator, and for followers to move their log start

std::string policyFailureText(const Failure& why) {
  return why.message.empty() ? std::string(meaningOf(why.error)) : why.message;
}

// The result, or a failure if the promise is rejected or takes too long.
template <class T>
kj::Promise<Result<T>> policyWait(Shard& shard, kj::Promise<Result<T>> promise) {
  return shard.within(kPolicyWaitMax, kj::mv(promise)).catch_([](kj::Exception&& exception) {
    return Result<T>(Failure(Error::requestTimedOut, describe(exception)));
  });
}

}  // namespace

PolicyRetention::PolicyRetention(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed,
                                 Options options)
    : shard_(shard),
      partitions_(partitions),
      feed_(feed),
      options_(std::move(options)),
      tasks_(shard.log(), "retention-policy-failed") {}

void PolicyRetention::start(CoordinatorNode node) {
  node_ = std::move(node);
  tasks_.add(run());
}

std::vector<std::string> PolicyRetention::problems() const {
  std::vector<std::string> lines;
  lines.reserve(problems_.size());
  for (const auto& entry : problems_) lines.push_back(entry.second);
  return lines;
}

Co<void> PolicyRetention::run() {
  for (;;) {
    co_await shard_.after(options_.interval);
    std::map<TopicId, std::vector<TopicIdPartition>> topics;
    for (const TopicIdPartition& id : partitions_.ledWithRetentionPolicy()) topics[id.topic].push_back(id);
    std::erase_if(problems_, [&](const auto& entry) { return !topics.contains(entry.first); });
    for (auto& entry : topics) co_await applyToTopic(std::move(entry.second));
  }
}

replica::Partition* PolicyRetention::findLed(const TopicIdPartition& id, const std::string& setting) {
  replica::Partition* partition = partitions_.find(id);
  const bool isCurrent =
      partition != nullptr && partition->isLeader() && partition->settings().retentionPolicy == setting;
  return isCurrent ? partition : nullptr;
}

void PolicyRetention::keepAll(const TopicIdPartition& id) {
  if (replica::Partition* partition = partitions_.find(id)) partition->setPolicyKeepFrom(Offset(0));
}

Co<void> PolicyRetention::applyToTopic(std::vector<TopicIdPartition> ids) {
  const replica::Partition* first = partitions_.find(ids.front());
  if (first == nullptr || first->settings().retentionPolicy.empty()) co_return;
  const TopicId topic = ids.front().topic;
  const std::string name = first->name().topic, setting = first->settings().retentionPolicy;

  const Result<TopicInput> input = co_await gatherInput(topic, name, setting);
  std::optional<Failure> failed;
  if (!input) failed = input.failure();
  bool skipsRest = !input;
  for (const TopicIdPartition& id : ids) {
    if (skipsRest) {
      keepAll(id);
    } else if (const Result<void> applied = co_await applyToPartition(id, *input); !applied) {
      keepAll(id);
      if (!failed) failed = applied.failure();
      skipsRest = applied.errorCode() == Error::requestTimedOut;  // each further call could hang as long
    }
  }

  if (!failed) {
    if (problems_.erase(topic) > 0)
      shard_.log().info("retention-policy-works", "{}: retention.policy works again", name);
    co_return;
  }
  std::string line = fmt::format("{}: retention.policy {}: {}", name, quoteShort(setting), failed->message);
  if (problems_[topic] != line)
    shard_.log().warning("retention-policy-failed", "{}. Retention deletes nothing meanwhile", line);
  problems_[topic] = std::move(line);
}

Co<Result<PolicyRetention::TopicInput>> PolicyRetention::gatherInput(TopicId topic, std::string name,
                                                                     std::string setting) {
  plugin::PolicyChoice choice = plugin::parsePolicyChoice(setting);
  TopicInput input{std::move(setting), std::move(choice.argument), options_.plugins->retentionPolicy(choice.name)};
  if (input.policy == nullptr)
    co_return Failure(Error::invalidConfig, "no plugin of this node has that policy; see mq help plugin");

  auto named = shard_.run(Pool::plugin, [policy = input.policy, call = plugin::Call{options_.callTimeout}, name,
                                         argument = input.argument] { return policy->groups(call, name, argument); });
  const plugin::GroupNames groups = co_await named;
  if (!groups.ok()) co_return Failure(Error::policyViolation, groups.message);
  for (const std::string& group : groups.names) {
    Result<GroupOffsets> offsets =
        co_await policyWait(shard_, groupOffsets(shard_, node_, *feed_.image(), {group, topic}));
    if (!offsets) {
      co_return failure(offsets.errorCode(), "cannot read the offsets of group {}: {}", quoteShort(group),
                        policyFailureText(offsets.failure()));
    }
    input.groups.emplace_back(group, std::move(*offsets));
  }
  co_return input;
}

Co<Result<void>> PolicyRetention::applyToPartition(TopicIdPartition id, const TopicInput& input) {
  replica::Partition* partition = findLed(id, input.setting);
  if (partition == nullptr || partition->offlineReason()) co_return {};
  const LeaderEpoch epoch = partition->leaderEpoch();
  const Offset stable = partition->lastStableOffset();
  plugin::PartitionInfo info{partition->name(), input.argument, shard_.wallNow(), {partition->logStart(), stable}};
  for (const storage::SegmentInfo& segment : partition->segments())
    info.segments.push_back({{segment.base, segment.end}, segment.bytes, segment.maxTimestamp});
  for (const auto& [group, offsets] : input.groups)
    info.groups.push_back({group, id.partition < std::ssize(offsets) ? offsets[id.partition] : Offset(-1)});

  auto deciding =
      shard_.run(Pool::plugin, [policy = input.policy, call = plugin::Call{options_.callTimeout},
                                info = std::move(info)]() mutable { return policy->decide(call, std::move(info)); });
  const plugin::Retention decision = co_await deciding;
  if (!decision.ok())
    co_return Failure(decision.status == plugin::Status::tryAgain ? Error::requestTimedOut : Error::policyViolation,
                      decision.message);
  partition = findLed(id, input.setting);
  if (partition == nullptr || partition->leaderEpoch() != epoch) co_return {};

  // The policy has not seen the records from `stable` on, so it has not released them.
  const Offset keepFrom = std::min(decision.keepFrom.value_or(stable), stable);
  partition->setPolicyKeepFrom(keepFrom);
  const Offset start = std::min(decision.deleteBefore.value_or(Offset(0)), keepFrom);
  if (start <= partition->logStart()) co_return {};
  shard_.log().info("retention", "{}: retention.policy moves the log start from {} to {}", partition->name(),
                    partition->logStart(), start);
  // The next round does not wait for the followers. It repeats a deletion that has failed here.
  tasks_.add(policyWait(shard_, partition->deleteRecords(start))
                 .then([this, name = partition->name()](Result<Offset>&& moved) {
                   if (!moved)
                     shard_.log().info("retention", "{}: the new log start is not confirmed: {}", name,
                                       policyFailureText(moved.failure()));
                 }));
  co_return {};
}

}  // namespace mq::coordinator
