// The values of Route::admit: the access checks that need only the path of a request.
#pragma once
#include "api/route.h"
#include "security/access.h"

namespace mq::api {

using security::Operation;
using security::ResourceType;

// The path names the resource in the argument `topic`, `group` or `transaction`.
Result<void> authorizeHead(const RequestHead& head, Operation operation, ResourceType type);

template <Operation operation, ResourceType type = ResourceType::cluster>
Result<void> needsAccess(const RequestHead& head) {
  return authorizeHead(head, operation, type);
}

// The body names the new topic. A small body is read, so that a denial can name the topic. A large one needs Create on
// the cluster or on some topic.
Result<void> needsTopicCreation(const RequestHead& head);

}  // namespace mq::api
