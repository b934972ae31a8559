// The retention decision, and what a log offers to tiered storage and retention policies.
#include <doctest/doctest.h>

#include "journal_site.h"
#include "storage/retention.h"

namespace mq::storage::test {
namespace {

TEST_CASE("retention: by age and size, up to the offset that must be kept") {
  const std::vector<SegmentInfo> segments = {
      {.base = Offset(0), .end = Offset(10), .bytes = 100, .ageFrom = WallMs(1000)},
      {.base = Offset(10), .end = Offset(20), .bytes = 0, .ageFrom = WallMs(9000)},
      {.base = Offset(20), .end = Offset(30), .bytes = 100, .ageFrom = WallMs(2000)},
      {.base = Offset(30), .end = Offset(40), .bytes = 100, .ageFrom = WallMs(3000), .isActive = true}};
  auto decide = [&](RetentionRules rules) {
    rules.now = WallMs(10'000);
    const RetentionDecision decision = decideRetention(segments, rules);
    return decision.rollsActive ? -decision.start.value() : decision.start.value();
  };
  CHECK(decide({}) == 0);
  CHECK(decide({.ms = 9000}) == 0);
  CHECK(decide({.ms = 8999}) == 10);
  CHECK(decide({.ms = 7999}) == 30);
  CHECK(decide({.ms = 0}) == -40);
  CHECK(decide({.ms = 0, .keepFrom = Offset(39)}) == 30);
  CHECK(decide({.ms = 8999, .start = Offset(15)}) == 15);
  CHECK(decide({.bytes = 201}) == 0);
  CHECK(decide({.bytes = 200}) == 10);
  CHECK(decide({.bytes = 0}) == 30);
}

TEST_CASE("retention: the limits of the tier and of a policy") {
  JournalSite site;
  site.settings.segmentBytes = 200;
  CHECK(site.live(JournalSite::Then::stop, [](JournalSite& s) -> Co<void> {
    co_await s.begin(1);
    co_await s.appendToAll(5);
    Log& log = *s.model[0].log;
    CHECK(log.sealedEnd() == Offset(5));
    log.limitRetention(RetentionOwner::policy, {.keepFrom = Offset(2), .bytes = -1});
    log.limitRetention(RetentionOwner::tier, {.keepFrom = Offset(4), .bytes = 0});
    log.enforceRetention();
    CHECK(log.start() == Offset(2));
    log.limitRetention(RetentionOwner::policy, {});
    log.enforceRetention();
    CHECK(log.start() == Offset(4));
  }) == "");
}

TEST_CASE("log: an emptied log keeps the producers and epochs that it was given") {
  JournalSite site;
  auto knowsThem = [](JournalSite& s) -> kj::Promise<void> {
    const Log& log = *s.model[1].log;
    CHECK(log.lastEpoch() == LeaderEpoch(4));
    REQUIRE(log.producers().size() == 1);
    CHECK(log.producers()[0].lastSequence == 0);
    return kj::READY_NOW;
  };
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  CHECK(site.live(JournalSite::Then::crash, [&](JournalSite& s) -> Co<void> {
    co_await s.open(0);
    co_await s.open(1);
    Log& source = *s.model[0].log;
    for (const int32_t sequence : {0, 1}) {
      co_await put(source, makeBatch({.producer = ProducerId(7), .epoch = 0, .sequence = sequence}));
    }
    Result<Buffer> snapshot = co_await source.producerSnapshotAt(Offset(1));
    REQUIRE(snapshot.has_value());
    const RestartState state{*snapshot, {{LeaderEpoch(4), Offset(0)}, {LeaderEpoch(5), Offset(1)}}};
    CHECK((co_await s.model[1].log->restartAt(Offset(1), state)).has_value());
    co_await knowsThem(s);
  }) == "");
  site.model.erase(0);
  site.model[1].start = 1;
  site.model[1].values.resize(1);
  CHECK(site.live(JournalSite::Then::stop, knowsThem) == "");
}

}  // namespace
}  // namespace mq::storage::test
