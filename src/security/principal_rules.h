// PrincipalRules: Kafka's ssl.principal.mapping.rules, which turn the subject of a certificate into a user name.
//
//   RULE:^CN=(.*?),OU=Services$/$1/L,DEFAULT
//
// The first rule whose pattern matches the whole subject applies. Patterns have RE2's syntax, so matching takes linear
// time. A replacement refers to groups as $1 or ${name}, and a backslash makes the next character literal. L and U
// change the case of ASCII letters. DEFAULT gives the subject unchanged.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace mq::security {

// Immutable, so any thread may use it.
class PrincipalRules {
 public:
  static Result<PrincipalRules> parse(std::string_view text);

  // Nullopt: no rule matches, or the name would be empty.
  std::optional<std::string> userOf(std::string_view subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace mq::security
