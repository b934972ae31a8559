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
    co_await w.sleep(1s);  // the producer waits behind a piece
    CHECK(holds(50, 40));
    co_await w.sleep(10s);
    CHECK_FALSE(holds(60, 50));
  });
}

TEST_CASE("CatchUp: beside producers, a piece is as large as the disk writes in a moment") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    DiskShare share;
    share.setPercent(50);
    CatchUp catchUp(w.shard, share, [](const TopicIdPartition&) {});
    int64_t end = 0;
    const auto copy = [&](Duration took) {
      share.noteProducer(w.shard.now());
      end += 10;
      catchUp.holds({.from = Offset(end), .durable = Offset(end)}, Offset(1000), w.shard.now() - took);
      return catchUp.pieceBytesMax();
    };
    co_await w.sleep(1s);
    CHECK(copy(100ms) == 2_MiB);  // the sync may take that long
    CHECK(copy(105ms) == 4_MiB);
    CHECK(copy(130ms) == 4_MiB);
    CHECK(copy(200ms) == 2_MiB);
    CHECK_FALSE(catchUp.losesGround({}));
    end -= 20;
    copy(200ms);
    CHECK(catchUp.losesGround({}));
    co_await w.sleep(10s);
    CHECK(catchUp.pieceBytesMax() == UINT32_MAX);
  });
}

}  // namespace
}  // namespace mq::replica
