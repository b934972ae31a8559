#include "replica/subscription.h"

#include <doctest/doctest.h>

#include "replica_world.h"

namespace mq::replica {
namespace {

using Change = Subscribers::Change;

// A consumer of three partitions, in which each offset is a byte.
struct Subscriber {
  explicit Subscriber(Shard& shard)
      : subscribers(shard,
                    [this](const TopicIdPartition& id, const Fetch& request) {
                      ++reads;
                      Fetched fetched{.pending = pending};
                      fetched.length =
                          std::min(ends[id.partition], request.firstBatchWhole ? UINT32_MAX : request.bytesMax);
                      return fetched;
                    }),
        subscription(shard) {
    for (int32_t i = 0; i < 3; ++i) {
      partitions.push_back(subscription.add(idOf(i), shard.index(), static_cast<uint64_t>(i)));
      subscription.setFetch(*partitions.back(), {.from = Offset(0), .bytesMax = 100});
    }
    subscribers.fetch(partitions, 1000, true);
    reads = 0;
  }
  static TopicIdPartition idOf(int32_t index) { return {Uuid::fromHalves(0, 7), index}; }
  void append(int32_t index, uint32_t bytes) {
    ends[index] += bytes;
    subscribers.tell(idOf(index), Change::readable, bytes);
  }
  Co<void> wait(uint64_t bytesWanted) { delivered = co_await subscription.wait(bytesWanted, 1000); }

  std::map<int32_t, uint32_t> ends;
  Pending pending = Pending::no;
  int reads = 0;
  Subscribers subscribers;
  Subscription subscription;
  std::vector<SubscribedRef> partitions;
  std::optional<NewsList> delivered;
};

TEST_CASE("Subscription: a wait ends with enough bytes of all partitions, and brings the records along") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    Subscriber s(w.shard);
    s.append(2, 60);  // before the wait
    const kj::Promise<void> waiting = s.wait(100);
    s.subscribers.tell(Subscriber::idOf(0), Change::loaded);  // nothing was pending
    co_await w.sleep(1s);
    CHECK_FALSE(s.delivered);
    CHECK(s.reads == 0);
    s.append(1, 40);
    co_await w.sleep(1ms);
    REQUIRE(s.delivered);
    CHECK(s.reads == 2);

    s.append(1, 1);  // what was delivered of this one is out of date
    const NewsList news = s.subscription.takeNews(std::move(*s.delivered));
    REQUIRE(news.size() == 2);
    CHECK(news[0].fetched->length == 60);
    CHECK(news[1].bytes == 41);
    CHECK_FALSE(news[1].fetched);
    CHECK(s.subscription.takeNews().empty());
  });
}

TEST_CASE("Subscription: news survives a wait that was given up, and a load wakes only who found it pending") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    Subscriber s(w.shard);
    {
      const kj::Promise<void> dropped = s.wait(1);
      s.append(0, 5);
    }
    co_await w.sleep(1ms);
    CHECK(s.reads == 0);
    CHECK(s.subscription.takeNews().size() == 1);

    s.pending = Pending::disk;
    s.subscribers.fetch({s.partitions[1]}, 1000, true);
    const kj::Promise<void> waiting = s.wait(1000);
    s.subscribers.tell(Subscriber::idOf(1), Change::quiet);
    co_await w.sleep(1ms);
    CHECK_FALSE(s.delivered);
    s.subscribers.tell(Subscriber::idOf(1), Change::loaded);
    co_await w.sleep(1ms);
    CHECK(s.delivered);
  });
}

TEST_CASE("Subscription: only the first batch may exceed the limit, and dropped partitions take no memory for long") {
  withReplicas(1, [](ReplicaWorld& w) -> Co<void> {
    Subscriber s(w.shard);
    s.ends = {{1, 500}, {2, 500}};
    const std::vector<Fetched> found = s.subscribers.fetch(s.partitions, 10, true);
    CHECK(found[1].length == 500);
    CHECK(found[2].length == 0);
    for (int32_t i = 0; i < 100'000; ++i) s.subscribers.subscribe(s.subscription.add(Subscriber::idOf(i), 0, 9));
    CHECK(s.subscribers.size() <= 1024);
    s.append(0, 1);
    CHECK(s.subscription.takeNews().size() == 1);
    co_return;
  });
}

}  // namespace
}  // namespace mq::replica
