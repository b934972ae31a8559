#include "cli/admin/group_restore.h"

#include "base/wording.h"
#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/client/failover.h"
#include "cli/commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

[[noreturn]] void failRestore(const Failure& failure) {
  if (isUnknownRoute(failure.error))
    fail(exitFailed, "a broker is too old for this command; run it from that release until all brokers are upgraded");
  if (failure.error == Error::resourceNotFound) fail(exitNotFound, "{}; see: mq help cluster events", failure.message);
  failRoute(failure);
}

// An attempt that is repeated may have been applied. A later refusal then proves nothing, and `seen` even causes one.
OutputJson callRestore(Client& client, const OutputJson& request) {
  bool wasSent = false, isRepeated = false;
  try {
    return retryDuringFailover(client, [&] {
      isRepeated = std::exchange(wasSent, true);
      Result<OutputJson> result = tryRoute(client, "groups.restore", request);
      const Error error = result.errorCode();
      if (isCausedByFailover(error) || error == Error::notCoordinator)
        throw TransientError{{exitFailed, describeError(error, result.failure().message)}};
      if (!result) failRestore(result.failure());
      return std::move(*result);
    });
  } catch (const CommandError& error) {
    if (!isRepeated || request.at("dry_run").get<bool>()) throw;
    fail(exitFailed, "the outcome is unknown: an attempt may have restored the offsets, and {}",
         error.exitCode == exitConflict ? "the group has changed since" : "the next one failed: " + error.message);
  }
}

void printRestoredOffsets(const Arguments& arguments, const OutputJson& result) {
  const auto offsetIn = [](const OutputJson& move, const char* name) {
    return numberCell(move.at(name).is_null() ? -1 : move.at(name).get<int64_t>());
  };
  Table table({"TOPIC", "PARTITION", "FROM", "TO"}, {false, true, true, true});
  for (const OutputJson& move : result.at("offsets"))
    table.row({textIn(move, "topic"), textIn(move, "partition"), offsetIn(move, "from"), offsetIn(move, "to")});
  printTable(table, arguments);
}

int runRestoreOffsets(const Arguments& arguments) {
  const std::string name = arguments.positionals().front();
  const std::optional<int64_t> timeMs = arguments.number("event", 0, INT64_MAX);
  if (!timeMs) fail(exitUsage, "--event is required; see: mq help group restore");
  if (name.empty() || name.size() > kStringBytesMax) fail(exitUsage, "GROUP must have 1 to {} bytes", kStringBytesMax);
  RouteClient groups(arguments, "groups", "keeps no former offsets: it is Apache Kafka or another kind of broker");
  const bool isDryRun = arguments.has("dry-run"), asks = !isDryRun && canAsk() && !arguments.has("yes");
  OutputJson request = {{"group", name}, {"event_ms", *timeMs}, {"dry_run", isDryRun || asks}};
  OutputJson result = callRestore(groups.client(), request);
  std::set<std::string> warned;
  printNewWarnings(result, warned);
  const auto isPartlyDenied = [&] { return result.at("kept_offsets").get<uint64_t>() > 0; };
  const bool isEmpty = result.at("offsets").empty();
  if (isEmpty && !isPartlyDenied()) fail(exitNothing, "no offset is left to restore");
  printRestoredOffsets(arguments, result);
  if (isDryRun) printNote("nothing was changed (--dry-run)");
  if (asks && !isEmpty) {
    if (result.at("has_members").get<bool>()) fail(exitConflict, "nothing was changed");
    confirm(arguments, fmt::format("restore {} of group {} as shown?", counted(result.at("offsets").size(), "offset"),
                                   quoteShort(name)));
    request["seen"] = result.at("seen");
    request["dry_run"] = false;
    result = callRestore(groups.client(), request);
    printNewWarnings(result, warned);
  }
  if (!isDryRun && isPartlyDenied()) return exitDenied;
  return result.at("omitted_topics").get<uint64_t>() > 0 ? exitFailed : exitDone;
}

}  // namespace

Command groupRestoreCommand() {
  return {.path = "group restore",
          .summary = "Take back a reset or a deletion of a group's offsets",
          .details =
              "Each partition that the event changed gets its former offset, leader epoch and metadata. An offset that "
              "the event added is deleted, and a topic that was deleted since is left out. 'mq cluster events --group "
              "GROUP' shows the events, each with this "
              "command.\n\nThe group must have no active members. On a terminal, the command shows its effect and asks "
              "first. Elsewhere it does not ask.",
          .positionals = {{.name = "GROUP", .help = "the group id"}},
          .flags = withBrokerFlags(withTableFlags(
              {{.name = "event", .value = "MS", .help = "the time of the event, in milliseconds"}, kYes, kDryRun})),
          .run = withRouteResponses<runRestoreOffsets>};
}

}  // namespace mq::cli
