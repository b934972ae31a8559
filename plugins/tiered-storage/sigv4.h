// AWS Signature Version 4 for S3, and the Content-MD5 of a put. OpenSSL computes the hashes.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "http.h"
#include "store.h"
#include "text.h"

namespace mq::stores {

using Query = std::map<std::string, std::string>;  // not encoded

inline constexpr std::string_view kEmptyPayloadHash =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
inline constexpr std::string_view kUnsignedPayload = "UNSIGNED-PAYLOAD";

struct AccessKey {
  std::string id;
  std::string secret;
  std::string sessionToken;  // empty for a permanent key
  friend bool operator==(const AccessKey&, const AccessKey&) = default;
};

struct RequestToSign {
  std::string_view method;
  std::string_view path;  // encoded, as it is sent; S3 does not normalise paths
  Query query;
  Headers headers;  // with `host`
  std::string_view payloadHash;
};

// Sorted and encoded. The request must carry its query in this form.
std::string encodeQuery(const Query& query);

// Returns the request's headers, with the x-amz-* headers of the signature and `authorization`. All are signed.
Headers sign(const RequestToSign& request, const AccessKey& key, std::string_view region, Time now);

struct Md5 {
  std::string base64, hex;
};
// Reads the whole content.
Md5 contentMd5(Deadline deadline, const Content& content);

}  // namespace mq::stores
