// The check that every command makes before it commits offsets, and that is all of its dry run.
#pragma once
#include "cli/admin/offsets_file.h"

namespace mq::cli {

// Ends the command if a broker would refuse any of the offsets. Changes nothing.
void checkOffsets(Client& client, const OffsetsByGroup& groups);

}  // namespace mq::cli
