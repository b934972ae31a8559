// The paths of log.dirs as a node uses them.
#pragma once
#include <vector>

#include "cli/kafka_image.h"

namespace mq::cli {

bool hasMetadata(const std::string& directory);  // a node has run with it as data.dir

// The settings that make log.dirs absolute, and data.dir the entry with the metadata if it is not set. Throws a
// CommandError for a list that cannot work.
std::vector<config::Given> resolveLogDirectories(const config::BrokerConfig& config, const KafkaKeys& keys,
                                                 std::vector<std::string>& notices);

// For --dev: a file or a variable may name the data of a real node, so only `flags` choose directories. If they name
// any, all of the node's directories are kept; otherwise all are in `temporary`.
void addDevDirectories(std::vector<config::Given>& flags, const std::string& temporary);

}  // namespace mq::cli
