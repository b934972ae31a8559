// Access: one operation on one resource. decide() applies Kafka's rules to it, as a pure function of the ACLs:
//
//   1. A super user may do everything.
//   2. A matching Deny refuses.
//   3. A matching Allow permits. Read, Write, Delete and Alter imply Describe; AlterConfigs implies DescribeConfigs.
//   4. Otherwise access is denied, unless no ACL covers the resource and allow.everyone.if.no.acl.found is true.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/security_state.h"
#include "security/principal.h"

namespace mq::config {
struct SecuritySettings;
}

namespace mq::security {

using Operation = metadata::AclOperation;
using ResourceType = metadata::AclResource;

struct Resource {
  ResourceType type;
  std::string_view name;

  static Resource topic(std::string_view name) { return {ResourceType::topic, name}; }
  static Resource group(std::string_view id) { return {ResourceType::group, id}; }
  static Resource transaction(std::string_view id) { return {ResourceType::transactionalId, id}; }
  static Resource cluster() { return {ResourceType::cluster, metadata::kClusterResourceName}; }
  std::string toString() const;  // "Topic:orders"
};

struct Access {
  Operation operation;
  Resource resource;
};
inline Access onTopic(Operation operation, std::string_view name) { return {operation, Resource::topic(name)}; }
inline Access onGroup(Operation operation, std::string_view id) { return {operation, Resource::group(id)}; }
inline Access onTransaction(Operation operation, std::string_view id) { return {operation, Resource::transaction(id)}; }
inline Access onCluster(Operation operation) { return {operation, Resource::cluster()}; }

// A set of operations, with the bits of Kafka's "authorized operations".
using Operations = int32_t;
constexpr Operations bitOf(Operation operation) { return Operations{1} << static_cast<int>(operation); }
Operations operationsOf(ResourceType type);  // those that have a meaning for the type
// What an ACL allows or denies. Only an Allow implies further operations.
Operations operationsGovernedBy(const metadata::Acl& acl);

struct AccessPolicy {
  bool isOn = false;  // false: everything is allowed
  std::vector<std::string> superUsers = {};
  bool allowEveryoneIfNoAcl = false;

  static AccessPolicy of(const config::SecuritySettings& settings);
};

struct Decision {
  enum class Reason : uint8_t { noAuthorizer, superUser, allowRule, noAclOnResource, denyRule, noAllowRule };
  Reason reason;
  std::optional<metadata::Acl> rule = {};  // with allowRule and denyRule

  bool isAllowed() const { return reason != Reason::denyRule && reason != Reason::noAllowRule; }
  std::string toString() const;  // "no ACL allows it"
};

Decision decide(const AccessPolicy& policy, const metadata::Acls& acls, const Principal& principal,
                const Access& access);
// The operations that decide() allows on the resource, found in one pass.
Operations allowedOperations(const AccessPolicy& policy, const metadata::Acls& acls, const Principal& principal,
                             const Resource& resource);
// Whether there is any topic name that the principal may write to.
bool mayWriteSomeTopic(const AccessPolicy& policy, const metadata::Acls& acls, const Principal& principal);

// The flags that name a resource in `mq acl`, quoted for a shell: "--topic orders".
std::string flagsOf(const Resource& resource);

}  // namespace mq::security
