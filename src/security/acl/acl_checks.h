// Validates the ACLs and filters that clients send. A failure is INVALID_REQUEST and names the field.
#pragma once
#include "base/error.h"
#include "metadata/acl.h"

namespace mq::security {

// As in Kafka, an operation that has no meaning for the resource type is accepted.
Result<void> checkAcl(const metadata::Acl& acl);
Result<void> checkFilter(const metadata::AclFilter& filter);

// The value of one of an ACL's enums by Kafka's name. Case, - and _ do not matter: DescribeConfigs, describe-configs.
template <class Enum>
Result<Enum> parseAclName(std::string_view text);

}  // namespace mq::security
