// Authorizer: the access checks of one shard, by the rules of access.h and the ACLs of the shard's present image.
//
// It caches the allowed operations of each principal and resource until the ACLs change. A repeated check is one hash
// look-up, however many ACLs there are.
#pragma once
#include <memory>
#include <string>
#include <unordered_map>

#include "base/error.h"
#include "security/access.h"
#include "security/audit.h"

namespace mq::security {

class Authorizer {
 public:
  Authorizer(AccessPolicy policy, AuditTrail& audit) : policy_(std::move(policy)), audit_(audit) {}

  void setAcls(const std::shared_ptr<const metadata::Acls>& acls);
  uint64_t version() const { return version_; }  // changes when the ACLs do
  const AccessPolicy& policy() const { return policy_; }

  // The check of something that a client asked for. A denial goes to the audit trail. Its Failure has Kafka's error
  // code for the resource type, and a message for the client.
  Result<void> authorize(const Principal& principal, const Access& access) {
    if (allows(principal, access)) return {};
    return refuse(principal, access);
  }
  // The same decision without an audit line: for filtering a list, and for the first of two alternatives.
  bool allows(const Principal& principal, const Access& access) {
    return !policy_.isOn || (cachedOperations(principal, access.resource) & bitOf(access.operation)) != 0;
  }
  // For a topic whose name the client has not sent. If the client may not describe it, only the audit line names it.
  bool authorizeUnnamed(const Principal& principal, const Access& access);
  // As Kafka's responses list them.
  Operations authorizedOperations(const Principal& principal, const Resource& resource);
  bool mayWriteSomeTopic(const Principal& principal);

 private:
  Operations cachedOperations(const Principal& principal, const Resource& resource);
  Failure refuse(const Principal& principal, const Access& access);

  const AccessPolicy policy_;
  AuditTrail& audit_;
  std::shared_ptr<const metadata::Acls> acls_ = std::make_shared<const metadata::Acls>();
  uint64_t version_ = 0;
  std::unordered_map<std::string, Operations> cache_;  // never iterated
  std::string key_;                                    // a member, so that a look-up allocates nothing
};

}  // namespace mq::security
