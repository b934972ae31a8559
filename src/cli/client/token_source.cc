#include "cli/client/token_source.h"

#include <mutex>

#include "cli/client/security_errors.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "formats/base64.h"
#include "security/crypto.h"
#include "security/login/sasl_messages.h"

namespace mq::cli {
namespace {

constexpr std::string_view kEncodedSourcePrefix = "mq,";

template <class T>
T tokenPartOrFail(Result<T> result) {
  if (!result) fail(exitUsage, "{}", result.failure().message);
  return *std::move(result);
}

// All connections of a command share it, and so do both clients.
struct SharedToken {
  security::KeptToken kept;
  Result<std::string> last = std::string();
  std::chrono::steady_clock::time_point retryAt;  // after a failure
};
std::mutex sharedTokensMutex;
std::map<security::PropertyMap, SharedToken> sharedTokens;

}  // namespace

bool TokenSource::isGiven() const { return security::namesToken(properties) || std::getenv(kTokenVariable) != nullptr; }

security::BearerExtensions TokenSource::extensions() const {
  return tokenPartOrFail(security::tokenExtensions(properties));
}

void TokenSource::check() const { tokenPartOrFail(security::checkTokenProperties(properties)); }

TokenSource::Token TokenSource::token() const {
  const char* variable = std::getenv(kTokenVariable);
  const auto read = [](const std::string& path) { return readTextFile(path, security::kTokenFileBytesMax); };
  const std::scoped_lock lock(sharedTokensMutex);
  auto& [kept, last, retryAt] = sharedTokens[properties];
  const std::string before = kept.text;
  if (last || std::chrono::steady_clock::now() >= retryAt) {
    last = security::obtainToken(properties, read, kept, WallMs(wallClockMs()), variable ? variable : "");
    retryAt = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  }
  if (!last && last.errorCode() != Error::invalidConfig)
    failWithoutCredentials(last.errorCode(), {exitDenied, last.failure().message});
  hasHadCredentials = true;
  return {tokenPartOrFail(last), !before.empty() && before == kept.text};
}

void TokenSource::forgetToken() const {
  const std::scoped_lock lock(sharedTokensMutex);
  sharedTokens.erase(properties);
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

}  // namespace mq::cli
