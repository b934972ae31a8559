// Which disk a replica gets, and what a start makes of the disks that it finds.
#include <doctest/doctest.h>

#include "disk_site.h"

namespace mq::storage::test {
namespace {

std::string placeNew(DiskSite& site, int partition) {
  site.open(partition);
  REQUIRE(site.append(partition));
  return site.copiesOf(partition);
}

void startWithThreeLogs(DiskSite& site) {
  site.start();
  site.create(0, "/a", 6);
  site.create(1, "/b", 6);
  site.create(2, "/c", 6);
}

TEST_CASE("placement: partitions of a topic spread by the size of the disks, also when all begin at once") {
  DiskSite site;
  site.disk("/a").setCapacity(400_GiB);
  site.start();
  for (int partition = 0; partition < 6; ++partition) site.open(partition);
  CHECK(site.copiesOf(0) == "");
  for (int partition = 0; partition < 6; ++partition) site.appendInBackground(partition, 1);
  site.endAppends();
  std::map<std::string, int> counts;
  for (int partition = 0; partition < 6; ++partition) ++counts[site.copiesOf(partition)];
  CHECK(counts == std::map<std::string, int>{{"/a", 4}, {"/b", 1}, {"/c", 1}});
}

TEST_CASE("placement: topics spread by the size of the disks") {
  DiskSite site;
  site.disk("/b").setCapacity(400_GiB);
  site.start();
  std::map<std::string, int> counts;
  for (int topic = 0; topic < 12; ++topic) ++counts[placeNew(site, topic * 10)];
  CHECK(counts["/a"] == 2);
  CHECK(counts["/b"] == 8);
}

TEST_CASE("placement: cordoned and full disks take nothing") {
  DiskSite site;
  site.options.home.tuning.freeBytesMin = 1_MiB;
  startWithThreeLogs(site);
  site.cordon({"/a"});
  site.disk("/b").setCapacity(site.disk("/b").used());
  site.sleep(3s);
  for (int partition = 3; partition < 6; ++partition) CHECK(placeNew(site, partition) == "/c");
  CHECK(site.move(2, "/a") == Error::invalidReplicaAssignment);
  CHECK(site.move(2, "/b") == Error::kafkaStorageError);
  CHECK(site.move(2, "/nowhere") == Error::logDirNotFound);
  CHECK(site.append(0));
  CHECK(!site.append(1));
}

TEST_CASE("placement: a request for a replica that has not arrived is remembered") {
  DiskSite site;
  site.start();
  for (int partition = 0; partition < 3; ++partition) {
    site.model[partition].topic = Uuid::fromHalves(1, 1);
    CHECK(site.move(partition, "/b") == Error::replicaNotAvailable);
    CHECK(placeNew(site, partition) == "/b");
  }
}

TEST_CASE("placement: a disk that was reported or accepted holds after a power cut, while it takes replicas") {
  DiskSite site;
  site.start();
  for (int partition = 0; partition < 6; ++partition) site.open(partition);
  std::map<int, std::string> reported;
  std::map<std::string, int> counts;
  site.wait(site.disks->replicas().then([&](std::vector<ReplicaOnDisk>&& replicas) {
    for (const ReplicaOnDisk& replica : replicas)
      ++counts[reported[replica.id.partition] = site.disks->directory(replica.disk).options().path];
  }));
  CHECK(counts == std::map<std::string, int>{{"/a", 2}, {"/b", 2}, {"/c", 2}});
  site.restart();
  reported[5] = reported[5] == "/a" ? "/b" : "/a";
  REQUIRE(site.move(5, reported[5]) == Error::none);
  site.restart();
  for (int partition = 5; partition > 0; --partition) CHECK(placeNew(site, partition) == reported[partition]);
  site.cordon({reported[0] + "/./"});
  CHECK(placeNew(site, 0) != reported[0]);
}

TEST_CASE("placement: a copy takes a disk that has room for the leader's log, and pauses or moves when that changes") {
  DiskSite site;
  site.disk("/b").setCapacity(400_GiB);
  site.start();
  uint64_t leaderBytes = 50_GiB;
  site.disks->setAskLeaders([&](const std::vector<TopicIdPartition>& ids) {
    LeaderSizes sizes;
    for (const TopicIdPartition& id : ids) sizes[id] = id.partition == 0 ? leaderBytes : 150_GiB;
    return kj::Promise<LeaderSizes>(std::move(sizes));
  });
  site.create(0, "/a", 1);
  site.create(1, "/c", 1);
  CHECK(site.copiesOf(0) == "/a");
  CHECK(site.copiesOf(1) == "/b");
  leaderBytes = 300_GiB;  // /b has kept 150 of its 400 for the other copy
  site.waitUntil([&] { return site.disks->pausedCopies().size() == 1; });
  site.sleep(3s);
  CHECK(site.copiesOf(0) == "/a");
  leaderBytes = 200_GiB;
  site.waitUntil([&] { return site.copiesOf(0) == "/b" && site.disks->pausedCopies().empty(); });
}

TEST_CASE("first write: what was acknowledged is never taken for a log without records") {
  for (const std::string failing : {"/", "/a", "/data"}) {
    for (int step = 1, isLast = 0; isLast == 0; ++step) {
      INFO(failing, " fails at step ", step);
      DiskSite site(step);
      site.start();
      site.cordon({"/b", "/c"});
      site.open(0);
      site.failFrom(step, failing);
      const bool isAcknowledged = site.append(0);
      site.sleep(100ms);
      isLast = !site.hasFailed;
      REQUIRE((isAcknowledged || site.hasFailed));
      site.node.crash();
      sim::SimDisk& disk = site.disk("/a");
      site.node.disk().detach("/a");
      site.restart();
      if (isAcknowledged) REQUIRE(site.log(0).absence() == Absence::away);
      site.cordon({});
      if (site.log(0).absence() == Absence::none) REQUIRE(site.append(0, 2));
      site.node.crash();
      site.node.disk().attach("/a", disk);
      site.restart();
      REQUIRE(site.append(0));
    }
  }
}

TEST_CASE("start: a loss of power in the first run does not look like a disk from a snapshot") {
  for (int seed = 1; seed <= 20; ++seed) {
    DiskSite site(seed);
    site.start();
    site.create(0, "/a", 1);
    site.restart();
    CHECK_FALSE(site.disks->wasAltered());
  }
}

TEST_CASE("start: added, reordered and swapped disks keep their replicas") {
  DiskSite site;
  site.options.paths = {"/data"};
  site.start();
  CHECK(placeNew(site, 0) == "/data");
  CHECK(!site.files().exists("/data/disks"));
  site.stop();
  site.options.paths = {"/data", "/a", "/b"};
  site.start();
  CHECK((site.disks->wasClean() && !site.disks->wasAltered()));
  site.create(1, "/a", 5);
  site.stop();
  sim::SimDisk& first = site.disk("/a");
  site.node.disk().attach("/a", site.disk("/b"));
  site.node.disk().attach("/b", first);
  site.options.paths = {"/c", "/b", "/a", "/data"};
  site.start();
  CHECK((site.disks->wasClean() && !site.disks->wasAltered()));
  CHECK((site.append(0) && site.append(1)));
  CHECK(site.copiesOf(1) == "/b");
}

TEST_CASE("start: a power cut at each step of adding disks leaves all of them usable") {
  for (int step = 1, isLast = 0; isLast == 0; ++step) {
    CAPTURE(step);
    DiskSite site(step);
    site.options.paths = {"/data"};
    site.start();
    placeNew(site, 0);
    site.stop();
    site.options.paths = {"/data", "/a", "/b"};
    site.failFrom(step, "/");
    try {
      site.openDisks();
    } catch (const kj::Exception&) {
      REQUIRE(site.hasFailed);
    }
    isLast = !site.hasFailed;
    site.restart();
    REQUIRE(site.append(0));
    for (const std::string& path : site.options.paths) REQUIRE(site.stateOf(path) == DiskState::online);
  }
}

TEST_CASE("start: an absent mount is not written to, and its replicas are away until it returns") {
  DiskSite site;
  startWithThreeLogs(site);
  site.stop();
  sim::SimDisk& disk = site.disk("/a");
  site.node.disk().detach("/a");
  site.start();
  CHECK(site.stateOf("/a") == DiskState::missing);
  CHECK(site.log(0).absence() == Absence::away);
  CHECK(site.disks->away().size() == 1);
  for (int partition = 10; partition < 14; ++partition) placeNew(site, partition);
  site.sleep(10s);
  site.stop();
  site.start();
  CHECK(site.files().list("/a").empty());
  site.stop();
  site.node.disk().attach("/a", disk);
  site.start();
  CHECK(site.disks->wasAltered());
  CHECK(site.append(0));
}

TEST_CASE("start: a disk from a snapshot is noticed after a clean stop") {
  DiskSite site;
  startWithThreeLogs(site);
  site.stop();
  sim::SimDisk& copy = site.node.disk().snapshot(site.disk("/a"));
  const Promised before = site.model[0];
  site.start();
  REQUIRE(site.append(0));
  site.stop();
  site.node.disk().attach("/a", copy);
  site.model[0] = before;
  site.start();
  CHECK(site.disks->wasAltered());
}

TEST_CASE("start: an empty home finds the replicas on the disks") {
  DiskSite site;
  startWithThreeLogs(site);
  site.node.crash();
  site.node.disk().wipe();
  site.start();
  for (int partition = 0; partition < 3; ++partition) CHECK(site.append(partition));
}

TEST_CASE("failure: a disk fails alone, and its old copy is never served once it was given up") {
  for (int variant = 0; variant < 8; ++variant) {
    CAPTURE(variant);
    const bool isNewTopic = (variant & 1) != 0, getsRecords = (variant & 2) != 0, stopsCleanly = (variant & 4) != 0;
    DiskSite site(variant);
    startWithThreeLogs(site);
    site.failFrom(1, "/a");
    CHECK(!site.append(0));
    CHECK((site.append(1) && site.append(2)));
    CHECK(site.stateOf("/a") == DiskState::failed);
    CHECK(site.log(0).absence() == Absence::away);
    site.remove(0, isNewTopic ? Removal::topicDeleted : Removal::replaced);
    if (isNewTopic) site.model[0].topic = Uuid::fromHalves(1, 1);
    site.open(0);
    if (getsRecords) REQUIRE(site.append(0, 2));
    if (stopsCleanly) site.stop();
    site.restart();
    CHECK(site.stateOf("/a") == DiskState::online);
    site.restart();
    REQUIRE(site.move(0, "/a") == Error::none);
    REQUIRE(site.append(0));
    site.finishMoves();
    site.restart();
    CHECK(site.copiesOf(0) == "/a");
  }
}

TEST_CASE("failure: a failed disk is released, forgotten and replaced without a restart") {
  DiskSite site;
  startWithThreeLogs(site);
  CHECK(site.forget("/a") == Error::invalidRequest);
  site.failFrom(1, "/a");
  CHECK(!site.append(0));
  site.waitUntil([&] { return !site.disk("/a").isBusy(); });
  site.setFault(nullptr);
  site.node.disk().detach("/a");
  REQUIRE(site.forget("/a") == Error::none);
  site.sleep(10s);
  CHECK(site.log(0).absence() == Absence::forgotten);
  CHECK(site.files().list("/a").empty());
  site.node.disk().attach("/a", site.node.disk().addDisk());
  site.waitUntil([&] { return site.stateOf("/a") == DiskState::online; });
  site.remove(0, Removal::replaced);
  CHECK(placeNew(site, 0) == "/a");
  site.restart();
  CHECK(site.append(0));
}

}  // namespace
}  // namespace mq::storage::test
