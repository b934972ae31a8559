#include "api/kept.h"

#include <algorithm>
#include <set>

#include "base/saturating.h"
#include "controller/changes.h"
#include "controller/keeping.h"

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

std::string_view reasonOfNotKept(controller::NotKept why) {
  switch (why) {
    case controller::NotKept::no: break;
    case controller::NotKept::level: return "cluster.version is below 6";
    case controller::NotKept::window: return "log.restore.window.ms is 0";
    case controller::NotKept::internal: return "the topic is internal";
    case controller::NotKept::excluded: return "log.restore.exclude names the topic";
    case controller::NotKept::copy: return "the topic is the copy of a link";
  }
  return "";
}

bool hasQueuePartition(const metadata::Image& image, const metadata::Topic& topic) {
  for (int32_t index = 0; index < topic.partitionCount(); ++index)
    if (const metadata::HiddenRef hidden = image.hidden({topic.id, index}); hidden && hidden->isQueue) return true;
  return false;
}

int64_t formerRetentionMs(const metadata::Image& image, const config::BrokerSettings& settings,
                          const metadata::Topic& topic) {
  const metadata::Retention present =
      controller::retentionOf(config::resolveTopic(settings.topicDefaults, *image.topicConfigs(topic.name)));
  const metadata::FormerRetention* former = image.formerRetention(topic.id);
  return former != nullptr ? longerOf(present, former->limits).ms : present.ms;
}

}  // namespace

std::string Kept::restoreCommand() const {
  return isTopic ? controller::topicRestoreCommand(name, id) : controller::recordsRestoreCommand(name, first);
}

std::optional<Kept> keptRecordsOf(const metadata::Image& image, const metadata::Topic& topic, int64_t windowMs) {
  Kept kept{.name = topic.name, .id = topic.id, .first = WallMs(INT64_MAX), .last = WallMs(0)};
  for (int32_t index = 0; index < topic.partitionCount(); ++index) {
    const metadata::HiddenRef hidden = image.hidden({topic.id, index});
    if (!hidden || !hidden->isKept() || hidden->steps.empty()) continue;
    ++kept.partitions;
    for (size_t step = 0; step < hidden->steps.size(); ++step) {
      if (hidden->endOf(step) <= hidden->removeBelow) continue;
      kept.first = std::min(kept.first, hidden->steps[step].first);
      kept.last = std::max(kept.last, hidden->steps[step].last);
    }
  }
  if (kept.partitions == 0) return std::nullopt;
  kept.expiry = WallMs(saturatingAdd(kept.first.value(), windowMs));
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

admin::RestoreWindow restoreWindowOf(const metadata::Image& image, const config::BrokerSettings& settings,
                                     const metadata::Topic* topic, DeletedBy cause) {
  // A topic without a name has no exception of its own.
  const controller::NotKept why =
      controller::whyNotKept(image, settings, topic != nullptr ? *topic : metadata::Topic());
  if (why != controller::NotKept::no) return {.whyNone = std::string(reasonOfNotKept(why))};
  if (topic == nullptr) return {.ms = settings.restoreWindowMs};
  if (cause == DeletedBy::trim && hasQueuePartition(image, *topic))
    return {.whyNone = "the topic is trimmed so often that it counts as a queue"};
  const int64_t retentionMs = formerRetentionMs(image, settings, *topic);
  if (retentionMs == 0) return {.whyNone = "retention.ms is 0"};
  return {.ms = retentionMs < 0 ? settings.restoreWindowMs : std::min(retentionMs, settings.restoreWindowMs)};
}

}  // namespace mq::api
