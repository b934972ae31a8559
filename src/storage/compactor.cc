#include "storage/compactor.h"

#include <algorithm>

#include "base/wording.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr uint64_t kPieceBytes = 1_MiB;
constexpr double kLoadFactorMin = 0.01;  // at 0 each clean would map one key and read the whole log for it

}  // namespace

Compactor::Compactor(ShardLogs& logs)
    : logs_(logs),
      cleans_(*logs.options.cleans, &logs.shard),
      ended_(kj::Promise<void>(kj::READY_NOW).fork()),
      tasks_(logs.shard.log(), "compaction-failed") {
  auto paf = kj::newPromiseAndFulfiller<void>();
  ended_ = paf.promise.fork();
  tasks_.add(run().attach(kj::defer([fulfiller = kj::mv(paf.fulfiller)]() mutable { fulfiller->fulfill(); })));
}

void Compactor::tuned() {
  if (wake_) wake_->fulfill();
}

kj::Promise<void> Compactor::stop() {
  stopping_ = true;
  if (wake_) wake_->fulfill();
  return ended_.addBranch();
}

size_t Compactor::uncleanable() const {
  return static_cast<size_t>(std::ranges::count_if(
      logs_.compactedLogs, [&](const auto& name) { return logs_.logs.at(name)->parts().cleaning.isUncleanable(); }));
}

bool Compactor::enabled() const { return logs_.tuning.cleansMax > 0 && !logs_.offline && !stopping_; }

Co<void> Compactor::pause(Duration wait) { return unlessWoken(logs_.shard.after(wait)); }

Co<void> Compactor::unlessWoken(kj::Promise<void> wait) {
  if (stopping_) co_return;
  auto paf = kj::newPromiseAndFulfiller<void>();
  wake_ = kj::mv(paf.fulfiller);
  co_await wait.exclusiveJoin(kj::mv(paf.promise));
  wake_ = nullptr;
}

Co<void> Compactor::run() {
  while (!stopping_) {
    bool cleaned = false;
    try {
      cleaned = co_await cleanDirtiest();
    } catch (...) {
      logs_.shard.log().warning("compaction-failed", "{}", describe(caughtException()));
    }
    if (!cleaned) co_await pause(std::max(logs_.tuning.cleanBackoff, kIntervalMin));
  }
}

// True: there may be more to do.
Co<bool> Compactor::cleanDirtiest() {
  if (!enabled() || dirtiest() == nullptr) co_return false;
  logs_.options.cleans->setLimit(logs_.tuning.cleansMax);
  KJ_DEFER(giveUpTurn());
  co_await unlessWoken(cleans_.borrow(1).then([this](Loan turn) { turn_ = kj::mv(turn); }));
  LogParts* log = turn_ && enabled() ? dirtiest() : nullptr;
  if (log == nullptr) co_return true;
  const bool cleaned = co_await clean(*log);
  if (cleaned) logs_.tellCleaned();
  co_return cleaned;
}

// Kafka's choice: among those over their min.cleanable.dirty.ratio or late by max.compaction.lag.ms.
LogParts* Compactor::dirtiest() {
  LogParts* found = nullptr;
  double ratio = 0, ratioMax = 0;
  for (const TopicPartition& name : logs_.compactedLogs) {
    LogParts* log = &logs_.logs.at(name)->parts();
    log->cleaning.rollForCompaction();
    auto range = log->cleaning.cleanRange();
    if (!range) continue;
    ratioMax = std::max(ratioMax, range->ratio());
    bool isDue = range->isLate || range->ratio() > log->settings().minCleanableDirtyRatio;
    if (!isDue || (found != nullptr && range->ratio() <= ratio)) continue;
    ratio = range->ratio();
    found = log;
  }
  logs_.tellDirty(static_cast<uint32_t>(ratioMax * 100));
  return found;
}

Co<bool> Compactor::clean(LogParts& log) {
  const TopicPartition name = log.name;
  if (log.locks.admits(LogOp::clean) && !log.unusable()) {
    const LogLock checking = log.locks.begin(LogOp::clean);
    co_await log.cleaning.checkAborted();
  }
  auto range = log.cleaning.cleanRange();
  auto plan = range ? log.cleaning.planClean(*range) : std::nullopt;
  if (!plan) co_return false;
  LogLock lock = log.locks.begin(LogOp::clean);
  plan->mapBytes = logs_.tuning.cleanMapBytes;
  plan->loadFactor = std::max(logs_.tuning.cleanLoadFactor, kLoadFactorMin);
  plan->ioBytes = logs_.tuning.cleanIoBytes;
  plan->seed = logs_.shard.random().next();
  // A leader that has dropped tombstones must still know that after a crash, to tell a returning follower.
  if (log.offsets.limitsExpiry()) co_await logs_.storeOffsets(log);
  const std::string directory = plan->directory;
  const Offset first = plan->segments.front().base;
  auto job = std::make_shared<CleanJob>(logs_.shard.files(), std::move(*plan));
  std::optional<kj::Exception> failed;
  bool cleaned = false;
  try {
    cleaned = co_await work(log, lock, job, first);
  } catch (...) {
    failed.emplace(caughtException());
  }
  const CleanJob::Figures figures = job->figures();
  logs_.figures.cleanReadBytes += figures.readBytes;
  logs_.figures.cleanWrittenBytes += figures.writtenBytes;
  logs_.figures.cleanKeyless += figures.records.keyless;
  const Offset end = job->end();
  lock.pause();
  // Its memory goes where it was used.
  co_await logs_.shard.run(Pool::background, [job = std::move(job)]() mutable { job = nullptr; });
  if (cleaned) {
    ++logs_.figures.cleans;
    if (!lock.isCancelled())
      log.lastRuns.addCompaction(logs_.shard.wallNow(), figures.records.recordsRead, figures.records.recordsKept);
    logs_.figures.cleanRecordsDropped += figures.records.recordsRead - figures.records.recordsKept;
    logs_.shard.log().info("compacted", "{}: compacted offsets [{}, {}), kept {} of {}; {} bytes read, {} written",
                           name, range->dirty, end, figures.records.recordsKept,
                           counted(figures.records.recordsRead, "record"), figures.readBytes, figures.writtenBytes);
    co_return true;
  }
  if (lock.resume() && !log.unusable()) {
    co_await logs_.shard.run(Pool::background,
                             [&files = logs_.shard.files(), directory] { discardCleaned(files, directory); });
  }
  if (!failed) co_return false;
  if (!lock.isCancelled() && !log.unusable() && !isNoSpace(*failed)) {
    logs_.diskFailed("compacting " + directory, *failed);
  } else {
    logs_.shard.log().warning("compaction-failed", "compaction of {} is postponed: {}", name, describe(*failed));
  }
  co_return false;
}

// False: the log has moved on, cannot be cleaned, or we are stopping.
Co<bool> Compactor::work(LogParts& log, LogLock& lock, std::shared_ptr<CleanJob> job, Offset first) {
  while (true) {
    lock.pause();
    const Instant began = logs_.shard.now();
    DiskTurnRef turn = co_await logs_.scheduler.turn(logs_.shard, DiskWork::compaction,
                                                     std::max(kPieceBytes, logs_.scheduler.seekBytes()));
    if (!lock.resume() || log.unusable() || log.cleaning.isCancelled() || !enabled()) co_return false;
    const CleanJob::Figures before = job->figures();
    auto step = [job, bytes = turn->bytes()] { return job->step(bytes); };
    const Result<CleanJob::State> stepped =
        co_await runStep(logs_.shard, Pool::background, std::move(turn), std::move(step));
    if (lock.isCancelled()) co_return false;
    if (!stepped) {
      if (log.unusable() || log.segments.begin()->first != first) co_return false;  // deleted under our hands
      logs_.suspectSegment(log.name, job->segment());
      log.cleaning.giveUp(stepped.failure().message);
      co_return false;
    }
    if (*stepped == CleanJob::State::group) {
      if (!co_await log.cleaning.replaceSegments(job->group(), lock)) co_return false;
    } else if (*stepped == CleanJob::State::done) {
      co_await log.cleaning.finishClean(
          {job->end(), std::min(job->end(), job->figures().records.firstTombstone), job->figures().records.longKept},
          lock);
      co_return true;
    }
    lock.pause();
    const CleanJob::Figures after = job->figures();
    const auto bytes =
        static_cast<double>(after.readBytes + after.writtenBytes - before.readBytes - before.writtenBytes);
    const double due = bytes * 1e9 / std::max(logs_.tuning.cleanBytesPerSecond, 1.0);
    const double spent = static_cast<double>((logs_.shard.now() - began).count());
    if (due > spent) co_await pause(Duration(static_cast<int64_t>(std::min(due - spent, 60e9))));
  }
}

}  // namespace mq::storage
