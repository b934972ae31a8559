// Retention and compaction of a log whose high watermark stands still inside a segment.
#include <doctest/doctest.h>

#include "journal_site.h"

namespace mq::storage::test {
namespace {

Co<void> stallFor(JournalSite& site, Log& log, int seconds) {
  for (; seconds > 0; --seconds) {
    log.enforceRetention();
    co_await site.world.sleep(1s);
  }
}

TEST_CASE("stall: only committed bytes count for retention.bytes, and it leaves at least that many") {
  JournalSite site;
  site.settings.retentionBytes = 3000;
  CHECK(site.live(JournalSite::Then::stop, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    Log& log = *s.model[0].log;
    REQUIRE(log.roll());
    co_await s.append(0, 1500);
    for (int i = 0; i < 10; ++i) {
      co_await put(log, makeBatch({.valueBytes = 4000}));
      co_await stallFor(s, log, 1);
    }
    CHECK(log.start() == Offset(0));
    config::TopicSettings settings = s.settings;
    for (const auto& [limit, start] : {std::pair(2000, 0), std::pair(1000, 1), std::pair(1, 1), std::pair(0, 2)}) {
      settings.retentionBytes = limit;
      log.setSettings(settings);
      co_await stallFor(s, log, 3);
      CHECK(log.start() == Offset(start));
    }
  }) == "");
}

// Compaction removes all these records, because they have no keys.
Buffer batchOfProducer(int64_t producer, int32_t sequence, bool transactional = false) {
  return makeBatch(
      {.producer = ProducerId(producer), .epoch = 0, .sequence = sequence, .transactional = transactional});
}

Co<void> endTransactionOf(Log& log, int64_t producer, record::ControlType type) {
  Buffer marker = record::endTxnMarker(type, ProducerId(producer), 0, 0, WallMs(1'700'000'000'000), Offset(0));
  CHECK((co_await log.append({.bytes = marker, .origin = Origin::coordinator, .leaderEpoch = LeaderEpoch(1)}))
            .has_value());
}

Co<void> checkProducersAfterStall(JournalSite& site) {
  Log& log = *site.model[0].log;
  const Offset end = log.end();
  CHECK((co_await put(log, batchOfProducer(1, 0))).offsets.first == Offset(1));
  for (int32_t sequence = 3; sequence < 8; ++sequence)
    CHECK((co_await put(log, batchOfProducer(2, sequence))).offsets.first == Offset(3 + sequence));
  CHECK(log.end() == end);
  log.setHighWatermark(end);
  CHECK(log.lastStableOffset(end).value() == 13);
}

TEST_CASE("stall: sequences and transactions survive a compaction inside a segment, its truncation and a crash") {
  JournalSite site;
  site.settings.deleteRetentionMs = 0;
  site.settings.minCleanableDirtyRatio = 0;
  CHECK(site.live(JournalSite::Then::crash, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    Log& log = *s.model[0].log;
    co_await put(log, batchOfProducer(1, 0));
    co_await put(log, batchOfProducer(3, 0, true));
    REQUIRE(log.roll());
    for (int32_t sequence = 0; sequence < 8; ++sequence) co_await put(log, batchOfProducer(2, sequence));
    co_await endTransactionOf(log, 3, record::ControlType::abort);
    co_await put(log, makeBatch({}));
    co_await put(log, batchOfProducer(4, 0, true));  // at offset 13
    const Offset committed = log.end();
    co_await put(log, batchOfProducer(1, 1));
    for (int32_t sequence = 8; sequence < 14; ++sequence) co_await put(log, batchOfProducer(2, sequence));
    co_await endTransactionOf(log, 4, record::ControlType::commit);
    co_await log.whenDurable(log.end());
    log.setHighWatermark(committed);
    config::TopicSettings compacted = s.settings;
    compacted.cleanup = {.deletes = false, .compacts = true};
    log.setSettings(compacted);
    co_await stallFor(s, log, 10);
    REQUIRE(log.compactedEnd() == Offset(13));
    log.setSettings(s.settings);
    CHECK(log.read(Offset(3), 1, log.end(), true)->base == Offset(6));  // no producer needs the batches before
    REQUIRE((co_await log.truncateTo(committed)).has_value());
    co_await checkProducersAfterStall(s);
  }) == "");
  site.model.clear();  // it knows nothing of producers
  CHECK(site.live(JournalSite::Then::stop, [](JournalSite& s) -> Co<void> {
    co_await s.open(0);
    co_await checkProducersAfterStall(s);
  }) == "");
}

}  // namespace
}  // namespace mq::storage::test
