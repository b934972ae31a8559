#include "broker/link_status.h"

#include "base/saturating.h"
#include "base/wording.h"
#include "link/concerns.h"
#include "link/progress.h"

namespace mq::broker {
namespace {

void reportLinkedTopics(const metadata::Image& image, ConditionReport& report) {
  for (const auto& [id, linked] : image.links().topics) {
    const metadata::TopicRef topic = image.topic(id);
    if (const auto concern = topic ? link::concernOf(topic->name, *linked, image.links()) : std::nullopt)
      report.add(concern->id, ConditionItem{concern->toString(), topic->name});
  }
}

// An unreachable source is one item, however many partitions it has.
void reportLinkedPartitions(const link::Copier& copier, const metadata::LinkState& links, ConditionReport& report) {
  std::map<link::Concern, std::vector<TopicPartition>> affected;
  for (const link::PartitionStatus& status : copier.status()) {
    const metadata::LinkedTopicRef linked = links.topic(status.id.topic);
    const auto concern = linked ? link::concernOf(status, *linked) : std::nullopt;
    if (concern && concern->id == ConditionId::linkLateWrites)
      report.add(concern->id, status.name, concern->toString());
    else if (concern)
      affected[*concern].push_back(status.name);
  }
  for (const auto& [concern, names] : affected) {
    link::Concern shown = concern;
    if (names.size() > 1) shown.reason += fmt::format(" (also {})", counted(names.size() - 1, "other partition"));
    report.add(shown.id, std::ranges::min(names), shown.toString());
  }
}

// No copier reports a partition that has no leader, or whose leader has yet to truncate it.
void addUnledCopies(const metadata::Image& image, NodeId node, std::vector<link::PartitionStatus>& into) {
  NodeId firstLive = node;
  for (const auto& [id, broker] : image.brokers())
    if (!broker->fenced) firstLive = std::min(firstLive, id);
  for (const auto& [id, linked] : image.links().topics) {
    const metadata::TopicRef topic = image.topic(id);
    for (int32_t index = 0; topic && index < std::ssize(linked->partitions); ++index) {
      const NodeId leader = topic->partition(index)->leader;
      const bool truncates =
          std::ranges::count(linked->partition(index)->truncations, node, &metadata::Truncation::node) > 0;
      if (leader == kNoNode ? node == firstLive : leader == node && truncates)
        into.push_back({.id = {id, index}, .name = {topic->name, index}});
    }
  }
}

// Returns the number of copies whose lag is unknown.
int64_t measureLinks(const std::vector<link::PartitionStatus>& partitions, const metadata::LinkState& links,
                     metrics::Detail detail, metrics::Values<metrics::LinkMetrics>& into) {
  std::map<metrics::Labels, link::Progress> sums;
  int64_t unknown = 0;
  for (const link::PartitionStatus& status : partitions) {
    if (const auto linked = links.topic(status.id.topic); !linked || !linked->isCopy()) continue;
    const int32_t partition = detail == metrics::Detail::partition ? status.name.partition : -1;
    sums[{status.name.topic, partition}].add(link::Progress::of(status));
    unknown += status.lagRecords ? 0 : 1;
  }
  const auto nanoseconds = [](std::optional<int64_t> ms) { return ms ? durationOfMs(*ms).count() : -1; };
  for (const auto& [labels, sum] : sums) {
    metrics::LinkMetrics& shown = into[labels];
    shown.lagRecords.set(sum.lagRecords.value_or(-1));
    shown.lagTime.set(nanoseconds(sum.lagMs));
    shown.timeLeft.set(nanoseconds(sum.timeLeftMs()));
    shown.sinceContact.set(nanoseconds(sum.sinceContactMs));
  }
  return unknown;
}

}  // namespace

void showCopier(const Shard& shard, NodeId node, const link::Copier& copier, ShardBase& base) {
  base.conditions.add([&shard, &copier, &base](ConditionReport& report) {
    if (shard.index() == 0) reportLinkedTopics(*base.feed.image(), report);
    reportLinkedPartitions(copier, base.feed.image()->links(), report);
  });
  base.metrics.measureLinks = [&shard, node, &copier, &base](metrics::Detail detail,
                                                             metrics::Values<metrics::LinkMetrics>& into) {
    std::vector<link::PartitionStatus> partitions = copier.status();
    if (shard.index() == 0) addUnledCopies(*base.feed.image(), node, partitions);
    base.metrics.shard.linkUnknownLag.set(measureLinks(partitions, base.feed.image()->links(), detail, into));
    base.metrics.shard.linkCopiedBytes.value = copier.copiedBytes();
  };
}

void showLinkSync(const link::Sync& sync, ShardBase& base) {
  base.conditions.add([&sync, &base](ConditionReport& report) {
    for (const link::SyncStatus& status : sync.status())
      for (const link::Concern& concern : link::concernsOf(status, base.feed.image()->links()))
        report.add(concern.id, "link {}: {}", status.link, concern.toString());
  });
}

}  // namespace mq::broker
