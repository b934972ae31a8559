// The commit that this executable was built from. The build makes the definition out of commit.cc.in.
#pragma once

namespace mq::cli {

// What etc/scripts/commit prints: "0123456789ab", "0123456789ab-dirty" or "unknown".
const char* sourceCommit();

}  // namespace mq::cli
