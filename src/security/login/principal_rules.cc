#include "security/login/principal_rules.h"

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"
#include "security/login/java_pattern.h"

namespace mq::security {
namespace {

bool takeRulePrefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// The text before the next slash that no backslash escapes.
std::optional<std::string> takeUpToSlash(std::string_view& text) {
  for (size_t at = 0; at < text.size(); at += text[at] == '\\' ? 2 : 1) {
    if (text[at] != '/') continue;
    std::string part(text.substr(0, at));
    text.remove_prefix(at + 1);
    return part;
  }
  return std::nullopt;
}

}  // namespace

struct PrincipalRules::Rule {
  std::optional<std::string> apply(std::string_view subject) const {
    const std::optional<std::string> name = pattern.replaceWhole(subject, replacement);
    return name ? std::optional(withLetterCase(*name, letterCase)) : std::nullopt;
  }

  JavaPattern pattern;
  std::string replacement;
  std::string_view letterCase;
};

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  PrincipalRules parsed;
  while (!(text = trimBlanks(text)).empty()) {
    if (takeRulePrefix(text, ",")) continue;
    const Failure malformed = failure(
        Error::invalidConfig, "ssl.principal.mapping.rules: expected DEFAULT or RULE:PATTERN/REPLACEMENT/[L|U] at {}",
        quoteShort(text));
    if (takeRulePrefix(text, "DEFAULT")) {
      parsed.rules_.emplace_back();
    } else {
      if (!takeRulePrefix(text, "RULE:")) return malformed;
      const std::optional<std::string> pattern = takeUpToSlash(text);
      std::optional<std::string> replacement = takeUpToSlash(text);
      if (!pattern || !replacement) return malformed;
      const char* letterCase = takeRulePrefix(text, "L") ? "L" : takeRulePrefix(text, "U") ? "U" : "";
      const Result<JavaPattern> compiled = JavaPattern::compile(*pattern);
      if (!compiled)
        return failure(Error::invalidConfig, "ssl.principal.mapping.rules: {}", compiled.failure().message);
      parsed.rules_.push_back(std::make_shared<Rule>(Rule{*compiled, std::move(*replacement), letterCase}));
    }
    text = trimBlanks(text);
    if (!text.empty() && !text.starts_with(',')) return malformed;
  }
  if (parsed.rules_.empty()) parsed.rules_.emplace_back();
  return parsed;
}

std::pair<size_t, std::string> PrincipalRules::firstMatch(std::string_view subject) const {
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (auto name = rules_[i] != nullptr ? rules_[i]->apply(subject) : std::string(subject))
      return {i, std::move(*name)};
  }
  return {rules_.size(), ""};
}

std::optional<std::string> PrincipalRules::userOf(std::string_view subject) const {
  std::optional<TlsName> names = namesOf({std::string(subject)});
  return names ? std::optional(std::move(names->name)) : std::nullopt;
}

std::optional<TlsName> PrincipalRules::namesOf(const TlsName& subject) const {
  auto first = firstMatch(subject.name), other = subject.alias.empty() ? first : firstMatch(subject.alias);
  const bool isJavaFirst = other.first < first.first;
  if (isJavaFirst) std::swap(first, other);
  const auto& [rule, name] = first;
  const auto& [otherRule, alias] = other;
  if (name.empty()) return std::nullopt;
  const bool keepsAlias =
      !alias.empty() && alias != name && (isJavaFirst || otherRule == rule || rules_[otherRule] == nullptr);
  return TlsName{name, keepsAlias ? alias : ""};
}

bool PrincipalRules::hasDefault() const {
  return std::ranges::any_of(rules_, [](const auto& rule) { return rule == nullptr; });
}

}  // namespace mq::security
