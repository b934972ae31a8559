#include "cli/admin/share_locks.h"

#include "base/wording.h"
#include "cli/client/admin.h"
#include "cli/client/failover.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::cli {
namespace {

OutputJson askForLocks(Client& client, const std::string& group) {
  using Request = wire::ExplainRequest;
  if (client.versionOf<Request>() < 0)
    fail(exitFailed, "{} cannot list locks: it is another kind of broker", client.where());
  const wire::ExplainResponse response = callDuringFailover(client, Request{.subject = "locks", .name = group});
  failOnError("cannot list the locks", response.errorCode, response.errorMessage);
  return formats::parseOrThrow<OutputJson>(asText(response.json.view()));
}

int runShareLocks(const Arguments& arguments) try {
  const std::string group = arguments.positionals().at(0);
  if (group.empty() || group.size() > kStringBytesMax) fail(exitUsage, "invalid group {}", quoteShort(group));
  Client client(clientOptions(arguments));
  const OutputJson answer = askForLocks(client, group);
  Table table(
      {"TOPIC", "PARTITION", "FIRST", "LAST", "STATE", "ATTEMPT", "HELD", "DUE IN", "MEMBER", "CLIENT ID", "HOST"},
      {false, true, true, true, false, true, true, true});
  for (const OutputJson& lock : answer.at("locks")) {
    const auto ifHeld = [&](const std::string& cell) { return lock.at("state") == "acquired" ? cell : "-"; };
    table.row(
        {lock.at("topic"), lock.at("partition").dump(), lock.at("first_offset").dump(), lock.at("last_offset").dump(),
         lock.at("state"), lock.at("delivery_count").dump(), ifHeld(humanDuration(lock.at("held_ms").get<uint64_t>())),
         lock.at("due_ms").is_null() ? "-" : humanDuration(lock.at("due_ms").get<uint64_t>()),
         ifHeld(lock.at("member")), ifHeld(lock.at("client_id")), ifHeld(lock.at("host"))},
        jsonLine(lock));
  }
  if (const auto omitted = answer.at("omitted").get<uint64_t>(); omitted > 0)
    printNote("the list leaves out {}", counted(omitted, "newer range"));
  for (const OutputJson& broker : answer.at("unavailable_brokers"))
    printNote("broker {} did not respond, so its locks are missing", broker.dump());
  return printTable(table, arguments);
} catch (const OutputJson::exception& error) {
  fail(exitFailed, "the broker's list of locks is not valid: {}", quoteShort(error.what(), 200));
}

}  // namespace

Command shareLocksCommand() {
  return {.path = "share locks",
          .summary = "Show which member of a share group holds which records",
          .details =
              "Each row is a range of records that were delivered and are not finished. The oldest 1,000 are "
              "shown. A member holds an acquired record. An available one waits for its next attempt, and an "
              "archiving one for its dead letter. DUE IN is the time until the lock or the back-off ends.\n\n"
              "A partition that no member reads may be left out. Apache Kafka cannot list its locks.",
          .positionals = {{.name = "GROUP", .help = "the share group"}},
          .flags = withBrokerFlags(withTableFlags({})),
          .run = runShareLocks};
}

}  // namespace mq::cli
