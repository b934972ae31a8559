// Carries out the "log_dirs" of a reassignment plan, with Kafka's requests.
#pragma once
#include "admin/reassign_plan.h"
#include "cli/client/client.h"

namespace mq::cli {

// Ends the command unless each broker has its directories, and they are online.
void checkDirectories(Client& client, const admin::DirectoryPlan& plan);
// Call it before the reassignment starts, so that new replicas are created in the right place.
void requestDirectories(Client& client, const admin::DirectoryPlan& plan);
// Returns the exit code of `mq reassign apply --wait`.
int waitForDirectories(Client& client, const admin::DirectoryPlan& plan,
                       std::chrono::steady_clock::time_point deadline);

}  // namespace mq::cli
