// `mq help [COMMAND...]` and `mq version`.
#include <cstdio>

#include "cli/commands.h"
#include "cli/help/help_text.h"
#include "cli/output.h"
#include "version.h"

namespace mq::cli {
namespace {

int runHelp(const Arguments& arguments) {
  std::string path;
  for (const std::string& word : arguments.positionals()) path += (path.empty() ? "" : " ") + word;
  if (path.empty()) {
    std::fputs(overviewText(terminalWidth()).c_str(), stdout);
    return exitDone;
  }
  const Command* command = findCommand(path);
  const Command* topic = findHelpTopic(path);
  if (!command && !topic) {
    std::vector<std::string_view> names;
    for (const auto* rows : {&allCommands(), &helpTopics()})
      for (const Command& row : *rows) names.push_back(row.path);
    if (std::string_view near = nearest(path, names); !near.empty())
      fail(exitUsage, "there is no help on '{}'; did you mean 'mq help {}'?", path, near);
    fail(exitUsage, "there is no help on '{}'; 'mq help' lists what there is", path);
  }
  std::fputs((command ? helpText(*command, terminalWidth()) : topicText(*topic, terminalWidth())).c_str(), stdout);
  return exitDone;
}

int runVersion(const Arguments&) {
  std::printf("mq %s\n", MQ_VERSION);
  return exitDone;
}

}  // namespace

Command helpCommand() {
  return {.path = "help",
          .summary = "Explain a command, or what commands have in common",
          .positionals =
              {{.name = "NAME", .help = "such as 'topic create' or 'offsets'", .required = false, .repeats = true}},
          .run = runHelp};
}

Command versionCommand() { return {.path = "version", .summary = "Print the version", .run = runVersion}; }

}  // namespace mq::cli
