#include "admin/changes.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/escape.h"
#include "base/wording.h"
#include "formats/json_tree.h"

namespace mq::admin {
namespace {

using planner::Change;

void recordChanges(Context& context, const Principal& principal, std::string_view kind, WallMs time,
                   planner::Changes changes) {
  planner::Event event{.time = time, .kind = std::string(kind), .author = authorOf(principal)};
  for (const Change& change : changes)
    if (!change.topic.empty()) event.topics.try_emplace(change.topic);
  event.changes = std::move(changes);
  context.record(std::move(event));
}

std::string finalOperands(std::span<const std::string> names) {
  std::string words = std::ranges::any_of(names, [](const auto& name) { return name.starts_with('-'); }) ? " --" : "";
  for (const std::string& name : names) words += " " + shellWord(name);
  return words;
}

// One for each topic, because a reader may be allowed to describe only some.
planner::Changes changesOfOffsets(const std::string& group, const GroupPositions& before, const NewOffsets& after,
                                  WallMs time) {
  planner::Changes changes;
  for (const auto& [partition, to] : after) {
    const auto was = before.offsets.find(partition);
    Change::Value value{.name = fmt::format("{}:{}", partition.topic, partition.partition)};
    if (to) value.to = fmt::to_string(*to);
    if (was != before.offsets.end()) {
      value.from = fmt::to_string(was->second.offset.value());
      value.fromDetail = fmt::format("{} {}", was->second.leaderEpoch.value(), was->second.metadata);
    }
    if (before.isShare) value.fromDetail = "share";
    if (value.from == value.to) continue;
    if (changes.empty() || changes.back().topic != partition.topic)
      changes.push_back({.subject = "group:" + group, .topic = partition.topic});
    changes.back().values.push_back(std::move(value));
  }
  for (Change& change : changes) {
    const bool isDeleted = !change.values.front().to;
    change.summary = planner::summaryOfValues(
        fmt::format("offsets of group {} were {}", quoteShort(group), isDeleted ? "deleted" : "reset"), change.values);
    change.undo = restoreCommand(group, time);
    if (before.isShare) change.note = "The acknowledgements and delivery counts above the start offsets are gone.";
  }
  return changes;
}

}  // namespace

void recordChange(Context& context, const Principal& principal, std::string_view kind, Change change) {
  recordChanges(context, principal, kind, context.shard().wallNow(), {std::move(change)});
}

std::string restoreCommand(std::string_view group, WallMs event, std::string_view flags) {
  return fmt::format("mq group restore --event {}{}{}", event.value(), flags,
                     finalOperands(std::array{std::string(group)}));
}

bool recordOffsets(Context& context, const Principal& principal, const std::string& group, const GroupPositions& before,
                   const NewOffsets& after) {
  const WallMs now = context.shard().wallNow();
  planner::Changes changes = changesOfOffsets(group, before, after, now);
  if (changes.empty()) return false;
  recordChanges(context, principal, kOffsetsChanged, now, std::move(changes));
  return true;
}

void recordGroupDeletion(Context& context, const Principal& principal, const std::string& group,
                         const GroupPositions& before) {
  NewOffsets none;
  for (const auto& entry : before.offsets) none.try_emplace(entry.first);
  const WallMs now = context.shard().wallNow();
  planner::Changes changes = changesOfOffsets(group, before, none, now);
  Change deletion{.subject = "group:" + group, .summary = fmt::format("group {} was deleted", quoteShort(group))};
  if (changes.empty()) deletion.note = "The group had no offsets. It exists again when a member joins.";
  changes.insert(changes.begin(), std::move(deletion));
  recordChanges(context, principal, kGroupDeleted, now, std::move(changes));
}

void recordRecordDeletion(Context& context, const Principal& principal, const std::string& topic,
                          std::vector<Change::Value> starts, std::optional<WallMs> keptSince) {
  if (starts.empty()) return;
  recordChange(
      context, principal, "records-deleted",
      {.subject = "topic:" + topic,
       .summary = planner::summaryOfValues(fmt::format("records of topic {} were deleted; start", topic), starts),
       .values = std::move(starts),
       .undo = keptSince ? planner::recordsRestoreCommand(topic, *keptSince, " --if-deleted") : "",
       .note = std::string(keptSince ? planner::kWhileKeptNote
                                     : "These records were not kept, and cannot be brought back."),
       .topic = topic});
}

void recordRecordsRestore(Context& context, const Principal& principal, const std::string& topic,
                          std::vector<Change::Value> starts) {
  recordChange(
      context, principal, "records-restored",
      {.subject = "topic:" + topic,
       .summary = planner::summaryOfValues(fmt::format("records of topic {} were restored; start", topic), starts),
       .values = std::move(starts),
       .note = "'mq topic trim' deletes them again.",
       .topic = topic});
}

void recordLogLevel(Context& context, const Principal& principal, std::string from, std::string to) {
  if (from == to) return;
  Change change{.subject = fmt::format("broker:{}", context.node()),
                .values = {{"root", std::move(from), std::move(to)}},
                .note = "A restart brings logging.level back, and kafka-configs can set the former level.",
                .isSetting = true};
  change.summary = planner::summaryOfValues(fmt::format("log level of broker {}", context.node()), change.values);
  recordChange(context, principal, "config-changed", std::move(change));
}

void recordVoterChange(Context& context, const Principal& principal, NodeId node, bool isVoter) {
  recordChange(context, principal, "quorum-changed",
               {.subject = fmt::format("broker:{}", node),
                .summary = fmt::format("node {} {} the voters", node, isVoter ? "joined" : "left"),
                .values = {{"role", isVoter ? "observer" : "voter", isVoter ? "voter" : "observer"}},
                .undo = isVoter ? fmt::format("mq cluster leave {}", node) : fmt::format("mq cluster join {}", node)});
}

void recordMemberRemoval(Context& context, const Principal& principal, const std::string& group,
                         std::string_view member) {
  recordChange(context, principal, "member-removed",
               {.subject = "group:" + group,
                .summary = fmt::format("member {} was removed from group {}", quoteShort(member), quoteShort(group)),
                .note = "A member that still runs joins again by itself."});
}

void recordAbort(Context& context, const Principal& principal, const std::string& transaction) {
  recordChange(context, principal, "transaction-ended",
               {.subject = "transaction:" + transaction,
                .summary = fmt::format("the producer of {} was fenced, which aborts its open transaction",
                                       quoteShort(transaction)),
                .note = "An abort is final."});
}

void recordDiskMove(Context& context, const Principal& principal, const TopicPartition& replica,
                    const std::string& from, const std::string& to) {
  if (from == to) return;
  Change change{.subject = fmt::format("broker:{}", context.node()),
                .values = {{fmt::format("{}:{}", replica.topic, replica.partition), std::nullopt, to}},
                .topic = replica.topic};
  const metadata::TopicRef topic = context.image().topic(replica.topic);
  const metadata::Partition* partition = topic ? topic->partition(replica.partition) : nullptr;
  if (from.empty() || partition == nullptr) {
    change.note = "The replica had no disk yet.";
  } else {
    formats::Json row = {{"topic", replica.topic}, {"partition", replica.partition}};
    for (const NodeId node : partition->replicas) {
      row["replicas"].push_back(node.value());
      row["log_dirs"].push_back(node == context.node() ? from : "any");
    }
    const formats::Json plan = {{"version", 1}, {"partitions", formats::Json::array({std::move(row)})}};
    change.values.front().from = from;
    change.undo = fmt::format("echo {} | mq reassign apply", shellWord(formats::jsonText(plan)));
  }
  change.summary = planner::summaryOfValues(fmt::format("disk on broker {}", context.node()), change.values);
  recordChange(context, principal, "replica-moved", std::move(change));
}

void recordSilence(Context& context, const Principal& principal, std::string_view cause, std::string_view kind,
                   const std::string& name, std::optional<int64_t> formerUntilMs, std::optional<int64_t> untilMs) {
  std::vector<std::string> operands = {std::string(cause), std::string(kind)};
  if (!name.empty()) operands.push_back(name);
  Change change{.subject = name.empty() ? "cluster" : fmt::format("{}:{}", kind, name),
                .summary = fmt::format("{} of {} {}", cause, name.empty() ? "the cluster" : quoteShort(name),
                                       untilMs ? "was silenced" : "is no longer silenced"),
                .values = {{.name = "until_ms"}}};
  if (untilMs) change.values.front().to = fmt::to_string(*untilMs);
  if (formerUntilMs) change.values.front().from = fmt::to_string(*formerUntilMs);
  const int64_t leftMs = formerUntilMs ? *formerUntilMs - context.shard().wallNow().value() : 0;
  change.undo = fmt::format("mq explain silence {}{}", leftMs > 0 ? fmt::format("--for {}ms", leftMs) : "--end",
                            finalOperands(operands));
  recordChange(context, principal, "silence-changed", std::move(change));
}

void recordLinkChange(Context& context, const Principal& principal, std::string_view action, const std::string& link,
                      std::span<const std::string> names) {
  constexpr size_t kNamedMax = 8;
  Change change{.subject = "link:" + link, .summary = fmt::format("link {}: {}", escapeText(link), action)};
  for (const std::string& name : names) change.values.push_back({name, std::nullopt, std::string(action)});
  for (const std::string& name : names.first(std::min(names.size(), kNamedMax)))
    change.summary += (&name == names.data() ? " for " : ", ") + quoteShort(name);
  if (names.size() > kNamedMax) change.summary += fmt::format(" and {} more", names.size() - kNamedMax);
  if (action == "CreateLink") {
    change.undo = fmt::format("mq link delete{}", finalOperands(std::array{link}));
    change.note = "The topics that it has copied stay, but take writes and are no longer copied.";
  } else if (action == "AlterLink") {
    change.note = "Events do not keep the former options of a link.";
  } else if (action == "PauseLinkedTopics") {
    change.undo = fmt::format("mq link resume{}", finalOperands(names));
  } else if (action == "ResumeLinkedTopics") {
    change.undo = fmt::format("mq link pause{}", finalOperands(names));
  } else if (action == "PromoteLinkedTopic") {
    change.undo = fmt::format("mq link return{}", finalOperands(names));
  } else {
    change.note = "The way back depends on the state of both clusters; see: mq help migration";
  }
  recordChange(context, principal, "link-changed", std::move(change));
}

}  // namespace mq::admin
