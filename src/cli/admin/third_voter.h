// Advice for the commands that remove a voter.
#pragma once
#include "cli/client/cluster_admin.h"

namespace mq::cli {

// The step that keeps three voters, in as many racks, if this voter leaves; empty: it does not leave two.
std::string stepToThirdVoter(Client& client, const Quorum& quorum, int32_t leaving);

}  // namespace mq::cli
