// Replicas that restart, return after a long time, run out of descriptors or meet a topic name that is used again.
#include <doctest/doctest.h>

#include "replica_world.h"
#include "storage/catalog.h"

namespace mq::replica {
namespace {

Co<void> appendKeyed(ReplicaWorld& w, int node, std::string key, std::optional<std::string> value) {
  record::Workspace workspace;
  record::BatchBuilder builder({});
  std::optional<Bytes> bytes;
  if (value) bytes = asBytes(*value);
  builder.add({.timestamp = w.shard.wallNow(), .key = asBytes(key), .value = bytes, .headers = {}});
  Buffer batch = builder.build(workspace);
  const Result<Produced> produced = co_await w.partition(node).append(batch, Acks::leader);
  CHECK(produced.has_value());
}

// Every batch gets a segment of its own, and compaction runs after each.
Co<void> compactSeveralTimes(ReplicaWorld& w) {
  for (int i = 0; i < 6; ++i) {
    co_await appendKeyed(w, 1, "filler", "x");
    co_await w.sleep(16s);
  }
}

void setCompacting(ReplicaWorld& w, int node) {
  config::TopicSettings settings = w.partition(node).settings();
  settings.cleanup = {.deletes = false, .compacts = true};
  settings.segmentMs = 1;
  settings.deleteRetentionMs = 1;
  settings.minCleanableDirtyRatio = 0;
  w.partition(node).setSettings(settings);
}

bool holdsOffset(ReplicaWorld& w, int node, int offset) {
  return (" " + w.content(node)).contains(fmt::format(" {}-{}@", offset, offset));
}

config::TopicSettings oneInSyncIsEnough() {
  config::TopicSettings settings;
  settings.minInSyncReplicas = 1;
  return settings;
}

// The partition's records have been recalled from tiered storage. Node 3 runs on a disk from before the recall.
Co<void> missRecall(ReplicaWorld& w) {
  w.produce(1, 5);
  co_await w.sleep(1s);
  w.produce(1, 3);
  co_await w.sleep(1s);
  w.commit({metadata::recordOf(kPartition, {.sequence = 2, .manifest = {}})});  // a recall leaves an empty head
  const Result<Offset> moved = co_await w.log(3).deleteRecordsTo(Offset(5));
  CHECK(moved.has_value());
  w.kill(3);
  w.start(3);
  co_await w.opened();
  co_await w.sleep(1s);
  CHECK(w.isr() == "1 2 3");
  CHECK(w.log(3).start() == Offset(5));
}

}  // namespace

TEST_CASE("A follower that missed a recall copies the log again before it re-enters the ISR") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await missRecall(w);
    w.setIsr({1, 2});  // as the controller does with an unverified replica
    const bool isBack = co_await w.within(5s, [&] { return w.isr() == "1 2 3"; });
    CHECK(isBack);
    CHECK(w.log(3).start() == Offset(0));
    CHECK(w.content(3) == w.content(1));
    CHECK_FALSE(w.events.contains("committed-records-lost"));
  });
}

TEST_CASE("A verified eligible replica keeps its log although it starts later than the leader's") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await missRecall(w);
    w.state.eligibleLeaders = {NodeId(3)};
    w.setIsr({1, 2});
    const bool isBack = co_await w.within(5s, [&] { return w.isr() == "1 2 3"; });
    CHECK(isBack);
    CHECK(w.log(3).start() == Offset(5));
  });
}

TEST_CASE("A replica that missed a recall copies the log again as soon as it is no longer eligible") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await missRecall(w);
    w.fence(3, true);  // keeps it out of the ISR
    w.state.eligibleLeaders = {NodeId(3)};
    w.setIsr({1, 2});
    co_await w.sleep(1s);
    w.state.eligibleLeaders.clear();
    w.setIsr({1, 2});
    w.fence(3, false);
    const bool isBack = co_await w.within(5s, [&] { return w.isr() == "1 2 3"; });
    CHECK(isBack);
    CHECK(w.log(3).start() == Offset(0));
  });
}

TEST_CASE("The high watermark survives a stop and a kill while too few replicas are in sync") {
  for (const bool isKilled : {false, true}) {
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): withReplicas keeps the lambda to its end
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      w.produce(1, 5);
      co_await w.sleep(200ms);
      w.isolate(1);
      w.setIsr({1});
      w.produce(1, 3, Acks::leader);
      co_await w.sleep(200ms);
      if (isKilled) {
        w.kill(1);
      } else {
        co_await w.stop(1);
      }
      w.start(1);
      co_await w.opened();
      CHECK(w.partition(1).logEnd() == Offset(8));
      CHECK(w.partition(1).highWatermark() == Offset(5));
    });
  }
}

TEST_CASE("Committed records that a follower truncates are kept aside and reported until they are removed") {
  withReplicas(
      2,
      [](ReplicaWorld& w) -> Co<void> {
        w.produce(1, 5);
        co_await w.sleep(1s);
        w.isolate(2);
        w.fence(2, true);  // or the leader takes it back into the ISR
        w.setIsr({1});
        const uint64_t shared = w.log(1).sizeBytes();
        w.produce(1, 4);
        co_await w.sleep(1s);
        CHECK(w.log(1).roll().has_value());
        w.produce(1, 3);
        co_await w.sleep(1s);
        CHECK(w.partition(1).highWatermark() == Offset(12));
        const uint64_t lost = w.log(1).sizeBytes() - shared;
        co_await w.stop(1);
        w.fence(2, false);
        w.lead(2, {2});  // an unclean election
        w.produce(2, 1);
        w.heal();
        w.start(1);
        co_await w.sleep(3s);
        CHECK(w.content(1) == "0-4@1 5-5@2");
        CHECK(w.events.contains("committed-records-lost"));

        w.kill(1);
        w.start(1);
        co_await w.opened();
        CHECK(w.partition(1).highWatermark() <= Offset(6));
        CHECK(w.node(1).partitions->troubles().setAside.size() == 1);
        const std::string kept = "/n1/quarantine/truncated/t-0/5-12";
        uint64_t keptBytes = 0;
        for (const DirectoryEntry& entry : w.shard.files().list(kept)) {
          keptBytes += entry.size;
          w.shard.files().remove(kept + "/" + entry.name);
        }
        CHECK(keptBytes == lost);
        co_await w.sleep(3s);
        CHECK(w.node(1).partitions->troubles().setAside.empty());
      },
      oneInSyncIsEnough());
}

TEST_CASE("A tombstone stays while a replica is away, keys are still compacted, and it expires after the return") {
  withReplicas(
      2,
      [](ReplicaWorld& w) -> Co<void> {
        for (const int node : {1, 2}) setCompacting(w, node);
        co_await appendKeyed(w, 1, "key", "old");
        co_await w.sleep(1s);
        w.isolate(2);
        w.setIsr({1});
        co_await appendKeyed(w, 1, "key", std::nullopt);
        co_await compactSeveralTimes(w);
        CHECK_FALSE(holdsOffset(w, 1, 0));
        CHECK(holdsOffset(w, 1, 1));
        w.heal();
        co_await compactSeveralTimes(w);
        for (const int node : {1, 2}) {
          CHECK_FALSE(holdsOffset(w, node, 0));
          CHECK_FALSE(holdsOffset(w, node, 1));
        }
      },
      oneInSyncIsEnough());
}

TEST_CASE("A replica that has missed an expired tombstone copies the log again") {
  withReplicas(
      2,
      [](ReplicaWorld& w) -> Co<void> {
        setCompacting(w, 1);
        co_await appendKeyed(w, 1, "key", "old");
        co_await w.sleep(1s);
        co_await w.stop(2);
        w.lead(1, {1}, {1});
        co_await appendKeyed(w, 1, "key", std::nullopt);
        co_await compactSeveralTimes(w);
        CHECK_FALSE(holdsOffset(w, 1, 1));
        w.lead(1, {1}, {1, 2});
        w.start(2);
        co_await w.sleep(5s);
        CHECK(w.content(2) == w.content(1));
        CHECK_FALSE(w.events.contains("committed-records-lost"));
      },
      oneInSyncIsEnough());
}

TEST_CASE("Running out of descriptors at any open takes nothing offline and loses nothing") {
  for (int first = 0; first < 120; ++first) {
    CAPTURE(first);
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): withReplicas keeps the lambda to its end
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      using sim::DiskOperation;
      int seen = 0;
      const auto shortage = [&](DiskOperation operation, const std::string&) {
        const bool opens = operation == DiskOperation::open || operation == DiskOperation::list ||
                           operation == DiskOperation::syncDirectory;
        return opens && ++seen > first && seen <= first + 3 ? EMFILE : 0;
      };
      w.machine->disk().setFault(shortage);
      ReplicaWorld::Sent sent = w.produce(1, 5);
      co_await w.sleep(1500ms);
      (void)w.log(1).roll();
      w.isolate(1);
      w.produce(1, 2, Acks::leader);
      co_await w.sleep(500ms);
      w.lead(2, {2, 3});
      w.produce(2, 3);
      w.heal();  // node 1 truncates
      co_await w.sleep(5s);
      w.kill(3);
      w.machine->disk().setFault(nullptr);
      w.start(3);
      w.machine->disk().setFault(shortage);  // for its recovery
      co_await w.sleep(5s);
      w.machine->disk().setFault(nullptr);
      CHECK_FALSE(w.events.contains("directory-offline"));
      CHECK_FALSE(w.events.contains("partition-offline"));
      for (const int node : {1, 3}) CHECK(w.content(node) == w.content(2));
      if (sent.error() == Error::none) CHECK(w.content(2).starts_with("0-4@1"));
    });
  }
}

TEST_CASE("A produce that waits for followers times out, and the stalled high watermark is reported") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    w.answers = ReplicaWorld::Answers::wait;  // the ISR cannot shrink
    w.isolate(1);
    for (int i = 0; i < 6; ++i) {
      CHECK(w.node(1).partitions->troubles().stalled.size() == (i < 5 ? 0 : 1));
      Buffer batch = storage::makeBatch({});
      const Result<Produced> produced = co_await w.partition(1).append(batch, Acks::all, {.timeout = 1100ms});
      CHECK(produced.errorCode() == Error::requestTimedOut);
    }
    w.heal();
    co_await w.sleep(2s);
    CHECK(w.node(1).partitions->troubles().stalled.empty());
  });
}

TEST_CASE("A transaction begins with sequence 0, and the last stable offset is never below the log start") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    for (const int32_t sequence : {5, 5, 0}) {
      Buffer batch = storage::makeBatch(
          {.records = 5, .producer = ProducerId(7), .epoch = 0, .sequence = sequence, .transactional = true});
      AppendOptions options;
      options.guard = w.partition(1).guardTransaction(ProducerId(7), 0);
      options.startsAtSequenceZero = true;
      const Result<Produced> produced = co_await w.partition(1).append(batch, Acks::all, options);
      CHECK(produced.has_value() == (sequence == 0));
    }
    CHECK((co_await w.partition(1).deleteRecords(Offset(3))).has_value());
    CHECK(w.partition(1).lastStableOffset() == Offset(3));
  });
}

TEST_CASE("A topic name is used again: a stale open is cancelled, and files of the deleted topic are deleted") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    const TopicPartition name{"again", 0};
    const TopicId stale = Uuid::fromHalves(9, 1), second = Uuid::fromHalves(9, 2), third = Uuid::fromHalves(9, 3);
    Result<storage::Log*> log = co_await w.node(1).logs->open(name, second, storage::plainSettings());
    co_await storage::put(**log, storage::makeBatch({}));
    co_await (*log)->whenDurable(Offset(1));
    auto waiting = w.node(1).logs->open(name, stale, storage::plainSettings());
    w.node(1).logs->cancelOpen(name, stale);
    CHECK((co_await waiting).errorCode() == Error::notLeaderOrFollower);

    w.kill(1);
    w.start(1);
    const storage::RemovalOf removalOf = [second](const TopicIdPartition& id, bool) {
      return id.topic == second ? storage::Removal::topicDeleted : storage::Removal::unproven;
    };
    log = co_await w.node(1).logs->open(name, third, storage::plainSettings(), removalOf);
    CHECK((*log)->end() == Offset(0));
    CHECK_FALSE(w.shard.files().exists("/n1/quarantine"));
    CHECK_FALSE(w.shard.files().exists("/n1/again-0"));
  });
}

TEST_CASE("Catalog: the journal replays, ignores a torn last block, and is folded into the files") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    using storage::Catalog;
    FileSystem& files = w.shard.files();
    files.makeDirectory("/c");
    const auto store = [&](Catalog& catalog, bool isLast) {
      const Catalog::Write write = catalog.beginWrite(isLast);
      write.append(files);
      write.rewrite(files);
      CHECK(catalog.finish(write, true, true));
    };
    const auto loaded = [&] {
      Catalog catalog("/c", 1);
      catalog.load(files, w.shard.log(), true);
      return catalog;
    };
    Catalog first = loaded();
    for (int i = 0; i < 3; ++i) {
      first.list({"t", i}, kTopic);
      first.set(Catalog::highWatermark, {"t", i}, kTopic, Offset(10 + i));
      store(first, false);
    }
    first.remove({"t", 1}, kTopic);
    store(first, false);
    CHECK_FALSE(files.exists("/c/partitions"));
    FileRef journal = files.open("/c/partitions.journal", OpenMode::readWrite);
    journal->write(journal->size(), asBytes(std::string_view("p t 0 -\ncrc 00")));

    for (const bool isLast : {false, true, true}) {
      Catalog again = loaded();
      CHECK(again.listed().size() == 2);
      CHECK(again.get(Catalog::highWatermark, {"t", 2}, kTopic) == Offset(12));
      CHECK(again.get(Catalog::highWatermark, {"t", 2}, Uuid::fromHalves(4, 4)) == Offset(0));
      store(again, isLast);
      CHECK(files.exists("/c/partitions.journal") == !isLast);
    }
    co_return;
  });
}

}  // namespace mq::replica
