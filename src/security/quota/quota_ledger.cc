#include "security/quota/quota_ledger.h"

#include <algorithm>

#include "security/crypto.h"

namespace mq::security {

namespace {

constexpr Duration kPurgeMetersEvery = 5s;

// Capped at a year, so that no sum of times overflows.
Duration windowOf(int64_t samples, int64_t seconds) {
  return std::chrono::seconds(std::clamp<int64_t>(samples * seconds, 1, int64_t{365} * 24 * 3600));
}

}  // namespace

Instant QuotaMeter::paidUntil(Instant paid, Instant now, double amount) const {
  using Seconds = std::chrono::duration<double>;
  const Seconds cost = std::min(Seconds(amount / rate_), Seconds(window_ + debtMax_));
  return std::min(std::max(paid, now - window_) + std::chrono::round<Duration>(cost), now + debtMax_);
}

Duration QuotaMeter::debt(Instant now, double amount) const {
  return std::max(paidUntil(paid_, now, amount) - now, Duration(0));
}

Duration QuotaMeter::charge(double amount, Instant now) {
  for (Instant before = paid_;;) {
    const Instant after = paidUntil(before, now, amount);
    if (paid_.compare_exchange_weak(before, after)) return std::max(after - now, Duration(0));
  }
}

// Kafka measures a rate over all samples but the one that is filling.
QuotaLedger::QuotaLedger(const config::SecuritySettings& settings)
    : sample_(windowOf(1, settings.quotaWindowSeconds)),
      window_(windowOf(std::max(settings.quotaWindows - 1, 1), settings.quotaWindowSeconds)),
      mutationWindow_(windowOf(settings.controllerQuotaWindows, settings.controllerQuotaWindowSeconds)) {}

std::shared_ptr<QuotaMeter> QuotaLedger::meterOfClient(const metadata::Quotas& quotas, QuotaKind kind,
                                                       std::string_view user, std::string_view clientId, Instant now) {
  const auto quota = quotaOfClient(quotas, kind, user, clientId);
  if (!quota) return nullptr;
  auto part = [&](const char* type, std::string_view name) {
    return quota->entity.contains(type) ? fmt::format("{}:{}", name.size(), name) : "-";
  };
  const std::string owner = part(kUserEntity, user) + part(kClientIdEntity, clientId);
  return meter({kind, quota->value, hash(Digest::sha256, owner)}, now);
}

std::shared_ptr<QuotaMeter> QuotaLedger::meterOfAddress(const metadata::Quotas& quotas, const std::string& host,
                                                        Instant now) {
  const auto quota = quotaOfAddress(quotas, host);
  return quota ? meter({QuotaKind::connections, quota->value, host}, now) : nullptr;
}

std::shared_ptr<QuotaMeter> QuotaLedger::meter(Key key, Instant now) {
  const std::scoped_lock lock(mutex_);
  if (const auto found = meters_.find(key); found != meters_.end()) return found->second;

  if (now - purged_ >= kPurgeMetersEvery) {
    purged_ = now;
    std::erase_if(meters_,
                  [&](const auto& entry) { return entry.second.use_count() == 1 && entry.second->isFull(now); });
  }
  if (meters_.size() >= kMetersMax) key.owner.clear();  // further names share one meter
  auto& meter = meters_[key];
  if (meter) return meter;
  if (key.kind == QuotaKind::requestTime) {  // counts seconds, and 100 percent are one thread
    meter = std::make_shared<QuotaMeter>(std::max(key.value / 100, 1e-12), window_, window_);
  } else {
    meter = std::make_shared<QuotaMeter>(key.value, key.kind == QuotaKind::mutations ? mutationWindow_ : window_);
  }
  return meter;
}

size_t QuotaLedger::size() const {
  const std::scoped_lock lock(mutex_);
  return meters_.size();
}

}  // namespace mq::security
