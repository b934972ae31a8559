// `mq tier status|list|verify|gc|claim|discard|recall`.
#include <algorithm>
#include <set>
#include <thread>

#include "admin/plans/recall.h"
#include "cli/admin/tier_client.h"
#include "cli/client/config_admin.h"
#include "cli/client/confirmation.h"
#include "cli/client/failover.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

using TierPartition = wire::TierResponse::TierPartition;

constexpr std::chrono::milliseconds kRecallPollInterval{250};

// Every broker lists the tiered partitions, and adds the details of those that it leads. `topic`: empty for all.
std::vector<TierPartition> tieredPartitions(Client& client, const std::string& topic) {
  const wire::TierRequest request{.action = std::to_underlying(tier::Action::status), .topic = topic};
  const auto askBroker = [&](int32_t broker) {
    requireTierSupport(client, broker);
    wire::TierResponse response = client.call(request, broker);
    failOnError("cannot describe tiered storage", response.errorCode, response.errorMessage);
    return std::move(response.partitions);
  };
  std::map<TopicPartition, TierPartition> rows;
  std::set<int32_t> leaders;
  for (TierPartition& row : askBroker(Client::kAnyBroker)) {
    if (row.leader >= 0 && row.end < 0) leaders.insert(row.leader);
    rows[{row.topic, row.partition}] = row;
  }
  client.forEach(leaders, [&](int32_t leader) {
    try {
      for (TierPartition& row : askBroker(leader)) {
        if (row.end >= 0) rows[{row.topic, row.partition}] = row;
      }
    } catch (const CommandError& error) {
      for (auto& [name, row] : rows) {
        if (row.leader == leader) row.problem = error.message;
      }
    }
  });
  std::vector<TierPartition> all;
  all.reserve(rows.size());
  for (auto& [name, row] : rows) all.push_back(std::move(row));
  return all;
}

[[noreturn]] void failNotTiered(const Client& client, const std::string& topic) {
  fail(exitNotFound, "topic {} is not tiered; to tier it: {}", quoteShort(topic),
       client.suggest(fmt::format("config set -t {} remote.storage.enable=true", topic)));
}

// The tiered partitions that the positionals select; all of them if there is none.
std::vector<TierPartition> selectedTiers(Client& client, const Arguments& arguments) {
  if (arguments.positionals().empty()) return tieredPartitions(client, "");
  std::map<std::string, std::vector<TierPartition>> topics;
  const auto partitions = partitionsOf(client, arguments.positionals());
  for (const TopicPartition& at : partitions) topics.try_emplace(at.topic);
  client.forEach(topics, [&](auto& topic) { topic.second = tieredPartitions(client, topic.first); });
  std::vector<TierPartition> selected;
  for (const TopicPartition& at : partitions) {
    const std::vector<TierPartition>& rows = topics[at.topic];
    if (rows.empty()) failNotTiered(client, at.topic);
    const auto row = std::ranges::find(rows, at.partition, &TierPartition::partition);
    if (row == rows.end()) fail(exitNotFound, "topic {} has no partition {}", quoteShort(at.topic), at.partition);
    selected.push_back(*row);
  }
  return selected;
}

int runTierStatus(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const std::vector<TierPartition> rows = selectedTiers(client, arguments);
  std::vector<std::string> head = {"TOPIC", "PARTITION",    "LEADER",      "START",     "TIERED END", "LOCAL START",
                                   "END",   "TIERED BYTES", "LOCAL BYTES", "LAG BYTES", "STATE"};
  if (!isForPeople(arguments)) head.emplace_back("PROBLEM");
  Table table(head, {false, true, true, true, true, true, true, true, true, true});
  for (const TierPartition& row : rows) {
    table.row({row.topic, std::to_string(row.partition), numberCell(row.leader), numberCell(row.start),
               numberCell(row.tieredEnd), numberCell(row.localStart), numberCell(row.end),
               bytesCell(arguments, row.tieredBytes), bytesCell(arguments, row.localBytes),
               bytesCell(arguments, row.lagBytes), row.state, row.problem});
  }
  if (rows.empty() && isForPeople(arguments)) {
    complain("no topic is tiered; see: mq help tiering");
    return exitDone;
  }
  printTable(table, arguments);
  std::set<std::string_view> told;
  for (const TierPartition& row : rows) {
    if (isForPeople(arguments) && !row.problem.empty() && told.insert(row.topic).second) {
      printNote("{}-{}: {}", row.topic, row.partition, row.problem);
    }
  }
  return exitDone;
}

int runTierList(const Arguments& arguments) {
  TierClient tiers(arguments);
  Table table({"TOPIC", "PARTITION", "START", "END", "BYTES", "MAX TIME", "KEY"}, {false, true, true, true, true});
  StepProgress progress;
  const std::vector<TierPartition> rows = selectedTiers(tiers.client(), arguments);
  std::map<size_t, wire::TierResponse> listings;
  const auto showProgress = [&] {
    progress.show(fmt::format("listed {} of {}", listings.size(), counted(rows.size(), "partition")));
  };
  showProgress();
  tiers.inspect(tier::Action::list, rows, "list", [&](size_t index, wire::TierResponse listed) {
    listings[index] = std::move(listed);
    showProgress();
  });
  for (const auto& [index, listed] : listings) {
    const TierPartition& row = rows[index];
    for (const auto& object : listed.objects) {
      table.row({row.topic, std::to_string(row.partition), numberCell(object.firstOffset), numberCell(object.endOffset),
                 bytesCell(arguments, object.bytes), isoTime(object.maxTimestamp), object.key});
    }
  }
  progress.clear();
  return printTable(table, arguments);
}

int runTierVerify(const Arguments& arguments) {
  TierClient tiers(arguments);
  const std::vector<TierPartition> rows = selectedTiers(tiers.client(), arguments);
  uint64_t total = 0, done = 0;
  for (const TierPartition& row : rows) total += static_cast<uint64_t>(row.tieredBytes);
  std::vector<std::string> head = {"TOPIC", "PARTITION", "OBJECTS", "BYTES", "MISSING", "DAMAGED"};
  Table table(head, {false, true, true, true, true, true});
  StepProgress progress;
  struct Totals {
    int64_t objects = 0, bytes = 0, missing = 0, damaged = 0;
    std::string lastKey;  // a large object takes several requests
  };
  std::vector<Totals> totals(rows.size());
  bool isIntact = true;
  const auto showProgress = [&] {
    progress.show(fmt::format("verified {} of {}", humanBytes(done), humanBytes(total)));
  };
  showProgress();
  tiers.inspect(tier::Action::verify, rows, "verify", [&](size_t index, const wire::TierResponse& step) {
    Totals& sum = totals[index];
    for (const auto& object : step.objects) {
      sum.objects += std::exchange(sum.lastKey, object.key) != object.key ? 1 : 0;
      sum.bytes += object.bytes;
      done += static_cast<uint64_t>(object.bytes);
      if (object.state == tier::kObjectOk) continue;
      ++(object.state == tier::kObjectMissing ? sum.missing : sum.damaged);
      isIntact = false;
      progress.clear();
      printNote("{}-{}, offsets {} to {}: {}", rows[index].topic, rows[index].partition, object.firstOffset,
                object.endOffset - 1, object.problem);
    }
    showProgress();
  });
  for (size_t i = 0; i < rows.size(); ++i) {
    table.row({rows[i].topic, std::to_string(rows[i].partition), std::to_string(totals[i].objects),
               bytesCell(arguments, totals[i].bytes), std::to_string(totals[i].missing),
               std::to_string(totals[i].damaged)});
  }
  progress.clear();
  printTable(table, arguments);
  return isIntact ? exitDone : exitUnhealthy;
}

// The broker lists the store again when it deletes.
void refuseNewGarbage(TierClient& tiers, const wire::TierResponse& shown) {
  std::set<std::string_view> keys;
  for (const auto& object : shown.objects) keys.insert(object.key);
  const auto now = tiers.require(tier::Action::collectGarbage, {.validateOnly = true}, "cannot look for garbage");
  if (!std::ranges::all_of(now.objects, [&](const auto& object) { return keys.contains(object.key); }))
    failChanged("the garbage in the store");
}

int runTierGc(const Arguments& arguments) {
  constexpr int64_t kDeletionsPerListing = 50'000;
  TierClient tiers(arguments);
  StepProgress progress;
  progress.show("listing the store");
  const auto found = tiers.require(tier::Action::collectGarbage, {.validateOnly = true}, "cannot look for garbage");
  progress.clear();
  for (const std::string& note : found.notes) complain(note);
  const auto bytesOf = [](const auto& objects) {
    uint64_t sum = 0;
    for (const auto& object : objects) sum += static_cast<uint64_t>(object.bytes);
    return humanBytes(sum);
  };
  std::vector<wire::TierResponse::TierObject> objects;
  if (found.objects.empty()) {
    printNote("{} has no garbage of this cluster", found.url);
  } else if (arguments.has("dry-run")) {
    objects = found.objects;
    printNote("would delete {} ({}); nothing was changed (--dry-run)", counted(objects.size(), "object"),
              bytesOf(objects));
  } else {
    confirm(arguments, fmt::format("delete {} ({}) from {} that no partition uses?",
                                   counted(found.objects.size(), "object"), bytesOf(found.objects), found.url));
    if (!arguments.has("yes")) refuseNewGarbage(tiers, found);
    while (objects.size() < found.objects.size()) {
      progress.show(fmt::format("deleted {} of {}", objects.size(), counted(found.objects.size(), "object")));
      const auto step =
          tiers.require(tier::Action::collectGarbage, {.offset = kDeletionsPerListing}, "cannot delete the garbage");
      if (step.objects.empty()) break;
      objects.insert(objects.end(), step.objects.begin(), step.objects.end());
    }
    progress.clear();
    printNote("deleted {} ({})", counted(objects.size(), "object"), bytesOf(objects));
  }
  Table table({"KEY", "BYTES", "REASON"}, {false, true});
  for (const auto& object : objects) table.row({object.key, bytesCell(arguments, object.bytes), object.state});
  return objects.empty() && isForPeople(arguments) ? exitDone : printTable(table, arguments);
}

int runTierClaim(const Arguments& arguments) {
  TierClient tiers(arguments);
  const auto examine = [&] {
    return tiers.require(tier::Action::claim, {.validateOnly = true}, "cannot examine the store");
  };
  const auto found = examine();
  if (found.notes.empty()) return printLine(fmt::format("this cluster already owns its objects in {}", found.url));
  for (const std::string& note : found.notes) complain(note);
  if (arguments.has("dry-run")) return printLine(fmt::format("would claim {} (--dry-run)", found.url));
  confirm(arguments, fmt::format("let this cluster delete objects in {} that another cluster may need?", found.url));
  if (!arguments.has("yes") && examine().notes != found.notes) failChanged("the claims on the store");
  tiers.require(tier::Action::claim, {}, "cannot claim the store");
  return printLine(fmt::format("claimed {}", found.url));
}

int runTierDiscard(const Arguments& arguments) {
  TierClient tiers(arguments);
  std::vector<TierPartition> stopped = selectedTiers(tiers.client(), arguments);
  if (std::ranges::none_of(stopped, [](const TierPartition& row) { return row.state == "failing" || row.end < 0; }))
    return printLine("no partition is stopped, so there is nothing to discard");
  std::erase_if(stopped, [&](const TierPartition& row) {
    if (row.state != "failing") return true;
    const wire::TierResponse response = tiers.send(
        tier::Action::discard, {.topic = row.topic, .partition = row.partition, .validateOnly = true}, row.leader);
    if (response.errorCode == Error::policyViolation) return true;
    failOnError(fmt::format("cannot discard the uploads of {}-{}", row.topic, row.partition), response.errorCode,
                response.errorMessage);
    return false;
  });
  if (stopped.empty()) {
    fail(exitFailed,
         "no leader reports uploads that cannot be taken back. Claim the store first; see: mq help tiering");
  }
  for (const TierPartition& row : stopped) complain(fmt::format("{}-{}: {}", row.topic, row.partition, row.problem));
  const std::string what = fmt::format("the lost uploads of {}", counted(stopped.size(), "partition"));
  if (arguments.has("dry-run")) return printLine(fmt::format("would delete {} (--dry-run)", what));
  confirm(arguments, fmt::format("delete {}, which may be the only copy of their records?", what));
  for (const TierPartition& row : stopped) {
    const wire::TierResponse response =
        tiers.send(tier::Action::discard, {.topic = row.topic, .partition = row.partition}, row.leader);
    failOnError(fmt::format("cannot discard the uploads of {}-{}", row.topic, row.partition), response.errorCode,
                response.errorMessage);
  }
  return printLine(fmt::format("deleted {}", what));
}

int runTierRecall(const Arguments& arguments) {
  const auto began = std::chrono::steady_clock::now();
  const std::optional<std::chrono::milliseconds> wait = secondsFlag(arguments, "wait");
  const std::string topic = checkedTopicName(arguments.positionals()[0]);
  Client client(clientOptions(arguments));
  partitionsOf(client, arguments.positionals());  // fails if there is no such topic
  const auto nextStep = [&] { return admin::planRecall(tieredPartitions(client, topic)); };
  admin::Recall plan = retryDuringFailover(client, nextStep);
  if (plan.settings.empty())
    return printLine(fmt::format("topic {} is not tiered; all of its records are on the brokers", topic));
  const uint64_t bytes = plan.tieredBytes;
  if (arguments.has("dry-run")) {
    return printLine(
        fmt::format("would copy up to {} of topic {} to each set of replicas (--dry-run)", humanBytes(bytes), topic));
  }
  StepProgress progress;
  for (SettingChanges applied;; plan = retryDuringFailover(client, nextStep)) {
    SettingChanges changes;
    for (const auto& [key, value] : plan.settings) changes.push_back({key, value});
    if (std::exchange(applied, changes) != changes) changeSettings(client, {kTopicResource, topic}, changes, false);
    if (plan.progress.empty()) break;
    progress.show(plan.progress);
    if (wait && std::chrono::steady_clock::now() - began >= *wait)
      fail(exitNothing, "{}. The brokers continue; to finish, run: {}", plan.progress,
           client.suggest("tier recall " + topic));
    std::this_thread::sleep_for(kRecallPollInterval);
  }
  progress.clear();
  return printLine(fmt::format("recalled {} of topic {}; it is no longer tiered", humanBytes(bytes), topic));
}

}  // namespace

std::vector<Command> tierCommands() {
  const Positional topics = {.name = "TOPIC",
                             .help = "TOPIC, or TOPIC:0,3 for some of its partitions (default: all tiered topics)",
                             .required = false,
                             .repeats = true};
  return {
      {.path = "tier",
       .summary = "Inspect tiered storage, and restore from it",
       .details = "The brokers access the store, so these commands need none of its credentials. See: mq help tiering"},
      {.path = "tier status",
       .summary = "Show which records are in the store and which are local",
       .details = "The store has the offsets from START to before TIERED END. The leader's disk has those from LOCAL "
                  "START to before END. LAG BYTES are sealed segments that wait for their upload. Even without a "
                  "lag, the records from TIERED END on are only on the brokers. The command works while the store is "
                  "unreachable, and shows why uploads or reads fail.",
       .positionals = {topics},
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq tier status", "show all tiered partitions"}},
       .run = runTierStatus},
      {.path = "tier list",
       .summary = "List the objects that hold a topic's records",
       .details = "An object has the offsets from START to before END. Keys are relative to remote.log.storage.url.",
       .positionals = {topics},
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq tier list orders:0", "list the objects of partition 0"}},
       .run = runTierList,
       .aliases = "ls"},
      {.path = "tier verify",
       .summary = "Download a topic's objects and check them",
       .details = "A broker reads every object and compares its checksums and offsets with the manifest. The download "
                  "counts against remote.log.manager.fetch.max.bytes.per.second. Each missing or damaged object is "
                  "named on stderr, and the exit code is then 10. Put such an object back from a backup or an earlier "
                  "version, or give up the records up to its end with mq topic trim.",
       .positionals = {topics},
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq tier verify orders", "check all tiered records of a topic"}},
       .run = runTierVerify},
      {.path = "tier gc",
       .summary = "Delete objects that no partition uses",
       .details =
           "Leaders delete their garbage by themselves. This command also finds what they cannot, such as an "
           "upload that arrived after its topic was deleted. It is safe while the cluster runs. Objects of other "
           "clusters, of unknown topics and of other programs are only reported.",
       .flags = withBrokerFlags(withTableFlags({kYes, kDryRun})),
       .examples = {{"mq tier gc --dry-run", "list the garbage"}},
       .run = runTierGc},
      {.path = "tier claim",
       .summary = "Make this cluster the only owner of its objects",
       .details = "Brokers delete nothing in the store after a copy of the cluster has used it, or while two clusters "
                  "need the same adopted objects. Run this command on the cluster that stays, once the other one is "
                  "gone for good. It also accepts a new, empty store in place of a lost one. After a rollback of the "
                  "metadata, it lets the partitions take back the uploads that were lost. The command itself "
                  "deletes no records, but retention and deletions resume within seconds.",
       .flags = withBrokerFlags({kYes, kDryRun}),
       .examples = {{"mq tier claim --dry-run", "show which clusters would be overruled"}},
       .run = runTierClaim},
      {.path = "tier discard",
       .summary = "Delete the uploads that a rollback has lost",
       .details =
           "After a rollback of the metadata and a claim of the store, a partition stays stopped if the store has "
           "uploads that it cannot take back. This command deletes them, and the partition uploads again. "
           "To keep their records, first restore the topic into another cluster and recall it there.",
       .positionals = {{.name = "TOPIC", .help = "a tiered topic, or TOPIC:PARTITION"}},
       .flags = withBrokerFlags({kYes, kDryRun}),
       .examples = {{"mq tier discard orders --dry-run", "show the stopped partitions and the reasons"}},
       .run = runTierDiscard},
      {.path = "tier recall",
       .summary = "Copy a topic's records back to the brokers and stop tiering it",
       .details =
           "Every replica downloads the tiered records, so all must be running and have the disk space. Then the "
           "objects are deleted, and the command sets remote.storage.enable=false. Clients are not interrupted. "
           "If the command is stopped, the brokers continue; run it again to finish.",
       .positionals = {{.name = "TOPIC", .help = "a tiered topic"}},
       .flags = withBrokerFlags(
           {{.name = "wait", .value = "DURATION", .help = "exit with 3 after this time (default: wait until done)"},
            kDryRun}),
       .examples = {{"mq tier recall orders", "make a topic local again"}},
       .run = runTierRecall},
      tierRestoreCommand(),
  };
}

}  // namespace mq::cli
