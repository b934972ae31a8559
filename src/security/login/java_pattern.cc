#include "security/login/java_pattern.h"

#include <re2/re2.h>

#include <algorithm>
#include <vector>

#include "base/escape.h"

namespace mq::security {
namespace {

using MatchGroups = std::vector<re2::StringPiece>;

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

// Takes the group reference that follows a '$'. As in Java, it has as many digits as name an existing group.
std::optional<size_t> takeGroup(const RE2& pattern, std::string_view& text) {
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

// Empty: there is no match.
MatchGroups findMatch(const RE2& pattern, std::string_view text, size_t from, RE2::Anchor anchor) {
  const int count = pattern.NumberOfCapturingGroups() + 1;
  MatchGroups groups(static_cast<size_t>(count));
  if (!pattern.Match({text.data(), text.size()}, from, text.size(), anchor, groups.data(), count)) groups.clear();
  return groups;
}

// False if it took a '$' or a backslash literally that Java would refuse.
bool appendReplacement(const RE2& pattern, const MatchGroups& groups, std::string_view left, std::string& into) {
  bool isValid = true;
  while (!left.empty()) {
    const char next = left.front();
    left.remove_prefix(1);
    if (const std::optional<size_t> group = next == '$' ? takeGroup(pattern, left) : std::nullopt) {
      into.append(groups[*group].begin(), groups[*group].end());
    } else if (next == '\\' && !left.empty()) {
      into += left.front();
      left.remove_prefix(1);
    } else {
      isValid &= next != '$' && next != '\\';
      into += next;
    }
  }
  return isValid;
}

}  // namespace

Result<JavaPattern> JavaPattern::compile(const std::string& text) {
  JavaPattern made;
  made.pattern_ = std::make_shared<RE2>(withRe2Groups(text), quietPattern());
  if (made.pattern_->ok()) return made;
  return failure(Error::invalidConfig, "the pattern {} is not valid: {}", quoteShort(text),
                 quoteShort(made.pattern_->error()));
}

bool JavaPattern::matches(std::string_view whole) const {
  return !findMatch(*pattern_, whole, 0, RE2::ANCHOR_BOTH).empty();
}

std::optional<std::string> JavaPattern::replaceWhole(std::string_view text, std::string_view replacement) const {
  const MatchGroups groups = findMatch(*pattern_, text, 0, RE2::ANCHOR_BOTH);
  if (groups.empty()) return std::nullopt;
  std::string replaced;
  appendReplacement(*pattern_, groups, replacement, replaced);
  return replaced;
}

// Unlike RE2's own replacement, Java's takes an empty match right after another match.
std::optional<std::string> JavaPattern::replace(std::string_view text, std::string_view replacement,
                                                bool isGlobal) const {
  std::string replaced;
  size_t copied = 0;
  for (size_t from = 0; from <= text.size();) {
    const MatchGroups groups = findMatch(*pattern_, text, from, RE2::UNANCHORED);
    if (groups.empty()) break;
    const auto start = static_cast<size_t>(groups[0].data() - text.data());
    replaced += text.substr(copied, start - copied);
    if (!appendReplacement(*pattern_, groups, replacement, replaced)) return std::nullopt;
    from = copied = start + groups[0].size();
    if (!isGlobal) break;
    if (groups[0].empty()) from += from < text.size() ? std::max<size_t>(utf8CharacterLength(text.substr(from)), 1) : 1;
  }
  return replaced.append(text.substr(copied));
}

std::string withLetterCase(std::string name, std::string_view flag) {
  for (char& c : name) {
    if (flag == "L" && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if (flag == "U" && c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

}  // namespace mq::security
