// Reads the files that `mq group import` takes. The first line that is not blank decides the format:
//
//   JSON lines  as printed by `mq group export`
//   CSV         as printed by `kafka-consumer-groups --reset-offsets --export`: [GROUP,]TOPIC,PARTITION,OFFSET
//
// CSV may be quoted, separated by semicolons or tabs, and start with a header line that names its columns in any order.
#pragma once
#include "cli/client/group_admin.h"

namespace mq::cli {

using OffsetsByGroup = std::map<std::string, StoredOffsets>;

// `text` is decoded UTF-8 with LF line ends. `group`, if set, replaces the group of every line. The last line for a
// partition wins. A failure's message starts with "line N: ".
Result<OffsetsByGroup> parseOffsetsFile(std::string_view text, const std::optional<std::string>& group);

}  // namespace mq::cli
