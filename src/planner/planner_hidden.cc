// Decisions about the deleted records of live topics (metadata/hidden.h).
#include <algorithm>
#include <set>

#include "elections/partition_invariants.h"
#include "planner/keeping.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

using metadata::Hidden;
using metadata::HiddenRemoval;
using metadata::HidingStep;

// Retention moves the start at each of its checks. Beyond the first number of steps, those moves share one.
constexpr size_t kSeparateSteps = 16, kHidingStepsMax = 128;
constexpr size_t kExpiredPerEntry = 2000;
constexpr size_t kCutsMax = 2 * metadata::kHiddenEpochsMax;

template <class Item>
void keepLast(std::vector<Item>& items, size_t count) {
  items.erase(items.begin(), items.end() - static_cast<ptrdiff_t>(std::min(count, items.size())));
}

bool isWithinWindow(WallMs time, WallMs now, int64_t windowMs) { return now - time < windowMs; }

void raiseRemoval(Hidden& hidden, Offset below, HiddenRemoval why) {
  below = std::min(below, hidden.start);
  if (below <= hidden.removeBelow) return;
  hidden.removeBelow = below;
  hidden.removal = why;
}

// Makes one step of the first `count`.
void joinFirstSteps(Hidden& hidden, size_t count) {
  if (count < 2) return;
  hidden.steps.front().last = hidden.steps[count - 1].last;
  hidden.steps.front().cause = hidden.steps[count - 1].cause;
  hidden.steps.erase(hidden.steps.begin() + 1, hidden.steps.begin() + static_cast<ptrdiff_t>(count));
}

// Each trim removes at most one older trim, because 0.10.0 may have kept more of them.
void limitTrims(Hidden& hidden) {
  std::vector<Offset> keptEnds;
  for (size_t step = 0; step < hidden.steps.size(); ++step)
    if (hidden.steps[step].cause == HidingStep::Cause::trim && hidden.endOf(step) > hidden.removeBelow)
      keptEnds.push_back(hidden.endOf(step));
  if (keptEnds.size() > metadata::kTrimsKept) raiseRemoval(hidden, keptEnds.front(), HiddenRemoval::laterTrims);
}

// Removed steps only let a restore name its loss, for which one is enough.
void joinRemovedSteps(Hidden& hidden) {
  if (hidden.steps.size() <= metadata::kTrimsKept) return;
  size_t removed = 0;
  while (removed < hidden.steps.size() && hidden.endOf(removed) <= hidden.removeBelow) ++removed;
  joinFirstSteps(hidden, removed);
}

void addStep(Hidden& hidden, const AlterHiddenRequest::Partition& asked, const Now& now) {
  const Offset from = std::max(hidden.start, std::min(asked.from, asked.to - 1));
  hidden.start = asked.to;
  if (hidden.steps.empty()) return hidden.steps.push_back({from, now.wall, now.wall, asked.cause});
  HidingStep& previous = hidden.steps.back();
  const WallMs time = std::max(now.wall, previous.last);  // the clock may be another controller's
  const metadata::FormerRetention* former = now.image.formerRetention(asked.id.topic);
  const bool continues = asked.cause == HidingStep::Cause::retention && previous.cause == asked.cause &&
                         hidden.removeBelow < from && (former == nullptr || former->loweredAt <= previous.first);
  if (hidden.steps.size() >= (continues ? kSeparateSteps : kHidingStepsMax))
    previous.last = time;
  else
    hidden.steps.push_back({from, time, time, asked.cause});
}

// Epochs that the leader has removed from its log stay, because a replica that is down may have them.
void addEpochs(Hidden& hidden, const std::vector<metadata::HiddenEpoch>& epochs) {
  for (const metadata::HiddenEpoch& added : epochs) {
    std::erase_if(hidden.epochs, [&](const metadata::HiddenEpoch& each) { return each.epoch == added.epoch; });
    hidden.epochs.push_back(added);
  }
  keepLast(hidden.epochs, metadata::kHiddenEpochsMax);
}

// The state that results from a leader's proposal. Without steps, the partition hides nothing.
Result<Hidden> nextHidden(const Now& now, const config::BrokerSettings& settings, NodeId broker,
                          const AlterHiddenRequest::Partition& asked) {
  const metadata::Partition* partition = now.image.partition(asked.id);
  if (partition == nullptr) return failure(Error::unknownTopicOrPartition, "there is no such partition");
  if (partition->leader != broker || partition->leaderEpoch != asked.leaderEpoch) {
    return failure(Error::fencedLeaderEpoch, "broker {} is the leader in epoch {}", partition->leader,
                   partition->leaderEpoch);
  }
  const metadata::HiddenRef present = now.image.hidden(asked.id);
  Hidden next = present ? *present : Hidden{};
  if (next.epoch < asked.leaderEpoch) next.limitTo(asked.epochEnd);
  if (asked.to > next.start) {
    if (!asked.isRemoved && asked.partitionEpoch != partition->partitionEpoch)
      return failure(Error::invalidUpdateVersion, "the partition epoch is {}", partition->partitionEpoch);
    if (whyNotKept(now.image, settings, *now.image.topic(asked.id.topic)) != NotKept::no)
      return failure(Error::policyViolation, "the controller's settings keep no records of this topic");
    addStep(next, asked, now);
    addEpochs(next, asked.epochs);
    if (asked.cause == HidingStep::Cause::trim) limitTrims(next);
  }
  if (asked.isRemoved) raiseRemoval(next, asked.to, HiddenRemoval::notKept);
  raiseRemoval(next, asked.removedBelow, HiddenRemoval::unordered);
  joinRemovedSteps(next);
  next.removedBelow = std::clamp(asked.removedBelow, next.removedBelow, next.start);
  if (!present || next != *present) next.epoch = asked.leaderEpoch;
  return next;
}

// Adds no record if nothing changes.
void storeHidden(std::vector<metadata::Record>& records, const metadata::Image& image, const TopicIdPartition& id,
                 const Hidden& next) {
  const metadata::HiddenRef present = image.hidden(id);
  if (next.steps.empty()) {
    if (present) records.push_back(metadata::recordOf(id, nullptr));
  } else if ((!present || *present != next) && elections::checkChange(image, id, next)) {
    records.push_back(metadata::recordOf(id, &next));
  }
}

// The proposal of a new leader forgets the hidden records that its log lacks. A diverged replica must not.
void storeCut(std::vector<metadata::Record>& records, const metadata::Image& image,
              const AlterHiddenRequest::Partition& asked) {
  const metadata::HiddenRef present = image.hidden(asked.id);
  if (!present || present->epoch >= asked.leaderEpoch || present->start <= asked.epochEnd) return;
  metadata::Partition partition = *image.partition(asked.id);
  for (const metadata::HiddenEpoch& records : present->epochs)
    if (records.to > asked.epochEnd) partition.cutHidden.push_back({asked.epochEnd, records});
  keepLast(partition.cutHidden, kCutsMax);
  ++partition.partitionEpoch;
  records.emplace_back(
      metadata::PartitionsRecord{asked.id.topic, asked.id.partition, {metadata::recordOf(partition)}, {}});
}

// nullopt: nothing changes.
std::optional<Hidden> afterExpiry(const Hidden& present, WallMs now, int64_t windowMs) {
  const auto countOlder = [&](WallMs HidingStep::* time) {
    const auto isRecent = [&](const HidingStep& step) {
      return windowMs > 0 && isWithinWindow(step.*time, now, windowMs);
    };
    return static_cast<size_t>(std::ranges::find_if(present.steps, isRecent) - present.steps.begin());
  };
  const size_t expired = countOlder(&HidingStep::first), forgotten = countOlder(&HidingStep::last);
  if (expired == 0) return std::nullopt;
  if (forgotten == present.steps.size() && present.isRemoved()) return Hidden{};
  Hidden next = present;
  raiseRemoval(next, present.endOf(expired - 1), HiddenRemoval::expired);
  joinFirstSteps(next, forgotten);
  return next == present ? std::nullopt : std::optional(std::move(next));
}

bool mayChangeRetention(const metadata::Record& record) {
  const auto* config = std::get_if<metadata::ConfigRecord>(&record);
  if (config == nullptr) return std::holds_alternative<metadata::BrokerRecord>(record);
  std::string_view name = config->name;
  if (const config::Setting* row = config::topicRowOf(name)) name = row->name;
  return name == "retention.ms" || name == "retention.bytes" || name == "cleanup.policy";
}

}  // namespace

Plan<AlterPartitionsResponse> Planner::alterHidden(Now now, const AlterHiddenRequest& request) const {
  const config::BrokerSettings settings = effective(now.image).settings();
  Plan<AlterPartitionsResponse> plan;
  std::set<TopicIdPartition> seen;
  const auto decide = [&](const AlterHiddenRequest::Partition& asked) -> Result<void> {
    if (!seen.insert(asked.id).second) return failure(Error::invalidRequest, "the partition is named twice");
    const Result<Hidden> next = nextHidden(now, settings, request.broker, asked);
    if (!next) return next.failure();
    if (now.space == Space::none) return noSpace();
    storeHidden(plan.records, now.image, asked.id, *next);
    storeCut(plan.records, now.image, asked);
    return {};
  };
  for (const auto& asked : request.partitions) plan.response.partitions.push_back({asked.id, decide(asked)});
  for (const AlterHiddenRequest::Eviction& eviction : request.evictions) {
    const metadata::HiddenRef present = now.image.hidden(eviction.id);
    if (!present || !seen.insert(eviction.id).second || now.space == Space::none) continue;
    Hidden next = *present;
    raiseRemoval(next, eviction.below, HiddenRemoval::space);
    storeHidden(plan.records, now.image, eviction.id, next);
  }
  return plan;
}

Plan<Result<void>> Planner::restoreRecords(Now now, const RestoreRecordsRequest& request) const {
  const metadata::TopicRef topic = now.image.topic(request.topic);
  if (!topic) return {failure(Error::unknownTopicId, "the topic has been deleted"), {}};
  if (now.space == Space::none) return {noSpace(), {}};
  Plan<Result<void>> plan;
  std::set<int32_t> seen;
  for (const auto& [index, start] : request.partitions) {
    const TopicIdPartition id{topic->id, index};
    if (topic->partition(index) == nullptr || start < Offset(0) || !seen.insert(index).second)
      return {failure(Error::invalidRequest, "{}-{} cannot be restored to offset {}", topic->name, index, start), {}};
    const metadata::HiddenRef present = now.image.hidden(id);
    if (!present || start < present->removeBelow) {
      return {failure(Error::offsetOutOfRange, "{}-{}: the deleted records from offset {} on are no longer kept",
                      topic->name, index, start),
              {}};
    }
    if (start >= present->start) continue;
    Hidden next = *present;
    next.limitTo(start);
    storeHidden(plan.records, now.image, id, next);
    metadata::Partition partition = *topic->partition(index);
    std::erase_if(partition.cutHidden,
                  [&](const metadata::CutHidden& cut) { return isCutFromRestore(*present, cut, start); });
    ++partition.partitionEpoch;
    plan.records.emplace_back(metadata::PartitionsRecord{topic->id, index, {metadata::recordOf(partition)}, {}});
  }
  return plan;
}

Plan<Result<void>> Planner::eraseRecords(Now now, const EraseRecordsRequest& request) const {
  const metadata::TopicRef topic = now.image.topic(request.topic);
  if (!topic) return {failure(Error::unknownTopicId, "the topic has been deleted"), {}};
  Plan<Result<void>> plan;
  for (int32_t index = 0; index < topic->partitionCount(); ++index) {
    const metadata::HiddenRef present = now.image.hidden({topic->id, index});
    if (!present) continue;
    Hidden next = *present;
    raiseRemoval(next, next.start, HiddenRemoval::erased);
    storeHidden(plan.records, now.image, {topic->id, index}, next);
  }
  if (now.image.formerRetention(topic->id) != nullptr) plan.records.push_back(metadata::recordOf(topic->id, nullptr));
  if (!plan.records.empty() && now.space == Space::none) return {noSpace(), {}};
  return plan;
}

Plan<std::monostate> Planner::expireHidden(Now now) const {
  if (now.space == Space::none) return {};
  const config::BrokerSettings settings = effective(now.image).settings();
  TopicId lastTopic;
  int64_t lastWindowMs = 0;
  const auto windowOf = [&](const TopicId& topic) {
    if (std::exchange(lastTopic, topic) == topic) return lastWindowMs;
    if (whyNotKept(now.image, settings, *now.image.topic(topic)) != NotKept::no) return lastWindowMs = 0;
    // A rebuilt quorum pauses the cleanup. It may have lost a restore, so time alone removes nothing then.
    return lastWindowMs = settings.cleanupPaused ? INT64_MAX : settings.restoreWindowMs;
  };
  Plan<std::monostate> plan;
  for (const auto& [topic, former] : now.image.formerRetentions()) {
    const int64_t windowMs = windowOf(topic);
    if (plan.records.size() < kExpiredPerEntry &&
        (windowMs == 0 || !isWithinWindow(former.loweredAt, now.wall, windowMs)))
      plan.records.push_back(metadata::recordOf(topic, nullptr));
  }
  for (const auto& [id, hidden] : now.image.allHidden()) {
    if (plan.records.size() >= kExpiredPerEntry) break;
    if (const auto next = afterExpiry(*hidden, now.wall, windowOf(id.topic)))
      storeHidden(plan.records, now.image, id, *next);
  }
  return plan;
}

// Each broker may have its own defaults, and any of them may come to lead.
void Planner::addFormerRetentions(Now now, std::vector<metadata::Record>& records) const {
  if (std::ranges::none_of(records, mayChangeRetention)) return;
  const auto [next, delta] =
      metadata::apply(std::make_shared<const metadata::Image>(now.image), records, now.index, now.image.epoch());
  using Defaults = std::pair<config::TopicSettings, config::TopicSettings>;  // before and after
  std::vector<Defaults> kinds;
  bool changesDefaults = false;
  for (const auto& [node, broker] : next->brokers()) {
    // A new broker will take over partitions, so it is compared with the first of the others.
    const bool isNew = now.image.broker(node) == nullptr;
    if (isNew && now.image.brokers().empty()) continue;
    const NodeId former = isNew ? now.image.brokers().begin()->first : node;
    Defaults kind{retentionDefaultsOf(now.image, former, options_.config),
                  retentionDefaultsOf(*next, node, options_.config)};
    changesDefaults |= fileRetentionOf(kind.first) != fileRetentionOf(kind.second);
    if (std::ranges::count(kinds, kind) == 0) kinds.push_back(std::move(kind));
  }
  const config::BrokerSettings settings = effective(*next).settings();
  const auto add = [&](const metadata::Topic& topic) {
    std::optional<metadata::Retention> former;
    for (const auto& [defaultsBefore, defaultsAfter] : kinds) {
      const auto before = retentionOf(config::resolveTopic(defaultsBefore, *now.image.topicConfigs(topic.name)));
      const auto after = retentionOf(config::resolveTopic(defaultsAfter, *next->topicConfigs(topic.name)));
      if (longerOf(before, after) != after) former = longerOf(before, former.value_or(before));
    }
    if (!former || whyNotKept(*next, settings, topic) != NotKept::no) return;
    if (const metadata::FormerRetention* earlier = now.image.formerRetention(topic.id))
      former = longerOf(*former, earlier->limits);
    const metadata::FormerRetention stored{*former, now.wall};
    records.push_back(metadata::recordOf(topic.id, &stored));
  };
  if (changesDefaults) {
    for (const auto& [name, topic] : now.image.topics()) add(*topic);
    return;
  }
  for (const metadata::ConfigResource& resource : delta->configs)
    if (resource.type == metadata::ResourceType::topic) add(*now.image.topic(resource.name));
}

}  // namespace mq::planner
