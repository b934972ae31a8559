#include "security/login/kerberos_rules.h"

#include <re2/re2.h>

#include <charconv>

#include "base/escape.h"

namespace mq::security {
namespace {

constexpr std::string_view kKerberosRulesKey = "sasl.kerberos.principal.to.local.rules";

// The realm, and then one or two components. Empty for any other principal, and for one with an escaped character.
std::vector<std::string> partsOfPrincipal(const std::string& principal) {
  static const RE2 form(R"(([^/@\\]+)(?:/([^/@\\]+))?@([^/@\\]+))", RE2::Latin1);
  std::string first, second, realm;
  if (!RE2::FullMatch(principal, form, &first, &second, &realm)) return {};
  if (second.empty()) return {realm, first};
  return {realm, first, second};
}

// Nullopt: a '$' names no part.
std::optional<std::string> formatPrincipal(std::string_view format, const std::vector<std::string>& parts) {
  std::string text;
  for (size_t at = format.find('$'); at != format.npos; at = format.find('$')) {
    size_t index = parts.size();
    const char* end = std::from_chars(format.data() + at + 1, format.data() + format.size(), index).ptr;
    if (index >= parts.size()) return std::nullopt;
    text.append(format.substr(0, at)).append(parts[index]);
    format.remove_prefix(static_cast<size_t>(end - format.data()));
  }
  return text.append(format);
}

}  // namespace

Result<KerberosRules::Rule> KerberosRules::parseRule(const std::string& text) {
  static const RE2 head(R"(RULE:\[(\d+):([^\]]*)\])", RE2::Latin1), filter(R"(\(([^)]*)\))", RE2::Latin1),
      substitution("s/([^/]*)/([^/]*)/(g?)", RE2::Latin1), ending("/?([LU]?)", RE2::Latin1);
  Rule rule;
  if (text == "DEFAULT") return rule;
  const Failure malformed = failure(
      Error::invalidConfig, "expected DEFAULT or RULE:[N:FORMAT](PATTERN)s/FROM/TO/[g][L|U] between commas, not {}",
      quoteShort(text));
  if (text.contains("&&"))  // RE2 would take it literally
    return failure(Error::invalidConfig, "{} intersects character classes with &&; write one class", quoteShort(text));
  re2::StringPiece left(text);
  if (!RE2::Consume(&left, head, &rule.components.emplace(), &rule.format)) return malformed;
  if (std::string pattern; RE2::Consume(&left, filter, &pattern)) {
    const Result<JavaPattern> compiled = JavaPattern::compile(pattern);
    if (!compiled) return compiled.failure();
    rule.filter = *compiled;
  }
  if (std::string pattern, flag; RE2::Consume(&left, substitution, &pattern, &rule.to, &flag)) {
    const Result<JavaPattern> compiled = JavaPattern::compile(pattern);
    if (!compiled) return compiled.failure();
    rule.from = *compiled;
    rule.isGlobal = !flag.empty();
  }
  if (!RE2::FullMatch(left, ending, &rule.letterCase)) return malformed;
  return rule;
}

Result<KerberosRules> KerberosRules::parse(const std::vector<std::string>& rules) {
  KerberosRules parsed;
  for (const std::string& text : rules) {
    Result<Rule> rule = parseRule(text);
    if (!rule) return failure(Error::invalidConfig, "{}: {}", kKerberosRulesKey, rule.failure().message);
    parsed.rules_.push_back(std::move(*rule));
  }
  if (rules.empty()) parsed.rules_.emplace_back();
  return parsed;
}

Result<std::string> KerberosRules::userOf(const std::string& principal, std::string_view defaultRealm) const {
  const auto refuse = [&](std::string_view why) {
    return failure(Error::saslAuthenticationFailed, "{} gives {} no user name: {}", kKerberosRulesKey,
                   quoteShort(principal), why);
  };
  const std::vector<std::string> parts = partsOfPrincipal(principal);
  if (parts.empty()) return refuse("it is not NAME@REALM or NAME/HOST@REALM");
  for (const Rule& rule : rules_) {
    if (!rule.components && parts[0] == defaultRealm) return parts[1];
    if (rule.components != parts.size() - 1) continue;
    std::optional<std::string> name = formatPrincipal(rule.format, parts);
    if (name && rule.filter && !rule.filter->matches(*name)) continue;
    if (name && rule.from) name = rule.from->replace(*name, rule.to, rule.isGlobal);
    if (!name) return refuse("a $ in its rule refers to nothing");
    if (name->empty() || name->find_first_of("/@") != std::string::npos)
      return refuse(fmt::format("the result {} is empty or contains / or @", quoteShort(*name)));
    return withLetterCase(std::move(*name), rule.letterCase);
  }
  return refuse(fmt::format("no rule matches, and the default realm is {}", quoteShort(defaultRealm)));
}

}  // namespace mq::security
