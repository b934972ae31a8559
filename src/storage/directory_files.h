// File operations in a data directory that a running node and the journal's replay share. They block.
#pragma once
#include <string>
#include <string_view>

#include "runtime/file.h"

namespace mq::storage {

inline constexpr std::string_view kReserveFile = "reserve";
inline constexpr std::string_view kQuarantineDirectory = "quarantine";

void removeTree(FileSystem& files, const std::string& path);

// Moves an entry of the data directory into quarantine/, under a name that is free there, and syncs nothing. Returns
// the new path, or an empty string if there is no such entry.
std::string moveToQuarantine(FileSystem& files, const std::string& directory, std::string_view name);

}  // namespace mq::storage
