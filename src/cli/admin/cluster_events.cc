// `mq cluster events`: what has happened to the cluster, put together from what each broker has recorded.
#include <map>

#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_cluster_response.h"

namespace mq::cli {
namespace {

using Event = wire::DescribeClusterResponse::Event;
using Entries = std::map<int64_t, std::vector<Event>>;  // of the metadata log, by offset

Entries seenBy(Client& client, int32_t broker) try {
  Entries entries;
  auto answer = client.call(wire::DescribeClusterRequest{.includeEvents = true}, broker);
  failOnError("cannot list events", answer.errorCode, answer.errorMessage);
  for (Event& event : answer.events) entries[event.offset].push_back(std::move(event));
  return entries;
} catch (const CommandError& error) {
  if (error.exitCode == exitDenied) throw;
  complain(fmt::format("the events of broker {} are missing: {}", broker, error.message));
  return {};
}

int runEvents(const Arguments& arguments) {
  const size_t last = rowLimit(arguments, "last", 100);
  const std::string kind = arguments.text("kind", "");
  Client client(clientOptions(arguments));
  Entries all;
  for (const auto brokers = client.brokers().brokers; const auto& broker : brokers) {
    for (auto& [offset, events] : seenBy(client, broker.nodeId)) {
      auto& known = all[offset];
      // A broker that was cut off has heard of it late.
      if (known.empty() || (events.size() >= known.size() && events[0].timeMs < known[0].timeMs))
        known = std::move(events);
    }
  }
  std::vector<Event> events;
  for (const auto& [offset, ofEntry] : all)
    for (const Event& event : ofEntry)
      if (event.kind.contains(kind)) events.push_back(event);
  if (events.empty()) fail(exitNothing, "the brokers have recorded no matching event");
  if (events.size() > last) events.erase(events.begin(), events.end() - static_cast<ptrdiff_t>(last));
  Table table({"TIME", "ENTRY", "EVENT", "WHAT"}, {false, true, false, false});
  for (const Event& event : events)
    table.row({isoTime(event.timeMs), std::to_string(event.offset), event.kind, event.text});
  return printTable(table, arguments);
}

}  // namespace

Command eventsCommand() {
  return {.path = "cluster events",
          .summary = "Show recent changes to brokers, leaders, replicas and topics",
          .details =
              "Events with the same ENTRY belong to one controller decision, and the first of them is the cause. Each "
              "broker keeps its recent events across restarts. The command merges the last 2,000 of each broker.",
          .flags = withBrokerFlags(withTableFlags(
              {{.name = "last",
                .shortNames = "n",
                .value = "N",
                .help = "show the newest N events (default: 100 as text, all in other formats)"},
               {.name = "kind",
                .value = "WORD",
                .help = "show only events whose name contains WORD: broker, leader, isr, unclean, ..."}})),
          .examples = {{"mq cluster events -n 20", "show the last twenty events"}},
          .run = runEvents};
}

}  // namespace mq::cli
