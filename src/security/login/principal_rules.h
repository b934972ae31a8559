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
#include "runtime/tls_context.h"

namespace mq::security {

// Immutable, so any thread may use it.
class PrincipalRules {
 public:
  static Result<PrincipalRules> parse(std::string_view text);

  // Nullopt: no rule matches, or the name would be empty.
  std::optional<std::string> userOf(std::string_view subject) const;
  // The first rule that matches either spelling gives the name, and the other spelling's rule gives the alias. But
  // Java's spelling gets none from a later pattern: that would pass a rule that was written in OpenSSL's spelling to
  // confine it.
  std::optional<TlsName> namesOf(const TlsName& subject) const;
  bool hasDefault() const;

 private:
  struct Rule;
  std::pair<size_t, std::string> firstMatch(std::string_view subject) const;  // the rule's index, and the name

  std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace mq::security
