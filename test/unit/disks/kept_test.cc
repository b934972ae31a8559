// The logs of deleted topics: into kept/, and back or away.
#include <doctest/doctest.h>

#include "disk_site.h"

namespace mq::storage::test {
namespace {

// With several disks, or with the home alone. Partition 0 has 42 records, and starts at offset 5.
struct KeptSite : DiskSite {
  KeptSite(bool isSeveral, uint64_t seed = 0) : DiskSite(seed), path(isSeveral ? "/b" : "/data") {
    if (!isSeveral) options.paths.clear();
    start();
    if (isSeveral) create(0, path, 0);
    open(0);
    REQUIRE(append(0, 42));
    deleteTo(0, 5);
    promised = model.at(0);
  }

  std::vector<KeptCopy> inspect(bool spares = false) {
    std::vector<KeptCopy> copies;
    wait(disks->inspectKept(promised.topic, spares).then([&](std::vector<KeptCopy>&& found) { copies = found; }));
    return copies;
  }
  void takeBack() {
    model[0] = promised;
    open(0);
    verify(0);
    CHECK(copiesOf(0) == path);
    CHECK(disks->keptLogs().empty());
  }
  // The start finds the topic deleted and kept.
  void restartKeeping() {
    node.crash();
    setFault(nullptr);
    model.clear();
    removalAtStart = Removal::kept;
    start();
  }
  std::string folder() { return path + "/kept/" + files().list(path + "/kept").at(0).name; }

  const std::string path;
  Promised promised;
};

TEST_CASE("kept: a folder's name holds its offsets") {
  const KeptFolder folder{{Uuid::fromHalves(1, 2), 3}, Offset(4), Offset(5), Offset(6), Offset(7), Offset(8)};
  CHECK(KeptFolder::parse(folder.name()) == folder);
  for (const std::string& other :
       {std::string("t-0"), folder.name() + ".1", folder.name().substr(0, 28), std::string()})
    CHECK(!KeptFolder::parse(other));
}

TEST_CASE("kept: a log returns with its records, its start and its transactions") {
  for (const bool isSeveral : {false, true}) {
    KeptSite site(isSeveral);
    site.remove(0, Removal::kept);
    CHECK(site.copiesOf(0) == "");
    CHECK(site.disks->keptLogs().at(0).bytes > 37 * site.recordBytes);
    site.restartKeeping();
    const KeptCopy copy = site.inspect().at(0);
    CHECK((copy.isWhole() && copy.wasOpen && copy.start == Offset(5) && copy.end == Offset(42)));
    CHECK(copy.transactions.at(0).first == Offset(41));
    site.takeBack();
    CHECK(site.log(0).highWatermark() == Offset(42));
    CHECK(site.append(0, 3));
    site.restart();
  }
}

TEST_CASE("kept: a power cut at any step of the deletion or the restore loses nothing") {
  for (const bool isSeveral : {false, true}) {
    for (const bool isRestore : {false, true}) {
      for (int step = 1;; ++step) {
        CAPTURE(isSeveral);
        CAPTURE(isRestore);
        CAPTURE(step);
        KeptSite site(isSeveral, static_cast<uint64_t>(step));
        if (isRestore) site.remove(0, Removal::kept);
        site.failFrom(step, "/");
        LogShard& logs = site.shardOf(0);
        kj::Promise<void> work = isRestore ? logs.open({"t0", 0}, site.promised.topic, site.settings).ignoreResult()
                                           : logs.remove({"t0", 0}, site.promised.topic, Removal::kept);
        site.wait(work.catch_([](kj::Exception&&) {}));
        const bool hasFailed = site.hasFailed;
        site.restartKeeping();
        CHECK(site.inspect().at(0).isWhole());
        site.takeBack();
        CHECK(site.quarantined() == 0);
        if (!hasFailed) break;
      }
    }
  }
}

TEST_CASE("kept: logs that are kept or evicted together share the syncs of their directories") {
  constexpr int kLogs = 40;
  KeptSite site(false);
  for (int partition = 1; partition < kLogs; ++partition) {
    site.open(partition);
    REQUIRE(site.append(partition));
  }
  int syncs = 0;
  site.setFault([&](sim::DiskOperation operation, const std::string& path) {
    syncs += operation == sim::DiskOperation::syncDirectory && (path == "/data" || path == "/data/kept");
    return 0;
  });
  const auto syncsOfAll = [&](const std::function<kj::Promise<void>(int)>& begin) {
    auto all = kj::heapArrayBuilder<kj::Promise<void>>(kLogs);
    for (int partition = 0; partition < kLogs; ++partition) all.add(begin(partition));
    site.wait(kj::joinPromises(all.finish()));
    return std::exchange(syncs, 0);
  };
  CHECK(syncsOfAll([&](int partition) {
          const Log& log = site.log(partition);
          return site.shardOf(partition).remove(log.name(), site.model.at(partition).topic, Removal::kept);
        }) < kLogs);
  const std::vector<KeptLogInfo> kept = site.disks->keptLogs();
  REQUIRE(kept.size() == kLogs);
  CHECK(syncsOfAll([&](int index) { return site.disks->discardKept(kept[index].disk, kept[index].id); }) < kLogs);
  site.setFault(nullptr);
}

TEST_CASE("kept: a log without records differs from a lost one") {
  KeptSite site(false);
  site.open(1);
  site.remove(1, Removal::kept);
  site.sleep(100ms);
  site.node.kill();
  site.start();
  const KeptCopy copy = site.inspect().at(0);
  CHECK((copy.partition == 1 && copy.isWhole() && copy.end == Offset(0)));
  site.open(1);
  CHECK(site.inspect().empty());
  site.node.crash();
  site.start();
  CHECK(site.inspect().empty());
}

TEST_CASE("kept: logs without records share one file") {
  KeptSite site(false);
  for (const int32_t index : {1, 2, 3}) site.open(index);
  for (const int32_t index : {1, 2, 3}) site.remove(index, Removal::kept);
  site.sleep(100ms);
  CHECK(site.files().list("/data/kept").size() == 1);
  site.open(2);
  site.node.crash();
  site.start();
  CHECK(site.inspect().size() == 2);
}

TEST_CASE("kept: a log that a restore has inspected opens as it was found") {
  KeptSite site(false);
  site.remove(0, Removal::kept);
  CHECK(site.inspect(true).at(0).isWhole());
  site.takeBack();
  CHECK(site.append(0, 3));
  site.restart();
}

TEST_CASE("kept: a copy without one of its segments is not whole") {
  for (const bool isFirst : {false, true}) {
    KeptSite site(false);
    site.remove(0, Removal::kept);
    std::vector<DirectoryEntry> entries = site.files().list(site.folder());
    std::erase_if(entries, [](const DirectoryEntry& entry) { return !entry.name.ends_with(".log"); });
    site.files().remove(site.folder() + "/" + (isFirst ? entries.front() : entries.back()).name);
    CHECK(!site.inspect().at(0).isWhole());
  }
}

TEST_CASE("kept: a disk that nears its floor gives up what no restore counts on, and keeps nothing more") {
  KeptSite site(false);
  site.open(10);
  site.open(20);
  REQUIRE((site.append(10, 4) && site.append(20, 4)));
  site.remove(0, Removal::kept);
  site.remove(10, Removal::kept);
  site.inspect(true);
  site.disks->tune({.directory = {.freeBytesMin = 1_MiB, .freePercentMin = 50, .scrubBytesPerSecond = 0}});
  site.disk("/data").setCapacity(site.disk("/data").used() + 1_MiB + 512_KiB);
  site.sleep(2s);
  site.remove(20, Removal::kept);
  CHECK(site.disks->shortage() == DiskShortage::none);
  CHECK(site.disks->takeEvicted().size() == 2);
  REQUIRE(site.disks->keptLogs().size() == 1);
  CHECK(site.disks->keptLogs()[0].id.partition == 0);
  site.wait(site.disks->discardKept(kHomeDisk, {site.promised.topic, 0}, Removal::topicDeleted));
  CHECK(site.files().list("/data/kept").empty());
}

}  // namespace
}  // namespace mq::storage::test
