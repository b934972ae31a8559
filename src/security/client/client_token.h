// Where a client gets its OAUTHBEARER token: a property, a file, or an OAuth token endpoint.
#pragma once
#include "base/error.h"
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
// Blocks while it reads the file or asks the endpoint. SASL_AUTHENTICATION_FAILED if the endpoint gives no token.
Result<std::string> obtainToken(const PropertyMap& properties, const ReadFile& readText, std::string fallback = {});

}  // namespace mq::security
