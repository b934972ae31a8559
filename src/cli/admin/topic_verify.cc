// `mq topic verify`: reads every replica from its own broker, side by side, and compares batch by batch.
#include <algorithm>
#include <list>
#include <ranges>

#include "cli/client/partition_admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "record/batch.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {
namespace {

constexpr int16_t kFetchByName = 12;
constexpr int32_t kAnyReplica = -2;  // Kafka's debugging consumer, which also reads replicas outside the ISR
constexpr int32_t kFetchBytes = 1 << 20;
constexpr int32_t kWaitMs = 2000;         // for a follower to hear of the high watermark
constexpr int kTries = 4;                 // fetches that bring no sound batch
constexpr size_t kPartitionsAtOnce = 32;  // each of their replicas holds kFetchBytes
constexpr int64_t kEarliest = -2, kLatest = -1;

struct Source {
  Client& client;
  TopicPartition partition;
  int32_t leader;

  Offset offsetAt(int64_t time) const {
    wire::ListOffsetsRequest request{.replicaId = -1};
    request.topics = {
        {.name = partition.topic, .partitions = {{.partitionIndex = partition.partition, .timestamp = time}}}};
    const auto found = client.call(request, leader).topics.at(0).partitions.at(0);
    failOnError(fmt::to_string(partition), found.errorCode);
    return Offset(found.offset);
  }
};

// The batches of one replica, up to the first problem.
class Replica {
 public:
  Replica(const Source& source, int32_t broker, mq::OffsetRange range)
      : broker(broker), source_(source), range_(range) {}

  // Empty: there are no more.
  Bytes front() {
    for (int tries = 0; front_.empty() && problem.empty() && range_.first < range_.end; ++tries) {
      record::NextBatch next = record::nextBatch(left_);
      if (next.kind == record::NextBatch::Kind::whole && record::BatchView(next.batch).crcOk() &&
          record::BatchView(next.batch).nextOffset() > range_.first)
        front_ = next.batch;
      else if (tries == kTries)
        problem = fmt::format("broker {} has a corrupt batch at offset {}", broker, range_.first);
      else
        fetch();
    }
    return front_;
  }
  void pop() {
    range_.first = record::BatchView(front_).nextOffset();
    left_ = left_.subspan(std::exchange(front_, {}).size());
  }
  Offset position() const { return range_.first; }

  const int32_t broker;
  std::string problem;

 private:
  void fetch() try {
    wire::FetchRequest request{.replicaId = kAnyReplica, .maxWaitMs = kWaitMs, .minBytes = 1, .maxBytes = fetchBytes_};
    request.topics = {{.topic = source_.partition.topic,
                       .partitions = {{.partition = source_.partition.partition,
                                       .fetchOffset = range_.first.value(),
                                       .partitionMaxBytes = fetchBytes_}}}};
    const auto found = source_.client.call(request, broker, kFetchByName).responses.at(0).partitions.at(0);
    // A broker refuses a whole response for one damaged batch. Smaller fetches find that batch.
    if (found.errorCode == Error::kafkaStorageError && fetchBytes_ > 1) {
      fetchBytes_ = std::max(fetchBytes_ / 4, 1);
      return fetch();
    }
    fetchBytes_ = std::min(fetchBytes_ * 2, kFetchBytes);
    const Bytes records = found.records ? found.records->view() : Bytes();
    bytes_.assign(records.begin(), records.end());
    left_ = bytes_;
    if (found.errorCode == Error::offsetOutOfRange) {  // retention goes on meanwhile
      if (Offset start = source_.offsetAt(kEarliest); start > std::exchange(range_.first, start)) return;
    }
    failOnError(fmt::to_string(source_.partition), found.errorCode);
    if (!left_.empty()) return;
    if (Offset(found.highWatermark) < range_.end) fail(exitFailed, "the replica is lagging");
    range_.first = range_.end;  // compacted away
  } catch (const CommandError& error) {
    if (error.exitCode == exitDenied) throw;
    problem = fmt::format("broker {} at offset {}: {}", broker, range_.first, error.message);
  }

  const Source& source_;
  mq::OffsetRange range_;  // still to come
  int32_t fetchBytes_ = kFetchBytes;
  Buffer bytes_;
  Bytes left_, front_;
};

struct Verdict {
  uint64_t batches = 0, bytes = 0;
  std::vector<std::string> problems;
};

struct Job {
  Source source;
  std::vector<int32_t> replicas;
  Verdict verdict;
};

// Each replica compacts in its own time: then a batch may be missing or thinner, and only its epoch can be compared.
bool agree(Bytes a, Bytes b, bool isCompacted) {
  if (!isCompacted) return std::ranges::equal(a, b);
  const record::BatchView one(a), other(b);
  return one.baseOffset() != other.baseOffset() || one.leaderEpoch() == other.leaderEpoch();
}

Verdict verify(const Source& source, const std::vector<int32_t>& brokers, bool isCompacted) try {
  if (source.leader < 0) fail(exitFailed, "the partition has no leader");
  const mq::OffsetRange range{source.offsetAt(kEarliest), source.offsetAt(kLatest)};
  std::list<Replica> replicas;
  for (int32_t broker : brokers)
    replicas.emplace(broker == source.leader ? replicas.begin() : replicas.end(), source, broker, range);
  source.client.forEach(replicas, [](Replica& replica) { replica.front(); });
  Verdict verdict;
  while (true) {
    replicas.remove_if([&](Replica& replica) {
      const bool isOver = replica.front().empty();
      if (!replica.problem.empty()) verdict.problems.push_back(replica.problem);
      return isOver;
    });
    if (replicas.empty()) return verdict;
    Replica& first = *std::ranges::min_element(replicas, {}, &Replica::position);
    for (Replica& other : replicas) {
      if (&other == &first || other.position() != first.position()) continue;
      if (!agree(first.front(), other.front(), isCompacted))
        other.problem =
            fmt::format("broker {} differs from broker {} at offset {}", other.broker, first.broker, first.position());
      other.pop();
    }
    ++verdict.batches;
    verdict.bytes += first.front().size();
    first.pop();
    if (verdict.batches % 1024 == 0 && stderrIsTerminal())
      fmt::print(stderr, "\r\033[K{}: offset {} of {}", fmt::to_string(source.partition), first.position(), range.end);
  }
} catch (const CommandError& error) {
  if (error.exitCode == exitDenied) throw;
  return {.problems = {error.message}};
}

bool isCompacted(Client& client, const std::string& topic) {
  auto layout = findLayout(client, topic);
  return layout && layout->settings["cleanup.policy"].contains("compact");
}

int runVerify(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const auto chosen = partitionsOf(client, arguments.positionals());
  const auto metadata = client.metadata(nullptr);
  Table table({"PARTITION", "REPLICAS", "BATCHES", "BYTES", "RESULT"}, {false, false, true, true, false});
  std::vector<Job> jobs;
  std::map<std::string, bool> compacts;  // by topic
  for (const auto& topic : metadata.topics) {
    for (const auto& row : topic.partitions) {
      const Source source{client, {topic.name.value_or(""), row.partitionIndex}, row.leaderId};
      if (!std::ranges::binary_search(chosen, source.partition)) continue;
      jobs.push_back({source, row.replicaNodes, {}});
      compacts.try_emplace(source.partition.topic);
    }
  }
  client.forEach(compacts, [&](auto& topic) { topic.second = isCompacted(client, topic.first); });
  size_t next = 0;
  client.forEach(std::views::iota(size_t{0}, std::min(jobs.size(), kPartitionsAtOnce)), [&](size_t) {
    while (next < jobs.size()) {
      Job& job = jobs[next++];
      job.verdict = verify(job.source, job.replicas, compacts.at(job.source.partition.topic));
    }
  });
  int code = exitDone;
  for (const auto& [source, replicas, verdict] : jobs) {
    if (!verdict.problems.empty()) code = exitUnhealthy;
    table.row({fmt::to_string(source.partition), fmt::format("{}", fmt::join(replicas, ",")),
               std::to_string(verdict.batches), std::to_string(verdict.bytes),
               verdict.problems.empty() ? "ok" : fmt::format("{}", fmt::join(verdict.problems, "; "))});
  }
  if (stderrIsTerminal()) fmt::print(stderr, "\r\033[K");
  printTable(table, arguments);
  return code;
}

}  // namespace

Command verifyCommand() {
  return {.path = "topic verify",
          .summary = "Verify the checksums of all replicas and compare the replicas",
          .details =
              "Reads the committed records of each replica from its broker and compares them byte by byte. Replicas of "
              "a compacted topic are compacted independently, so only their checksums and leader epochs are checked. "
              "Exits with 10 if a replica is corrupt, differs, lags or cannot be read.\n\nA broker repairs a corrupt "
              "batch from another replica when it reads that batch, sometimes before the command sees it. It does not "
              "check bytes that it has written or checked in the last minute, so run the command again after a minute. "
              "To rebuild a replica that differs, "
              "stop its broker, move the partition's directory out of the data directory and start the broker. Keep "
              "that copy until the replica is in sync.",
          .positionals = {{.name = "TOPIC[:N,...]", .help = "a topic, or some of its partitions", .repeats = true}},
          .flags = withBrokerFlags(withTableFlags({})),
          .examples = {{"mq topic verify orders", "verify all partitions of a topic"}},
          .run = runVerify};
}

}  // namespace mq::cli
