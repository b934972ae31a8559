// The changes that an operator makes to a link, apart from the cut-over. Like the operations of admin/, each checks
// access (Alter on the cluster) and writes to the audit trail.
#pragma once
#include "link/plan.h"

namespace mq::link {

// Creates the link, or replaces its patterns and rate. A dry run succeeds even if its plan has refusals.
Co<Result<Plan>> createLink(admin::Context& context, const admin::Principal& principal, metadata::Link link,
                            bool isDryRun);
// `action` names the change in the audit trail.
Co<Result<void>> changeLink(admin::Context& context, const admin::Principal& principal, std::string_view action,
                            planner::AlterLinkRequest request);

}  // namespace mq::link
