// Groups: the offsets of deleted topics that can still be restored.
//
// They leave their group, which then behaves as in Kafka, and a namesake of the topic cannot overwrite them. They are
// stored under a name that no topic can have, and return when their topic does. The members of the group may have
// positions in a namesake by then, so they are removed, and fetch the offsets when they join again.
#include <algorithm>

#include "base/escape.h"
#include "coordinator/groups.h"
#include "coordinator/records.h"

namespace mq::coordinator {
namespace {

constexpr std::string_view kKeptPrefix = "kept:";

std::string keptNameOf(const TopicId& topic) { return fmt::format("{}{}", kKeptPrefix, topic); }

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
  weighKept(key.group);
  return true;
}

void Groups::weighKept(const std::string& id) {
  KeptOffsets& kept = kept_.at(id);
  if (!kept.memory) kept.memory = settings_.memory->hold({ClientMemory::Table::groups, id});
  kept.memory.resize(kept.offsets.bytes() + 2 * id.size());
  if (kept.offsets.empty()) kept_.erase(id);
}

// A transaction can commit an offset after its topic was deleted, and after a namesake's has taken its place.
void Groups::keepCommitted(const PendingOffsets::Place& place, const PendingOffsets::Offset& pending) {
  const Group* group = find(place.group);
  if (group == nullptr || pending.topicId.isZero()) return;
  const std::string keptName = keptNameOf(pending.topicId);
  const auto present = group->offsets.topics().find(place.topic);
  const bool isDue = pending.isOvertaken
                         ? present != group->offsets.topics().end() && !present->second.id.isZero() &&
                               present->second.id != pending.topicId
                         : kept_.contains(place.group) && kept_.at(place.group).offsets.topics().contains(keptName);
  if (!isDue) return;
  kept_[place.group].offsets.set(keptName, pending.topicId, place.partition, pending.offset);
  weighKept(place.group);
}

void Groups::noteRestores(const metadata::Delta& delta) {
  for (const metadata::TopicRef& topic : delta.created)
    if (topic->wasRestored()) restored_.insert(topic->name);
}

// A coordinator that has loaded its groups after the restore knows of it only by the offsets.
std::optional<std::string> Groups::restoredTopicOfMembers(const std::string& id, const metadata::Image& image) const {
  const Group& group = groups_.at(id);
  if (!hasOffsetsToMove_ || group.isEmpty() || group.is(GroupType::share)) return std::nullopt;
  const auto isRead = [&](const std::string& topic) {
    return group.consumer ? group.consumer->subscribes(topic, image) : group.classic->subscribes(topic);
  };
  if (const auto name = std::ranges::find_if(restored_, isRead); name != restored_.end()) return *name;
  if (!kept_.contains(id)) return std::nullopt;
  for (const auto& [name, topic] : kept_.at(id).offsets.topics())
    if (const metadata::TopicRef live = image.topic(topic.id); live && isRead(live->name)) return live->name;
  return std::nullopt;
}

// All of them, because a classic group stores its members only when it is stable or empty.
void Groups::removeMembers(const std::string& id, const std::string& restoredTopic, const Now& now, Effects& effects) {
  Group& group = groups_.at(id);
  if (group.consumer) {
    const std::vector<std::string> ids = group.consumer->memberIds();
    group.unfetched = {ids.begin(), ids.end()};
  }
  wire::LeaveGroupRequest::MemberIdentity member;
  member.groupInstanceId.reset();
  member.reason = fmt::format("topic {} was restored", restoredTopic);
  for (const std::string& memberId : group.consumer ? group.consumer->memberIds() : group.classic->memberIds()) {
    member.memberId = memberId;
    if (group.consumer)
      group.consumer->removeMember(member, now, writer(effects), effects);
    else
      group.classic->leave(member, now, effects);
  }
  ++counters_.rebalances;
}

// Kept offsets go before health warns of the memory, and those of short-lived topics leave room for the others.
bool Groups::hasRoomToKeep(const TopicId& topic, const metadata::Image& image) const {
  const metadata::KeptTopicRef kept = image.keptTopic(topic);
  if (!kept) return true;
  const MemoryLevel level = settings_.memory->level();
  return kept->isShortLived() ? level.used <= level.limit / 8 * 3 : !settings_.memory->isFilling();
}

void Groups::reportLostOffsets(const std::string& id, const std::string& name, const CommittedOffsets::Topic& topic,
                               const Now& now, Effects& effects) const {
  std::vector<planner::Change::Value> offsets;
  offsets.reserve(topic.entries.size());
  for (const CommittedOffsets::Entry& entry : topic.entries)
    offsets.push_back({fmt::format("{}:{}", name, entry.partition), fmt::to_string(entry.offset.value()), {}});
  const std::string summary = planner::summaryOfValues(
      fmt::format("offsets of group {} in a deleted topic were dropped, because client.state.max.bytes was filling up",
                  quoteShort(id)),
      offsets);
  effects.notes.push_back({std::string(kKeptOffsetsLost), summary});
  if (!settings_.onExpiry) return;
  planner::Change change{.subject = "group:" + id, .summary = summary, .topic = name};
  if (const metadata::KeptTopicRef kept = now.image.keptTopic(topic.id))
    change.values.push_back({topic.id.toString(), fmt::to_string(kept->deleted.value()), {}});
  effects.deeds.emplace_back(std::bind_front(settings_.onExpiry, kKeptOffsetsLost, planner::Changes{change}));
}

bool Groups::keepOffsets(const std::string& id, const std::string& name, const CommittedOffsets::Topic& topic,
                         const Now& now, Effects& effects) const {
  if (!mustMove(now.image, name, topic.id)) return false;
  if (!hasRoomToKeep(topic.id, now.image)) {
    reportLostOffsets(id, name, topic, now, effects);
    return true;
  }
  const std::string keptName = keptNameOf(topic.id);
  for (const CommittedOffsets::Entry& entry : topic.entries)
    effects.records.push_back(copiedOffset({id, keptName, entry.partition}, topic.id, entry, entry.committed));
  return true;
}

// The group could not commit while its topic was gone, so the offsets count as new.
void Groups::sweepKept(const std::string& id, const Now& now, Effects& effects) {
  const Group* group = find(id);
  for (const auto& [name, topic] : kept_.at(id).offsets.topics()) {
    if (const metadata::KeptTopicRef kept = now.image.keptTopic(topic.id)) {
      if (hasRoomToKeep(topic.id, now.image)) continue;
      reportLostOffsets(id, kept->topic->name, topic, now, effects);
    }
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

bool Groups::hasKeptOffsets(const std::string& id, const metadata::Image& image) const {
  if (kept_.contains(id)) return true;
  const auto isKept = [&image](const auto& row) { return image.keptTopic(row.second.id) != nullptr; };
  return hasOffsetsToMove_ && groups_.contains(id) && std::ranges::any_of(groups_.at(id).offsets.topics(), isKept);
}

void Groups::addGroupsWithKeptOffsets(const TopicId& topic, std::vector<std::string>& ids) const {
  for (const auto& [id, kept] : kept_)
    if (kept.offsets.topics().contains(keptNameOf(topic))) ids.push_back(id);
}

bool Groups::awaitsRestoredOffsets(const std::string& id, const metadata::Image& image) const {
  if (!hasOffsetsToMove_) return false;
  const auto isDue = [&image](const auto& row) {
    return image.topic(row.second.id) != nullptr && mustMove(image, row.first, row.second.id);
  };
  if (kept_.contains(id) && std::ranges::any_of(kept_.at(id).offsets.topics(), isDue)) return true;
  return groups_.contains(id) && std::ranges::any_of(groups_.at(id).offsets.topics(), isDue);
}

// The shard that has checked the commit may know of a restore that this one has yet to see.
bool Groups::wouldReplaceKept(const std::string& id, const std::string& name, const TopicId& topic,
                              const metadata::Image& image) const {
  if (kept_.contains(id) && kept_.at(id).offsets.topics().contains(keptNameOf(topic))) return true;
  if (!hasOffsetsToMove_) return false;
  if (restored_.contains(name) && !groups_.at(id).isEmpty()) return true;
  const CommittedOffsets& stored = groups_.at(id).offsets;
  const auto found = stored.topics().find(name);
  return found != stored.topics().end() && found->second.id != topic && mustMove(image, name, found->second.id);
}

}  // namespace mq::coordinator
