#include "balance/balance_clocks.h"

#include <doctest/doctest.h>

#include "metadata/record.h"

namespace mq::balance {
namespace {

// Six brokers, which all hold a replica. Like a standby voter, the clocks observe only changes.
struct ClockedCluster {
  explicit ClockedCluster(Duration delay) : times{delay} {
    const TopicId topic = Uuid::fromHalves(0, 7);
    metadata::PartitionsRecord::Partition partition;
    partition.replicas = {1, 2, 3, 4, 5, 6};
    commit({metadata::TopicRecord{topic, "t", {}}, metadata::PartitionsRecord{topic, 0, {partition}, {}}});
    for (const int32_t id : partition.replicas) setDown(id, false);
  }
  void commit(const std::vector<metadata::Record>& records) {
    image = metadata::apply(image, records, image->offset() + 1, 1).image;
    clocks.observe(*image, times, now);
  }
  void setDown(int32_t id, bool isDown) {
    metadata::Broker broker;
    broker.id = NodeId(id);
    broker.fenced = isDown;
    commit({metadata::recordOf(broker)});
  }

  BalanceTimes times;
  BalanceClocks clocks;
  metadata::ImageRef image = metadata::emptyImage();
  Instant now;
};

TEST_CASE("balance clocks: a long delay puts off the repair, but neither the rounds nor the use of a new broker") {
  ClockedCluster cluster(24 * 60min);
  cluster.setDown(6, true);
  const auto brokers = cluster.clocks.brokers(*cluster.image, cluster.times, cluster.now + 60min);
  CHECK_FALSE(brokers.at(6).isOverdue());
  CHECK(brokers.at(1).isSettled);
  CHECK(cluster.times.round() / 1min == 5);
}

TEST_CASE("balance clocks: repairs wait after an outage, but not after a restart beside a dead broker") {
  ClockedCluster cluster(30min);
  cluster.setDown(6, true);
  const auto waitsAfter = [&](Duration absence) {
    cluster.now += 17min;
    cluster.setDown(4, true);
    CHECK(cluster.clocks.outage(cluster.times, cluster.now).contains("brokers 4, 6 are down together"));
    cluster.now += absence;
    cluster.setDown(4, false);
    return !cluster.clocks.outage(cluster.times, cluster.now).empty();
  };
  CHECK_FALSE(waitsAfter(4min));
  CHECK_FALSE(waitsAfter(4min));
  CHECK(waitsAfter(6min));
  CHECK(waitsAfter(1min));
  CHECK_FALSE(waitsAfter(1min));
}

}  // namespace
}  // namespace mq::balance
