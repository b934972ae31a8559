#include "s3_store.h"

#include <atomic>
#include <random>
#include <thread>

#include "credential_cache.h"
#include "s3_location.h"
#include "s3_responses.h"

namespace mq::stores {
namespace {

constexpr uint64_t kPutBytesMax = 5ULL << 30;  // of one PUT; mq's objects are far smaller
constexpr int kSignAttemptsMax = 3;            // the first, one for a wrong clock and one for old credentials
constexpr int kPageAttemptsMax = 8;
constexpr std::chrono::milliseconds kPageBackoff = 25ms;  // doubles with each attempt
constexpr std::chrono::seconds kSkewMin = 1min;           // a smaller difference is not the reason for a rejection

struct S3Request {
  std::string method;
  std::string path;
  Query query;
  Headers headers;
  const Content* content = nullptr;
  std::span<char> buffer;
  long expectedError = 0;  // a status that the caller handles
};

void sleepWithJitter(Deadline deadline, std::chrono::milliseconds longest) {
  std::random_device random;
  const auto end = std::chrono::steady_clock::now() + longest / 2 + longest / 2 * (random() % 100) / 100;
  for (auto now = std::chrono::steady_clock::now(); now < end && !deadline.hasExpired();
       now = std::chrono::steady_clock::now())
    std::this_thread::sleep_until(std::min(end, now + Deadline::kPollInterval));
}

class S3Store final : public Store {
 public:
  S3Store(std::string_view url, const AwsConfig& config, const Warn& warn)
      : location_(S3Location::resolve(url, config)),
        storageClass_(config.setting("storage.class")),
        warn_(warn),
        http_(config.setting("ca.file").empty() ? config.variable("AWS_CA_BUNDLE") : config.setting("ca.file")),
        credentials_(CredentialChain(config, location_.region, http_), warn) {}

  // Content-MD5 is the one checksum that all stores verify. Some reject x-amz-checksum-* and aws-chunked bodies.
  void put(Deadline deadline, const std::string& key, const Content& content) override {
    if (content.size > kPutBytesMax) fail(MQ_REFUSED, "an object may have at most {} bytes", kPutBytesMax);
    S3Request request{.method = "PUT", .path = location_.objectPath(key), .content = &content};
    request.headers = {{"content-md5", contentMd5(deadline, content)}, {"content-type", "application/octet-stream"}};
    if (!storageClass_.empty()) request.headers["x-amz-storage-class"] = storageClass_;
    // A web server that answers everything with a page must not pass for a store, or mq would delete its local copy.
    const HttpResponse response = send(deadline, request);
    if (response.header("etag").empty() && !response.body.empty())
      fail(MQ_REFUSED, "the response to the put has no ETag; check that the endpoint is an S3 service");
  }

  Copied get(Deadline deadline, const std::string& key, uint64_t offset, std::span<char> buffer) override {
    constexpr long kRangeNotSatisfiable = 416;
    const std::string path = location_.objectPath(key);
    const std::string range = fmt::format("bytes={}-{}", offset, offset + buffer.size() - 1);
    const HttpResponse response = send(deadline, {.method = "GET",
                                                  .path = path,
                                                  .headers = {{"range", range}},
                                                  .buffer = buffer,
                                                  .expectedError = kRangeNotSatisfiable});
    if (response.isSuccess()) return checkRange(response, offset, buffer.size());
    const auto size = parseNumber(send(deadline, {.method = "HEAD", .path = path}).header("content-length"));
    if (!size || *size > offset) fail(MQ_TRY_AGAIN, "the store rejected the valid range {}; check the store", range);
    return {.bytes = 0, .objectSize = *size};
  }

  // Key by key, because DeleteObjects reports errors inside a successful response and needs a checksum header.
  void remove(Deadline deadline, const std::string& key) override {
    send(deadline, {.method = "DELETE", .path = location_.objectPath(key)});
  }

  // A page may be empty although more keys follow. Only IsTruncated=false ends the listing.
  void list(Deadline deadline, const std::string& prefix, const ListCallback& found) override {
    const std::string fullPrefix = location_.prefix + prefix;
    Query query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", fullPrefix}};
    for (;;) {
      ListPage page = listPage(deadline, query);
      for (ListedObject& object : page.objects) {
        if (!object.key.starts_with(fullPrefix))
          fail(MQ_REFUSED, "the listing has the key '{}', which lacks the prefix; check the store",
               excerpt(object.key));
        if (object.key.ends_with('/')) continue;  // consoles and some stores show folders as objects
        object.key.erase(0, location_.prefix.size());
        found(object);
      }
      if (!page.nextToken) return;
      if (std::exchange(query["continuation-token"], *page.nextToken) == *page.nextToken)
        fail(MQ_TRY_AGAIN, "the listing repeats its continuation token; check the store");
    }
  }

 private:
  // mq retries a listing from its beginning, so a long one might never end on a busy store. Later pages retry here.
  ListPage listPage(Deadline deadline, const Query& query) {
    for (int attempt = 1;; ++attempt) {
      try {
        return ListPage::parse(send(deadline, {.method = "GET", .path = location_.bucketPath(), .query = query}).body);
      } catch (const Failure& failure) {
        if (failure.status() != MQ_TRY_AGAIN || !query.contains("continuation-token") || attempt == kPageAttemptsMax)
          throw;
        sleepWithJitter(deadline, kPageBackoff * (1 << attempt));
        if (deadline.hasExpired()) throw;
      }
    }
  }

  // Sends the request again only if a new signature can help. mq retries other failures, with backoff and jitter.
  HttpResponse send(Deadline deadline, const S3Request& request) {
    Credentials credentials = credentials_.get(deadline, storeTime());
    for (int attempt = 1;; ++attempt) {
      const Time signedAt = storeTime();
      HttpResponse response = http_.send(deadline, signedRequest(request, credentials.key, signedAt));
      const S3Error error = S3Error::parse(response.body);  // a response with status 200 may hold one too
      if ((response.isSuccess() && error.code.empty()) || response.status == request.expectedError) return response;
      bool canSignAgain = error.code == "RequestTimeTooSkewed" && correctClock(response, signedAt);
      if (error.rejectsCredentials()) {
        const AccessKey rejected = credentials.key;
        credentials_.reject(rejected);
        credentials = credentials_.get(deadline, storeTime());
        canSignAgain = credentials.key != rejected;
      }
      if (!canSignAgain || attempt == kSignAttemptsMax) throw explain(response, credentials.source);
    }
  }

  HttpRequest signedRequest(const S3Request& request, const AccessKey& key, Time now) const {
    RequestToSign toSign{.method = request.method,
                         .path = request.path,
                         .query = request.query,
                         .headers = request.headers,
                         .payloadHash = request.content != nullptr ? kUnsignedPayload : kEmptyPayloadHash};
    toSign.headers["host"] = location_.base.authority();
    return {
        .method = request.method,
        .url = location_.base.origin() + request.path + (request.query.empty() ? "" : "?") + encodeQuery(request.query),
        .headers = sign(toSign, key, location_.region, now),
        .content = request.content,
        .buffer = request.buffer};
  }

  Time storeTime() const { return std::chrono::system_clock::now() + skew_.load(); }

  // Takes the store's time from the response. Returns whether it differs from the time in the signature.
  bool correctClock(const HttpResponse& response, Time signedAt) {
    const std::optional<Time> date = parseHttpTime(response.header("date"));
    if (!date || std::chrono::abs(*date - signedAt) < kSkewMin) return false;
    const auto skew = std::chrono::round<std::chrono::seconds>(*date - std::chrono::system_clock::now());
    if (std::chrono::abs(skew_.exchange(skew) - skew) >= kSkewMin && std::chrono::abs(skew) >= kSkewMin)
      warn_(
          fmt::format("the clock of this host is {} s {} that of {}; requests now use the store's time, but the "
                      "clock should be corrected",
                      std::chrono::abs(skew).count(), skew > 0s ? "behind" : "ahead of", location_.base.origin()));
    return true;
  }

  const S3Location location_;
  const std::string storageClass_;
  const Warn warn_;
  HttpClient http_;
  CredentialCache credentials_;
  std::atomic<std::chrono::seconds> skew_ = 0s;  // the store's clock minus this host's
};

}  // namespace

std::unique_ptr<Store> openS3Store(std::string_view url, const AwsConfig& config, const Warn& warn) {
  return std::make_unique<S3Store>(url, config, warn);
}

}  // namespace mq::stores
