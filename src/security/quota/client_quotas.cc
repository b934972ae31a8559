#include "security/quota/client_quotas.h"

#include <algorithm>

namespace mq::security {

namespace {

// A smaller debt is carried over to the next request. So a client that has waited as it was told is not delayed again
// for its next small request.
constexpr Duration kQuotaDelayMin = 100ms;

Duration delayFor(Duration debt) { return debt < kQuotaDelayMin ? Duration(0) : debt; }

}  // namespace

bool ClientQuotas::update(QuotaLedger& ledger, std::shared_ptr<const metadata::Quotas> quotas, std::string_view user,
                          std::string_view clientId, Instant now) {
  const auto before = std::exchange(meters_, {});
  quotas_ = std::move(quotas);
  sample_ = ledger.sample();
  any_ = false;
  for (size_t kind = 0; kind < meters_.size() && !quotas_->empty(); ++kind) {
    meters_[kind] = ledger.meterOfClient(*quotas_, static_cast<QuotaKind>(kind), user, clientId, now);
    any_ |= meters_[kind] != nullptr;
  }
  return meters_ != before;
}

Duration ClientQuotas::chargeProduce(uint64_t bytes, Instant now) {
  QuotaMeter* produced = meter(QuotaKind::produce);
  return produced ? delayFor(produced->charge(static_cast<double>(bytes), now)) : Duration(0);
}

Duration ClientQuotas::fetchDelay(Instant now) const {
  const QuotaMeter* fetched = meter(QuotaKind::fetch);
  return fetched ? delayFor(fetched->debt(now)) : Duration(0);
}

uint64_t ClientQuotas::fetchBytesMax(Instant now) const {
  const QuotaMeter* fetched = meter(QuotaKind::fetch);
  if (fetched == nullptr) return UINT64_MAX;
  // At least a sample's worth, or a client at its limit would fetch batch by batch.
  return static_cast<uint64_t>(std::min(std::max(fetched->credit(now), fetched->amountOf(sample_)), 0x1p62));
}

Duration ClientQuotas::chargeFetch(uint64_t bytes, Instant now) {
  QuotaMeter* fetched = meter(QuotaKind::fetch);
  if (fetched == nullptr) return Duration(0);
  const Duration debt = fetched->charge(static_cast<double>(bytes), now);
  return static_cast<double>(bytes) > fetched->capacity() ? delayFor(debt) : Duration(0);
}

void ClientQuotas::chargeRequestTime(Duration time, Instant now) {
  if (QuotaMeter* used = meter(QuotaKind::requestTime)) used->charge(std::chrono::duration<double>(time).count(), now);
}

Duration ClientQuotas::requestDelay(Instant now) const {
  const QuotaMeter* used = meter(QuotaKind::requestTime);
  return used ? std::min(delayFor(used->debt(now)), sample_) : Duration(0);
}

Result<void> MutationBudget::admit(std::string_view topic, int32_t partitions) {
  if (meter_ == nullptr) return {};
  if (isStrict_ && credit_ < 0) {
    hasRefused_ = true;
    return failure(Error::throttlingQuotaExceeded,
                   "the controller_mutation_rate of {} partitions per second is exceeded", meter_->rate());
  }
  credit_ -= partitions;
  admitted_.emplace(topic, partitions);
  return {};
}

void MutationBudget::cancel(std::string_view topic) {
  if (const auto found = admitted_.find(topic); found != admitted_.end()) admitted_.erase(found);
}

Duration MutationBudget::settle(Instant now) {
  if (admitted_.empty() && !hasRefused_) return Duration(0);
  double total = 0;
  for (const auto& [topic, partitions] : std::exchange(admitted_, {})) total += partitions;
  const Duration debt = meter_->charge(total, now);
  return hasRefused_ || !isStrict_ ? debt : Duration(0);
}

}  // namespace mq::security
