#include "base/url_secrets.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include <kj/encoding.h>

namespace mq {
namespace {

constexpr std::string_view kUrlMask = "(secret)";
constexpr size_t kQuotedSecretBytesMin = 4;  // a shorter text also occurs by chance

// The URL need not be valid: a password may have a '/', '?' or '@' that is not encoded.
std::vector<std::string_view> secretPartsOf(std::string_view url) {
  constexpr size_t kNone = std::string_view::npos;
  if (const size_t scheme = url.find("://"); scheme != kNone) url.remove_prefix(scheme + 3);
  const size_t query = url.find_first_of(url.starts_with('/') ? "?" : "?#;");
  const bool hasLogin = !url.starts_with('/') && (url.find(':') < std::min(url.rfind('@'), query) ||
                                                  url.find('@') < std::min(url.find('/'), query));
  const size_t at = hasLogin ? url.rfind('@') : kNone;
  if (at != kNone && query < at) return {url};  // the host cannot be told from the secrets
  std::vector<std::string_view> parts;
  if (at != kNone) parts.push_back(url.substr(0, at));
  if (query != kNone) parts.push_back(url.substr(query + 1));
  return parts;
}

void replaceQuoted(std::string& text, std::string_view secret, std::string_view mask) {
  if (secret.size() < kQuotedSecretBytesMin) return;
  for (size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + mask.size()))
    text.replace(at, secret.size(), mask);
}

// The value of each parameter or login, as it is written and decoded.
void addValuesOf(std::string_view part, char separator, std::vector<std::string>& values) {
  for (const auto range : std::views::split(part, separator)) {
    const std::string_view pair(range.begin(), range.end());
    const std::string_view value = pair.substr(pair.find_first_of(":=") + 1);
    values.emplace_back(value);
    values.emplace_back(kj::decodeUriComponent(kj::arrayPtr(value.data(), value.size())).cStr());
  }
}

}  // namespace

std::string maskedUrl(std::string_view url) {
  std::string masked(url);
  std::vector<std::string_view> parts = secretPartsOf(url);
  std::ranges::reverse(parts);
  for (const std::string_view part : parts)
    masked.replace(static_cast<size_t>(part.data() - url.data()), part.size(), kUrlMask);
  return masked;
}

std::string maskUrlSecrets(std::string text, std::string_view url) {
  replaceQuoted(text, url, maskedUrl(url));
  for (const std::string_view part : secretPartsOf(url)) {
    replaceQuoted(text, part, kUrlMask);
    std::vector<std::string> values;
    for (const char separator : {'&', ';'}) addValuesOf(part, separator, values);
    std::ranges::sort(values, [](const auto& a, const auto& b) { return a.size() > b.size(); });
    for (const std::string& value : values) replaceQuoted(text, value, kUrlMask);
  }
  return text;
}

}  // namespace mq
