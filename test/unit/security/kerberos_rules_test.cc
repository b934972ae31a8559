#include "security/login/kerberos_rules.h"

#include <doctest/doctest.h>

#include "config/text.h"

namespace mq::security {
namespace {

// The names of five principals; "!" is a refusal.
std::string kerberosUsers(std::string_view text) {
  const Result<KerberosRules> rules = KerberosRules::parse(config::listItems(text));
  if (!rules) return "invalid";
  std::string names;
  for (const char* principal : {"ann@A.ORG", "Bob.X@B.ORG", "app/h1@A.ORG", "app/Web@B.ORG", "a/b/c@A.ORG"})
    names.append(names.empty() ? "" : " ").append(rules->userOf(principal, "A.ORG").value_or("!"));
  return names;
}

TEST_CASE("kerberos rules: the names are those that Kafka 4.4 gives") {
  const std::pair<std::string, std::string> cases[] = {
      {"DEFAULT", "ann ! app ! !"},
      {"RULE:[1:$1]", "ann Bob.X ! ! !"},
      {"RULE:[2:$2]/U", "! ! H1 WEB !"},
      {"RULE:[1:$1@$0](.*@B[.]ORG)s/@.*//L,DEFAULT", "ann bob.x app ! !"},
      {"RULE:[2:$1@$0](app@.*)s/.*/service/", "! ! service service !"},
      {"RULE:[2:$1@$0](app@.*)s/.*/x/g", "! ! xx xx !"},
      {"RULE:[1:$1@$0],DEFAULT", "! ! app ! !"},
      {"RULE:[1:$1](an)s/a/b/,RULE:[1:$0-$1]L", "a.org-ann b.org-bob.x ! ! !"},
      {"RULE:[1:$1]s/n/m/", "amn Bob.X ! ! !"},
      {"RULE:[1:$1]s/n/m/g/U", "AMM BOB.X ! ! !"},
      {"RULE:[1:$1]s/(.)(.*)/$2$1/", "nna ob.XB ! ! !"},
      {"RULE:[1:$1]s/(?<head>.).*/${head}\\$/", "a$ B$ ! ! !"},
      {"RULE:[1:$1]s/n*/-/g", "-a-- -B-o-b-.-X- ! ! !"},
      {"RULE:[1:$1]s/^./$0$0/g", "aann BBob.X ! ! !"},
      {"RULE:[1:$1]s/(a)/$12/", "a2nn Bob.X ! ! !"},
      {"RULE:[1:$1]s/a/$3/,DEFAULT", "! Bob.X app ! !"},
      {"RULE:[1:$2],DEFAULT", "! ! app ! !"},
      {"RULE:[2:$1%$2](.*%h\\d)s/%/_/,RULE:[3:$1]", "! ! app_h1 ! !"},
      {"RULE:[1:$1]()s/a/b/,DEFAULT", "ann ! app ! !"},
      {"RULE:[1:$1]((a|b).*)", "invalid"},
      {"RULE:[1:$1]s/a/b", "invalid"},
      {"RULE:[:$1]", "invalid"},
      {"default", "invalid"},
  };
  for (const auto& each : cases) CHECK_MESSAGE(kerberosUsers(each.first) == each.second, each.first);
}

TEST_CASE("kerberos rules: an empty name and an escaped separator are refused") {
  CHECK(kerberosUsers("RULE:[1:$1]s/.*//") == "! ! ! ! !");
  CHECK(!KerberosRules::parse({})->userOf("ann\\/x@A.ORG", "A.ORG").has_value());
}

}  // namespace
}  // namespace mq::security
