#include "security/login/jwks_cache.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/saturating.h"
#include "base/text_file.h"
#include "base/url_secrets.h"
#include "base/wording.h"
#include "runtime/http_request.h"

namespace mq::security {

namespace {

constexpr Duration kJwksFetchWithin = 30s;
constexpr Duration kJwksLoginWaitMax = 8s;  // by default a login has 10 s in all
constexpr Duration kJwksDemandEvery = 5s;
constexpr Duration kJwksRetryMin = 1s;
constexpr Duration kJwksRetryMax = 10s;
constexpr Duration kJwksLoginRetriedWithin = 30s;
constexpr size_t kJwksWaitsMax = 1000, kJwksKeyIdBytesMax = 256;

std::string shortKeyIdOf(const TokenHeader& header) { return header.keyId.substr(0, kJwksKeyIdBytesMax); }

Result<std::string> readJwks(FileSystem& files, const HttpRequest& request) {
  std::string_view path = request.url;
  if (!path.starts_with("file:")) return perform(request);
  path.remove_prefix(path.starts_with("file://") ? 7 : 5);
  try {
    Result<std::string> text = decodeTextFile(files.readFile(std::string(path), request.responseBytesMax));
    if (!text) return failure(Error::invalidConfig, "it {}", text.failure().message);
    return text;
  } catch (const kj::Exception& exception) {
    return Failure(Error::invalidConfig, describe(exception));
  }
}

}  // namespace

JwksCache::JwksCache(Shard& shard, const config::SaslSettings& settings, metrics::ShardMetrics& metrics)
    : shard_(shard),
      metrics_(metrics),
      url_(settings.jwksUrl),
      caFile_(settings.jwksCaLocation),
      refreshEvery_(durationOfMs(settings.jwksRefreshMs)),
      tasks_(shard.log(), "jwks-failed") {
  tasks_.add(refreshPeriodically());
}

kj::Promise<std::shared_ptr<const KeySet>> JwksCache::keysFor(const TokenHeader& header) {
  if (hasKeyFor(header)) return keys_;
  const auto wait = waits_.find(shortKeyIdOf(header));
  const bool isRetry = wait != waits_.end() && shard_.now() < wait->second.forgottenAt;
  const uint64_t earlier = isRetry ? wait->second.earlierFetches : fetchesBegun_;
  auto giveUp = [this, id = shortKeyIdOf(header), earlier] {
    const Instant now = shard_.now();
    std::erase_if(waits_, [now](const auto& entry) { return now >= entry.second.forgottenAt; });
    if (waits_.size() >= kJwksWaitsMax) waits_.clear();
    waits_.try_emplace(id, Wait{earlier, now}).first->second.forgottenAt = now + kJwksLoginRetriedWithin;
    return std::shared_ptr<const KeySet>();
  };
  return awaitKeys(header, earlier).exclusiveJoin(shard_.after(kJwksLoginWaitMax).then(std::move(giveUp)));
}

// The provider may have added the key just after the last fetch, so only a later one can show that it is unknown.
Co<std::shared_ptr<const KeySet>> JwksCache::awaitKeys(TokenHeader header, uint64_t earlierFetches) {
  for (const uint64_t begun = fetchesBegun_; !hasKeyFor(header);) {
    const Instant now = shard_.now();
    if (isStopped_->load()) co_return nullptr;
    if (lastError_.empty() && fetchesBegun_ - (isFetching_ ? 1 : 0) > earlierFetches) break;
    if (isFetching_) {
      co_await refresh();
    } else if (fetchesBegun_ == begun && now >= nextDemand_) {
      nextDemand_ = now + kJwksDemandEvery;
      co_await refresh();
    } else if (!lastError_.empty()) {
      co_return nullptr;
    } else {
      co_await shard_.after(nextDemand_ - now);
    }
  }
  waits_.erase(shortKeyIdOf(header));
  co_return keys_;
}

std::string JwksCache::whyNoKeys() const {
  if (keys_ && keys_->size() > 0) return "";
  return lastError_.empty() ? fmt::format("the JWKS from {} has not arrived yet", maskedUrl(url_)) : lastError_;
}

Co<void> JwksCache::refreshPeriodically() {
  for (Duration retry = kJwksRetryMin; !isStopped_->load();) {
    co_await refresh();
    co_await shard_.after(lastError_.empty() ? refreshEvery_ : std::min(retry, refreshEvery_));
    retry = lastError_.empty() ? kJwksRetryMin : std::min(2 * retry, kJwksRetryMax);
  }
}

kj::Promise<void> JwksCache::refresh() {
  if (!std::exchange(isFetching_, true)) fetched_ = fetch().fork();
  return fetched_.addBranch();
}

Co<void> JwksCache::fetch() {
  ++fetchesBegun_;
  const HttpRequest request{.url = url_, .caFile = caFile_, .timeout = kJwksFetchWithin, .cancel = isStopped_};
  auto keys = co_await shard_.run(Pool::plugin, [&files = shard_.files(), request]() -> Result<KeySet> {
    const auto json = readJwks(files, request);
    return json ? KeySet::parse(*json) : json.failure();
  });
  isFetching_ = false;
  if (isStopped_->load()) co_return;

  std::string error;
  if (!keys) {
    error = fmt::format("cannot fetch the JWKS from {}: {}", maskedUrl(url_), keys.failure().message);
  } else {
    if (keys->size() == 0) {
      error = fmt::format("the JWKS from {} has no RSA key of 2048 bits or more and no ECDSA key for signatures",
                          maskedUrl(url_));
    } else if (!keys_ || !lastError_.empty()) {
      shard_.log().info("jwks-loaded", "{} from {}", counted(keys->size(), "key"), maskedUrl(url_));
    }
    if (!keys->skipped().empty() && (!keys_ || keys_->skipped() != keys->skipped())) {
      shard_.log().warning("jwks-key-skipped", "the JWKS from {} has keys that are skipped: {:.1000}", maskedUrl(url_),
                           fmt::to_string(fmt::join(keys->skipped(), "; ")));
    }
    keys_ = std::make_shared<const KeySet>(std::move(*keys));
    hasHadKeys_ |= keys_->size() > 0;
  }
  if (!error.empty()) {
    metrics_.jwksFailures.add();
    if (lastError_.empty()) {
      shard_.log().warning(
          "jwks-failed", "{}; {}", error,
          keys_ && !keys ? "the previous keys stay in use" : "no token can be checked until keys arrive");
    }
  }
  lastError_ = std::move(error);
}

}  // namespace mq::security
