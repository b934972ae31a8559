#include "security/login/principal_rules.h"

#include <doctest/doctest.h>

namespace mq::security {
namespace {

std::string mappedUser(std::string_view rules, std::string_view subject) {
  return PrincipalRules::parse(rules).value().userOf(subject).value_or("(refused)");
}

TEST_CASE("principal rules: the first rule that matches the whole subject gives the name") {
  constexpr std::string_view kRules =
      "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L,\n RULE:^CN=(.*?),OU=(.*?),O=(.*?)$/$1@$2/U , RULE:CN=admin/root/";
  CHECK(mappedUser(kRules, "CN=Duke,OU=ServiceUsers,O=Org") == "duke");
  CHECK(mappedUser(kRules, "CN=Duke,OU=sme,O=Org") == "DUKE@SME");
  CHECK(mappedUser(kRules, "CN=admin") == "root");
  CHECK(mappedUser(kRules, "CN=administrator") == "(refused)");
  CHECK(mappedUser(kRules, "OU=x,CN=admin") == "(refused)");
  CHECK(mappedUser("", "CN=a,O=b") == "CN=a,O=b");
  CHECK(mappedUser("DEFAULT,RULE:.*/x/", "CN=a") == "CN=a");
}

TEST_CASE("principal rules: an empty name refuses the certificate and does not make it anonymous") {
  CHECK(mappedUser("DEFAULT", "") == "(refused)");
  CHECK(mappedUser("RULE:CN=(a)?.*/$1/,DEFAULT", "CN=b") == "(refused)");
}

TEST_CASE("principal rules: commas, slashes and references in a rule") {
  CHECK(mappedUser(R"(RULE:CN=(\w{1,3}),O=a\/b/$1\/\$1/)", "CN=x,O=a/b") == "x/$1");
  CHECK(mappedUser("RULE:CN=(?P<name>.*)/${name}-$10-$2/", "CN=x") == "x-x0-$2");
  CHECK(mappedUser("RULE:CN=(.*)/$1/", R"(CN=$1\,)") == R"($1\,)");
}

TEST_CASE("principal rules: a rule holds in either spelling of a subject, and OpenSSL's keeps its name") {
  auto names = [](std::string_view rules) {
    const auto user = PrincipalRules::parse(rules).value().namesOf({"CN=a,street=x", "CN=a,STREET=x"});
    return user ? user->name + " " + user->alias : "(refused)";
  };
  CHECK(names("DEFAULT") == "CN=a,street=x CN=a,STREET=x");
  CHECK(names("RULE:CN=(?<name>[^,]*).*/${name}/") == "a ");
  CHECK(names("RULE:CN=(.*),STREET=x/$1/") == "a ");
  CHECK(names("RULE:CN=(.*),STREET=x/$1/,DEFAULT") == "a CN=a,street=x");
  CHECK(names("RULE:.*,STREET=x/guest/,RULE:CN=([^,]*).*/$1/") == "guest a");
  CHECK(names("RULE:.*,street=x/guest/,RULE:CN=([^,]*).*/$1/") == "guest ");
  CHECK(names("RULE:.*,STREET=x//,DEFAULT") == "(refused)");
}

TEST_CASE("principal rules: a malformed rule is an error, and is not skipped") {
  for (const char* rules : {"RULE:a/b", "RULE:a", "rule:a/b/", "RULE:a/b/X", "DEFAULTS", "RULE:(/x/", R"(RULE:a/b\/)",
                            "DEFAULT DEFAULT", "RULE:(?=a)/x/"}) {
    CAPTURE(rules);
    CHECK_FALSE(PrincipalRules::parse(rules).has_value());
  }
}

}  // namespace
}  // namespace mq::security
