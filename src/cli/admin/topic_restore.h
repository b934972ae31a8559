// `mq topic list --deleted`. The commands `restore` and `erase-deleted` are in the same file.
#pragma once
#include <set>

#include "cli/client/client.h"
#include "cli/command.h"

namespace mq::cli {

int listDeleted(const Arguments& arguments);

// Prints which deleted topics lose a copy if these brokers leave, unless `printed` has that. Returns why they must
// stay, or nothing.
std::string warnOfKeptCopies(Client& client, const std::vector<int64_t>& brokers, std::set<std::string>& printed);

}  // namespace mq::cli
