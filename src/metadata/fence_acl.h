// The ACL with which the promotion of a linked topic fences its source. The source knows it only by its form.
#pragma once
#include <string_view>

#include "metadata/acl.h"

namespace mq::metadata {

inline constexpr std::string_view kFenceWarning =
    "may be the fence of a promotion; without it, both clusters would take writes";

inline bool mayBeFence(const Acl& acl) {
  return acl.permission == AclPermission::deny && acl.operation == AclOperation::write && acl.principal == kEveryUser &&
         acl.host == kAclWildcard && acl.resource == AclResource::topic && acl.pattern == AclPattern::literal &&
         acl.name != kAclWildcard;
}

}  // namespace mq::metadata
