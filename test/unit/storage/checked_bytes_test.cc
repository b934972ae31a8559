#include "storage/checked_bytes.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include "log_fixture.h"
#include "storage/epoch_check.h"

namespace mq::storage {
namespace {

const Instant kBegan = Instant() + 1h;

// Where the check of [first, end) in segment 1 begins; -1: it needs none.
int64_t uncheckedFrom(const CheckedBytes& checked, uint64_t first, uint64_t end, Duration later = 0s) {
  const auto place = checked.firstUnchecked({1, first, end}, {first, Offset(0)}, kBegan + later);
  return place ? static_cast<int64_t>(place->position) : -1;
}

// One batch for each epoch. Returns the entries, and after a slash the suspect offsets.
std::string epochsFrom(const std::vector<int32_t>& ofBatches, const std::vector<EpochStart>& checkpoint = {},
                       bool matchesChecksum = true) {
  ScannedEpochs scanned;
  Offset offset(0);
  for (const int32_t epoch : ofBatches) {
    Buffer batch = makeBatch({.records = 1});
    record::setBaseOffset(batch, offset);
    record::setLeaderEpoch(batch, LeaderEpoch(epoch));
    scanned.add(record::BatchView(batch), offset);
    offset = offset + 1;
  }
  LeaderEpochs epochs;
  const std::vector<Offset> suspects = scanned.assignTo(epochs, {checkpoint, matchesChecksum}, false);
  std::string text;
  for (const EpochStart& entry : epochs.entries()) text += fmt::format("{}@{} ", entry.epoch, entry.start);
  return text + (suspects.empty() ? "/" : fmt::format("/ {}", suspects.front()));
}

}  // namespace

TEST_CASE("CheckedBytes: bytes are believed for a minute, in their own segment, and appends do not prolong that") {
  CheckedBytes checked;
  for (uint64_t second = 0; second < 30; ++second)
    checked.addGood({1, 100 * second, 100 * (second + 1)}, Offset(1), kBegan + std::chrono::seconds(second));
  CHECK(uncheckedFrom(checked, 0, 3000, 59s) == -1);
  CHECK(uncheckedFrom(checked, 0, 3100, 59s) == 3000);
  CHECK(uncheckedFrom(checked, 0, 100, 60s) == 0);
  CHECK(uncheckedFrom(checked, 2900, 3000, 80s) == -1);
  CHECK(checked.firstUnchecked({2, 0, 100}, {}, kBegan).has_value());
}

TEST_CASE("CheckedBytes: a check never begins at the edge of an eviction, which may lie inside a batch") {
  CheckedBytes checked;
  checked.addGood({1, 0, 1000}, Offset(10), kBegan);
  checked.forget({1, 550, 2000});
  CHECK(uncheckedFrom(checked, 100, 500) == -1);
  CHECK(uncheckedFrom(checked, 100, 600) == 100);
  checked.forget({1, 0, 250});
  CHECK(uncheckedFrom(checked, 200, 500) == 200);
  CHECK(uncheckedFrom(checked, 300, 500) == -1);
}

TEST_CASE("CheckedBytes: readers share a running check, and a failure is soon forgotten") {
  CheckedBytes checked;
  CHECK(checked.begin({1, 0, 1000}));
  CHECK_FALSE(checked.begin({1, 500, 1500}));
  checked.end({1, 0, 1000});
  CHECK(checked.begin({1, 500, 1500}));
  checked.addFailed({1, 700, 701}, kBegan);
  CHECK(checked.hasFailed({1, 0, 1000}, kBegan));
  CHECK_FALSE(checked.hasFailed({1, 0, 700}, kBegan));
  CHECK_FALSE(checked.hasFailed({1, 0, 1000}, kBegan + 1s));
}

TEST_CASE("ScannedEpochs: an epoch that its neighbours or the checkpoint contradict does not count") {
  CHECK(epochsFrom({0, 0, 3, 4, 4}) == "0@0 3@2 4@3 /");
  CHECK(epochsFrom({1, 1, 257, 1, 2}) == "1@0 2@4 / 2");
  CHECK(epochsFrom({3, 3, 2, 3}) == "3@0 / 2");
  CHECK(epochsFrom({9, 1, 1}) == "1@0 / 0");
  CHECK(epochsFrom({1, 1, INT32_MIN + 1}) == "1@0 / 2");
  const std::vector<EpochStart> checkpoint{{LeaderEpoch(0), Offset(0)}, {LeaderEpoch(1), Offset(2)}};
  CHECK(epochsFrom({0, 0, 0, 1}, checkpoint) == "0@0 1@2 / 0");
  CHECK(epochsFrom({0, 0, 0, 1}, checkpoint, false) == "0@0 1@3 /");
  CHECK(epochsFrom({0, 0, 0, 2}, checkpoint) == "0@0 2@3 /");  // the checkpoint is older than a truncation
  CHECK(epochsFrom({1, 2, 2, 2}, {{LeaderEpoch(2), Offset(3)}}) == "1@0 2@1 /");  // it begins at the log start
}

}  // namespace mq::storage
