#include "planner/keeping.h"

#include <fnmatch.h>

#include <algorithm>

namespace mq::planner {

NotKept whyNotKept(const metadata::Image& image, const config::BrokerSettings& settings, const metadata::Topic& topic) {
  if (image.level(metadata::kClusterVersion) < metadata::kClusterVersionRestore) return NotKept::level;
  if (settings.restoreWindowMs == 0) return NotKept::window;
  if (metadata::isInternal(topic.name)) return NotKept::internal;
  const auto matches = [&](const std::string& glob) { return ::fnmatch(glob.c_str(), topic.name.c_str(), 0) == 0; };
  if (std::ranges::any_of(settings.restoreExclude.items, matches)) return NotKept::excluded;
  const metadata::LinkedTopicRef linked = image.links().topic(topic.id);
  return linked && linked->isCopy() ? NotKept::copy : NotKept::no;
}

metadata::FileRetention fileRetentionOf(const config::TopicSettings& defaults) {
  return {{std::max<int64_t>(defaults.retentionMs, -1), std::max<int64_t>(defaults.retentionBytes, -1)},
          defaults.cleanup.deletes};
}

metadata::Retention retentionOf(const config::TopicSettings& settings) {
  return settings.cleanup.deletes ? fileRetentionOf(settings).limits : metadata::Retention{};
}

config::TopicSettings retentionDefaultsOf(const metadata::Image& image, NodeId node, const config::BrokerConfig& own) {
  config::Overrides clusterWide = *image.configs({metadata::ResourceType::broker, ""});
  if (const metadata::Broker* broker = image.broker(node); broker != nullptr && broker->retention) {
    clusterWide.try_emplace("log.retention.ms", fmt::to_string(broker->retention->limits.ms));
    clusterWide.try_emplace("log.retention.bytes", fmt::to_string(broker->retention->limits.bytes));
    clusterWide.try_emplace("log.cleanup.policy", broker->retention->deletes ? "delete" : "compact");
  }
  const metadata::ConfigsRef dynamic = image.configs({metadata::ResourceType::broker, fmt::to_string(node.value())});
  return own.withDynamic(clusterWide, *dynamic).settings().topicDefaults;
}

std::vector<config::TopicSettings> retentionDefaultsOfBrokers(const metadata::Image& image,
                                                              const config::BrokerConfig& own) {
  std::vector<config::TopicSettings> all;
  const metadata::Broker* previous = nullptr;
  const auto hasOwnSettings = [&](NodeId node) {
    return !image.configs({metadata::ResourceType::broker, fmt::to_string(node.value())})->empty();
  };
  for (const auto& [node, broker] : image.brokers()) {
    const bool isLikePrevious = previous != nullptr && previous->retention == broker->retention &&
                                !hasOwnSettings(node) && !hasOwnSettings(previous->id);
    if (!isLikePrevious) all.push_back(retentionDefaultsOf(image, node, own));
    previous = broker.get();
  }
  if (all.empty()) all.push_back(retentionDefaultsOf(image, kNoNode, own));
  return all;
}

RecordsRestore planRecordsRestore(const metadata::Hidden* hidden, WallMs since, metadata::StoredStart storedStart,
                                  Offset visibleStart, Offset retainedFrom) {
  if (hidden == nullptr) return {visibleStart, visibleStart, visibleStart};
  const Offset wanted = std::min(hidden->startAt(since).value_or(visibleStart), visibleStart);
  const Offset available = std::clamp(std::max<Offset>(hidden->removeBelow, storedStart), wanted, visibleStart);
  return {wanted, available, std::clamp(retainedFrom, available, visibleStart),
          hidden->removeBelow < available ? metadata::HiddenRemoval::unordered : hidden->removal};
}

// The cut has ended a step. Otherwise a lower cut came later, and this one belongs to another history.
bool isCutFromRestore(const metadata::Hidden& hidden, const metadata::CutHidden& cut, Offset start) {
  return start < cut.from &&
         (hidden.start == cut.from || std::ranges::count(hidden.steps, cut.from, &metadata::HidingStep::from) > 0);
}

Result<void> checkNothingKept(const metadata::Image& image) {
  if (!image.keptTopics().empty()) {
    return failure(Error::invalidUpdateVersion,
                   "{0} cannot be lowered while the deleted topic {1} is kept. Run mq topic erase-deleted {1}, or set "
                   "log.restore.window.ms=0.",
                   metadata::kClusterVersion, image.keptTopics().begin()->second->topic->name);
  }
  for (const auto& [id, hidden] : image.allHidden()) {
    if (hidden->isRemoved()) continue;
    return failure(Error::invalidUpdateVersion,
                   "{0} cannot be lowered while deleted records of {1} are kept. Run mq topic erase-deleted {1}, or "
                   "set log.restore.window.ms=0 and wait until they are removed.",
                   metadata::kClusterVersion, image.topic(id.topic)->name);
  }
  return {};
}

std::vector<metadata::Record> recordsForgettingHidden(const metadata::Image& image) {
  std::vector<metadata::Record> records;
  for (const auto& [id, hidden] : image.allHidden()) records.push_back(metadata::recordOf(id, nullptr));
  for (const auto& [id, former] : image.formerRetentions()) records.push_back(metadata::recordOf(id, nullptr));
  return records;
}

}  // namespace mq::planner
