#include "api/replaced_copies.h"

#include <algorithm>
#include <map>
#include <set>

#include "admin/fetch_slice.h"
#include "admin/lookup.h"
#include "api/kept_survey.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "record/batch.h"
#include "replica/partitions.h"
#include "storage/directory_files.h"
#include "storage/disks.h"
#include "storage/partition_directories.h"
#include "storage/set_aside.h"

namespace mq::api {
namespace {

constexpr std::string_view kCoversRoute = "quarantine.covered";
constexpr Duration kQuarantineCheckedEvery = 1s, kComparisonPauseMax = 1min;

// Every batch is compared. Epochs prove nothing after a compaction or in a link's copy, and an equal last batch says
// nothing of records that an operator has given up, or that the tiered store has lost.
Co<bool> hasRun(admin::Context& context, TopicIdPartition id, Offset from, storage::BatchRun wanted) {
  Shard& shard = context.shard();
  const Instant deadline = shard.now() + kBrokerTimeout;
  storage::BatchRun own{.end = from};
  while (own.end < wanted.end && shard.now() < deadline) {
    const replica::Fetch request{
        .from = own.end, .bytesMax = storage::kBatchRunBytes, .firstBatchWhole = true, .isCounted = false};
    const replica::Fetched fetched = co_await admin::fetchSlice(context, id, request, deadline);
    if (fetched.error != Error::none || !fetched.file) co_return false;
    const auto extend = [file = fetched.file, position = fetched.position, length = fetched.length, own, wanted] {
      Buffer stored(length);
      stored.resize(file->read(position, stored));
      storage::BatchRun run = own;
      for (Bytes rest = stored; run.end < wanted.end;) {
        const record::NextBatch next = record::nextBatch(rest);
        if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk()) break;
        run.add(record::BatchView(next.batch));
        rest = rest.subspan(next.sizeBytes);
      }
      return run;
    };
    auto reading = shard.within(kBrokerTimeout, shard.run(Pool::read, extend, fetched.file->disk()));
    const storage::BatchRun longer = co_await reading;
    if (longer.end <= own.end) co_return false;
    own = longer;
  }
  co_return own == wanted;
}

// Returns the offset up to which the leader has the copy's batches, or retention has passed them.
Reply answerCovered(Call& call) {
  const TopicIdPartition id{topicIdArgument(call), call.integer32("partition")};
  const Offset from(call.integer("from"));
  const storage::BatchRun run{Offset(call.integer("end")), static_cast<uint32_t>(call.integer("digest"))};
  const auto startOf = [id, from](replica::Partitions& partitions) {
    const replica::Partition* replica = partitions.find(id);
    return replica == nullptr ? std::nullopt : replica->startIfWholeFrom(from);
  };
  auto pending = admin::onEachShard(call.context, &admin::Context::partitionsOf, startOf);
  std::optional<Offset> start;
  for (auto& asking : pending)
    if (const std::optional<Offset> told = co_await asking) start = told;
  if (!start || *start > from) co_return Json{{"covered", start.value_or(from).value()}};
  const bool isEqual = co_await hasRun(call.context, id, from, run);
  co_return Json{{"covered", (isEqual ? run.end : from).value()}};
}

constexpr Route kReplacedCopyRoutes[] = {{.name = kCoversRoute, .handle = answerCovered}};

// quarantine/replaced has a line for each replaced copy that the leader has not confirmed yet, so that a restart does
// not forget it. The file is absent if there is none. A line that matches no copy has no effect.
constexpr std::string_view kUnconfirmedFile = "replaced";

std::string unconfirmedLine(const TopicIdPartition& id, storage::EpochBoundary last) {
  return fmt::format("topic {} partition {} epoch {} end {}\n", id.topic.toString(), id.partition, last.epoch.value(),
                     last.end.value());
}

class ReplacedCopies {
 public:
  explicit ReplacedCopies(Service& service) : service_(service), context_(service.context()) {}

  // Any other copy may have been put there by hand, from a history with the same epochs. The mark ends when this broker
  // gets the partition back, so it is remembered.
  void noteReplaced() {
    for (const auto& [name, topic] : context_.image().topics())
      for (int32_t index = 0; index < topic->partitionCount(); ++index)
        if (std::ranges::count(topic->partition(index)->diverged, context_.node()) > 0)
          replaced_.insert({topic->id, index});
  }

  Co<void> compareOn(storage::DiskStatus disk) {
    Shard& shard = context_.shard();
    FileSystem& files = shard.files();
    const std::string quarantine = fmt::format("{}/{}", disk.path, storage::kQuarantineDirectory);
    const auto list = [&files, root = disk.path] { return storage::listQuarantine(files, root); };
    const std::vector<storage::QuarantineEntry> entries = co_await shard.run(Pool::read, list, disk.index);
    const std::string listPath = fmt::format("{}/{}", quarantine, kUnconfirmedFile);
    const auto load = [&files, listPath] { return files.exists(listPath) ? files.readFile(listPath, 1_GiB) : ""; };
    const std::string listed = co_await shard.run(Pool::read, load, disk.index);
    std::string unconfirmed;
    std::map<std::string, Comparison>& comparisons = comparisons_[disk.index];
    std::erase_if(comparisons, [&](const auto& row) {  // an operator has deleted it, and its name may be used again
      return std::ranges::count(entries, row.first, &storage::QuarantineEntry::name) == 0;
    });
    for (const storage::QuarantineEntry& entry : entries) {
      if (entry.kind != storage::QuarantineEntry::Kind::unassigned || !storage::looksLikePartition(entry.partition))
        continue;
      const std::string path = fmt::format("{}/{}", quarantine, entry.name);
      if (!comparisons.contains(entry.name)) {
        const auto read = [&files, path] { return storage::readSetAsideEnd(files, path); };
        const std::optional<storage::SetAsideEnd> end = co_await shard.run(Pool::background, read, disk.index);
        comparisons[entry.name] = {.end = end};
      }
      const std::optional<storage::SetAsideEnd> end = comparisons.at(entry.name).end;
      if (!end) continue;
      const TopicIdPartition id{end->topic, storage::partitionNamed(entry.partition).partition};
      const std::string line = unconfirmedLine(id, end->last);
      if (!replaced_.contains(id) && !listed.contains(line)) continue;
      const bool isCovered = co_await compare(comparisons.at(entry.name), id, path, disk.index);
      if (!isCovered) {
        unconfirmed += line;
        continue;
      }
      comparisons.erase(entry.name);
      const auto remove = [&files, quarantine, path, end] {
        if (storage::readSetAsideEnd(files, path) != end) return false;  // the name is in use again
        if (!storage::removeOwnDirectory(files, path, storage::isPartitionFile)) return false;
        files.syncDirectory(quarantine);  // a power loss could bring back a part that cannot be compared
        return true;
      };
      const bool isRemoved = co_await shard.run(Pool::background, remove, disk.index);
      if (isRemoved)
        shard.log().info("records-set-aside", "{} is deleted, because the partition's leader has all its records",
                         path);
    }
    const auto store = [&files, listPath, unconfirmed] {
      unconfirmed.empty() ? storage::removeUnlessGone(files, listPath) : files.replaceFile(listPath, unconfirmed);
    };
    if (unconfirmed != listed) co_await shard.run(Pool::sync, store, disk.index);
  }

 private:
  // A later attempt goes on where this one has stopped, unless the leader has changed: the next one may lack records.
  struct Comparison {
    std::optional<storage::SetAsideEnd> end;
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset covered{0};
    std::vector<storage::BatchRun> runs = {};  // from `covered` on, the first one last
  };

  Co<bool> compare(Comparison& copy, TopicIdPartition id, std::string path, DiskIndex disk) {
    Shard& shard = context_.shard();
    for (;;) {
      const metadata::Partition* partition = context_.image().partition(id);
      if (partition == nullptr) co_return false;
      if (partition->leaderEpoch != copy.epoch)
        copy = {.end = copy.end, .epoch = partition->leaderEpoch, .covered = copy.end->start};
      if (copy.covered >= copy.end->last.end) co_return true;
      if (copy.runs.empty()) {
        const auto read = [&files = shard.files(), path, from = copy.covered] {
          return storage::readSetAsideRuns(files, path, from);
        };
        copy.runs = co_await shard.run(Pool::background, read, disk);
        std::ranges::reverse(copy.runs);
      }
      if (copy.runs.empty()) {
        copy.end.reset();
        co_return false;
      }
      const Offset covered = co_await askLeader(id, copy.covered, copy.runs.back());
      if (covered <= copy.covered) co_return false;
      copy.covered = covered;
      if (covered == copy.runs.back().end)
        copy.runs.pop_back();
      else
        copy.runs.clear();
      const int64_t rate = std::max<int64_t>(context_.settings().balanceBytesPerSecond, storage::kBatchRunBytes);
      if (!copy.runs.empty()) co_await shard.after(Duration(1s) * storage::kBatchRunBytes / rate);
    }
  }

  Co<Offset> askLeader(TopicIdPartition id, Offset from, storage::BatchRun run) {
    const metadata::Partition* partition = context_.image().partition(id);
    if (partition == nullptr || partition->leader == kNoNode ||
        partition->isr.size() < std::min<size_t>(2, partition->replicationFactor()))
      co_return from;
    const Json arguments = {{"topic_id", id.topic.toString()},
                            {"partition", id.partition},
                            {"from", from.value()},
                            {"end", run.end.value()},
                            {"digest", run.digest}};
    const Result<Json> answer =
        co_await service_.callBroker(partition->leader, kCoversRoute, {}, arguments, kBrokerTimeout);
    co_return answer ? Offset(answer->value("covered", from.value())) : from;
  }

  Service& service_;
  admin::Context& context_;
  std::set<TopicIdPartition> replaced_;
  std::map<DiskIndex, std::map<std::string, Comparison>> comparisons_;  // by the name in quarantine/
};

}  // namespace

Co<void> deleteReplacedCopies(Service& service, std::function<std::vector<std::string>()> setAside) {
  admin::Context& context = service.context();
  Shard& shard = context.shard();
  ReplacedCopies copies(service);
  copies.noteReplaced();
  std::vector<std::string> seen;
  Duration pause = kQuarantineCheckedEvery;
  for (std::optional<Instant> dueAt;;) {
    co_await shard.after(kQuarantineCheckedEvery);
    if (std::vector<std::string> lines = setAside(); lines != seen) {
      seen = std::move(lines);
      pause = kQuarantineCheckedEvery;
      dueAt = shard.now();
    }
    if (!dueAt || shard.now() < *dueAt) continue;
    copies.noteReplaced();
    for (const storage::DiskStatus& disk : context.disks().status()) {
      try {
        if (disk.state == storage::DiskState::online) co_await copies.compareOn(disk);
      } catch (const kj::Exception& reason) {  // an operator may be removing the files
        shard.log().warning("records-set-aside", "{}: {}", disk.path, describe(reason));
      }
    }
    pause = std::min(2 * pause, kComparisonPauseMax);
    dueAt = seen.empty() ? std::nullopt : std::optional(shard.now() + pause);
  }
}

std::span<const Route> replacedCopyRoutes() { return kReplacedCopyRoutes; }

}  // namespace mq::api
