// The verbs of `mq topic` that read its records: tail, count, keys, clone and diff. They see what is committed, up to
// the end as it is when they start.
#include <algorithm>
#include <unordered_map>

#include "cli/client/admin.h"
#include "cli/client/kafka_client.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/formats/record_text.h"
#include "cli/output.h"
#include "cli/pipes/batch_writer.h"
#include "cli/pipes/fetcher.h"
#include "cli/pipes/lifted_limits.h"
#include "cli/pipes/record_filter.h"

namespace mq::cli {
namespace {
constexpr Flag kRange = {
    .name = "offset", .shortNames = "o", .value = "RANGE", .help = "read only this range (mq help offsets)"};
constexpr Flag kPartitions = {
    .name = "partition", .shortNames = "p", .value = "N,...", .help = "read only these partitions", .repeats = true};
constexpr Flag kNoRecords = {.name = "no-records",
                             .help = "skip the records; use only the partition count, replication factor and settings"};

// `mq consume` with the flags that were given, and one more.
int consumeWith(const Arguments& given, std::string_view flag, const std::string& value) {
  const Command& consume = *findCommand("consume");
  Arguments arguments(consume);
  for (const Flag& row : given.command().flags) arguments.set(row.name, given.all(row.name));
  auto properties = given.all("property");
  std::erase_if(properties, std::not_fn(isThinClientProperty));  // those would choose librdkafka
  arguments.set("property", properties);
  arguments.set("topic", given.positionals());
  arguments.set(flag, {value});
  return consume.run(arguments);
}

int runTail(const Arguments& arguments) { return consumeWith(arguments, "tail", arguments.text("tail", "10")); }
int runCount(const Arguments& arguments) { return consumeWith(arguments, "count", ""); }

Spans spansWanted(Client& client, const Arguments& arguments) {
  auto range = parseOffsetRange(arguments.text("offset", "start"), wallClockMs());
  if (!range) fail(exitUsage, "--offset: {}", range.failure().message);
  const std::string topic = *arguments.positional(0);
  const auto watermarks = listOffsets(client, topic, partitionsOf(client, topic), -1, Read::uncommitted);
  Spans spans = spansOf(client, topic, *range, true, Read::committed);
  std::vector<std::string> hidden;
  for (const auto& [index, end] : watermarks)
    if (auto note = hiddenByTransaction({topic, index}, *range, spans.at({topic, index}), end)) hidden.push_back(*note);
  warnOfPartitions(hidden);
  return spans;
}

TopicLayout layoutOf(Client& client, const std::string& topic) {
  auto layout = findLayout(client, topic, /*countsReplicas=*/true);
  if (!layout) failUnknownTopic(client, topic);
  failOnError(fmt::format("the settings of topic '{}'", topic), layout->settingsError);
  if (layout->settings.empty()) fail(exitFailed, "topic '{}': {} did not return its settings", topic, client.where());
  return *layout;
}

int runKeys(const Arguments& arguments) {
  struct Use {
    uint64_t records = 0, bytes = 0;
    int32_t partition = 0;
  };
  const size_t shownMax = arguments.number("number", 1, INT64_MAX).value_or(10);
  Client client(clientOptions(arguments));
  std::unordered_map<std::string, Use> uses;
  uint64_t keyless = 0;
  for (Fetcher fetcher({clientOptions(arguments)}, spansWanted(client, arguments));
       const Record* record = fetcher.nextOrEnd();) {
    keyless += !record->key;
    if (!record->key) continue;
    Use& use = uses[std::string(asText(*record->key))];
    use = {use.records + 1, use.bytes + record->value.value_or(Bytes()).size(), record->partition};
  }
  std::vector<std::pair<std::string, Use>> top(std::min(shownMax, uses.size()));
  std::partial_sort_copy(uses.begin(), uses.end(), top.begin(), top.end(), [](const auto& a, const auto& b) {
    return std::tie(b.second.records, a.first) < std::tie(a.second.records, b.first);
  });
  Table table({"KEY", "RECORDS", "BYTES", "PARTITION"}, {false, true, true, true});
  for (const auto& [key, use] : top)
    table.row({key, std::to_string(use.records), std::to_string(use.bytes), std::to_string(use.partition)});
  if (keyless > 0) complain(fmt::format("records without a key: {}", keyless));
  return printTable(table, arguments);
}

uint64_t copyRecords(const Arguments& arguments, Client& client, const Spans& spans, const std::string& target,
                     const TopicLayout& layout) {
  Interrupts interrupts;
  LiftedLimits limits(client, target, layout);
  BatchWriter writer(clientOptions(arguments), target, layout.batchBytesMax(),
                     [&](Error refusal) { return limits.lift(refusal); });
  try {
    for (Fetcher fetcher({clientOptions(arguments)}, spans); const Record* record = fetcher.nextOrEnd();)
      writer.add(*record);
    writer.flush();
  } catch (const CommandError& error) {
    printNote("topic '{}' is incomplete (records copied: {}): {}", target, writer.written(),
              error.message.empty() ? "interrupted" : error.message);
    limits.restore();
    throw CommandError{error.exitCode, ""};
  }
  limits.restore();
  return writer.written();
}

int runClone(const Arguments& arguments) {
  atMostOneOf(arguments, {"no-records", "offset"});
  const std::string source = *arguments.positional(0), target = *arguments.positional(1);
  Client client(clientOptions(arguments));
  const Spans spans = arguments.has("no-records") ? Spans() : spansWanted(client, arguments);
  TopicLayout layout = layoutOf(client, source);
  if (arguments.has("no-records"))  // an empty copy may take the retention of a limit
    std::erase_if(layout.settings, [&](const auto& setting) { return !layout.ownSettings.contains(setting.first); });
  if (!createTopic(client, target, layout, arguments.has("dry-run")))
    fail(exitConflict, "topic '{}': {}; choose a new name for the clone", target,
         describeError(Error::topicAlreadyExists, std::nullopt));
  std::string what = fmt::format("{} to {} ({}, {}", source, target, counted(layout.partitions, "partition"),
                                 counted(layout.ownSettings.size(), "setting"));
  if (arguments.has("dry-run")) return printLine("would clone " + what + ")");
  if (arguments.has("no-records")) return printLine("cloned " + what + ")");
  if (layout.settings["message.timestamp.type"] == "LogAppendTime")
    complain("the topic uses LogAppendTime, so the copied records get new timestamps");
  uint64_t copied = copyRecords(arguments, client, spans, target, layout);
  return printLine(fmt::format("cloned {}, {})", what, counted(copied, "record")));
}

// The first field in which they differ; empty: none.
std::string_view differenceOf(const Record& a, const Record& b, bool withTimes) {
  auto same = [](std::optional<Bytes> x, std::optional<Bytes> y) {
    return x && y ? asText(*x) == asText(*y) : !x && !y;
  };
  auto sameHeader = [&](auto& x, auto& y) { return same(x.first, y.first) && same(x.second, y.second); };
  if (!same(a.key, b.key)) return "key";
  if (!same(a.value, b.value)) return "value";
  if (!std::ranges::equal(a.headers, b.headers, sameHeader)) return "headers";
  return withTimes && a.timestamp != b.timestamp ? "timestamp" : "";
}

int runDiff(const Arguments& arguments) {
  const std::string first = *arguments.positional(0), second = *arguments.positional(1);
  Client client(clientOptions(arguments));
  TopicLayout a = layoutOf(client, first), b = layoutOf(client, second);
  std::vector<std::vector<std::string>> rows;
  auto compare = [&](const std::string& what, const auto& x, const auto& y) {
    if (x != y) rows.push_back({what, fmt::to_string(x), fmt::to_string(y)});
  };
  compare("partitions", a.partitions, b.partitions);
  compare("replicas", a.replicas, b.replicas);
  for (const auto& [name, value] : b.settings) a.settings.try_emplace(name);
  for (const auto& [name, value] : a.settings) compare(name, value, b.settings[name]);

  if (!arguments.has("no-records")) {
    const bool withTimes = !arguments.has("no-times");
    const auto open = [&](const std::string& topic) {
      Spans spans = spansOf(client, topic, {}, true, Read::committed);
      spans.erase(spans.lower_bound({topic, std::min(a.partitions, b.partitions)}), spans.end());
      return Fetcher({.client = clientOptions(arguments), .byPartition = true}, spans);
    };
    auto place = [](const Record* record) { return record ? fmt::format("offset {}", record->offset) : "end"; };
    Fetcher left = open(first), right = open(second);
    for (const Record *nextLeft = left.nextOrEnd(), *nextRight = right.nextOrEnd(); nextLeft || nextRight;) {
      // A side whose next record is in a later partition has reached the end of this one.
      const int32_t partition =
          std::min(nextLeft ? nextLeft->partition : INT32_MAX, nextRight ? nextRight->partition : INT32_MAX);
      const Record* x = nextLeft && nextLeft->partition == partition ? nextLeft : nullptr;
      const Record* y = nextRight && nextRight->partition == partition ? nextRight : nullptr;
      if (std::string_view field = x && y ? differenceOf(*x, *y, withTimes) : "length"; !field.empty()) {
        rows.push_back({fmt::format("partition {}: {}", partition, field), place(x), place(y)});
        left.drop({first, partition});
        right.drop({second, partition});
      }
      if (x) nextLeft = left.nextOrEnd();
      if (y) nextRight = right.nextOrEnd();
    }
  }
  if (rows.empty()) return exitDone;
  Table table({"WHAT", "FIRST", "SECOND"});
  for (auto& row : rows) table.row(std::move(row));
  printTable(table, arguments);
  return exitConflict;
}

}  // namespace

std::vector<Command> topicRecordCommands() {
  const Positional topic = {.name = "TOPIC", .help = "the topic to read"};
  return {
      {.path = "topic tail",
       .summary = "Print the newest records of a topic",
       .details = "The records of all partitions are merged by timestamp. This is the same as mq consume --tail.",
       .positionals = {topic},
       .flags = withBrokerFlags(withRecordStyleFlags(withFilterFlags({
           {.name = "tail", .shortNames = "n", .value = "N", .help = "number of records to print (default 10)"},
           {.name = "follow", .shortNames = "F", .help = "then wait for new records"},
           kPartitions,
       }))),
       .examples = {{"mq topic tail orders -n 3 -J", "print the last three records with keys and timestamps"}},
       .run = runTail},
      {.path = "topic count",
       .summary = "Count the records of a topic",
       .details = "The command reads every record, so the count is exact. Records removed by compaction, aborted "
                  "records and transaction markers are not counted. For a quick upper bound, use mq topic offsets.",
       .positionals = {topic},
       .flags = withBrokerFlags(withFilterFlags({kRange, kPartitions})),
       .examples = {{"mq topic count orders -o @-1h", "count the records of the last hour"}},
       .run = runCount},
      {.path = "topic keys",
       .summary = "Show the keys that have the most records",
       .details =
           "For each key, shows the number of records, the total size of their values and one partition that holds the "
           "key. The counts are exact, so all keys are kept in memory; use -o to limit the range on a large topic.",
       .positionals = {topic},
       .flags = withBrokerFlags(withTableFlags(
           {{.name = "number", .shortNames = "n", .value = "N", .help = "number of keys to show (default 10)"},
            kRange})),
       .examples = {{"mq topic keys orders -o -10000", "find the keys that make a partition hot"}},
       .run = runKeys},
      {.path = "topic clone",
       .summary = "Create a topic with the settings and records of another",
       .details =
           "Committed records keep their partition, order, key, headers and timestamp. Their offsets start at 0 "
           "and have no gaps. If copying fails, the incomplete topic is not deleted.\n\nA topic can hold records that "
           "its settings would refuse today: too old, too large, or without a key in a compacted topic. The command "
           "then changes those settings of the new topic until the copy ends, which needs AlterConfigs on it.",
       .positionals = {topic, {.name = "NAME", .help = "the name of the new topic"}},
       .flags = withBrokerFlags({kRange, kNoRecords, kDryRun}),
       .examples = {{"mq topic clone orders orders-trial", "make a copy for experiments"}},
       .run = runClone},
      {.path = "topic diff",
       .summary = "Compare the settings and records of two topics",
       .details =
           "Lists each setting that differs and the first differing record of each partition, and exits with 6. Prints "
           "nothing if the topics are equal. Committed records are compared in order; their offsets may differ.",
       .positionals = {topic, {.name = "TOPIC", .help = "the topic to compare it with"}},
       .flags = withBrokerFlags(withTableFlags({kNoRecords, {.name = "no-times", .help = "ignore timestamps"}})),
       .examples = {{"mq topic clone orders orders-kept && mq topic diff orders orders-kept",
                     "copy a topic and verify the copy"}},
       .run = runDiff},
  };
}

}  // namespace mq::cli
