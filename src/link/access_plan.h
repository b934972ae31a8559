// Compares the ACLs, the default policy, the fences and the quotas of a link's clusters. It plans the changes that the
// link may make, and lists the differences that remain. Pure. README.md has the rules.
#pragma once
#include <set>

#include "link/plan.h"
#include "link/selection.h"

namespace mq::link {

inline constexpr std::string_view kAllowEveryone = "allow.everyone.if.no.acl.found";

// nullopt: not known.
struct SourceAccess {
  bool hasAuthorizer = true;
  std::optional<std::set<metadata::Acl>> acls = {};
  std::optional<bool> allowsEveryone = {};
  std::optional<std::map<metadata::QuotaEntity, metadata::QuotaValues>> quotas = {};
  std::set<std::string> topics = {};
  std::set<std::string> writableTopics = {};  // by the link's login
};

struct AccessInputs {
  const metadata::Link& link;
  const Selection& selection;
  const metadata::Image& before;  // from before the source was read
  const metadata::Image& image;
  const security::AccessPolicy& policy;
  const SourceAccess& source;
};

// `plan` has its topics already.
void planAccess(const AccessInputs& inputs, Plan& plan);

}  // namespace mq::link
