// The pure parts of a disk's scheduler. test/unit/storage/write_back_test.cc has them together, on a disk with caps.
#include <doctest/doctest.h>

#include "runtime/disk_steps.h"
#include "runtime/journal_threshold.h"

namespace mq {
namespace {

struct MeteredDisk {
  DiskMeter meter{{}};
  Instant now;
  DiskReading last;

  void writeFrames(int count, uint64_t bytes, Duration each, Duration pause = 0s) {
    for (int i = 0; i < count; ++i, now += each + pause) {
      last = meter.advance(now, std::nullopt).value_or(last);
      meter.begin();
      meter.end(DiskWork::journal, {.bytes = bytes, .syncs = true}, now, now + each);
    }
  }
};

TEST_CASE("disk meter: a disk is at its limit only if it is always busy and its calls are slow") {
  MeteredDisk disk;
  CHECK(!disk.meter.isFast());
  disk.writeFrames(10'000, 4096, 200us);
  CHECK(disk.meter.isFast());
  CHECK(!disk.meter.isAtLimit());
  disk.writeFrames(100, 400'000, 10ms, 10ms);
  CHECK(!disk.meter.isAtLimit());
  disk.writeFrames(300, 400'000, 10ms);
  CHECK(disk.last.limit == DiskLimit::bytes);
  CHECK(disk.last.bytesPerSecondMax == doctest::Approx(40e6).epsilon(0.05));
  CHECK(!disk.meter.isFast());
  disk.writeFrames(300, 4096, 10ms);
  CHECK(disk.last.limit == DiskLimit::operations);
  disk.writeFrames(700, 4096, 200us, 1s);
  CHECK(disk.meter.isFast());
}

TEST_CASE("disk steps: quick steps widen the window, slow ones narrow it, and each kind gets a step") {
  MeteredDisk disk;
  disk.writeFrames(1, 4096, 1ms);
  DiskSteps steps(disk.meter);
  auto bytesAfter = [&](Duration took) {
    uint64_t bytes = 0;
    for (int i = 0; i < 50; ++i) {
      const DiskSteps::Step step = steps.admit(DiskWork::coldRead, 2_MiB, disk.now).value();
      steps.adjustWindow(bytes = step.bytes, took, disk.now += took);
      steps.release(step.id);
    }
    return bytes;
  };
  CHECK(bytesAfter(2ms) == 2_MiB);
  CHECK(bytesAfter(20ms) == 128_KiB);
  CHECK(steps.admit(DiskWork::coldRead, 1_MiB, disk.now).has_value());
  CHECK(!steps.admit(DiskWork::coldRead, 1_MiB, disk.now).has_value());
  CHECK(steps.admit(DiskWork::scrub, 1_MiB, disk.now).has_value());
  CHECK(steps.admit(DiskWork::coldRead, 1_MiB, disk.now + 2s).has_value());
}

TEST_CASE("disk steps: a step takes about three times the latency, on any disk") {
  for (const auto& [latency, bytesPerUs] : {std::pair(7ms, 200), {4ms, 40}, {12ms, 100}}) {
    MeteredDisk disk;
    disk.writeFrames(1, 4096, latency);
    const DiskSteps steps(disk.meter);
    Duration took{0};
    for (int i = 0; i < 1000; ++i, disk.now += took) {
      took = latency + 1us * (steps.stepBytes() / bytesPerUs);
      disk.meter.advance(disk.now, std::nullopt);
      disk.meter.begin();
      disk.meter.end(DiskWork::coldRead, {.bytes = steps.stepBytes()}, disk.now, disk.now + took);
    }
    CHECK(took > 2 * latency);
    CHECK(took <= 3 * latency);
    CHECK(steps.seekBytes() > 0);
  }
}

TEST_CASE("journal threshold: it falls when the logs need all throughput, and rises when operations are short") {
  JournalThreshold threshold({});
  const Instant now;
  DiskReading full{.isLimited = true,
                   .limit = DiskLimit::bytes,
                   .limitedLoad = {.bytes = 40e6, .operations = 400, .neededBytes = 40e6, .logBytes = 10e6},
                   .bytesPerSecondMax = 40e6,
                   .journal = {.largestCommit = 32_KiB}};
  threshold.move(full, now);
  CHECK(!threshold.isLowered());  // other work fills the disk
  full.limitedLoad.logBytes = 40e6;
  threshold.move(full, now);
  const uint64_t lowered = threshold.bytes();
  CHECK(lowered == scaledBytes(32_KiB, 0.88));

  DiskReading next{.isLimited = true,
                   .limit = DiskLimit::operations,
                   .limitedLoad = {.bytes = 25e6, .operations = 3000, .neededBytes = 25e6, .logBytes = 25e6},
                   .bytesPerSecondMax = 40e6,
                   .journal = {.hasAnyLeft = true}};
  SUBCASE("a little") {
    threshold.move(next, now);
    CHECK(threshold.bytes() > lowered);
    CHECK(threshold.bytes() < 32_KiB);
  }
  SUBCASE("while syncs leave the write-back no operations, although the throughput is short too") {
    threshold.move(next, now);
    const uint64_t raised = threshold.bytes();
    full.limitedLoad.operations = 2900;
    threshold.move(full, now);
    CHECK(threshold.bytes() > raised);
  }
  SUBCASE("for minutes, if the disk has hardly more operations than the journal takes") {
    next.limitedLoad.operations = 500;
    threshold.move(next, now);
    threshold.move(full, now + 1min);
    CHECK(!threshold.isLowered());
    threshold.move(full, now + 6min);
    CHECK(threshold.isLowered());
  }
}

}  // namespace
}  // namespace mq
