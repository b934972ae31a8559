// JwksCache: the keys of one JWKS endpoint, fetched off the event loop. It belongs to one shard.
//
// It fetches at once, then periodically, and also when a token names an unknown key, but for that reason only every few
// seconds. A failed fetch keeps the previous keys and is retried.
#pragma once
#include <atomic>
#include <map>
#include <memory>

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

  bool hasKeyFor(const TokenHeader& header) const { return keys_ && keys_->hasKeyFor(header); }
  // A set that has the token's key, or else one whose fetch began after this call. Null: there is neither, in the time
  // that a login can wait. The retry of such a login counts as the same call.
  kj::Promise<std::shared_ptr<const KeySet>> keysFor(const TokenHeader& header);
  std::string whyNoKeys() const;  // empty if it has a usable key
  bool hasHadKeys() const { return hasHadKeys_; }
  const std::string& lastError() const { return lastError_; }  // empty if the last fetch succeeded

  void stop() { isStopped_->store(true); }  // ends a running fetch, so that its pool can end

 private:
  struct Wait {               // of the logins for one key id that ran out of time
    uint64_t earlierFetches;  // begun before the first of them
    Instant forgottenAt;
  };
  Co<std::shared_ptr<const KeySet>> awaitKeys(TokenHeader header, uint64_t earlierFetches);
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
  Instant nextDemand_ = Instant::min();  // from when an unknown key may cause a fetch
  uint64_t fetchesBegun_ = 0;
  std::map<std::string, Wait> waits_;
  bool isFetching_ = false, hasHadKeys_ = false;
  kj::ForkedPromise<void> fetched_ = nullptr;
  Tasks tasks_;
};

}  // namespace mq::security
