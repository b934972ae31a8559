// JavaPattern: a regular expression with Java's replacements, for the rules that map principals to user names.
// A replacement refers to groups as $1 or ${name}, and a backslash makes the next character literal.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace re2 {
class RE2;
}

namespace mq::security {

class JavaPattern {
 public:
  static Result<JavaPattern> compile(const std::string& text);  // RE2's syntax

  bool matches(std::string_view whole) const;
  // Nullopt unless the whole text matches. A reference to an unknown group stays as it is.
  std::optional<std::string> replaceWhole(std::string_view text, std::string_view replacement) const;
  // Replaces the first match, or all. Nullopt for a reference to an unknown group.
  std::optional<std::string> replace(std::string_view text, std::string_view replacement, bool isGlobal) const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
};

// The flag at the end of a rule: L and U change the case of ASCII letters.
std::string withLetterCase(std::string name, std::string_view flag);

}  // namespace mq::security
