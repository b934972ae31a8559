// `mq group list|describe|members|lag|history|watch`: looking at consumer groups. group_change.cc changes them.
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <deque>

#include "base/escape.h"
#include "cli/client/failover.h"
#include "cli/client/group_admin.h"
#include "cli/client/group_lag.h"
#include "cli/client/kafka_client.h"
#include "cli/client/offset_range.h"
#include "cli/client/share_starts.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;

std::string orDash(const std::optional<int64_t>& number) { return number ? std::to_string(*number) : "-"; }

OutputJson secondsJson(const std::optional<int64_t>& ms) { return ms ? OutputJson(*ms / 1000.0) : OutputJson(); }

// "orders:0,1 payments:2"
std::string assignedText(const GroupMember& member) {
  std::string text;
  for (const auto& [topic, partitions] : member.assigned) {
    text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, fmt::join(partitions, ","));
  }
  return text.empty() ? "-" : text;
}

// Leaves out a group that the user may list, but not describe.
std::set<std::string> readersOf(Client& client, const std::vector<ListedGroup>& groups, const std::string& topic) {
  std::vector<std::string> names;
  for (const ListedGroup& group : groups) names.push_back(group.name);
  std::deque<std::pair<GroupView, StoredOffsets>> found;
  std::vector<GroupWithOffsets> described;
  forEachGroup(client, names, Prefetch::viewsAndOffsets, [&](const std::string& name) {
    try {
      GroupView view = findGroup(client, name).value_or(GroupView{.name = name});
      StoredOffsets stored = positionsOf(client, view);
      std::erase_if(stored, [&](const auto& entry) { return entry.first.topic != topic; });
      found.emplace_back(std::move(view), std::move(stored));
      described.push_back({found.back().first, found.back().second});
    } catch (const CommandError& error) {
      if (error.exitCode != exitDenied) throw;
      printNote("warning: left out {}", error.message);
    }
  });
  std::set<std::string> readers;
  const auto partitions = partitionsOfGroups(client, described);
  for (size_t i = 0; i < described.size(); ++i)
    if (partitions[i].contains(topic)) readers.insert(described[i].view.name);
  return readers;
}

int runList(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const auto topic = arguments.text("topic");
  if (topic) partitionsOf(client, checkedTopicName(*topic));  // a misspelt topic is an error, and no empty list
  Table table({"GROUP", "STATE", "TYPE", "PROTOCOL"});
  std::vector<ListedGroup> groups = listGroups(client);
  std::erase_if(groups, [&](const ListedGroup& group) { return arguments.text("state", group.state) != group.state; });
  const auto readers = topic ? readersOf(client, groups, *topic) : std::set<std::string>();
  for (const ListedGroup& group : groups) {
    if (topic && !readers.contains(group.name)) continue;
    auto orNone = [](const std::string& text) { return text.empty() ? std::string("-") : text; };
    table.row({group.name, orNone(group.state), orNone(group.type), orNone(group.protocolType)},
              jsonLine({{"group", group.name},
                        {"state", group.state},
                        {"type", group.type},
                        {"protocolType", group.protocolType}}));
  }
  return printTable(table, arguments);
}

// What `lag`, `describe` and `watch` show of a group at one moment.
struct Moment {
  GroupView view;
  StoredOffsets stored;
  std::map<TopicPartition, int64_t> unfinished;  // of a share group
  Lags lags;
  std::map<TopicPartition, const GroupMember*> owners;
};
using Moments = std::map<std::string, std::expected<Moment, CommandError>>;

Moment readGroup(Client& client, const std::string& name) {
  Moment moment;
  const auto found = findGroup(client, name);
  moment.view = found.value_or(GroupView{.name = name, .state = "-", .type = "-"});
  moment.stored = positionsOf(client, moment.view, &moment.unfinished);
  if (!found && moment.stored.empty()) noSuchGroup(client, name);
  for (const GroupMember& member : moment.view.members)
    for (const auto& [topic, assigned] : member.assigned)
      for (const int32_t partition : assigned) moment.owners[{topic, partition}] = &member;
  return moment;
}

void addLags(Client& client, const std::vector<Moment*>& moments, const std::vector<std::string>& topics) {
  std::vector<GroupWithOffsets> groups;
  for (const Moment* moment : moments) groups.push_back({moment->view, moment->stored});
  const auto partitions = retryDuringFailover(client, [&] { return partitionsOfGroups(client, groups); });
  std::vector<Lags*> lags;
  for (size_t i = 0; i < moments.size(); ++i) {
    Lags& own = *lags.emplace_back(&moments[i]->lags);
    for (const auto& [topic, numbers] : partitions[i])
      if (topics.empty() || std::ranges::count(topics, topic) > 0)
        for (const int32_t number : numbers) own.try_emplace(own.end(), {topic, number});
    for (const auto& [at, stored] : std::exchange(moments[i]->stored, {}))
      if (const auto lag = own.find(at); lag != own.end()) lag->second.committed = stored.offset;
  }
  try {
    retryDuringFailover(client, [&] { completeLags(client, lags); });
  } catch (const TransientError&) {
    if (Interrupts::any()) throw;
    completeLags(client, lags, /*skipsLostLeaders=*/true);
  }
  for (Moment* moment : moments) {
    for (auto& [at, lag] : moment->lags) {
      if (lag.records && moment->unfinished.contains(at)) lag.records = std::min(*lag.records, moment->unfinished[at]);
      if (moment->view.type == "share" && !lag.committed)
        lag.records = lag.ms = std::nullopt;  // its first fetch picks the start
    }
  }
}

Moment look(Client& client, const std::string& name, const std::vector<std::string>& topics) {
  Moment moment = readGroup(client, name);
  addLags(client, {&moment}, topics);
  return moment;
}

Moments lookAtAll(Client& client, const std::vector<std::string>& names) {
  Moments moments;
  std::vector<Moment*> found;
  forEachGroup(client, names, Prefetch::viewsAndOffsets, [&](const std::string& name) {
    try {
      if (const auto [at, isNew] = moments.emplace(name, readGroup(client, name)); isNew) found.push_back(&*at->second);
    } catch (const CommandError& error) {
      moments.emplace(name, std::unexpected(error));
    }
  });
  try {
    addLags(client, found, {});
  } catch (const CommandError& error) {
    for (auto& [name, moment] : moments)
      if (moment) moment = std::unexpected(error);
  }
  return moments;
}

std::string ownerOf(const Moment& moment, const TopicPartition& at) {
  auto owner = moment.owners.find(at);
  if (owner == moment.owners.end()) return "-";
  return owner->second->instance ? *owner->second->instance : owner->second->id;
}

void tellProblems(const Moment& moment) {
  for (const auto& [at, lag] : moment.lags) {
    if (!lag.problem.empty()) printNote("{}: {}", fmt::to_string(at), lag.problem);
  }
}

OutputJson lagJson(const Moment& moment, const TopicPartition& at, const PartitionLag& lag) {
  return {{"group", moment.view.name},
          {"topic", at.topic},
          {"partition", at.partition},
          {"committed", jsonOrNull(lag.committed)},
          {"end", jsonOrNull(lag.end)},
          {"lag", jsonOrNull(lag.records)},
          {"lagSeconds", secondsJson(lag.ms)},
          {"member", moment.owners.contains(at) ? OutputJson(ownerOf(moment, at)) : OutputJson()}};
}

void printLags(Output& out, const Arguments& arguments, const Moment& moment) {
  Table table({"TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "SECONDS", "MEMBER"},
              {false, true, true, true, true, true, false});
  for (const auto& [at, lag] : moment.lags) {
    table.row({at.topic, std::to_string(at.partition), orDash(lag.committed), orDash(lag.end), orDash(lag.records),
               secondsText(lag.ms), ownerOf(moment, at)},
              jsonLine(lagJson(moment, at, lag)));
  }
  table.print(out, arguments);
}

std::string totalText(const TotalLag& total) {
  std::string text = fmt::format("{}, {} s", counted(total.records, "record"), secondsText(total.ms));
  if (total.unknown > 0) text += fmt::format(" (unknown for {})", counted(total.unknown, "partition"));
  return text;
}

OutputJson memberJson(const GroupMember& member) {
  return {{"id", member.id},
          {"instance", jsonOrNull(member.instance)},
          {"clientId", member.clientId},
          {"host", member.host},
          {"assigned", member.assigned}};
}

int runDescribe(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Output out;
  bool first = true;
  const Moments moments = lookAtAll(client, arguments.positionals());
  for (const std::string& name : arguments.positionals()) {
    if (!moments.at(name)) throw moments.at(name).error();
    const Moment& moment = *moments.at(name);
    const GroupView& view = moment.view;
    TotalLag total = totalOf(moment.lags);
    if (arguments.has("json")) {
      OutputJson members = OutputJson::array(), partitions = OutputJson::array();
      for (const GroupMember& member : view.members) members.push_back(memberJson(member));
      for (const auto& [at, lag] : moment.lags) partitions.push_back(lagJson(moment, at, lag));
      out.write(jsonLine({{"group", name},
                          {"state", view.state},
                          {"type", view.type},
                          {"protocol", view.protocol},
                          {"coordinator", view.coordinator},
                          {"lag", total.records},
                          {"lagSeconds", secondsJson(total.ms)},
                          {"members", members},
                          {"partitions", partitions}}));
    } else {
      if (!first) out.write("\n");
      out.line("group        {}", name);
      out.line("state        {}", view.state);
      out.line("type         {}", view.type);
      out.line("protocol     {}", view.protocol.empty() ? "-" : view.protocol);
      out.line("coordinator  {}", view.coordinator);
      out.line("members      {}", view.members.size());
      out.line("lag          {}", totalText(total));
      out.write("\n");
      printLags(out, arguments, moment);
    }
    first = false;
    tellProblems(moment);
  }
  out.flush();
  return exitDone;
}

int runMembers(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  GroupView view = describeGroup(client, *arguments.positional(0));
  Table table({"MEMBER", "INSTANCE", "CLIENT", "HOST", "PARTITIONS"});
  for (const GroupMember& member : view.members)
    table.row({member.id, member.instance.value_or("-"), member.clientId, member.host, assignedText(member)},
              jsonLine(memberJson(member)));
  return printTable(table, arguments);
}

int printLagOfAll(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Table table({"GROUP", "STATE", "MEMBERS", "LAG", "LAG SECONDS", "UNKNOWN"}, {false, false, true, true, true, true});
  int exitCode = exitDone;
  std::map<std::string, std::vector<std::string>> rows;
  const auto addRow = [&](const std::string& name, const GroupTotal& total) {
    rows[name] = {name,
                  total.state,
                  std::to_string(total.members),
                  std::to_string(total.lag.records),
                  secondsText(total.lag.ms),
                  std::to_string(total.lag.unknown)};
  };
  const std::vector<ListedGroup> groups = listGroups(client);
  const auto totals = totalsFromBroker(client);
  std::vector<std::string> left;
  for (const ListedGroup& group : groups) {
    rows[group.name] = {group.name, group.state, "-", "-", "-", "-"};
    if (const auto total = totals.find(distinctUtf8(group.name)); total != totals.end())
      addRow(group.name, total->second);
    else
      left.push_back(group.name);
  }
  for (const std::vector<std::string>& chunk : inChunks(left, kGroupsAtOnce)) {
    for (const auto& [name, moment] : lookAtAll(client, chunk)) {
      if (moment) {
        addRow(name, {moment->view.state, moment->view.members.size(), totalOf(moment->lags)});
      } else if (moment.error().exitCode != exitNotFound) {  // otherwise it was just deleted
        complain(moment.error().message);
        exitCode = moment.error().exitCode;
      }
    }
  }
  for (auto& [name, cells] : rows) table.row(std::move(cells));
  printTable(table, arguments);
  const std::vector<std::string> names = {"__consumer_offsets"};
  for (const auto topics = client.metadata(&names).topics; const auto& topic : topics) {
    if (std::ranges::any_of(topic.partitions, [](const auto& row) { return row.leaderId < 0; }))
      fail(exitFailed, "groups may be missing, because a partition of __consumer_offsets has no leader");
  }
  return exitCode;
}

int runLag(const Arguments& arguments) {
  if (arguments.has("all") && !arguments.positionals().empty()) fail(exitUsage, "pass either GROUP or --all");
  if (arguments.positionals().empty()) return printLagOfAll(arguments);
  Client client(clientOptions(arguments));
  const auto& words = arguments.positionals();
  Moment moment = look(client, words[0], {words.begin() + 1, words.end()});
  Output out;
  printLags(out, arguments, moment);
  out.flush();
  tellProblems(moment);
  if (moment.lags.empty() && words.size() > 1)
    fail(exitNothing, "group {} has no offsets and no members for {}", quoteShort(words[0]),
         fmt::join(words.begin() + 1, words.end(), ", "));
  return exitDone;
}

int runHistory(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  GroupView view = describeGroup(client, *arguments.positional(0), true);
  if (view.historySinceMs < 0) {
    fail(exitFailed, "{} has no rebalance history for group {}; only mq brokers keep one", client.where(),
         quoteShort(view.name));
  }
  Table table({"BEGAN", "TOOK", "GENERATION", "MEMBERS", "REASON"}, {false, true, true, true, false});
  for (const auto& rebalance : view.history) {
    bool isOver = rebalance.endedMs >= 0;
    uint64_t took = static_cast<uint64_t>(std::max<int64_t>(0, rebalance.endedMs - rebalance.beganMs));
    table.row(
        {isoTime(rebalance.beganMs), isOver ? humanDuration(took) : "running", std::to_string(rebalance.generation),
         isOver ? std::to_string(rebalance.members) : "-", rebalance.reason},
        jsonLine({{"group", view.name},
                  {"began", rebalance.beganMs},
                  {"ended", nullIfNegative(rebalance.endedMs)},
                  {"generation", rebalance.generation},
                  {"members", rebalance.members},
                  {"reason", rebalance.reason}}));
  }
  printTable(table, arguments);
  printNote("{} has the history of group {} since {}", client.where(), quoteShort(view.name),
            isoTime(view.historySinceMs));
  return exitDone;
}

// Until the time is over or a signal comes.
void pause(Clock::time_point until) {
  while (!Interrupts::any()) {
    auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now()).count();
    if (left <= 0) return;
    ::poll(nullptr, 0, static_cast<int>(std::min<int64_t>(left, 1000)));
  }
}

int runWatch(const Arguments& arguments) {
  const auto& words = arguments.positionals();
  std::vector<std::string> topics(words.begin() + 1, words.end());
  auto every = timeFlag(arguments, "every", {.min = std::chrono::milliseconds(100)}).value_or(std::chrono::seconds(1));
  auto seconds = secondsFlag(arguments, "seconds");
  bool json = arguments.has("json"), redraw = stdoutIsTerminal() && !json;
  ClientOptions options = clientOptions(arguments);
  auto client = std::make_unique<Client>(options);
  Interrupts interrupts;
  Output out;
  auto begin = Clock::now();
  for (auto next = begin; !Interrupts::any();) {
    std::string line;
    try {
      Moment moment = look(*client, words[0], topics);
      TotalLag total = totalOf(moment.lags);
      std::string now = isoTime(wallClockMs());
      if (json) {
        line = jsonLine({{"time", now},
                         {"group", words[0]},
                         {"state", moment.view.state},
                         {"members", moment.view.members.size()},
                         {"lag", total.records},
                         {"lagSeconds", secondsJson(total.ms)},
                         {"unknown", total.unknown}});
      } else if (redraw) {
        out.write("\x1b[H\x1b[2J");
        out.line("{}  {}  {}, {}, {}", now, words[0], moment.view.state, counted(moment.view.members.size(), "member"),
                 totalText(total));
        out.write("\n");
        printLags(out, arguments, moment);
      } else {
        line = fmt::format("{} {} {}, {}\n", now, moment.view.state, counted(moment.view.members.size(), "member"),
                           totalText(total));
      }
    } catch (const CommandError& error) {
      // What was there once may come back: a broker that restarts, a coordinator that moves.
      if (next == begin || error.exitCode == exitPipe || error.exitCode == exitDenied) throw;
      printNote("{}", error.message);
      client = std::make_unique<Client>(options);
    }
    out.write(line);
    out.flush();
    next = std::max(next + every, Clock::now());
    if (seconds && next > begin + *seconds) return exitDone;
    pause(next);
  }
  return Interrupts::exitCode();
}

const Positional kGroup = {.name = "GROUP", .help = "the group id"};
const Positional kGroups = {.name = "GROUP", .help = "one or more group ids", .repeats = true};
const Positional kTopics = {.name = "TOPIC",
                            .help = "show only these topics (default: all topics of the group)",
                            .required = false,
                            .repeats = true};

constexpr std::string_view kLagDetails =
    "LAG is the end offset minus the committed offset. A partition without a commit counts from its start. A group has "
    "all partitions of its topics, unless its consumers assign partitions themselves and it has never had a member. "
    "LAG includes transaction markers and the records of open and "
    "aborted transactions.\n\nSECONDS is the age of the first record that the group has not committed: 0 if there is "
    "none, and - if it is unknown. With message.timestamp.type=LogAppendTime the age comes from the broker's clock. "
    "Otherwise it comes from the largest producer timestamp in that record's batch.\n\nFor a share group, COMMITTED is "
    "the start offset, LAG leaves out the finished records after it, and MEMBER is one of the partition's members.";

}  // namespace

std::vector<Command> groupCommands() {
  return {
      {.path = "group", .summary = "Inspect consumer groups and change their offsets"},
      {.path = "group list",
       .summary = "List consumer groups",
       .flags = withBrokerFlags(withTableFlags(
           {{.name = "state", .value = "STATE", .help = "list only groups in this state: Stable, Empty, ..."},
            {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "list only groups that read this topic"}})),
       .run = runList,
       .aliases = "ls"},
      {.path = "group describe",
       .summary = "Show the state, members, offsets and lag of groups",
       .details = kLagDetails,
       .positionals = {kGroups},
       .flags = withBrokerFlags({kJson}),
       .run = runDescribe},
      {.path = "group members",
       .summary = "Show the members of a group and their assigned partitions",
       .positionals = {kGroup},
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runMembers},
      {.path = "group lag",
       .summary = "Show the lag of a group in records and in seconds",
       .details = kLagDetails,
       .positionals = {{.name = kGroup.name, .help = "the group id (default: as with --all)", .required = false},
                       kTopics},
       .flags = withBrokerFlags(withTableFlags(
           {{.name = "all", .help = "show one line for each group; UNKNOWN counts the partitions that LAG lacks"}})),
       .examples = {{"mq group lag billing -J | jq 'select(.lagSeconds > 60)'",
                     "list the partitions that lag by more than a minute"},
                    {"mq group lag --all", "compare all groups"}},
       .run = runLag},
      {.path = "group history",
       .summary = "Show the recent rebalances of a group and their reasons",
       .details = "The group coordinator keeps the last 32 rebalances in memory. A note on stderr says when that "
                  "history starts. A cause that arises during a rebalance is added to that rebalance's reason. Only mq "
                  "brokers keep this history.",
       .positionals = {kGroup},
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runHistory},
      {.path = "group watch",
       .summary = "Monitor the lag of a group",
       .details = "On a terminal the table is redrawn at each update. In a pipe, and with -J, each update is one line "
                  "with the totals. Runs until Ctrl-C or until --seconds has passed.",
       .positionals = {kGroup, kTopics},
       .flags = withBrokerFlags(
           {{.name = "every",
             .value = "TIME",
             .help = "interval between updates; a bare number is milliseconds (default 1000)"},
            {.name = "seconds", .value = "TIME", .help = "stop after this long; a bare number is seconds"},
            kJson}),
       .run = runWatch},
  };
}

}  // namespace mq::cli
