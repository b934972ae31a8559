#include "metadata/link_records.h"

namespace mq::metadata {

std::string_view toString(LinkedState state) {
  switch (state) {
    case LinkedState::following: return "following";
    case LinkedState::stopped: return "stopped";
    case LinkedState::promoted: return "promoted";
    case LinkedState::returning: return "returning";
    case LinkedState::returned: return "returned";
    case LinkedState::detached: return "detached";
  }
  return "unknown";
}

std::string_view toString(StopReason reason) {
  switch (reason) {
    case StopReason::none: return "none";
    case StopReason::paused: return "paused";
    case StopReason::diverged: return "diverged";
    case StopReason::gap: return "gap";
    case StopReason::topicRecreated: return "topic-recreated";
    case StopReason::topicDeleted: return "topic-deleted";
    case StopReason::otherCluster: return "other-cluster";
    case StopReason::oldFormat: return "old-format";
    case StopReason::corruptBatch: return "corrupt-batch";
    case StopReason::tooFarBehind: return "too-far-behind";
    case StopReason::missingOffsets: return "missing-offsets";
    case StopReason::policyChanged: return "policy-changed";
  }
  return "unknown";
}

Record recordOf(const Link& link, std::span<const LinkItemChange> changes) {
  LinkRecord record{.name = link.name,
                    .sourceCluster = link.sourceCluster,
                    .topics = link.topics,
                    .excludedTopics = link.excludedTopics,
                    .groups = link.groups,
                    .bytesPerSecond = link.bytesPerSecond,
                    .copiesAcls = link.copiesAcls};
  for (const LinkItemChange& change : changes) {
    const LinkItemState state = change.state.value_or(LinkItemState());
    record.items.push_back({.kind = std::to_underlying(change.item.kind),
                            .name = change.item.name,
                            .isRemoved = !change.state,
                            .isOwn = state.isOwn,
                            .quota = state.quota});
    for (const auto& [at, offset] : state.offsets)
      record.items.back().offsets.push_back({at.topic, at.partition, offset.value(), {}});
  }
  return record;
}

std::vector<LinkItemChange> itemsOf(const LinkState& state, const std::string& link) {
  std::vector<LinkItemChange> items;
  for (auto at = state.items.lowerBound(std::pair(link, LinkItem())); at != state.items.end(); ++at) {
    if (at->first.first != link) break;
    items.push_back({at->first.second, at->second});
  }
  return items;
}

Record recordOf(const TopicId& id, const LinkedTopic& topic) {
  LinkedTopicRecord record{.topicId = id,
                           .link = topic.link,
                           .sourceId = topic.sourceId,
                           .state = std::to_underlying(topic.state),
                           .reason = std::to_underlying(topic.reason),
                           .detail = topic.detail,
                           .wasForced = topic.wasForced,
                           .promotedAt = topic.promotedAt.value(),
                           .fence = std::to_underlying(topic.fence),
                           .acceptsGaps = topic.acceptsGaps};
  for (const LinkedPartition& from : topic.partitions) {
    record.partitions.push_back({.reason = std::to_underlying(from.reason),
                                 .stopFirst = from.stopOffsets.first.value(),
                                 .stopEnd = from.stopOffsets.end.value(),
                                 .verifiedEnd = from.verifiedEnd.value(),
                                 .promotedEnd = from.promotedEnd.value(),
                                 .firstOwnEpoch = from.firstOwnEpoch.value(),
                                 .completeUpTo = from.completeUpTo.value(),
                                 .rewoundEnd = from.rewoundEnd.value(),
                                 .deleteRetentionMs = from.deleteRetentionMs});
    for (const auto& [node, end, epoch, setsAside] : from.truncations)
      record.partitions.back().truncations.push_back({node.value(), end.value(), epoch.value(), setsAside, {}});
  }
  return record;
}

std::vector<Record> recordsOf(const LinkState& state) {
  std::vector<Record> records;
  for (const auto& [name, link] : state.byName) records.push_back(recordOf(link, itemsOf(state, name)));
  for (const auto& [id, topic] : state.topics) records.push_back(recordOf(id, *topic));
  for (const auto& [key, nothing] : state.movedGroups)
    records.emplace_back(LinkedGroupRecord{key.first, key.second, true, {}});
  return records;
}

void applyTo(LinkState& state, const LinkRecord& record) {
  if (!record.isRemoved) {
    state.byName.set(record.name, {record.name, record.sourceCluster, record.topics, record.excludedTopics,
                                   record.groups, record.bytesPerSecond, record.copiesAcls});
    for (const auto& item : record.items) {
      const std::pair key(record.name, LinkItem{static_cast<LinkItem::Kind>(item.kind), item.name});
      LinkItemState next{item.isOwn, item.quota};
      for (const auto& at : item.offsets) next.offsets[{at.topic, at.partition}] = Offset(at.offset);
      if (item.isRemoved)
        state.items.erase(key);
      else
        state.items.set(key, std::move(next));
    }
    return;
  }
  for (const LinkItemChange& each : itemsOf(state, record.name)) state.items.erase(std::pair(record.name, each.item));
  state.byName.erase(record.name);
  const auto groups = state.movedGroups;
  for (const auto& [key, nothing] : groups)
    if (key.first == record.name) state.movedGroups.erase(key);
}

void applyTo(LinkState& state, const LinkedTopicRecord& record) {
  if (record.isRemoved) {
    state.topics.erase(record.topicId);
    return;
  }
  LinkedTopic topic{.link = record.link,
                    .sourceId = record.sourceId,
                    .state = static_cast<LinkedState>(record.state),
                    .reason = static_cast<StopReason>(record.reason),
                    .detail = record.detail,
                    .wasForced = record.wasForced,
                    .promotedAt = WallMs(record.promotedAt),
                    .fence = static_cast<SourceFence>(record.fence),
                    .acceptsGaps = record.acceptsGaps};
  for (const auto& from : record.partitions) {
    topic.partitions.push_back({.reason = static_cast<StopReason>(from.reason),
                                .stopOffsets = {Offset(from.stopFirst), Offset(from.stopEnd)},
                                .verifiedEnd = Offset(from.verifiedEnd),
                                .promotedEnd = Offset(from.promotedEnd),
                                .firstOwnEpoch = LeaderEpoch(from.firstOwnEpoch),
                                .completeUpTo = WallMs(from.completeUpTo),
                                .rewoundEnd = Offset(from.rewoundEnd),
                                .deleteRetentionMs = from.deleteRetentionMs});
    for (const auto& each : from.truncations) {
      topic.partitions.back().truncations.push_back(
          {NodeId(each.node), Offset(each.end), LeaderEpoch(each.leaderEpoch), each.setsAside});
    }
  }
  state.topics.set(record.topicId, std::make_shared<const LinkedTopic>(std::move(topic)));
}

void applyTo(LinkState& state, const LinkedGroupRecord& record) {
  if (!record.hasMoved)
    state.movedGroups.erase(std::pair(record.link, record.group));
  else if (state.byName.find(record.link) != nullptr)
    state.movedGroups.set({record.link, record.group}, {});
}

}  // namespace mq::metadata
