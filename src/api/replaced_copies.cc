#include "api/replaced_copies.h"

#include <algorithm>
#include <map>
#include <set>

#include "admin/fetch_slice.h"
#include "admin/lookup.h"
#include "api/kept_survey.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "planner/keeping.h"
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
  const bool isEqual = own.end == wanted.end && own.digest == wanted.digest;
  co_return isEqual;
}

bool hasExpired(admin::Context& context, const TopicId& id, WallMs newest) {
  const metadata::TopicRef topic = context.image().topic(id);
  if (!topic || context.settings().cleanupPaused || context.image().formerRetention(id) != nullptr) return false;
  const config::TopicSettings settings =
      config::resolveTopic(context.settings().topicDefaults, *context.image().topicConfigs(topic->name));
  const int64_t limitMs = planner::retentionOf(settings).ms;
  return limitMs >= 0 && settings.retentionPolicy.empty() && newest < context.shard().wallNow() - limitMs;
}

// Returns the offset up to which the leader has the copy's batches, or retention has passed them.
Reply answerCovered(Call& call) {
  const TopicIdPartition id{topicIdArgument(call), call.integer32("partition")};
  const Offset from(call.integer("from"));
  const storage::BatchRun run{Offset(call.integer("end")), static_cast<uint32_t>(call.integer("digest"))};
  // Only the replica that has run the retention knows that it has moved the start. Any leader can judge by the age.
  const bool isExpired = hasExpired(call.context, id.topic, WallMs(call.integer("newest")));
  const auto startOf = [id, from, isExpired, end = run.end](replica::Partitions& partitions) -> std::optional<Offset> {
    const replica::Partition* replica = partitions.find(id);
    if (replica == nullptr) return std::nullopt;
    if (const std::optional<Offset> start = replica->startIfWholeFrom(from); start || !isExpired) return start;
    return replica->startIfWholeFrom(Offset(INT64_MAX)).transform([end](Offset start) { return std::min(start, end); });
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

  // True: a comparison has advanced.
  Co<bool> compareOn(storage::DiskStatus disk) {
    const std::string listPath = fmt::format("{}/{}/{}", disk.path, storage::kQuarantineDirectory, kUnconfirmedFile);
    const auto load = [&files = files_, listPath] {
      return files.exists(listPath) ? files.readFile(listPath, 1_GiB) : "";
    };
    const std::string listed = co_await shard_.run(Pool::read, load, disk.index);
    std::vector<Candidate> waiting = co_await findCopies(disk, listed);
    // Before the comparisons too, which can take hours.
    const std::string stored = co_await storeList(listPath, listed, waiting, disk.index);
    hasAdvanced_ = false;
    for (auto copy = waiting.begin(); copy != waiting.end();) {
      const bool isGone = co_await removeIfCovered(*copy, disk.index);
      copy = isGone ? waiting.erase(copy) : copy + 1;
    }
    co_await storeList(listPath, stored, waiting, disk.index);
    co_return hasAdvanced_;
  }

 private:
  // A later attempt goes on where this one has stopped, unless the leader has changed: the next one may lack records.
  struct Comparison {
    std::optional<storage::SetAsideEnd> end;
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset covered{0};
    std::vector<storage::BatchRun> runs = {};  // from `covered` on, the first one last
  };
  struct Candidate {
    TopicIdPartition id;
    std::string path;
    storage::SetAsideEnd end;
  };

  // An operator may be removing the files. No failure holds up the other copies.
  void warn(const std::string& path, const kj::Exception& reason) {
    shard_.log().warning("records-set-aside", "{}: {}", path, describe(reason));
  }

  Co<std::vector<Candidate>> findCopies(storage::DiskStatus disk, std::string listed) {
    const auto list = [&files = files_, root = disk.path] { return storage::listQuarantine(files, root); };
    const std::vector<storage::QuarantineEntry> entries = co_await shard_.run(Pool::read, list, disk.index);
    std::map<std::string, Comparison> known = std::exchange(comparisons_[disk.index], {});
    std::vector<Candidate> found;
    for (const storage::QuarantineEntry& entry : entries) {
      if (entry.kind != storage::QuarantineEntry::Kind::unassigned || !storage::looksLikePartition(entry.partition))
        continue;
      const std::string path = fmt::format("{}/{}/{}", disk.path, storage::kQuarantineDirectory, entry.name);
      try {
        if (!known.contains(path)) {
          const auto read = [&files = files_, path] { return storage::readSetAsideEnd(files, path); };
          const std::optional<storage::SetAsideEnd> end = co_await shard_.run(Pool::background, read, disk.index);
          known[path] = {.end = end};
        }
      } catch (const kj::Exception& reason) {
        warn(path, reason);
        continue;
      }
      const auto& end = (comparisons_[disk.index][path] = std::move(known.at(path))).end;
      if (!end) continue;
      const TopicIdPartition id{end->topic, storage::partitionNamed(entry.partition).partition};
      if (replaced_.contains(id) || listed.contains(unconfirmedLine(id, end->last))) found.push_back({id, path, *end});
    }
    co_return found;
  }

  // Returns what the file has then. A full disk can still delete copies.
  Co<std::string> storeList(std::string path, std::string before, const std::vector<Candidate>& copies,
                            DiskIndex disk) try {
    std::string text;
    for (const Candidate& copy : copies) text += unconfirmedLine(copy.id, copy.end.last);
    const auto store = [&files = files_, path, text] {
      text.empty() ? storage::removeUnlessGone(files, path) : files.replaceFile(path, text);
    };
    if (text != before) co_await shard_.run(Pool::sync, store, disk);
    co_return text;
  } catch (const kj::Exception& reason) {
    warn(path, reason);
    co_return before;
  }

  Co<bool> removeIfCovered(Candidate copy, DiskIndex disk) try {
    const bool isErased = context_.image().wasDeleted(copy.id.topic);
    if (!isErased) {
      const bool isCovered = co_await compare(comparisons_[disk].at(copy.path), copy.id, copy.path, disk);
      if (!isCovered) co_return false;
    }
    comparisons_[disk].erase(copy.path);
    const auto remove = [&files = files_, copy] {
      if (storage::readSetAsideEnd(files, copy.path) != copy.end) return false;  // the name is in use again
      if (!storage::removeOwnDirectory(files, copy.path, storage::isPartitionFile)) return false;
      // A power loss could bring back a part that cannot be compared.
      files.syncDirectory(copy.path.substr(0, copy.path.rfind('/')));
      return true;
    };
    const bool isRemoved = co_await shard_.run(Pool::background, remove, disk);
    if (isRemoved)
      shard_.log().info("records-set-aside", "{} is deleted, because {}", copy.path,
                        isErased ? "its topic is" : "the partition's leader has all its records that retention keeps");
    co_return true;
  } catch (const kj::Exception& reason) {
    warn(copy.path, reason);
    co_return false;
  }

  Co<bool> compare(Comparison& copy, TopicIdPartition id, std::string path, DiskIndex disk) {
    for (;;) {
      const metadata::Partition* partition = context_.image().partition(id);
      if (partition == nullptr) co_return false;
      if (partition->leaderEpoch != copy.epoch)
        copy = {.end = copy.end, .epoch = partition->leaderEpoch, .covered = copy.end->start};
      if (copy.covered >= copy.end->last.end) co_return true;
      if (copy.runs.empty()) {
        const auto read = [&files = files_, path, from = copy.covered] {
          return storage::readSetAsideRuns(files, path, from);
        };
        copy.runs = co_await shard_.run(Pool::background, read, disk);
        std::ranges::reverse(copy.runs);
      }
      if (copy.runs.empty()) {
        copy.end.reset();
        co_return false;
      }
      const Offset covered = co_await askLeader(id, copy.covered, copy.runs.back());
      if (covered <= copy.covered) co_return false;
      copy.covered = covered;
      hasAdvanced_ = true;
      if (covered == copy.runs.back().end)
        copy.runs.pop_back();
      else
        copy.runs.clear();
      const int64_t rate = std::max<int64_t>(context_.settings().balanceBytesPerSecond, storage::kBatchRunBytes);
      if (!copy.runs.empty()) co_await shard_.after(Duration(1s) * storage::kBatchRunBytes / rate);
    }
  }

  Co<Offset> askLeader(TopicIdPartition id, Offset from, storage::BatchRun run) {
    const metadata::Partition* partition = context_.image().partition(id);
    if (partition == nullptr || partition->leader == kNoNode ||
        partition->isr.size() < std::min<size_t>(2, partition->replicationFactor()))
      co_return from;
    const Json arguments = {
        {"topic_id", id.topic.toString()}, {"partition", id.partition}, {"from", from.value()},
        {"end", run.end.value()},          {"digest", run.digest},      {"newest", run.newest.value()}};
    const Result<Json> answer =
        co_await service_.callBroker(partition->leader, kCoversRoute, {}, arguments, kBrokerTimeout);
    co_return answer ? Offset(answer->value("covered", from.value())) : from;
  }

  Service& service_;
  admin::Context& context_;
  Shard& shard_ = context_.shard();
  FileSystem& files_ = shard_.files();
  bool hasAdvanced_ = false;
  std::set<TopicIdPartition> replaced_;
  std::map<DiskIndex, std::map<std::string, Comparison>> comparisons_;  // by path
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
        if (disk.state != storage::DiskState::online) continue;
        const bool hasAdvanced = co_await copies.compareOn(disk);
        if (hasAdvanced) pause = kQuarantineCheckedEvery;
      } catch (const kj::Exception& reason) {
        shard.log().warning("records-set-aside", "{}: {}", disk.path, describe(reason));
      }
    }
    pause = std::min(2 * pause, kComparisonPauseMax);
    dueAt = seen.empty() ? std::nullopt : std::optional(shard.now() + pause);
  }
}

std::span<const Route> replacedCopyRoutes() { return kReplacedCopyRoutes; }

}  // namespace mq::api
