#include "cli/client/token_source.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "cli/output.h"
#include "cli/small_files.h"
#include "formats/base64.h"
#include "formats/json_tree.h"
#include "security/crypto.h"
#include "security/login/sasl_messages.h"

namespace mq::cli {
namespace {

constexpr std::string_view kEncodedSourcePrefix = "mq,";

template <class T>
T tokenPartOrFail(Result<T> result) {
  if (!result)
    fail(result.errorCode() == Error::invalidConfig ? exitUsage : exitDenied, "{}", result.failure().message);
  return *std::move(result);
}

}  // namespace

bool TokenSource::isGiven() const { return security::namesToken(properties) || std::getenv(kTokenVariable) != nullptr; }

security::BearerExtensions TokenSource::extensions() const {
  return tokenPartOrFail(security::tokenExtensions(properties));
}

void TokenSource::check() const { tokenPartOrFail(security::checkTokenProperties(properties)); }

std::string TokenSource::token() const {
  const char* variable = std::getenv(kTokenVariable);
  const auto read = [](const std::string& path) { return readTextFile(path, security::kTokenFileBytesMax); };
  return tokenPartOrFail(security::obtainToken(properties, read, variable ? variable : ""));
}

std::string TokenSource::encode() const {
  std::string text(kEncodedSourcePrefix);
  for (const auto& [key, value] : properties) text += fmt::format("{},{},", key, toBase64(value));
  return text;
}

TokenSource TokenSource::parse(std::string_view text) {
  TokenSource source;
  if (!text.starts_with(kEncodedSourcePrefix)) return source;
  for (text.remove_prefix(kEncodedSourcePrefix.size()); !text.empty();) {
    const std::string key(security::takeField(text, ','));
    source.properties[key] = fromBase64(security::takeField(text, ',')).value_or("");
  }
  return source;
}

std::optional<int64_t> expiryOfToken(std::string_view token) {
  security::takeField(token, '.');
  const auto claims = formats::parseOrDiscard(fromBase64Url(security::takeField(token, '.')).value_or(""));
  const auto expiry = claims.find("exp");
  if (expiry == claims.end() || !expiry->is_number()) return std::nullopt;
  return static_cast<int64_t>(std::clamp(expiry->get<double>(), 0.0, 1e11) * 1000);
}

}  // namespace mq::cli
