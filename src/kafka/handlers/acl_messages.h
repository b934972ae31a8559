// The filter of DescribeAcls and DeleteAcls.
#pragma once
#include "metadata/acl.h"

namespace mq::kafka {

// `Filter` is a DescribeAclsRequest, or a filter of a DeleteAclsRequest.
template <class Filter>
metadata::AclFilter aclFilterOf(Filter from) {
  return {.resource = static_cast<metadata::AclResource>(from.resourceTypeFilter),
          .pattern = static_cast<metadata::AclPattern>(from.patternTypeFilter),
          .name = std::move(from.resourceNameFilter),
          .principal = std::move(from.principalFilter),
          .host = std::move(from.hostFilter),
          .operation = static_cast<metadata::AclOperation>(from.operation),
          .permission = static_cast<metadata::AclPermission>(from.permissionType)};
}

}  // namespace mq::kafka
