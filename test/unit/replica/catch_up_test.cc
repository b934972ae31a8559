#include "replica/catch_up.h"

#include <doctest/doctest.h>

#include "replica_world.h"

namespace mq::replica {
namespace {

TEST_CASE("Follow: one partition may fill a response") {
  withReplicas(2, [](ReplicaWorld& w) -> Co<void> {
    w.isolate(2);
    for (int i = 0; i < 20; ++i) w.produce(1, 1, Acks::leader, 500'000);
    co_await w.sleep(100ms);
    kj::Own<FollowerSession> session = w.node(1).partitions->serveFollower({NodeId(2), w.node(2).incarnation});
    const FollowPlace place{.id = kPartition,
                            .leaderEpoch = w.partition(1).leaderEpoch(),
                            .from = Offset(0),
                            .durable = Offset(0),
                            .logStart = Offset(0)};
    const FollowResponse response =
        co_await session->follow({.places = {place}, .dropped = {}, .bytesMax = 8 << 20, .atMost = 1s});
    CHECK(response.partitions.at(0).length > 7 << 20);
  });
}

TEST_CASE("CatchUp: without producers, one piece may be unsynced while the next is fetched") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    DiskShare share;
    share.setPercent(50);
    CatchUp catchUp(w.shard, share, [](const TopicIdPartition&) {});
    const auto holds = [&](int64_t from, int64_t durable) {
      return catchUp.holds({.from = Offset(from), .durable = Offset(durable)}, Offset(1000), w.shard.now());
    };
    CHECK_FALSE(holds(10, 0));
    CHECK_FALSE(holds(20, 10));
    CHECK(holds(30, 10));
    share.noteProducer(w.shard.now());
    CHECK(holds(40, 30));
    co_return;
  });
}

TEST_CASE("CatchUp: all of the disk without producers, its share beside them, and never less than keeps pace") {
  struct Case {
    bool hasProducers;
    int percent;
    int64_t growth;
    int pieces;
  };
  for (const Case c :
       {Case{false, 50, 0, 400}, {true, 100, 0, 400}, {true, 50, 0, 50}, {true, 10, 0, 10}, {true, 10, 1, 400}}) {
    withReplicas(
        1,
        [&](ReplicaWorld& w) -> Co<void> {
          DiskShare share;
          share.setPercent(c.percent);
          int pieces = 0;
          // As four fetchers, for a second; a piece takes 10 ms.
          auto fetch = [&]() -> Co<void> {
            bool isHeld = false;
            CatchUp catchUp(w.shard, share, [&](const TopicIdPartition&) { isHeld = false; });
            for (int64_t from = 1;; ++from, ++pieces) {
              if (c.hasProducers) share.noteProducer(w.shard.now());
              isHeld = catchUp.holds({.from = Offset(from), .durable = Offset(from - 2)},
                                     Offset(1000 + c.growth * from), w.shard.now());
              const bool wasHeld = isHeld;
              co_await w.sleep(10ms);
              CHECK(isHeld == wasHeld);
              catchUp.durable({});
              while (isHeld) co_await w.sleep(1ms);
            }
          };
          std::vector<kj::Promise<void>> fetchers;
          for (int i = 0; i < 4; ++i) fetchers.push_back(fetch());
          co_await w.sleep(1005ms);
          pieces = 0;
          co_await w.sleep(1s);
          CHECK(pieces == c.pieces);
        },
        {}, false);
  }
}

}  // namespace
}  // namespace mq::replica
