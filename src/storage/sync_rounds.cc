#include "storage/sync_rounds.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "base/check.h"
#include "runtime/tasks.h"

namespace mq::storage {
namespace {

constexpr size_t kRoundLogsMax = 32;       // the first of them waits for the last
constexpr uint64_t kWarmBytes = 2_MiB;     // an append to a page that has left would have to read it first
constexpr uint64_t kSyncAsBytes = 16_KiB;  // what the operations of one log's sync take of a step

// `done`: the directories that this round has synced. Every name that the round is to cover existed by then.
void syncLog(FileSystem& files, const Unsynced& what, bool isCold, std::set<std::string>& done) {
  for (const FileRef& file : what.files) {
    file->sync();
    if (isCold) file->evict(0, std::max(file->size(), kWarmBytes) - kWarmBytes);
  }
  for (const std::string& directory : what.directories) {
    if (done.contains(directory)) continue;
    files.syncDirectory(directory);
    done.insert(directory);
  }
}

}  // namespace

struct SyncRounds::StepQueue {
  DiskWork work;
  std::deque<Syncable*> logs = {};
  bool isServed = false;
};

struct SyncRounds::State {
  State(Shard& s, uint32_t p) : shard(s), scheduler(s.scheduler()), parallel(p), tasks(s.log(), "sync-round-failed") {}

  // A disk that is short of time does better with fewer and larger rounds, because each one commits the file system's
  // metadata.
  uint32_t roundsMax() const {
    return scheduler.isScarce() ? std::min(parallel, runningLong + (shard.count() > 1 ? 1U : 2U)) : parallel;
  }

  Shard& shard;
  DiskScheduler& scheduler;
  const uint32_t parallel;
  std::deque<Syncable*> waiting;  // and in no round; the earliest first
  size_t running = 0;             // rounds without a turn
  uint32_t runningLong = 0;       // those of them that write many bursts; others may pass them
  StepQueue ofWarmLogs{DiskWork::writeBack}, ofColdLogs{DiskWork::copy};
  bool startPending = false;
  Figures figures;
  Tasks tasks;  // last: its tasks use what is above
};

struct SyncRounds::Round {
  struct Member {
    Syncable* who = nullptr;  // the shard's alone; null: forgotten
    Unsynced what = {};
    bool isCold = false;
    std::optional<kj::Exception> failure = {};
  };

  Round(State& state, DiskWork kind, DiskTurnRef granted)
      : scheduler(state.scheduler),
        work(kind),
        turn(std::move(granted)),
        burstBytes(turn ? turn->bytes() : scheduler.burstBytes()),
        began(state.shard.now()) {
    members.reserve(kRoundLogsMax);  // the logs point into it
  }

  bool isLong() const { return work == DiskWork::sync && dirtyBytes / 4 > burstBytes; }

  // On the pool.
  void writeBack(DirtyRange& range, uint64_t bytes);
  void sync(FileSystem& files);
  template <class Part>
  void forEachMember(Part part);

  DiskScheduler& scheduler;
  const DiskWork work;
  DiskTurnRef turn;  // null: an acknowledgement waits
  const uint64_t burstBytes;
  const Instant began;
  std::vector<Member> members;
  uint64_t dirtyBytes = 0;
  bool syncs = true;  // otherwise it writes back one range
};

template <class Part>
void SyncRounds::Round::forEachMember(Part part) {
  for (Member& member : members) {
    try {
      if (!member.failure) part(member);
    } catch (...) {
      member.failure.emplace(caughtException());
    }
  }
}

void SyncRounds::Round::writeBack(DirtyRange& range, uint64_t bytes) {
  const DiskTimer timer(scheduler, work, {.bytes = bytes});
  range.file->writeBack(range.first, range.first + bytes);
  range.first += bytes;
}

void SyncRounds::Round::sync(FileSystem& files) {
  // A sync puts all dirty pages into the disk's queue at once, and the journal's next frame would wait behind them.
  DiskCost cost{.roundTrips = 2, .syncs = true};
  size_t fileCount = 0, directoryCount = 0;
  forEachMember([&](Member& member) {
    for (DirtyRange& range : member.what.dirty) {
      while ((range.end - range.first) / 2 >= burstBytes) writeBack(range, burstBytes);
      cost.bytes += range.end - range.first;
    }
    fileCount += member.what.files.size();
    directoryCount += member.what.directories.size();
  });
  cost.bytes += fileCount * kSyncOverheadBytes;
  cost.operations = 2 * fileCount + directoryCount + 1;  // XFS writes the last page by itself
  cost.roundTrips += directoryCount > 0;
  std::optional<DiskTimer> timer;
  if (fileCount > 0) timer.emplace(scheduler, work, cost);
  // With all writes under way, the file system commits its metadata about once for the whole round. With all of them
  // done, it does so exactly once.
  const bool awaitsAll = members.size() > 1 && !scheduler.isFast();
  forEachMember([&](Member& member) {
    if (!awaitsAll && &member == &members.front()) return;
    for (const FileRef& file : member.what.files) file->startSync();
  });
  if (awaitsAll) {
    forEachMember([](Member& member) {
      for (const FileRef& file : member.what.files) file->writeBack(0, INT64_MAX);
    });
  }
  std::set<std::string> directories;
  forEachMember([&](Member& member) { syncLog(files, member.what, member.isCold, directories); });
}

SyncRounds::SyncRounds(Shard& shard, uint32_t parallel) : state_(std::make_shared<State>(shard, parallel)) {
  MQ_CHECK(parallel > 0);
}

SyncRounds::~SyncRounds() { state_->tasks.cancelAll(); }

const SyncRounds::Figures& SyncRounds::figures() const { return state_->figures; }

void SyncRounds::forget(Syncable& who) {
  who.waitingLater_ = who.wantsStep_ = false;
  if (std::exchange(who.isQueuedForStep_, false)) {
    std::erase(state_->ofWarmLogs.logs, &who);
    std::erase(state_->ofColdLogs.logs, &who);
  }
  if (std::exchange(who.waiting_, false)) std::erase(state_->waiting, &who);
  if (auto place = std::exchange(who.round_, nullptr)) *place = nullptr;
}

// --- syncs that an acknowledgement waits for

void SyncRounds::request(Syncable& who) {
  if (std::exchange(who.waiting_, true) || who.round_) return;
  queueUrgent(who);
  startSoon();
}

void SyncRounds::queueUrgent(Syncable& who) {
  std::deque<Syncable*>& waiting = state_->waiting;
  waiting.insert(who.isInternal() ? std::ranges::find_if_not(waiting, &Syncable::isInternal) : waiting.end(), &who);
}

// At the end of the turn, when it is known how many there are to share out.
void SyncRounds::startSoon() {
  State& state = *state_;
  if (state.running >= state.roundsMax() || std::exchange(state.startPending, true)) return;
  state.tasks.add(kj::evalLast([this] {
    state_->startPending = false;
    start();
  }));
}

void SyncRounds::start() {
  State& state = *state_;
  const size_t parallel = state.roundsMax();
  const size_t share = std::min((state.waiting.size() + parallel - 1) / parallel, kRoundLogsMax);
  while (state.running < state.roundsMax() && !state.waiting.empty()) {
    auto round = std::make_shared<Round>(state, DiskWork::sync, nullptr);
    for (; !state.waiting.empty() && round->members.size() < share && round->dirtyBytes < round->burstBytes;
         state.waiting.pop_front())
      addSync(round, *state.waiting.front());
    ++state.running;
    state.runningLong += round->isLong();
    run(std::move(round));
  }
}

// --- steps

void SyncRounds::requestLater(Syncable& who) {
  if (who.waiting_ || std::exchange(who.waitingLater_, true)) return;
  who.bytesBeforeSync_ = who.dirtyBytes();
  queueForStep(who);
}

void SyncRounds::requestWriteBack(Syncable& who) {
  who.wantsStep_ = true;
  queueForStep(who);
}

void SyncRounds::queueForStep(Syncable& who) {
  if (who.round_ || who.waiting_ || std::exchange(who.isQueuedForStep_, true)) return;
  StepQueue& queue = who.isCold() ? state_->ofColdLogs : state_->ofWarmLogs;
  queue.logs.push_back(&who);
  if (!std::exchange(queue.isServed, true)) state_->tasks.add(runSteps(queue));
}

Co<void> SyncRounds::runSteps(StepQueue& queue) {
  State& state = *state_;
  while (!queue.logs.empty()) {
    const Syncable& first = *queue.logs.front();
    DiskTurnRef turn = co_await state.scheduler.turn(
        state.shard, queue.work,
        first.waitingLater_ ? UINT64_MAX : std::max(first.dirtyBytes(), state.scheduler.stepBytes()));
    auto round = std::make_shared<Round>(state, queue.work, std::move(turn));
    fillStep(round, queue);
    if (!round->members.empty()) run(std::move(round));
  }
  queue.isServed = false;
}

// With the write-back of one log, or the syncs of several.
void SyncRounds::fillStep(const std::shared_ptr<Round>& round, StepQueue& queue) {
  for (uint64_t left = round->burstBytes; !queue.logs.empty() && round->members.size() < kRoundLogsMax && left > 0;) {
    Syncable& who = *queue.logs.front();
    const bool isFree = !who.round_ && !who.waiting_;  // otherwise it returns after that round
    // What is appended meanwhile does not put the sync off.
    const uint64_t before = std::min(who.bytesBeforeSync_, who.dirtyBytes());
    const bool syncs = who.waitingLater_ && before <= left;
    if (isFree && !syncs && !round->members.empty()) return;
    queue.logs.pop_front();
    who.isQueuedForStep_ = false;
    if (!isFree || !(who.waitingLater_ || who.wantsStep_)) continue;
    who.wantsStep_ = false;
    if (const std::optional<DirtyRange> range = syncs ? std::nullopt : who.takeDirty(left)) {
      who.bytesBeforeSync_ = before - std::min(before, range->end - range->first);
      who.round_ = {round, &round->members.emplace_back(&who, Unsynced{.dirty = {*range}}).who};
      round->syncs = false;
      return;
    }
    if (!who.waitingLater_) continue;
    left -= std::min(left, who.dirtyBytes() + std::max(kSyncAsBytes, state_->scheduler.seekBytes() / 4));
    addSync(round, who);
  }
}

// --- rounds

void SyncRounds::addSync(const std::shared_ptr<Round>& round, Syncable& who) {
  Round::Member& member = round->members.emplace_back(&who);
  who.waiting_ = who.waitingLater_ = who.wantsStep_ = false;
  who.round_ = {round, &member.who};
  round->dirtyBytes += who.dirtyBytes();
  member.isCold = who.isCold();
  member.what = who.takeUnsynced();
  state_->figures.files += member.what.files.size();
}

void SyncRounds::run(std::shared_ptr<Round> round) {
  State& state = *state_;
  state.figures.rounds += round->syncs;
  auto job = [round, &files = state.shard.files()] {
    if (round->syncs) {
      round->sync(files);
    } else {
      round->forEachMember([&](Round::Member& member) {
        DirtyRange& range = member.what.dirty.front();
        round->writeBack(range, range.end - range.first);
      });
    }
    // Unpins here, so that a close that takes time does not take the loop's.
    for (Round::Member& member : round->members) member.what = {};
  };
  // The turn ends on this shard, although a log may keep the round.
  const Pool pool = round->turn ? Pool::writeBack : Pool::sync;
  DiskTurnRef turn = std::move(round->turn);
  state.shard.offload(pool, std::move(job),
                      [this, alive = std::weak_ptr<State>(state_), round, turn = std::move(turn)]() mutable {
                        turn = nullptr;
                        if (!alive.expired()) finish(*round);
                      });
}

void SyncRounds::finish(Round& round) {
  State& state = *state_;
  for (Round::Member& member : round.members) {
    Syncable* who = member.who;
    if (who == nullptr) continue;
    who->round_ = nullptr;
    if (who->waiting_) queueUrgent(*who);
    if (member.failure) {
      who->syncFailed(*member.failure);
    } else if (round.syncs) {
      who->synced();
    } else {
      who->wroteBack();
    }
    if (who->waitingLater_ || who->wantsStep_) queueForStep(*who);
  }
  if (round.syncs) state.figures.time.observe(state.shard.now() - round.began);
  state.running -= round.work == DiskWork::sync;
  state.runningLong -= round.isLong();
  start();
}

}  // namespace mq::storage
