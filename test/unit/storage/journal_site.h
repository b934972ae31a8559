// A data directory with a journal on a simulated disk, and a model of what its logs have promised.
#pragma once
#include <doctest/doctest.h>

#include <kj/debug.h>

#include <map>
#include <memory>

#include "log_fixture.h"
#include "sim_world.h"
#include "storage/journal/replay.h"

namespace mq::storage::test {

struct ModelLog {
  TopicId topic;
  std::vector<std::string> values;  // by offset: everything that may be there
  size_t durable = 0;               // so many of them must be there, unless they were deleted or compacted
  size_t start = 0;                 // the log start may have moved up to here
  bool isQuarantined = false;
  Log* log = nullptr;  // while the node runs
};

// The partitions of the topic "t". Even ones live on shard 0 and odd ones on shard 1.
class JournalSite {
 public:
  using Body = std::function<kj::Promise<void>(JournalSite&)>;
  enum class Then { crash, kill, stop };
  static constexpr size_t kKeys = 3;

  explicit JournalSite(uint64_t seed = 1) : world({.seed = seed}), node(world.addNode()), disk(node.disk()) {
    node.options().hasSyncedWriter = seed % 2 == 1;
    options.path = "/data";
    options.tuning = {.freeBytesMin = 0, .scrubBytesPerSecond = 0, .cleanBackoff = 20ms, .cleanMapBytes = 64_KiB};
    options.reserveBytes = 0;
    options.markInterval = 20ms;
    options.journalBytes = 256_KiB;
    options.tailBytes = 128_KiB;
    options.tailFromWritesPerSecond = 1;
    settings.retentionMs = -1;
    world.watchLog(
        [this](uint32_t, std::string_view event, std::string_view text) { lines.write(LogLevel::info, event, text); });
  }

  // One life of the node: it opens and checks every log of the model, runs the body, and ends. Returns the error that
  // ended it early, if any.
  std::string live(Then then, const Body& body = nullptr) {
    std::string error;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    world.run([&]() -> Co<void> {
      auto done = kj::newPromiseAndFulfiller<void>();
      lifeEnds_ = kj::mv(done.fulfiller);
      node.start(2, [&](Shard& first) { return serve(first, then, body, error); });
      co_await done.promise;
      if (then == Then::kill) node.kill();
      if (then != Then::kill && (then == Then::crash || isCut_)) node.crash();
      if (node.running()) node.kill();
    });
    disk.setFault(nullptr);
    return error;
  }

  // The power fails at the step-th change of the disk from now on. Nothing reaches the disk after that.
  void cutPowerAt(int step) {
    isCut_ = false;
    disk.setFault([this, step](sim::DiskOperation operation, const std::string&) mutable {
      using enum sim::DiskOperation;
      const bool changes = operation != read && operation != list && operation != lock;
      if (!isCut_ && changes && --step == 0) {
        isCut_ = true;
        lifeEnds_->fulfill();
      }
      return isCut_ ? EIO : 0;
    });
  }
  bool takeCut() { return std::exchange(isCut_, false); }

  Co<void> open(int32_t partition, TopicId topic = Life::idOf("t")) {
    auto log = co_await logs(partition).open({"t", partition}, topic, settings);
    require(log);
    model[partition].topic = topic;
    model[partition].log = *log;
  }

  // Appends one record and waits until it is acknowledged.
  Co<void> append(int32_t partition, size_t bytes = 100) {
    ModelLog& it = model.at(partition);
    const std::string key = std::to_string(it.values.size() % kKeys);
    std::string value = fmt::format("{}", ++values_);
    it.values.push_back(value);
    value.resize(bytes, '.');
    record::BatchBuilder builder({});
    builder.add({.timestamp = node.wallNow(), .key = asBytes(key), .value = asBytes(value), .headers = {}});
    const Appended appended = co_await put(*it.log, builder.build(workspace_), epoch);
    co_await it.log->whenDurable(appended.offsets.end);
    it.durable = std::max(it.durable, static_cast<size_t>(appended.offsets.end.value()));
    it.log->setHighWatermark(it.log->durableEnd());
  }

  // So many times, one record to every partition at once.
  Co<void> appendToAll(int times, size_t bytes = 100) {
    for (int i = 0; i < times; ++i) {
      auto appends = kj::heapArrayBuilder<kj::Promise<void>>(model.size());
      for (const auto& [partition, it] : model) appends.add(append(partition, bytes));
      co_await kj::joinPromises(appends.finish());
    }
  }

  // Opens the partitions from 0 on, gives each a record, and waits until they are synced and listed.
  Co<void> begin(int32_t partitions) {
    for (int32_t partition = 0; partition < partitions; ++partition) co_await open(partition);
    co_await appendToAll(1);
    co_await world.sleep(100ms);
  }

  Co<void> truncate(int32_t partition, size_t end) {
    ModelLog& it = model.at(partition);
    it.durable = std::min(it.durable, end);
    require(co_await it.log->truncateTo(Offset(static_cast<int64_t>(end))));
    it.values.resize(end);
  }

  Co<void> restartAt(int32_t partition, size_t start) {
    ModelLog& it = model.at(partition);
    it.durable = 0;
    it.start = start;
    it.values.resize(std::max(start, it.values.size()));
    require(co_await it.log->restartAt(Offset(static_cast<int64_t>(start))));
    it.values.resize(start);
  }

  Co<void> deleteTo(int32_t partition, size_t start) {
    ModelLog& it = model.at(partition);
    it.start = start;
    require(co_await it.log->deleteRecordsTo(Offset(static_cast<int64_t>(start))));
  }

  Co<void> remove(int32_t partition, Removal how = Removal::topicDeleted) {
    ModelLog& it = model.at(partition);
    it.durable = 0;
    it.isQuarantined = how == Removal::damaged;
    co_await logs(partition).remove({"t", partition}, it.topic, how);
    it = {.topic = it.topic};
  }

  LogShard& logs(int32_t partition) { return *shards_[static_cast<size_t>(partition) % 2]; }
  uint64_t syncedFiles() { return logs(0).figures().syncedFiles + logs(1).figures().syncedFiles; }
  uint64_t bypassedBytes() { return logs(0).figures().bypassedBytes + logs(1).figures().bypassedBytes; }
  std::unique_ptr<FileSystem> mount() { return disk.mount(std::make_shared<bool>(false), 0); }  // while no node runs
  bool hasFormat(int format) {
    return mount()->readFile("/data/mq-directory", 64_KiB).contains(fmt::format("format={}\n", format));
  }

  sim::SimWorld world;
  sim::SimNode& node;
  sim::SimDisk& disk;
  Options options;
  config::TopicSettings settings = plainSettings();
  LeaderEpoch epoch{1};  // of the next appends
  KeptLog lines;
  std::map<int32_t, ModelLog> model;
  LogDirectory* directory = nullptr;  // while the node runs

 private:
  template <class T>
  static void require(const Result<T>& result) {
    if (!result) throw KJ_EXCEPTION(FAILED, result.failure().message.c_str());
  }

  Co<void> serve(Shard& first, Then then, const Body& body, std::string& error) {
    std::optional<Disks> opened;
    std::optional<LogShard> even, odd;
    try {
      directory = &opened.emplace(first, DisksOptions{.home = options}, DirectoryOwner{.node = NodeId(1)}).home();
      shards_ = {&even.emplace(first, *opened), &odd.emplace(node.shard(1), *opened)};
      for (auto& [partition, it] : model) {
        co_await open(partition, it.topic);
        if (!isCut_) check(it);
      }
      if (body) co_await body(*this);
      if (then == Then::stop) {
        co_await even->close();
        co_await odd->close();
        co_await opened->close();
      }
    } catch (const kj::Exception& reason) {
      error = describe(reason);
    }
    lifeEnds_->fulfill();
    co_await kj::Promise<void>(kj::NEVER_DONE);
  }

  // What is there was appended at that offset, and what was acknowledged is there. The model then takes it over.
  void check(ModelLog& it) {
    INFO(lines.all());
    // A move to quarantine that was cut short leaves a missing log, which its replica then removes again.
    if (it.isQuarantined && it.log->offlineReason().value_or("").contains("is missing")) return;
    REQUIRE(it.log->offlineReason().value_or("") == "");
    const auto start = static_cast<size_t>(it.log->start().value()), end = static_cast<size_t>(it.log->end().value());
    REQUIRE(start <= it.start);
    REQUIRE(end >= it.durable);
    REQUIRE(it.log->durableEnd().value() >= static_cast<int64_t>(it.durable));  // or the high watermark would hide them
    REQUIRE(end <= it.values.size());
    const ReadBack found = readAll(*it.log, it.log->start());
    if (isCut_) return;
    REQUIRE(!found.failure);
    for (size_t i = 0; i < found.values.size(); ++i) {
      REQUIRE(found.values[i] == it.values.at(static_cast<size_t>(found.offsets[i])));
      REQUIRE(epochAt(it.log->epochs(), Offset(found.offsets[i])).value() == found.epochs[i]);
    }
    // Compaction keeps the last record of each key.
    for (size_t at = settings.cleanup.compacts ? end - std::min(end, kKeys) : start; at < end; ++at) {
      REQUIRE(std::ranges::count(found.offsets, static_cast<int64_t>(at)) == 1);
    }
    REQUIRE(std::ranges::is_sorted(found.offsets));
    if (settings.cleanup.compacts) REQUIRE(isCompacted(found, it.log->compactedEnd()));
    it.values.resize(end);
    it.start = start;
  }

  static bool isCompacted(const ReadBack& found, Offset below) {
    return std::ranges::count_if(found.offsets, [&](int64_t at) { return at < below.value(); }) <= int64_t{kKeys};
  }

  std::array<LogShard*, 2> shards_{};
  kj::Own<kj::PromiseFulfiller<void>> lifeEnds_;
  record::Workspace workspace_;
  bool isCut_ = false;
  int values_ = 0;
};

// Runs `before` and then `steps` in one life, with a power cut at the first change of the disk in `steps`, then at the
// second, and so on until `steps` ends without one. Each time, the next life must find what was promised.
inline void cutAtEveryStep(const std::function<void(JournalSite&)>& configure, const JournalSite::Body& before,
                           const JournalSite::Body& steps, JournalSite::Then then = JournalSite::Then::crash) {
  for (int step = 1;; ++step) {
    CAPTURE(step);
    JournalSite site(static_cast<uint64_t>(step));
    if (configure) configure(site);
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    const std::string error = site.live(then, [&](JournalSite&) -> Co<void> {
      if (before) co_await before(site);
      site.cutPowerAt(step);
      if (steps) co_await steps(site);
    });
    const bool wasCut = site.takeCut();
    REQUIRE(site.live(JournalSite::Then::crash) == "");
    if (wasCut) continue;
    REQUIRE(error == "");
    CHECK(step > 4);
    return;
  }
}

}  // namespace mq::storage::test
