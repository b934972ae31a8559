#include "coordinator/policy_retention.h"

#include "base/escape.h"
#include "coordinator/group_offsets.h"
#include "plugin/names.h"

namespace mq::coordinator {
namespace {

constexpr Duration kPolicyWaitMax = 15s;  // for a coordinator, and for followers to move their log start
constexpr Duration kPolicyCallOverlapsAfter = 50ms;
constexpr Duration kPolicyCallSlow = 1s;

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

using EpochEnds = std::map<LeaderEpoch, Offset>;
using ConsumedByGroup = std::vector<std::pair<std::string, ConsumedOffset>>;

// Where the committed leader epochs end in the leader's log. An epoch that the log lacks has no entry.
Co<EpochEnds> findCommittedEpochEnds(Shard& shard, std::shared_ptr<replica::Partition> leader, ConsumedByGroup groups) {
  EpochEnds ends;
  for (const auto& group : groups) {
    const LeaderEpoch epoch = group.second.leaderEpoch;
    if (epoch <= kNoLeaderEpoch || ends.contains(epoch)) continue;
    const auto found = co_await policyWait(shard, leader->findEpochEnd(epoch, kNoLeaderEpoch));
    if (found && found->epoch == epoch) ends[epoch] = found->end;
  }
  co_return ends;
}

// After an unclean election, the offsets beyond the end of a committed epoch hold records that the group has not read.
std::vector<plugin::GroupOffset> limitToEpochEnds(const ConsumedByGroup& groups, const EpochEnds& ends) {
  std::vector<plugin::GroupOffset> limited;
  limited.reserve(groups.size());
  for (const auto& [group, consumed] : groups) {
    const auto end = ends.find(consumed.leaderEpoch);
    const Offset proven = end == ends.end() ? Offset(-1) : std::min(consumed.offset, end->second);
    limited.push_back({group, consumed.leaderEpoch <= kNoLeaderEpoch ? consumed.offset : proven});
  }
  return limited;
}

}  // namespace

PolicyRetention::PolicyRetention(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed,
                                 Options options)
    : shard_(shard),
      partitions_(partitions),
      feed_(feed),
      options_(std::move(options)),
      tasks_(shard.log(), "retention-policy-failed") {}

void PolicyRetention::start(CoordinatorNode node, TieredObjects tieredObjects) {
  node_ = std::move(node);
  tieredObjects_ = std::move(tieredObjects);
  tasks_.add(run());
}

std::map<std::string, std::string> PolicyRetention::problems() const {
  std::map<std::string, std::string> lines;
  for (const auto& [id, topic] : topics_)
    if (!topic->reported.empty()) lines[topic->name] = topic->reported;
  return lines;
}

Co<void> PolicyRetention::run() {
  for (;;) {
    co_await shard_.after(options_.interval);
    std::map<TopicId, std::vector<TopicIdPartition>> led;
    for (const TopicIdPartition& id : partitions_.ledWithRetentionPolicy()) led[id.topic].push_back(id);
    std::erase_if(topics_, [&](const auto& entry) { return !led.contains(entry.first); });
    for (auto& [id, ids] : led) {
      const TopicRef topic = stateOf(*partitions_.find(ids.front()));
      if (!topic->isBusy) tasks_.add(applyToTopic(topic, std::move(ids)));
    }
  }
}

PolicyRetention::TopicRef PolicyRetention::stateOf(const replica::Partition& partition) {
  TopicRef& topic = topics_[partition.id().topic];
  if (topic && topic->setting == partition.settings().retentionPolicy) return topic;
  topic = std::make_shared<TopicState>();
  topic->id = partition.id().topic;
  topic->name = partition.name().topic;
  topic->setting = partition.settings().retentionPolicy;
  const plugin::PolicyChoice choice = plugin::parsePolicyChoice(topic->setting);
  topic->argument = choice.argument;
  topic->policy = options_.plugins->retentionPolicy(choice.name);
  topic->lanes = &lanes_[choice.name];
  return topic;
}

void PolicyRetention::report(TopicState& topic) {
  std::string line = topic.problem;
  for (auto at = topic.partitions.begin(); line.empty() && at != topic.partitions.end(); ++at)
    line = at->second.problem;
  if (!line.empty()) line = fmt::format("retention.policy {}: {}", quoteShort(topic.setting), line);
  if (std::exchange(topic.reported, line) == line) return;
  if (line.empty()) {
    shard_.log().info("retention-policy-works", "{}: retention.policy works again", topic.name);
  } else {
    shard_.log().warning("retention-policy-failed", "{}: {}. Retention deletes nothing meanwhile", topic.name, line);
  }
}

replica::Partition* PolicyRetention::findLed(const TopicIdPartition& id, const std::string& setting) {
  replica::Partition* partition = partitions_.find(id);
  if (partition == nullptr || !partition->isLeader() || partition->offlineReason() || partition->needsTierSeed())
    return nullptr;
  return partition->settings().retentionPolicy == setting && !partitions_.isCleanupPaused() ? partition : nullptr;
}

void PolicyRetention::keepAll(const TopicIdPartition& id) {
  if (replica::Partition* partition = partitions_.find(id)) partition->setPolicyKeepFrom(Offset(0));
}

Co<PolicyRetention::Turn> PolicyRetention::takeTurn(TopicState& topic, const TaskState& task) {
  Turn turn;
  if (task.wasSlow) {
    turn.ofLane = co_await topic.lanes->slow.take();
  } else {
    turn.ofTopic = co_await topic.quick.take();
    turn.ofLane = co_await topic.lanes->quick.take();
    turn.starting = co_await topic.lanes->starting.take();
  }
  co_return std::move(turn);
}

template <class Job>
Co<std::invoke_result_t<Job>> PolicyRetention::callPolicy(Turn turn, TaskState& task, Job job) {
  const Instant began = shard_.now();
  const auto overlap =
      shard_.after(kPolicyCallOverlapsAfter).then([&turn] { turn.starting = nullptr; }).eagerlyEvaluate(nullptr);
  auto result = co_await shard_.run(Pool::plugin, std::move(job));
  task.wasSlow = shard_.now() - began >= std::min(kPolicyCallSlow, options_.callTimeout);
  turn = {};
  co_return result;
}

Co<void> PolicyRetention::applyToTopic(TopicRef topic, std::vector<TopicIdPartition> ids) {
  topic->isBusy = true;
  KJ_DEFER(topic->isBusy = false);
  const Result<OffsetsByGroup> groups = co_await readOffsets(*topic);
  topic->problem = groups ? "" : groups.failure().message;
  std::erase_if(topic->partitions, [&](const auto& entry) {
    return !entry.second.isBusy && findLed({topic->id, entry.first}, topic->setting) == nullptr;
  });
  report(*topic);
  for (const TopicIdPartition& id : ids) {
    if (!groups) keepAll(id);
    const replica::Partition* partition = findLed(id, topic->setting);
    if (!groups || partition == nullptr) continue;
    PartitionState& state = topic->partitions[id.partition];
    const std::map<std::string, Offset> before = std::exchange(state.beyondEnd, {});
    state.groups.clear();
    for (const auto& [group, offsets] : *groups) {
      // An offset beyond the end proves no consumption, even after the log has grown past it.
      const ConsumedOffset consumed = id.partition < std::ssize(offsets) ? offsets[id.partition] : ConsumedOffset();
      const Offset offset = consumed.offset;
      const bool isBeyondEnd = offset > partition->logEnd() || (before.contains(group) && before.at(group) == offset);
      if (isBeyondEnd) state.beyondEnd[group] = offset;
      state.groups.emplace_back(group, isBeyondEnd ? ConsumedOffset() : consumed);
    }
    if (!state.isBusy) tasks_.add(applyToPartition(topic, id));
  }
}

Co<Result<PolicyRetention::OffsetsByGroup>> PolicyRetention::readOffsets(TopicState& topic) {
  if (topic.policy == nullptr)
    co_return Failure(Error::invalidConfig, "no plugin of this node has that policy; see mq help plugin");
  auto job = [policy = topic.policy, call = plugin::Call{options_.callTimeout}, name = topic.name,
              argument = topic.argument] { return policy->groups(call, name, argument); };
  Turn turn = co_await takeTurn(topic, topic);
  const plugin::GroupNames groups = co_await callPolicy(std::move(turn), topic, std::move(job));
  if (!groups.ok()) co_return Failure(Error::policyViolation, groups.message);
  OffsetsByGroup all;
  for (const std::string& group : groups.names) {
    Result<GroupOffsets> offsets =
        co_await policyWait(shard_, groupOffsets(shard_, node_, *feed_.image(), {group, topic.id}));
    if (!offsets) {
      co_return failure(offsets.errorCode(), "cannot read the offsets of group {}: {}", quoteShort(group),
                        policyFailureText(offsets.failure()));
    }
    all.emplace_back(group, std::move(*offsets));
  }
  co_return all;
}

// The tiered objects below the local log, and then its segments. nullopt: the objects are not known yet.
std::optional<PolicyRetention::Segments> PolicyRetention::segmentsOf(const replica::Partition& partition) const {
  const std::vector<storage::SegmentInfo> local = partition.segments();
  const OffsetRange remote{partition.logStart(), local.empty() ? partition.localStart() : local.front().base};
  Segments segments;
  if (remote.first < std::min(remote.end, partition.localStart())) {
    segments = tieredObjects_(partition.id());
    std::erase_if(segments, [&](const plugin::SegmentInfo& object) {
      return object.offsets.end <= remote.first || object.offsets.first >= remote.end;
    });
    if (segments.empty()) return std::nullopt;
    // Replicas roll at different offsets, so the last object may reach into the local log. No record counts twice.
    plugin::SegmentInfo& last = segments.back();
    if (last.offsets.end > remote.end) {
      last.bytes = last.bytes / static_cast<uint64_t>(last.offsets.end - last.offsets.first) *
                   static_cast<uint64_t>(remote.end - last.offsets.first);
      last.offsets.end = remote.end;
    }
  }
  for (const storage::SegmentInfo& segment : local)
    if (segment.end > remote.first || segment.isActive)
      segments.push_back({{segment.base, segment.end}, segment.bytes, segment.maxTimestamp});
  return segments;
}

Co<void> PolicyRetention::applyToPartition(TopicRef topic, TopicIdPartition id) {
  PartitionState& state = topic->partitions[id.partition];
  state.isBusy = true;
  KJ_DEFER(state.isBusy = false);
  replica::Partition* partition = findLed(id, topic->setting);
  if (partition == nullptr) co_return;
  const LeaderEpoch epoch = partition->leaderEpoch();
  const EpochEnds ends = co_await findCommittedEpochEnds(shard_, partition->shared_from_this(), state.groups);
  Turn turn = co_await takeTurn(*topic, state);
  partition = findLed(id, topic->setting);
  if (partition == nullptr || partition->leaderEpoch() != epoch) co_return;
  std::optional<Segments> segments = segmentsOf(*partition);
  if (!segments || !topic->problem.empty()) co_return keepAll(id);  // tiered storage reports its own failures

  const Offset stable = partition->lastStableOffset();
  plugin::PartitionInfo info{.name = partition->name(),
                             .argument = topic->argument,
                             .now = clock_.now(),
                             .offsets = {partition->logStart(), stable},
                             .segments = std::move(*segments),
                             .groups = limitToEpochEnds(state.groups, ends)};
  auto job = [policy = topic->policy, call = plugin::Call{options_.callTimeout}, info = std::move(info)]() mutable {
    return policy->decide(call, std::move(info));
  };
  const plugin::Retention decision = co_await callPolicy(std::move(turn), state, std::move(job));
  if (std::exchange(state.problem, decision.message) != decision.message) report(*topic);
  if (!decision.ok()) co_return keepAll(id);
  partition = findLed(id, topic->setting);
  if (partition != nullptr && partition->leaderEpoch() == epoch) moveStart(*partition, decision, stable);
}

void PolicyRetention::moveStart(replica::Partition& partition, const plugin::Retention& decision, Offset stable) {
  // The policy has not seen the records from `stable` on, so it has not released them.
  const Offset keepFrom = std::min(decision.keepFrom.value_or(stable), stable);
  partition.setPolicyKeepFrom(keepFrom);
  const Offset start = std::min(decision.deleteBefore.value_or(Offset(0)), keepFrom);
  if (start <= partition.logStart()) return;
  shard_.log().info("retention", "{}: retention.policy moves the log start from {} to {}", partition.name(),
                    partition.logStart(), start);
  // The next round does not wait for the followers. It repeats a deletion that has failed here.
  tasks_.add(
      policyWait(shard_, partition.deleteRecords(start)).then([this, name = partition.name()](Result<Offset>&& moved) {
        if (!moved)
          shard_.log().info("retention", "{}: the new log start is not confirmed: {}", name,
                            policyFailureText(moved.failure()));
      }));
}

}  // namespace mq::coordinator
