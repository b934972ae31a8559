#include "link/copy_progress.h"

#include <doctest/doctest.h>

namespace mq::link {
namespace {

Instant instantAt(int64_t second) { return Instant() + second * 1s; }
WallMs wallAt(int64_t second) { return WallMs(1'000'000 + second * 1000); }

PartitionStatus statusOf(const CopyProgress& progress, int64_t highWatermark, int64_t second, bool isCopying = true) {
  PartitionStatus status{.highWatermark = Offset(highWatermark)};
  progress.describe(status, isCopying, instantAt(second), wallAt(second));
  return status;
}

TEST_CASE("CopyProgress: an append is uncommitted until the high watermark reaches its end") {
  CopyProgress progress;
  progress.appended({Offset(0), Offset(10)}, 100, wallAt(0), instantAt(1));
  progress.appended({Offset(10), Offset(20)}, 30, wallAt(0), instantAt(3));
  progress.committed(Offset(9));
  CHECK(progress.uncommittedBytes() == 130);
  CHECK(progress.uncommittedFor(instantAt(5)) / 1s == 4);
  progress.committed(Offset(10));
  CHECK(progress.uncommittedBytes() == 30);
  CHECK(progress.uncommittedFor(instantAt(5)) / 1s == 2);
  progress.committed(Offset(20));
  CHECK(progress.uncommittedBytes() == 0);
  CHECK(progress.uncommittedFor(instantAt(5)) / 1s == 0);
}

TEST_CASE("CopyProgress: a copy behind a growing source has caught up with the time of an earlier end") {
  CopyProgress progress;
  progress.heard(Offset(10), instantAt(1), wallAt(1));
  progress.heard(Offset(20), instantAt(2), wallAt(2));
  progress.committed(Offset(9));
  CHECK(progress.caughtUpAt().value() == kNoTimestamp.value());
  progress.committed(Offset(10));
  CHECK(progress.caughtUpAt().value() == wallAt(1).value());
  CHECK(statusOf(progress, 10, 4).lagRecords.value() == 10);
  CHECK(statusOf(progress, 10, 4).lagTime.value() / 1s == 3);

  progress.heard(Offset(20), instantAt(5), wallAt(5));
  progress.heard(Offset(20), instantAt(6), wallAt(6));
  progress.committed(Offset(20));
  CHECK(progress.caughtUpAt().value() == wallAt(6).value());
  CHECK(statusOf(progress, 20, 7).lagTime.value() / 1ms == 0);
}

TEST_CASE("CopyProgress: a backlog is as old as its last committed record, unless that is from the future") {
  CopyProgress progress;
  progress.heard(Offset(100), instantAt(50), wallAt(50));
  CHECK_FALSE(statusOf(progress, 0, 50).lagTime.has_value());
  progress.appended({Offset(0), Offset(10)}, 1, wallAt(20), instantAt(50));
  progress.committed(Offset(10));
  CHECK(statusOf(progress, 10, 50).lagTime.value() / 1s == 30);
  progress.appended({Offset(10), Offset(20)}, 1, wallAt(99), instantAt(50));
  progress.committed(Offset(20));
  CHECK_FALSE(statusOf(progress, 20, 50).lagTime.has_value());
}

TEST_CASE("CopyProgress: the longest delay of compacted records is kept while settings may still arrive") {
  CopyProgress progress;
  progress.tookCompacted(5000, instantAt(10));
  progress.tookCompacted(20, instantAt(500));
  CHECK(progress.behindAtCompactedMs(instantAt(500)) == 5000);
  CHECK(progress.behindAtCompactedMs(instantAt(700)) == 0);
  progress.tookCompacted(20, instantAt(700));
  CHECK(progress.behindAtCompactedMs(instantAt(700)) == 20);
}

TEST_CASE("CopyProgress: the lag is unknown without recent contact, while not copying, and ahead of the source") {
  CopyProgress progress;
  CHECK_FALSE(statusOf(progress, 0, 0).sourceEnd.has_value());
  progress.heard(Offset(10), instantAt(0), wallAt(0));
  CHECK(statusOf(progress, 4, 1).lagRecords.value() == 6);
  CHECK_FALSE(statusOf(progress, 4, 1, false).lagRecords.has_value());
  CHECK_FALSE(statusOf(progress, 11, 1).lagRecords.has_value());
  const PartitionStatus silent = statusOf(progress, 4, 60);
  CHECK_FALSE(silent.lagRecords.has_value());
  CHECK(silent.sourceEnd.value().value() == 10);
  CHECK(silent.sinceContact.value() / 1s == 60);
}

}  // namespace
}  // namespace mq::link
