// The text of an explanation: one block for each cause, and then the recent changes.
#pragma once
#include <string>
#include <vector>

#include "formats/json_tree.h"

namespace mq::cli {

// `flags` bring a command to the same cluster. Unless `showsAll`, the lines fit on one screen.
std::vector<std::string> explanationLines(const formats::Json& answer, const std::string& flags, bool showsAll);

std::string silenceText(const formats::Json& silence);

}  // namespace mq::cli
