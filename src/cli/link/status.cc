// `mq link list` and `mq link status`.
#include "cli/admin/next_command.h"
#include "cli/flag_values.h"
#include "cli/link/link_client.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

using LinkCells = std::vector<std::string>;

// Adds the columns of the copy's progress.
Table linkProgressTable(LinkCells head, size_t textColumns) {
  head.insert(head.end(), {"LAG", "BEHIND", "TIME LEFT", "LAST CONTACT"});
  std::vector<bool> numeric(textColumns, false);
  numeric.resize(head.size(), true);
  return Table(std::move(head), std::move(numeric));
}

LinkCells withLinkProgress(const Arguments& arguments, LinkCells cells, const OutputJson& item, bool isCopy) {
  const char* unknown = isCopy ? "unknown" : "-";
  const auto duration = [&](const char* name, const char* ifNull) {
    if (item.at(name).is_null() || !isForPeople(arguments)) return textIn(item, name, ifNull);
    return humanDuration(item.at(name).get<uint64_t>());
  };
  cells.insert(cells.end(), {textIn(item, "lag_records", unknown), duration("lag_ms", unknown),
                             duration("time_left_ms", unknown), duration("since_contact_ms", "-")});
  return cells;
}

bool isCopyState(std::string_view state) { return state == "following" || state == "stopped"; }

int runLinkList(const Arguments& arguments) {
  Table table = linkProgressTable({"LINK", "SOURCE CLUSTER", "TOPICS"}, 3);
  LinkClient links(arguments);
  for (const OutputJson& link : links.items("list", OutputJson::object())) {
    std::vector<std::string> counts;
    bool hasCopies = false;
    for (const auto& state : link.at("states").items()) {
      counts.push_back(fmt::format("{} {}", state.value().get<int64_t>(), state.key()));
      hasCopies = hasCopies || isCopyState(state.key());
    }
    const std::string topics = counts.empty() ? "none" : fmt::format("{}", fmt::join(counts, ", "));
    table.row(
        withLinkProgress(arguments, {textIn(link, "name"), textIn(link, "source_cluster"), topics}, link, hasCopies),
        jsonLine(link));
  }
  return printTable(table, arguments);
}

Table linkStatusTable(std::string_view view) {
  if (view == "groups") return Table({"LINK", "GROUP", "STATE", "AT SOURCE", "WAITS FOR"});
  if (view == "topics") return linkProgressTable({"LINK", "TOPIC", "STATE", "PARTITIONS"}, 3);
  return linkProgressTable({"LINK", "TOPIC", "STATE", "PARTITION", "END", "SOURCE END", "VERIFIED"}, 3);
}

LinkCells linkStatusCells(const Arguments& arguments, std::string_view view, const OutputJson& item) {
  const auto cell = [&](const char* name) { return textIn(item, name); };
  if (view == "groups") return {cell("link"), cell("group"), cell("state"), cell("source_state"), cell("waits_for")};
  const bool isCopy = isCopyState(cell("state"));
  LinkCells cells = {cell("link"), cell("topic"), cell("state")};
  if (view == "partitions") {
    cells.insert(cells.end(), {cell("partition"), cell("end"), cell("source_end"), cell("verified_end")});
  } else {
    if (!item.at("reason").is_null()) cells.back() += fmt::format(" ({})", cell("reason"));
    if (isCopy && item.at("fenced").get<bool>()) cells.back() += " (fenced)";
    cells.push_back(cell("partitions"));
  }
  return withLinkProgress(arguments, std::move(cells), item, isCopy);
}

int runLinkStatus(const Arguments& arguments) {
  atMostOneOf(arguments, {"groups", "partitions"});
  atMostOneOf(arguments, {"groups", "topic"});
  const std::string_view view = arguments.has("groups")       ? "groups"
                                : arguments.has("partitions") ? "partitions"
                                                              : "topics";
  LinkClient links(arguments);
  std::vector<std::string> names = arguments.positionals(), notes;
  if (names.empty())
    for (const OutputJson& link : links.items("list", OutputJson::object())) names.push_back(textIn(link, "name"));
  if (names.empty()) fail(exitNotFound, "this cluster has no link");
  Table table = linkStatusTable(view);
  bool hasProblems = false, hasRows = false;
  for (const std::string& name : names) {
    OutputJson query = {{"link", name}};
    const OutputJson link = links.call("get", query);
    if (arguments.has("topic")) query["topic"] = arguments.text("topic", "");
    for (OutputJson& item : links.items(view, query)) {
      item["link"] = name;
      table.row(linkStatusCells(arguments, view, item), jsonLine(item));
      hasRows = true;
    }
    for (const OutputJson& problem : link.at("problems")) {
      notes.push_back(name + ": " + textIn(problem, "problem"));
      if (!problem.at("next").is_null())
        notes.back() += "; next: " + withConnectionFlags(textIn(problem, "next"), clientOptions(arguments).flags());
    }
    for (const OutputJson& broker : link.at("unavailable_brokers"))
      notes.push_back(fmt::format("{}: broker {} did not respond", name, broker.get<int>()));
    hasProblems = hasProblems || !link.at("problems").empty();
    if (view == "topics" && !arguments.has("json"))
      for (const std::string& line : linkAccessDifferences(link)) notes.push_back(fmt::format("{}: {}", name, line));
    if (isForPeople(arguments) && view == "topics")
      for (const std::string& line : linkOmissions(link)) notes.push_back(fmt::format("{}: {}", name, line));
  }
  if (!hasRows && arguments.has("topic"))
    fail(exitNotFound, "the topic {} is not linked", quoteShort(arguments.text("topic", "")));
  printTable(table, arguments);
  for (const std::string& note : notes) complain(note);
  return hasProblems ? exitUnhealthy : exitDone;
}

}  // namespace

std::vector<Command> linkStatusCommands() {
  return {
      {.path = "link",
       .summary = "Copy another cluster with its offsets, and switch over to the copy",
       .details =
           "Run these commands against the cluster that receives the copy. Its brokers take the source's address "
           "and login from a table [link.NAME] in their files. 'mq help migration' is the guide."},
      {.path = "link list",
       .summary = "List the links with their total lag",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = withRouteResponses<runLinkList>,
       .aliases = "ls"},
      {.path = "link status",
       .summary = "Show the state and lag of linked topics, partitions or groups",
       .details =
           "LAG is in records and BEHIND is in time. Both are unknown while the source does not respond, and TIME "
           "LEFT also while the lag does not shrink. Problems, differences in access, and what is not copied go to "
           "stderr. The command exits "
           "with 10 if a link has a problem.",
       .positionals = {{.name = "LINK", .help = "the link (default: all)", .required = false}},
       .flags = withBrokerFlags(
           withTableFlags({{.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "show only this topic"},
                           {.name = "partitions", .help = "show each partition"},
                           {.name = "groups", .help = "show which groups have moved"}})),
       .examples = {{"mq link status", "show all linked topics"},
                    {"mq link status old --groups", "show what a group waits for"}},
       .run = withRouteResponses<runLinkStatus>},
  };
}

}  // namespace mq::cli
