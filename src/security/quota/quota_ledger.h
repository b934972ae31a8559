// The usage that counts against quotas. A quota applies per broker, so all shards share these objects.
#pragma once
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/types.h"
#include "config/security_settings.h"
#include "security/quota/quota_rules.h"

namespace mq::security {

// A token bucket that may go into debt. Its whole state is the time until which the usage so far is paid for, so one
// compare-and-swap charges it.
class QuotaMeter {
 public:
  static constexpr Duration kDebtMax = 24h;

  // It starts full, with `window` worth of `rate`. A debt beyond `debtMax` is forgiven.
  QuotaMeter(double rate, Duration window, Duration debtMax = kDebtMax)
      : rate_(rate), window_(window), debtMax_(debtMax) {}

  double rate() const { return rate_; }  // per second
  double capacity() const { return amountOf(window_); }
  double amountOf(Duration time) const { return rate_ * std::chrono::duration<double>(time).count(); }

  double credit(Instant now) const { return amountOf(now - paidUntil(paid_, now)); }  // negative in debt
  // How long it takes to repay the debt, including that of an `amount` that is not charged.
  Duration debt(Instant now, double amount = 0) const;
  Duration charge(double amount, Instant now);  // returns the debt
  bool isFull(Instant now) const { return paid_.load() <= now - window_; }

 private:
  Instant paidUntil(Instant paid, Instant now, double amount = 0) const;

  const double rate_;
  const Duration window_, debtMax_;
  std::atomic<Instant> paid_{Instant::min()};
};

// The meters of a node. A connection looks its meters up once and keeps them, so requests take no lock.
class QuotaLedger {
 public:
  static constexpr size_t kMetersMax = 100'000;

  explicit QuotaLedger(const config::SecuritySettings& settings);

  Duration sample() const { return sample_; }  // quota.window.size.seconds
  Duration window() const { return window_; }

  // Null if no quota applies. A default quota has a meter for each name, and a changed quota starts with a full one.
  std::shared_ptr<QuotaMeter> meterOfClient(const metadata::Quotas& quotas, QuotaKind kind, std::string_view user,
                                            std::string_view clientId, Instant now);
  std::shared_ptr<QuotaMeter> meterOfAddress(const metadata::Quotas& quotas, const std::string& host, Instant now);

  size_t size() const;

 private:
  struct Key {
    QuotaKind kind;
    double value;
    std::string owner;  // a hash of the names, which clients choose and may make long
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  std::shared_ptr<QuotaMeter> meter(Key key, Instant now);

  const Duration sample_, window_, mutationWindow_;
  mutable std::mutex mutex_;
  std::map<Key, std::shared_ptr<QuotaMeter>> meters_;
  Instant purged_{};
};

}  // namespace mq::security
