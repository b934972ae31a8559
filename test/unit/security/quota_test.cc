#include <doctest/doctest.h>

#include "security/quota/client_quotas.h"

namespace mq::security {

namespace {
constexpr Instant kQuotaStart{1h};
}

TEST_CASE("Quota: 15 MB at once under 1 MB/s cost 5 s, and idle time earns one window at most") {
  QuotaMeter meter(1e6, 10s);
  CHECK(meter.charge(15e6, kQuotaStart) == 5s);
  CHECK(meter.debt(kQuotaStart + 2s) == 3s);
  CHECK(meter.charge(11e6, kQuotaStart + 1h) == 1s);
  CHECK(QuotaMeter(1e-300, 10s).charge(1e18, kQuotaStart) == QuotaMeter::kDebtMax);
}

TEST_CASE("Quota: a client that waits as it is told gets the rate, whatever its request size") {
  for (const uint64_t size : {100, 30'000, 5'000'000}) {
    auto quotas = std::make_shared<metadata::Quotas>();
    quotas->set({{kUserEntity, "u"}}, {{"producer_byte_rate", 1e4}});
    QuotaLedger ledger({});
    ClientQuotas client;
    client.update(ledger, quotas, "u", "c", kQuotaStart);
    Instant now = kQuotaStart;
    for (uint64_t sent = 0; sent < 15'000'000; sent += size) now += client.chargeProduce(size, now);
    CHECK(std::chrono::abs(now - kQuotaStart - 1490s) <= 100ms);
  }
}

TEST_CASE("Quota: the most specific of the eight entities wins") {
  const std::optional<std::string> user = "u", client = "c", any;
  const metadata::QuotaEntity order[] = {{{kUserEntity, user}, {kClientIdEntity, client}},
                                         {{kUserEntity, user}, {kClientIdEntity, any}},
                                         {{kUserEntity, user}},
                                         {{kUserEntity, any}, {kClientIdEntity, client}},
                                         {{kUserEntity, any}, {kClientIdEntity, any}},
                                         {{kUserEntity, any}},
                                         {{kClientIdEntity, client}},
                                         {{kClientIdEntity, any}}};
  metadata::Quotas quotas;
  for (const auto& entity : order) quotas.set(entity, {{"consumer_byte_rate", 1}});
  CHECK(!quotaOfClient(quotas, QuotaKind::produce, "u", "c"));
  for (const auto& entity : order) {
    CHECK(entityName(quotaOfClient(quotas, QuotaKind::fetch, "u", "c").value_or(AppliedQuota{}).entity) ==
          entityName(entity));
    quotas.erase(entity);
  }
}

TEST_CASE("Quota: 100,000 names have an allowance each, and further ones share one") {
  metadata::Quotas quotas;
  quotas.set({{kClientIdEntity, std::nullopt}}, {{"producer_byte_rate", 1}});
  QuotaLedger ledger({});
  size_t undelayed = 0;
  for (size_t name = 0; name < QuotaLedger::kMetersMax + 10; ++name)
    undelayed += ledger.meterOfClient(quotas, QuotaKind::produce, "u", std::to_string(name), kQuotaStart)
                     ->charge(10, kQuotaStart) == 0s;
  CHECK(undelayed == 100'001);
}

TEST_CASE("Quota: the meters of departed clients are dropped, but not while they are in debt") {
  metadata::Quotas quotas;
  quotas.set({{kClientIdEntity, std::nullopt}}, {{"producer_byte_rate", 1}});
  QuotaLedger ledger({});
  auto meterOf = [&](const std::string& id, Instant now) {
    return ledger.meterOfClient(quotas, QuotaKind::produce, "u", id, now);
  };
  for (int i = 0; i < 100; ++i) meterOf(std::to_string(i), kQuotaStart)->charge(i == 0 ? 1010 : 1, kQuotaStart);
  CHECK(ledger.size() == 100);
  meterOf("new", kQuotaStart + 100s);
  CHECK(ledger.size() == 2);
  CHECK(meterOf("0", kQuotaStart + 100s)->debt(kQuotaStart + 100s) == 900s);
}

}  // namespace mq::security
