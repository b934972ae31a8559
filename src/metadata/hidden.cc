#include "metadata/hidden.h"

#include <algorithm>

#include "metadata/record.h"

namespace mq::metadata {

Retention longerOf(Retention one, Retention other) {
  const auto larger = [](int64_t a, int64_t b) { return a < 0 || b < 0 ? int64_t{-1} : std::max(a, b); };
  return {larger(one.ms, other.ms), larger(one.bytes, other.bytes)};
}

std::optional<Offset> Hidden::startAt(WallMs time) const {
  const auto step = std::ranges::find_if(steps, [time](const HidingStep& each) { return each.last >= time; });
  return step == steps.end() ? std::nullopt : std::optional(step->from);
}

void Hidden::limitTo(Offset end) {
  for (Offset* offset : {&start, &removeBelow, &removedBelow}) *offset = std::min(*offset, end);
  for (HiddenEpoch& each : epochs) each.to = std::min(each.to, end);
  std::erase_if(steps, [end](const HidingStep& step) { return step.from >= end; });
}

HiddenRef hiddenOf(const HiddenRecord& record) {
  if (record.start < 0) return nullptr;
  Hidden hidden{.start = Offset(record.start),
                .epoch = LeaderEpoch(record.epoch),
                .removeBelow = Offset(record.removeBelow),
                .removedBelow = Offset(record.removedBelow),
                .removal = static_cast<HiddenRemoval>(record.removal)};
  hidden.steps.reserve(record.steps.size());
  for (const HiddenRecord::Step& step : record.steps) {
    hidden.steps.push_back(
        {Offset(step.from), WallMs(step.first), WallMs(step.last), static_cast<HidingStep::Cause>(step.cause)});
  }
  for (size_t i = 0; i + 2 <= record.epochs.size(); i += 2)
    hidden.epochs.push_back({LeaderEpoch(static_cast<int32_t>(record.epochs[i])), Offset(record.epochs[i + 1])});
  return std::make_shared<const Hidden>(std::move(hidden));
}

Record recordOf(const TopicIdPartition& id, const Hidden* hidden) {
  HiddenRecord record;
  record.topicId = id.topic;
  record.partition = id.partition;
  if (hidden == nullptr) return record;
  record.start = hidden->start.value();
  record.epoch = hidden->epoch.value();
  record.removeBelow = hidden->removeBelow.value();
  record.removedBelow = hidden->removedBelow.value();
  record.removal = std::to_underlying(hidden->removal);
  for (const auto& [epoch, to] : hidden->epochs) record.epochs.insert(record.epochs.end(), {epoch.value(), to.value()});
  for (const HidingStep& step : hidden->steps)
    record.steps.push_back(
        {step.from.value(), step.first.value(), step.last.value(), std::to_underlying(step.cause), {}});
  return record;
}

Record recordOf(const TopicId& topic, const FormerRetention* former) {
  if (former == nullptr) return FormerRetentionRecord{topic, -1, -1, -1, {}};
  return FormerRetentionRecord{topic, former->limits.ms, former->limits.bytes, former->loweredAt.value(), {}};
}

}  // namespace mq::metadata
