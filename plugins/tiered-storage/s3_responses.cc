#include "s3_responses.h"

#include <algorithm>
#include <pugixml.hpp>

namespace mq::stores {
namespace {

struct Verdict {
  mq_status status;
  std::string advice;
};

bool isOneOf(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

bool mentions(const S3Error& error, std::initializer_list<std::string_view> phrases) {
  const std::string text = lowerCase(error.code + " " + error.message);
  return std::ranges::any_of(phrases, [&](std::string_view phrase) { return text.contains(phrase); });
}

Verdict judgeKms(const HttpResponse& response, const S3Error& error, std::string_view keySource) {
  if (response.status >= 500 || mentions(error, {"throttling", "limitexceeded", "internalexception", "timeout"}))
    return {MQ_TRY_AGAIN, "KMS is unavailable or limits the request rate; an S3 Bucket Key needs fewer requests"};
  if (error.code.contains("AccessDenied"))
    return {MQ_REFUSED,
            fmt::format("the credentials from {} need kms:GenerateDataKey and kms:Decrypt on the KMS key", keySource)};
  return {MQ_REFUSED, "check that the KMS key of the bucket, or kms.key.id, exists and is enabled"};
}

Verdict judgeAddress(const HttpResponse& response, const S3Error& error, std::string_view region) {
  const std::string named = error.region.empty() ? excerpt(response.header("x-amz-bucket-region")) : error.region;
  if (!named.empty() && named != region)
    return {MQ_REFUSED, fmt::format("set region = \"{}\" in [plugins.tiered-storage]", named)};
  if (response.status == 307)
    return {MQ_TRY_AGAIN, "mq cannot follow this redirect; if it lasts, check endpoint in [plugins.tiered-storage]"};
  return {MQ_REFUSED, "check endpoint and region in [plugins.tiered-storage]"};
}

Verdict judge(const HttpResponse& response, const S3Error& error, std::string_view keySource, std::string_view region,
              bool isPut) {
  if (error.code == "NoSuchKey") {
    const bool hasMarker = response.header("x-amz-delete-marker") == "true";
    return {MQ_NOT_FOUND, hasMarker ? "remove its delete marker to get the previous version back" : ""};
  }
  if (error.code.starts_with("KMS") || mentions(error, {"kms:", " kms"})) return judgeKms(response, error, keySource);
  if (error.code == "NoSuchBucket") return {MQ_REFUSED, "create the bucket, or correct the store's URL"};
  if (error.rejectsCredentials()) return {MQ_REFUSED, fmt::format("check the credentials from {}", keySource)};
  if (isOneOf(error.code, {"RequestTimeTooSkewed", "RequestExpired"}))
    return {MQ_TRY_AGAIN, "correct the clock of this host"};
  if (error.code == "BadDigest") return {MQ_TRY_AGAIN, "the data changed on its way; check the network"};
  if (error.code == "InvalidObjectState") return {MQ_REFUSED, "restore the object from its archive storage class"};
  if (response.status == 507 || error.code.contains("Quota") || error.code.contains("StorageFull"))
    return {MQ_REFUSED, "the store is full; free some space or raise the bucket's quota"};
  if (response.status / 100 == 3 ||
      isOneOf(error.code, {"AuthorizationHeaderMalformed", "IllegalLocationConstraintException"}))
    return judgeAddress(response, error, region);
  if (error.code == "InvalidStorageClass") return {MQ_REFUSED, "correct storage.class in [plugins.tiered-storage]"};
  if (error.code == "ObjectLocked" || mentions(error, {"object lock", "worm protected", "legal hold"}))
    return {MQ_REFUSED, "Object Lock protects the object; it stays until its retention period or legal hold ends"};
  if (response.status == 401 || response.status == 403)
    return {MQ_REFUSED, fmt::format("the credentials from {} need s3:GetObject, s3:PutObject, s3:DeleteObject and "
                                    "s3:ListBucket{}",
                                    keySource,
                                    isPut ? ". If a policy demands encryption, check server.side.encryption and "
                                            "kms.key.id in [plugins.tiered-storage]"
                                          : "")};
  if (response.status == 429 ||
      isOneOf(error.code, {"SlowDown", "Throttling", "ThrottlingException", "RequestLimitExceeded"}))
    return {MQ_TRY_AGAIN, "the store limits the request rate"};
  const bool isTemporary =
      (response.status >= 500 && response.status != 501) || response.status == 408 ||
      isOneOf(error.code, {"RequestTimeout", "InternalError", "IncompleteBody", "OperationAborted"});
  if (isTemporary) return {MQ_TRY_AGAIN, "check the store if this lasts"};
  return {MQ_REFUSED, error.code.empty() ? "check that the endpoint is an S3 service"
                                         : "look up this error code in the store's documentation"};
}

[[noreturn]] void failListing(std::string_view problem) {
  fail(MQ_TRY_AGAIN, "the listing {}; check that the endpoint is an S3 service", problem);
}

ListedObject parseListed(const pugi::xml_node& node, bool isEncoded) {
  ListedObject object{.key = node.child_value("Key")};
  if (isEncoded) {
    std::ranges::replace(object.key, '+', ' ');
    object.key = percentDecode(object.key);
  }
  const std::optional<uint64_t> size = parseNumber(node.child_value("Size"));
  if (object.key.empty() || !size) failListing("has an object without a key or a size");
  object.size = *size;
  if (const std::optional<Time> modified = parseIsoTime(node.child_value("LastModified")))
    object.modifiedMs = modified->time_since_epoch() / 1ms;
  return object;
}

}  // namespace

S3Error S3Error::parse(const std::string& body) {
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size());
  pugi::xml_node node = document.child("Error");
  if (!node) node = document.child("ErrorResponse").child("Error");
  S3Error error{excerpt(node.child_value("Code")), excerpt(node.child_value("Message")),
                excerpt(node.child_value("Region"))};
  if (error.message.ends_with('.')) error.message.pop_back();
  return error;
}

bool S3Error::rejectsCredentials() const {
  return isOneOf(code, {"ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired", "InvalidAccessKeyId",
                        "SignatureDoesNotMatch"});
}

Failure explain(const HttpResponse& response, std::string_view keySource, std::string_view region, bool isPut) {
  const S3Error error = S3Error::parse(response.body);
  const Verdict verdict = judge(response, error, keySource, region, isPut);
  std::string text = fmt::format("HTTP {}", response.status);
  if (!error.code.empty()) text += " " + error.code;
  if (!error.message.empty()) text += fmt::format(" ({})", error.message);
  if (!verdict.advice.empty()) text += "; " + verdict.advice;
  return {verdict.status, text};
}

ListPage ListPage::parse(const std::string& body) {
  pugi::xml_document document;
  if (!document.load_buffer(body.data(), body.size())) failListing("is not well-formed XML");
  const pugi::xml_node result = document.child("ListBucketResult");
  const std::string_view isTruncated = result.child_value("IsTruncated");
  if (isTruncated != "true" && isTruncated != "false") failListing("does not say whether it is complete");
  ListPage page;
  if (isTruncated == "true") page.nextToken = result.child_value("NextContinuationToken");
  if (page.nextToken == "") failListing("is incomplete and has no continuation token");
  const bool isEncoded = std::string_view(result.child_value("EncodingType")) == "url";
  for (const pugi::xml_node& node : result.children("Contents")) page.objects.push_back(parseListed(node, isEncoded));
  return page;
}

Copied checkRange(const HttpResponse& response, uint64_t offset, size_t length) {
  // Some stores send a range with status 200. A response without Content-Range has the object from its beginning.
  const std::string range = response.header("content-range");
  const bool isWhole = range.empty() && response.status == 200;
  const std::optional<uint64_t> size =
      parseNumber(isWhole ? response.header("content-length") : range.substr(range.find('/') + 1));
  if (!size) fail(MQ_TRY_AGAIN, "the response does not give the object's size; check the proxies before the store");
  const size_t wanted = std::min<uint64_t>(length, *size - std::min(offset, *size));
  if (isWhole && offset > 0 && wanted > 0)
    fail(MQ_REFUSED, "the store ignored the Range header; check the store and the proxies before it");
  const std::string expected = fmt::format("bytes {}-{}/{}", offset, offset + wanted - 1, *size);
  if (wanted > 0 && ((!isWhole && range != expected) || response.buffered != wanted))
    fail(MQ_TRY_AGAIN, "expected {}, but got {} bytes with Content-Range '{}'; check the proxies before the store",
         expected, response.buffered, excerpt(range));
  return {.bytes = wanted, .objectSize = *size};
}

}  // namespace mq::stores
