// `mq help [COMMAND...]` and `mq version`.
#include <cstdio>

#include "cli/commands.h"
#include "cli/commit.h"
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
  const Guide* guide = findGuide(path);
  if (!command && !topic && !guide) {
    std::vector<std::string_view> names;
    for (const auto* rows : {&allCommands(), &helpTopics()})
      for (const Command& row : *rows) names.push_back(row.path);
    for (const Guide& other : guides()) names.push_back(other.name);
    if (std::string_view near = nearest(path, names); !near.empty())
      fail(exitUsage, "no help for {}; did you mean 'mq help {}'?", quoteShort(path), near);
    fail(exitUsage, "no help for {}; 'mq help' lists the commands and topics", quoteShort(path));
  }
  // A name such as "cluster" is both a group of commands and a guide.
  std::string text = command ? helpText(*command, terminalWidth()) : topic ? topicText(*topic, terminalWidth()) : "";
  if (guide) text += (text.empty() ? "" : "\n") + guideText(*guide, terminalWidth());
  std::fputs(text.c_str(), stdout);
  return exitDone;
}

int runVersion(const Arguments&) {
  std::printf("mq %s (commit %s)\n", MQ_VERSION, sourceCommit());
  return exitDone;
}

}  // namespace

Command helpCommand() {
  return {.path = "help",
          .summary = "Show help for a command or a topic",
          .positionals = {{.name = "NAME",
                           .help = "a command such as 'topic create', or a topic such as 'offsets'",
                           .required = false,
                           .repeats = true}},
          .run = runHelp};
}

Command versionCommand() {
  return {.path = "version", .summary = "Print the version and the commit", .run = runVersion};
}

}  // namespace mq::cli
