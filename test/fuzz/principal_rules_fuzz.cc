// ssl.principal.mapping.rules. The input is the rules, a newline, and the subject of a certificate.
// It is also tried as a Kerberos rule and a principal.
#include "base/check.h"
#include "fuzz.h"
#include "security/login/kerberos_rules.h"
#include "security/login/principal_rules.h"

namespace mq::fuzz {

void fuzzOne(Bytes input) {
  const std::string_view text = asText(input);
  const size_t newline = std::min(text.find('\n'), text.size());
  const std::string rules(text.substr(0, newline));
  const std::string_view subject = text.substr(std::min(newline + 1, text.size()));
  if (const auto kerberos = security::KerberosRules::parse({rules})) {
    const Result<std::string> name = kerberos->userOf(std::string(subject), "A");
    MQ_CHECK(!name || (!name->empty() && name->find_first_of("/@") == std::string::npos));
  }
  const Result<security::PrincipalRules> parsed = security::PrincipalRules::parse(rules);
  if (!parsed) {
    MQ_CHECK(parsed.failure().message.starts_with("ssl.principal.mapping.rules: "));
    return;
  }
  const std::optional<std::string> user = parsed->userOf(subject);
  MQ_CHECK(!user || !user->empty());
  // The first matching rule decides, so a rule at the end changes no name.
  const Result<security::PrincipalRules> longer = security::PrincipalRules::parse(rules + ",DEFAULT");
  MQ_CHECK(longer.has_value());
  MQ_CHECK(!user || longer->userOf(subject) == user);
}

std::vector<Buffer> fuzzSeeds() {
  std::vector<Buffer> seeds;
  for (const std::string_view text : {
           "RULE:[2:$1-$2@$0](.*@B)s/(.)@.*|x*/$1/gL\nAnn/host@B",
           "DEFAULT\nCN=a,OU=b",
           "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, DEFAULT\nCN=Duke,OU=ServiceUsers,O=Org",
           "RULE:CN=(.*),O=(.*)/$2\\/$1@$12\\$/U,RULE:x//\nCN=a\\,b,O=c",
           "RULE:(?P<name>[a-z]+)\\/(x)?/${name}$2${other}$/\nabc/",
       })
    seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
