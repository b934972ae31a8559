// What a plan's ACLs would do to the caller and to resources that are open by default.
#pragma once
#include "admin/plans/apply.h"
#include "cli/client/client.h"

namespace mq::cli {

// Adds a refusal if the caller could lose the right to change ACLs, and a warning for each resource that would open.
void guardAccess(Client& client, const Security& login, const admin::ClusterContents& cluster, admin::ApplyPlan& plan);

}  // namespace mq::cli
