// The disk's scheduler, on a simulated disk with caps: write-back, checkpoints, and which logs use the journal.
#include <doctest/doctest.h>

#include "../seeds.h"
#include "journal_site.h"
#include "runtime/disk_scheduler.h"
#include "storage/cold_range.h"
#include "storage/durable_by.h"

namespace mq::storage::test {
namespace {

constexpr sim::DiskCaps kShortOfBytes{4'000'000, 3000, 1ms}, kShortOfOperations{8'000'000, 100, 1ms};
constexpr int32_t kCappedLogs = 16;
constexpr size_t kCappedRecordBytes = 16'000;

struct CappedSite : JournalSite {
  explicit CappedSite(std::optional<sim::DiskCaps> caps, uint64_t seed = 1) : JournalSite(seed) {
    options.journalBytes = 64_MiB;
    options.tailBytes = 4_MiB;
    options.markInterval = 3s;
    disk.setCaps(caps);
  }
};

DiskFigures figuresOf(JournalSite& site) { return site.directory->diskFigures(); }

Co<void> keepAppending(JournalSite& site, int32_t partition, Instant until, Duration pause) {
  while (site.world.now() < until) {
    co_await site.append(partition, kCappedRecordBytes);
    co_await site.world.sleep(pause);
  }
}

// Each log gets one record after the other. Returns the share of the bytes that bypassed the journal.
Co<double> loadAll(JournalSite& site, Duration time, Duration pause = 0ms) {
  auto appended = [&] { return site.logs(0).figures().appendedBytes + site.logs(1).figures().appendedBytes; };
  const uint64_t bytes = appended(), bypassed = site.bypassedBytes();
  auto loads = kj::heapArrayBuilder<kj::Promise<void>>(site.model.size());
  for (const auto& [partition, log] : site.model)
    loads.add(keepAppending(site, partition, site.world.now() + time, pause));
  co_await kj::joinPromises(loads.finish());
  co_return static_cast<double>(site.bypassedBytes() - bypassed) / static_cast<double>(appended() - bytes);
}

TEST_CASE("scheduler: logs leave the journal while the disk is short of throughput, and return when it has room") {
  CappedSite site(kShortOfBytes);
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    co_await s.begin(kCappedLogs);
    const double withRoom = co_await loadAll(s, 2s, 400ms);
    CHECK(withRoom == 0);
    co_await loadAll(s, 4s);
    const double atLimit = co_await loadAll(s, 5s);
    CHECK(atLimit > 0.8);
    CHECK(figuresOf(s).limit == DiskLimit::bytes);
    CHECK(static_cast<double>(figuresOf(s).bytesPerSecondMax) == doctest::Approx(4e6).epsilon(0.2));
    co_await loadAll(s, 30s, 400ms);
    const double afterwards = co_await loadAll(s, 2s, 400ms);
    CHECK(afterwards == 0);
    CHECK(figuresOf(s).limit == DiskLimit::none);
  }) == "");
  CHECK(site.live(JournalSite::Then::stop) == "");
}

TEST_CASE("scheduler: logs return to the journal when the disk's cap of operations drops") {
  CappedSite site(kShortOfBytes);
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    co_await s.begin(kCappedLogs);
    co_await loadAll(s, 4s);
    s.disk.setCaps(sim::DiskCaps{4'000'000, 60, 1ms});
    co_await loadAll(s, 8s);
    const double bypassing = co_await loadAll(s, 6s);
    CHECK(bypassing < 0.4);
  }) == "");
}

TEST_CASE("scheduler: logs stay in the journal when it takes nearly all of the disk's operations") {
  CappedSite site(sim::DiskCaps{4'000'000, 60, 1ms});
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    co_await s.begin(kCappedLogs);
    co_await loadAll(s, 10s);
    const double bypassing = co_await loadAll(s, 15s);
    CHECK(bypassing == 0);
  }) == "");
}

TEST_CASE("scheduler: power cuts while logs enter and leave the journal") {
  for (uint64_t seed = 1; seed <= (kRunsAllSeeds ? 12 : 2); ++seed) {
    CappedSite site(seed % 3 == 0 ? sim::DiskCaps{1'000'000, 40, 1ms} : sim::DiskCaps{1'000'000, 3000, 1ms}, seed);
    site.settings.segmentBytes = 200'000;
    site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
      co_await s.begin(kCappedLogs / 2);
      co_await loadAll(s, 1500ms);
      s.cutPowerAt(1 + static_cast<int>(s.world.random().below(400)));
      co_await loadAll(s, 20s);
    });
    CHECK(site.takeCut());
    CHECK(site.live(JournalSite::Then::stop) == "");
  }
}

TEST_CASE("scheduler: checkpoints end under a load that does not, so a replay stays within the journal") {
  CappedSite site(kShortOfOperations);
  site.options.journalBytes = 4_MiB;
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    co_await s.begin(4);
    for (int round = 0; round < 3; ++round) {
      const uint64_t checkpoints = s.directory->journalFigures().checkpoints;
      co_await loadAll(s, 4s);
      CHECK(s.directory->journalFigures().checkpoints > checkpoints);
      CHECK(s.directory->journalFigures().fileBytes <= s.options.journalBytes);
    }
  }) == "");
  CHECK(site.live(JournalSite::Then::stop, [](JournalSite& s) -> Co<void> {
    CHECK(s.directory->journalFigures().replayedBytes <= s.options.journalBytes);
    co_return;
  }) == "");
}

TEST_CASE("scheduler: segments are written back without a checkpoint, and a failed step is a failed sync") {
  CappedSite site(kShortOfBytes);
  site.live(JournalSite::Then::stop, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    const uint64_t files = s.syncedFiles();
    co_await loadAll(s, 3s, 20ms);
    CHECK(s.syncedFiles() == files);
    CHECK(figuresOf(s).uses[static_cast<size_t>(DiskWork::writeBack)].bytes + 512_KiB > s.model[0].log->sizeBytes());
    s.disk.setFault([isFirst = true](sim::DiskOperation operation, const std::string& path) mutable {
      return operation == sim::DiskOperation::sync && path.ends_with(".log") && std::exchange(isFirst, false) ? EIO : 0;
    });
    co_await loadAll(s, 3s, 20ms);
  });
  CHECK(site.lines.has("directory-offline"));
  CHECK(site.live(JournalSite::Then::stop) == "");
  CHECK(site.lines.has("journal-replayed"));
}

TEST_CASE("scheduler: producers that wait for no sync are slowed to the disk's pace") {
  CappedSite site(sim::DiskCaps{10'000'000, 3000, 1ms});
  site.settings.segmentBytes = 4_MiB;
  site.live(JournalSite::Then::kill, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    Log& log = *s.model[0].log;
    const Buffer batch = makeBatch({.valueBytes = 100'000});
    const Instant began = s.world.now();
    while (s.world.now() < began + 5s) {
      co_await put(log, batch);
      co_await s.world.sleep(s.world.now() < began + 2s ? 5ms : 1ms);
    }
    CHECK(log.sizeBytes() < 50'000'000 + 2 * 32_MiB + 4_MiB);  // one backlog waits, and one is in a sync
  });
}

TEST_CASE("scheduler: a step that hangs holds up no other kind of work, and its own kind for a second") {
  CappedSite site(kShortOfBytes);
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    Shard& shard = s.node.shard(0);
    const Instant began = shard.now();
    const DiskTurnRef hung = co_await shard.scheduler().turn(shard, DiskWork::coldRead, 1_MiB);
    CHECK(hung->bytes() < 1_MiB);
    co_await shard.scheduler().turn(shard, DiskWork::scrub, 1_MiB);
    CHECK(shard.now() == began);
    co_await shard.scheduler().turn(s.node.shard(1), DiskWork::coldRead, 1_MiB);
    CHECK(shard.now() - began >= 1s);
    CHECK(shard.now() - began < 3s);
  }) == "");
}

// Reads a cold file as fetches do: the first header of a range, the header behind it, and samples between them.
// Returns how many ranges still had a cold page after that.
int rangesWithGaps(const FileRef& file, uint64_t rangeBytes, uint64_t ahead) {
  file->evict(0, file->size());
  Buffer header(61), range(rangeBytes);
  int gaps = 0;
  for (uint64_t at = 0; at + rangeBytes < file->size();) {
    try {
      const CachedFile cached(file, file->size(), 0, ahead);
      cached.read(at, header);
      cached.read(at + rangeBytes, header);
      cached.probe(at, rangeBytes);
      gaps += file->readCached(at, range) < rangeBytes ? 1 : 0;
      at += rangeBytes;
    } catch (const ColdRange& cold) {
      Buffer loaded(cold.length);
      file->read(cold.position, loaded);
    }
  }
  return gaps;
}

TEST_CASE("the loads of a reader leave no cold gap for the loop to read") {
  CappedSite site(std::nullopt);
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    const FileRef file = s.node.shard(0).files().open("/old", OpenMode::create);
    Buffer bytes(4_MiB);
    file->write(0, bytes);
    file->sync();
    for (uint64_t rangeBytes = 20'000; rangeBytes < 1_MiB; rangeBytes += rangeBytes / 3)
      for (const uint64_t fetchBytes : {rangeBytes, rangeBytes / 3, rangeBytes / 5})  // a batch may exceed the fetch
        CHECK_MESSAGE(rangesWithGaps(file, rangeBytes, fetchBytes + 64_KiB) == 0, rangeBytes, " ", fetchBytes);
    co_return;
  }) == "");
}

TEST_CASE("durableBy: the first row of the table that fits decides") {
  const std::pair<WriteFacts, DurableBy> rows[] = {
      {{.mustSync = false, .isCatchUp = true, .isReplayable = false, .hasLargeCommits = true}, DurableBy::pageCache},
      {{.isCatchUp = true, .isReplayable = false, .hasLargeCommits = true}, DurableBy::pacedSync},
      {{.isReplayable = false}, DurableBy::sync},
      {{.hasLargeCommits = true}, DurableBy::sync},
      {{.roundBytes = 8_KiB, .bypassFrom = 8_KiB}, DurableBy::sync},
      {{.roundBytes = 8_KiB - 1, .bypassFrom = 8_KiB}, DurableBy::journal},
      {{}, DurableBy::journal},
  };
  for (const auto& [write, way] : rows) CHECK(durableBy(write) == way);
}

TEST_CASE("a log leaves the journal at 256 KiB a commit, and returns below 64 KiB") {
  const std::pair<uint64_t, bool> averages[] = {{256_KiB - 1, false}, {256_KiB, true},     {256_KiB - 1, true},
                                                {64_KiB, true},       {64_KiB - 1, false}, {64_KiB, false}};
  bool areLarge = false;
  for (const auto& [bytes, expected] : averages) {
    areLarge = areCommitsLarge(bytes, areLarge);
    CHECK(areLarge == expected);
  }
}

}  // namespace
}  // namespace mq::storage::test
