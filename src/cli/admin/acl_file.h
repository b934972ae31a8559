// ACLs as JSON lines, for `mq acl export` and `mq acl import`. Pure.
//
//   {"permission":"Allow","principal":"User:app","host":"*","operation":"Read","resourceType":"Topic",
//    "patternType":"Literal","resourceName":"orders"}
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "metadata/acl.h"

namespace mq::cli {

std::string aclLine(const metadata::Acl& acl);  // with its newline

using AclCheck = std::function<Result<void>(const metadata::Acl&)>;

// "host" defaults to * and "patternType" to Literal. An unknown field is refused, because a misspelled "host" would
// widen the rule. A failure names the line.
Result<std::vector<metadata::Acl>> parseAclFile(std::string_view text, const AclCheck& check = nullptr);

}  // namespace mq::cli
