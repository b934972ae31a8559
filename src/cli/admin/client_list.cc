// `mq client list`. Kafka has no request for it, so mq's Explain request carries the pages of the route clients.list.
#include <set>

#include "cli/client/failover.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

OutputJson pageOfClients(Client& client, const std::string& after) {
  using Request = wire::ExplainRequest;
  if (client.versionOf<Request>() < 0)
    fail(exitFailed, "{} cannot list clients: it is another kind of broker", client.where());
  const wire::ExplainResponse response = callDuringFailover(client, Request{.subject = "clients", .name = after});
  failOnError("cannot list the clients", response.errorCode, response.errorMessage);
  return formats::parseOrThrow<OutputJson>(asText(response.json.view()));
}

int runClientList(const Arguments& arguments) try {
  Client client(clientOptions(arguments));
  Table table({"CLIENT ID", "PRINCIPAL", "CONNECTIONS", "SINCE", "HOSTS", "SOFTWARE"}, {false, false, true});
  const auto list = [](const std::vector<std::string>& items) { return fmt::format("{}", fmt::join(items, ",")); };
  std::set<int32_t> silent;
  for (OutputJson after = ""; !after.is_null();) {
    const OutputJson page = pageOfClients(client, after);
    for (const OutputJson& item : page.at("items"))
      table.row({item.at("client_id"), item.at("principal"), item.at("connections").dump(),
                 isoTime(item.at("connected_ms")), list(item.at("hosts")), list(item.at("software"))},
                jsonLine(item));
    silent.merge(page.at("unavailable_brokers").get<std::set<int32_t>>());
    after = page.at("next");
  }
  for (const int32_t broker : silent) printNote("broker {} did not respond, so its clients are missing", broker);
  return printTable(table, arguments);
} catch (const OutputJson::exception& error) {
  fail(exitFailed, "the broker's list of clients is not valid: {}", quoteShort(error.what(), 200));
}

}  // namespace

std::vector<Command> clientCommands() {
  return {
      {.path = "client", .summary = "Inspect the connected clients"},
      {.path = "client list",
       .summary = "List the clients that are connected to the brokers",
       .details = "Without Describe on the cluster, the list has only the user's own clients. Apache Kafka cannot list "
                  "its clients.",
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq client list", "show each client id with its user, addresses and library"}},
       .run = runClientList,
       .aliases = "ls"},
  };
}

}  // namespace mq::cli
