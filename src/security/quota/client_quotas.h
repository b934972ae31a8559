// The quotas of one client connection. A function that returns a Duration returns how long the client must wait.
#pragma once
#include <array>
#include <memory>

#include "security/quota/quota_ledger.h"

namespace mq::security {

class ClientQuotas {
 public:
  // Without quotas a request costs isCurrent() and any(), and nothing else.
  bool isCurrent(const std::shared_ptr<const metadata::Quotas>& quotas) const { return quotas == quotas_; }
  bool any() const { return any_; }

  // Looks the meters up. Returns whether they have changed.
  bool update(QuotaLedger& ledger, std::shared_ptr<const metadata::Quotas> quotas, std::string_view user,
              std::string_view clientId, Instant now);
  void invalidate() { quotas_.reset(); }  // the user or the client id has changed

  Duration chargeProduce(uint64_t bytes, Instant now);

  // A fetch waits for the debt of earlier ones. Otherwise it may return fetchBytesMax(), or one larger batch.
  Duration fetchDelay(Instant now) const;
  uint64_t fetchBytesMax(Instant now) const;
  // Returns a delay only for more bytes than a whole window allows. The next fetch reports any smaller debt.
  Duration chargeFetch(uint64_t bytes, Instant now);

  bool limitsRequestTime() const { return meter(QuotaKind::requestTime) != nullptr; }
  void chargeRequestTime(Duration time, Instant now);
  Duration requestDelay(Instant now) const;  // one sample at most

  // Null without that quota.
  const std::shared_ptr<QuotaMeter>& mutations() const { return meters_[static_cast<size_t>(QuotaKind::mutations)]; }

 private:
  QuotaMeter* meter(QuotaKind kind) const { return meters_[static_cast<size_t>(kind)].get(); }

  std::shared_ptr<const metadata::Quotas> quotas_;
  std::array<std::shared_ptr<QuotaMeter>, static_cast<size_t>(QuotaKind::connections)> meters_;
  Duration sample_{0};
  bool any_ = false;
};

// The partitions that one request creates or deletes (KIP-599).
class MutationBudget {
 public:
  // `meter` may be null. A strict budget refuses topics while it is in debt; another one only delays the client.
  MutationBudget(std::shared_ptr<QuotaMeter> meter, bool isStrict, Instant now)
      : meter_(std::move(meter)), isStrict_(isStrict), credit_(meter_ ? meter_->credit(now) : 0) {}

  // Fails with THROTTLING_QUOTA_EXCEEDED if the request may not change one more topic.
  Result<void> admit(std::string_view topic, int32_t partitions);
  void cancel(std::string_view topic);  // its change has failed, so it costs nothing
  Duration settle(Instant now);         // charges the other topics

 private:
  std::shared_ptr<QuotaMeter> meter_;
  std::map<std::string, int32_t, std::less<>> admitted_;
  bool isStrict_;
  double credit_;
  bool hasRefused_ = false;
};

}  // namespace mq::security
