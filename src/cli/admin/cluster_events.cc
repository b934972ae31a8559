// `mq cluster events`: what has happened to the cluster, put together from what each broker has recorded.
#include <ranges>
#include <set>

#include "cli/admin/next_command.h"
#include "cli/admin/route_client.h"
#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "monitor/history/event_kinds.h"

namespace mq::cli {
namespace {

// Rebalances would hide the rest, and have their own command.
std::vector<std::string> eventKindsWith(const std::string& word) {
  std::vector<std::string> kinds;
  for (const auto part : std::views::split(monitor::kListedEventKinds, '|')) {
    const std::string kind(part.begin(), part.end());
    if (kind.contains(word) && kind != "group-rebalanced" && kind != "group-member-left") kinds.push_back(kind);
  }
  return kinds;
}

// Oldest first.
std::vector<OutputJson> recordedEvents(Client& client, const Arguments& arguments, size_t last) {
  const std::string word = arguments.text("kind", "");
  const std::vector<std::string> kinds = eventKindsWith(word);
  OutputJson query = {{"kind", kinds}, {"limit", std::clamp<size_t>(last, 100, 1000)}};
  if (const auto topic = arguments.text("topic")) query["topic"] = *topic;
  if (const auto group = arguments.text("group")) query["subject"] = "group:" + *group;
  std::vector<OutputJson> items;
  std::set<int32_t> missing;
  for (bool hasMore = !kinds.empty(); hasMore && items.size() < last;) {
    Result<OutputJson> page = tryRoute(client, "monitoring.events", query);
    if (page.errorCode() == Error::unsupportedVersion)
      fail(exitFailed, "{} records no events: it is Apache Kafka or another kind of broker", client.where());
    if (!page) failOnError("cannot list events", page.errorCode(), page.failure().message);
    for (OutputJson& item : page->at("items"))
      if (!arguments.has("changes") || !item.at("changes").empty()) items.push_back(std::move(item));
    for (const OutputJson& broker : page->at("unavailable_brokers")) missing.insert(broker.get<int32_t>());
    query["after"] = page->at("next");
    hasMore = !query["after"].is_null();
  }
  for (const int32_t broker : missing)
    printNote("broker {} did not answer; events that only it has are missing", broker);
  std::ranges::reverse(items);
  return items;
}

std::string jsonLineOfEvent(const OutputJson& event, const std::string& undo) {
  return jsonLine({{"time", isoTime(event.at("time_ms").get<int64_t>())},
                   {"entry", event.at("entry")},
                   {"event", event.at("kind")},
                   {"what", event.at("summary")},
                   {"by", event.at("principal")},
                   {"address", event.at("address")},
                   {"changes", event.at("changes")},
                   {"undo", undo.empty() ? OutputJson() : OutputJson(undo)},
                   {"undoNote", event.at("undo_note")}});
}

int runEvents(const Arguments& arguments) {
  const size_t last = rowLimit(arguments, "last", 100);
  const ClientOptions options = clientOptions(arguments);
  Client client(options);
  std::vector<OutputJson> events = recordedEvents(client, arguments, last);
  if (events.empty()) fail(exitNothing, "the brokers have recorded no matching event");
  if (events.size() > last) events.erase(events.begin(), events.end() - static_cast<ptrdiff_t>(last));
  const bool isText = arguments.text("format", "text") == "text";
  // In text, the last column is the wide one, and an undo has a line of its own.
  Table table(isText ? std::vector<std::string>{"TIME", "ENTRY", "EVENT", "WHAT"}
                     : std::vector<std::string>{"TIME", "ENTRY", "EVENT", "WHAT", "BY", "UNDO"},
              {false, true});
  for (const OutputJson& event : events) {
    const std::string by = textIn(event, "principal", ""), note = textIn(event, "undo_note", "");
    const std::string undo = withConnectionFlags(textIn(event, "undo", ""), options.flags());
    const std::string what = textIn(event, "summary") + (isText && !by.empty() ? fmt::format(" (by {})", by) : "");
    table.row(
        {isoTime(event.at("time_ms").get<int64_t>()), textIn(event, "entry"), textIn(event, "kind"), what, by, undo},
        jsonLineOfEvent(event, undo));
    if (!isText || arguments.has("no-headers")) continue;
    if (!undo.empty()) table.row({"", "", "", "undo: " + undo});
    if (!note.empty()) table.row({"", "", "", (undo.empty() ? "no undo: " : "note: ") + note});
  }
  return printTable(table, arguments);
}

}  // namespace

Command eventsCommand() {
  return {.path = "cluster events",
          .summary = "Show what has happened, who changed what, and how to take it back",
          .details =
              "Events with the same ENTRY belong to one controller decision, and the first of them is the cause. An "
              "administrative change also has its principal, its former and new values, and the command that takes it "
              "back. It is shown only to a user who may describe its subject. -J prints all of its values.\n\nEach "
              "broker keeps its recent events across restarts, and the command merges them.",
          .flags = withBrokerFlags(withTableFlags(
              {{.name = "last",
                .shortNames = "n",
                .value = "N",
                .help = "show the newest N events (default: 100 as text, all in other formats)"},
               {.name = "kind",
                .value = "WORD",
                .help = "show only events whose name contains WORD: broker, leader, isr, unclean, ..."},
               {.name = "changes", .help = "show only administrative changes"},
               {.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "show only the events of this topic"},
               {.name = "group", .shortNames = "g", .value = "GROUP", .help = "show only the changes of this group"}})),
          .examples = {{"mq cluster events -n 20", "show the last twenty events"},
                       {"mq cluster events --changes -t orders", "show who changed a topic"}},
          .run = withRouteResponses<runEvents>};
}

}  // namespace mq::cli
