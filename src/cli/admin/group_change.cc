// `mq group seek|reset|delete|delete-offsets|export|import|clone|kick`: changing groups, and saving their offsets.
#include <algorithm>
#include <deque>
#include <ranges>

#include "admin/group_members.h"
#include "admin/plans/offset_changes.h"
#include "base/group_kinds.h"
#include "cli/admin/offsets_check.h"
#include "cli/admin/offsets_file.h"
#include "cli/admin/offsets_fit.h"
#include "cli/client/confirmation.h"
#include "cli/client/group_admin.h"
#include "cli/client/guard.h"
#include "cli/client/offset_range.h"
#include "cli/client/share_starts.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "wire/delete_groups_request.h"
#include "wire/delete_groups_response.h"
#include "wire/leave_group_request.h"
#include "wire/leave_group_response.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"

namespace mq::cli {
namespace {

std::map<TopicPartition, int64_t> bareOffsets(const StoredOffsets& offsets) {
  std::map<TopicPartition, int64_t> bare;
  for (const auto& [at, stored] : offsets) bare.emplace_hint(bare.end(), at, stored.offset);
  return bare;
}

void addResetOffsets(Client& client, const GroupView& group, const StoredOffsets& before,
                     const std::vector<TopicSelection>& selections, const OffsetPoint& point, StoredOffsets& into) {
  admin::LogRanges ranges;
  client.forEach(selections, [&](const TopicSelection& selection) {
    const auto& [topic, partitions] = selection;
    const std::vector<int32_t> all = partitionsOf(client, topic);
    ranges.merge(logRanges(client, topic, partitions.empty() ? all : partitions, point));
  });
  const admin::GroupToReset toReset{group.name, admin::namesOfMembers(group.members), bareOffsets(before)};
  const auto plan =
      planOrFail(client, admin::planOffsetReset(toReset, ranges, point), {Error::invalidRequest, exitNothing});
  std::ranges::for_each(plan.warnings, complain);
  for (const auto& [name, offset] : plan.offsets) into[name] = {.offset = offset};
}

void printMoves(const Arguments& arguments, const std::string& group, const StoredOffsets& before,
                const StoredOffsets& after) {
  Table table({"TOPIC", "PARTITION", "FROM", "TO", "CHANGE"}, {false, true, true, true, true});
  for (const auto& [at, to] : after) {
    auto from = before.find(at);
    bool isNew = from == before.end();
    table.row({at.topic, std::to_string(at.partition), isNew ? "-" : std::to_string(from->second.offset),
               std::to_string(to.offset), isNew ? "new" : fmt::format("{:+}", to.offset - from->second.offset)},
              jsonLine({{"group", group},
                        {"topic", at.topic},
                        {"partition", at.partition},
                        {"from", nullIfNegative(isNew ? -1 : from->second.offset)},
                        {"to", to.offset}}));
  }
  printTable(table, arguments);
}

std::vector<admin::Effect> effectsOfMoves(Client& client, const std::string& group, const StoredOffsets& before,
                                          const StoredOffsets& after) {
  admin::Change change{.group = group, .offsetsBefore = bareOffsets(before), .offsets = bareOffsets(after)};
  std::map<std::string, std::vector<int32_t>> uncommitted;
  for (const auto& [at, offset] : after)
    if (!before.empty() && !before.contains(at)) uncommitted[at.topic].push_back(at.partition);
  for (const auto& [topic, partitions] : uncommitted)
    change.ranges.merge(logRanges(client, topic, partitions, OffsetPoint()));
  return admin::effectsOf(change);
}

int runSeek(const Arguments& arguments) {
  const auto& words = arguments.positionals();
  std::vector<std::pair<TopicSelection, OffsetPoint>> targets;
  for (size_t i = 1; i < words.size(); ++i) {
    auto [selection, point] = parseTarget(words[i]);
    targets.emplace_back(std::move(selection), groupPointOf(point, words[i]));
  }
  Client client(clientOptions(arguments));
  const GroupView group = findGroup(client, words[0]).value_or(GroupView{.name = words[0]});
  StoredOffsets before = positionsOf(client, group), wanted;
  for (const auto& [selection, point] : targets) addResetOffsets(client, group, before, {selection}, point, wanted);
  checkOffsets(client, {{words[0], wanted}});
  const std::vector<admin::Effect> effects = effectsOfMoves(client, words[0], before, wanted);
  const bool rewinds = std::ranges::any_of(wanted, [&](const auto& one) {
    return before.contains(one.first) && one.second.offset < before.at(one.first).offset;
  });
  const bool asks = rewinds && canAsk() && !arguments.has("yes") && !arguments.has("dry-run");
  if (asks) {
    printMoves(arguments, words[0], before, wanted);
    const auto isSigned = [](const auto& target) {
      return target.second.kind == OffsetPoint::Kind::fromStart || target.second.kind == OffsetPoint::Kind::fromEnd;
    };
    if (std::ranges::any_of(targets, isSigned))
      printNote("+N counts from the start and -N from the end; stored+N and stored-N count from the committed offset");
  }
  warnOf(effects);
  if (asks) confirmOffsets(arguments, "make this change?", client, group, wanted);
  Outcome outcome;
  StoredOffsets done = arguments.has("dry-run") ? wanted : storePositions(client, group, wanted, outcome);
  if (!asks) printMoves(arguments, words[0], before, done);
  if (arguments.has("dry-run")) printNote("nothing was changed (--dry-run)");
  return outcome.exitCode();
}

int runReset(const Arguments& arguments) {
  std::string name = *arguments.positional(0);
  auto to = arguments.text("to");
  if (!to) fail(exitUsage, "--to is required, for example --to start, --to end or --to @-1h");
  OffsetPoint point = groupPointOf(*to, "--to");
  std::vector<TopicSelection> selections;
  for (const std::string& text : arguments.all("topic")) selections.push_back(parseSelection(text, "--topic"));
  Client client(clientOptions(arguments));
  const auto found = findGroup(client, name);
  const GroupView group = found.value_or(GroupView{.name = name});
  StoredOffsets before = positionsOf(client, group), wanted;
  if (!found && before.empty()) noSuchGroup(client, name);
  if (selections.empty()) {
    const auto partitions = partitionsOfGroups(client, {{group, before}}).front();
    for (const TopicPartition& at : admin::partitionsToReset(partitions, {name, "", bareOffsets(before)}, point))
      topicEntry(selections, at.topic).partitions.push_back(at.partition);
  }
  addResetOffsets(client, group, before, selections, point, wanted);
  checkOffsets(client, {{name, wanted}});
  printMoves(arguments, name, before, wanted);
  const auto effects = effectsOfMoves(client, name, before, wanted);
  if (arguments.has("dry-run")) return exitDone;
  if (canAsk() && !arguments.has("yes")) warnOf(effects);
  confirmOffsets(arguments,
                 fmt::format("reset {} of group {} as shown?", counted(wanted.size(), "offset"), quoteShort(name)),
                 client, group, wanted);
  Outcome outcome;
  storePositions(client, group, wanted, outcome);
  return outcome.exitCode();
}

// Runs `each` for all items at once, and prints its lines in their order, also if one of them fails.
template <class Items, class Each>
void printEach(Client& client, const Items& items, Each each) {
  std::deque<std::string> lines;
  std::exception_ptr failure;
  try {
    client.forEach(items, [&](const auto& item) { each(item, lines.emplace_back()); });
  } catch (const CommandError&) {
    failure = std::current_exception();
  }
  for (const std::string& line : lines)
    if (!line.empty()) printLine(line);
  if (failure) std::rethrow_exception(failure);
}

int runDelete(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  std::string list;
  for (const std::string& name : arguments.positionals()) list += (list.empty() ? "" : ", ") + quoteShort(name);
  size_t offsets = 0;
  forEachGroup(client, arguments.positionals(), Prefetch::viewsAndOffsets, [&](const std::string& name) {
    auto group = findGroup(client, name);
    StoredOffsets stored = positionsOf(client, group.value_or(GroupView{.name = name}));
    if (!group && stored.empty()) noSuchGroup(client, name);
    if (group) refuseMembers(*group, "delete");
    offsets += stored.size();
  });
  const std::string what = fmt::format("{} with {}", list, counted(offsets, "offset"));
  if (arguments.has("dry-run")) return printLine("would delete " + what);
  confirmUnchanged(arguments, fmt::format("delete {}?", what), "the committed offsets", [&] {
    std::map<std::string, StoredOffsets> present;
    forEachGroup(client, arguments.positionals(), Prefetch::viewsAndOffsets, [&](const std::string& name) {
      present[name] = positionsOf(client, findGroup(client, name).value_or(GroupView{.name = name}));
    });
    return present;
  });
  Outcome outcome;
  printEach(client, arguments.positionals(), [&](const std::string& name, std::string& line) {
    auto response = client.callCoordinator(name, wire::DeleteGroupsRequest{.groupsNames = {name}}, [](auto& answer) {
      return answer.results.empty() ? Error::none : answer.results[0].errorCode;
    });
    for (auto& result : response.results) {
      // The group existed above. A request whose response was lost can have deleted it.
      if (result.errorCode == Error::groupIdNotFound && !findGroup(client, name)) result.errorCode = Error::none;
      outcome.add(fmt::format("group {}", quoteShort(name)), result.errorCode, result.errorMessage);
      if (result.errorCode == Error::none) line = "deleted " + name;
    }
  });
  return outcome.exitCode();
}

// The coordinator checks the members again, so it does no harm if an ACL on another topic hides them.
admin::GroupWithTopics groupWithTopics(Client& client, const std::string& name) {
  StoredOffsets stored = storedOffsets(client, name);
  GroupView view{.name = name};
  try {
    view = describeGroup(client, name);
  } catch (const CommandError& error) {
    if (stored.empty() || (error.exitCode != exitDenied && error.exitCode != exitNotFound)) throw;
  }
  admin::GroupWithTopics group{{name, admin::namesOfMembers(view.members)}, view.type == kafkaName(GroupType::share)};
  if (group.isShare) stored = positionsOf(client, view);
  for (const auto& [at, one] : stored) group.committed[at] = one.offset;
  for (const GroupMember& member : view.members)
    for (const auto& [topic, partitions] : member.assigned) group.topicsInUse.insert(topic);
  return group;
}

int runDeleteOffsets(const Arguments& arguments) {
  const auto& words = arguments.positionals();
  Client client(clientOptions(arguments));
  admin::GroupWithTopics group = groupWithTopics(client, words[0]);
  if (!arguments.has("dry-run")) group.topicsInUse.clear();  // the coordinator refuses those, and deletes the others
  StoredOffsets wanted;
  for (size_t i = 1; i < words.size(); ++i) {
    const TopicSelection selection = parseSelection(words[i], "delete-offsets");
    const auto plan = admin::planOffsetDeletion(group, selection.topic, selection.partitions);
    if (plan.errorCode() == Error::resourceNotFound) fail(exitNothing, "{}", plan.failure().message);
    if (!plan) failRefused(client, plan.failure(), {Error::invalidRequest, exitUsage});
    for (const auto& [at, offset] : plan->offsets) wanted[at].offset = offset;
  }
  Output out;
  auto print = [&](std::string_view verb, const TopicPartition& at, const StoredOffset& offset) {
    out.line("{} {} {} {}", verb, at.topic, at.partition, offset.offset);
  };
  if (arguments.has("dry-run")) {
    for (const auto& [at, offset] : wanted) print("would delete", at, offset);
    out.flush();
    return exitDone;
  }
  const GroupView view{.name = words[0], .type = group.isShare ? std::string(kafkaName(GroupType::share)) : ""};
  confirmOffsets(arguments,
                 fmt::format("delete {} of group {}?", counted(wanted.size(), "offset"), quoteShort(words[0])), client,
                 view, wanted);
  Outcome outcome;
  if (group.isShare) {
    const StoredOffsets deleted = deleteShareStarts(client, words[0], wanted, outcome);
    for (const auto& [at, offset] : deleted) print("deleted", at, offset);
    out.flush();
    return outcome.exitCode();
  }
  wire::OffsetDeleteRequest request;
  request.groupId = words[0];
  for (const auto& [at, offset] : wanted) {
    topicEntry(request.topics, at.topic).partitions.emplace_back().partitionIndex = at.partition;
  }
  auto response = client.callCoordinator(words[0], request, [](const auto& answer) { return answer.errorCode; });
  if (response.errorCode == Error::groupIdNotFound && storedOffsets(client, words[0]).empty()) {
    // A request whose response was lost can have deleted the last offsets, and the group with them.
    for (const auto& [at, offset] : wanted) print("deleted", at, offset);
  } else {
    outcome.add(fmt::format("group {}", quoteShort(words[0])), response.errorCode, std::nullopt);
  }
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      TopicPartition at{topic.name, partition.partitionIndex};
      outcome.add(fmt::format("group {}, {}", quoteShort(words[0]), fmt::to_string(at)), partition.errorCode,
                  std::nullopt);
      if (partition.errorCode == Error::none) print("deleted", at, wanted[at]);
    }
  }
  out.flush();
  return outcome.exitCode();
}

int runExport(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  std::vector<std::string> names = arguments.positionals();
  if (arguments.has("all")) {
    if (!names.empty()) fail(exitUsage, "pass either group ids or --all, not both");
    for (ListedGroup& group : listGroups(client)) names.push_back(std::move(group.name));
  } else if (names.empty()) {
    fail(exitUsage, "pass one or more group ids, or --all");
  }
  Output out;
  std::string line;
  std::map<std::string, StoredOffsets> all;
  forEachGroup(client, names, Prefetch::offsets, [&](const std::string& name) {
    const StoredOffsets& stored = all[name] = storedOffsets(client, name);
    if (stored.empty() && describeGroup(client, name).type == kafkaName(GroupType::share))
      printNote("warning: the start offsets of the share group {} are not exported", quoteShort(name));
  });
  for (const std::string& name : names) {
    for (const auto& [at, offset] : all[name]) {
      line.clear();
      appendOffsetLine(line, name, at, offset);
      out.write(line);
    }
  }
  out.flush();
  return exitDone;
}

OffsetsByGroup readOffsetsFile(const std::string& path, const std::optional<std::string>& group) try {
  constexpr size_t kFileBytesMax = 1 << 30, kLineBytesMax = 1 << 20;
  auto groups = parseOffsetsFile(readTextFile(path, kFileBytesMax, kLineBytesMax), group);
  if (!groups) fail(exitFailed, "{}: {}", path == "-" ? "stdin" : path, groups.failure().message);
  return std::move(*groups);
} catch (const CommandError& error) {
  fail(exitFailed, "{}; nothing was changed", error.message);
}

int runImport(const Arguments& arguments) {
  OffsetsByGroup groups = readOffsetsFile(arguments.positional(0).value_or("-"), arguments.text("group"));
  if (groups.empty()) complain("the input contains no offsets");
  Client client(clientOptions(arguments));
  std::map<std::string, GroupView> views;
  std::vector<admin::Effect> effects;
  const auto names = std::views::keys(groups);
  forEachGroup(client, {names.begin(), names.end()}, Prefetch::viewsAndOffsets, [&](const std::string& group) {
    views[group] = findGroup(client, group).value_or(GroupView{.name = group});
    refuseMembers(views[group], "import into");
    const StoredOffsets& offsets = groups.at(group);
    StoredOffsets before = positionsOf(client, views[group]);
    // A script commits the records that it has processed in this way, so there a move forward skips nothing.
    const auto isPassed = [&](const auto& one) {
      return offsets.contains(one.first) && offsets.at(one.first).offset > one.second.offset;
    };
    if (!canAsk()) std::erase_if(before, isPassed);
    const admin::Change change{.group = group, .offsetsBefore = bareOffsets(before), .offsets = bareOffsets(offsets)};
    std::ranges::move(admin::effectsOf(change), std::back_inserter(effects));
  });
  checkOffsets(client, groups);
  fitToLogs(client, groups);
  warnOf(effects);
  Outcome outcome;
  bool dry = arguments.has("dry-run");
  printEach(client, groups, [&](const auto& entry, std::string& line) {
    const auto& [group, offsets] = entry;
    size_t done = dry ? offsets.size() : storePositions(client, views[group], offsets, outcome).size();
    line = fmt::format("{} {} {}", dry ? "would import" : "imported", group, counted(done, "offset"));
  });
  return outcome.exitCode();
}

int runClone(const Arguments& arguments) {
  const std::string from = *arguments.positional(0), to = *arguments.positional(1);
  Client client(clientOptions(arguments));
  StoredOffsets offsets = storedOffsets(client, from);
  GroupView copy{.name = to};
  if (offsets.empty()) {
    const GroupView source = describeGroup(client, from);
    offsets = positionsOf(client, source);
    copy.type = source.type;
  }
  if (offsets.empty()) fail(exitNothing, "group {} has no committed offsets", quoteShort(from));
  if (findGroup(client, to))
    fail(exitConflict, "group {} already exists; see: {}", quoteShort(to),
         client.suggest("group describe " + shellWord(to)));
  checkOffsets(client, {{to, offsets}});
  Outcome outcome;
  printMoves(arguments, to, {}, arguments.has("dry-run") ? offsets : storePositions(client, copy, offsets, outcome));
  if (arguments.has("dry-run")) complain("nothing was changed (--dry-run)");
  return outcome.exitCode();
}

int runKick(const Arguments& arguments) {
  const std::string name = *arguments.positional(0), id = *arguments.positional(1);
  Client client(clientOptions(arguments));
  GroupView group = describeGroup(client, name);
  const GroupMember* member = admin::findMember(group.members, id);
  if (member == nullptr)
    fail(exitNotFound, "group {} has no member {}; see: {}", quoteShort(name), quoteShort(id),
         client.suggest("group members " + shellWord(name)));
  const std::string what = fmt::format("{} from group {}", admin::nameOfMember(*member), quoteShort(name));
  if (arguments.has("dry-run")) return printLine("would remove " + what);
  confirm(arguments, fmt::format("remove {}?", what));
  wire::LeaveGroupRequest request{
      .groupId = name,
      .members = {
          {.memberId = member->id, .groupInstanceId = member->instance, .reason = std::string(admin::kKickReason)}}};
  auto response = client.callCoordinator(name, request, [](const auto& answer) { return answer.errorCode; });
  Outcome outcome;
  const Error error = response.members.empty() ? response.errorCode : response.members[0].errorCode;
  if (error == Error::unknownMemberId || error == Error::groupIdNotFound || error == Error::fencedInstanceId) {
    // A request whose response was lost can have removed the member.
    const auto now = findGroup(client, name);
    if (!now || admin::findMember(now->members, member->id) == nullptr) return printLine("removed " + what);
  }
  outcome.add(what, error, std::nullopt);
  return outcome.exitCode() == exitDone ? printLine("removed " + what) : outcome.exitCode();
}

const Positional kGroup = {.name = "GROUP", .help = "the group id"};
const Positional kGroups = {.name = "GROUP", .help = "one or more group ids", .repeats = true};
const Flag kReallyDo = {.name = "yes",
                        .shortNames = "y",
                        .help = "do not ask for confirmation; --execute is the same",
                        .aliases = "execute"};
constexpr std::string_view kPoints =
    "POINT is start (earliest), end (latest), an offset N, stored+N or stored-N (N after or before the committed "
    "offset), -N (N before the end), +N (N after the start), or @TIME "
    "(the first record at or after TIME). TIME is Unix time in seconds or milliseconds, a date, an RFC 3339 timestamp, "
    "or a relative time such as -1h.\n\nThe group must have no active members, because they would overwrite the new "
    "offsets. A share group gets new start offsets, and forgets its acknowledgements and delivery counts.";

}  // namespace

std::vector<Command> groupChangeCommands() {
  static const std::string seekDetails = fmt::format(
      "Commits an offset for each partition of TOPIC, or for the listed partitions. The command warns of the "
      "records that the group will skip or read again. On a terminal, it asks before it rewinds.\n\n{}",
      kPoints);
  static const std::string resetDetails = fmt::format(
      "Prints the current and the new offset of each partition, then asks for confirmation. In a script, pass "
      "--yes.\n\n{}",
      kPoints);
  return {
      {.path = "group seek",
       .summary = "Set the offsets of a group per topic or partition",
       .details = seekDetails,
       .positionals = {kGroup,
                       {.name = "TARGET", .help = "TOPIC=POINT or TOPIC:0,3=POINT; one or more", .repeats = true}},
       .flags = withBrokerFlags(withTableFlags({kReallyDo, kDryRun})),
       .examples = {{"mq group seek billing orders=@-1h payments:3=1042",
                     "rewind orders by an hour, and set partition 3 of payments to offset 1042"},
                    {"mq group seek billing orders:0=stored+1", "skip the record at which partition 0 is stuck"}},
       .run = runSeek},
      {.path = "group reset",
       .summary = "Reset all offsets of a group to one position",
       .details = resetDetails,
       .positionals = {kGroup},
       .flags = withBrokerFlags(
           withTableFlags({{.name = "to", .value = "POINT", .help = "the new position"},
                           {.name = "topic",
                            .shortNames = "t",
                            .value = "TOPIC[:N,...]",
                            .help = "reset only this topic or these partitions (default: all of the group)",
                            .repeats = true},
                           kReallyDo,
                           kDryRun})),
       .examples = {{"mq group reset billing --to @2026-11-28T00:00Z", "show the new offsets and ask for confirmation"},
                    {"mq group reset billing -t orders --to start --yes", "rewind one topic without asking"}},
       .run = runReset},
      {.path = "group delete",
       .summary = "Delete groups and their committed offsets",
       .positionals = {kGroups},
       .flags = withBrokerFlags({kYes, kDryRun}),
       .run = runDelete},
      {.path = "group delete-offsets",
       .summary = "Delete the committed offsets of a group for some topics",
       .details = "Offsets cannot be deleted for a topic that an active member subscribes to.\n\nA share group must "
                  "have no members, and loses its state in whole topics. It then starts there by "
                  "share.auto.offset.reset: by default after the present records.",
       .positionals = {kGroup, {.name = "TOPIC", .help = "TOPIC or TOPIC:0,3; one or more", .repeats = true}},
       .flags = withBrokerFlags({kYes, kDryRun}),
       .run = runDeleteOffsets},
      {.path = "group export",
       .summary = "Print committed offsets as JSON lines",
       .details = "Prints one line per partition with the fields group, topic, partition, offset, leaderEpoch and "
                  "metadata. 'mq group import' reads this format.",
       .positionals = {{.name = "GROUP", .help = "one or more group ids", .required = false, .repeats = true}},
       .flags = withBrokerFlags({{.name = "all", .help = "export all groups"}}),
       .examples = {{"mq group export billing | mq group import --group billing-copy",
                     "copy the offsets to another group"}},
       .run = runExport},
      {.path = "group import",
       .summary = "Commit offsets from a JSON lines or CSV file",
       .details =
           "Reads the output of 'mq group export', or the CSV of kafka-consumer-groups --reset-offsets --export. The "
           "CSV columns are GROUP,TOPIC,PARTITION,OFFSET; without the GROUP column, pass --group. A header line may "
           "name the columns in another order.\n\nThe whole input is validated before any offset is committed: its "
           "topics, its partitions and the right to commit. If "
           "several lines name one partition, the last one wins. If any group is active, nothing is imported. An "
           "existing share group gets new start offsets, and forgets its acknowledgements and delivery "
           "counts.\n\nOffsets are compared with this cluster's logs. One outside its partition is imported with a "
           "warning; 'mq group seek' moves it into the range. A leaderEpoch is kept only if it fits the log, because "
           "that of another cluster stalls or rewinds Java consumers.",
       .positionals = {{.name = "FILE", .help = "the file to read (default: stdin)", .required = false}},
       .flags = withBrokerFlags({{.name = "group",
                                  .shortNames = "g",
                                  .value = "GROUP",
                                  .help = "import all lines into this group, ignoring the group in the file"},
                                 kUnneededYes,
                                 kDryRun}),
       .examples = {{"mq group import < offsets.jsonl", "restore offsets that were saved with 'mq group export'"},
                    {"jq -c '{topic,partition,offset:(.offset+1)}' batch.jsonl | mq group import -g billing",
                     "commit the records that 'mq consume -J --no-commit' printed"}},
       .run = runImport},
      {.path = "group clone",
       .summary = "Create a group with the offsets of another group",
       .details = "The clone of a share group is a share group with the same start offsets. It gets every record from "
                  "there on, also those that the first group has finished. Settings are not copied.",
       .positionals = {kGroup, {.name = "NAME", .help = "the id of the new group"}},
       .flags = withBrokerFlags(withTableFlags({kDryRun})),
       .examples = {{"mq group clone billing billing-trial", "test a new consumer from the same position"}},
       .run = runClone},
      {.path = "group kick",
       .summary = "Remove a member from a group without waiting for its session timeout",
       .details = "The member's partitions are assigned to the other members. A member that is still running will "
                  "rejoin. A member of a share group keeps its locks until they expire or its connections close.",
       .positionals = {kGroup, {.name = "MEMBER", .help = "a member id or a group instance id"}},
       .flags = withBrokerFlags({kYes, kDryRun}),
       .run = runKick},
  };
}

}  // namespace mq::cli
