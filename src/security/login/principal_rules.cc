#include "security/login/principal_rules.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"

namespace mq::security {
namespace {

RE2::Options quietPattern() {
  RE2::Options options;
  options.set_log_errors(false);
  return options;
}

// Java writes a named group as (?<name>...), and RE2 as (?P<name>...).
std::string withRe2Groups(std::string pattern) {
  static const RE2 group(R"((\(\?)(<[A-Za-z][A-Za-z0-9]*>))", RE2::Latin1);
  if (!RE2(pattern, quietPattern()).ok()) RE2::GlobalReplace(&pattern, group, R"(\1P\2)");
  return pattern;
}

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
  enum class Case : uint8_t { keep, lower, upper };

  Rule(const std::string& patternText, std::string replacementText, Case newCase)
      : pattern(withRe2Groups(patternText), quietPattern()),
        replacement(std::move(replacementText)),
        letterCase(newCase) {}

  // Takes the group reference that follows a '$'. As in Java, it has as many digits as name an existing group.
  std::optional<size_t> takeGroup(std::string_view& text) const {
    if (const size_t end = text.find('}'); text.starts_with('{') && end != std::string_view::npos) {
      const auto named = pattern.NamedCapturingGroups().find(std::string(text.substr(1, end - 1)));
      if (named == pattern.NamedCapturingGroups().end()) return std::nullopt;
      text.remove_prefix(end + 1);
      return named->second;
    }
    std::optional<size_t> group;
    while (!text.empty() && text.front() >= '0' && text.front() <= '9') {
      const size_t longer = group.value_or(0) * 10 + static_cast<size_t>(text.front() - '0');
      if (longer > static_cast<size_t>(pattern.NumberOfCapturingGroups())) break;
      group = longer;
      text.remove_prefix(1);
    }
    return group;
  }

  std::optional<std::string> apply(std::string_view subject) const {
    std::vector<re2::StringPiece> groups(static_cast<size_t>(pattern.NumberOfCapturingGroups()) + 1);
    if (!pattern.Match({subject.data(), subject.size()}, 0, subject.size(), RE2::ANCHOR_BOTH, groups.data(),
                       static_cast<int>(groups.size())))
      return std::nullopt;
    std::string name;
    for (std::string_view left = replacement; !left.empty();) {
      const char next = left.front();
      left.remove_prefix(1);
      if (const std::optional<size_t> group = next == '$' ? takeGroup(left) : std::nullopt) {
        name.append(groups[*group].begin(), groups[*group].end());
      } else if (next == '\\' && !left.empty()) {
        name += left.front();
        left.remove_prefix(1);
      } else {
        name += next;
      }
    }
    for (char& c : name) {
      if (letterCase == Case::lower && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
      if (letterCase == Case::upper && c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    }
    return name;
  }

  RE2 pattern;
  std::string replacement;
  Case letterCase;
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
      const Rule::Case letterCase = takeRulePrefix(text, "L")   ? Rule::Case::lower
                                    : takeRulePrefix(text, "U") ? Rule::Case::upper
                                                                : Rule::Case::keep;
      const auto& rule =
          parsed.rules_.emplace_back(std::make_shared<Rule>(*pattern, std::move(*replacement), letterCase));
      if (!rule->pattern.ok()) {
        return failure(Error::invalidConfig, "ssl.principal.mapping.rules: the pattern {} is not valid: {}",
                       quoteShort(*pattern), quoteShort(rule->pattern.error()));
      }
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
