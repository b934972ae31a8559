// Every ordered pair of operations on a log: first on the locks alone, and then as real work on a simulated disk.
#include <doctest/doctest.h>

#include <fstream>

#include "../seeds.h"
#include "disk_site.h"
#include "record/builder.h"
#include "storage/shard_logs.h"

namespace mq::storage::test {
namespace {

constexpr std::string_view kOpNames[kLogOpCount] = {
    "append", "markGaps", "deleteSegments", "validate", "sync",     "list",    "derive", "storeStart", "checkIndexes",
    "scan",   "repair",   "clean",          "replace",  "truncate", "prepend", "move",   "switchDisk", "close"};

void forEachPair(const std::function<void(LogOp earlier, LogOp later)>& check) {
  for (auto earlier = static_cast<size_t>(LogOp::validate); earlier < kLogOpCount; ++earlier) {
    for (size_t later = 0; later < kLogOpCount; ++later) {
      INFO(kOpNames[later], " after ", kOpNames[earlier]);
      check(static_cast<LogOp>(earlier), static_cast<LogOp>(later));
    }
  }
}

// What the locks do, judged from outside.
Conflict observe(LogOp earlier, LogOp later) {
  LogLocks locks;
  LogLock first = locks.begin(earlier);
  if (locks.refuses(later)) return Conflict::refused;
  LogLock second = locks.request(later);
  if (second.mayRun()) return first.isCancelled() ? Conflict::cancels : Conflict::runs;
  CHECK(!first.isCancelled());
  CHECK(first.mayRun());  // or each would wait for the other
  first = {};
  CHECK(second.mayRun());
  return Conflict::waits;
}

TEST_CASE("locks: the README shows what each pair does") {
  std::ifstream file(MQ_STORAGE_README);
  const std::string readme(std::istreambuf_iterator<char>(file), {});
  for (size_t later = 0; later < kLogOpCount; ++later) {
    std::map<Conflict, std::vector<std::string_view>> found;
    for (auto earlier = static_cast<size_t>(LogOp::validate); earlier < kLogOpCount; ++earlier)
      found[observe(static_cast<LogOp>(earlier), static_cast<LogOp>(later))].push_back(kOpNames[earlier]);
    const std::string row =
        fmt::format("| `{}` | {} | {} | {} |", kOpNames[later], fmt::join(found[Conflict::waits], ", "),
                    fmt::join(found[Conflict::refused], ", "), fmt::join(found[Conflict::cancels], ", "));
    CHECK_MESSAGE(readme.contains(row), row);
  }
}

TEST_CASE("locks: other segments do not conflict, and a paused operation gives way") {
  forEachPair([](LogOp earlier, LogOp later) {
    LogLocks locks;
    LogLock first = locks.begin(earlier, oneSegment(Offset(5)));
    CHECK(locks.conflict(later, {Offset(0), Offset(5)}) == Conflict::runs);
    if (conflictOf(later, earlier) != Conflict::waits) return;
    first.pause();
    LogLock second = locks.request(later);
    CHECK(second.mayRun());
    CHECK(!first.resume());
  });
}

TEST_CASE("locks: only a running truncation, replacement or deletion may change a segment") {
  auto locks = std::make_unique<LogLocks>();
  LogLock check = locks->begin(LogOp::checkIndexes, oneSegment(Offset(5)));
  CHECK(!check.mayChange(Offset(5)));
  LogLock replace = locks->request(LogOp::replace, {Offset(0), Offset(6)});
  CHECK(!replace.mayChange(Offset(5)));
  check = {};
  REQUIRE(replace.mayRun());
  CHECK(replace.mayChange(Offset(5)));
  CHECK(!replace.mayChange(Offset(6)));
  locks = nullptr;
  CHECK(!replace.mayChange(Offset(5)));
}

// One log on /a with 40 records in four segments, whose indexes are not checked. It starts inside its first segment.
class OverlapSite {
 public:
  static constexpr int64_t kStart = 13, kDamaged = 15, kDeletedTo = 23, kTruncatedTo = 38;

  explicit OverlapSite(uint64_t seed) : site(seed) {
    site.start();
    site.create(0, "/a", 40);
    site.deleteTo(0, kStart);
    site.stop();
    site.verifiesAtStart = false;
    site.start();
    site.log(0).setHighWatermark(Offset(40));
  }

  LogParts& parts() { return site.log(0).parts(); }

  void damage() {
    const LogSlice slice = *site.log(0).read(Offset(kDamaged), 1, Offset(40), true);
    intact_.resize(slice.length);
    slice.file->read(slice.position, intact_);
    REQUIRE(site.node.disk().flipBit(slice.file->path(), slice.position + slice.length - 1, 0));
    site.log(0).suspect(Offset(kDamaged));
    site.waitUntil([this] { return !site.log(0).damage().empty(); });
  }

  void undoDamage(const std::string& directory) {
    if (intact_.empty()) return;
    const auto files = site.node.disk().mount(std::make_shared<bool>(false), 0);
    for (const DirectoryEntry& entry : files->list(directory)) {
      const std::string path = directory + "/" + entry.name;
      const std::string content = files->readFile(path, 1_MiB);
      const size_t at = content.find(asText(Bytes(intact_).first(intact_.size() - 1)));
      if (at != std::string::npos) files->open(path, OpenMode::readWrite)->write(at, Bytes(intact_));
    }
  }

  // Begins work that leads to the operation.
  void cause(LogOp op) {
    Log& log = site.log(0);
    switch (op) {
      case LogOp::append:
      case LogOp::markGaps:
      case LogOp::list: return append(1);
      case LogOp::validate: return track(log.append({.bytes = batches_.emplace_back(70'000, 0xFF)}));
      case LogOp::sync:
      case LogOp::derive: return static_cast<void>(log.roll());
      case LogOp::deleteSegments:
      case LogOp::storeStart: return track(log.deleteRecordsTo(Offset(kDeletedTo)));
      case LogOp::checkIndexes: return parts().reads.startCheck(*std::next(parts().segments.begin())->second.segment);
      case LogOp::scan: return track(log.producerSnapshotAt(log.sealedEnd()));
      case LogOp::repair: return track(log.mend(Offset(kDamaged), intact_));
      case LogOp::clean:
      case LogOp::replace:
        site.settings.cleanup.compacts = true;
        site.settings.minCleanableDirtyRatio = 0;
        log.setSettings(site.settings);
        return site.disks->tune({.directory = site.options.home.tuning});
      case LogOp::truncate: return track(log.truncateTo(Offset(kTruncatedTo)));
      case LogOp::prepend: {
        const Offset first = log.segments().front().base;
        return track(log.prepend({.offsets = {first, first}, .start = first, .epochs = log.epochs()}));
      }
      case LogOp::move:
      case LogOp::switchDisk: return site.moveInBackground(0, "/b");
      case LogOp::close: isClosed = true; return track(site.shardOf(0).forget(log.name(), log.topic()));
    }
  }

  // The first offset and the timestamp of each batch.
  std::map<int64_t, int64_t> read() {
    std::map<int64_t, int64_t> found;
    Log& log = site.log(0);
    for (Offset next = log.start(); next < log.end();) {
      const auto slice = log.read(next, 1, log.end(), true);
      REQUIRE_MESSAGE(slice.has_value(), slice.failure().message);
      Buffer bytes(slice->length);
      REQUIRE(!bytes.empty());
      slice->file->read(slice->position, bytes);
      const record::BatchView batch(bytes);
      REQUIRE(batch.crcOk());
      found[batch.baseOffset().value()] = batch.maxTimestamp().value();
      next = batch.nextOffset();
    }
    return found;
  }

  DiskSite site;
  int pending = 0;
  bool isClosed = false;

 private:
  template <class T>
  void track(kj::Promise<T> work) {
    ++pending;
    site.node.shard(1).spawn(work.then([](auto&&...) {}, [](kj::Exception&&) {}).then([this] { --pending; }));
  }

  void append(int count) {
    for (record::Workspace workspace; count > 0; --count) {
      record::BatchBuilder builder({});
      builder.add({.timestamp = WallMs(9999), .key = asBytes("key"), .value = asBytes(std::string(300, 'v'))});
      track(site.log(0).append(
          {.bytes = batches_.emplace_back(builder.build(workspace)), .leaderEpoch = LeaderEpoch(9)}));
    }
  }

  std::deque<Buffer> batches_;
  Buffer intact_;
};

enum class DiskPlays : uint8_t { well, slowly, hangsAndFails };

void overlap(LogOp earlier, LogOp later, DiskPlays disk) {
  const auto seed = (static_cast<uint64_t>(earlier) * kLogOpCount + static_cast<uint64_t>(later)) * 3;
  OverlapSite it(seed + static_cast<uint64_t>(disk));
  DiskSite& site = it.site;
  if (earlier == LogOp::repair || (later == LogOp::repair && earlier < LogOp::clean)) it.damage();
  ShardLogs& home = *it.parts().home;
  if (disk != DiskPlays::well) site.node.options().slowDisks[1] = {20ms, 20ms};
  it.cause(earlier);
  for (int steps = 0; !it.parts().locks.has(earlier); ++steps) {
    REQUIRE(steps < 100'000);
    site.sleep(50us);
  }
  if (disk == DiskPlays::hangsAndFails) site.node.options().slowDisks[1] = {3600s, 3600s};
  it.cause(later);
  if (disk == DiskPlays::hangsAndFails) {
    site.sleep(300ms);
    home.diskFailed("testing", ioError("write", "/a", EIO));
  }
  site.waitUntil([&] { return it.pending == 0 && !site.isMoving(); });
  site.sleep(5s);
  if (disk != DiskPlays::hangsAndFails && !it.isClosed) {
    REQUIRE(site.log(0).offlineReason().value_or("") == "");
    for (const LogOp op : {earlier, later}) CHECK(!it.parts().locks.has(op));
  }
  const std::string directory = it.isClosed ? "/a/t0-0" : site.log(0).directory();

  site.node.kill();
  site.node.options().slowDisks.clear();
  it.undoDamage(directory);
  site.start();
  REQUIRE(site.log(0).offlineReason().value_or("") == "");
  REQUIRE(site.log(0).start() <= Offset(OverlapSite::kDeletedTo));
  REQUIRE(site.log(0).end() >= Offset(OverlapSite::kTruncatedTo));
  const std::map<int64_t, int64_t> found = it.read();
  for (int64_t offset = site.log(0).start().value(); offset < OverlapSite::kTruncatedTo; ++offset) {
    if (site.settings.cleanup.compacts && !found.contains(offset)) continue;
    REQUIRE(found.at(offset) == site.model.at(0).values.at(static_cast<size_t>(offset)));
  }
}

// A log that has files is not listed again, and only a replica marks gaps. For those two, an append takes the place.
TEST_CASE("locks: each operation begins during each other one, every wait ends, and the log stays whole") {
  int count = 0;
  forEachPair([&](LogOp earlier, LogOp later) {
    if (earlier == LogOp::list) return;
    for (const DiskPlays disk : {DiskPlays::well, DiskPlays::slowly, DiskPlays::hangsAndFails}) {
      CAPTURE(static_cast<int>(disk));
      if (kRunsAllSeeds || ++count % 7 == 0) overlap(earlier, later, disk);
    }
  });
}

}  // namespace
}  // namespace mq::storage::test
