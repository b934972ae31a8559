// JwksCache: the keys of one JWKS endpoint, fetched off the event loop. It belongs to one shard.
//
// It fetches at once, then periodically, and also when a token names an unknown key, but for that reason only every few
// seconds. A failed fetch keeps the previous keys and is retried.
#pragma once
#include <atomic>
#include <memory>
#include <optional>

#include "config/security_settings.h"
#include "metrics/sets.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "security/login/jwt.h"

namespace mq::security {

class JwksCache {
 public:
  JwksCache(Shard& shard, const config::SaslSettings& settings, metrics::ShardMetrics& metrics);
  KJ_DISALLOW_COPY(JwksCache);

  // Null if no fetch has succeeded yet. The set may lack the token's key.
  Co<std::shared_ptr<const KeySet>> keysFor(TokenHeader header);
  const std::string& lastError() const { return lastError_; }  // empty if the last fetch succeeded

  void stop() { isStopped_->store(true); }  // ends a running fetch, so that its pool can end

 private:
  Co<void> refreshPeriodically();
  kj::Promise<void> refresh();  // joins the running fetch if there is one
  Co<void> fetch();

  Shard& shard_;
  metrics::ShardMetrics& metrics_;
  const std::string url_, caFile_;
  const Duration refreshEvery_;
  const std::shared_ptr<std::atomic<bool>> isStopped_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<const KeySet> keys_;
  std::string lastError_;
  std::optional<Instant> lastDemand_;  // when an unknown key last caused a fetch
  bool isFetching_ = false;
  kj::ForkedPromise<void> fetched_ = nullptr;
  Tasks tasks_;
};

}  // namespace mq::security
