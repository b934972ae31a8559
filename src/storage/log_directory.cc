#include "storage/log_directory.h"

#include <algorithm>

#include "base/check.h"
#include "base/wording.h"
#include "storage/log_directory_state.h"
#include "storage/partition_directories.h"
#include "storage/shard_logs.h"
#include "storage/text_lines.h"

namespace mq::storage {

LogDirectory::State::State(Shard& shard0, Options o)
    : shard(shard0),
      options(std::move(o)),
      tuning(options.tuning),
      identity(std::make_shared<IdentityFile>(shard0.files(), options.path)),
      catalog(options.path, options.journalFromPartitions),
      dirtyPercents(shard0.count(), 0),
      members(shard0.count(), nullptr),
      tasks(shard0.log(), "directory-task-failed") {
  MQ_CHECK(shard.index() == 0, shard.index());
}

// --- for LogShards

void LogDirectory::State::join(ShardLogs& logs) { members[logs.shard.index()] = &logs; }

Co<void> LogDirectory::State::leave(uint32_t index, std::vector<TopicPartition> closed, bool isSynced) {
  members[index] = nullptr;
  keepsJournal |= !isSynced;
  for (TopicPartition& name : closed) recovered.insert(std::move(name));
  co_return;
}

kj::Promise<void> LogDirectory::State::list(TopicPartition name, TopicId topic) {
  catalog.list(name, topic);
  return stored();
}

kj::Promise<void> LogDirectory::State::storeStart(TopicPartition name, Offset start) {
  catalog.set(Catalog::logStart, name, {}, start);
  return stored();
}

kj::Promise<void> LogDirectory::State::storeCleaned(TopicPartition name, Offset cleanedTo) {
  if (!catalog.listed().contains(name)) return kj::READY_NOW;  // deleted meanwhile
  catalog.set(Catalog::cleaned, name, {}, cleanedTo);
  return stored();
}

kj::Promise<void> LogDirectory::State::storeOffsets(const std::vector<MovedOffsets>& moved) {
  for (const auto& [name, topic, offsets] : moved) {
    if (!catalog.isListed(name, topic)) continue;  // deleted meanwhile
    catalog.set(Catalog::recoveryPoint, name, topic, offsets.mark);
    catalog.set(Catalog::highWatermark, name, topic, offsets.highWatermark);
    catalog.set(Catalog::compactedEverywhere, name, topic, offsets.compactedEverywhere);
  }
  return stored();
}

void LogDirectory::State::noteOffsets(const std::vector<MovedOffsets>& moved) {
  tasks.add(storeOffsets(moved).catch_([](kj::Exception&&) {}));  // the next write takes them along
}

bool LogDirectory::State::mayRetry(const kj::Exception& reason) const {
  if (!isShortage(reason) || offline) return false;
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, reason] { member->noteShortage(reason); });
  }
  return !closingSince || shard.now() - *closingSince < kShortageStopLimit;
}

void LogDirectory::State::fail(const std::string& what, const kj::Exception& reason) {
  if (offline) return;
  const std::string text = fmt::format("log directory {} is offline: {}: {}", options.path, what, describe(reason));
  shard.log().error("directory-offline", "{}", text);
  goOffline(text);
}

void LogDirectory::State::goOffline(const std::string& reason) {
  if (offline) return;
  offline = reason;
  failureSignal.raise(reason);
  if (onOffline) onOffline();
  for (auto& [name, holder] : open) {
    for (auto& waiter : std::exchange(holder.waiting, {})) waiter->fulfill();
  }
  for (auto& waiter : std::exchange(waiting, {})) {
    waiter->reject(kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(reason.c_str())));
  }
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, reason] { member->goOffline(reason); });
  }
}

// --- the files

kj::Promise<void> LogDirectory::State::stored() {
  if (offline) return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(offline->c_str()));
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting.push_back(kj::mv(paf.fulfiller));
  if (!std::exchange(writing, true)) tasks.add(writeChanges());
  return kj::mv(paf.promise);
}

// One write at a time; what is asked for meanwhile shares the next.
Co<void> LogDirectory::State::writeChanges() {
  co_await kj::evalLater([] {});
  while (!waiting.empty() && !offline) {
    auto served = std::exchange(waiting, {});
    std::optional<kj::Exception> failed = co_await writeCatalog();
    for (int attempt = 0; failed && shortenReserve(*failed, "the checkpoint files", attempt); ++attempt) {
      std::optional<kj::Exception> again = co_await writeCatalog();
      failed.reset();
      if (again) failed.emplace(kj::mv(*again));
    }
    if (!std::exchange(catalogLacksSpace, failed && !offline && !isShortage(*failed)) && catalogLacksSpace)
      shard.log().error("disk-full",
                        "{} has no space for the checkpoint files, so retention and trims cannot delete records. "
                        "Delete a topic, or free other space",
                        options.path);
    for (auto& waiter : served) failed ? waiter->reject(kj::cp(*failed)) : waiter->fulfill();
  }
  writing = false;
  changes->notify();
}

Co<std::optional<kj::Exception>> LogDirectory::State::writeCatalog() {
  auto write = std::make_shared<const Catalog::Write>(catalog.beginWrite(closingSince.has_value()));
  std::optional<kj::Exception> failed;
  bool isAppended = false;
  try {
    if (write->journalAt == uint64_t{0} && !write->lines.empty()) {
      co_await runRetrying(Pool::sync, [file = identity] { file->beginCatalogJournal(); });
    }
    if (write->journalAt) co_await runRetrying(Pool::sync, [&files = shard.files(), write] { write->append(files); });
    isAppended = true;
    if (write->rewrites) co_await runRetrying(Pool::sync, [&files = shard.files(), write] { write->rewrite(files); });
  } catch (...) {
    failed.emplace(caughtException());
  }
  // A later write loses nothing after a lack of space. After any other error the disk cannot be trusted.
  if (failed && !isNoSpace(*failed)) fail("writing the checkpoint files", *failed);
  if (catalog.finish(*write, isAppended, !failed)) failed.reset();
  co_return failed;
}

// A stop in the middle of the recovery that an unclean stop asked for: the rest of it is still to be done.
size_t LogDirectory::State::unrecovered() const {
  // So is a removal. After a clean stop, its unlisted directory would look like one that was put here by hand.
  size_t left = wasStopped || surveyed ? 0 : unlisted.size();
  for (const auto& [name, holder] : open)
    if (!recovered.contains(name) && (holder.wasKept || !catalog.listed().contains(name)) &&
        shard.files().exists(path(directoryName(name))))
      ++left;
  if (clean) return left;
  return left + static_cast<size_t>(std::ranges::count_if(catalog.listed(), [this](const auto& row) {
           bool unclaimed = surveyed && !open.contains(row.first);
           return !recovered.contains(row.first) && !unclaimed;
         }));
}

Co<void> LogDirectory::State::close() {
  for (ShardLogs* member : members) MQ_CHECK(member == nullptr, member->shard.index());
  closingSince = shard.now();
  try {
    if (!offline) co_await stored();
    if (!offline && emptyList.isWriting) co_await storeEmptyList();
    while (writing) co_await changes->wait();
    tasks.cancelAll();
    if (offline) co_return;
    if (keepsJournal) refuseDirectory("some logs could not be synced, so the next start replays the journal");
    co_await closeJournal();
    if (size_t left = unrecovered(); left > 0) {
      shard.log().warning("unclean-stop", "{}: {} not recovered yet. The next start recovers them", options.path,
                          counted(left, "partition is", "partitions are"));
      co_return;
    }
    const std::string stop = std::string(kCleanVersion) + catalog.fingerprint();
    co_await runRetrying(Pool::sync,
                         [&files = shard.files(), path = path(kCleanFile), stop] { files.replaceFile(path, stop); });
  } catch (...) {
    // Nothing is lost by it: the next start scans what a clean one would not.
    kj::Exception reason = caughtException();
    shard.log().warning("unclean-stop", "{} could not be marked as stopped cleanly: {}", options.path,
                        describe(reason));
    tasks.cancelAll();
  }
}

// --- LogDirectory

LogDirectory::LogDirectory(std::unique_ptr<State> state) : state_(std::move(state)) {}
LogDirectory::~LogDirectory() = default;

const Options& LogDirectory::options() const { return state_->options; }
const Uuid& LogDirectory::clusterId() const { return state_->clusterId; }
void LogDirectory::adopt(const Uuid& clusterId) { state_->adopt(clusterId); }
const Uuid& LogDirectory::directoryId() const { return state_->directoryId; }
bool LogDirectory::isNew() const { return state_->isNew; }
bool LogDirectory::wasAltered() const { return state_->altered; }
bool LogDirectory::wasClean() const { return state_->clean; }

std::vector<ListedPartition> LogDirectory::partitions() const {
  std::vector<ListedPartition> partitions;
  partitions.reserve(state_->catalog.listed().size());
  for (const auto& [name, topic] : state_->catalog.listed()) partitions.push_back({name, topic});
  return partitions;
}

WallMs LogDirectory::lastClean() const { return state_->lastClean; }
uint32_t LogDirectory::dirtyPercentMax() const { return std::ranges::max(state_->dirtyPercents); }

const std::optional<std::string>& LogDirectory::offlineReason() const { return state_->offline; }

DirectoryUsage LogDirectory::usage() const { return state_->usage(); }

DirectoryUsage LogDirectory::State::usage() const {
  return {.totalBytes = space.total,
          .availableBytes = space.available,
          .reservedBytes = space.reserved,
          .inodePercent = space.inodePercent};
}

DiskFigures LogDirectory::diskFigures() const { return state_->shard.scheduler().figures(); }

DiskShortage LogDirectory::shortage() const { return state_->shortage; }

void LogDirectory::tune(const Tuning& tuning) {
  state_->tuning = tuning;
  for (ShardLogs* member : state_->members) {
    if (member != nullptr) state_->shard.post(member->shard.index(), [member, tuning] { member->tune(tuning); });
  }
}

kj::Promise<void> LogDirectory::settleUnknown(RemovalOf removalOf) {
  return state_->settleUnknown(std::move(removalOf));
}

kj::Promise<void> LogDirectory::close() { return state_->close(); }

}  // namespace mq::storage
