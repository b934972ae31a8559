// Completes or undoes the replacement of segments that a stop has interrupted. A recovery does this first. Blocking.
#pragma once
#include <string>
#include <vector>

#include "runtime/file.h"

namespace mq::storage {

// Removes the `.deleted` and `.cleaned` files. A `.log.swap` file replaces the segments that it covers if it is sound,
// and is set aside otherwise. Beside a `.cleaned` log at or below it, it is only a part of a replacement, and is
// removed. Returns whether a name has changed, and adds a note for each repair.
bool finishReplacements(FileSystem& files, const std::string& directory, const std::vector<DirectoryEntry>& entries,
                        std::vector<std::string>& notes);

}  // namespace mq::storage
