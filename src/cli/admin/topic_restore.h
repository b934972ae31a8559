// `mq topic list --deleted`. The commands `restore` and `erase-deleted` are in the same file.
#pragma once
#include "cli/command.h"

namespace mq::cli {

int listDeleted(const Arguments& arguments);

}  // namespace mq::cli
