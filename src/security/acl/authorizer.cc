#include "security/acl/authorizer.h"

#include <array>
#include <bit>

#include "base/escape.h"
#include "base/wording.h"

namespace mq::security {
namespace {

// Clients choose the names, so the cache is bounded: about 2 MB with usual names, and 9 MB at most.
constexpr size_t kCachedDecisionsMax = 16384;
constexpr size_t kCachedKeyBytesMax = 480;
constexpr size_t kHintNameBytesMax = 249;

Error denialOf(ResourceType type) {
  switch (type) {
    case ResourceType::topic: return Error::topicAuthorizationFailed;
    case ResourceType::group: return Error::groupAuthorizationFailed;
    case ResourceType::transactionalId: return Error::transactionalIdAuthorizationFailed;
    default: return Error::clusterAuthorizationFailed;
  }
}

}  // namespace

void Authorizer::setAcls(const std::shared_ptr<const metadata::Acls>& acls) {
  if (acls == acls_) return;
  acls_ = acls;
  ++version_;
  cache_.clear();
}

Operations Authorizer::authorizedOperations(const Principal& principal, const Resource& resource) {
  const Operations meaningful = operationsOf(resource.type);
  return policy_.isOn ? cachedOperations(principal, resource) & meaningful : meaningful;
}

bool Authorizer::mayWriteSomeTopic(const Principal& principal) {
  return allows(principal, {Operation::write, {ResourceType::any, {}}});
}

// The resource type `any` stands for "some topic".
Operations Authorizer::cachedOperations(const Principal& principal, const Resource& resource) {
  auto compute = [&] {
    if (resource.type != ResourceType::any) return allowedOperations(policy_, *acls_, principal, resource);
    return security::mayWriteSomeTopic(policy_, *acls_, principal) ? bitOf(Operation::write) : 0;
  };
  if (principal.name.size() + principal.alias.size() + principal.host.size() + resource.name.size() >
      kCachedKeyBytesMax)
    return compute();

  // The lengths keep the parts apart, whatever bytes the names contain.
  const std::array<uint16_t, 4> header = {
      static_cast<uint16_t>(resource.type), static_cast<uint16_t>(principal.name.size()),
      static_cast<uint16_t>(principal.alias.size()), static_cast<uint16_t>(principal.host.size())};
  const auto bytes = std::bit_cast<std::array<char, sizeof header>>(header);
  key_.assign(bytes.data(), bytes.size()).append(principal.name).append(principal.alias);
  key_.append(principal.host).append(resource.name);
  if (const auto found = cache_.find(key_); found != cache_.end()) return found->second;
  if (cache_.size() == kCachedDecisionsMax) cache_.clear();
  return cache_.emplace(key_, compute()).first->second;
}

bool Authorizer::authorizeUnnamed(const Principal& principal, const Access& access) {
  if (allows(principal, {Operation::describe, access.resource})) return authorize(principal, access).has_value();
  if (allows(principal, access)) return true;
  audit_.deniedInLogOnly(principal, metadata::nameOf(access.operation), access.resource.toString(),
                         decide(policy_, *acls_, principal, access).toString());
  return false;
}

// Only the audit line names the deciding ACL, because the client may not have the right to see ACLs.
Failure Authorizer::refuse(const Principal& principal, const Access& access) {
  const Decision decision = decide(policy_, *acls_, principal, access);
  const Resource& resource = access.resource;
  const std::string_view operation = metadata::nameOf(access.operation);
  audit_.denied(principal, operation, resource.toString(), decision.toString());
  // A request can name a million resources in two bytes each, and an explanation has about 200.
  if (audit_.isFloodedWithDenials()) return denialOf(resource.type);

  const std::string target = resource.type == ResourceType::cluster
                                 ? "the cluster"
                                 : fmt::format("{} {}", metadata::nameOf(resource.type), quoteShort(resource.name));
  Failure refusal = failure(denialOf(resource.type), "{} lacks the permission {} on {}: {}.",
                            escapeText(principal.name.substr(0, kHintNameBytesMax)), operation, target,
                            decision.rule ? "an ACL denies it" : "no ACL allows it");
  const bool isByAlias = decision.rule && decision.rule->principal == principal.alias;
  const std::string& name = isByAlias ? principal.alias : principal.name;
  if (name.size() <= kHintNameBytesMax && resource.name.size() <= kHintNameBytesMax) {
    refusal.message +=
        escapeText(fmt::format(" An administrator can run: mq acl check --as {} --host {} --op {} {}", shellWord(name),
                               shellWord(principal.host), operation, flagsOf(resource)));
  }
  return refusal;
}

}  // namespace mq::security
