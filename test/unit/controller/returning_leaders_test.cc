#include "elections/returning_leaders.h"

#include <doctest/doctest.h>

#include "metadata/record.h"

namespace mq::elections {
namespace {

TEST_CASE("returning leaders: a replica that drops out again and again waits longer each time") {
  const TopicId topic = Uuid::fromHalves(0, 7);
  metadata::Broker first;
  first.id = NodeId(1);
  first.fenced = false;
  metadata::ImageRef image = metadata::emptyImage();
  std::vector<metadata::Record> records{metadata::recordOf(first), metadata::TopicRecord{topic, "t", {}}};
  ReturningLeaders returning;
  Instant now;
  int64_t offset = 0;
  auto change = [&](int32_t leader, std::vector<int32_t> isr) {
    metadata::PartitionsRecord::Partition partition;
    partition.replicas = {1, 2};
    partition.leader = leader;
    partition.isr = std::move(isr);
    records.emplace_back(metadata::PartitionsRecord{topic, 0, {partition}, {}});
    image = metadata::apply(image, records, ++offset, 1).image;
    records.clear();
    returning.observe(*image, now);
  };
  auto secondsAfterDropOut = [&] {
    change(2, {2});
    CHECK(returning.due(now + 60min).empty());
    change(2, {1, 2});
    int seconds = 0;
    for (; seconds < 1000 && returning.due(now).empty(); now += 1s) ++seconds;
    change(1, {1, 2});
    return seconds;
  };
  for (const int seconds : {5, 15, 45, 135, 300, 300}) CHECK(secondsAfterDropOut() == seconds);
  now += 11min;
  CHECK(secondsAfterDropOut() == 5);
}

}  // namespace
}  // namespace mq::elections
