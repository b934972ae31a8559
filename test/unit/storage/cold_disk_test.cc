// What a start, a load and the scrubber read from a disk whose page cache is empty.
#include <doctest/doctest.h>

#include <set>

#include <kj/vector.h>

#include "journal_site.h"
#include "storage/file_names.h"

namespace mq::storage::test {
namespace {

constexpr auto kStops = JournalSite::Then::stop, kCrashes = JournalSite::Then::crash,
               kIsKilled = JournalSite::Then::kill;
const std::string kColdFolder = "/data/t-0";

// Without the site's model, which reads the whole log at each start.
Co<Log*> openNumbered(JournalSite& site, int index) {
  const Result<Log*> log = co_await site.logs(0).open({"t", index}, Life::idOf("t"), site.settings);
  co_return log.value();
}
Co<Log*> openCold(JournalSite& site) { return openNumbered(site, 0); }

// 100 batches of 10 kB. Each tenth is a transaction that aborts, so the log ends at 110.
Co<void> fillWithAborts(JournalSite& site) {
  Log& log = *co_await openCold(site);
  for (int i = 0; i < 100; ++i) {
    const BatchSpec spec{
        .valueBytes = 10'000, .producer = ProducerId(i), .epoch = 0, .sequence = 0, .transactional = i % 10 == 0};
    co_await put(log, makeBatch(spec));
    if (!spec.transactional) continue;
    Buffer marker = record::endTxnMarker(record::ControlType::abort, spec.producer, 0, 0, site.node.wallNow());
    const auto appended =
        co_await log.append({.bytes = marker, .origin = Origin::coordinator, .leaderEpoch = site.epoch});
    REQUIRE(appended.has_value());
    log.setHighWatermark(log.end());
    co_await log.whenDurable(log.end());
  }
  co_await site.world.sleep(60s);
}

Co<void> checkAborts(JournalSite& site) {
  Log& log = *co_await openCold(site);
  CHECK(readAll(log, Offset(0)).values.size() == 100);
  for (Offset at(0); at < log.end(); at = at + 1) co_await log.prepareRead({at, log.end()}, 1);
  CHECK(log.abortedTransactions(Offset(0), log.end()).value().size() == 10);
  const Appended again =
      co_await put(log, makeBatch({.valueBytes = 10'000, .producer = ProducerId(1), .epoch = 0, .sequence = 0}));
  CHECK(again.duplicate);
}

Co<void> onlyOpen(JournalSite& site) { co_await openCold(site); }

TEST_CASE("cold disk: a start reads no sealed segment, but notices one that has changed") {
  JournalSite site;
  site.settings.segmentBytes = 50'000;
  REQUIRE(site.live(kStops, fillWithAborts) == "");
  std::set<Offset> read;
  site.disk.setFault([&](sim::DiskOperation operation, const std::string& path) {
    const std::string name = path.substr(path.rfind('/') + 1);
    if (const auto parsed = parseFileName(name); parsed && operation == sim::DiskOperation::read)
      read.insert(parsed->base);
    return 0;
  });
  REQUIRE(site.live(kStops, onlyOpen) == "");
  CHECK(*read.begin() > Offset(100));

  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
    const std::string path = filePath(kColdFolder, Offset(0), suffix), before = site.mount()->readFile(path, 1_MiB);
    REQUIRE(site.disk.flipBit(path, 7, 0));
    CHECK(site.live(kStops, checkAborts) == "");
    CHECK(site.mount()->readFile(path, 1_MiB) == before);
  }

  const auto files = site.mount();
  const std::string first = filePath(kColdFolder, Offset(0), kLogSuffix);
  const uint64_t size = files->open(first, OpenMode::read)->size();
  files->open(first, OpenMode::readWrite)->truncate(size / 2);
  std::string outcome = "stays offline";
  SUBCASE("it is shorter") {}
  SUBCASE("it has the same size") {
    files->open(first, OpenMode::readWrite)->truncate(size);
    outcome = "are no longer served";
  }
  CHECK(site.live(kIsKilled, onlyOpen) == "");
  CHECK(site.lines.has(outcome));
}

Co<void> appendBehindEvictedDamage(JournalSite& site) {
  Log& log = *co_await openCold(site);
  co_await put(log, makeBatch({.valueBytes = 100}));
  co_await log.whenDurable(log.end());
  co_await site.world.sleep(2s);
  const std::string path = filePath(kColdFolder, Offset(0), kLogSuffix);
  REQUIRE(site.disk.flipBit(path, 90, 0));
  site.mount()->open(path, OpenMode::read)->evict(0, 1_MiB);
  co_await put(log, makeBatch({.valueBytes = 100}));
  CHECK(log.read(Offset(0), 1_MiB, log.end(), true).errorCode() == Error::kafkaStorageError);
}

TEST_CASE("cold disk: recent bytes that an append has reloaded are checked before they are served") {
  JournalSite site;
  site.options.journalBytes = 0;
  CHECK(site.live(kIsKilled, appendBehindEvictedDamage) == "");
}

TEST_CASE("cold disk: after a kill, a start reads the active segment from its newest snapshot on") {
  for (const std::string_view damaged : {std::string_view(), kOffsetIndexSuffix, kTransactionIndexSuffix}) {
    JournalSite site;
    site.node.options().diskSizes.snapshotBytes = 150'000;
    REQUIRE(site.live(kIsKilled, fillWithAborts) == "");
    const auto isSnapshot = [](const DirectoryEntry& entry) { return entry.name.ends_with(kSnapshotSuffix); };
    CHECK(std::ranges::count_if(site.mount()->list(kColdFolder), isSnapshot) <= 5);
    if (!damaged.empty()) REQUIRE(site.disk.flipBit(filePath(kColdFolder, Offset(0), damaged), 7, 0));
    uint64_t scanned = 0;
    const auto body = [&](JournalSite& s) {
      return kj::Promise<void>(checkAborts(s)).then([&] { scanned = site.logs(0).figures().scannedBytes; });
    };
    CHECK(site.live(kIsKilled, body) == "");
    CHECK(scanned / 100'000 == (damaged.empty() ? 0 : 10));
  }
}

TEST_CASE("cold disk: a snapshot that another thread removes first is no failure of the disk") {
  JournalSite site;
  site.node.options().diskSizes.snapshotBytes = 150'000;
  std::set<std::string> removed;
  site.disk.setFault([&](sim::DiskOperation operation, const std::string& path) {
    if (operation == sim::DiskOperation::remove && path.ends_with(kSnapshotSuffix) && removed.insert(path).second)
      site.node.shard(0).files().remove(path);
    return 0;
  });
  CHECK(site.live(kStops, fillWithAborts) == "");
  CHECK(!removed.empty());
  CHECK_MESSAGE(!site.lines.has("cannot remove"), site.lines.all());
  CHECK(site.live(kStops, checkAborts) == "");
}

TEST_CASE("cold disk: an index that retention renames before its sync is no failure of the disk") {
  JournalSite site;
  site.settings.segmentBytes = 50'000;
  const std::string index = filePath(kColdFolder, Offset(0), kTimeIndexSuffix);
  bool isSealed = false, isRenamed = false;
  site.disk.setFault([&](sim::DiskOperation operation, const std::string& path) {
    if (operation != sim::DiskOperation::open) return 0;
    isSealed |= path.ends_with(kSnapshotSuffix);
    if (isSealed && path == index && !std::exchange(isRenamed, true))
      site.node.shard(0).files().rename(path, path + std::string(kDeletedSuffix));
    return 0;
  });
  CHECK(site.live(kStops, fillWithAborts) == "");
  CHECK(isRenamed);
  CHECK_MESSAGE(!site.lines.has("cannot open"), site.lines.all());
}

TEST_CASE("cold disk: the snapshot of a roll is written when there is space again") {
  JournalSite site;
  site.settings.segmentBytes = 50'000;
  std::string refused;
  site.disk.setFault([&](sim::DiskOperation operation, const std::string& path) {
    if (operation != sim::DiskOperation::write || !path.ends_with(kSnapshotSuffix) || !refused.empty()) return 0;
    refused = path;
    return ENOSPC;
  });
  REQUIRE(site.live(kIsKilled, fillWithAborts) == "");
  CHECK(!site.mount()->readFile(refused, 1_MiB).empty());
}

TEST_CASE("cold disk: loads end in order, and a small one passes") {
  JournalSite site;
  site.disk.setCaps(sim::DiskCaps{20'000'000, 3000, 1ms});
  CHECK(site.live(kCrashes, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    Shard& shard = s.node.shard(0);
    const FileRef file = shard.files().open("/old", OpenMode::create);
    const Buffer bytes(9_MiB);
    file->write(0, bytes);
    file->sync();
    co_await s.world.sleep(1s);
    s.disk.dropCache();
    const uint64_t before = s.disk.pagesRead();
    std::vector<uint64_t> readByThen(9);
    auto loads = kj::heapArrayBuilder<kj::Promise<void>>(9);
    for (uint64_t i = 0; i < 9; ++i) {
      auto note = [&, i](bool) { readByThen[i] = (s.disk.pagesRead() - before) * sim::SimDisk::kPageBytes / 1_MiB; };
      loads.add(load(shard, {{file, i * 1_MiB, i < 8 ? 1_MiB : 8_KiB}}).then(kj::mv(note)).eagerlyEvaluate(nullptr));
    }
    co_await kj::joinPromises(loads.finish());
    CHECK(readByThen == std::vector<uint64_t>{1, 2, 3, 4, 5, 6, 7, 8, 0});

    s.disk.dropCache();
    std::vector<uint64_t> lengths;
    kj::Vector<kj::Promise<void>> mixed;
    for (uint64_t i = 0; i < 200; ++i) {
      const ColdRange range = i == 50    ? ColdRange{file, 7_MiB, 1_MiB}
                              : i == 199 ? ColdRange{file, 9_MiB - 1, 1}
                                         : ColdRange{file, i * 32_KiB, 32_KiB};
      mixed.add(load(shard, {range})
                    .then([&, length = range.length](bool) { lengths.push_back(length); })
                    .eagerlyEvaluate(nullptr));
    }
    co_await kj::joinPromises(mixed.releaseAsArray());
    CHECK(std::ranges::find(lengths, 1) - lengths.begin() < 20);  // the end of a file, for an append
    CHECK(std::ranges::find(lengths, 1_MiB) - lengths.begin() < 130);
  }) == "");
}

TEST_CASE("cold disk: the scrubber goes on after restarts, and leaves the page cache as it was") {
  JournalSite site;
  site.settings.segmentBytes = 100'000;
  REQUIRE(site.live(kStops, fillWithAborts) == "");
  std::vector<std::string> sealed;
  for (const DirectoryEntry& entry : site.mount()->list(kColdFolder))
    if (entry.name.ends_with(kLogSuffix)) sealed.push_back(kColdFolder + "/" + entry.name);
  sealed.pop_back();
  for (const std::string& path : sealed) REQUIRE(site.disk.flipBit(path, 5000, 0));
  site.disk.dropCache();
  site.mount()->readFile(sealed[1], 1_MiB);
  site.options.tuning.scrubBytesPerSecond = 80'000;
  site.options.scrubPassMin = 100ms;
  for (int life = 0; life < 4; ++life) {
    CHECK(!site.lines.has(sealed.back()));
    site.live(kIsKilled, [](JournalSite& s) -> Co<void> {
      co_await openCold(s);
      co_await s.world.sleep(4s);
    });
  }
  const auto files = site.mount();
  for (const std::string& path : sealed) {
    CHECK(site.lines.has(path));
    Buffer bytes(10'000);
    CHECK(files->open(path, OpenMode::read)->readCached(40'000, bytes) == (path == sealed[1] ? bytes.size() : 0));
  }
}

TEST_CASE("cold disk: the scrubber goes on after restarts in active segments too") {
  JournalSite site;
  REQUIRE(site.live(kStops, [](JournalSite& s) -> Co<void> {
    for (int index = 0; index < 10; ++index) {
      Log& log = *co_await openNumbered(s, index);
      for (int i = 0; i < 10; ++i) co_await put(log, makeBatch({.valueBytes = 10'000}));
    }
  }) == "");
  const std::string last = filePath("/data/t-9", Offset(0), kLogSuffix);
  REQUIRE(site.disk.flipBit(last, 5000, 0));
  site.options.tuning.scrubBytesPerSecond = 80'000;
  site.options.scrubPassMin = 100ms;
  site.options.scrubActiveEvery = 6s;
  for (int life = 0; life < 2; ++life) {
    CHECK(!site.lines.has(last));
    site.live(kStops, [](JournalSite& s) -> Co<void> {
      for (int index = 0; index < 10; ++index) co_await openNumbered(s, index);
      co_await s.world.sleep(12s);
    });
  }
  CHECK(site.lines.has(last));
}

TEST_CASE("cold disk: searches by time in many logs let the load of an append pass") {
  JournalSite site;
  constexpr int kLogs = 100;
  CHECK(site.live(kCrashes, [](JournalSite& s) -> Co<void> {
    std::vector<Log*> logs;
    for (int index = 0; index < kLogs; ++index) {
      logs.push_back(co_await openNumbered(s, index));
      co_await put(*logs.back(), makeBatch({.valueBytes = 10'000}));
    }
    co_await s.world.sleep(60s);
    s.disk.dropCache();
    s.disk.setCaps(sim::DiskCaps{20'000'000, 150, 1ms});
    int searched = 0;
    kj::Vector<kj::Promise<void>> searches;
    for (Log* log : logs)
      searches.add(log->offsetForTime(0).then([&](auto&&) { ++searched; }).eagerlyEvaluate(nullptr));
    co_await s.world.sleep(20ms);
    Shard& shard = s.node.shard(0);
    const FileRef file = shard.files().open(filePath("/data/t-99", Offset(0), kLogSuffix), OpenMode::read);
    co_await load(shard, {{file, file->size() - 1, 1}});
    CHECK(searched < kLogs / 2);
    co_await kj::joinPromises(searches.releaseAsArray());
  }) == "");
}

// Four segments, and a gap in the first.
Co<void> copyCompacted(JournalSite& site) {
  Log& log = *co_await openCold(site);
  Buffer batches;
  for (int64_t offset = 1; offset <= 12; ++offset) {
    Buffer batch = makeBatch({.valueBytes = 250});
    record::setBaseOffset(batch, Offset(offset));
    record::setLeaderEpoch(batch, site.epoch);
    batches.insert(batches.end(), batch.begin(), batch.end());
  }
  if (co_await log.append({.bytes = batches, .origin = Origin::replica})) co_await log.whenDurable(log.end());
}

TEST_CASE("a power cut during the copy of a compacted log leaves no hole") {
  for (int seed = 0; seed < 400; ++seed) {
    JournalSite site(seed);
    site.settings.segmentBytes = 1024;
    site.live(kCrashes, [seed](JournalSite& s) {
      s.cutPowerAt(1 + seed % 80);
      return copyCompacted(s);
    });
    site.takeCut();
    CHECK(site.live(kCrashes, [](JournalSite& s) -> Co<void> {
      Log& log = *co_await openCold(s);
      CHECK(readAll(log, Offset(0)).offsets == range(1, log.end().value()));
    }) == "");
  }
}

}  // namespace
}  // namespace mq::storage::test
