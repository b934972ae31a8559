// Charges the work of a route to the client quotas of its principal.
#pragma once
#include <string_view>

#include "api/route.h"
#include "runtime/shard.h"
#include "security/quota/quota_rules.h"

namespace mq::api {

// Quotas and `mq explain client` know every HTTP client by this id.
inline constexpr std::string_view kApiClientId = "mq-api";

// Charges bytes that this broker has appended to the topic (QuotaKind::produce) or read from it (QuotaKind::fetch).
// Returns how long the client must wait, and records that for `mq explain`. With 0 bytes it returns the present debt.
Duration chargeQuota(Call& call, security::QuotaKind kind, uint64_t bytes, std::string_view topic);

// Counts the time that this broker works for a principal against its request_percentage.
class RequestTime {
 public:
  // Both arguments outlive it and its promises.
  RequestTime(admin::Context& context, const security::Principal& principal);

  Shard& shard() const { return shard_; }
  void charge(Duration time) const;
  // Waits while the principal is over its quota, for one sample at most, and records that for `mq explain`.
  kj::Promise<void> pause() const;

  // As Shard::run(). The time in the pool's queue is not charged.
  template <class Job>
  auto run(Pool pool, Job job) const -> kj::Promise<decltype(job())> {
    using Timed = std::pair<decltype(job()), Duration>;
    auto timed = [&clock = shard_, job = std::move(job)]() mutable {
      const Instant began = clock.now();  // it reads only the system's clock, so a pool may call it
      auto result = job();
      return Timed(std::move(result), clock.now() - began);
    };
    return shard_.run(pool, std::move(timed)).then([*this](Timed&& done) {
      charge(done.second);
      return std::move(done.first);
    });
  }

 private:
  admin::Context& context_;
  Shard& shard_;
  const security::Principal& principal_;
};

}  // namespace mq::api
