// KerberosRules: Kafka's sasl.kerberos.principal.to.local.rules, which turn a principal into a user name.
//
//   RULE:[2:$1@$0](.*@EXAMPLE.ORG)s/@.*//L,DEFAULT
//
// This rule takes principals of two components, and writes the first one and the realm. If the pattern matches that
// text, the substitution gives the name. DEFAULT gives the first component of a principal in the default realm.
#pragma once
#include <vector>

#include "security/login/java_pattern.h"

namespace mq::security {

class KerberosRules {
 public:
  static Result<KerberosRules> parse(const std::vector<std::string>& rules);  // none: DEFAULT

  Result<std::string> userOf(const std::string& principal, std::string_view defaultRealm) const;

 private:
  struct Rule {
    std::optional<size_t> components;  // nullopt: DEFAULT
    std::string format;
    std::optional<JavaPattern> filter, from;
    std::string to, letterCase;
    bool isGlobal = false;
  };
  static Result<Rule> parseRule(const std::string& text);

  std::vector<Rule> rules_;
};

}  // namespace mq::security
