#include "credential_cache.h"

#include <algorithm>

namespace mq::stores {
namespace {

constexpr Time::duration kRefreshAhead = 15min;
constexpr Time::duration kRereadInterval = 5min;  // of credentials without an expiry, whose file may change
constexpr Time::duration kRetryIntervalMin = 1s;
constexpr Time::duration kRetryIntervalMax = 30s;

// Credentials that live less than twice kRefreshAhead are refreshed after half of their remaining time.
Time::duration refreshDelay(const Credentials& credentials, Time now) {
  if (!credentials.expiry) return kRereadInterval;
  const Time::duration remaining = *credentials.expiry - now;
  if (remaining <= 0s) return kRetryIntervalMax;
  return std::max({remaining - kRefreshAhead, remaining / 2, kRetryIntervalMin});
}

}  // namespace

Credentials CredentialCache::get(Deadline deadline, Time now) {
  std::unique_lock lock(mutex_);
  while (isRefreshing_ && !isUsable(now)) {
    deadline.check();
    refreshed_.wait_for(lock, Deadline::kPollInterval);
  }
  if (!isRefreshing_ && Clock::now() >= (isUsable(now) ? refreshAt_ : retryAt_)) refresh(lock, deadline, now);
  // Fresh credentials are used even if they seem expired: the clock of this host may be ahead.
  if (failure_ && !isUsable(now)) throw Failure(*failure_);
  return *current_;
}

void CredentialCache::reject(const AccessKey& key) {
  const std::lock_guard lock(mutex_);
  if (!current_ || current_->key != key) return;
  current_.reset();
  if (!failure_) retryAt_ = {};
}

void CredentialCache::refresh(std::unique_lock<std::mutex>& lock, Deadline deadline, Time now) {
  isRefreshing_ = true;
  lock.unlock();
  std::optional<Credentials> fetched;
  std::optional<Failure> failure;
  try {
    fetched = chain_.fetch(deadline);
  } catch (const Failure& thrown) {
    failure = thrown;
  } catch (const std::exception& thrown) {
    failure.emplace(MQ_TRY_AGAIN, thrown.what());
  }
  lock.lock();
  isRefreshing_ = false;
  refreshed_.notify_all();
  failure_ = failure;
  retryAt_ = Clock::now() + kRetryIntervalMin;
  if (fetched) {
    refreshAt_ = Clock::now() + refreshDelay(*fetched, now);
    current_ = std::move(fetched);
    return;
  }
  if (!isUsable(now)) return;
  refreshAt_ = Clock::now() + std::min(refreshDelay(*current_, now), kRetryIntervalMax);
  warn_(fmt::format("cannot refresh the S3 credentials; the current ones stay in use: {}", failure_->what()));
}

}  // namespace mq::stores
