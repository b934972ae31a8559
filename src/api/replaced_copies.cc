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

// Whether the leader's first batch at or after the copy's last offset is of the copy's last epoch. The list of epochs
// cannot show that: a replica that has copied a compacted log begins each epoch too late.
Co<bool> continuesCopy(admin::Context& context, TopicIdPartition id, storage::EpochBoundary last) {
  Shard& shard = context.shard();
  const replica::Fetch request{.from = last.end - 1, .bytesMax = 1, .firstBatchWhole = true, .isCounted = false};
  const replica::Fetched fetched = co_await admin::fetchSlice(context, id, request, shard.now() + kBrokerTimeout);
  if (fetched.error != Error::none || !fetched.file) co_return false;
  const auto compare = [file = fetched.file, position = fetched.position, length = fetched.length, last] {
    Buffer stored(length);
    stored.resize(file->read(position, stored));
    const record::NextBatch next = record::nextBatch(stored);
    if (next.kind != record::NextBatch::Kind::whole) return false;
    const record::BatchView batch(next.batch);
    return batch.crcOk() && batch.leaderEpoch() == last.epoch && batch.nextOffset() >= last.end;
  };
  auto comparing = shard.within(kBrokerTimeout, shard.run(Pool::read, compare, fetched.file->disk()));
  co_return co_await comparing;
}

Reply answerCovered(Call& call) {
  const TopicIdPartition id{topicIdArgument(call), call.integer32("partition")};
  const storage::EpochBoundary last{LeaderEpoch(call.integer32("epoch")), Offset(call.integer("end"))};
  const auto startOf = [id, from = Offset(call.integer("start"))](replica::Partitions& partitions) {
    const replica::Partition* replica = partitions.find(id);
    return replica == nullptr ? std::nullopt : replica->startIfWholeFrom(from);
  };
  auto pending = admin::onEachShard(call.context, &admin::Context::partitionsOf, startOf);
  bool isCovered = false;
  for (auto& asking : pending) {
    const std::optional<Offset> start = co_await asking;
    if (!start) continue;
    isCovered = last.end <= *start;
    if (!isCovered) isCovered = co_await continuesCopy(call.context, id, last);
  }
  co_return Json{{"is_covered", isCovered}};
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
    for (const storage::QuarantineEntry& entry : entries) {
      if (entry.kind != storage::QuarantineEntry::Kind::unassigned || !storage::looksLikePartition(entry.partition))
        continue;
      const std::string path = fmt::format("{}/{}", quarantine, entry.name);
      const auto read = [&files, path] { return storage::readSetAsideEnd(files, path); };
      if (!ends_.contains(path)) {
        const std::optional<storage::SetAsideEnd> end = co_await shard.run(Pool::background, read, disk.index);
        ends_[path] = end;
      }
      const std::optional<storage::SetAsideEnd> end = ends_.at(path);
      if (!end) continue;
      const TopicIdPartition id{end->topic, storage::partitionNamed(entry.partition).partition};
      const std::string line = unconfirmedLine(id, end->last);
      if (!replaced_.contains(id) && !listed.contains(line)) continue;
      const bool isCovered = co_await askLeader(id, *end);
      if (!isCovered) {
        unconfirmed += line;
        continue;
      }
      ends_.erase(path);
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
  Co<bool> askLeader(TopicIdPartition id, storage::SetAsideEnd copy) {
    const metadata::Partition* partition = context_.image().partition(id);
    if (partition == nullptr || partition->leader == kNoNode ||
        partition->isr.size() < std::min<size_t>(2, partition->replicationFactor()))
      co_return false;
    const Json arguments = {{"topic_id", id.topic.toString()},
                            {"partition", id.partition},
                            {"start", copy.start.value()},
                            {"epoch", copy.last.epoch.value()},
                            {"end", copy.last.end.value()}};
    const Result<Json> answer =
        co_await service_.callBroker(partition->leader, kCoversRoute, {}, arguments, kBrokerTimeout);
    co_return answer && answer->value("is_covered", false);
  }

  Service& service_;
  admin::Context& context_;
  std::set<TopicIdPartition> replaced_;
  std::map<std::string, std::optional<storage::SetAsideEnd>> ends_;  // by path
};

}  // namespace

Co<void> deleteReplacedCopies(Service& service, std::function<std::vector<std::string>()> setAside) {
  admin::Context& context = service.context();
  Shard& shard = context.shard();
  ReplacedCopies copies(service);
  copies.noteReplaced();
  std::vector<std::string> seen;
  Duration pause = kQuarantineCheckedEvery;
  for (Instant dueAt = shard.now();;) {
    co_await shard.after(kQuarantineCheckedEvery);
    if (std::vector<std::string> lines = setAside(); lines != seen) {
      seen = std::move(lines);
      pause = kQuarantineCheckedEvery;
      dueAt = shard.now();
    }
    if (seen.empty() || shard.now() < dueAt) continue;
    copies.noteReplaced();
    for (const storage::DiskStatus& disk : context.disks().status()) {
      try {
        if (disk.state == storage::DiskState::online) co_await copies.compareOn(disk);
      } catch (const kj::Exception& reason) {  // an operator may be removing the files
        shard.log().warning("records-set-aside", "{}: {}", disk.path, describe(reason));
      }
    }
    pause = std::min(2 * pause, kComparisonPauseMax);
    dueAt = shard.now() + pause;
  }
}

std::span<const Route> replacedCopyRoutes() { return kReplacedCopyRoutes; }

}  // namespace mq::api
