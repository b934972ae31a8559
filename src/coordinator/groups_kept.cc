// Groups: the offsets of deleted topics that can still be restored.
//
// They leave their group, which then behaves as in Kafka, and a namesake of the topic cannot overwrite them. They are
// stored under a name that no topic can have, and return when their topic does.
#include <algorithm>

#include "coordinator/groups.h"
#include "coordinator/records.h"

namespace mq::coordinator {
namespace {

constexpr std::string_view kKeptPrefix = "kept:";

LogRecord copiedOffset(const OffsetKey& key, const TopicId& topic, const CommittedOffsets::Entry& entry,
                       WallMs committed) {
  wire::OffsetCommitValue value;
  value.offset = entry.offset.value();
  value.leaderEpoch = entry.leaderEpoch.value();
  value.metadata = std::string(entry.metadataText());
  value.commitTimestamp = committed.value();
  value.expireTimestamp = entry.expires().value();
  value.topicId = topic;
  return offsetRecord(key, value);
}

}  // namespace

bool Groups::mustMove(const metadata::Image& image, std::string_view name, const TopicId& topic) {
  const metadata::TopicRef live = image.topic(topic);
  return live ? live->name != name : image.keptTopic(topic) != nullptr;
}

bool Groups::applyKeptOffset(const OffsetKey& key, std::optional<Bytes> value) {
  if (!key.topic.starts_with(kKeptPrefix)) return false;
  KeptOffsets& kept = kept_[key.group];
  if (!value) {
    kept.offsets.remove(key.topic, key.partition);
  } else if (const auto read = readOffset(*value)) {
    kept.offsets.set(key.topic, read->topicId, key.partition, committedOffset(*read));
  } else {
    ++counters_.unknown;
  }
  if (!kept.memory) kept.memory = settings_.memory->hold({ClientMemory::Table::groups, key.group});
  kept.memory.resize(kept.offsets.bytes() + 2 * key.group.size());
  if (kept.offsets.empty()) kept_.erase(key.group);
  return true;
}

// Deleting topics must still relieve a node whose memory for groups is full.
void Groups::keepOffsets(const std::string& id, const CommittedOffsets::Topic& topic, Effects& effects) const {
  if (const MemoryLevel level = settings_.memory->level(); level.used >= level.fullAt()) {
    effects.notes.push_back({"client-state-full", fmt::format("{}: its offsets of a deleted topic are not kept", id)});
    return;
  }
  const std::string name = fmt::format("{}{}", kKeptPrefix, topic.id);
  for (const CommittedOffsets::Entry& entry : topic.entries)
    effects.records.push_back(copiedOffset({id, name, entry.partition}, topic.id, entry, entry.committed));
}

// The group could not commit while its topic was gone, so the offsets count as new.
void Groups::sweepKept(const std::string& id, const Now& now, Effects& effects) {
  const Group* group = find(id);
  for (const auto& [name, topic] : kept_.at(id).offsets.topics()) {
    if (now.image.keptTopic(topic.id)) continue;
    const metadata::TopicRef live = now.image.topic(topic.id);
    const auto isCommittedSince = [&](int32_t partition) {
      return group != nullptr && group->offsets.find(live->name, partition) != nullptr &&
             group->offsets.topics().at(live->name).id == topic.id;
    };
    for (const CommittedOffsets::Entry& entry : topic.entries) {
      if (live && !isCommittedSince(entry.partition) && !(group != nullptr && group->is(GroupType::share)))
        effects.records.push_back(copiedOffset({id, live->name, entry.partition}, topic.id, entry, now.wall));
      effects.records.push_back(offsetTombstone({id, name, entry.partition}));
    }
  }
}

void Groups::deleteKept(const std::string& id, Effects& effects) const {
  if (!kept_.contains(id)) return;
  for (const auto& [name, topic] : kept_.at(id).offsets.topics())
    for (const auto& entry : topic.entries) effects.records.push_back(offsetTombstone({id, name, entry.partition}));
}

bool Groups::awaitsRestoredOffsets(const std::string& id, const metadata::Image& image) const {
  if (!hasOffsetsToMove_) return false;
  const auto isDue = [&image](const auto& row) {
    return image.topic(row.second.id) != nullptr && mustMove(image, row.first, row.second.id);
  };
  return (kept_.contains(id) && std::ranges::any_of(kept_.at(id).offsets.topics(), isDue)) ||
         (groups_.contains(id) && std::ranges::any_of(groups_.at(id).offsets.topics(), isDue));
}

bool Groups::wouldReplaceKept(const CommittedOffsets& stored, const std::string& name, const TopicId& topic,
                              const metadata::Image& image) const {
  if (!hasOffsetsToMove_) return false;
  const auto found = stored.topics().find(name);
  return found != stored.topics().end() && found->second.id != topic && mustMove(image, name, found->second.id);
}

}  // namespace mq::coordinator
