#include "elections/unsynced_brokers.h"

#include <algorithm>
#include <charconv>
#include <set>

namespace mq::elections {
namespace {

// A mark is a config. Its name is the id of a broker or of a topic, and its value is the offset of the change.
constexpr auto kUnsynced = metadata::ResourceType::unsynced;
constexpr const char *kUnsyncedBrokers = "brokers", *kUnsyncedTopics = "topics";

metadata::Record unsyncedRecord(const char* kind, std::string id, std::optional<std::string> offset) {
  return metadata::ConfigRecord{std::to_underlying(kUnsynced), kind, std::move(id), std::move(offset), {}};
}

bool isMarked(const metadata::Image& image, const TopicId& topic) {
  const metadata::ConfigsRef marks = image.configs({kUnsynced, kUnsyncedTopics});
  return !marks->empty() && marks->contains(topic.toString());
}

std::optional<int64_t> markedAt(const metadata::Image& image, NodeId broker) {
  const metadata::ConfigsRef marks = image.configs({kUnsynced, kUnsyncedBrokers});
  const auto found = marks->find(fmt::to_string(broker.value()));
  if (found == marks->end()) return std::nullopt;
  int64_t offset = 0;
  std::from_chars(found->second.data(), found->second.data() + found->second.size(), offset);
  return offset;
}

bool hasLogInDoubt(const metadata::Image& image, NodeId broker) {
  const auto isInDoubt = [broker](const metadata::PartitionRef& partition) {
    if (partition->replicas.size() == 1 || std::ranges::count(partition->replicas, broker) == 0) return false;
    return partition->unverified.contains(broker) || !partition->absentDirectories.empty() ||
           (partition->isAway(broker) && std::ranges::count(candidatesOf(*partition), broker) > 0);
  };
  return std::ranges::any_of(image.topics(), [&](const auto& row) {
    return isMarked(image, row.second->id) && std::ranges::any_of(row.second->partitions, isInDoubt);
  });
}

}  // namespace

std::vector<metadata::Record> markUnsynced(const metadata::Image& image, const Elections& before,
                                           const Elections& after) {
  const std::string offset = fmt::to_string(image.offset() + 1);
  const auto isReplicated = [](const metadata::PartitionRef& partition) { return partition->replicas.size() > 1; };
  std::vector<metadata::Record> records;
  std::set<NodeId> brokers;
  for (const auto& [name, topic] : image.topics()) {
    if (before.rulesOf(*topic, 1).isSynced || !after.rulesOf(*topic, 1).isSynced) continue;
    if (std::ranges::none_of(topic->partitions, isReplicated)) continue;
    records.push_back(unsyncedRecord(kUnsyncedTopics, topic->id.toString(), offset));
    for (const metadata::PartitionRef& partition : topic->partitions)
      brokers.insert(partition->replicas.begin(), partition->replicas.end());
  }
  for (const NodeId broker : brokers)
    records.push_back(unsyncedRecord(kUnsyncedBrokers, fmt::to_string(broker.value()), offset));
  return records;
}

bool isUnsynced(const metadata::Image& image, NodeId broker) { return markedAt(image, broker).has_value(); }

bool isUnsynced(const metadata::Image& image, const TopicId& topic, const metadata::Partition& partition) {
  return isMarked(image, topic) &&
         std::ranges::any_of(partition.replicas, [&](NodeId node) { return isUnsynced(image, node); });
}

std::vector<metadata::Record> UnsyncedBrokers::heard(const metadata::Image& image, const BrokerHeartbeat& beat,
                                                     Instant now) {
  const metadata::Broker* broker = image.broker(beat.id);
  if (broker == nullptr || broker->epoch != beat.epoch) return {};
  const std::optional<int64_t> mark = markedAt(image, beat.id);
  if (!mark || beat.offset < *mark || broker->fenced || beat.vitals.pace != Pace::normal ||
      !beat.vitals.disks.empty()) {
    healthy_.erase(beat.id);
    return {};
  }
  const Healthy fromNow{{*mark, beat.epoch, image.epoch()}, now};
  Healthy& healthy = healthy_[beat.id];
  if (healthy.during != fromNow.during) healthy = fromNow;
  if (now - healthy.since < kSyncedAfter) return {};
  healthy = fromNow;  // so that not every heartbeat visits all partitions
  if (hasLogInDoubt(image, beat.id)) return {};
  std::vector records{unsyncedRecord(kUnsyncedBrokers, fmt::to_string(beat.id.value()), std::nullopt)};
  const auto staysMarked = [&](const auto& row) { return row.first != beat.id && isUnsynced(image, row.first); };
  if (std::ranges::any_of(image.brokers(), staysMarked)) return records;
  const metadata::ConfigsRef topics = image.configs({kUnsynced, kUnsyncedTopics});
  for (const auto& [id, offset] : *topics) records.push_back(unsyncedRecord(kUnsyncedTopics, id, std::nullopt));
  return records;
}

}  // namespace mq::elections
