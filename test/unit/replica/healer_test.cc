#include <doctest/doctest.h>

#include "replica_world.h"
#include "storage/log_parts.h"

namespace mq::replica {
namespace {

constexpr int kBatches = 6;  // of five records each

std::string segmentOf(int node) { return fmt::format("/n{}/t-0/00000000000000000000.log", node); }
std::string bytesOf(ReplicaWorld& w, int node) { return w.shard.files().readFile(segmentOf(node), 1_MiB); }
bool isInQuarantine(ReplicaWorld& w, int node) {
  return w.shard.files().exists(fmt::format("/n{}/quarantine/t-0", node));
}
size_t batchBytes() { return storage::makeBatch({.records = 5, .valueBytes = 20}).size(); }

// As a disk does it: the bytes change once they have left the page cache.
void overwrite(ReplicaWorld& w, const std::string& path, size_t at, Bytes bytes) {
  const FileRef file = w.shard.files().open(path, OpenMode::readWrite);
  file->write(at, bytes);
  file->sync();
  file->evict(0, 1_GiB);
}

void flip(ReplicaWorld& w, int node, size_t batch, size_t byte = 70, int bit = 4) {
  const size_t at = batch * batchBytes() + byte;
  const uint8_t flipped = bytesOf(w, node).at(at) ^ static_cast<uint8_t>(1 << bit);
  overwrite(w, segmentOf(node), at, Bytes(&flipped, 1));
}

// What was appended or checked is no longer believed afterwards.
kj::Promise<void> age(ReplicaWorld& w) { return w.sleep(storage::CheckedBytes::kBelievedFor); }

Co<void> fill(ReplicaWorld& w) {
  for (int i = 0; i < kBatches; ++i) w.produce(1, 5);
  co_await w.sleep(1s);
}

// Node 1 is isolated afterwards, and alone has the last batches.
Co<void> fillAndWriteUncommitted(ReplicaWorld& w, int batches) {
  co_await fill(w);
  w.answers = ReplicaWorld::Answers::refuse;  // the ISR stays
  w.isolate(1);
  for (int i = 0; i < batches; ++i) w.produce(1, 5);
  co_await w.sleep(100ms);
  w.answers = ReplicaWorld::Answers::take;
}

// With its only segment gone while it was down.
Co<void> comeBackDamaged(ReplicaWorld& w, int node) {
  co_await w.stop(node);
  w.shard.files().remove(segmentOf(node));
  w.start(node);
  co_await w.opened();
}

Error read(ReplicaWorld& w, int node, int64_t from) {
  return w.partition(node).fetch({.from = Offset(from), .bytesMax = 1_MiB, .followerMayServe = true}).error;
}

}  // namespace

TEST_CASE("Healer: a flipped bit in any field is mended in place, at leader and follower, and nobody moves") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    REQUIRE(w.log(1).roll());
    REQUIRE(w.log(2).roll());
    for (int node : {1, 2}) w.node(node).disks->home().tune({.freeBytesMin = 0});
    const std::string good = bytesOf(w, 3);
    for (size_t byte = 0; byte < 70; ++byte) {
      flip(w, 1, byte % kBatches, byte);
      flip(w, 2, (byte + 3) % kBatches, byte);
      co_await w.sleep(12s);
      CHECK_MESSAGE((bytesOf(w, 1) == good && bytesOf(w, 2) == good), byte);
    }
    CHECK(w.state.partitionEpoch == 1);
    CHECK(w.content(1) == w.content(3));
  });
}

TEST_CASE("Healer: damage in records that the others have deleted does not hold readers up for good") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    for (int node : {2, 3}) CHECK((co_await w.log(node).deleteRecordsTo(Offset(20))).has_value());
    flip(w, 1, 1);
    w.partition(1).suspect(Offset(5));
    co_await w.sleep(10s);
    CHECK(w.state.isr.size() == 3);
    CHECK(read(w, 1, 5) == Error::offsetOutOfRange);
    CHECK(w.content(1) == w.content(3));
  });
}

TEST_CASE("LogRepair: damage that a truncation has shortened names no position behind it") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    storage::LogRepair& repair = w.log(1).parts().repair;
    repair.damageFound({.offsets = {Offset(20), Offset(30)}, .problem = "", .endPosition = 6 * batchBytes()});
    CHECK(repair.behindDamage(Offset(0), Offset(30)) == 6 * batchBytes());
    repair.forgetFrom(Offset(25));
    CHECK(repair.behindDamage(Offset(0), Offset(30)) == 0);
  });
}

TEST_CASE("Healer: a header with wrong offsets or a wrong epoch is never served, and makes no reader skip or wait") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    const std::string good = bytesOf(w, 2);
    for (size_t byte : {0, 4, 7, 12, 15, 23, 25, 26}) {  // of the base offset, the epoch and the last offset delta
      for (int bit = 0; bit < 8; ++bit) {
        for (size_t batch : {2, kBatches - 1}) {
          flip(w, 1, batch, byte, bit);
          const Fetch request{.from = Offset(static_cast<int64_t>(5 * batch + 3)),
                              .bytesMax = bit % 2 == 0 ? 1U : 1U << 20,
                              .firstBatchWhole = true,
                              .disk = storage::Disk::avoid};
          const Fetched got = co_await w.partition(1).fetchWhenReady(request, w.shard.now() + 1s);
          CHECK_MESSAGE(got.error == Error::kafkaStorageError, byte, " ", bit, " ", batch);
          co_await w.sleep(2s);
          REQUIRE_MESSAGE((bytesOf(w, 1) == good), byte, " ", bit, " ", batch);
        }
      }
    }
  });
}

TEST_CASE("Partition: a large check runs on a pool, once for all readers, and not for what was just appended") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    for (int i = 0; i < 10; ++i) w.produce(1, 1000);
    co_await w.sleep(1s);
    const Fetch all{.from = Offset(0), .bytesMax = 1_MiB, .disk = storage::Disk::avoid};
    const auto isServedAtOnce = [&] { return w.partition(1).fetch(all).length == w.log(1).sizeBytes(); };
    CHECK(isServedAtOnce());
    co_await age(w);
    CHECK(w.partition(1).fetch(all).isPending());
    co_await w.sleep(100ms);
    CHECK((isServedAtOnce() && isServedAtOnce()));

    flip(w, 1, 0, 100'000);
    CHECK((co_await w.partition(1).fetchWhenReady(all, w.shard.now() + 1s)).error == Error::kafkaStorageError);
    co_await w.sleep(1s);
    REQUIRE(w.log(1).damage().size() == 1);
    const Fetched before = co_await w.partition(1).fetchWhenReady(all, w.shard.now() + 1s);
    CHECK((before.length > 0 && before.length <= 100'000));
    CHECK(read(w, 1, w.log(1).damage().front().first.value()) == Error::corruptMessage);
  });
}

TEST_CASE("Partition: the check ahead of a reader in order stops before damage") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    for (int i = 0; i < 6; ++i) w.produce(1, 3000);
    co_await w.sleep(1s);
    co_await age(w);
    flip(w, 1, 0, w.log(1).sizeBytes() - 1);
    bytesOf(w, 1);  // back into the page cache
    const auto at = [](int64_t batch) {
      return Fetch{.from = Offset(3000 * batch), .bytesMax = 1, .firstBatchWhole = true, .disk = storage::Disk::avoid};
    };
    for (const int64_t batch : {0, 1})
      CHECK((co_await w.partition(1).fetchWhenReady(at(batch), w.shard.now() + 1s)).length > 0);
    for (const int64_t batch : {2, 3}) CHECK(w.partition(1).fetch(at(batch)).length > 0);
    CHECK((co_await w.partition(1).fetchWhenReady(at(5), w.shard.now() + 1s)).error == Error::kafkaStorageError);
  });
}

TEST_CASE("Log: epochs that fall were stored like that, and are no damage") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    for (const int32_t epoch : {1, 1, 0, 0, 1}) {
      Buffer batch = storage::makeBatch({.records = 5, .valueBytes = 20});
      record::setBaseOffset(batch, w.log(1).end());
      record::setLeaderEpoch(batch, LeaderEpoch(epoch));
      REQUIRE((co_await w.log(1).append({.bytes = batch, .origin = storage::Origin::replica})).has_value());
    }
    for (const bool isOfOlderRelease : {false, true}) {
      co_await w.stop(1);
      if (isOfOlderRelease) w.shard.files().remove("/n1/t-0/checksums");
      w.start(1);
      co_await w.opened();
      if (isOfOlderRelease) CHECK(read(w, 1, 0) == Error::kafkaStorageError);
      co_await w.sleep(2s);
      CHECK(read(w, 1, 0) == Error::none);
      CHECK(w.log(1).damage().empty());
    }
  });
}

TEST_CASE("FollowerRole: after a crash, a damaged epoch in the last batch hides no divergence") {
  for (const auto& [bit, startsTwice] : {std::pair(0, false), {1, false}, {1, true}, {7, false}}) {
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      co_await fillAndWriteUncommitted(w, 1);
      co_await w.sleep(70s);  // the journal has nothing left to replay
      w.kill(1);
      w.lead(2, {2, 3});
      w.lead(2, {2, 3});
      w.produce(2, 7);
      co_await w.sleep(1s);
      flip(w, 1, kBatches, record::Layout::kLeaderEpoch + 3, bit);
      if (startsTwice) {
        w.start(1);
        co_await w.sleep(1s);
        co_await w.stop(1);
      }
      w.heal();
      w.start(1);
      CHECK(co_await w.within(20s, [&] { return w.isr() == "2 3 1"; }));
      CHECK(bytesOf(w, 1) == bytesOf(w, 2));
    });
  }
}

TEST_CASE("Healer: after a crash, a batch beside a change of the epoch cannot pass for one of the other epoch") {
  for (const size_t batch : {kBatches - 1, kBatches, 2 * kBatches - 1}) {
    withReplicas(2, [&](ReplicaWorld& w) -> Co<void> {
      for (int epoch = 2; epoch <= 3; ++epoch) {
        w.lead(1, {1, 2});
        co_await fill(w);
      }
      co_await w.sleep(70s);  // the journal has nothing left to replay
      w.kill(2);
      flip(w, 2, batch, record::Layout::kLeaderEpoch + 3, 0);
      w.start(2);
      CHECK(co_await w.within(20s, [&] { return bytesOf(w, 1) == bytesOf(w, 2); }));
      CHECK(w.log(1).epochs() == w.log(2).epochs());
      CHECK_FALSE(w.events.contains("committed-records-lost"));
    });
  }
}

TEST_CASE("Partition: after a crash, a sole replica withholds only a damaged batch, unless a transaction may own it") {
  for (const bool isTransactional : {false, true}) {
    withReplicas(1, [&](ReplicaWorld& w) -> Co<void> {
      const ProducerId producer(5);
      Buffer batch = storage::makeBatch({.records = 5,
                                         .valueBytes = 20,
                                         .producer = producer,
                                         .epoch = 0,
                                         .sequence = 0,
                                         .transactional = isTransactional});
      const uint64_t guard = w.partition(1).guardTransaction(producer, 0);
      REQUIRE((co_await w.partition(1).append(batch, Acks::all, {.guard = guard})).has_value());
      co_await fill(w);
      co_await w.sleep(70s);  // the journal has nothing left to replay
      w.kill(1);
      flip(w, 1, 0, isTransactional ? record::Layout::kAttributes + 1 : 70);  // the flag, or a record
      w.start(1);
      co_await w.sleep(30s);
      CHECK(read(w, 1, 0) == (isTransactional ? Error::kafkaStorageError : Error::corruptMessage));
      CHECK(read(w, 1, 5) == (isTransactional ? Error::kafkaStorageError : Error::none));
    });
  }
}

TEST_CASE("Healer: a reader in a gap at the end of a segment points to the damage in the next one") {
  for (size_t left : {0, 2}) {  // batches of the first segment
    withReplicas(2, [&](ReplicaWorld& w) -> Co<void> {
      co_await fill(w);
      REQUIRE(w.log(1).roll());
      co_await fill(w);
      co_await w.stop(1);
      FileSystem& files = w.shard.files();
      files.replaceFile("/n1/t-0/compacted", "30\n");
      files.open(segmentOf(1), OpenMode::readWrite)->truncate(left * batchBytes());
      files.remove("/n1/t-0/checksums");  // it would tell this from a compaction
      w.start(1);
      co_await w.opened();
      co_await w.sleep(2s);
      const std::string next = "/n1/t-0/00000000000000000030.log", good = files.readFile(next, 1_MiB);
      const uint8_t flipped = good.at(70) ^ 1;
      overwrite(w, next, 70, Bytes(&flipped, 1));
      co_await age(w);
      CHECK(read(w, 1, 15) == Error::kafkaStorageError);
      co_await w.sleep(3s);
      CHECK(files.readFile(next, 1_MiB) == good);
    });
  }
}

TEST_CASE("Healer: where compaction may have left gaps, one behind a damaged batch is not believed") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    co_await w.stop(1);
    w.shard.files().replaceFile("/n1/t-0/compacted", "1000\n");
    w.start(1);
    co_await w.opened();
    co_await w.sleep(2s);
    flip(w, 1, 2, 26, 2);  // five records seem to be one
    CHECK(read(w, 1, 13) == Error::kafkaStorageError);
    co_await w.sleep(2s);
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: a leader whose disk keeps refusing a read hands over and is refilled; one refusal moves nobody") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    for (int refusals : {1, 1000}) {
      w.machine->disk().setFault([&w, left = refusals](sim::DiskOperation operation, const std::string& path) mutable {
        const bool isHit = operation == sim::DiskOperation::read && path == segmentOf(1) && w.state.leader == NodeId(1);
        return isHit && left-- > 0 ? EIO : 0;
      });
      CHECK(read(w, 1, 5) == Error::kafkaStorageError);
      co_await w.sleep(5s);
      CHECK(isInQuarantine(w, 1) == (refusals > 1));
    }
    w.machine->disk().setFault(nullptr);
    CHECK(w.isr() == "2 1");
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Partition: whichever read fails, records of an aborted transaction never leave without their entry") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    const ProducerId producer(5);
    Partition& partition = w.partition(1);
    Buffer batch =
        storage::makeBatch({.records = 2, .producer = producer, .epoch = 0, .sequence = 0, .transactional = true});
    const uint64_t guard = partition.guardTransaction(producer, 0);
    REQUIRE((co_await partition.append(batch, Acks::all, {.guard = guard})).has_value());
    Buffer marker = record::endTxnMarker(record::ControlType::abort, producer, 0, 1, WallMs(1));
    REQUIRE((co_await partition.append(marker, Acks::all, {.origin = storage::Origin::coordinator})).has_value());
    REQUIRE(w.log(1).roll());  // the entry is in its file only
    const Fetch all{.from = Offset(0), .bytesMax = 1_MiB, .isolation = Isolation::readCommitted};
    for (int failing = 0, reads = 1; failing <= reads; ++failing) {
      reads = 0;
      w.machine->disk().setFault([&](sim::DiskOperation operation, const std::string&) {
        return operation == sim::DiskOperation::read && reads++ == failing ? EIO : 0;
      });
      const Fetched got = partition.fetch(all);
      w.machine->disk().setFault(nullptr);
      CHECK(got.error == (failing < reads ? Error::kafkaStorageError : Error::none));
      CHECK((got.length > 0) == (got.aborted.size() == 1));
    }
    w.shard.files().open("/n1/t-0/00000000000000000000.txnindex", OpenMode::readWrite)->truncate(0);
    CHECK(partition.fetch(all).error == Error::kafkaStorageError);
  });
}

TEST_CASE("Healer: two replicas that are damaged in different places mend each other") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    const std::string good = bytesOf(w, 1);
    w.shard.files().open(segmentOf(1), OpenMode::readWrite)->write(100, Buffer(2 * batchBytes(), 0));
    flip(w, 2, 4);
    co_await age(w);
    for (int node : {1, 2}) CHECK(read(w, node, 0) == Error::kafkaStorageError);
    co_await w.sleep(4s);
    CHECK((bytesOf(w, 1) == good && bytesOf(w, 2) == good));
    CHECK(w.state.partitionEpoch == 1);
  });
}

TEST_CASE("Healer: readers try again while there is hope, and hear of it when no replica has the batch") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    for (int node : {1, 2}) flip(w, node, 2);
    w.isolate(1);
    w.partition(1).suspect(Offset(0));
    co_await w.sleep(500ms);
    CHECK(read(w, 1, 10) == Error::kafkaStorageError);
    w.heal();
    co_await w.sleep(10s);
    CHECK(read(w, 1, 10) == Error::corruptMessage);
    CHECK(read(w, 1, 15) == Error::none);
    CHECK(!(isInQuarantine(w, 1) || isInQuarantine(w, 2)));
  });
}

TEST_CASE("Healer: a leader's bad batch does not spread, and the follower that refuses it gets it mended") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    w.isolate(3);
    w.setIsr({1, 2});
    co_await fill(w);
    flip(w, 1, 3);
    w.heal();
    CHECK(co_await w.within(5s, [&] { return w.isr() == "1 2 3"; }));
    CHECK((bytesOf(w, 1) == bytesOf(w, 2) && bytesOf(w, 3) == bytesOf(w, 2)));
  });
}

TEST_CASE("Healer: a leader with a bad batch that nobody else has got hands over") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.answers = ReplicaWorld::Answers::refuse;  // the ISR stays
    w.isolate(1);
    auto sent = w.produce(1, 5);
    co_await w.sleep(100ms);
    w.produce(1, 5);  // the last write would be sent from memory
    co_await w.sleep(100ms);
    flip(w, 1, kBatches);
    w.heal();
    co_await w.sleep(10s);
    CHECK(sent.error() == Error::notLeaderOrFollower);
    CHECK(w.state.leader == NodeId(2));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: a former leader truncates a damaged batch without reading it") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fillAndWriteUncommitted(w, 3);
    w.lead(2, {2, 3});
    w.produce(2, 7);
    co_await w.sleep(1s);
    flip(w, 1, kBatches, record::Layout::kMagic);
    w.heal();
    CHECK(co_await w.within(20s, [&] { return w.isr() == "2 3 1"; }));
    CHECK(!isInQuarantine(w, 1));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: a leader hands over if its damage crosses the high watermark and no follower has those batches") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fillAndWriteUncommitted(w, 4);
    overwrite(w, segmentOf(1), (kBatches - 1) * batchBytes(), Buffer(3 * batchBytes(), 0));
    w.heal();
    CHECK(co_await w.within(20s, [&] { return isInQuarantine(w, 1) && w.state.isr.size() == 3; }));
    CHECK(w.state.leader != NodeId(1));
    CHECK(w.log(1).end() >= Offset(5 * kBatches));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: a leader gets uncommitted batches back from the follower that has them") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.answers = ReplicaWorld::Answers::refuse;  // the ISR stays
    w.isolate(3);
    for (int i = 0; i < 3; ++i) w.produce(1, 5);
    co_await w.sleep(100ms);
    overwrite(w, segmentOf(1), (kBatches - 1) * batchBytes(), Buffer(3 * batchBytes(), 0));
    w.partition(1).suspect(Offset(25));
    co_await w.sleep(3s);
    CHECK(w.partition(1).highWatermark() == Offset(5 * kBatches));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
    CHECK((w.state.leader == NodeId(1) && !isInQuarantine(w, 1)));
  });
}

TEST_CASE("Healer: a follower whose damage crosses the position of its truncation is refilled") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fillAndWriteUncommitted(w, 4);
    w.lead(2, {2, 3});
    w.produce(2, 7);
    overwrite(w, segmentOf(1), (kBatches - 1) * batchBytes(), Buffer(3 * batchBytes(), 0));
    w.heal();
    CHECK(co_await w.within(20s, [&] { return isInQuarantine(w, 1) && w.isr() == "2 3 1"; }));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: where the good copy is other bytes, the replica is refilled and its files are kept") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    w.isolate(1);
    for (int node : {1, 2}) {  // as compaction leaves them
      Buffer batch = storage::makeBatch({.records = 5, .valueBytes = 20u * node});
      record::setLeaderEpoch(batch, LeaderEpoch(1));
      CHECK((co_await w.log(node).append({.bytes = batch, .origin = storage::Origin::replica})).has_value());
    }
    w.heal();
    co_await fill(w);
    flip(w, 1, 0);
    w.partition(1).suspect(Offset(0));
    co_await w.sleep(5s);
    CHECK(isInQuarantine(w, 1));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
    CHECK(w.isr() == "2 1");
  });
}

TEST_CASE("Healer: a log that is shorter than its durable mark is given up only when that is known to be committed") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.answers = ReplicaWorld::Answers::lose;
    co_await comeBackDamaged(w, 1);
    co_await w.sleep(8s);
    CHECK(w.proposals.empty());  // although they have got nothing from it for longer than they may lag
    CHECK(!isInQuarantine(w, 1));
    w.answers = ReplicaWorld::Answers::takeAndLose;
    co_await w.sleep(3s);
    CHECK(w.isr() == "2 3");
    CHECK(!isInQuarantine(w, 1));
    w.answers = ReplicaWorld::Answers::take;
    CHECK(co_await w.within(5s, [&] { return w.isr() == "2 3 1"; }));
    CHECK(isInQuarantine(w, 1));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
  });
}

TEST_CASE("Healer: the last replica that was in sync gives up nothing") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    w.isolate(2);
    w.setIsr({1});
    co_await fill(w);
    co_await comeBackDamaged(w, 1);
    w.heal();
    co_await w.sleep(10s);
    CHECK(w.isr() == "1");
    CHECK(!isInQuarantine(w, 1));
    CHECK(read(w, 1, 0) == Error::kafkaStorageError);
  });
}

TEST_CASE("Healer: a replica whose directory fails during a repair is not given up") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    for (int node : {1, 2}) flip(w, node, 1);
    w.partition(2).suspect(Offset(5));
    REQUIRE(co_await w.within(5s, [&] { return w.partition(2).ails(); }));
    w.machine->disk().setFault([](sim::DiskOperation operation, const std::string& path) {
      return operation == sim::DiskOperation::write && path.starts_with("/n2/t-0/") && path.ends_with(".log") ? EIO : 0;
    });
    w.produce(1, 5);
    co_await w.sleep(2s);
    REQUIRE(w.partition(2).offlineReason());
    CHECK(w.isr() == "1 2");
  });
}

struct DiskErrors {
  int read = 0, write = 0, sync = 0, openProbe = 0;
};

// The disk of node 2 fails at the first read of its log, and from then on. Names still come from the kernel's cache.
static void failDiskAtFirstRead(ReplicaWorld& w, DiskErrors errors) {
  w.machine->disk().setFault(
      [errors, hasFailed = false](sim::DiskOperation operation, const std::string& path) mutable {
        hasFailed |= operation == sim::DiskOperation::read && path.starts_with("/n2/t-0/");
        if (!hasFailed || !path.starts_with("/n2")) return 0;
        switch (operation) {
          case sim::DiskOperation::read: return errors.read;
          case sim::DiskOperation::write: return errors.write;
          case sim::DiskOperation::sync:
          case sim::DiskOperation::syncDirectory: return errors.sync;
          case sim::DiskOperation::open: return path.ends_with("/.probe") ? std::exchange(errors.openProbe, 0) : 0;
          default: return 0;
        }
      });
}

TEST_CASE("Healer: a replica is not given up if the scrubber or a recovery is the first to meet a failed disk") {
  const DiskErrors dead{EIO, EIO, EIO}, fullAndDead{EIO, ENOSPC, EIO}, thinVolume{0, ENOSPC, ENOSPC};
  const DiskErrors thinAndDead{EIO, 0, ENOSPC}, noInodes{EIO, EIO, EIO, ENOSPC}, noDescriptors{EIO, EIO, EIO, EMFILE};
  for (const auto& [restarts, errors] : {std::pair(false, dead),
                                         {true, dead},
                                         {false, fullAndDead},
                                         {true, thinVolume},
                                         {false, thinAndDead},
                                         {false, noInodes},
                                         {false, noDescriptors}}) {
    withReplicas(2, [&](ReplicaWorld& w) -> Co<void> {
      co_await fill(w);
      co_await w.sleep(70s);  // the node has nothing left to write
      failDiskAtFirstRead(w, errors);
      if (restarts) {
        w.kill(2);
        w.start(2);
      } else {
        w.partition(2).suspect(Offset(5));
      }
      co_await w.sleep(1s);
      CHECK(w.node(2).partitions->isOffline());
      CHECK_FALSE(w.events.contains(restarts ? "log-damaged" : "segment-unreadable"));
      CHECK(w.isr() == "1 2");
    });
  }
}

TEST_CASE("Healer: a failed sync in a recovery fails the disk, although the next sync would succeed") {
  for (const int error : {EIO, ENOSPC}) {
    withReplicas(2, [&](ReplicaWorld& w) -> Co<void> {
      co_await fill(w);
      co_await w.sleep(70s);  // the journal has nothing left to replay
      w.kill(2);
      w.machine->disk().setFault([next = error](sim::DiskOperation operation, const std::string& path) mutable {
        return operation == sim::DiskOperation::sync && path == segmentOf(2) ? std::exchange(next, 0) : 0;
      });
      w.start(2);
      co_await w.sleep(1s);
      CHECK(w.node(2).partitions->isOffline());
      CHECK_FALSE(w.events.contains("log-damaged"));
    });
  }
}

TEST_CASE("Healer: without space to keep a torn tail, only its log stays offline, and a later start opens it") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    const std::string whole = bytesOf(w, 1);
    w.kill(1);
    w.shard.files().open(segmentOf(1), OpenMode::readWrite)->write(whole.size(), asBytes("torn"));
    w.machine->disk().setFault([](sim::DiskOperation operation, const std::string& path) {
      return operation == sim::DiskOperation::write && path.ends_with(".cut") ? ENOSPC : 0;
    });
    w.start(1);
    co_await w.sleep(3s);
    REQUIRE_FALSE(w.node(1).partitions->isOffline());
    CHECK(w.events.contains("partition-offline"));
    for (const DirectoryEntry& file : w.shard.files().list("/n1/t-0")) CHECK_FALSE(file.name.ends_with(".cut"));
    co_await w.stop(1);
    w.machine->disk().setFault(nullptr);
    w.start(1);
    co_await w.opened();
    CHECK_FALSE(w.partition(1).offlineReason());
    CHECK(bytesOf(w, 1) == whole);
  });
}

TEST_CASE("Healer: one unreadable file of a partition stops no start, and its replica is refilled") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.kill(2);
    w.machine->disk().setFault([isBad = true](sim::DiskOperation operation, const std::string& path) mutable {
      isBad &= operation != sim::DiskOperation::rename || path != "/n2/t-0";
      return isBad && operation == sim::DiskOperation::read && path == "/n2/t-0/partition.metadata" ? EIO : 0;
    });
    w.start(2);
    CHECK(co_await w.within(20s, [&] { return isInQuarantine(w, 2) && w.isr() == "1 2"; }));
    CHECK(bytesOf(w, 1) == bytesOf(w, 2));
    w.machine->disk().setFault(nullptr);
  });
}

TEST_CASE("Healer: a slow repair holds up no withdrawal, and still ends") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.copyTakes = 60s;
    flip(w, 1, 2, 8);  // the length
    CHECK(read(w, 1, 13) == Error::kafkaStorageError);
    w.node(1).disks->home().tune({.freeBytesMin = UINT64_MAX, .freePercentMin = 100});
    co_await w.sleep(3s);
    w.produce(1, 5);
    co_await w.sleep(100ms);
    CHECK(w.state.leader == NodeId(2));
    w.node(1).disks->home().tune({.freeBytesMin = 0});
    CHECK(co_await w.within(70s, [&] { return bytesOf(w, 1) == bytesOf(w, 2); }));
    CHECK(!isInQuarantine(w, 1));
  });
}

TEST_CASE("Healer: a withdrawal for space allows no refill, although the repair fails before its answer") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    for (int node : {2, 3}) CHECK((co_await w.log(node).deleteRecordsTo(Offset(20))).has_value());
    w.copyTakes = 5s;
    w.withdrawalTakes = 15s;
    flip(w, 1, 1);
    w.partition(1).suspect(Offset(5));
    w.node(1).disks->home().tune({.freeBytesMin = UINT64_MAX, .freePercentMin = 100});
    co_await w.sleep(3s);
    w.produce(1, 5);
    CHECK(co_await w.within(60s, [&] { return isInQuarantine(w, 1); }));
    CHECK(w.hasAskedForRefill);
  });
}

TEST_CASE("Healer: a leader without space hands over, holds nobody up, and comes back with its log") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await fill(w);
    w.node(1).disks->home().tune({.freeBytesMin = UINT64_MAX, .freePercentMin = 100});
    co_await w.sleep(2s);
    auto refused = w.produce(1, 5);
    co_await w.sleep(100ms);
    CHECK(refused.error() == Error::notLeaderOrFollower);
    REQUIRE(w.state.leader == NodeId(2));
    auto sent = w.produce(2, 5);
    co_await w.sleep(1500ms);
    CHECK(sent.error() == Error::none);
    w.node(1).disks->home().tune({.freeBytesMin = 0});
    CHECK(co_await w.within(5s, [&] { return w.isr() == "2 3 1"; }));
    CHECK(!isInQuarantine(w, 1));
  });
}

}  // namespace mq::replica
