#include "api/body_access.h"

#include "admin/context.h"

namespace mq::api {

Result<void> authorizeHead(const RequestHead& head, Operation operation, ResourceType type) {
  if (type == ResourceType::cluster) return head.context.authorize(head.principal, security::onCluster(operation));
  const char* argument = type == ResourceType::topic ? "topic" : type == ResourceType::group ? "group" : "transaction";
  const auto& name = head.arguments.at(argument).get_ref<const std::string&>();
  return head.context.authorize(head.principal, {operation, {type, name}});
}

Result<void> needsTopicCreation(const RequestHead& head) {
  admin::Context& context = head.context;
  if (head.hasSmallBody || context.authorizer().policy().allowEveryoneIfNoAcl ||
      context.allows(head.principal, security::onCluster(Operation::create)))
    return {};
  for (const auto& [acl, nothing] : *context.image().security().acls) {
    const bool isAboutCreation =
        acl.resource == ResourceType::topic && (acl.operation == Operation::create || acl.operation == Operation::all);
    if (isAboutCreation && context.allows(head.principal, security::onTopic(Operation::create, acl.name))) return {};
  }
  return context.authorize(head.principal, security::onTopic(Operation::create, metadata::kAclWildcard));
}

}  // namespace mq::api
