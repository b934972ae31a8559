// Tells whether a deletion can be taken back, for warnings and prompts.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "admin/plans/effects.h"
#include "cli/client/client.h"

namespace mq::cli {

// By topic. Without `topics`, the one window is that of the brokers' defaults, and has an empty name. `by` is
// "deletion", "trim" or "settings". A window that the broker does not tell is left out.
using RestoreWindows = std::map<std::string, admin::RestoreWindow>;
RestoreWindows askRestoreWindows(Client& client, const std::vector<std::string>& topics, std::string_view by);

// One sentence about deleting from all these topics.
std::string wayBackSentence(const RestoreWindows& windows, const std::vector<std::string>& topics);

}  // namespace mq::cli
