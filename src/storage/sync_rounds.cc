#include "storage/sync_rounds.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "base/check.h"
#include "runtime/tasks.h"

namespace mq::storage {
namespace {

constexpr size_t kRoundLogsMax = 32;    // the first of them waits for the last
constexpr uint64_t kWarmBytes = 2_MiB;  // an append to a page that has left would have to read it first

void sync(FileSystem& files, const Unsynced& what) {
  for (const FileRef& file : what.files) {
    file->sync();
    if (what.isCold) file->evict(0, std::max(file->size(), kWarmBytes) - kWarmBytes);
  }
  for (const std::string& directory : what.directories) files.syncDirectory(directory);
}

}  // namespace

struct SyncRounds::State {
  State(Shard& s, uint32_t p) : shard(s), parallel(p), tasks(s.log(), "sync-round-failed") {}

  Shard& shard;
  uint32_t parallel;
  std::deque<Syncable*> waiting;  // and in no round; the earliest first
  size_t running = 0;             // rounds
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
};

SyncRounds::SyncRounds(Shard& shard, uint32_t parallel) : state_(std::make_shared<State>(shard, parallel)) {
  MQ_CHECK(parallel > 0);
}

SyncRounds::~SyncRounds() { state_->tasks.cancelAll(); }

void SyncRounds::request(Syncable& who) {
  if (std::exchange(who.waiting_, true) || who.round_) return;
  state_->waiting.push_back(&who);
  startSoon();
}

void SyncRounds::forget(Syncable& who) {
  if (std::exchange(who.waiting_, false)) std::erase(state_->waiting, &who);
  if (auto place = std::exchange(who.round_, nullptr)) *place = nullptr;
}

bool SyncRounds::busy() const { return state_->running > 0 || !state_->waiting.empty(); }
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
  while (state.running < state.parallel && !state.waiting.empty()) run(std::min(share, state.waiting.size()));
}

void SyncRounds::run(size_t logs) {
  State& state = *state_;
  auto round = std::make_shared<Round>(std::vector<Round::Member>(logs), state.shard.now());
  for (Round::Member& member : round->members) {
    member.who = state.waiting.front();
    state.waiting.pop_front();
    member.who->waiting_ = false;
    member.who->round_ = {round, &member.who};
    member.what = member.who->takeUnsynced();
    state.figures.files += member.what.files.size();
  }
  ++state.figures.rounds;
  ++state.running;
  state.shard.offload(
      Pool::sync,
      [round, &files = state.shard.files()] {
        for (Round::Member& member : round->members) {
          try {
            sync(files, member.what);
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
    if (member.failure) {
      who->syncFailed(*member.failure);
    } else {
      who->synced();
    }
  }
  state.figures.time.observe(state.shard.now() - round.began);
  --state.running;
  start();
}

}  // namespace mq::storage
