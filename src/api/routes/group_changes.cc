// The routes for a group's committed offsets, and those that delete a group or remove a member. All run at the group's
// coordinator.
#include <map>

#include "admin/group_members.h"
#include "admin/group_partitions.h"
#include "admin/group_status.h"
#include "admin/group_types.h"
#include "admin/groups.h"
#include "admin/lookup.h"
#include "admin/plans/effects.h"
#include "admin/plans/offset_changes.h"
#include "api/body_access.h"
#include "api/common_fields.h"
#include "api/former_offsets.h"
#include "api/previewed.h"
#include "api/routes/partitions.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

using admin::Operation;
using coordinator::GroupStatus;

constexpr size_t kOffsetsPerRequestMax = 10'000;

// The group's status for a principal who may perform the operation on it.
Co<Result<GroupStatus>> groupToChange(Call& call, Operation operation) {
  if (auto allowed = call.context.authorize(call.principal, security::onGroup(operation, call.text("group"))); !allowed)
    co_return allowed.failure();
  auto status = co_await admin::uncheckedGroupStatus(call.context, call.text("group"));
  if (status) admin::hideDeniedTopics(call.context, call.principal, *status);
  co_return std::move(status);
}

using CommittedOffsets = std::map<TopicPartition, int64_t>;

CommittedOffsets offsetsOf(const GroupStatus& group) {
  CommittedOffsets offsets;
  for (const auto& [topic, positions] : group.offsets)
    for (const auto& position : positions)
      if (group.type != GroupType::share || position.offset.value() >= 0)
        offsets[{topic, position.partition}] = position.offset.value();
  return offsets;
}

Result<void> refuseLiveGroup(const GroupStatus& group) {
  return admin::checkNoMembers({group.id, admin::namesOfMembers(group.members)}, "change");
}

Json groupChangeResult(const Call& call) { return Json{{"group", call.text("group")}, {"dry_run", call.isDryRun()}}; }

Result<metadata::TopicRef> topicOfOffsets(Call& call, const std::string& name) {
  auto topic = admin::findTopic(call.context, call.principal, Operation::read, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) return unknownTopic(name);
  return topic;
}

// Checks what the coordinator's operations check for each partition.
Result<void> checkReadable(Call& call, const TopicPartition& partition) {
  const auto topic = admin::findTopic(call.context, call.principal, Operation::read, partition.topic);
  const Error error = admin::locate(topic, partition.partition).error;
  if (error == Error::unknownTopicOrPartition)
    return failure(error, "The partition {}:{} does not exist.", escapeText(partition.topic), partition.partition);
  if (!topic) return topic.failure();
  return {};
}

template <class Response>
Result<void> firstRefusedPartition(const Response& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (partition.errorCode != Error::none)
        return failure(partition.errorCode, "The offset of {}:{} was not changed: {}.", topic.name,
                       partition.partitionIndex, meaningOf(partition.errorCode));
  return {};
}

// Adds a partition to a request whose partitions come in order.
template <class Request>
auto& appendPartition(Request& request, const TopicPartition& partition) {
  if (request.topics.empty() || request.topics.back().name != partition.topic)
    request.topics.emplace_back().name = partition.topic;
  auto& added = request.topics.back().partitions.emplace_back();
  added.partitionIndex = partition.partition;
  return added;
}

Json offsetMoveJson(const TopicPartition& partition, const CommittedOffsets& before, std::optional<int64_t> to) {
  const auto from = before.find(partition);
  return Json{{"topic", partition.topic},
              {"partition", partition.partition},
              {"from", from == before.end() ? Json() : Json(from->second)},
              {"to", orNull(to)}};
}

// The preview of a change rests on the offsets that it replaces, and on the topics that they belong to.
template <class Changed>
Result<void> checkOffsetsSeen(Call& call, const CommittedOffsets& before, const Changed& changed, Json& result) {
  std::string state;
  for (const auto& [name, ignored] : changed) {
    const metadata::TopicRef topic = call.context.image().topic(name.topic);
    state += fmt::format("{} {} {}\n", topic ? topic->id : TopicId(), name.partition,
                         before.contains(name) ? before.at(name) : OffsetToCommit::kNone);
  }
  return checkSeen(call, state, "The group's offsets or their topics have changed", result);
}

Co<Result<void>> deleteCommittedOffsets(Call& call, wire::OffsetDeleteRequest request) {
  request.groupId = call.text("group");
  const auto response = co_await admin::deleteOffsets(call.context, call.principal, std::move(request));
  if (response.errorCode != Error::none) co_return response.errorCode;
  co_return firstRefusedPartition(response);
}

constexpr Field kChangedGroup = field("group", text(), "The id of the group.");
constexpr Field kOffsetMove[] = {
    field("topic", text(), "The name of the topic."),
    field("partition", integer(), "The number of the partition."),
    field("from", integer().orNull(), "The committed offset before."),
    field("to", integer().orNull(), "The committed offset afterwards."),
};
constexpr Field kOffsetMovesResult[] = {
    kChangedGroup,
    field("offsets", listOf(object("OffsetMove", kOffsetMove)), "The changed offsets."),
    optional(
        "warnings", listOf(text()),
        "Present if the group will skip records or read them again, or if an offset is probably not what was meant."),
    kSeenResult,
    kDryRunResult,
};

constexpr Field kRestoreResult[] = {
    kChangedGroup,
    field("offsets", listOf(object("OffsetMove", kOffsetMove)), "The changed offsets; none if their topics are gone."),
    field("omitted_topics", integer(0), "The topics that the event has no room for, or that you may not describe."),
    field("kept_offsets", integer(0), "The offsets that the event added and that stay, because you lack Delete."),
    field("has_members", boolean(), "In a dry run: whether the change would be refused, because the group runs."),
    optional("warnings", listOf(text()), "What is left out or unknown, and what the group will skip or read again."),
    kSeenResult,
    kDryRunResult,
};

// --- list

Reply listGroupOffsets(Call& call) {
  const auto group = co_await groupToChange(call, Operation::describe);
  if (!group) co_return group.failure();
  admin::OffsetsQuery query;
  query.groupId = group->id;
  query.memberId.reset();
  query.topics.reset();
  admin::GroupOffsets fetched =
      co_await admin::fetchOffsets(call.context, call.principal, std::move(query), admin::TopicsBy::name, false);
  if (fetched.errorCode != Error::none) co_return fetched.errorCode;
  const CommittedOffsets starts = group->type == GroupType::share ? offsetsOf(*group) : CommittedOffsets();
  for (const auto& [partition, start] : starts) appendPartition(fetched, partition).committedOffset = start;
  using Row = std::pair<const std::string*, const wire::OffsetFetchResponse::OffsetFetchResponsePartitions*>;
  std::vector<Row> rows;
  for (const auto& topic : fetched.topics)
    for (const auto& partition : topic.partitions) rows.emplace_back(&topic.name, &partition);
  const auto keyOf = [](const Row& row) { return partitionKey(*row.first, row.second->partitionIndex); };
  Json result = Json::object();
  for (const auto& [topic, stored] : pageOf(call, rows, keyOf, result)) {
    Json& item = result["items"].emplace_back(Json::object());
    item["topic"] = *topic;
    item["partition"] = stored->partitionIndex;
    item["offset"] = stored->committedOffset;
    item["leader_epoch"] = nullIfNegative(stored->committedLeaderEpoch);
    item["metadata"] = stored->metadata.value_or("");
  }
  co_return std::move(result);
}

constexpr Field kStoredOffset[] = {
    field("topic", text(1, 249), "The name of the topic."),
    field("partition", integer(0, INT32_MAX), "The number of the partition."),
    field("offset", integer(), "The next offset that the group reads."),
    optional("leader_epoch", integer(0, INT32_MAX).orNull(), "The leader epoch of the record before it."),
    optional("metadata", text(0, kNameBytesMax), "The text that the client stored with it."),
};
constexpr Field kListOffsetsArguments[] = {kGroupArgument, kLimitArgument, kAfterArgument};
constexpr Field kListOffsetsResult[] = {
    field("items", listOf(object("CommittedOffset", kStoredOffset)), "The offsets, by topic and partition."),
    kTotalResult,
    kNextResult,
};

// --- set, reset and restore

Co<Result<void>> commitAsShareStarts(Call& call, wire::OffsetCommitRequest commit) {
  wire::AlterShareGroupOffsetsRequest request{.groupId = commit.groupId};
  for (const auto& topic : commit.topics) {
    request.topics.push_back({.topicName = topic.name});
    for (const auto& row : topic.partitions)
      request.topics.back().partitions.push_back({row.partitionIndex, row.committedOffset});
  }
  const auto response = co_await admin::alterShareOffsets(call.context, call.principal, std::move(request));
  if (response.errorCode != Error::none) co_return Failure(response.errorCode, response.errorMessage.value_or(""));
  for (const auto& topic : response.responses)
    for (const auto& row : topic.partitions)
      if (row.errorCode != Error::none)
        co_return failure(row.errorCode, "The start of {}:{} was not changed.", topic.topicName, row.partitionIndex);
  co_return Result<void>();
}

Reply commitGroupOffsets(Call& call, const GroupStatus& group, std::map<TopicPartition, OffsetToCommit> wanted,
                         admin::LogRanges ranges, std::vector<std::string> warnings, bool isReset) {
  admin::Change change{.group = call.text("group"), .offsetsBefore = offsetsOf(group), .ranges = std::move(ranges)};
  if (call.has("seen")) {  // the wait for the leaders came after `group` was read
    const auto present = co_await groupToChange(call, Operation::read);
    if (!present && present.errorCode() != Error::groupIdNotFound) co_return present.failure();
    change.offsetsBefore = present ? offsetsOf(*present) : CommittedOffsets();
  }
  Json result = groupChangeResult(call);
  if (auto same = checkOffsetsSeen(call, change.offsetsBefore, wanted, result); !same) co_return same.failure();
  wire::OffsetCommitRequest request;
  request.groupId = call.text("group");
  wire::OffsetDeleteRequest deletion;
  Json moves = Json::array();
  for (const auto& [partition, stored] : wanted) {
    if (stored.offset == OffsetToCommit::kNone) {
      moves.push_back(offsetMoveJson(partition, change.offsetsBefore, std::nullopt));
      if (!change.offsetsBefore.contains(partition)) continue;
      if (group.type == GroupType::share)
        appendPartition(request, partition).committedOffset = stored.offset;  // removes the start
      else
        appendPartition(deletion, partition);
      continue;
    }
    auto& added = appendPartition(request, partition);
    added.committedOffset = stored.offset;
    added.committedLeaderEpoch = stored.leaderEpoch;
    added.committedMetadata = stored.metadata;
    moves.push_back(offsetMoveJson(partition, change.offsetsBefore, stored.offset));
    // A program that commits its progress this way skips nothing.
    const auto before = change.offsetsBefore.find(partition);
    if (isReset || call.isDryRun() || (before != change.offsetsBefore.end() && stored.offset < before->second))
      change.offsets[partition] = stored.offset;
  }
  std::ranges::move(admin::textsOf(admin::effectsOf(change)), std::back_inserter(warnings));
  if (!deletion.topics.empty()) {
    const auto allowed = call.context.authorize(call.principal, security::onGroup(Operation::delete_, request.groupId));
    if (!allowed) co_return allowed.failure();
  }
  const bool commits = !call.isDryRun() && !request.topics.empty();
  if (commits && group.type == GroupType::share) {
    if (auto done = co_await commitAsShareStarts(call, std::move(request)); !done) co_return done.failure();
  } else if (commits) {
    const auto response =
        co_await admin::commitOffsets(call.context, call.principal, std::move(request), {.isReset = true});
    const auto committed = firstRefusedPartition(response);
    if (committed.errorCode() == Error::unknownMemberId)
      co_return failure(Error::nonEmptyGroup, "A member has just joined the group. Stop it first.");
    if (!committed) co_return committed.failure();
  }
  if (!call.isDryRun() && !deletion.topics.empty()) {
    if (auto deleted = co_await deleteCommittedOffsets(call, std::move(deletion)); !deleted)
      co_return deleted.failure();
  }
  result["offsets"] = std::move(moves);
  if (!warnings.empty()) result["warnings"] = warnings;
  co_return std::move(result);
}

// Removes the leader epochs that do not fit the logs, and returns warnings about offsets outside them.
Co<std::vector<std::string>> fitToLogs(Call& call, std::map<TopicPartition, OffsetToCommit>& wanted,
                                       const admin::LogRanges& ranges) {
  std::map<TopicPartition, int32_t> epochs;
  for (const auto& [name, stored] : wanted)
    if (stored.leaderEpoch >= 0 && ranges.at(name)) epochs[name] = stored.leaderEpoch;
  auto ends = co_await gatherEpochEnds(call, std::move(epochs));
  std::vector<std::string> warnings;
  for (auto& [name, stored] : wanted) {
    if (stored.offset == OffsetToCommit::kNone) continue;
    stored.leaderEpoch = admin::fittingEpoch(stored.leaderEpoch, stored.offset, ends[name]);
    if (auto warning = admin::importWarning(name, stored.offset, ranges.at(name)))
      warnings.push_back(std::move(*warning));
  }
  co_return warnings;
}

// For offsets that were not derived from the logs.
Reply commitGivenOffsets(Call& call, const GroupStatus& group, std::map<TopicPartition, OffsetToCommit> wanted,
                         std::vector<std::string> warnings, bool isReset) {
  std::vector<TopicPartition> names;
  names.reserve(wanted.size());
  for (const auto& entry : wanted) names.push_back(entry.first);
  const admin::LogRanges ranges = co_await gatherRanges(call, std::move(names), admin::OffsetPoint());
  std::vector<std::string> misfits = co_await fitToLogs(call, wanted, ranges);
  std::ranges::move(misfits, std::back_inserter(warnings));
  co_return co_await commitGroupOffsets(call, group, std::move(wanted), ranges, std::move(warnings), isReset);
}

Reply setGroupOffsets(Call& call) {
  auto group = co_await groupToChange(call, Operation::read);
  if (group.errorCode() == Error::groupIdNotFound) group = GroupStatus();
  if (!group) co_return group.failure();
  if (auto idle = refuseLiveGroup(*group); !idle) co_return idle.failure();
  std::map<TopicPartition, OffsetToCommit> wanted;
  for (const Json& item : call.at("offsets")) {
    const TopicPartition name{item.at("topic").get<std::string>(), item.at("partition").get<int32_t>()};
    OffsetToCommit& stored = wanted[name];
    stored = {.offset = item.at("offset").get<int64_t>(), .metadata = item.value("metadata", "")};
    if (const Json epoch = item.value("leader_epoch", Json()); !epoch.is_null())
      stored.leaderEpoch = epoch.get<int32_t>();
    const auto topic = topicOfOffsets(call, name.topic);
    if (!topic) co_return topic.failure();
    const auto valid =
        admin::checkOffsetToSet({name, stored.offset, stored.metadata.size()}, (*topic)->partitions.size(),
                                call.context.settings().offsetMetadataBytesMax);
    if (!valid) co_return valid.failure();
  }
  co_return co_await commitGivenOffsets(call, *group, std::move(wanted), {}, /*isReset=*/false);
}

Reply restoreGroupOffsets(Call& call) {
  auto group = co_await groupToChange(call, Operation::read);
  const bool isDeleted = group.errorCode() == Error::groupIdNotFound;
  if (isDeleted) group = GroupStatus();
  if (!group) co_return group.failure();
  const Result<void> idle = refuseLiveGroup(*group);
  if (!idle && !call.isDryRun()) co_return idle.failure();
  auto former = co_await findFormerOffsets(call, call.text("group"), WallMs(call.integer("event_ms")));
  if (!former) co_return former.failure();
  if (isDeleted && former->isShare) group->type = GroupType::share;
  const CommittedOffsets present = offsetsOf(*group);
  const auto isRemoved = [&](const auto& entry) {
    return entry.second.offset == OffsetToCommit::kNone && present.contains(entry.first);
  };
  for (const auto& entry : former->offsets)
    if (auto readable = checkReadable(call, entry.first); !readable) co_return readable.failure();
  const bool mayRemove = group->type == GroupType::share ||
                         call.context.allows(call.principal, security::onGroup(Operation::delete_, call.text("group")));
  const size_t kept = mayRemove ? 0 : std::erase_if(former->offsets, isRemoved);
  if (kept > 0)
    former->warnings.push_back(fmt::format("{} that the event added will stay, because you lack Delete on the group",
                                           counted(kept, "offset")));
  if (const auto removed = static_cast<size_t>(std::ranges::count_if(former->offsets, isRemoved)); removed > 0)
    former->warnings.push_back(
        fmt::format("{} will have no offset, so the consumers' reset policy decides where they go on",
                    counted(removed, "partition")));
  if (!idle) former->warnings.push_back(idle.failure().message);
  Result<Json> result = co_await commitGivenOffsets(call, *group, std::move(former->offsets),
                                                    std::move(former->warnings), /*isReset=*/true);
  if (!result) co_return result.failure();
  (*result)["omitted_topics"] = former->omittedTopics;
  (*result)["kept_offsets"] = kept;
  (*result)["has_members"] = !idle;
  co_return std::move(result);
}

Result<admin::OffsetPoint> askedResetPoint(const Call& call) {
  using Kind = admin::OffsetPoint::Kind;
  constexpr std::tuple<std::string_view, std::string_view, Kind> kPositions[] = {
      {"offset", "offset", Kind::absolute}, {"time", "time_ms", Kind::time}, {"shift", "shift", Kind::stored}};
  admin::OffsetPoint point{call.text("to") == "latest" ? Kind::end : Kind::start};
  for (const auto& [position, argument, kind] : kPositions) {
    if ((call.text("to") == position) != call.has(argument))
      return failure(Error::invalidRequest, "Give to={} and the field '{}' together.", position, argument);
    if (call.has(argument)) point = {kind, call.integer(argument)};
  }
  return point;
}

Result<std::vector<TopicPartition>> askedPartitionsToReset(Call& call, std::vector<TopicPartition> ofGroup) {
  if (call.has("topic")) {
    const auto topic = topicOfOffsets(call, call.text("topic"));
    return topic ? askedPartitions(call, **topic) : topic.failure();
  }
  if (call.has("partitions")) return failure(Error::invalidRequest, "The field 'partitions' needs the field 'topic'.");
  for (const TopicPartition& name : ofGroup)
    if (auto readable = checkReadable(call, name); !readable) return readable.failure();
  return ofGroup;
}

Reply resetGroupOffsets(Call& call) {
  const auto status = co_await groupToChange(call, Operation::read);
  if (!status) co_return status.failure();
  const admin::GroupToReset group{status->id, admin::namesOfMembers(status->members), offsetsOf(*status)};
  const auto point = askedResetPoint(call);
  if (!point) co_return point.failure();
  const auto chosen = askedPartitionsToReset(call, admin::partitionsToReset(status->partitions, group, *point));
  if (!chosen) co_return chosen.failure();
  const admin::LogRanges ranges = co_await gatherRanges(call, *chosen, *point);
  const auto plan = admin::planOffsetReset(group, ranges, *point);
  if (!plan) co_return plan.failure();
  std::map<TopicPartition, OffsetToCommit> wanted;
  if (call.has("previewed")) {
    for (const Json& move : call.at("previewed")) {
      const TopicPartition name{move.at("topic").get<std::string>(), move.at("partition").get<int32_t>()};
      if (!plan->offsets.contains(name)) co_return changedSincePreview("The group's partitions have changed");
      wanted[name].offset = move.at("to").get<int64_t>();
    }
  } else {
    for (const auto& [name, offset] : plan->offsets) wanted[name].offset = offset;
  }
  co_return co_await commitGroupOffsets(call, *status, std::move(wanted), ranges, plan->warnings, /*isReset=*/true);
}

constexpr Field kSetOffsetsArguments[] = {
    kGroupArgument,
    field("offsets", listOf(object("CommittedOffset", kStoredOffset), 1, kOffsetsPerRequestMax),
          "The offsets to commit. One outside its partition's range is committed with a warning. A leader epoch that "
          "does not fit the log is left out."),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kRestoreArguments[] = {
    kGroupArgument,
    field("event_ms", integer(0), "The time of the group's event of the kind offsets-changed or group-deleted."),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kPreviewedMove[] = {kTopicArgument, kPartitionArgument, field("to", integer(0), "The new offset.")};
constexpr Field kResetArguments[] = {
    kGroupArgument,
    field("to", oneOf("earliest|latest|offset|time|shift"),
          "The new position. One outside a partition's range becomes its start or its end."),
    optional("offset", integer(0), "With to=offset: the offset."),
    optional("time_ms", integer(0), "With to=time: move to the first record at or after this time."),
    optional("shift", integer(), "With to=shift: add this to each committed offset; it may be negative."),
    optional("topic", text(1, 249), "Reset only this topic. Without it, all partitions of the group are reset."),
    optional("partitions", listOf(integer(0, INT32_MAX), 1, kOffsetsPerRequestMax),
             "Reset only these partitions of the topic."),
    optional("previewed", listOf(object(kPreviewedMove), 1),
             "The offsets of a dry run. The group gets exactly these, even if the position has moved since."),
    kSeenArgument,
    kDryRunArgument,
};

// --- delete

admin::GroupWithTopics withTopics(const GroupStatus& status) {
  admin::GroupWithTopics group{{status.id, admin::namesOfMembers(status.members), offsetsOf(status)}};
  group.isShare = status.type == GroupType::share;
  group.hidesTopics = status.type == GroupType::classic && status.protocolType != "consumer";
  for (const coordinator::MemberStatus& member : status.members) {
    group.topicsInUse.insert(member.subscribed.begin(), member.subscribed.end());
    for (const auto& [topic, partitions] : member.assigned) group.topicsInUse.insert(topic);
  }
  return group;
}

Co<Result<void>> deleteShareState(Call& call) {
  wire::DeleteShareGroupOffsetsRequest request{.groupId = call.text("group")};
  request.topics.push_back({call.text("topic")});
  const auto response = co_await admin::deleteShareOffsets(call.context, call.principal, std::move(request));
  if (response.errorCode != Error::none) co_return Failure(response.errorCode, response.errorMessage.value_or(""));
  for (const auto& topic : response.responses)
    if (topic.errorCode != Error::none) co_return Failure(topic.errorCode, topic.errorMessage.value_or(""));
  co_return Result<void>();
}

Reply deleteGroupOffsets(Call& call) {
  const auto group = co_await groupToChange(call, Operation::delete_);
  if (!group) co_return group.failure();
  const std::string& topic = call.text("topic");
  const int32_t only = call.has("partition") ? call.integer32("partition") : -1;
  if (auto readable = checkReadable(call, {topic, std::max(only, 0)}); !readable) co_return readable.failure();
  const auto plan = admin::planOffsetDeletion(withTopics(*group), topic, std::vector<int32_t>(only < 0 ? 0 : 1, only));
  if (!plan) co_return plan.failure();
  Json result = groupChangeResult(call);
  if (auto same = checkOffsetsSeen(call, plan->offsets, plan->offsets, result); !same) co_return same.failure();
  wire::OffsetDeleteRequest request;
  Json moves = Json::array();
  for (const auto& entry : plan->offsets) {
    appendPartition(request, entry.first);
    moves.push_back(offsetMoveJson(entry.first, plan->offsets, std::nullopt));
  }
  if (!call.isDryRun() && group->type == GroupType::share) {
    if (auto deleted = co_await deleteShareState(call); !deleted) co_return deleted.failure();
  } else if (!call.isDryRun()) {
    if (auto deleted = co_await deleteCommittedOffsets(call, std::move(request)); !deleted) co_return deleted.failure();
  }
  result["offsets"] = std::move(moves);
  co_return std::move(result);
}

Reply deleteWholeGroup(Call& call) {
  const auto group = co_await groupToChange(call, Operation::delete_);
  if (!group) co_return group.failure();
  if (auto idle = refuseLiveGroup(*group); !idle) co_return idle.failure();
  Json result = groupChangeResult(call);
  const CommittedOffsets offsets = offsetsOf(*group);
  if (auto same = checkOffsetsSeen(call, offsets, offsets, result); !same) co_return same.failure();
  if (!call.isDryRun()) {
    const auto deleted = co_await admin::deleteGroup(call.context, call.principal, group->id);
    if (!deleted) co_return deleted.failure();
  }
  result["offset_count"] = offsets.size();
  co_return std::move(result);
}

Reply removeGroupMember(Call& call) {
  const auto group = co_await groupToChange(call, Operation::read);
  if (!group) co_return group.failure();
  const coordinator::MemberStatus* member = admin::findMember(group->members, call.text("member"));
  if (member == nullptr)
    co_return failure(Error::unknownMemberId, "The group {} has no member {}.", quoteShort(group->id),
                      quoteShort(call.text("member")));
  if (!call.isDryRun()) {
    const auto removed = co_await admin::removeMember(call.context, call.principal, group->id, *member);
    if (!removed) co_return removed.failure();
  }
  Json result = groupChangeResult(call);
  result["member"] = member->id;
  co_return std::move(result);
}

constexpr Field kDeleteOffsetsArguments[] = {
    kGroupArgument,
    kTopicArgument,
    optional("partition", integer(0, INT32_MAX), "Delete only the offset of this partition."),
    kSeenArgument,
    kDryRunArgument,
};
constexpr Field kDeleteGroupArguments[] = {kGroupArgument, kSeenArgument, kDryRunArgument};
constexpr Field kDeleteGroupResult[] = {
    kChangedGroup,
    field("offset_count", integer(), "The number of committed offsets that are deleted with it."),
    kSeenResult,
    kDryRunResult,
};
constexpr Field kRemoveMemberArguments[] = {
    kGroupArgument,
    field("member", text(1, kNameBytesMax), "A member id or a group instance id."),
    kDryRunArgument,
};
constexpr Field kRemoveMemberResult[] = {kChangedGroup, field("member", text(), "The member id."), kDryRunResult};

constexpr std::string_view kCommitNeeds = "Read on the group and on each topic";
constexpr Route kGroupChangeRoutes[] = {
    {.name = "groups.offsets",
     .path = "/groups/{group}/offsets",
     .summary = "List the committed offsets of a group with their metadata.",
     .needs = "Describe on the group; topics without Describe are left out",
     .arguments = kListOffsetsArguments,
     .result = kListOffsetsResult,
     .place = RunsAt::group,
     .handle = listGroupOffsets},
    {.name = "groups.set-offsets",
     .method = Method::patch,
     .path = "/groups/{group}/offsets",
     .summary = "Commit offsets for a group without members, and create the group if necessary.",
     .needs = kCommitNeeds,
     .admit = needsAccess<Operation::read, ResourceType::group>,
     .arguments = kSetOffsetsArguments,
     .result = kOffsetMovesResult,
     .place = RunsAt::group,
     .handle = setGroupOffsets},
    {.name = "groups.reset",
     .method = Method::post,
     .path = "/groups/{group}/reset",
     .summary = "Move the offsets of a group without members to one position.",
     .needs = kCommitNeeds,
     .admit = needsAccess<Operation::read, ResourceType::group>,
     .arguments = kResetArguments,
     .result = kOffsetMovesResult,
     .place = RunsAt::group,
     .handle = resetGroupOffsets},
    {.name = "groups.restore",
     .method = Method::post,
     .path = "/groups/{group}/restore",
     .summary = "Take back a reset or a deletion of the offsets of a group without members.",
     .needs = "Read on the group and on each topic; Delete on the group to remove an offset that the event added",
     .admit = needsAccess<Operation::read, ResourceType::group>,
     .arguments = kRestoreArguments,
     .result = kRestoreResult,
     .place = RunsAt::group,
     .isOnKafkaPort = true,
     .handle = restoreGroupOffsets},
    {.name = "groups.delete-offsets",
     .method = Method::remove,
     .path = "/groups/{group}/offsets",
     .summary = "Delete a group's offsets for a topic that no member subscribes to.",
     .needs = "Delete on the group and Read on the topic",
     .arguments = kDeleteOffsetsArguments,
     .result = kOffsetMovesResult,
     .place = RunsAt::group,
     .handle = deleteGroupOffsets},
    {.name = "groups.delete",
     .method = Method::remove,
     .path = "/groups/{group}",
     .summary = "Delete a group without members, and its offsets.",
     .needs = "Delete on the group",
     .arguments = kDeleteGroupArguments,
     .result = kDeleteGroupResult,
     .place = RunsAt::group,
     .handle = deleteWholeGroup},
    {.name = "groups.remove-member",
     .method = Method::remove,
     .path = "/groups/{group}/members/{member}",
     .summary = "Remove a member without waiting for its session timeout. A member that still runs joins again.",
     .needs = "Read on the group",
     .arguments = kRemoveMemberArguments,
     .result = kRemoveMemberResult,
     .place = RunsAt::group,
     .handle = removeGroupMember},
};

}  // namespace

std::span<const Route> groupChangeRoutes() { return kGroupChangeRoutes; }

}  // namespace mq::api
