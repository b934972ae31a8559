// Moves between disks. Most cases move partition 0 from /a to /b many times, and disturb it a step later each time.
#include <doctest/doctest.h>

#include "../seeds.h"
#include "disk_site.h"

namespace mq::storage::test {
namespace {

constexpr int kStride = kRunsAllSeeds ? 1 : 5;

// Three segments of which one is deleted, a start inside the next, an open transaction, and journal entries.
void prepareLog(DiskSite& site) {
  if (site.world.random().chance(1, 2)) site.options.home.journalFromPartitions = 0;
  site.start();
  site.create(0, "/a", 24);
  site.deleteTo(0, 13);
  site.log(0).setCompactedEverywhere(Offset(5));
  site.sleep(100ms);
  site.log(0).storeOffsetsSoon();
  site.sleep(100ms);
  site.model[0].storedHighWatermark = 24;
  REQUIRE(site.append(0, 2));
}

// The log works, has one copy, and keeps it through a power cut. Returns its disk. A disk that was away during
// the move may return with a second copy that nothing proves to be spare, so that one copy goes to its quarantine.
std::string requireOneCopy(DiskSite& site, bool wasDiskAway = false) {
  site.finishMoves();
  site.verify(0);
  REQUIRE(!site.log(0).isMoving());
  REQUIRE(site.append(0, 2));
  std::string path = site.copiesOf(0);
  REQUIRE(site.log(0).directory() == path + "/t0-0");
  site.restart();
  site.finishMoves();
  REQUIRE(site.log(0).directory() == site.copiesOf(0) + "/t0-0");
  REQUIRE(site.quarantined() <= (wasDiskAway ? 1U : 0U));
  return path;
}

// All calls below `prefix` fail from one step of the move on. Appends go on meanwhile.
void failAtEachStep(const std::string& prefix, const std::function<void(DiskSite&)>& then) {
  for (int step = 1, unharmed = 0; unharmed < 3; step += kStride) {
    CAPTURE(step);
    DiskSite site(step);
    prepareLog(site);
    site.failFrom(step, prefix);
    site.moveInBackground(0, "/b");
    site.appendInBackground(0, 30);
    site.waitUntil([&] { return site.hasFailed || !site.isMoving(); });
    site.sleep(10ms);
    unharmed += !site.hasFailed;
    if (site.hasFailed) then(site);
    REQUIRE((site.hasFailed || step > 5));
  }
}

// Calls `disturb` after the first job of the move that uses a disk, then after the second, and so on.
void disturbAtEachStep(const std::function<void(DiskSite&)>& disturb) {
  for (int step = 1, left = 0; left <= 0; step += kStride) {
    CAPTURE(step);
    DiskSite site(step);
    prepareLog(site);
    REQUIRE(site.move(0, "/b") == Error::none);
    auto reached = kj::newPromiseAndFulfiller<void>();
    Instant last;
    left = step;
    site.setFault([&](sim::DiskOperation, const std::string&) {
      if (std::exchange(last, site.world.now()) != site.world.now() && --left == 0) reached.fulfiller->fulfill();
      return 0;
    });
    site.wait(reached.promise.exclusiveJoin(site.world.sleep(500ms)));
    site.setFault(nullptr);
    disturb(site);
    REQUIRE((left <= 0 || step > 5));
  }
}

TEST_CASE("move: a large log moves at its rate under appends, and a slice of the old copy stays readable") {
  DiskSite site;
  site.settings.segmentBytes = 2_MiB;
  site.recordBytes = 100'000;
  site.start();
  site.create(0, "/a", 54);
  const auto slice = site.log(0).read(Offset(0), 1, Offset(1), true);
  site.recordBytes = 100;
  site.limitMoves(1_MiB);
  REQUIRE(site.move(0, "/b") == Error::none);
  site.sleep(1s);
  CHECK(site.copiesOf(0) == "/a /b-future");
  CHECK(site.disks->moves().at(0).offsetLag > 0);
  while (site.isMoving()) {
    REQUIRE(site.append(0));
    site.sleep(20ms);
    REQUIRE(site.log(0).end().value() < 1000);
  }
  site.finishMoves();
  Buffer bytes(slice->length);
  CHECK(slice->file->read(slice->position, bytes) == bytes.size());
  CHECK(requireOneCopy(site) == "/b");
  CHECK(site.disk("/a").used() < 3_MiB);
}

TEST_CASE("move: a power cut at each step") {
  failAtEachStep("/", [](DiskSite& site) {
    site.restart();
    REQUIRE(site.log(0).compactedEverywhere().value() == 5);
    requireOneCopy(site);
  });
}

TEST_CASE("move: it goes on after a stop, a kill or a power cut") {
  disturbAtEachStep([](DiskSite& site) {
    site.stop();
    site.start();
    REQUIRE((site.disks->wasClean() && !site.disks->wasAltered()));
    REQUIRE(requireOneCopy(site) == "/b");
  });
  disturbAtEachStep([](DiskSite& site) {
    site.node.kill();
    site.start();
    REQUIRE(site.append(0));
    site.restart();
    REQUIRE(requireOneCopy(site) == "/b");
  });
}

TEST_CASE("move: an append is not acknowledged on the target before a slow home has the commit") {
  disturbAtEachStep([](DiskSite& site) {
    site.node.options().slowDisks[kHomeDisk] = {100ms, 100ms};
    REQUIRE(site.append(0));
    site.node.options().slowDisks.clear();
    site.restart();
    REQUIRE(requireOneCopy(site) == "/b");
  });
}

TEST_CASE("move: after a power cut, one of the two disks is absent") {
  for (const std::string path : {"/a", "/b"}) {
    CAPTURE(path);
    disturbAtEachStep([&](DiskSite& site) {
      site.node.crash();
      sim::SimDisk& disk = site.disk(path);
      site.node.disk().detach(path);
      site.start();
      site.finishMoves();
      if (site.log(0).absence() == Absence::none) REQUIRE(site.append(0));
      site.node.crash();
      site.node.disk().attach(path, disk);
      site.start();
      requireOneCopy(site, true);
    });
  }
}

TEST_CASE("move: the source fails") {
  failAtEachStep("/a", [](DiskSite& site) {
    site.finishMoves();
    REQUIRE(site.stateOf("/b") == DiskState::online);
    if (!site.log(0).offlineReason()) site.append(0);
    if (site.stateOf("/a") == DiskState::failed) site.waitUntil([&] { return !site.disk("/a").isBusy(); });
    site.restart();
    requireOneCopy(site, true);
  });
}

TEST_CASE("move: the target fails") {
  failAtEachStep("/b", [](DiskSite& site) {
    site.finishMoves();
    REQUIRE(site.stateOf("/a") == DiskState::online);
    if (site.log(0).directory() == "/a/t0-0") REQUIRE(site.append(0));
    if (site.stateOf("/b") == DiskState::failed) site.waitUntil([&] { return !site.disk("/b").isBusy(); });
    site.restart();
    requireOneCopy(site, true);
  });
}

TEST_CASE("move: nothing waits for a disk that hangs and is then taken offline") {
  for (const DiskIndex hung : {1U, 2U}) {
    CAPTURE(hung);
    disturbAtEachStep([&](DiskSite& site) {
      const std::string path = site.options.paths[hung - 1];
      site.node.options().slowDisks[hung] = {3600s, 3600s};
      site.sleep(300ms);
      site.open(1);
      REQUIRE(site.move(1, path) == Error::none);
      site.failFrom(1, path);
      REQUIRE(!site.append(1));
      site.finishMoves();
      if (site.log(0).disk() != hung) REQUIRE(site.append(0));
      site.remove(1, Removal::replaced);
      site.stop();
      site.node.options().slowDisks.clear();
      site.restart();
      requireOneCopy(site, true);
    });
  }
}

TEST_CASE("move: a disk that is reported as empty may be removed, also after a power cut") {
  DiskSite site;
  prepareLog(site);
  site.node.options().slowDisks[kHomeDisk] = {100ms, 100ms};
  REQUIRE(site.move(0, "/b") == Error::none);
  site.waitUntil([&] {
    DiskIndex disk = 0;
    site.wait(site.disks->replicas().then([&](std::vector<ReplicaOnDisk>&& all) { disk = all.at(0).disk; }));
    return disk == 2 || !site.isMoving();
  });
  site.options.paths = {"/b", "/c"};
  site.restart();
  REQUIRE(site.append(0));
  site.options.paths = {"/a", "/c"};  // the old copy returns, and the new one is missing
  site.restart();
  CHECK(site.log(0).absence() == Absence::away);
}

TEST_CASE("move: the source, the target or the home fills") {
  for (const std::string path : {"/a", "/b", "/data"}) {
    CAPTURE(path);
    disturbAtEachStep([&](DiskSite& site) {
      site.disk(path).setCapacity(0);
      site.sleep(2s);
      if (path == "/b" && site.log(0).directory() == "/a/t0-0") REQUIRE(site.append(0));
      site.disk(path).setCapacity(100_GiB);
      site.sleep(3s);
      requireOneCopy(site);
    });
  }
}

TEST_CASE("move: it frees a full disk") {
  DiskSite site;
  site.options.home.reserveBytes = 20'000;
  site.options.home.tuning.freeBytesMin = 1000;
  prepareLog(site);
  site.create(1, "/a", 4);
  site.disk("/a").setCapacity(site.disk("/a").used());
  site.sleep(3s);
  REQUIRE(site.move(0, "/b") == Error::none);
  site.finishMoves();
  site.sleep(3s);
  CHECK(site.append(1));
  CHECK(requireOneCopy(site) == "/b");
}

TEST_CASE("move: damage is copied as it is") {
  for (const uint64_t within : {9, 100}) {  // in the batch's length, which hides all later ones, or in its records
    DiskSite site;
    prepareLog(site);
    const auto slice = site.log(0).read(Offset(14), 1, Offset(15), true);
    const std::string source = slice->file->path();
    REQUIRE(site.disk("/a").flipBit(source, slice->position + within, 0));
    const std::string damaged = site.files().readFile(source, 1_MiB);
    REQUIRE(site.move(0, "/b") == Error::none);
    site.finishMoves();
    CHECK(site.copiesOf(0) == "/b");
    CHECK(site.files().readFile("/b" + source.substr(2), 1_MiB) == damaged);
    CHECK(site.append(0));
  }
}

TEST_CASE("move: a log that is offline for its damage leaves with all its files and offsets") {
  DiskSite site;
  site.start();
  site.create(0, "/a", 3);
  const std::string source = site.log(0).read(Offset(0), 1, Offset(1), true)->file->path();
  site.stop();
  site.start();
  const std::string whole = site.files().readFile(source, 1_MiB);
  site.files().replaceFile(source, whole.substr(0, 100));
  site.node.crash();
  site.verifiesAtStart = false;
  site.start();
  REQUIRE(site.log(0).offlineReason());
  REQUIRE(site.move(0, "/b") == Error::none);
  site.finishMoves();
  CHECK(site.copiesOf(0) == "/b");
  site.restart();
  CHECK(site.log(0).offlineReason());  // so it has kept its recovery point
  CHECK(site.files().readFile("/b" + source.substr(2), 1_MiB) == whole.substr(0, 100));
  site.files().replaceFile("/b" + source.substr(2), whole);
  site.node.crash();
  site.verifiesAtStart = true;
  site.start();
}

TEST_CASE("move: a truncation") {
  disturbAtEachStep([](DiskSite& site) {
    site.node.options().slowDisks[2] = {100ms, 100ms};  // so that it begins and ends within one job of the move
    site.truncate(0, 18);
    site.node.options().slowDisks.clear();
    REQUIRE(site.append(0, 9));
    REQUIRE(requireOneCopy(site) == "/b");
  });
}

TEST_CASE("move: records are deleted, by request and by retention") {
  disturbAtEachStep([](DiskSite& site) {
    site.deleteTo(0, 25);
    if (site.world.random().chance(1, 2)) site.restart();
    REQUIRE(requireOneCopy(site) == "/b");
    REQUIRE(site.log(0).segmentCount() == 1);
  });
  disturbAtEachStep([](DiskSite& site) {
    site.model[0].startMin = site.model[0].startMax = 26;
    site.log(0).limitRetention(RetentionOwner::policy, {.ms = 1});
    site.log(0).enforceRetention();
    site.finishMoves();
    site.log(0).enforceRetention();
    REQUIRE(requireOneCopy(site) == "/b");
  });
}

TEST_CASE("move: the replica is removed, and assigned again") {
  disturbAtEachStep([](DiskSite& site) {
    site.remove(0, Removal::reassigned);
    if (site.world.random().chance(1, 2)) {
      site.finishMoves();
      REQUIRE(site.copiesOf(0) == "");
    }
    site.open(0);
    if (site.world.random().chance(1, 2)) site.restart();
    requireOneCopy(site);
  });
}

TEST_CASE("move: a second request cancels, repeats or redirects it") {
  for (const std::string path : {"/a", "/b", "/c"}) {
    CAPTURE(path);
    disturbAtEachStep([&](DiskSite& site) {
      site.appendInBackground(0, 10);
      REQUIRE(site.move(0, path) == Error::none);
      REQUIRE(requireOneCopy(site) == path);
    });
  }
}

TEST_CASE("move: compaction runs afterwards, and a compacted log moves") {
  disturbAtEachStep([](DiskSite& site) {
    site.settings.cleanup = {.deletes = false, .compacts = true};
    site.log(0).setSettings(site.settings);
    if (site.world.random().chance(1, 2)) REQUIRE(site.move(0, "/a") == Error::none);
    REQUIRE(site.append(0, 10));
    site.waitUntil([&] { return site.log(0).compactedEnd() > Offset(13); });
    const int64_t compacted = site.log(0).compactedEnd().value();
    REQUIRE(site.move(0, "/c") == Error::none);
    site.finishMoves();
    site.restart();
    REQUIRE(site.log(0).compactedEnd().value() >= compacted);
    REQUIRE(site.copiesOf(0) == "/c");
  });
}

TEST_CASE("removal: the process ends while a removed log waits for its compaction") {
  DiskSite site;
  prepareLog(site);
  site.setFault([&](sim::DiskOperation, const std::string& path) {
    if (path.ends_with(".cleaned")) site.node.options().slowDisks[1] = {3600s, 3600s};
    return 0;
  });
  site.settings.cleanup.compacts = true;
  site.log(0).setSettings(site.settings);
  site.waitUntil([&] { return !site.node.options().slowDisks.empty(); });
  site.sleep(100ms);
  site.failFrom(1, "/a");
  REQUIRE(!site.append(0));
  site.remove(0, Removal::replaced);
  site.stop();
}

TEST_CASE("truncation: a power cut after a clean stop brings no aborted transaction back") {
  for (uint64_t seed = 1; seed <= seedsToRun(30); ++seed) {
    CAPTURE(seed);
    DiskSite site(seed);
    site.start();
    site.create(0, "/a", 4);
    site.stop();
    site.start();
    site.truncate(0, 3);
    site.stop();
    site.start();
  }
}

void takeRandomStep(DiskSite& site) {
  Prng& random = site.world.random();
  const auto partition = static_cast<int>(random.below(3));
  const std::string path = site.options.paths[random.below(3)];
  const Promised& promised = site.model.at(partition);
  const auto offset =
      static_cast<int64_t>(random.between(promised.startMax, std::max(promised.startMax, promised.durable)));
  const uint64_t step = random.below(20);
  site.world.tell("step {}: partition {}, {}, offset {}", step, partition, path, offset);
  switch (step) {
    case 0: return site.truncate(partition, offset);
    case 1: return site.deleteTo(partition, offset);
    case 2: site.remove(partition, Removal::reassigned); return site.open(partition);
    case 3: site.node.kill(); return site.start();
    case 4: site.stop(); return site.start();
    case 5:
      if (site.settings.durability != config::Durability::fsync) return;
      site.failFrom(static_cast<int>(random.between(1, 40)), random.chance(1, 2) ? "/" : path);
      site.sleep(100ms);
      return site.restart();
    case 6: site.node.options().slowDisks = {{static_cast<DiskIndex>(random.below(4)), {0ms, 30ms}}}; return;
    default: return step % 2 == 0 ? site.moveInBackground(partition, path) : site.appendInBackground(partition, 12);
  }
}

TEST_CASE("move: random histories") {
  for (uint64_t seed = 1; seed <= seedsToRun(100); ++seed) {
    CAPTURE(seed);
    DiskSite site(seed);
    Prng& random = site.world.random();
    if (random.chance(1, 2)) site.options.paths.back() = "/data";
    if (random.chance(1, 5)) site.options.home.journalBytes = 0;
    if (random.chance(1, 2)) site.options.home.journalFromPartitions = 0;
    if (random.chance(1, 5)) site.settings.durability = config::Durability::pageCache;
    site.start();
    for (int partition = 0; partition < 3; ++partition) site.open(partition);
    for (int step = 0; step < 60; ++step) {
      takeRandomStep(site);
      site.sleep(random.below(40'000) * 1us);
    }
    site.node.options().slowDisks.clear();
    site.finishMoves();
    for (int partition = 0; partition < 3; ++partition) {
      REQUIRE(site.append(partition));
      site.verify(partition);
      site.waitUntil([&] { return !site.copiesOf(partition).contains(' '); });  // a cancelled move may still run
      REQUIRE(site.log(partition).directory() == fmt::format("{}/t0-{}", site.copiesOf(partition), partition));
    }
  }
}

}  // namespace
}  // namespace mq::storage::test
