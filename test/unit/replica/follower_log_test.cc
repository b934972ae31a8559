// The log of a follower where copying meets a full disk or deleted records.
#include <doctest/doctest.h>

#include "replica_world.h"

namespace mq::replica {

TEST_CASE("A follower that begins anew survives a full disk, wherever in a batch the log starts") {
  config::TopicSettings settings;
  settings.minInSyncReplicas = 1;
  for (int64_t start : {2, 5, 7}) {
    withReplicas(
        2,
        [&](ReplicaWorld& w) -> Co<void> {
          w.isolate(2);
          w.setIsr({1});
          w.produce(1, 5);
          w.produce(1, 5);
          co_await w.sleep(1s);
          CHECK((co_await w.partition(1).deleteRecords(Offset(start))).has_value());
          w.machine->disk().setFault([](sim::DiskOperation operation, const std::string& path) {
            return operation == sim::DiskOperation::write && path.ends_with(".log") ? ENOSPC : 0;
          });
          w.heal();
          co_await w.sleep(2s);
          w.machine->disk().setFault(nullptr);
          co_await w.sleep(5s);
          CHECK(w.content(2) == w.content(1));
        },
        settings);
  }
}

TEST_CASE("A follower that copies several segments at once leaves no hole, whichever of its writes finds no space") {
  config::TopicSettings settings;
  settings.minInSyncReplicas = 1;
  for (int failing = 0; failing < 30; ++failing) {
    CAPTURE(failing);
    withReplicas(
        2,
        [&](ReplicaWorld& w) -> Co<void> {
          w.isolate(2);
          w.setIsr({1});
          for (int i = 0; i < 60; ++i) w.produce(1, 1);
          co_await w.sleep(1s);
          auto smaller = settings;  // a leader sends from one segment at a time
          smaller.segmentBytes = 2000;
          w.log(2).setSettings(smaller);
          w.machine->disk().setFault([left = failing](sim::DiskOperation operation, const std::string&) mutable {
            return operation == sim::DiskOperation::write && left-- == 0 ? ENOSPC : 0;
          });
          w.heal();
          co_await w.sleep(5s);
          CHECK(w.log(2).end() == Offset(60));
          CHECK(w.content(2) == w.content(1));
        },
        settings);
  }
}

static std::string segmentBases(ReplicaWorld& w, int id) {
  std::string text;
  for (const storage::SegmentInfo& segment : w.log(id).segments()) text += fmt::format("{} ", segment.base);
  return text;
}

TEST_CASE("A follower rolls where its leader does, and not by its own clock") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    config::TopicSettings hasty = w.partition(2).settings();
    hasty.segmentMs = 1;
    w.log(2).setSettings(hasty);
    for (int batch = 1; batch <= 6; ++batch) {
      w.produce(1, 5);
      co_await w.sleep(100ms);
      if (batch % 2 == 0) REQUIRE(w.log(1).roll());
    }
    CHECK(segmentBases(w, 2) == "0 10 20 ");
    CHECK((co_await w.partition(1).deleteRecords(Offset(30))).has_value());  // no records tell of the last roll
    CHECK(co_await w.within(5s, [&] { return segmentBases(w, 2) == "30 "; }));
  });
}

TEST_CASE("A follower whose segments differ from its new leader's rolls once, and then with it") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    for (int batch = 1; batch <= 6; ++batch) {
      w.produce(batch <= 2 ? 1 : 2, 5);
      co_await w.sleep(1s);
      if (batch == 1 || batch == 5) REQUIRE(w.log(2).roll());
      if (batch == 2) w.lead(2, {1, 2});
    }
    CHECK(segmentBases(w, 2) == "0 5 25 ");
    CHECK(segmentBases(w, 1) == "0 10 25 ");
  });
}

TEST_CASE("While the ISR is too small, a follower keeps uncommitted records out of the segment of committed ones") {
  config::TopicSettings settings;
  settings.minInSyncReplicas = 2;
  withReplicas(
      2,
      [](ReplicaWorld& w) -> Co<void> {
        w.produce(1, 5);
        co_await w.sleep(1s);
        w.answers = ReplicaWorld::Answers::refuse;  // the follower stays out of the ISR
        w.setIsr({1});
        w.produce(1, 5, Acks::leader);
        co_await w.sleep(1s);
        CHECK(segmentBases(w, 2) == "0 5 ");
      },
      settings);
}

TEST_CASE("A follower compacts exactly as far as its leader, also inside one of its segments") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    for (int batch = 1; batch <= 4; ++batch) {
      Buffer bytes = storage::makeBatch({});  // compaction removes records without a key
      CHECK((co_await w.partition(1).append(bytes, Acks::all)).has_value());
      if (batch == 2) REQUIRE(w.log(2).roll());
    }
    w.lead(2, {1, 2});
    config::TopicSettings compacted = w.partition(2).settings();
    compacted.cleanup = {.deletes = false, .compacts = true};
    for (int id : {1, 2}) w.partition(id).setSettings(compacted);
    co_await w.sleep(90s);
    for (int id : {1, 2}) CHECK(w.content(id) == "1-1@1 2-2@1 3-3@1");
  });
}

TEST_CASE("An idle follower takes the leader's log start from the response that confirms its last batch") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    w.produce(1, 5);
    co_await w.sleep(100ms);
    w.lead(1, {1, 2, 3});  // a start doubts a last batch that begins an epoch
    w.produce(1, 5);
    co_await w.sleep(100ms);
    w.kill(3);
    w.setIsr({1, 2});
    CHECK((co_await w.partition(1).deleteRecords(Offset(3))).has_value());
    w.isolate(3);
    w.start(3);
    co_await w.opened();
    REQUIRE(w.log(3).unconfirmedBatch().has_value());
    w.heal();
    CHECK(co_await w.within(10s, [&] { return w.isr() == "1 2 3"; }));
    CHECK(w.content(3) == w.content(1));
  });
}

TEST_CASE("Logs that differ only in deleted records raise no alarm") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    w.produce(1, 5);
    co_await w.sleep(1s);
    w.isolate(1);
    w.produce(1, 5);
    co_await w.sleep(100ms);
    w.lead(2, {2, 3});
    w.produce(2, 5);
    co_await w.sleep(1s);
    CHECK((co_await w.partition(2).deleteRecords(Offset(10))).has_value());
    w.heal();
    CHECK(co_await w.within(3s, [&] { return w.log(1).start() == Offset(10); }));
    co_await w.sleep(1s);
    for (int id : {1, 2}) {  // recovery finds the epochs of what was deleted again
      w.kill(id);
      w.start(id);
    }
    w.lead(2, {2, 3});
    co_await w.opened();
    CHECK(co_await w.within(5s, [&] { return w.isr() == "2 3 1"; }));
    CHECK_FALSE(w.events.contains("committed-records-lost"));
  });
}

// Node 1 is left with [0, 5) of epoch 1 that nobody else has; the others get their own [0, 5) in epoch 2 and delete it.
static Co<void> differInDeletedRecords(ReplicaWorld& w) {
  w.isolate(1);
  Buffer batch = storage::makeBatch({.records = 5, .producer = ProducerId(7), .epoch = 0, .sequence = 0});
  CHECK((co_await w.partition(1).append(batch, Acks::leader)).has_value());
  w.lead(2, {2, 3});
  w.produce(2, 5);
  co_await w.sleep(1s);
  CHECK((co_await w.partition(2).deleteRecords(Offset(5))).has_value());
}

TEST_CASE("A follower forgets the producers of deleted records that its leader cannot vouch for") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    co_await differInDeletedRecords(w);
    w.heal();
    CHECK(co_await w.within(5s, [&] { return w.isr() == "2 3 1"; }));
    CHECK(w.log(1).producers().empty());  // else, as leader, it would take the producer's retry for a duplicate
  });
}

TEST_CASE("A follower keeps the producers of deleted records that are its leader's") {
  for (bool hasNewLeader : {false, true}) {
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      Buffer batch = storage::makeBatch({.records = 5, .producer = ProducerId(7), .epoch = 0, .sequence = 0});
      CHECK((co_await w.partition(1).append(batch, Acks::all)).has_value());
      CHECK((co_await w.partition(1).deleteRecords(Offset(5))).has_value());
      if (hasNewLeader) {
        w.lead(2, {1, 2, 3});
        w.produce(2, 1);
      } else {
        w.lead(1, {1, 2});
      }
      co_await w.sleep(3s);
      CHECK(w.state.isr.size() == 3);
      CHECK(w.log(3).producers().size() == 1);
    });
  }
}

TEST_CASE("A leader that is replaced while it deletes records tells the new leader its log start") {
  for (int batches = 1; batches <= 20; ++batches) {  // each count gives the disk other delays
    withReplicas(2, [&](ReplicaWorld& w) -> Co<void> {
      for (int i = 0; i < batches; ++i) {
        w.produce(1, 5);
        co_await w.sleep(1s);
      }
      CHECK((co_await w.log(2).deleteRecordsTo(Offset(5))).has_value());
      auto deleting = w.partition(1).deleteRecords(Offset(5)).eagerlyEvaluate(nullptr);
      w.lead(2, {2});
      CHECK(co_await w.within(5s, [&] { return w.state.isr.size() == 2; }));
    });
  }
}

TEST_CASE("A follower of an idle partition stores the log start once its disk has space again") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    w.produce(1, 5);
    co_await w.sleep(1s);
    w.machine->disk().setFault([](sim::DiskOperation operation, const std::string& path) {
      return operation == sim::DiskOperation::write && path.starts_with("/n2/") ? ENOSPC : 0;
    });
    bool isDone = false;
    auto note = [&](const Result<Offset>& start) { isDone = start.has_value(); };
    auto deleting = w.partition(1).deleteRecords(Offset(3)).then(note).eagerlyEvaluate(nullptr);
    CHECK_FALSE(co_await w.within(3s, [&] { return isDone; }));
    w.machine->disk().setFault(nullptr);
    CHECK(co_await w.within(3s, [&] { return isDone; }));
  });
}

TEST_CASE("Empty logs that ended in different epochs follow each other") {
  for (int leader : {1, 2}) {
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      co_await differInDeletedRecords(w);
      CHECK((co_await w.log(1).deleteRecordsTo(Offset(5))).has_value());
      w.lead(leader, {leader});
      w.heal();
      CHECK(co_await w.within(5s, [&] { return w.state.isr.size() == 3; }));
      w.produce(leader, 2);
      co_await w.sleep(1s);
      for (int id : {1, 2, 3}) CHECK(w.content(id) == "[5, 5-6@3");
    });
  }
}

}  // namespace mq::replica
