// `mq topic create|list|describe|alter|delete|offsets|partitions`.
#include <algorithm>

#include "cli/admin/topic_restore.h"
#include "cli/client/admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/failover.h"
#include "cli/client/guard.h"
#include "cli/client/known_offsets.h"
#include "cli/client/offset_range.h"
#include "cli/client/partition_sizes.h"
#include "cli/client/topic_deletion.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/link/link_client.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"
#include "config/setting.h"
#include "wire/create_partitions_request.h"
#include "wire/create_partitions_response.h"

namespace mq::cli {
namespace {

std::string joined(const std::vector<int32_t>& numbers) { return fmt::format("{}", fmt::join(numbers, ",")); }

int runCreate(const Arguments& arguments) {
  auto partitions = arguments.number("partitions", 1, INT32_MAX).value_or(-1);
  auto replicas = arguments.number("replication-factor", 1, INT16_MAX).value_or(-1);
  wire::CreateTopicsRequest request;
  request.validateOnly = arguments.has("dry-run");
  for (const std::string& name : arguments.positionals()) {
    auto& topic = request.topics.emplace_back();
    topic.name = checkedTopicName(name);
    topic.numPartitions = static_cast<int32_t>(partitions);
    topic.replicationFactor = static_cast<int16_t>(replicas);
    for (const std::string& text : arguments.all("config")) {
      auto [key, value] = keyValue(text, "-c");
      auto& config = topic.configs.emplace_back();
      config.name = key;
      config.value = config::withoutUnit(key, value);
    }
  }
  Client client(clientOptions(arguments));
  auto response = createTopics(client, request);
  Outcome outcome;
  Output out;
  for (const auto& topic : response.topics) {
    if (topic.errorCode == Error::topicAlreadyExists && arguments.has("if-not-exists")) continue;
    outcome.add(fmt::format("topic {}", quoteShort(topic.name)), topic.errorCode, topic.errorMessage);
    if (topic.errorCode != Error::none) continue;
    out.line("{} {} ({}, {})", request.validateOnly ? "would create" : "created", topic.name,
             counted(topic.numPartitions, "partition"), counted(topic.replicationFactor, "replica"));
  }
  out.flush();
  return outcome.exitCode();
}

int runList(const Arguments& arguments) {
  atMostOneOf(arguments, {"deleted", "sort"});
  if (arguments.has("deleted")) return withRouteResponses<listDeleted>(arguments);
  const std::string_view order = choiceFlag(arguments, "sort", {"name", "partitions", "bytes"});
  Client client(clientOptions(arguments));
  auto metadata = client.metadata(nullptr);
  if (!arguments.has("internal")) std::erase_if(metadata.topics, [](const auto& topic) { return topic.isInternal; });
  const PartitionSizes sizes(client, arguments, metadata);
  dropLeavingReplicas(client, metadata);
  std::map<std::pair<int64_t, std::string>, const wire::MetadataResponse::MetadataResponseTopic*> sorted;
  for (const auto& topic : metadata.topics) {
    const int64_t size = order == "bytes" ? sizes.of(topic) : order == "partitions" ? std::ssize(topic.partitions) : 0;
    sorted[{-size, topic.name.value_or("")}] = &topic;
  }
  std::vector<std::string> head = {"NAME", "PARTITIONS", "REPLICAS", "BYTES"};
  if (isForPeople(arguments) && !sizes.tiered().empty()) head.emplace_back("TIERED BYTES");
  Table table(head, {false, true, true, true, true});
  for (const auto& [key, topic] : sorted) {
    const size_t replicas = topic->partitions.empty() ? 0 : topic->partitions[0].replicaNodes.size();
    const int64_t bytes = sizes.of(*topic);
    const int64_t tiered = sizes.tiered().contains(key.second) ? sizes.tiered().at(key.second) : -1;
    OutputJson json = {
        {"name", key.second},   {"id", topic->topicId.toString()}, {"partitions", topic->partitions.size()},
        {"replicas", replicas}, {"internal", topic->isInternal},   {"bytes", nullIfNegative(bytes)}};
    if (tiered >= 0) json["tieredBytes"] = tiered;
    table.row({key.second, std::to_string(topic->partitions.size()), std::to_string(replicas),
               bytesCell(arguments, bytes), bytesCell(arguments, tiered)},
              jsonLine(json));
  }
  return printTable(table, arguments);
}

// Whether the topic can be used; if not, that is told.
bool isUsable(Client& client, const wire::MetadataResponse::MetadataResponseTopic& topic, Outcome& outcome) {
  outcome.add(fmt::format("topic {} on {}", quoteShort(topic.name.value_or("")), client.where()), topic.errorCode,
              std::nullopt, client.suggest("topic list"));
  if (topic.errorCode == Error::none) return true;
  if (const std::string advice = adviceOnPartition(client, topic.name.value_or("")); !advice.empty()) complain(advice);
  return false;
}

std::string knownOffsetCell(const std::map<int32_t, int64_t>& offsets, int32_t partition) {
  return offsets.contains(partition) ? std::to_string(offsets.at(partition)) : "-";
}

std::string recordCountCell(const std::map<int32_t, int64_t>& starts, const std::map<int32_t, int64_t>& ends,
                            int32_t partition) {
  const bool isKnown = starts.contains(partition) && ends.contains(partition);
  return isKnown ? std::to_string(ends.at(partition) - starts.at(partition)) : "-";
}

std::string linkAndSettingsOf(Client& client, const std::string& topic) {
  std::string lines;
  if (const auto linked = tryLinkRoute(client, "of-topic", {{"topic", topic}}); linked && !linked->at("link").is_null())
    lines =
        fmt::format("link        {} ({})\n", escapeText(textIn(*linked, "link")), escapeText(textIn(*linked, "state")));
  const TopicLayout layout = findLayout(client, topic).value_or(TopicLayout());
  if (layout.settings.empty()) lines += "config      (not available)\n";
  for (const std::string& key : layout.ownSettings)
    lines += fmt::format("config      {}={}\n", escapeText(key), escapeText(layout.settings.at(key)));
  return lines;
}

int runDescribe(const Arguments& arguments) {
  if (!isForPeople(arguments) && arguments.positionals().size() > 1)
    fail(exitUsage, "-J, --format and --no-headers take one topic at a time");
  std::ranges::for_each(arguments.positionals(), checkedTopicName);
  Client client(clientOptions(arguments));
  Output out;
  auto metadata = client.metadata(&arguments.positionals());
  const PartitionSizes sizes(client, arguments, metadata);
  Outcome outcome;
  KnownOffsets known(client);
  bool first = true;
  std::map<std::string, std::array<std::map<int32_t, int64_t>, 2>> offsets;
  std::map<std::string, std::string> details;
  client.forEach(metadata.topics, [&](auto& topic) {
    const std::string name = topic.name.value_or("");
    if (!isUsable(client, topic, outcome)) return;
    std::sort(topic.partitions.begin(), topic.partitions.end(),
              [](auto& a, auto& b) { return a.partitionIndex < b.partitionIndex; });
    std::vector<int32_t> led;
    for (const auto& partition : topic.partitions) {
      if (partition.leaderId >= 0) led.push_back(partition.partitionIndex);
    }
    offsets[name] = {known.list(name, led, -2, Read::uncommitted), known.list(name, led, -1, Read::uncommitted)};
    if (isForPeople(arguments)) details[name] = linkAndSettingsOf(client, name);
  });
  for (auto& topic : metadata.topics) {
    std::string name = topic.name.value_or("");
    if (!offsets.contains(name)) continue;
    auto& [starts, ends] = offsets[name];
    if (!first) out.write("\n");
    first = false;
    if (isForPeople(arguments)) {
      out.line("topic       {}", name);
      out.line("id          {}", topic.topicId);
      out.line("partitions  {}", topic.partitions.size());
      out.line("bytes       {}", bytesCell(arguments, sizes.of(topic)));
      if (sizes.tiered().contains(name)) out.line("tiered      {}", bytesCell(arguments, sizes.tiered().at(name)));
      out.write(details[name] + "\n");
    }
    Table table({"PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN SYNC", "START", "END", "RECORDS", "BYTES"},
                {true, true, true, false, false, true, true, true, true});
    for (const auto& partition : topic.partitions) {
      table.row({std::to_string(partition.partitionIndex),
                 partition.leaderId < 0 ? "none" : std::to_string(partition.leaderId),
                 std::to_string(partition.leaderEpoch), joined(partition.replicaNodes), joined(partition.isrNodes),
                 knownOffsetCell(starts, partition.partitionIndex), knownOffsetCell(ends, partition.partitionIndex),
                 recordCountCell(starts, ends, partition.partitionIndex),
                 bytesCell(arguments, sizes.of({name, partition.partitionIndex}))});
    }
    table.print(out, arguments);
  }
  out.flush();
  return outcome.exitCode();
}

int64_t partitionCount(Client& client, const std::string& topic) {  // 0: unknown
  const std::vector<std::string> names = {topic};
  return std::ssize(client.metadata(&names).topics.at(0).partitions);
}

void growTo(Client& client, const std::string& topic, int64_t count, bool isDryRun) {
  wire::CreatePartitionsRequest request{.timeoutMs = client.brokerTimeoutMs(), .validateOnly = isDryRun};
  request.topics.push_back({.name = topic, .count = static_cast<int32_t>(count), .assignments = std::nullopt});
  const bool wasSmaller = partitionCount(client, topic) < count;
  bool isRepeated = false;
  const auto result = callController(client, request, isRepeated).results.at(0);
  const std::string what = "topic " + quoteShort(topic);
  if (isRepeated && wasSmaller && !isDryRun && result.errorCode == Error::invalidPartitions) {
    // The request whose response was lost can have added the partitions. This broker may not know that yet.
    retryDuringFailover(client, [&] {
      if (partitionCount(client, topic) != count)
        throw TransientError{{exitFailed, what + ": " + describeError(result.errorCode, result.errorMessage)}};
    });
  } else {
    failOnError(what, result.errorCode, result.errorMessage);
  }
  printChanges(topic, {{"partitions", std::to_string(count)}}, isDryRun);
}

std::vector<admin::Effect> effectsOfGrowth(const std::string& topic, int64_t before, int64_t after) {
  return admin::effectsOf({.topic = topic, .partitionsBefore = before, .partitions = after});
}

int runAlter(const Arguments& arguments) {
  const Resource topic{kTopicResource, checkedTopicName(arguments.positionals()[0])};
  const auto count = arguments.number("partitions", 1, INT32_MAX);
  const SettingChanges changes = settingChanges(arguments.all("config"), arguments.all("delete"));
  const bool isDryRun = arguments.has("dry-run");
  if (!count && changes.empty()) fail(exitUsage, "nothing to alter; pass --partitions N, -c KEY=VALUE or -d KEY");
  Client client(clientOptions(arguments));
  std::vector<admin::Effect> effects = effectsOfSettings(client, topic, changes);
  // A wrong setting must be known before the warning, and before partitions are added, which cannot be taken back.
  if ((count || !effects.empty()) && !changes.empty()) changeSettings(client, topic, changes, /*isDryRun=*/true);
  if (count)
    std::ranges::move(effectsOfGrowth(topic.name, partitionCount(client, topic.name), *count),
                      std::back_inserter(effects));
  warnOf(effects);
  if (count) growTo(client, topic.name, *count, isDryRun);
  if (!changes.empty()) changeSettings(client, topic, changes, isDryRun);
  printChanges(topic.name, changes, isDryRun);
  warnIfLinkOverwrites(client, topic.name, changedKeys(changes));
  return exitDone;
}

int runAddPartitions(const Arguments& arguments) {
  const std::string topic = checkedTopicName(arguments.positionals()[0]), word = *arguments.positional(1);
  const int64_t more = integerOf(word).value_or(0);
  if (more < 1 || more > INT32_MAX / 2) fail(exitUsage, "invalid number of partitions to add: {}", quoteShort(word));
  Client client(clientOptions(arguments));
  const int64_t count = std::ssize(partitionsOf(client, topic));
  warnOf(effectsOfGrowth(topic, count, count + more));
  growTo(client, topic, count + more, arguments.has("dry-run"));
  return exitDone;
}

int runDelete(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const auto& names = arguments.positionals();
  std::ranges::for_each(names, checkedTopicName);
  Outcome outcome;
  Output out;
  auto metadata = client.metadata(&names);
  std::string list;
  std::vector<std::pair<TopicId, std::string>> found;
  std::vector<std::string> foundNames;
  for (const auto& topic : metadata.topics) {
    std::string name = topic.name.value_or("");
    if (!isUsable(client, topic, outcome)) continue;
    list += fmt::format("{}{} ({})", list.empty() ? "" : ", ", name, counted(topic.partitions.size(), "partition"));
    found.emplace_back(topic.topicId, name);
    foundNames.push_back(name);
    warnOf(admin::effectsOfDeletion(name));
    warnIfLinkCopiesAgain(client, name);
  }
  if (list.empty()) return outcome.exitCode();
  const auto wayBack = [&] { return askRestoreWindow(client, foundNames).toString(); };
  if (arguments.has("dry-run")) {
    printLine("would delete " + list);
    complain(wayBack());
    return outcome.exitCode();
  }
  if (!arguments.has("yes")) confirm(arguments, fmt::format("delete {} and all records? ({})", list, wayBack()));
  auto response = deleteTopics(client, found);
  for (const auto& result : response.responses) {
    outcome.add(fmt::format("topic {}", quoteShort(result.name.value_or(""))), result.errorCode, result.errorMessage);
    if (result.errorCode == Error::none) out.line("deleted {}", result.name.value_or(""));
  }
  out.flush();
  return outcome.exitCode();
}

int runOffsets(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const std::string& topic = checkedTopicName(arguments.positionals()[0]);
  auto partitions = partitionsOf(client, topic);
  Read read = arguments.has("read-uncommitted") ? Read::uncommitted : Read::committed;
  KnownOffsets known(client);
  auto start = known.list(topic, partitions, -2, Read::uncommitted);
  auto end = known.list(topic, partitions, -1, read);
  std::vector<std::string> head = {"PARTITION", "START", "END", "RECORDS"};
  std::map<int32_t, int64_t> at;
  if (auto point = arguments.text("at")) {
    std::vector<int32_t> answered = partitions;
    std::erase_if(answered, [&](int32_t index) { return !start.contains(index) || !end.contains(index); });
    for (const auto& [index, bounds] :
         resolveBounds(client, topic, answered, {.from = pointOf(*point, "--at")}, false, read))
      at[index] = bounds.from;
    head.push_back("AT");
  }
  Table table(head, {true, true, true, true, true});
  for (int32_t partition : partitions) {
    std::vector<std::string> row = {std::to_string(partition), knownOffsetCell(start, partition),
                                    knownOffsetCell(end, partition), recordCountCell(start, end, partition)};
    if (arguments.has("at")) row.push_back(knownOffsetCell(at, partition));
    table.row(row);
  }
  printTable(table, arguments);
  return known.exitCode();
}

const Positional kTopic = {.name = "TOPIC", .help = "the topic name"};
const Positional kTopics = {.name = "TOPIC", .help = "one or more topics", .repeats = true};
constexpr std::string_view kBytesDetails =
    "BYTES is the size of the leaders' local logs, without other replicas and tiered storage. It is - (null in JSON) "
    "if the user lacks Describe on the cluster, or if a leader does not answer within 2 seconds or --request-timeout. "
    "A tiered topic also shows its size in tiered storage.";

}  // namespace

std::vector<Command> topicCommands() {
  return {
      {.path = "topic", .summary = "Create, list, describe, alter, delete and restore topics"},
      {.path = "topic create",
       .summary = "Create topics",
       .positionals = {kTopics},
       .flags = withBrokerFlags({{.name = "partitions",
                                  .shortNames = "p",
                                  .value = "N",
                                  .help = "number of partitions (default: the broker's num.partitions)"},
                                 {.name = "replication-factor",
                                  .shortNames = "r",
                                  .value = "N",
                                  .help = "number of replicas per partition (default: chosen by the broker)",
                                  .aliases = "replicas"},
                                 {.name = "config",
                                  .shortNames = "c",
                                  .value = "KEY=VALUE",
                                  .help = "a topic setting; times and sizes may have a unit (7d, 1GiB)",
                                  .repeats = true},
                                 {.name = "if-not-exists", .help = "succeed if the topic already exists"},
                                 kDryRun}),
       .examples = {{"mq topic create invoices -p 12 -c retention.ms=86400000",
                     "create a topic with twelve partitions that keeps records for a day"}},
       .run = runCreate},
      {.path = "topic list",
       .summary = "List topics",
       .details = kBytesDetails,
       .flags = withBrokerFlags(
           withTableFlags({{.name = "internal", .shortNames = "i", .help = "include internal topics"},
                           {.name = "deleted", .help = "list the deleted topics and records that can be restored"},
                           {.name = "sort",
                            .value = "name|partitions|bytes",
                            .help = "the order of the topics; numbers descend (default name)"}})),
       .examples = {{"mq topic list --sort bytes", "find the topics that take the most space"},
                    {"mq topic list --deleted",
                     "see what can be restored, and the disk space that all its replicas take"}},
       .run = runList,
       .aliases = "ls"},
      {.path = "topic describe",
       .summary = "Show partitions, leaders, offsets, sizes and settings",
       .details = kBytesDetails,
       .positionals = {kTopics},
       .flags = withBrokerFlags(withTableFlags({})),
       .run = withRouteResponses<runDescribe>},
      {.path = "topic alter",
       .summary = "Change settings or add partitions",
       .details = "If the change can delete records or moves keys to other partitions, the command warns and goes on. "
                  "--dry-run shows the warning and changes nothing.",
       .positionals = {kTopic},
       .flags = withBrokerFlags({{.name = "partitions",
                                  .shortNames = "p",
                                  .value = "N",
                                  .help = "the new number of partitions; it can only grow"},
                                 {.name = "config",
                                  .shortNames = "c",
                                  .value = "KEY=VALUE",
                                  .help = "change a topic setting; times and sizes may have a unit (7d, 1GiB)",
                                  .repeats = true},
                                 {.name = "delete",
                                  .shortNames = "d",
                                  .value = "KEY",
                                  .help = "reset this setting to its default",
                                  .repeats = true},
                                 kUnneededYes,
                                 kDryRun}),
       .run = runAlter},
      {.path = "topic partitions", .summary = "Change the number of partitions of a topic"},
      {.path = "topic partitions add",
       .summary = "Add partitions to a topic",
       .details = "Existing records stay in their partitions, but most keys map to a different partition afterwards. "
                  "The change cannot be undone. In a script that may run twice, set the total with 'mq topic alter "
                  "--partitions' instead.",
       .positionals = {kTopic, {.name = "N", .help = "the number of partitions to add"}},
       .flags = withBrokerFlags({kUnneededYes, kDryRun}),
       .examples = {{"mq topic partitions add orders 2",
                     "add two partitions, so that two more consumers can share the topic"}},
       .run = runAddPartitions},
      {.path = "topic delete",
       .summary = "Delete topics and their records",
       .details = "By default, 'mq topic restore' can bring a topic back for a day. See: mq help deleted",
       .positionals = {kTopics},
       .flags = withBrokerFlags({kYes, kDryRun}),
       .run = runDelete},
      {.path = "topic offsets",
       .summary = "Show the start and end offset of each partition",
       .positionals = {kTopic},
       .flags = withBrokerFlags(withTableFlags(
           {{.name = "at", .value = "POINT", .help = "also show the offset of this position: @TIME, -N or +N"},
            {.name = "read-uncommitted", .help = "include open transactions in the end offset"}})),
       .run = runOffsets},
  };
}

}  // namespace mq::cli
