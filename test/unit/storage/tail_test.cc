// Deferred appends on a simulated disk: what is acknowledged survives, whatever happens to the tail in memory.
#include <doctest/doctest.h>

#include "journal_site.h"

namespace mq::storage::test {
namespace {

using TailSite = JournalSite;
using Ending = JournalSite::Then;

constexpr size_t kTailRecordBytes = 1500;
const std::string kFirstSegment = "/data/t-0/00000000000000000000.log";

void roomyJournal(TailSite& site) { site.options.journalBytes = 4_MiB; }

uint64_t bytesInFiles(TailSite& site) {
  uint64_t bytes = 0;
  for (const DirectoryEntry& entry : site.node.shard(0).files().list("/data/t-0"))
    if (entry.name.ends_with(".log")) bytes += entry.size;
  return bytes;
}

bool isDeferred(TailSite& site) { return bytesInFiles(site) < site.model.at(0).log->sizeBytes(); }

// Leaves acknowledged records of t-0 that are only in the journal and in memory.
Co<void> deferRecords(TailSite& site) {
  if (site.model.empty()) co_await site.begin(1);
  co_await site.appendToAll(60, kTailRecordBytes);
  for (int i = 0; i < 20 && !isDeferred(site); ++i) co_await site.append(0, kTailRecordBytes);
  REQUIRE(isDeferred(site));
}

void checkReadable(TailSite& site) {
  const ModelLog& it = site.model.at(0);
  CHECK(readAll(*it.log, Offset(0), 5000).values == it.values);
}

TEST_CASE("tail: deferred records are readable, and survive a kill and a power cut") {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    TailSite site(seed);
    roomyJournal(site);
    for (const Ending ending : {Ending::kill, Ending::crash}) {
      CHECK(site.live(ending, [](TailSite& s) -> Co<void> {
        co_await deferRecords(s);
        checkReadable(s);
      }) == "");
    }
    CHECK(site.live(Ending::stop) == "");
  }
}

TEST_CASE("tail: a replay completes a torn last block") {
  for (const bool isShort : {false, true}) {
    TailSite site;
    roomyJournal(site);
    CHECK(site.live(Ending::kill, deferRecords) == "");
    const size_t count = site.model.at(0).values.size();
    {
      const auto files = site.mount();
      const FileRef segment = files->open(kFirstSegment, OpenMode::readWrite);
      const uint64_t sector = segment->size() - 2 * sim::SimDisk::kSectorBytes;
      isShort ? segment->truncate(sector) : segment->write(sector, Buffer(sim::SimDisk::kSectorBytes));
      segment->sync();
    }
    CHECK(site.live(Ending::stop) == "");
    CHECK(site.model.at(0).values.size() == count);
  }
}

TEST_CASE("tail: a clean stop leaves whole segments without padding, and format 1") {
  TailSite site;
  uint64_t size = 0;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  CHECK(site.live(Ending::stop, [&](TailSite& s) -> Co<void> {
    co_await deferRecords(s);
    size = s.model.at(0).log->sizeBytes();
  }) == "");
  CHECK(site.mount()->readFile(kFirstSegment, 1_GiB).size() == size);
  CHECK(site.hasFormat(1));
}

TEST_CASE("tail: a log that becomes idle writes its tail, and returns its memory") {
  TailSite site;
  CHECK(site.live(Ending::crash, [](TailSite& s) -> Co<void> {
    co_await deferRecords(s);
    CHECK(s.directory->tailBytes() > 0);
    co_await s.world.sleep(900ms);
    CHECK(!isDeferred(s));
    CHECK(s.directory->tailBytes() == 0);
    checkReadable(s);
  }) == "");
}

TEST_CASE("tail: power cuts at every step of writes, rolls, truncations and a deletion") {
  auto rolling = [](TailSite& site) { site.settings.segmentBytes = 40'000; };
  cutAtEveryStep(nullptr, deferRecords, [](TailSite& s) { return s.appendToAll(30, kTailRecordBytes); });
  cutAtEveryStep(rolling, deferRecords, [](TailSite& s) { return s.appendToAll(30, kTailRecordBytes); });
  cutAtEveryStep(nullptr, deferRecords, [](TailSite& s) -> Co<void> {
    co_await s.truncate(0, s.model.at(0).values.size() - 2);
    co_await s.appendToAll(8, kTailRecordBytes);
  });
  cutAtEveryStep(nullptr, deferRecords, [](TailSite& s) { return s.remove(0); });
}

// As with durability=page-cache, or else with acks=0.
Co<void> appendWithoutJournal(TailSite& s, bool isPageCache) {
  ModelLog& it = s.model.at(0);
  if (isPageCache) s.settings.durability = config::Durability::pageCache;
  it.log->setSettings(s.settings);
  Buffer batch = makeBatch({.timestamp = s.node.wallNow().value(), .value = 777});
  const auto appended = co_await it.log->append(
      {.bytes = batch, .origin = Origin::client, .leaderEpoch = s.epoch, .awaitsDurability = isPageCache});
  REQUIRE(appended.has_value());
  it.values.emplace_back("777");
}

TEST_CASE("tail: an append that does not wait for the journal is in the file when it is answered") {
  for (const bool isPageCache : {false, true}) {
    TailSite site;
    roomyJournal(site);
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    CHECK(site.live(Ending::kill, [&](TailSite& s) -> Co<void> {
      co_await deferRecords(s);
      co_await appendWithoutJournal(s, isPageCache);
      CHECK(!isDeferred(s));
    }) == "");
    const size_t count = site.model.at(0).values.size();
    CHECK(site.live(Ending::stop) == "");
    CHECK(site.model.at(0).values.size() == count);
  }
}

TEST_CASE("tail: a power cut after such an append loses no earlier record") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    TailSite site(seed);
    roomyJournal(site);
    const bool isPageCache = seed % 2 == 0;
    size_t acknowledged = 0;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    CHECK(site.live(Ending::crash, [&](TailSite& s) -> Co<void> {
      co_await deferRecords(s);
      acknowledged = s.model.at(0).values.size();
      co_await appendWithoutJournal(s, isPageCache);
    }) == "");
    CHECK(site.live(Ending::stop) == "");
    CHECK(site.model.at(0).values.size() >= acknowledged);
  }
}

TEST_CASE("tail: a failed write takes the directory offline, and the next start replays it") {
  for (const int error : {EIO, ENOSPC}) {
    TailSite site;
    roomyJournal(site);
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    site.live(Ending::stop, [&](TailSite& s) -> Co<void> {
      co_await deferRecords(s);
      s.disk.setFault([error](sim::DiskOperation operation, const std::string& path) {
        return operation == sim::DiskOperation::write && path == kFirstSegment ? error : 0;
      });
      co_await s.world.sleep(2s);
      CHECK(s.model.at(0).log->offlineReason().has_value());
    });
    CHECK(site.live(Ending::stop) == "");
    CHECK(site.lines.has("journal-replayed"));
  }
}

TEST_CASE("tail: on a disk that fills up, every acknowledged record has its space") {
  TailSite site;
  roomyJournal(site);
  const std::string error = site.live(Ending::kill, [](TailSite& s) -> Co<void> {
    co_await deferRecords(s);
    s.disk.setCapacity(s.disk.used());
    co_await s.appendToAll(1000, kTailRecordBytes);
  });
  CHECK(error != "");
  CHECK(!site.lines.has("writing a segment"));
  site.disk.setCapacity(UINT64_MAX);
  CHECK(site.live(Ending::stop) == "");
}

TEST_CASE("tail: slices that nobody reads keep their bytes, stay within the budget, and hold up no append") {
  TailSite site;
  roomyJournal(site);
  CHECK(site.live(Ending::crash, [](TailSite& s) -> Co<void> {
    co_await deferRecords(s);
    Log& log = *s.model.at(0).log;
    auto bytesOf = [](const LogSlice& slice) {
      Buffer bytes(slice.length);
      REQUIRE(slice.file->read(slice.position, bytes) == bytes.size());
      return bytes;
    };
    std::vector<std::pair<LogSlice, Buffer>> held;
    for (int i = 0; i < 200; ++i) {
      const auto slice = log.read(log.end() - 3, 1_MiB, log.end(), true);
      REQUIRE(slice.has_value());
      held.emplace_back(*slice, bytesOf(*slice));
      co_await s.append(0, kTailRecordBytes);
    }
    CHECK(s.directory->tailBytes() == s.options.tailBytes);
    CHECK(!isDeferred(s));
    for (const auto& [slice, bytes] : std::exchange(held, {})) CHECK(bytesOf(slice) == bytes);
    CHECK(s.directory->tailBytes() == 0);
    checkReadable(s);
  }) == "");
  CHECK(site.live(Ending::stop) == "");
}

TEST_CASE("tail: a copy that takes the place of a segment gets none of its writes") {
  TailSite site;
  roomyJournal(site);
  site.live(Ending::kill, [](TailSite& s) -> Co<void> {
    co_await s.begin(1);
    FileSystem& files = s.node.shard(0).files();
    const std::string content = files.readFile(kFirstSegment, 1_MiB);
    files.open("/data/copy", OpenMode::create)->write(0, asBytes(content));
    files.rename("/data/copy", kFirstSegment);
    for (int i = 0; i < 100; ++i) {
      co_await s.append(0, kTailRecordBytes);
      checkReadable(s);
    }
    CHECK(files.readFile(kFirstSegment, 1_MiB) == content);
  });
}

TEST_CASE("tail: a large append and that of a quiet log are written at once") {
  TailSite site;
  roomyJournal(site);
  CHECK(site.live(Ending::crash, [](TailSite& s) -> Co<void> {
    co_await deferRecords(s);
    co_await s.append(0, 70'000);
    CHECK(!isDeferred(s));
    co_await s.world.sleep(100s);
    co_await s.append(0, kTailRecordBytes);
    CHECK(!isDeferred(s));
    checkReadable(s);
  }) == "");
  CHECK(site.live(Ending::stop) == "");
}

}  // namespace
}  // namespace mq::storage::test
