// The paths of log.dirs as a node uses them.
#pragma once
#include <vector>

#include "config/broker_settings.h"

namespace mq::cli {

// The settings that make log.dirs absolute, and data.dir the entry with the metadata if it is not set. Throws a
// CommandError for a list that cannot work.
std::vector<config::Given> resolveLogDirectories(const config::BrokerConfig& config);

}  // namespace mq::cli
