#include "storage/sync_rounds.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "base/check.h"
#include "runtime/tasks.h"

namespace mq::storage {
namespace {

constexpr size_t kRoundLogsMax = 32;    // the first of them waits for the last
constexpr uint64_t kWarmBytes = 2_MiB;  // an append to a page that has left would have to read it first
constexpr size_t kLaterLogsMax = 16;
constexpr uint64_t kLaterBytesMax = 8_MiB;
constexpr uint64_t kStepsFromBytes = 1_MiB;
constexpr uint64_t kStepBytes = 256_KiB;

void writeBackInSteps(const Unsynced& what, const std::atomic<bool>& isHurried) {
  for (const FileRef& file : what.files) {
    const uint64_t size = file->size();
    for (uint64_t at = size - std::min(size, what.bytes); at + kStepBytes < size && !isHurried; at += kStepBytes)
      file->writeBack(at, at + kStepBytes);
  }
}

// `done`: the directories that this round has synced. Every name that the round is to cover existed by then.
void syncLog(FileSystem& files, const Unsynced& what, std::set<std::string>& done) {
  for (const FileRef& file : what.files) {
    file->sync();
    if (what.isCold) file->evict(0, std::max(file->size(), kWarmBytes) - kWarmBytes);
  }
  for (const std::string& directory : what.directories) {
    if (done.contains(directory)) continue;
    files.syncDirectory(directory);
    done.insert(directory);
  }
}

}  // namespace

struct SyncRounds::State {
  State(Shard& s, uint32_t p) : shard(s), parallel(p), tasks(s.log(), "sync-round-failed") {}

  Shard& shard;
  uint32_t parallel;
  std::deque<Syncable*> waiting;      // and in no round; the earliest first
  size_t running = 0;                 // rounds
  std::deque<Syncable*> later;        // may hold logs that no longer wait
  std::shared_ptr<Round> laterRound;  // the one that runs
  bool startPending = false;
  Figures figures;
  Tasks tasks;  // last: its tasks use what is above
};

struct SyncRounds::Round {
  struct Member {
    Syncable* who = nullptr;  // the shard's alone; null: forgotten
    Unsynced what;
    std::optional<kj::Exception> failure;
  };
  std::vector<Member> members;
  Instant began;
  bool isLater = false;
  std::atomic<bool> isHurried = false;

  bool takesSteps(const Member& member) const { return isLater && member.what.bytes >= kStepsFromBytes; }
};

SyncRounds::SyncRounds(Shard& shard, uint32_t parallel) : state_(std::make_shared<State>(shard, parallel)) {
  MQ_CHECK(parallel > 0);
}

SyncRounds::~SyncRounds() { state_->tasks.cancelAll(); }

void SyncRounds::request(Syncable& who) {
  if (state_->laterRound && std::ranges::count(state_->laterRound->members, &who, &Round::Member::who) > 0) hurry();
  if (std::exchange(who.waiting_, true) || who.round_) return;
  state_->waiting.push_back(&who);
  startSoon();
}

void SyncRounds::requestLater(Syncable& who) {
  if (who.waiting_ || std::exchange(who.waitingLater_, true) || who.round_) return;
  state_->later.push_back(&who);
  startSoon();
}

void SyncRounds::hurry() {
  if (state_->laterRound) state_->laterRound->isHurried = true;
}

void SyncRounds::forget(Syncable& who) {
  who.waitingLater_ = false;
  std::erase(state_->later, &who);
  if (std::exchange(who.waiting_, false)) std::erase(state_->waiting, &who);
  if (auto place = std::exchange(who.round_, nullptr)) *place = nullptr;
}

bool SyncRounds::busy() const { return state_->running > 0 || state_->laterRound || !state_->waiting.empty(); }
const SyncRounds::Figures& SyncRounds::figures() const { return state_->figures; }

// At the end of the turn, when it is known how many there are to share out.
void SyncRounds::startSoon() {
  State& state = *state_;
  if (state.running == state.parallel || std::exchange(state.startPending, true)) return;
  state.tasks.add(kj::evalLast([this] {
    state_->startPending = false;
    start();
  }));
}

void SyncRounds::start() {
  State& state = *state_;
  const size_t share = std::min((state.waiting.size() + state.parallel - 1) / state.parallel, kRoundLogsMax);
  while (state.running < state.parallel && !state.waiting.empty()) run(std::min(share, state.waiting.size()), false);
  if (!state.laterRound && !state.later.empty()) run(kLaterLogsMax, true);
}

void SyncRounds::run(size_t logs, bool isLater) {
  State& state = *state_;
  auto round = std::make_shared<Round>(std::vector<Round::Member>(), state.shard.now(), isLater);
  round->members.reserve(logs);  // the logs point into it
  std::deque<Syncable*>& queue = isLater ? state.later : state.waiting;
  for (uint64_t bytes = 0; round->members.size() < logs && !queue.empty() && (!isLater || bytes < kLaterBytesMax);) {
    Syncable* who = queue.front();
    queue.pop_front();
    if (isLater && (!who->waitingLater_ || who->waiting_ || who->round_)) continue;
    Round::Member& member = round->members.emplace_back(who);
    who->waiting_ = who->waitingLater_ = false;
    who->round_ = {round, &member.who};
    member.what = who->takeUnsynced();
    bytes += member.what.bytes;
    state.figures.files += member.what.files.size();
  }
  if (round->members.empty()) return;
  ++state.figures.rounds;
  if (isLater) {
    state.laterRound = round;
  } else {
    ++state.running;
  }
  state.shard.offload(
      Pool::sync,
      [round, &files = state.shard.files()] {
        // With all writes under way, the file system commits its metadata once for the whole round.
        for (const Round::Member& member : round->members | std::views::drop(1)) {
          if (round->takesSteps(member)) continue;
          for (const FileRef& file : member.what.files) file->startSync();
        }
        std::set<std::string> directories;
        for (Round::Member& member : round->members) {
          try {
            if (round->takesSteps(member)) writeBackInSteps(member.what, round->isHurried);
            syncLog(files, member.what, directories);
          } catch (...) {
            member.failure.emplace(caughtException());
          }
          member.what = {};  // unpins here, so that a close that takes time does not take the loop's
        }
      },
      [this, alive = std::weak_ptr<State>(state_), round] {
        if (!alive.expired()) finish(*round);
      });
}

void SyncRounds::finish(Round& round) {
  State& state = *state_;
  for (Round::Member& member : round.members) {
    Syncable* who = member.who;
    if (who == nullptr) continue;
    who->round_ = nullptr;
    if (who->waiting_) state.waiting.push_back(who);
    if (who->waitingLater_) state.later.push_back(who);
    if (member.failure) {
      who->syncFailed(*member.failure);
    } else {
      who->synced();
    }
  }
  state.figures.time.observe(state.shard.now() - round.began);
  if (round.isLater) {
    state.laterRound = nullptr;
  } else {
    --state.running;
  }
  start();
}

}  // namespace mq::storage
