// Reads and changes ACLs through Kafka's APIs. A refusal of a whole request ends the command with its exit code.
#pragma once
#include <vector>

#include "cli/client/admin.h"
#include "metadata/acl.h"

namespace mq::cli {

using AclList = std::vector<metadata::Acl>;

// Sorted, without duplicates. SECURITY_DISABLED is a failure; any other error ends the command.
Result<AclList> describeAcls(Client& client, const std::vector<metadata::AclFilter>& filters);

// Each returns the ACLs that it changed; the others are in the outcome. A long list takes several requests. Deny rules
// are then added first and removed last, so that an interrupted change never grants more than was intended.
AclList createAcls(Client& client, AclList acls, Outcome& outcome);
AclList deleteAcls(Client& client, AclList acls, Outcome& outcome);

}  // namespace mq::cli
