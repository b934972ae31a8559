// `mq topic trim|empty`: moving the start of partitions forward.
#include "cli/client/failover.h"
#include "cli/client/offset_range.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {
namespace {
using Offsets = std::map<int32_t, int64_t>;  // by partition

struct Attempt {
  Error error = Error::none;
  std::string broker;
  std::optional<std::string> message;
};

struct Deletion {
  Offsets left;  // partitions without a final result
  Offsets starts;
  std::map<int32_t, Attempt> attempts;  // the last one of each partition
};

// Asks every leader once. Throws a TransientError at the end if a failover has left partitions without a result.
void deleteOnce(Client& client, const std::string& topic, Deletion& deletion) {
  const std::vector<std::string> names = {topic};
  const auto metadata = client.metadata(&names);
  std::map<int32_t, int32_t> leaders;
  for (const auto& found : metadata.topics)
    for (const auto& partition : found.partitions) leaders[partition.partitionIndex] = partition.leaderId;
  std::map<int32_t, wire::DeleteRecordsRequest::DeleteRecordsTopic> byLeader;
  for (auto [partition, offset] : deletion.left)
    byLeader[leaders.contains(partition) ? leaders[partition] : Client::kAnyBroker].partitions.push_back(
        {.partitionIndex = partition, .offset = offset});
  for (auto& [leader, part] : byLeader) {
    part.name = topic;
    try {
      // Half of our own limit, so that the broker can still say which partitions are late.
      auto response =
          client.call(wire::DeleteRecordsRequest{.topics = {part}, .timeoutMs = client.brokerTimeoutMs()}, leader);
      for (const auto& result : response.topics) {
        for (const auto& partition : result.partitions) {
          deletion.attempts[partition.partitionIndex] = {.error = partition.errorCode, .broker = client.where()};
          if (partition.errorCode == Error::none) deletion.starts[partition.partitionIndex] = partition.lowWatermark;
          if (!isCausedByFailover(partition.errorCode)) deletion.left.erase(partition.partitionIndex);
        }
      }
    } catch (const TransientError& failure) {
      for (const auto& partition : part.partitions)
        deletion.attempts[partition.partitionIndex] = {.error = Error::networkException, .message = failure.message};
    }
  }
  if (!deletion.left.empty()) throw TransientError{{exitFailed, "not all partitions were trimmed"}};
}

// The new starts of the partitions whose leaders have done it.
Offsets deleteRecords(Client& client, const std::string& topic, const Offsets& before, Outcome& outcome) {
  Deletion deletion{.left = before};
  try {
    retryDuringFailover(client, [&] { deleteOnce(client, topic, deletion); });
  } catch (const TransientError&) {
    if (deletion.attempts.empty()) throw;
    for (auto [partition, offset] : deletion.left) deletion.attempts.try_emplace(partition, Error::networkException);
  }
  for (const auto& [partition, last] : deletion.attempts)
    outcome.add(fmt::format("{}-{}{}{}", topic, partition, last.broker.empty() ? "" : " on ", last.broker), last.error,
                last.message);
  return deletion.starts;
}

// Whether the leader's log is offline, so that it cannot tell its offsets.
bool isDamagedAtLeader(Client& client, const std::string& topic, int32_t partition) {
  const std::vector<std::string> names = {topic};
  for (const auto topics = client.metadata(&names).topics; const auto& found : topics) {
    for (const auto& row : found.partitions) {
      if (row.partitionIndex != partition) continue;
      if (row.leaderId < 0)
        failOrRetry(fmt::format("{}-{} has no leader", topic, partition), Error::leaderNotAvailable);
      wire::ListOffsetsRequest request;
      request.replicaId = -1;
      request.topics = {{.name = topic, .partitions = {{.partitionIndex = partition, .timestamp = -2}}}};
      const auto response = client.call(request, row.leaderId);
      return !response.topics.empty() && !response.topics[0].partitions.empty() &&
             response.topics[0].partitions[0].errorCode == Error::kafkaStorageError;
    }
  }
  return false;
}

int trimDamaged(const Arguments& arguments, Client& client, const TopicPartition& at, const OffsetPoint& point) {
  const bool isAll = point.kind == OffsetPoint::Kind::end;
  if (!isAll && point.kind != OffsetPoint::Kind::absolute)
    fail(exitFailed, "{} is damaged, so --before must be an offset; see: mq help recovery", fmt::to_string(at));
  const std::string what = fmt::format("all records of the damaged partition {}{}", fmt::to_string(at),
                                       isAll ? "" : fmt::format(" before offset {}", point.value));
  if (arguments.has("dry-run")) {
    complain(fmt::format("would delete {}; nothing was changed (--dry-run)", what));
    return exitDone;
  }
  confirm(arguments, fmt::format("permanently delete {}?", what));
  Outcome outcome;
  for (auto [partition, start] : deleteRecords(client, at.topic, {{at.partition, isAll ? -1 : point.value}}, outcome)) {
    Table table({"PARTITION", "OLD START", "NEW START"}, {true, true, true});
    table.row({std::to_string(partition), "-", std::to_string(start)});
    printTable(table, arguments);
  }
  return outcome.exitCode();
}

int trim(const Arguments& arguments, const OffsetPoint& point) {
  Client client(clientOptions(arguments));
  std::string topic;
  std::vector<int32_t> partitions;
  for (const TopicPartition& at : partitionsOf(client, arguments.positionals())) {
    topic = at.topic;
    partitions.push_back(at.partition);
  }
  if (partitions.size() == 1 &&
      retryDuringFailover(client, [&] { return isDamagedAtLeader(client, topic, partitions[0]); }))
    return trimDamaged(arguments, client, {topic, partitions[0]}, point);
  Offsets starts = listOffsets(client, topic, partitions, -2, Read::uncommitted), wanted;
  int64_t count = 0;
  // Fixed before the question: what arrives while somebody thinks is kept.
  for (const auto& [partition, kept] :
       resolveBounds(client, topic, partitions, {.from = point}, true, Read::uncommitted)) {
    if (kept.from > *kept.to)
      fail(exitNotFound, "{}-{} ends at offset {}, which is before {}; nothing was deleted; see: {}", topic, partition,
           *kept.to, kept.from, client.suggest("topic offsets " + topic));
    wanted[partition] = kept.from;
    count += kept.from - starts[partition];
  }
  Outcome outcome;
  if (arguments.has("dry-run")) {
    complain("nothing was changed (--dry-run)");
  } else if (count > 0) {
    confirm(arguments, fmt::format("permanently delete up to {} records of topic {}?", count, quoteShort(topic)));
    wanted = deleteRecords(client, topic, wanted, outcome);
  }
  Table table({"PARTITION", "OLD START", "NEW START"}, {true, true, true});
  for (auto [partition, start] : wanted)
    table.row({std::to_string(partition), std::to_string(starts[partition]), std::to_string(start)});
  if (!wanted.empty()) printTable(table, arguments);
  return outcome.exitCode();
}

int runTrim(const Arguments& arguments) {
  if (!arguments.has("before"))
    fail(exitUsage, "--before is required, for example --before 1000 or --before @-7d; see: mq help offsets");
  return trim(arguments, pointOf(*arguments.text("before"), "--before"));
}

int runEmpty(const Arguments& arguments) { return trim(arguments, {.kind = OffsetPoint::Kind::end}); }

}  // namespace

std::vector<Command> trimCommands() {
  const Positional topic = {.name = "TOPIC", .help = "TOPIC, or TOPIC:0,3 for some of its partitions"};
  return {
      {.path = "topic trim",
       .summary = "Delete the oldest records of a topic",
       .details = "The remaining records keep their offsets. The deletion cannot be undone. Brokers reject it for a "
                  "topic whose cleanup.policy is only compact, unless tiered storage has lost the records.\n\nOne "
                  "partition whose last replica is damaged can be "
                  "trimmed to an offset behind the damage, and is then served again (mq help recovery).",
       .positionals = {topic},
       .flags = withBrokerFlags(
           withTableFlags({{.name = "before", .value = "POINT", .help = "the first record to keep (mq help offsets)"},
                           kYes,
                           kDryRun})),
       .examples = {{"mq topic trim orders --before @-7d --dry-run", "show what would be deleted to keep one week"},
                    {"mq topic trim orders:0 --before -3 --yes", "keep the last three records of partition 0"}},
       .run = runTrim},
      {.path = "topic empty",
       .summary = "Delete all records and keep the topic",
       .details = "The topic's settings and the committed offsets of groups are kept. New records continue at the old "
                  "end offset. The deletion cannot be undone.",
       .positionals = {topic},
       .flags = withBrokerFlags(withTableFlags({kYes, kDryRun})),
       .examples = {{"mq topic empty orders --yes", "empty a topic between two test runs"}},
       .run = runEmpty},
  };
}

}  // namespace mq::cli
