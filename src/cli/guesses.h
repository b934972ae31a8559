// What users mean by words that mq does not have, but that Kafka's tools or habit suggest. Misspellings are left to
// nearest().
#pragma once
#include <string>
#include <string_view>

#include "cli/command.h"

namespace mq::cli {

// The words of the command that `word` stands for below `path`, such as "group lag" for "lag". Empty if none.
std::string meantCommand(std::string_view path, std::string_view word);
// What to write in place of the flag, which is given without dashes. Empty if nothing is known.
std::string meantFlag(const Command& command, std::string_view flag);
// The same for a --property of Kafka's console tools.
std::string_view meantProperty(const Command& command, std::string_view key);

}  // namespace mq::cli
