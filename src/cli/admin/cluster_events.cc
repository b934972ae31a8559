// `mq cluster events`: what has happened to the cluster, put together from what each broker has seen since its start.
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
  for (Event& event : answer.events) entries[event.offset].push_back(std::move(event));
  return entries;
} catch (const CommandError& error) {
  complain(fmt::format("without what broker {} has seen: {}", broker, error.message));
  return {};
}

int runEvents(const Arguments& arguments) {
  const int64_t last = arguments.number("last", 1, INT32_MAX).value_or(100);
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
  if (events.empty()) fail(exitNothing, "no broker has seen such an event since its start");
  if (std::ssize(events) > last) events.erase(events.begin(), events.end() - last);
  Table table({"TIME", "ENTRY", "EVENT", "WHAT"}, {false, true, false, false});
  for (const Event& event : events)
    table.row({isoTime(event.timeMs), std::to_string(event.offset), event.kind, event.text});
  return printTable(table, arguments);
}

}  // namespace

Command eventsCommand() {
  return {.path = "cluster events",
          .summary = "Show what has happened to brokers, leaders, replicas and topics, and why",
          .details =
              "Events with the same ENTRY were one decision of the controller, and the first of them is its cause. "
              "Each broker remembers the last 2,000 since its start; all brokers are asked.",
          .flags = withBrokerFlags(withTableFlags(
              {{.name = "last", .shortNames = "n", .value = "N", .help = "so many of the newest (default 100)"},
               {.name = "kind",
                .value = "WORD",
                .help = "only events with this in their name: broker, leader, isr, unclean, ..."}})),
          .examples = {{"mq cluster events -n 20", "the last twenty"}},
          .run = runEvents};
}

}  // namespace mq::cli
