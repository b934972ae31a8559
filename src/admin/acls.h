// Lists, creates and deletes ACLs. Listing needs Describe on the cluster, and a change needs Alter on it. Without an
// authorizer each fails with SECURITY_DISABLED.
#pragma once
#include <vector>

#include "admin/context.h"

namespace mq::admin {

// Sorted by resource.
Result<std::vector<metadata::Acl>> describeAcls(Context& context, const Principal& principal,
                                                const metadata::AclFilter& filter);

// One result for each ACL. The valid ones take effect together. An ACL that exists already is a success.
Co<std::vector<Result<void>>> createAcls(Context& context, const Principal& principal, std::vector<metadata::Acl> acls,
                                         bool validateOnly = false);
// For each filter, the ACLs that it deleted.
Co<std::vector<Result<std::vector<metadata::Acl>>>> deleteAcls(Context& context, const Principal& principal,
                                                               std::vector<metadata::AclFilter> filters,
                                                               bool validateOnly = false);

}  // namespace mq::admin
