// A sync that no acknowledgement waits for writes a large log back in steps.
#include <doctest/doctest.h>

#include <atomic>
#include <semaphore>

#include "log_fixture.h"
#include "storage/sync_rounds.h"

namespace mq::storage {
namespace {

// Holds its first step until the test lets it go on.
struct SteppedFile final : File {
  const std::string& path() const override { return name; }
  size_t read(uint64_t, MutableBytes) const override { return 0; }
  void write(uint64_t, std::span<const Bytes>) override {}
  void truncate(uint64_t) override {}
  bool reserve(uint64_t) override { return false; }
  uint64_t size() const override { return 100_MiB; }
  int descriptor() const override { return -1; }
  void sync() override { ++syncs; }
  void writeBack(uint64_t first, uint64_t) override {
    CHECK(first >= 96_MiB);
    if (steps++ == 0) gate.acquire();
    if (fails) throw ioError("sync", name, EIO);
  }

  std::string name = "stepped";
  std::binary_semaphore gate{0};
  std::atomic<int> steps = 0;
  int syncs = 0;
  bool fails = false;
};

struct SteppedLog final : Syncable {
  Unsynced takeUnsynced() override { return {.files = {file}, .bytes = 4_MiB}; }
  void synced() override { outcomes += "synced "; }
  void syncFailed(const kj::Exception&) override { outcomes += "failed "; }

  std::shared_ptr<SteppedFile> file = std::make_shared<SteppedFile>();
  std::string outcomes;
};

using InFirstStep = std::function<void(SyncRounds&, SteppedLog&)>;

Co<void> runLaterRound(Shard& shard, SteppedLog& log, InFirstStep inFirstStep) {
  SyncRounds rounds(shard, 2);
  rounds.requestLater(log);
  while (log.file->steps == 0 && log.outcomes.empty()) co_await shard.after(1ms);
  inFirstStep(rounds, log);
  log.file->gate.release();
  while (rounds.busy()) co_await shard.after(1ms);
}

std::string syncLater(const InFirstStep& inFirstStep) {
  const TestDirectory temp;
  SteppedLog log;
  live(temp / "data", End::close, keep([&](Life& life) { return runLaterRound(life.shard, log, inFirstStep); }));
  return fmt::format("{}steps={} syncs={}", log.outcomes, log.file->steps.load(), log.file->syncs);
}

TEST_CASE("write-back: the steps cover the unsynced bytes, and a sync follows") {
  CHECK(syncLater([](SyncRounds&, SteppedLog&) {}) == "synced steps=15 syncs=1");
}

TEST_CASE("write-back: the steps end when an acknowledgement or the journal needs the sync") {
  CHECK(syncLater([](SyncRounds& rounds, SteppedLog& log) { rounds.request(log); }) == "synced synced steps=1 syncs=2");
  CHECK(syncLater([](SyncRounds& rounds, SteppedLog&) { rounds.hurry(); }) == "synced steps=1 syncs=1");
}

TEST_CASE("write-back: a failed step is a failed sync, and no sync follows that could hide it") {
  CHECK(syncLater([](SyncRounds&, SteppedLog& log) { log.file->fails = true; }) == "failed steps=1 syncs=0");
}

}  // namespace
}  // namespace mq::storage
