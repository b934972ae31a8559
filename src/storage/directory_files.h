// File operations in a data directory that a running node and the journal's replay share. They block.
#pragma once
#include <string>
#include <string_view>

#include "runtime/file.h"

namespace mq::storage {

inline constexpr std::string_view kReserveFile = "reserve";
inline constexpr std::string_view kQuarantineDirectory = "quarantine";

// In a partition directory whose records may exist nowhere else (set_aside.h). It holds the log start.
inline constexpr std::string_view kSetAsideFile = "set-aside";

// Whether mq makes files of this name in such a directory.
using IsOwnFile = bool (*)(std::string_view name);
bool isPartitionFile(std::string_view name);
bool isJournalFile(std::string_view name);

// Deletes mq's own files in a directory. Returns false if the directory holds something else or is a symbolic link.
// Nothing behind a link is deleted.
bool removeOwnFiles(FileSystem& files, const std::string& path, IsOwnFile isOwn);
// The same, and deletes the directory if that has emptied it.
bool removeOwnDirectory(FileSystem& files, const std::string& path, IsOwnFile isOwn);

// Retention, compaction and newer snapshots each remove producer snapshots, at times the same one on two threads.
void removeUnlessGone(FileSystem& files, const std::string& path);
FileRef openUnlessGone(FileSystem& files, const std::string& path, OpenMode mode);  // null if it is gone

// Frees this much of the reserve file, or all that is left. A start does not know how much it needs, and takes half.
void shortenReserveFile(FileSystem& files, const std::string& path, uint64_t bytes);
void halveReserveFile(FileSystem& files, const std::string& path);

// Moves an entry of the data directory into quarantine/, under a name that is free there, and syncs nothing. Returns
// the new path, or an empty string if there is no such entry. `as`: its name there, if that is another one.
std::string moveToQuarantine(FileSystem& files, const std::string& directory, std::string_view name,
                             std::string_view as = {});

}  // namespace mq::storage
