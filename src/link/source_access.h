// Reads who may do what at a link's source.
#pragma once
#include "link/access_plan.h"
#include "link/source.h"

namespace mq::link {

// Of these topics, or of all, with the rights of the link's login if the source reports them.
Co<Result<wire::MetadataResponse>> describeWithRights(Source& source, std::optional<std::vector<std::string>> topics,
                                                      int32_t broker = kAnyBroker);
// nullopt: the source does not report rights.
inline std::optional<bool> hasRight(security::Operations allowed, security::Operation operation) {
  if (allowed == INT32_MIN) return std::nullopt;
  return (allowed & security::bitOf(operation)) != 0;
}

// The setting kAllowEveryone; nullopt: the source does not show it.
Co<Result<std::optional<bool>>> readAllowEveryone(Source& source, int32_t broker);
// Fills in the ACLs and the policy. UNSUPPORTED_VERSION or CLUSTER_AUTHORIZATION_FAILED if the source hides its ACLs.
Co<Result<void>> readSourceAcls(Source& source, int32_t broker, SourceAccess& into);

}  // namespace mq::link
