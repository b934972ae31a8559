#include "coordinator/expiry_listener.h"

#include <doctest/doctest.h>

#include "coordinator/groups.h"
#include "coordinator/records.h"
#include "coordinator/transactions.h"

namespace mq::coordinator {
namespace {

// Loads the record, which is from the year 1970, and returns the step in which the machine ends what it says.
Effects expireOldRecord(StateMachine& machine, const LogRecord& record) {
  Prng random(1);
  const metadata::ImageRef image = metadata::emptyImage();
  machine.apply(record.key, Bytes(record.value.value()), 0);
  machine.loaded({Instant(), WallMs(1), random, *image});
  Effects effects;
  machine.expire({Instant() + 720h, WallMs(720h / 1ms), random, *image}, effects);
  return effects;
}

TEST_CASE("ExpiryListener: it hears of an expiry only once the records are committed") {
  std::vector<std::string> heard;
  const ExpiryListener listener = [&](std::string_view, const planner::Changes& changes) {
    heard.push_back(changes.at(0).subject);
  };
  Groups::Counters ofGroups;
  const GroupSettings groupSettings{.onExpiry = listener};
  Groups groups(groupSettings, ofGroups);
  Effects ofOffset = expireOldRecord(groups, offsetRecord({"g", "t", 0}, {.offset = 7, .commitTimestamp = 1}));

  Transactions::Counters ofTransactions;
  const TransactionSettings transactionSettings{.onExpiry = listener};
  Transactions transactions(transactionSettings, ofTransactions, nullptr);
  const Transaction open{
      .producer = ProducerId(1), .epoch = 0, .timeoutMs = 10, .state = TransactionState::ongoing, .started = WallMs(1)};
  Effects ofTransaction = expireOldRecord(transactions, transactionRecord("pay", open));

  CHECK(heard.empty());
  for (Effects* effects : {&ofOffset, &ofTransaction}) {
    CHECK(!effects->records.empty());
    REQUIRE(!effects->deeds.empty());
    effects->deeds.front()();
  }
  CHECK(heard == std::vector<std::string>{"group:g", "transaction:pay"});
}

}  // namespace
}  // namespace mq::coordinator
