#include "tier/plans.h"

#include <doctest/doctest.h>

namespace mq::tier {
namespace {

constexpr WallMs kPlanNow{10'000};

// Segments of 100 offsets and 1000 bytes from `first` on, each a second younger than the one before. The last is
// active.
std::vector<storage::SegmentInfo> segmentsFrom(int64_t first, int64_t count) {
  std::vector<storage::SegmentInfo> segments;
  for (int64_t base = first; base < first + 100 * count; base += 100) {
    const WallMs age(base * 10);
    segments.push_back({Offset(base), Offset(base + 100), 1000, age, age, age, base + 100 == first + 100 * count});
  }
  return segments;
}

Manifest manifestOf(int64_t count) {
  Manifest manifest;
  for (const storage::SegmentInfo& segment : segmentsFrom(0, count))
    manifest.objects.push_back({{}, {}, {segment.base, segment.end}, segment.bytes, segment.ageFrom, segment.ageFrom});
  return manifest;
}

TEST_CASE("tier plans: only sealed, stable segments that have waited long enough are uploaded") {
  const auto segments = segmentsFrom(0, 5);
  config::TopicSettings settings;
  auto due = [&](int64_t from, int64_t stable) {
    std::vector<int64_t> bases;
    for (const auto& segment : dueForUpload(segments, {Offset(from), Offset(stable)}, settings, kPlanNow))
      bases.push_back(segment.base.value());
    return bases;
  };
  CHECK(due(0, 500) == std::vector<int64_t>{0, 100, 200, 300});
  CHECK(due(150, 399) == std::vector<int64_t>{100, 200});
  CHECK(due(400, 500).empty());

  settings.remoteCopyLagMs = 9000;
  CHECK(due(0, 500) == std::vector<int64_t>{0, 100});
  settings.remoteCopyLagBytes = 2000;
  CHECK(due(0, 500) == std::vector<int64_t>{0, 100, 200});
  settings.remoteCopyLagMs = settings.remoteCopyLagBytes = -1;
  settings.localRetentionBytes = 4000;
  CHECK(due(0, 500) == std::vector<int64_t>{0});
}

TEST_CASE("tier plans: old timestamps do not seal a segment that is still being written") {
  config::TopicSettings settings;
  settings.localRetentionMs = 1000;
  storage::SegmentInfo active = segmentsFrom(0, 1).back();
  active.lastAppend = kPlanNow;
  CHECK(!isDueForRoll(active, settings, kPlanNow + 1000));
  CHECK(isDueForRoll(active, settings, kPlanNow + 1001));
}

TEST_CASE("tier plans: retention counts each record once, whether it is local, tiered or both") {
  const Manifest manifest = manifestOf(4);
  config::TopicSettings settings;
  settings.retentionMs = -1;
  settings.retentionBytes = 4000;
  auto start = [&](const std::vector<storage::SegmentInfo>& local, int64_t first = 0, int64_t keepFrom = 1000) {
    return decideTotalRetention(manifest.objects, local, {Offset(first), Offset(keepFrom)}, settings, kPlanNow)
        .start.value();
  };
  CHECK(start(segmentsFrom(0, 6)) == 200);
  CHECK(start(segmentsFrom(400, 2)) == 200);
  CHECK(start(segmentsFrom(350, 2)) == 100);  // half of the first segment is in the store
  CHECK(start(segmentsFrom(400, 2), 0, 199) == 100);
  CHECK(start(segmentsFrom(400, 2), 250) == 250);

  settings.retentionMs = 5500;
  CHECK(start(segmentsFrom(400, 2)) == 500);  // also what has never been uploaded
  settings.cleanup = {.deletes = false, .compacts = true};
  CHECK(start(segmentsFrom(400, 2)) == 0);
}

TEST_CASE("tier plans: compaction follows the dirty ratio and both lags") {
  Manifest manifest = manifestOf(4);
  config::TopicSettings settings;
  CHECK_FALSE(dueForCompaction(manifest, settings, kPlanNow));
  settings.cleanup.compacts = true;
  manifest.compactedEnd = Offset(200);
  CHECK(dueForCompaction(manifest, settings, kPlanNow) == Offset(400));
  settings.minCompactionLagMs = 7500;
  CHECK_FALSE(dueForCompaction(manifest, settings, kPlanNow));
  settings.maxCompactionLagMs = 7900;
  CHECK(dueForCompaction(manifest, settings, kPlanNow) == Offset(300));
}

TEST_CASE("tier plans: a new start keeps the object and the epoch that it lies in") {
  Manifest manifest = manifestOf(3);
  manifest.epochs = {{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(4), Offset(120)}, {LeaderEpoch(5), Offset(250)}};
  dropBelow(manifest, metadata::StoredStart(Offset(199)));
  CHECK(manifest.objects.front().offsets.first == Offset(100));
  CHECK(manifest.epochs.front() == storage::EpochStart{LeaderEpoch(4), Offset(199)});
  dropBelow(manifest, metadata::StoredStart(Offset(10)));
  CHECK(manifest.start == Offset(199));
  dropBelow(manifest, metadata::StoredStart(Offset(350)));
  CHECK(manifest.objects.empty());
  CHECK(manifest.end() == Offset(350));
}

}  // namespace
}  // namespace mq::tier
