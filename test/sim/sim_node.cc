#include "sim_node.h"

#include <kj/debug.h>

#include "base/check.h"
#include "runtime/disk_scheduler.h"
#include "runtime/synced_writer.h"

namespace mq::sim {

namespace {

constexpr int64_t kWallMsAtBegin = 1'767'225'600'000;  // 2026-01-01

// Log lines become part of the trace.
class SimLog final : public Logger {
 public:
  SimLog(SimLoop& loop, uint32_t node) : loop_(loop), node_(node) {}
  bool enabled(LogLevel) const override { return true; }
  void write(LogLevel level, std::string_view event, std::string_view text) override {
    static constexpr char kLetters[] = {'D', 'I', 'W', 'E'};
    loop_.tell("node {} log {} {}: {}", node_, kLetters[static_cast<size_t>(level)], event, text);
    MQ_CHECK(event != "unlisted-error", text);
    loop_.logged(node_, event, text);
  }

 private:
  SimLoop& loop_;
  const uint32_t node_;
};

}  // namespace

class SimShard final : public Shard, private SyncedWriter {
 public:
  SimShard(SimNode& node, uint32_t index, Prng random, std::unique_ptr<Network> network);

  uint32_t index() const override { return index_; }
  uint32_t count() const override;
  Instant now() const override { return node_.loop_.now(); }
  WallMs wallNow() const override { return node_.wallNow(); }
  kj::Timer& timer() override { return node_.loop_.timer(); }
  Prng& random() override { return random_; }
  Logger& log() override;
  FileSystem& files() override;
  DiskScheduler& scheduler(DiskIndex disk) override;
  Network& network() override { return *network_; }
  SyncedWriter* syncedWriter() override { return node_.options_.hasSyncedWriter ? this : nullptr; }
  void post(uint32_t shard, Task task) override;
  void offload(Pool pool, Task job, Task done) override;
  void offloadTo(DiskIndex disk, Pool pool, Task job, Task done) override;
  void spawn(kj::Promise<void> task) override { spawned_.add(kj::mv(task)); }
  void atEnd(Task task) override { atEnd_.push_back(std::move(task)); }
  const TurnStats& turns() const override { return turns_; }
  Duration turnLength() override { return node_.options_.turn.max > 0s ? node_.options_.turn.draw(fate_) : 0s; }

  void cancel();  // what is under way
  void finish();  // the atEnd() tasks

 protected:
  Shard& at(uint32_t shard) override { return node_.shard(shard); }

 private:
  void write(FileRef file, uint64_t offset, Bytes bytes, Done done) override;
  const Latency& latency(Pool pool) const;
  void runJob(Pool pool, Duration rest, Task job, Task done);
  void finishJob(Pool pool, Instant earliest, Instant end, Task done);
  // At `when` or after what this shard sent there before.
  void deliver(uint32_t to, Instant when, Task task);
  Task unlessHung(uint32_t shard, Task task);

  SimNode& node_;
  const uint32_t index_;
  Prng random_;  // the code's
  Prng fate_;    // the world's
  std::unique_ptr<Network> network_;
  std::vector<Instant> lastDelivery_;  // by receiver
  bool ended_ = false;
  TurnStats turns_;  // code takes no time here
  std::vector<Task> atEnd_;
  Tasks spawned_;
};

struct SimNode::Process {
  std::shared_ptr<bool> frozen = std::make_shared<bool>(false);
  std::unique_ptr<SimLog> log;
  std::unique_ptr<FileSystem> files;
  std::map<DiskIndex, DiskScheduler> schedulers;
  Instant journalBusyUntil;  // it has one thread
  std::vector<std::unique_ptr<SimShard>> shards;
  Body body;  // before the promise, whose frames may use its captures
  kj::Promise<void> main = nullptr;
  std::optional<kj::Exception> failure;
  std::optional<uint32_t> hungShard;
  std::vector<Task> heldForShard, heldForDisk;
};

// --- SimShard

constexpr Duration kNoticesLiftWithin = 1s;  // a job that waits for a disk with caps

SimShard::SimShard(SimNode& node, uint32_t index, Prng random, std::unique_ptr<Network> network)
    : node_(node),
      index_(index),
      random_(random.fork()),
      fate_(random.fork()),
      network_(std::move(network)),
      spawned_(*node.process_->log, "shard_task") {}

uint32_t SimShard::count() const { return static_cast<uint32_t>(node_.process_->shards.size()); }
Logger& SimShard::log() { return *node_.process_->log; }
FileSystem& SimShard::files() { return *node_.process_->files; }

DiskScheduler& SimShard::scheduler(DiskIndex disk) {
  auto clock = [&node = node_] { return node.disk_.jobClock().now.value_or(node.loop_.now()); };
  return node_.process_->schedulers.try_emplace(disk, clock, node_.options_.diskSizes).first->second;
}

const Latency& SimShard::latency(Pool pool) const {
  switch (pool) {
    case Pool::journal:
    case Pool::writeBack:
    case Pool::metadata:
    case Pool::sync: return node_.options_.sync;
    case Pool::read: return node_.options_.read;
    case Pool::login:
    case Pool::browse:
    case Pool::search:
    case Pool::compute: return node_.options_.compute;
    case Pool::upload:
    case Pool::plugin:
    case Pool::download: return node_.options_.store;
    case Pool::background: return node_.options_.background;
  }
  MQ_CHECK(false);
}

void SimShard::deliver(uint32_t to, Instant when, Task task) {
  if (lastDelivery_.size() <= to) lastDelivery_.resize(to + 1);
  when = std::max(when, lastDelivery_[to]);
  lastDelivery_[to] = when;
  node_.loop_.at(when, &node_, unlessHung(to, std::move(task)));
}

Task SimShard::unlessHung(uint32_t shard, Task task) {
  if (shard == 0) return task;
  return [&process = *node_.process_, shard, task = std::move(task)]() mutable {
    process.hungShard == shard ? process.heldForShard.push_back(std::move(task)) : task();
  };
}

void SimShard::post(uint32_t shard, Task task) {
  if (ended_ || *node_.process_->frozen) return;
  Duration wait = shard == index_ ? 0ns : node_.options_.mailbox.draw(fate_);
  deliver(shard, now() + wait, std::move(task));
}

void SimShard::write(FileRef file, uint64_t offset, Bytes bytes, Done done) {
  const DiskIndex disk = file->disk();
  auto failure = std::make_shared<std::optional<kj::Exception>>();
  auto job = [file = std::move(file), offset, bytes, failure] {
    try {
      file->write(offset, bytes);
      file->sync();
    } catch (...) {
      failure->emplace(caughtException());
    }
  };
  offloadTo(disk, Pool::sync, std::move(job),
            [done = std::move(done), failure]() mutable { done(std::move(*failure)); });
}

void SimShard::offload(Pool pool, Task job, Task done) {
  if (ended_ || *node_.process_->frozen) return;
  if (node_.isDiskHung_ && &latency(pool) == &node_.options_.sync) {
    node_.process_->heldForDisk.emplace_back([this, pool, job = std::move(job), done = std::move(done)]() mutable {
      offload(pool, std::move(job), std::move(done));
    });
    return;
  }
  Duration whole = latency(pool).draw(fate_);
  Duration until = Duration(static_cast<int64_t>(fate_.between(0, static_cast<uint64_t>(whole.count()))));
  node_.loop_.after(until, &node_,
                    [this, pool, rest = whole - until, job = std::move(job), done = std::move(done)]() mutable {
                      runJob(pool, rest, std::move(job), std::move(done));
                    });
}

void SimShard::runJob(Pool pool, Duration rest, Task job, Task done) {
  Instant& busyUntil = node_.process_->journalBusyUntil;
  if (pool == Pool::journal && busyUntil > now()) {
    auto again = [this, rest, job = std::move(job), done = std::move(done)]() mutable {
      runJob(Pool::journal, rest, std::move(job), std::move(done));
    };
    return node_.loop_.at(std::min(busyUntil, now() + kNoticesLiftWithin), &node_, std::move(again));
  }
  JobClock& clock = node_.disk_.jobClock();
  clock = {.now = now()};
  job();
  job = nullptr;
  const Instant end = *std::exchange(clock.now, std::nullopt);
  if (pool == Pool::journal) busyUntil = end;
  finishJob(pool, now() + rest, end, std::move(done));
}

// `end` is when the disk's queue will have completed the job's calls, unless its caps are lifted before.
void SimShard::finishJob(Pool pool, Instant earliest, Instant end, Task done) {
  if (end <= now() + kNoticesLiftWithin)
    return node_.loop_.at(std::max({earliest, end, now()}), &node_, unlessHung(index_, std::move(done)));
  auto look = [this, pool, earliest, end, lifts = node_.disk_.lifts(), done = std::move(done)]() mutable {
    if (node_.disk_.lifts() != lifts) end = now();
    if (pool == Pool::journal) node_.process_->journalBusyUntil = end;
    finishJob(pool, earliest, end, std::move(done));
  };
  node_.loop_.after(kNoticesLiftWithin, &node_, std::move(look));
}

void SimShard::offloadTo(DiskIndex disk, Pool pool, Task job, Task done) {
  if (ended_ || *node_.process_->frozen) return;
  const auto slow = node_.options_.slowDisks.find(disk);
  if (slow == node_.options_.slowDisks.end() || pool == Pool::compute)
    return offload(pool, std::move(job), std::move(done));
  node_.loop_.after(slow->second.draw(fate_), &node_,
                    [this, pool, job = std::move(job), done = std::move(done)]() mutable {
                      offload(pool, std::move(job), std::move(done));
                    });
}

void SimShard::cancel() {
  ended_ = true;
  spawned_.cancelAll();
}

void SimShard::finish() {
  while (!atEnd_.empty()) {
    Task task = std::move(atEnd_.back());
    atEnd_.pop_back();
    task();
  }
  spawned_.cancelAll();
}

// --- SimNode

SimNode::SimNode(SimLoop& loop, SimNetwork& network, uint32_t id, Prng random, NodeOptions options)
    : loop_(loop), network_(network), id_(id), random_(random), options_(options), disk_(random_.fork()) {
  disk_.setClock([this] { return wallNow(); });
}

WallMs SimNode::wallNow() const {
  Duration since = loop_.now().time_since_epoch() + wallOffset_;
  return WallMs(kWallMsAtBegin + since / 1ms);
}

SimNode::~SimNode() {
  if (process_ != nullptr) destroyAbruptly(false);
}

void SimNode::start(uint32_t shards, Body body) {
  MQ_CHECK(process_ == nullptr && shards > 0, id_);
  process_ = std::make_unique<Process>();
  process_->log = std::make_unique<SimLog>(loop_, id_);
  process_->files = disk_.mount(process_->frozen, ++processes_);
  process_->body = std::move(body);
  for (uint32_t i = 0; i < shards; ++i) {
    process_->shards.push_back(
        std::make_unique<SimShard>(*this, i, random_.fork(), network_.attach(id_, process_->frozen)));
  }
  network_.hostUp(id_);
  loop_.tell("node {} start {}", id_, processes_);
  loop_.after(0ns, this, [this] { begin(); });
}

void SimNode::begin() {
  Process& process = *process_;
  process.main = kj::evalNow([&] { return process.body(*process.shards[0]); })
                     .then([] {}, [&process](kj::Exception&& exception) { process.failure.emplace(kj::mv(exception)); })
                     .then([this] {
                       // Through the loop: the promise cannot be destroyed by its own event.
                       loop_.after(0ns, this, [this] { end(std::move(process_)); });
                     })
                     .eagerlyEvaluate(nullptr);
}

void SimNode::destroyAbruptly(bool powerLost) {
  *process_->frozen = true;
  network_.hostDown(id_, powerLost);
  end(std::move(process_));
}

void SimNode::end(std::unique_ptr<Process> process) {
  loop_.tell("node {} ends{}", id_, *process->frozen ? " abruptly" : process->failure ? " by failure" : "");
  process_ = std::move(process);  // its destructors still ask for shards, log and files
  process_->main = nullptr;
  for (auto& shard : process_->shards) shard->cancel();
  loop_.takeBack(this).clear();
  process_->heldForShard.clear();
  process_->heldForDisk.clear();
  for (size_t i = process_->shards.size(); i-- > 0;) process_->shards[i]->finish();
  network_.hostDown(id_, false);
  *process_->frozen = true;  // a handle that somebody kept is of no use
  auto failure = std::move(process_->failure);
  process_ = nullptr;
  for (auto& waiting : std::exchange(waiting_, {})) {
    if (failure) {
      waiting->reject(kj::cp(*failure));
    } else {
      waiting->fulfill();
    }
  }
}

void SimNode::hangDisk(bool hangs) {
  isDiskHung_ = hangs;
  if (hangs || process_ == nullptr) return;
  for (Task& task : std::exchange(process_->heldForDisk, {})) task();
}

void SimNode::hangShard(std::optional<uint32_t> index) {
  MQ_CHECK(index != 0U);
  if (process_ == nullptr) return;
  process_->hungShard = index;
  for (Task& task : std::exchange(process_->heldForShard, {})) task();
}

void SimNode::crash() {
  if (process_ == nullptr) return;
  loop_.tell("node {} crash", id_);
  destroyAbruptly(true);
  disk_.loseUnsynced();
}

void SimNode::kill() {
  if (process_ == nullptr) return;
  loop_.tell("node {} kill", id_);
  destroyAbruptly(false);
}

kj::Promise<void> SimNode::ended() {
  if (process_ == nullptr) return kj::READY_NOW;
  auto pair = kj::newPromiseAndFulfiller<void>();
  waiting_.push_back(kj::mv(pair.fulfiller));
  return kj::mv(pair.promise);
}

Shard& SimNode::shard(uint32_t index) { return *process_->shards[index]; }

}  // namespace mq::sim
