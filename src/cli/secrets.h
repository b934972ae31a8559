// Secrets are known by the names that they stand under. In doubt, too much is hidden.
#pragma once
#include <string>
#include <string_view>

namespace mq::cli {

inline constexpr std::string_view kHidden = "(secret)";

bool isSecretName(std::string_view name);  // "sasl.password", "MQ_CFG_SSL_KEY_PEM"

// Any text, without what follows such a name and a '=' or ':' (to the end of the line, continued lines and TOML's long
// strings included), passwords in URLs, and private keys in PEM.
std::string scrubbed(std::string text);

}  // namespace mq::cli
