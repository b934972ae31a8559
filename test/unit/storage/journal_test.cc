// The journal on a simulated disk: power cuts at every step, damage, failing and full disks, and its cost in syncs.
#include <doctest/doctest.h>

#include "journal_site.h"
#include "storage/journal/format.h"

namespace mq::storage::test {
namespace {

using Site = JournalSite;
using Then = JournalSite::Then;
using sim::DiskOperation;

kj::Promise<void> twoPartitions(Site& site) { return site.begin(2); }

// Leaves records that only the journal has made durable.
Co<void> journalRecords(Site& site) {
  co_await site.begin(2);
  co_await site.appendToAll(6);
}

// The same, in a log that is not in the list of partitions yet.
Co<void> unlistedRecords(Site& site) {
  site.disk.setFault([](DiskOperation operation, const std::string& path) {
    return operation == DiskOperation::syncDirectory && path == "/data/t-0" ? EMFILE : 0;
  });
  co_await site.open(0);
  co_await site.appendToAll(5);
  CHECK(site.directory->partitions().empty());
}

void smallSegments(Site& site) { site.settings.segmentBytes = 600; }

// Truncates each segment to its first record: the most that a power cut can take after journalRecords().
void loseUnsyncedRecords(Site& site) {
  auto files = site.mount();
  for (const auto& [partition, it] : site.model) {
    FileRef file = files->open(fmt::format("/data/t-{}/00000000000000000000.log", partition), OpenMode::readWrite);
    const std::string bytes = files->readFile(file->path(), 1_MiB);
    file->truncate(record::nextBatch(asBytes(bytes)).sizeBytes);
    file->sync();
  }
}

// The positions of the frames in the journal's first file.
std::vector<uint64_t> framesOf(Site& site) {
  const std::string file = site.mount()->readFile("/data/journal/0", 1_GiB);
  std::vector<uint64_t> positions;
  for (size_t at = 0; at < file.size(); at += kFrameAlignment) {
    if (file.compare(at, 4, "MQJ1") == 0) positions.push_back(at);
  }
  return positions;
}

std::map<std::string, std::string> contentsOf(FileSystem& files, const std::string& directory) {
  std::map<std::string, std::string> contents;
  for (const DirectoryEntry& entry : files.list(directory)) {
    const std::string path = directory + "/" + entry.name;
    if (entry.isDirectory) {
      contents.merge(contentsOf(files, path));
    } else {
      contents[path] = files.readFile(path, 1_GiB);
    }
  }
  return contents;
}

void failOnce(Site& site, DiskOperation failing, std::string part, int error) {
  site.disk.setFault([=](DiskOperation operation, const std::string& path) mutable {
    return operation == failing && path.contains(part) ? std::exchange(error, 0) : 0;
  });
}

void withoutSpaceFor(Site& site, std::string prefix) {
  site.disk.setFault([prefix = std::move(prefix)](DiskOperation operation, const std::string& path) {
    return operation == DiskOperation::write && path.starts_with(prefix) ? ENOSPC : 0;
  });
}

TEST_CASE("journal: one sync acknowledges many partitions, new ones too") {
  Site site;
  site.options.journalBytes = 4_MiB;
  CHECK(site.live(Then::crash, [](Site& s) -> Co<void> {
    for (int32_t partition = 0; partition < 200; ++partition) co_await s.open(partition);
    co_await s.appendToAll(1);
    CHECK(s.directory->partitions().size() < 200);  // the acknowledgements have not waited for the list
    co_await s.world.sleep(500ms);
    CHECK(s.directory->partitions().size() == 200);
    const uint64_t files = s.syncedFiles(), frames = s.directory->journalFigures().frames;
    co_await s.appendToAll(5);
    CHECK(s.syncedFiles() == files);
    CHECK(s.directory->journalFigures().frames - frames <= 10);  // at most one for each shard and round
  }) == "");
  CHECK(site.hasFormat(2));
  CHECK(site.live(Then::stop) == "");
  CHECK(site.lines.has("journal-replayed"));
}

TEST_CASE("journal: power cuts while it is made, and while new partitions get their first records") {
  cutAtEveryStep(nullptr, nullptr, [](Site& s) -> Co<void> {
    for (int32_t partition = 0; partition < 3; ++partition) co_await s.open(partition);
    co_await s.appendToAll(6);
  });
}

TEST_CASE("journal: power cuts in appends that roll segments, whose names are not synced yet") {
  cutAtEveryStep(smallSegments, twoPartitions, [](Site& s) { return s.appendToAll(5); });
}

TEST_CASE("journal: power cuts in checkpoints, while its files are used again") {
  auto tiny = [](Site& site) { site.options.journalBytes = 64_KiB; };
  cutAtEveryStep(tiny, twoPartitions, [](Site& s) -> Co<void> {
    co_await s.appendToAll(24, 1500);
    CHECK(s.directory->journalFigures().checkpoints >= 2);
    CHECK(s.directory->journalFigures().fileBytes <= 64_KiB);
  });
}

TEST_CASE("journal: power cuts among writes that bypass it") {
  auto tiny = [](Site& site) { site.options.journalBytes = 64_KiB; };
  cutAtEveryStep(tiny, twoPartitions, [](Site& s) -> Co<void> {
    for (int i = 0; i < 6; ++i) {
      auto large = s.append(0, 20'000);
      co_await s.world.sleep(1us);
      co_await s.append(0);  // it has an entry, but is durable only with the write before it
      co_await large;
    }
    CHECK(s.bypassedBytes() >= 120'000);
  });
}

TEST_CASE("journal: power cuts in a truncation") {
  auto steps = [](Site& s) -> Co<void> {
    co_await s.truncate(0, 2);
    co_await s.append(0, 30);
    co_await s.append(0, 30);
  };
  cutAtEveryStep(nullptr, journalRecords, steps);
  cutAtEveryStep(smallSegments, journalRecords, steps);
}

TEST_CASE("journal: power cuts while a log begins anew") {
  cutAtEveryStep(nullptr, journalRecords, [](Site& s) -> Co<void> {
    co_await s.restartAt(0, 3);
    co_await s.appendToAll(2);
  });
}

TEST_CASE("journal: power cuts while the log start moves") {
  cutAtEveryStep(smallSegments, journalRecords, [](Site& s) -> Co<void> {
    co_await s.append(0);
    co_await s.deleteTo(0, 7);  // inside the active segment, whose earlier entries a replay still needs
    co_await s.append(0);
    co_await s.world.sleep(50ms);
    CHECK(s.model[0].log->segmentCount() == 1);
  });
}

TEST_CASE("journal: records keep their epochs when a power cut undoes a move of the log start") {
  auto before = [](Site& s) -> Co<void> {
    co_await journalRecords(s);
    co_await s.world.sleep(60s);  // the recovery point passes the sealed segments
  };
  cutAtEveryStep(smallSegments, before, [](Site& s) -> Co<void> {
    co_await s.deleteTo(0, 3);
    co_await s.world.sleep(50ms);
    CHECK(s.model[0].log->epochs().front().start == Offset(3));
  });
}

TEST_CASE("journal: recalled records have their epochs after a power cut at any step") {
  std::string recalled;
  Offset end;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  auto before = [&](Site& s) -> Co<void> {
    co_await journalRecords(s);
    co_await s.world.sleep(60s);  // the recovery point passes the sealed segments
    recalled = s.mount()->readFile("/data/t-0/00000000000000000000.log", 1_MiB);
    end = s.model[0].log->segments().front().end;
    co_await s.deleteTo(0, static_cast<size_t>(end.value()));
    co_await s.world.sleep(120s);
  };
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  cutAtEveryStep(smallSegments, before, [&](Site& s) -> Co<void> {
    Log& log = *s.model[0].log;
    s.mount()->open(olderSegmentPath(log.directory(), Offset(0)), OpenMode::create)->write(0, asBytes(recalled));
    const Result<void> added = co_await log.prepend(
        {.offsets = {Offset(0), end}, .start = Offset(0), .aborted = {}, .epochs = {{s.epoch, Offset(0)}}});
    if (!added) throw KJ_EXCEPTION(FAILED, added.failure().message.c_str());
    CHECK(log.start() == Offset(0));
  });
}

TEST_CASE("journal: a segment below the start is deleted only after its release") {
  Site site;
  CHECK(site.live(Then::crash, [](Site& s) -> Co<void> {
    co_await journalRecords(s);
    Log& log = *s.model[0].log;
    failOnce(s, DiskOperation::write, "journal/0", ENOSPC);  // no release is written for a second
    CHECK(log.roll().has_value());
    co_await s.deleteTo(0, 7);
    co_await s.world.sleep(500ms);
    CHECK(log.segmentCount() == 2);
    co_await s.world.sleep(2s);
    CHECK(log.segmentCount() == 1);
  }) == "");
  CHECK(site.live(Then::stop) == "");
}

void compacted(Site& site) {
  smallSegments(site);
  site.settings.cleanup = {.deletes = false, .compacts = true};
  site.settings.minCleanableDirtyRatio = 0;
}

TEST_CASE("journal: power cuts in a compaction") {
  auto before = [](Site& s) -> Co<void> {
    co_await s.begin(1);
    co_await s.appendToAll(3);
  };
  cutAtEveryStep(compacted, before, [](Site& s) -> Co<void> {
    co_await s.appendToAll(3);
    co_await s.world.sleep(300ms);
    CHECK(s.model[0].log->compactedEnd() == Offset(6));
  });
}

TEST_CASE("journal: epochs whose records were compacted survive a crash") {
  Site site;
  compacted(site);
  site.options.markInterval = 1h;  // so recovery scans the compacted segments
  std::vector<EpochStart> epochs;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  REQUIRE(site.live(Then::crash, [&](Site& s) -> Co<void> {
    co_await s.begin(1);
    for (int32_t epoch = 2; epoch <= 5; ++epoch) {
      s.epoch = LeaderEpoch(epoch);
      co_await s.appendToAll(4);
    }
    co_await s.world.sleep(2s);
    CHECK(s.model[0].log->compactedEnd() >= Offset(12));
    epochs = s.model[0].log->epochs();
  }) == "");
  REQUIRE(epochs.size() == 5);
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  CHECK(site.live(Then::stop, [&](Site& s) -> Co<void> {
    CHECK(s.model[0].log->epochs() == epochs);
    co_return;
  }) == "");
}

TEST_CASE("journal: compaction waits for the release of a segment") {
  Site site;
  compacted(site);
  site.settings.segmentBytes = 1_MiB;
  CHECK(site.live(Then::crash, [](Site& s) -> Co<void> {
    co_await journalRecords(s);
    Log& log = *s.model[0].log;
    failOnce(s, DiskOperation::write, "journal/0", ENOSPC);
    CHECK(log.roll().has_value());
    co_await s.world.sleep(500ms);
    CHECK(log.compactedEnd() == Offset(0));
    co_await s.world.sleep(2s);
    CHECK(log.compactedEnd() == Offset(7));
  }) == "");
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: power cuts while a partition is removed and comes back") {
  Removal how = Removal::topicDeleted;
  TopicId topic = Life::idOf("t");
  SUBCASE("moved away and back") {}
  SUBCASE("copied again after damage") { how = Removal::damaged; }
  SUBCASE("its topic is made anew") { topic = Life::idOf("another"); }
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  cutAtEveryStep(nullptr, journalRecords, [&](Site& s) -> Co<void> {
    co_await s.remove(0, how);
    s.model[0].topic = topic;
    co_await s.open(0, topic);
    co_await s.append(0, 30);
    co_await s.append(0, 30);
    co_await s.world.sleep(50ms);
  });
}

TEST_CASE("journal: a stop right after the removal of a new log is clean") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Site site(seed);
    CHECK(site.live(Site::Then::stop, [](Site& s) -> Co<void> {
      co_await s.open(0);
      co_await s.append(0);
      s.node.shard(0).spawn(s.remove(0));
    }) == "");
    CHECK(site.mount()->exists("/data/clean-shutdown"));
    CHECK(!site.mount()->exists("/data/t-0"));
  }
}

TEST_CASE("journal: power cuts while a log changes that is not listed yet") {
  Site::Body change;
  SUBCASE("its start moves") {
    change = [](Site& s) { return s.deleteTo(0, 2); };
  }
  SUBCASE("it is truncated") {
    change = [](Site& s) { return s.truncate(0, 2); };
  }
  SUBCASE("it begins anew") {
    change = [](Site& s) { return s.restartAt(0, 3); };
  }
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  cutAtEveryStep(nullptr, unlistedRecords, [&](Site& s) -> Co<void> {
    co_await change(s);
    co_await s.append(0, 30);
    co_await s.world.sleep(50ms);
  });
}

TEST_CASE("journal: the log start of an unlisted log does not apply to the next topic of its name") {
  bool hasSpace = true;
  SUBCASE("its removal is stored") {}
  SUBCASE("its removal finds no space") { hasSpace = false; }
  for (int step = 1;; ++step) {
    CAPTURE(step);
    Site site(static_cast<uint64_t>(step));
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    site.live(Then::crash, [step](Site& s) -> Co<void> {
      co_await unlistedRecords(s);
      s.cutPowerAt(step);
      co_await s.deleteTo(0, 5);
      co_await s.world.sleep(50ms);
    });
    const bool wasCut = site.takeCut();
    site.model[0] = {.topic = Life::idOf("another")};
    auto append = [](Site& s) { return s.appendToAll(2); };
    if (hasSpace) {
      REQUIRE(site.live(Then::crash, append) == "");
    } else {
      site.settings.durability = config::Durability::pageCache;  // acknowledges whether or not the log is listed
      withoutSpaceFor(site, "/data/log-start-offset");
      const std::string error = site.live(Then::kill, append);
      REQUIRE((error.empty() || error.contains("No space")));
    }
    REQUIRE(site.live(Then::crash) == "");
    if (!wasCut) break;
  }
}

TEST_CASE("journal: acknowledged records are durable after a start that has no space to list their log") {
  Site site;
  CHECK(site.live(Then::kill, unlistedRecords) == "");
  withoutSpaceFor(site, "/data/partitions");
  CHECK(site.live(Then::crash, [](Site& s) { return s.appendToAll(2); }) == "");
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: a truncation that a kill interrupted is not undone by a later power cut") {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    Site site(seed);
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    site.live(Then::kill, [](Site& s) -> Co<void> {
      co_await journalRecords(s);
      co_await s.world.sleep(70s);
      failOnce(s, DiskOperation::sync, "t-0/00000000000000000000.log", EIO);
      co_await s.truncate(0, 2);
    });
    REQUIRE(site.live(Then::crash, [](Site& s) { return s.append(0); }) == "");
    REQUIRE(site.live(Then::stop) == "");
  }
}

TEST_CASE("journal: power cuts while a topic's durability changes") {
  auto steps = [](Site& s) -> Co<void> {
    ModelLog& it = s.model[0];
    const size_t durable = it.durable;
    config::TopicSettings cached = s.settings;
    cached.durability = config::Durability::pageCache;
    it.log->setSettings(cached);
    co_await s.append(0);
    it.durable = durable;  // page-cache promises nothing for a power cut
    it.log->setSettings(s.settings);
    co_await s.appendToAll(3);
    co_await s.world.sleep(50ms);
  };
  cutAtEveryStep(nullptr, journalRecords, steps);
}

TEST_CASE("journal: power cuts in a clean stop") { cutAtEveryStep(nullptr, journalRecords, nullptr, Then::stop); }

TEST_CASE("journal: power cuts in the replay") {
  for (int step = 1;; ++step) {
    CAPTURE(step);
    Site site(static_cast<uint64_t>(step));
    smallSegments(site);
    REQUIRE(site.live(Then::crash, [](Site& s) -> Co<void> {
      co_await journalRecords(s);
      co_await s.open(2);
      co_await s.appendToAll(1);
    }) == "");
    site.cutPowerAt(step);
    site.live(Then::crash);
    const bool wasCut = site.takeCut();
    REQUIRE(site.live(Then::crash) == "");
    if (wasCut) continue;
    CHECK(step > 20);
    break;
  }
}

TEST_CASE("journal: a clean stop leaves format 1 and no journal, and files of an old journal are void") {
  Site site;
  CHECK(site.live(Then::kill, journalRecords) == "");
  const auto old = contentsOf(*site.mount(), "/data/journal");
  CHECK(site.live(Then::stop, [](Site& s) { return s.truncate(0, 1); }) == "");
  CHECK(site.hasFormat(1));
  CHECK(!site.mount()->exists("/data/journal"));
  CHECK(site.mount()->exists("/data/clean-shutdown"));
  site.mount()->makeDirectory("/data/journal");
  for (const auto& [path, content] : old) site.mount()->replaceFile(path, content);
  CHECK(site.live(Then::kill) == "");
  CHECK(!site.mount()->exists("/data/journal"));
}

TEST_CASE("journal: it is replayed although it has been turned off") {
  Site site;
  CHECK(site.live(Then::kill, journalRecords) == "");
  loseUnsyncedRecords(site);
  site.options.journalBytes = 0;
  CHECK(site.live(Then::crash, [](Site& s) { return s.appendToAll(2); }) == "");
  CHECK(site.hasFormat(1));
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: a replay does not make the directory of a listed partition") {
  Site site;
  CHECK(site.live(Then::kill, journalRecords) == "");
  site.mount()->rename("/data/t-1", "/elsewhere");
  site.model.erase(1);
  CHECK(site.live(Then::kill, [](Site& s) -> Co<void> {
    co_await s.open(1);
    CHECK(s.model[1].log->offlineReason().value_or("").contains("is missing"));
  }) == "");
}

TEST_CASE("journal: an idle node checkpoints by age and then writes nothing") {
  Site site;
  CHECK(site.live(Then::kill, [](Site& s) -> Co<void> {
    co_await journalRecords(s);
    CHECK(s.directory->journalFigures().liveBytes > 0);
    co_await s.world.sleep(70s);
    CHECK(s.directory->journalFigures().liveBytes == 0);
    s.cutPowerAt(1);
    co_await s.world.sleep(100s);
  }) == "");
  CHECK(!site.takeCut());
  CHECK(site.live(Then::stop) == "");
  CHECK(!site.lines.has("journal-replayed"));
}

TEST_CASE("journal: what bypasses it") {
  Site site;
  site.options.journalBytes = 16_MiB;
  Site::Body body;
  SUBCASE("large commits, until they are small again") {
    body = [](Site& s) -> Co<void> {
      co_await s.begin(1);
      co_await s.appendToAll(6, 600'000);
      const uint64_t bypassed = s.bypassedBytes();
      CHECK(bypassed > 0);
      co_await s.appendToAll(20);
      CHECK(s.bypassedBytes() > bypassed);
      const uint64_t files = s.syncedFiles();
      co_await s.appendToAll(3);
      CHECK(s.syncedFiles() == files);
    };
  }
  SUBCASE("logs beyond the budget of open files") {
    site.options.journaledLogsMax = 1;
    body = [](Site& s) -> Co<void> {
      co_await s.begin(3);
      const uint64_t bypassed = s.bypassedBytes();
      co_await s.append(0);
      CHECK(s.bypassedBytes() == bypassed);
      co_await s.append(2);
      CHECK(s.bypassedBytes() > bypassed);
    };
  }
  SUBCASE("a copy with a gap, and one that is catching up") {
    body = [](Site& s) -> Co<void> {
      co_await s.begin(2);
      for (const int32_t partition : {0, 1}) {
        const uint64_t bypassed = s.bypassedBytes();
        Buffer batch = makeBatch({});
        record::setBaseOffset(batch, Offset(partition == 0 ? 5 : 1));
        const AppendRequest copy{.bytes = batch, .origin = Origin::replica, .isCold = partition == 1};
        CHECK((co_await s.model[partition].log->append(copy)).has_value());
        CHECK(s.bypassedBytes() == bypassed + batch.size());
      }
    };
  }
  SUBCASE("durability=page-cache") {
    site.settings.durability = config::Durability::pageCache;
    body = [](Site& s) -> Co<void> {
      co_await journalRecords(s);
      CHECK(s.directory->journalFigures().fileBytes == 0);
    };
  }
  SUBCASE("a disk without room for it") {
    site.disk.setCapacity(1_MiB);
    site.options.tuning.freeBytesMin = 1_MiB - 30_KiB;
    site.options.tuning.freePercentMin = 99;
    body = [](Site& s) -> Co<void> {
      co_await journalRecords(s);
      CHECK(s.directory->journalFigures().fileBytes == 0);
    };
  }
  CHECK(site.live(Then::crash, body) == "");
}

TEST_CASE("journal: a torn last frame is dropped, but not once the node has been idle") {
  for (const bool wasIdle : {false, true}) {
    Site site;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    CHECK(site.live(Then::kill, [&](Site& s) -> Co<void> {
      co_await journalRecords(s);
      co_await s.append(0);
      if (wasIdle) co_await s.world.sleep(3s);
    }) == "");
    REQUIRE(site.disk.flipBit("/data/journal/0", framesOf(site).back() + kFrameHeaderBytes + 60, 0));
    loseUnsyncedRecords(site);
    --site.model[0].durable;
    CHECK(site.live(Then::kill).contains("the journal is damaged") == wasIdle);
  }
}

TEST_CASE("journal: damage stops the start, changes nothing, and can be accepted") {
  Site site;
  CHECK(site.live(Then::kill, journalRecords) == "");
  loseUnsyncedRecords(site);
  const std::vector<uint64_t> frames = framesOf(site);
  std::string named;
  size_t kept = 7;  // records of each partition after the loss is accepted, at least
  auto files = site.mount();
  SUBCASE("the body of a frame") {
    site.disk.flipBit("/data/journal/0", frames[frames.size() - 3] + kFrameHeaderBytes + 50, 1);
    named = "wrong checksum";
    kept = 4;
  }
  SUBCASE("the header of a frame") {
    site.disk.flipBit("/data/journal/0", frames[frames.size() - 3] + 22, 1);
    named = "is missing";
    kept = 4;
  }
  SUBCASE("the head") {
    site.disk.flipBit("/data/journal/head", 40, 0);
    named = "/data/journal/head is damaged";
  }
  SUBCASE("no head") {
    files->remove("/data/journal/head");
    named = "/data/journal/head is missing";
  }
  SUBCASE("a short file") {
    files->open("/data/journal/0", OpenMode::readWrite)->truncate(frames[frames.size() - 2]);
    named = "/data/journal/0 has";
    kept = 5;
  }
  SUBCASE("no file") {
    files->remove("/data/journal/0");
    named = "has only 0 of its 1 files";
    kept = 1;
  }
  SUBCASE("no journal") {
    files->rename("/data/journal", "/elsewhere");
    named = "/data/journal is missing";
    kept = 1;
  }
  const auto before = contentsOf(*files, "/data");
  const std::string refusal = site.live(Then::kill);
  INFO(refusal);
  CHECK(refusal.contains(named));
  CHECK(refusal.ends_with("mq log replay --accept-loss /data"));
  CHECK_THROWS(replayDirectory(*files, site.lines, "/data", JournalDamage::refuse));
  CHECK((contentsOf(*files, "/data") == before));

  CHECK(replayDirectory(*files, site.lines, "/data", JournalDamage::acceptLoss).damage.has_value());
  CHECK(site.hasFormat(1));
  CHECK(files->exists("/data/quarantine/journal") == before.upper_bound("/data/journal/")->first.contains("journal/"));
  for (auto& [partition, it] : site.model) it.durable = kept;
  CHECK(site.live(Then::stop, [](Site& s) {
    CHECK(!s.directory->wasClean());  // so the controller does not trust its replicas
    return s.appendToAll(1);
  }) == "");
}

TEST_CASE("journal: accepting the loss of a release overwrites no later record") {
  Site site;
  CHECK(site.live(Then::kill, [](Site& s) -> Co<void> {
    co_await s.begin(1);
    co_await s.appendToAll(3);
    co_await s.truncate(0, 2);
    co_await s.appendToAll(2, 30);
  }) == "");
  const std::vector<uint64_t> frames = framesOf(site);
  site.disk.flipBit("/data/journal/0", frames[frames.size() - 3] + kFrameHeaderBytes, 1);
  CHECK(replayDirectory(*site.mount(), site.lines, "/data", JournalDamage::acceptLoss).damage.has_value());
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: a failed sync takes the directory offline, and the next start writes the records again") {
  std::string file;
  int error = EIO;
  SUBCASE("of a frame") { file = "journal/0"; }
  SUBCASE("of a frame, for lack of space") { file = "journal/0", error = ENOSPC; }
  SUBCASE("of the head") { file = "journal/head"; }
  SUBCASE("of a segment") { file = "t-0/00000000000000000000.log"; }
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    Site site(seed);
    site.disk.setDirectIo(seed <= 4);
    site.options.checkpointAge = 300ms;
    // A SyncedWriter does not tell which of its two steps found no space. The next test has that case.
    if (error == ENOSPC) site.node.options().hasSyncedWriter = false;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    const std::string ended = site.live(Then::kill, [&](Site& s) -> Co<void> {
      co_await journalRecords(s);
      failOnce(s, DiskOperation::sync, file, error);
      co_await s.append(1);
      co_await s.world.sleep(2s);
      co_await s.append(0);
    });
    CHECK(ended.contains("is offline"));
    CHECK(ended.contains(file));
    CHECK(site.live(Then::crash) == "");  // the page cache still shows what the disk never got
    CHECK(site.live(Then::stop) == "");
  }
}

TEST_CASE("journal: a sync that was requested during a failing one releases no entry") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    Site site(seed);
    site.live(Then::kill, [](Site& s) -> Co<void> {
      co_await journalRecords(s);
      failOnce(s, DiskOperation::sync, "t-0/00000000000000000000.log", EIO);
      CHECK(s.model[0].log->roll().has_value());  // requests the first sync
      co_await s.world.sleep(1us);
      auto bypassing = s.append(0, 200'000).catch_([](kj::Exception&&) {});  // requests the second
      co_await s.world.sleep(1s);
    });
    CHECK(site.lines.has("is offline"));
    CHECK(site.live(Then::crash) == "");
    CHECK(site.live(Then::stop) == "");
  }
}

TEST_CASE("journal: after a replay, recovery reads from the disk only what was not written again") {
  Site site;
  site.options.journalBytes = 64_KiB;
  CHECK(site.live(Then::kill,
                  [](Site& s) -> Co<void> {
                    co_await s.begin(1);
                    co_await s.append(0);
                    failOnce(s, DiskOperation::sync, ".log", EIO);
                    auto bypassing = s.append(0, 20'000);
                    co_await s.world.sleep(1us);
                    co_await s.append(0);
                  })
            .contains("is offline"));
  CHECK(site.live(Then::crash) == "");
  CHECK(site.model[0].values.size() == 2);  // the large record was only in the page cache
}

TEST_CASE("journal: without space or descriptors for it, logs sync their own files until it works again") {
  DiskOperation failing = DiskOperation::write;
  int error = ENOSPC;
  bool isMade = true;
  SUBCASE("a copy-on-write file system is full") {}
  SUBCASE("it cannot be made") { isMade = false; }
  SUBCASE("no descriptor") { isMade = false, failing = DiskOperation::open, error = EMFILE; }
  for (const bool recovers : {false, true}) {
    Site site;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
    CHECK(site.live(Then::crash, [&](Site& s) -> Co<void> {
      if (isMade) co_await journalRecords(s);
      s.disk.setFault([&](DiskOperation operation, const std::string& path) {
        return operation == failing && path.starts_with("/data/journal/") ? error : 0;
      });
      co_await journalRecords(s);
      CHECK(s.bypassedBytes() > 0);
      if (!recovers) co_return;
      s.disk.setFault(nullptr);
      co_await s.truncate(0, 2);
      co_await s.world.sleep(3s);
      const uint64_t bypassed = s.bypassedBytes();
      co_await s.appendToAll(3);
      CHECK(s.bypassedBytes() == bypassed);
    }) == "");
    CHECK(site.lines.has("journal-suspended"));
    CHECK(site.live(Then::stop) == "");
  }
}

TEST_CASE("journal: after a partial write, the next record waits for a sync of the segment") {
  Site site;
  CHECK(site.live(Then::crash, [](Site& s) -> Co<void> {
    co_await journalRecords(s);
    s.disk.setCapacity(s.disk.used() + 20);
    Buffer batch = makeBatch({});
    const AppendRequest tooLarge{.bytes = batch, .leaderEpoch = s.epoch};
    CHECK(!(co_await s.model[0].log->append(tooLarge)).has_value());
    s.disk.setCapacity(UINT64_MAX);
    const uint64_t files = s.syncedFiles();
    co_await s.append(0);
    CHECK(s.syncedFiles() > files);
  }) == "");
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: a stop is not clean before the truncation of a partial write is synced") {
  Site site;
  site.options.markInterval = 1h;
  site.live(Then::stop, [](Site& s) -> Co<void> {
    co_await s.begin(1);
    s.disk.setCapacity(s.disk.used() + 20);
    Buffer batch = makeBatch({});
    const AppendRequest tooLarge{.bytes = batch, .leaderEpoch = s.epoch};
    CHECK(!(co_await s.model[0].log->append(tooLarge)).has_value());
    s.disk.setCapacity(UINT64_MAX);
    failOnce(s, DiskOperation::sync, "00000000000000000000.log", EIO);
  });
  CHECK(site.lines.has("is offline"));
  CHECK(!site.mount()->exists("/data/clean-shutdown"));
}

TEST_CASE("journal: a deletion on a full copy-on-write disk gives up the reserve for the head") {
  Site site;
  site.options.reserveBytes = 8_KiB;
  site.options.spaceCheckInterval = 100ms;
  CHECK(site.live(Then::crash, [](Site& s) -> Co<void> {
    co_await s.world.sleep(1s);
    co_await journalRecords(s);
    s.disk.setFault([&](DiskOperation operation, const std::string& path) {
      const bool isFull = operation == DiskOperation::write && !s.lines.has("shortening the reserve file");
      return isFull && path.starts_with("/data/journal/") ? ENOSPC : 0;
    });
    co_await s.remove(0).exclusiveJoin(s.world.sleep(30s));
    CHECK(s.directory->partitions().size() == 1);
  }) == "");
  CHECK(site.live(Then::stop) == "");
}

TEST_CASE("journal: a replay on a full disk gives up the reserve, and then says what it needs") {
  Site site;
  CHECK(site.live(Then::kill, journalRecords) == "");
  loseUnsyncedRecords(site);
  site.disk.setCapacity(site.disk.used());
  CHECK(site.live(Then::kill).contains("replaying the journal needs up to"));
  site.disk.setCapacity(UINT64_MAX);
  site.mount()->replaceFile("/data/reserve", std::string(4000, 'r'));
  site.disk.setCapacity(site.disk.used());
  CHECK(site.live(Then::kill) == "");
  CHECK(site.lines.has("shortening the reserve file to replay"));
}

TEST_CASE("journal: it works without direct I/O, and says so") {
  Site site;
  SUBCASE("the open fails") { site.disk.setDirectIo(false); }
  SUBCASE("the write fails") { failOnce(site, DiskOperation::write, "journal/0", EINVAL); }
  CHECK(site.live(Then::kill, journalRecords) == "");
  CHECK(site.lines.has("journal-buffered"));
  loseUnsyncedRecords(site);
  CHECK(site.live(Then::stop) == "");
}

// --- the catalog's journal

void alwaysCatalogJournal(Site& site) { site.options.journalFromPartitions = 1; }

Co<void> changeCatalog(Site& s) {
  co_await journalRecords(s);
  co_await s.deleteTo(0, 3);
  co_await s.remove(1);
}

TEST_CASE("catalog journal: power cuts in its writes and in the stop that folds it in") {
  cutAtEveryStep(alwaysCatalogJournal, nullptr, changeCatalog, Then::stop);
}

TEST_CASE("catalog journal: it holds changes until a stop or a replay, and keeps the format at 2 meanwhile") {
  for (const uint64_t journalBytes : {uint64_t{0}, uint64_t{256_KiB}}) {
    Site site;
    alwaysCatalogJournal(site);
    site.options.journalBytes = journalBytes;
    auto hasChanges = [](Site& s) -> kj::Promise<void> {
      CHECK(s.directory->partitions().size() == 1);
      CHECK(s.model[0].log->start() == Offset(3));
      return kj::READY_NOW;
    };
    CHECK(site.live(Then::crash, changeCatalog) == "");
    CHECK(!site.mount()->exists("/data/partitions"));
    CHECK(site.hasFormat(2));
    CHECK(site.live(Then::crash, hasChanges) == "");  // it has replayed and removed the other journal
    CHECK(site.hasFormat(2));
    if (journalBytes == 0) {
      CHECK(site.live(Then::stop) == "");
    } else {
      replayDirectory(*site.mount(), site.lines, "/data", JournalDamage::refuse);
    }
    CHECK(site.hasFormat(1));
    CHECK(!site.mount()->exists("/data/partitions.journal"));
    CHECK(site.live(Then::kill, hasChanges) == "");
  }
}

TEST_CASE("catalog journal: a torn last block is dropped, and damage before it stops the start") {
  Site site;
  alwaysCatalogJournal(site);
  CHECK(site.live(Then::kill, changeCatalog) == "");
  FileRef file = site.mount()->open("/data/partitions.journal", OpenMode::readWrite);
  file->write(file->size(), asBytes("1 t 0 7\ncrc 00000000\n"));
  site.disk.flipBit("/data/partitions.journal", 2, 0);
  CHECK(site.live(Then::kill).contains("/data/partitions.journal is damaged"));
  site.disk.flipBit("/data/partitions.journal", 2, 0);
  CHECK(site.live(Then::stop) == "");
}

}  // namespace
}  // namespace mq::storage::test
