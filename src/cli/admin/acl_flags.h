// The flags with which `mq acl` names principals, resources and operations. They follow kafka-acls.
// A wrong or missing flag ends the command with a usage error.
#pragma once
#include <string>
#include <vector>

#include "cli/command.h"
#include "metadata/acl.h"

namespace mq::cli {

std::vector<Flag> withAccessFlags(std::vector<Flag> own);  // resources, operations and bundles
std::vector<Flag> withRuleFlags(std::vector<Flag> own);    // those, and principals, hosts and the pattern type

// "app" is short for "User:app".
std::string principalName(const std::string& word);

struct NamedAccess {
  metadata::AclResource resource;
  std::string name;
  metadata::AclOperation operation;
};
// Each resource with each of its operations, from --operation, --producer and --consumer.
std::vector<NamedAccess> accessesOf(const Arguments& arguments);

std::vector<metadata::Acl> aclsOf(const Arguments& arguments);
// What a flag leaves open matches everything. `pattern` applies unless a flag sets the pattern type.
std::vector<metadata::AclFilter> aclFiltersOf(const Arguments& arguments, metadata::AclPattern pattern);

}  // namespace mq::cli
