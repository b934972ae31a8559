#include "api/kept.h"

#include <algorithm>
#include <set>

#include "base/saturating.h"
#include "base/wording.h"
#include "planner/changes.h"
#include "planner/keeping.h"

namespace mq::api {
namespace {

Kept keptOfTopic(const metadata::KeptTopic& kept, int64_t windowMs) {
  return {.name = kept.topic->name,
          .id = kept.topic->id,
          .isTopic = true,
          .first = kept.deleted,
          .last = kept.deleted,
          .expiry = kept.expiry(windowMs),
          .partitions = kept.topic->partitionCount()};
}

}  // namespace

std::string Kept::restoreCommand() const {
  return isTopic ? planner::topicRestoreCommand(name, id) : planner::recordsRestoreCommand(name, first);
}

std::optional<Kept> keptRecordsOf(const metadata::Image& image, const metadata::Topic& topic, int64_t windowMs) {
  Kept kept{.name = topic.name, .id = topic.id, .first = WallMs(INT64_MAX), .last = WallMs(0)};
  const metadata::FormerRetention* former = image.formerRetention(topic.id);
  WallMs windowBegan(INT64_MAX);
  for (int32_t index = 0; index < topic.partitionCount(); ++index) {
    const metadata::HiddenRef hidden = image.hidden({topic.id, index});
    if (!hidden || !hidden->isKept() || hidden->steps.empty()) continue;
    ++kept.partitions;
    for (size_t step = 0; step < hidden->steps.size(); ++step) {
      if (hidden->endOf(step) <= hidden->removeBelow) continue;
      kept.first = std::min(kept.first, hidden->steps[step].first);
      kept.last = std::max(kept.last, hidden->steps[step].last);
      if (former != nullptr && hidden->steps[step].cause == metadata::HidingStep::Cause::retention)
        windowBegan = former->loweredAt;
    }
  }
  if (kept.partitions == 0) return std::nullopt;
  kept.expiry = WallMs(saturatingAdd(std::min(kept.first, windowBegan).value(), windowMs));
  return kept;
}

std::vector<Kept> allKept(const metadata::Image& image, int64_t windowMs) {
  std::vector<Kept> all;
  for (const auto& [id, kept] : image.keptTopics()) all.push_back(keptOfTopic(*kept, windowMs));
  std::set<TopicId> live;
  for (const auto& [id, hidden] : image.allHidden()) live.insert(id.topic);
  for (const TopicId& id : live) {
    const metadata::TopicRef topic = image.topic(id);
    if (auto kept = topic ? keptRecordsOf(image, *topic, windowMs) : std::nullopt) all.push_back(std::move(*kept));
  }
  return all;
}

std::vector<Kept> keptTopicsNamed(const metadata::Image& image, std::string_view name, int64_t windowMs) {
  std::vector<Kept> named;
  for (const auto& [id, kept] : image.keptTopics())
    if (kept->topic->name == name) named.push_back(keptOfTopic(*kept, windowMs));
  std::ranges::sort(named, {}, &Kept::last);
  return named;
}

std::string olderNamesakesText(const std::vector<Kept>& namesakes) {
  return fmt::format("{} kept too; the oldest has the id {}.",
                     counted(namesakes.size() - 1, "older topic of that name is", "older topics of that name are"),
                     namesakes.front().id);
}

admin::RestoreWindow restoreWindowOf(const admin::Context& context, const metadata::Topic* topic) {
  const metadata::Topic unnamed;
  const metadata::Topic& asked = topic != nullptr ? *topic : unnamed;
  switch (planner::whyNotKept(context.image(), context.settings(), asked)) {
    case planner::NotKept::no: break;
    case planner::NotKept::level: return {.whyNone = "cluster.version is below 6"};
    case planner::NotKept::window: return {.whyNone = "log.restore.window.ms is 0"};
    case planner::NotKept::internal: return {.whyNone = asked.name + " is internal"};
    case planner::NotKept::excluded: return {.whyNone = "log.restore.exclude names " + asked.name};
    case planner::NotKept::copy: return {.whyNone = asked.name + " is the copy of a link"};
  }
  metadata::Retention retention = planner::retentionOf(
      config::resolveTopic(context.settings().topicDefaults, *context.image().topicConfigs(asked.name)));
  if (const metadata::FormerRetention* former = context.image().formerRetention(asked.id))
    retention = longerOf(retention, former->limits);
  const int64_t windowMs = context.settings().restoreWindowMs;
  return {.ms = retention.ms < 0 || topic == nullptr ? windowMs : std::clamp<int64_t>(retention.ms, 1, windowMs)};
}

}  // namespace mq::api
