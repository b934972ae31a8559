#include "admin/plans/disk_moves.h"

#include <doctest/doctest.h>

namespace mq::admin {
namespace {

struct PlannedDisks : DiskLayout {
  // Adds a disk with a floor of 10 bytes and replicas of these sizes.
  storage::DiskStatus& add(uint64_t total, const std::vector<uint64_t>& sizes = {}) {
    const auto index = static_cast<DiskIndex>(disks.size());
    disks.push_back({.index = index, .path = fmt::format("/d{}", index), .usage = {total, total}, .floorBytes = 10});
    for (const uint64_t bytes : sizes) {
      const auto partition = static_cast<int32_t>(replicas.size());
      replicas.push_back({{TopicId(), partition}, {"t", partition}, index, bytes});
      disks.back().usage.availableBytes -= bytes;
    }
    return disks.back();
  }

  // Starts the moves, and returns them as "BYTES>TARGET ".
  std::string start(const std::vector<DiskMove>& plan) {
    std::string text;
    for (const DiskMove& move : plan) {
      moves.push_back({.id = move.replica.id, .from = move.replica.disk, .to = move.to});
      text += fmt::format("{}>{} ", move.replica.bytes, move.to);
    }
    return text;
  }
  std::string balance() { return start(planDiskBalance(*this)); }
  std::string drain(DiskIndex disk) {
    const auto plan = planDiskDrain(*this, disks.at(disk));
    return plan ? start(*plan) : "refused";
  }
};

TEST_CASE_FIXTURE(PlannedDisks, "a balance evens the shares of unequal disks, and a second one adds nothing") {
  add(1000, {200, 200, 200, 200});
  add(3000);
  CHECK(balance() == "200>1 200>1 200>1 ");
  CHECK(balance().empty());
}

TEST_CASE_FIXTURE(PlannedDisks, "only a disk near its floor is relieved, by as few moves as it takes") {
  add(1000, {100, 100, 100, 100, 100, 100, 100, 100});
  add(1000);
  CHECK(planDiskRelief(*this).empty());
  disks[0].usage.availableBytes = 50;
  CHECK(start(planDiskRelief(*this)) == "100>1 ");
  CHECK(planDiskRelief(*this).empty());
  moves[0].failure = Failure(Error::kafkaStorageError);
  CHECK(planDiskRelief(*this).at(0).replica.id != moves[0].id);
}

TEST_CASE_FIXTURE(PlannedDisks, "a balance makes no move that gains nothing") {
  SUBCASE("one large replica") {
    add(1000, {900, 0});
    add(1000);
  }
  SUBCASE("one file system") {
    add(1000, {300, 300}).fileSystem = 7;
    add(1000).fileSystem = 7;
  }
  SUBCASE("no disk takes replicas") {
    add(1000, {300, 300});
    add(1000).isCordoned = true;
    add(1000).state = storage::DiskState::failed;
  }
  CHECK(balance().empty());
}

TEST_CASE_FIXTURE(PlannedDisks, "a drain spreads a topic, but not onto a crowded disk") {
  add(1000, {100, 90, 80, 70});
  add(1000);
  add(1000).usage.availableBytes = 295;
  CHECK(drain(0) == "100>1 90>2 80>1 70>1 ");
  CHECK(drain(0).empty());
  moves.front().failure = Failure(Error::kafkaStorageError);
  CHECK(drain(0) == "100>1 ");
}

TEST_CASE_FIXTURE(PlannedDisks, "a drain is refused unless all replicas fit above the floor") {
  add(1000, {100, 100});
  CHECK(drain(0) == "refused");
  add(209);
  CHECK(drain(0) == "refused");
  disks.back().usage = {210, 210};
  CHECK(drain(0) == "100>1 100>1 ");
}

TEST_CASE_FIXTURE(PlannedDisks, "a drain cancels the moves to its disk") {
  add(1000, {300, 300});
  add(1000);
  CHECK(balance() == "300>1 ");
  CHECK(drain(1) == "300>0 ");
}

}  // namespace
}  // namespace mq::admin
