// What `mq acl`, the API and `mq explain` share about ACLs: the bundles, the checks of new ACLs, and the commands that
// would allow an access.
#pragma once
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"
#include "security/access.h"

namespace mq::security {

// "app" is short for "User:app".
std::string withPrincipalType(std::string_view name);

// What to grant, deny or check on each resource. The two bundles are those of kafka-acls.
struct OperationChoice {
  std::vector<Operation> named = {};
  bool isProducer = false;
  bool isConsumer = false;
};
// Sorted, and empty if only a bundle is chosen and it has nothing for this type. Fails if a named operation has no
// meaning for the type.
Result<std::vector<Operation>> chosenOperations(const OperationChoice& choice, ResourceType type);

// Refuses what checkAcl() refuses, and what a broker would store but never match.
Result<void> checkAclHasEffect(const metadata::Acl& acl);
// What is valid in these ACLs, but probably not what their author means.
std::set<std::string> aclWarnings(std::span<const metadata::Acl> acls);

// As decide(), but Create and Delete on the cluster permit the same on every topic, even against a Deny on the topic.
Decision decideWithAlternatives(const AccessPolicy& policy, const metadata::Acls& acls, const Principal& principal,
                                const Access& access);

// The commands after which decide() allows the access, without the word "mq". They remove each Deny, and add an Allow
// if there is none. Empty if that would allow more than this access: a name is the wildcard, or a Deny also holds back
// other access. Also empty if a Deny may be the fence of a promotion.
std::vector<std::string> commandsThatAllow(const AccessPolicy& policy, metadata::Acls acls, const Principal& principal,
                                           const Access& access);

}  // namespace mq::security
