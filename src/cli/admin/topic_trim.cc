// `mq topic trim|empty`: moving the start of partitions forward.
#include "cli/client/confirmation.h"
#include "cli/client/failover.h"
#include "cli/client/guard.h"
#include "cli/client/offset_range.h"
#include "cli/client/partition_admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"

namespace mq::cli {
namespace {
using Offsets = std::map<int32_t, int64_t>;  // by partition

struct Attempt {
  Error error = Error::none;
  std::string broker;
  std::optional<std::string> message;
};

struct Deletion {
  TopicId topicId;  // that the plan was made for
  Offsets left;     // partitions without a final result
  Offsets starts;
  std::map<int32_t, Attempt> attempts;  // the last one of each partition
};

// Asks every leader once. Throws a TransientError at the end if a failover has left partitions without a result.
void deleteOnce(Client& client, const std::string& topic, Deletion& deletion) {
  const std::vector<std::string> names = {topic};
  const auto metadata = client.metadata(&names);
  std::map<int32_t, int32_t> leaders;
  for (const auto& found : metadata.topics) {
    if (!found.topicId.isZero() && !deletion.topicId.isZero() && found.topicId != deletion.topicId)
      fail(exitConflict, "topic {} was deleted and created again; the new topic was not changed", quoteShort(topic));
    for (const auto& partition : found.partitions) leaders[partition.partitionIndex] = partition.leaderId;
  }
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
Offsets deleteRecords(Client& client, const std::string& topic, Deletion deletion, Outcome& outcome) {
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

bool isCompactOnly(Client& client, const std::string& topic) {
  auto settings =
      retryDuringFailover(client, [&] { return findLayout(client, topic); }).value_or(TopicLayout()).settings;
  return settings.contains("cleanup.policy") && !settings["cleanup.policy"].contains("delete") &&
         settings["remote.storage.enable"] != "true";
}

int trim(const Arguments& arguments, const OffsetPoint& point) {
  Client client(clientOptions(arguments));
  std::string topic;
  std::vector<int32_t> partitions;
  for (const TopicPartition& at : partitionsOf(client, arguments.positionals())) {
    topic = at.topic;
    partitions.push_back(at.partition);
  }
  const TopicId id = idOfTopic(client, topic);
  admin::LogRanges ranges;
  try {
    ranges = logRanges(client, topic, partitions, point);
  } catch (const DamagedLog&) {
    if (partitions.size() > 1) throw;
    ranges[{topic, partitions[0]}] = Error::kafkaStorageError;
  }
  // The plan is fixed before the question, so records that arrive meanwhile are kept.
  const admin::Trim plan = planOrFail(client, admin::planTrim(ranges, isCompactOnly(client, topic), point),
                                      {Error::offsetOutOfRange, exitNotFound, "topic offsets " + topic});
  if (!plan.policy) printNote("warning: {}", plan.policy.failure().message);
  Offsets wanted;
  for (const auto& [partition, starts] : plan.partitions) wanted[partition] = starts.after;
  std::string what = fmt::format("up to {} of topic {}", counted(plan.records, "record"), quoteShort(topic));
  if (plan.isDamaged) what = fmt::format("all records of the damaged partition {}", ranges.begin()->first);
  if (plan.isDamaged && wanted.begin()->second >= 0) what += fmt::format(" before offset {}", wanted.begin()->second);
  const auto wayBack = [&] {
    return (plan.isDamaged ? admin::RestoreWindow() : askRestoreWindow(client, {topic}, /*isTrim=*/true)).toString();
  };
  Outcome outcome;
  if (arguments.has("dry-run")) {
    printNote("would delete {} ({}); nothing was changed (--dry-run)", what, wayBack());
  } else if (plan.records > 0 || plan.isDamaged) {
    if (!arguments.has("yes")) confirm(arguments, fmt::format("delete {}? ({})", what, wayBack()));
    wanted = deleteRecords(client, topic, {.topicId = id, .left = wanted}, outcome);
  }
  Table table({"PARTITION", "OLD START", "NEW START"}, {true, true, true});
  for (auto [partition, start] : wanted)
    table.row({numberCell(partition), numberCell(plan.partitions.at(partition).before), numberCell(start)});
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
       .details = "The remaining records keep their offsets. By default, 'mq topic restore' can take the deletion back "
                  "for a day (mq help deleted). Brokers reject it for a "
                  "topic whose cleanup.policy is only compact, unless tiered storage has lost the records.\n\nOne "
                  "partition whose last replica is damaged can be "
                  "trimmed to an offset behind the damage, and is then served again (mq help recovery). That cannot be "
                  "undone.",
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
                  "end offset. By default, 'mq topic restore' can take the deletion back for a day (mq help deleted).",
       .positionals = {topic},
       .flags = withBrokerFlags(withTableFlags({kYes, kDryRun})),
       .examples = {{"mq topic empty orders --yes", "empty a topic between two test runs"}},
       .run = runEmpty},
  };
}

}  // namespace mq::cli
