#include "s3_store.h"

#include <algorithm>
#include <atomic>
#include <random>
#include <set>
#include <thread>
#include <utility>

#include "credential_cache.h"
#include "s3_location.h"
#include "s3_responses.h"

namespace mq::stores {
namespace {

constexpr uint64_t kPutBytesMax = 5ULL << 30;  // of one PUT; mq's objects are far smaller
constexpr int kSendAttemptsMax = 5;            // for a wrong clock, old credentials and redirects
constexpr int kEmptyPagesMax = 10'000;         // in a row; delete markers cause empty pages
constexpr int kPageAttemptsMax = 8;
constexpr std::chrono::milliseconds kPageBackoff = 25ms;  // doubles with each attempt
constexpr std::chrono::seconds kSkewMin = 1min;           // a smaller difference is not the reason for a rejection
constexpr std::chrono::seconds kUnnamedSkewMin = 4min;    // the same, if the error does not name the time

struct S3Request {
  std::string method;
  std::string key;  // empty: the request is for the bucket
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

std::string readableClass(std::string name) {
  if (lowerCase(name) == "glacier" || lowerCase(name) == "deep_archive")
    fail(MQ_REFUSED,
         "storage.class {} in [plugins.tiered-storage] makes objects unreadable until they are restored; use "
         "STANDARD_IA or GLACIER_IR",
         name);
  return name;
}

Headers encryptionHeaders(const AwsConfig& config) {
  const std::string mode = config.setting("server.side.encryption"), key = config.setting("kms.key.id");
  const bool usesKms = mode == "aws:kms" || mode == "aws:kms:dsse";
  if (!mode.empty() && mode != "AES256" && !usesKms)
    fail(MQ_REFUSED, "server.side.encryption in [plugins.tiered-storage] must be AES256, aws:kms or aws:kms:dsse");
  if (!key.empty() && !usesKms)
    fail(MQ_REFUSED, "kms.key.id in [plugins.tiered-storage] needs server.side.encryption = \"aws:kms\"");
  if (std::ranges::any_of(key, [](char c) { return c <= ' ' || c > '~'; }))
    fail(MQ_REFUSED, "kms.key.id in [plugins.tiered-storage] must be the id, alias or ARN of a key, without spaces");
  Headers headers;
  if (!mode.empty()) headers["x-amz-server-side-encryption"] = mode;
  if (!key.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = key;
  return headers;
}

// Empty if the ETag cannot be the MD5 of the object.
std::string md5InEtag(const HttpResponse& response) {
  constexpr size_t kDigits = 32;
  if (response.header("x-amz-server-side-encryption").starts_with("aws:kms")) return "";
  std::string etag = lowerCase(response.header("etag"));
  std::erase(etag, '"');
  return etag.size() == kDigits && etag.find_first_not_of("0123456789abcdef") == std::string::npos ? etag : "";
}

[[noreturn]] void failChanged() {
  fail(MQ_TRY_AGAIN,
       "the stored object differs from the data that was sent; check the store and the proxies before it");
}

class S3Store final : public Store {
 public:
  S3Store(std::string_view url, const AwsConfig& config, const Warn& warn)
      : location_(S3Location::resolve(url, config)),
        storageClass_(readableClass(config.setting("storage.class"))),
        encryption_(encryptionHeaders(config)),
        warn_(warn),
        http_("tiered-storage",
              config.setting("ca.file").empty() ? config.variable("AWS_CA_BUNDLE") : config.setting("ca.file")),
        credentials_(CredentialChain(config, location_.region, http_), warn) {}

  // Content-MD5 is the one checksum that all stores verify. Some reject x-amz-checksum-* and aws-chunked bodies.
  void put(Deadline deadline, const std::string& key, const Content& content) override {
    if (content.size > kPutBytesMax) fail(MQ_REFUSED, "an object may have at most {} bytes", kPutBytesMax);
    S3Request request{.method = "PUT", .key = key, .content = &content};
    const Md5 md5 = contentMd5(deadline, content);
    request.headers = {{"content-md5", md5.base64}, {"content-type", "application/octet-stream"}};
    request.headers.insert(encryption_.begin(), encryption_.end());
    // Only records get the class. The other objects are small or soon replaced, and cheaper classes bill minimums.
    if (!storageClass_.empty() && key.ends_with(".log")) request.headers["x-amz-storage-class"] = storageClass_;
    // A web server that answers everything with 200 must not pass for a store, or mq would delete its local copy.
    const HttpResponse response = send(deadline, request);
    if (response.header("etag").empty())
      fail(MQ_REFUSED, "the response to the put has no ETag; check that the endpoint is an S3 service");
    if (const std::string stored = md5InEtag(response); !stored.empty() && stored != md5.hex && !hasOpaqueEtags_) {
      // Either the store has ignored Content-MD5, or its ETags only look like an MD5.
      if (md5OfObject(deadline, key, content.size) != md5.hex) failChanged();
      hasOpaqueEtags_ = true;
    }
    if (!response.header("x-amz-expiration").empty() && !hasWarnedOfExpiry_.exchange(true))
      warn_(
          fmt::format("a lifecycle rule of bucket {} will delete objects that mq may still need ({}); remove the rule",
                      location_.bucket, excerpt(response.header("x-amz-expiration"))));
  }

  Copied get(Deadline deadline, const std::string& key, uint64_t offset, std::span<char> buffer) override {
    constexpr long kRangeNotSatisfiable = 416;
    const std::string range = fmt::format("bytes={}-{}", offset, offset + buffer.size() - 1);
    const HttpResponse response = send(deadline, {.method = "GET",
                                                  .key = key,
                                                  .headers = {{"range", range}},
                                                  .buffer = buffer,
                                                  .expectedError = kRangeNotSatisfiable});
    if (response.isSuccess()) return checkRange(response, offset, buffer.size());
    const auto size = parseNumber(send(deadline, {.method = "HEAD", .key = key}).header("content-length"));
    if (!size || *size > offset) fail(MQ_TRY_AGAIN, "the store rejected the valid range {}; check the store", range);
    return {.bytes = 0, .objectSize = *size};
  }

  // Key by key, because DeleteObjects reports errors inside a successful response and needs a checksum header.
  void remove(Deadline deadline, const std::string& key) override {
    const HttpResponse response = send(deadline, {.method = "DELETE", .key = key});
    if (response.header("x-amz-delete-marker") == "true" && !hasWarnedOfVersions_.exchange(true))
      warn_(
          fmt::format("bucket {} has versioning, so deleted objects keep their space until a lifecycle rule expires "
                      "noncurrent versions; see: mq help s3",
                      location_.bucket));
  }

  // A page may be empty although more keys follow. Only IsTruncated=false ends the listing.
  void list(Deadline deadline, const std::string& prefix, const ListCallback& found) override {
    const std::string fullPrefix = location_.prefix + prefix;
    Query query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", fullPrefix}};
    std::set<std::string> tokens;
    std::string lastKey;
    for (int emptyPages = 0;;) {
      ListPage page = listPage(deadline, query);
      const bool hasNewKeys =
          !page.objects.empty() && std::exchange(lastKey, page.objects.back().key) != page.objects.back().key;
      if (!hasNewKeys && !page.objects.empty()) fail(MQ_TRY_AGAIN, "the listing repeats a page; check the store");
      emptyPages = hasNewKeys ? 0 : emptyPages + 1;
      if (emptyPages < kEmptyPagesMax) deadline.noteProgress();
      for (ListedObject& object : page.objects) {
        if (!object.key.starts_with(fullPrefix))
          fail(MQ_REFUSED, "the listing has the key '{}', which lacks the prefix; check the store",
               excerpt(object.key));
        if (object.key.ends_with('/')) continue;  // consoles and some stores show folders as objects
        object.key.erase(0, location_.prefix.size());
        found(object);
      }
      if (!page.nextToken) return;
      query["continuation-token"] = *page.nextToken;
      if (!tokens.insert(*page.nextToken).second)
        fail(MQ_TRY_AGAIN, "the listing repeats its continuation token; check the store");
    }
  }

 private:
  std::string md5OfObject(Deadline deadline, const std::string& key, uint64_t size) {
    const auto download = [&](uint64_t offset, std::span<char> buffer) {
      if (get(deadline, key, offset, buffer).objectSize != size) failChanged();
    };
    return contentMd5(deadline, {size, download}).hex;
  }

  // mq retries a listing from its beginning, so a long one might never end on a busy store. Later pages retry here.
  ListPage listPage(Deadline deadline, const Query& query) {
    for (int attempt = 1;; ++attempt) {
      try {
        return ListPage::parse(send(deadline, {.method = "GET", .query = query}).body);
      } catch (const Failure& failure) {
        if (failure.status() != MQ_TRY_AGAIN || !query.contains("continuation-token") || attempt == kPageAttemptsMax)
          throw;
        sleepWithJitter(deadline, kPageBackoff * (1 << attempt));
        if (deadline.hasExpired()) throw;
      }
    }
  }

  // Sends the request again only after a redirect, or if a new signature can help. mq retries other failures.
  HttpResponse send(Deadline deadline, const S3Request& request) {
    Credentials credentials = credentials_.get(deadline, storeTime());
    Url url = location_.base;
    url.path = request.key.empty() ? location_.bucketPath() : location_.objectPath(request.key);
    for (int attempt = 1;; ++attempt) {
      const Time signedAt = storeTime();
      HttpResponse response = http_.send(deadline, signedRequest(request, url, credentials.key, signedAt));
      const S3Error error = S3Error::parse(response.body);  // a response with status 200 may hold one too
      if ((response.isSuccess() && error.code.empty()) || response.status == request.expectedError) return response;
      // Stores have several codes for a wrong time, and the response to a HEAD has none.
      const bool mayBeSkew = response.status == 400 || response.status == 401 || response.status == 403;
      bool canSendAgain = mayBeSkew && correctClock(response, signedAt, error.code == "RequestTimeTooSkewed");
      if (const std::optional<Url> target = redirectTarget(url, response, request.key)) {
        url = *target;
        canSendAgain = true;
      }
      if (error.rejectsCredentials()) {
        const AccessKey rejected = credentials.key;
        credentials_.reject(rejected);
        credentials = credentials_.get(deadline, storeTime());
        canSendAgain = canSendAgain || credentials.key != rejected;
      }
      if (!canSendAgain || attempt == kSendAttemptsMax)
        throw explain(response, credentials.source, location_.region, request.method == "PUT");
    }
  }

  HttpRequest signedRequest(const S3Request& request, const Url& url, const AccessKey& key, Time now) const {
    RequestToSign toSign{.method = request.method,
                         .path = url.path,
                         .query = request.query,
                         .headers = request.headers,
                         .payloadHash = request.content != nullptr ? kUnsignedPayload : kEmptyPayloadHash};
    toSign.headers["host"] = url.authority();
    return {.method = request.method,
            .url = url.origin() + url.path + (request.query.empty() ? "" : "?") + encodeQuery(request.query),
            .headers = sign(toSign, key, location_.region, now),
            .content = request.content,
            .buffer = request.buffer};
  }

  Time storeTime() const { return std::chrono::system_clock::now() + skew_.load(); }

  // Takes the store's time from the response. Returns whether it differs from the time in the signature.
  bool correctClock(const HttpResponse& response, Time signedAt, bool isNamedAsReason) {
    const std::optional<Time> date = parseHttpTime(response.header("date"));
    if (!date || std::chrono::abs(*date - signedAt) < (isNamedAsReason ? kSkewMin : kUnnamedSkewMin)) return false;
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
  const Headers encryption_;  // of every put; a get must not have them
  const Warn warn_;
  HttpClient http_;
  CredentialCache credentials_;
  std::atomic<bool> hasWarnedOfVersions_ = false, hasWarnedOfExpiry_ = false, hasOpaqueEtags_ = false;
  std::atomic<std::chrono::seconds> skew_ = 0s;  // the store's clock minus this host's
};

}  // namespace

std::unique_ptr<Store> openS3Store(std::string_view url, const AwsConfig& config, const Warn& warn) {
  return std::make_unique<S3Store>(url, config, warn);
}

}  // namespace mq::stores
