#include "cli/secrets.h"

#include <re2/re2.h>

#include "base/url_secrets.h"

namespace mq::cli {
namespace {
constexpr const char* kNames =
    R"((?i:passw|passphrase|secret|token|credential|jaas|authorization|oauthbearer.config|(?:ssl|api|access|private|keystore)[._-]?key))";

std::string withMaskedUrls(const std::string& text) {
  static const RE2 next(R"re((?s)(.*?)(://(?:[^\s/]*@)?(?:\\\S|[^\s"])*))re", RE2::Latin1);
  std::string masked, before, url;
  re2::StringPiece left(text);
  while (RE2::Consume(&left, next, &before, &url)) masked += before + maskedUrl(url);
  return masked.append(left.data(), left.size());
}
}  // namespace

// Latin-1 throughout: a byte that is no UTF-8 must not end a match.
bool isSecretName(std::string_view name) {
  static const RE2 names(kNames, RE2::Latin1);
  return RE2::PartialMatch(std::string(name), names);
}

std::string scrubbed(std::string text) {
  static const RE2 patterns[] = {
      {R"((?s)()-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|$)())", RE2::Latin1},
      {std::string("(") + kNames + R"([\w.-]*\\?["']?[ \t]*[=:][ \t]*)(?:(?s:""".*?"""|'''.*?''')|(?:\\\r?\n|.)+)())",
       RE2::Latin1}};
  for (const RE2& pattern : patterns) RE2::GlobalReplace(&text, pattern, "\\1" + std::string(kHidden) + "\\2");
  return withMaskedUrls(text);
}

}  // namespace mq::cli
