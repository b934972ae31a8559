// Where a client gets its OAUTHBEARER token: a property, a file, or an OAuth token endpoint.
#pragma once
#include "base/error.h"
#include "base/types.h"
#include "security/client/properties.h"
#include "security/login/sasl_messages.h"

namespace mq::security {

inline constexpr size_t kTokenFileBytesMax = 64 << 10;

// mq handles these properties itself, because librdkafka lacks them or is often built without them.
bool isTokenProperty(std::string_view key);

// These take only such properties, and fail with INVALID_CONFIG.
bool namesToken(const PropertyMap& properties);
Result<void> checkTokenProperties(const PropertyMap& properties);
Result<BearerExtensions> tokenExtensions(const PropertyMap& properties);  // sent with the token (KIP-342)

// The last token of an endpoint. It is used until it is due, and during an outage of the endpoint until it expires.
struct KeptToken {
  std::string text;
  int64_t dueAtMs = 0, expiresAtMs = 0;
};
// Blocks while it reads the file or asks the endpoint. SASL_AUTHENTICATION_FAILED if the endpoint refuses the client,
// and NETWORK_EXCEPTION if it gives no token for another reason.
Result<std::string> obtainToken(const PropertyMap& properties, const ReadFile& readText, KeptToken& kept, WallMs now,
                                std::string fallback = {});
// In milliseconds since 1970, if the token is a JWT. The signature is not checked.
std::optional<int64_t> expiryOfToken(std::string_view token);

}  // namespace mq::security
