#include "security/access.h"

#include <doctest/doctest.h>

#include "base/random.h"
#include "security/acl/host_range.h"

namespace mq::security {
namespace {

using metadata::Acl;
using metadata::AclPattern;
using metadata::AclPermission;

metadata::Acls aclsOf(const std::vector<Acl>& list) {
  metadata::Acls acls;
  for (const Acl& acl : list) acls.set(acl, {});
  return acls;
}

Acl prefixRule(AclPermission permission, std::string prefix, Operation operation) {
  return {ResourceType::topic, AclPattern::prefixed, std::move(prefix), "User:bob", "*", operation, permission};
}

Principal bob() { return {"User:bob", "10.0.0.7"}; }

// Kafka's rules, by a scan of all ACLs.
bool isAllowedByScan(const std::vector<Acl>& acls, const Principal& who, const Access& access, bool allowEveryone) {
  bool isCovered = false;
  bool isAllowed = false;
  for (const Acl& acl : acls) {
    if (acl.resource != access.resource.type || !acl.coversName(access.resource.name)) continue;
    isCovered = true;
    if ((acl.principal != who.name && acl.principal != "User:*") || (acl.host != "*" && acl.host != who.host)) continue;
    const bool isNamed = acl.operation == Operation::all || acl.operation == access.operation;
    if (acl.permission == AclPermission::deny && isNamed) return false;
    if (acl.permission == AclPermission::allow && (isNamed || access.operation == Operation::describe))
      isAllowed = true;
  }
  return isAllowed || (allowEveryone && !isCovered);
}

}  // namespace

TEST_CASE("A Deny on a short prefix holds although a longer, unrelated prefix sorts in between (KAFKA-14265)") {
  const Acl deny = prefixRule(AclPermission::deny, "f", Operation::read);
  const auto acls = aclsOf({deny, prefixRule(AclPermission::allow, "fooa", Operation::read),
                            prefixRule(AclPermission::allow, "foobar", Operation::read)});
  const Decision decision = decide({.isOn = true}, acls, bob(), onTopic(Operation::read, "foobar"));
  CHECK_FALSE(decision.isAllowed());
  CHECK(decision.rule == deny);
}

TEST_CASE("The indexed decision equals a scan of all ACLs") {
  Prng random(1);
  auto pick = [&]<class T>(std::initializer_list<T> values) { return values.begin()[random.below(values.size())]; };
  auto name = [&](uint64_t lengthMax) {
    std::string text(1 + random.below(lengthMax), ' ');
    for (char& c : text) c = pick({'a', 'b', 'b', '\xff', '*'});
    return text;
  };
  size_t allowed = 0;
  constexpr size_t kRounds = 200;
  constexpr size_t kChecks = 30;
  for (size_t round = 0; round < kRounds; ++round) {
    std::vector<Acl> list(random.below(round % 10 == 0 ? 400 : 40));
    for (Acl& acl : list) {
      acl = {pick({ResourceType::topic, ResourceType::group}),
             pick({AclPattern::literal, AclPattern::prefixed}),
             name(3),
             pick({"User:bob", "User:bo", "User:bobby", "User:*"}),
             pick({"*", "*", "10.0.0.7", "10.0.0.70"}),
             pick({Operation::all, Operation::read, Operation::write, Operation::describe}),
             random.chance(1, 5) ? AclPermission::deny : AclPermission::allow};
    }
    const metadata::Acls acls = aclsOf(list);
    const AccessPolicy policy{.isOn = true, .allowEveryoneIfNoAcl = random.chance(1, 2)};
    for (size_t check = 0; check < kChecks; ++check) {
      const std::string topic = name(5);
      const Access access = onTopic(pick({Operation::read, Operation::write, Operation::describe}), topic);
      const bool expected = isAllowedByScan(list, bob(), access, policy.allowEveryoneIfNoAcl);
      REQUIRE(decide(policy, acls, bob(), access).isAllowed() == expected);
      REQUIRE(((allowedOperations(policy, acls, bob(), access.resource) & bitOf(access.operation)) != 0) == expected);
      allowed += expected ? 1 : 0;
    }
  }
  CHECK(allowed > kRounds * kChecks / 5);
  CHECK(allowed < kRounds * kChecks * 4 / 5);
}

TEST_CASE("A super user is matched by its whole name, and ignores a Deny") {
  const AccessPolicy policy{.isOn = true, .superUsers = {"User:CN=ops,O=a b"}};
  const auto acls =
      aclsOf({{ResourceType::topic, AclPattern::literal, "*", "User:*", "*", Operation::all, AclPermission::deny}});
  CHECK(decide(policy, acls, {"User:CN=ops,O=a b", ""}, onTopic(Operation::write, "t")).isAllowed());
  CHECK_FALSE(decide(policy, acls, {"User:CN=ops", ""}, onTopic(Operation::write, "t")).isAllowed());
}

TEST_CASE("An idempotent producer needs a topic that no Deny takes from it") {
  const Acl allow = prefixRule(AclPermission::allow, "ab", Operation::write);
  Acl denyOne = prefixRule(AclPermission::deny, "ab", Operation::write);
  denyOne.pattern = AclPattern::literal;
  CHECK_FALSE(mayWriteSomeTopic({.isOn = true}, {}, bob()));
  CHECK(mayWriteSomeTopic({.isOn = true, .allowEveryoneIfNoAcl = true}, {}, bob()));
  CHECK(mayWriteSomeTopic({.isOn = true}, aclsOf({allow, denyOne}), bob()));
  CHECK_FALSE(
      mayWriteSomeTopic({.isOn = true}, aclsOf({allow, prefixRule(AclPermission::deny, "a", Operation::all)}), bob()));
}

TEST_CASE("The host of an ACL is an address or a range") {
  CHECK(hostMatches("10.0.0.0/29", "10.0.0.7"));
  CHECK_FALSE(hostMatches("10.0.0.0/29", "10.0.0.8"));
  CHECK(hostMatches("0.0.0.0/0", "192.0.2.1"));
  CHECK_FALSE(hostMatches("0.0.0.0/0", "::1"));
  CHECK(hostMatches("0:0:0:0:0:0:0:1", "::1"));
  CHECK(hostMatches("fe80::/10", "fe80::1%eth0"));
  CHECK_FALSE(hostMatches("localhost", "127.0.0.1"));
  for (const char* text : {"", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/8x", "::/129", "/8"})
    CHECK_FALSE(isAddressOrRange(text));
}

}  // namespace mq::security
