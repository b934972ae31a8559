// What `-h`, `--help` and `mq help` print, out of the rows. Widths are columns, 20 or more; only examples, which must
// stay fit to paste, and single words are ever longer.
#pragma once
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/help/guides.h"

namespace mq::cli {

// The top commands by task, in the order of `mq --help` and mq(1).
struct CommandSection {
  std::string_view title;
  std::vector<std::string_view> names;
};
std::vector<CommandSection> commandSections();

std::string usageLine(const Command& command);                 // "mq topic create [OPTIONS] TOPIC..."
std::string helpText(const Command& command, int width);       // all that its manual page says
std::string shortHelpText(const Command& command, int width);  // one screen
std::string overviewText(int width);

// What several commands have in common, for `mq help NAME` and mq-NAME(7): rows without a function, whose positionals
// are the terms that they explain.
const std::vector<Command>& helpTopics();
const Command* findHelpTopic(std::string_view name);  // null: there is none
std::string topicText(const Command& topic, int width);
std::string guideText(const Guide& guide, int width);

}  // namespace mq::cli
