// Keeps the current credentials, and refreshes them inside the call that finds them due. There is no refresh thread,
// so there is none that could stop: after any failure, a later call tries again.
#pragma once
#include <condition_variable>
#include <mutex>

#include "credential_chain.h"

namespace mq::stores {

class CredentialCache {
 public:
  CredentialCache(CredentialChain chain, Warn warn) : chain_(std::move(chain)), warn_(std::move(warn)) {}

  // `now` is the store's time. One thread refreshes; the others use the old credentials while those are valid.
  Credentials get(Deadline deadline, Time now);
  // The store has rejected this key, so the next get() fetches credentials again.
  void reject(const AccessKey& key);

 private:
  using Clock = std::chrono::steady_clock;

  bool isUsable(Time now) const {
    return current_ && (!current_->expiry || current_->outlivesExpiry || now < *current_->expiry);
  }
  void refresh(std::unique_lock<std::mutex>& lock, Deadline deadline, Time now);

  const CredentialChain chain_;
  const Warn warn_;
  std::mutex mutex_;
  std::condition_variable refreshed_;
  std::optional<Credentials> current_;
  std::optional<Failure> failure_;  // of the last refresh
  Clock::time_point refreshAt_;     // while the credentials are usable
  Clock::time_point retryAt_;       // while they are not
  bool isRefreshing_ = false;
};

}  // namespace mq::stores
