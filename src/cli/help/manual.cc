#include "cli/help/manual.h"

#include <algorithm>
#include <ranges>

#include "cli/help/help_text.h"
#include "config/reference.h"

namespace mq::cli {
namespace {

std::string pageName(std::string_view path) {
  std::string name = path.empty() ? "mq" : fmt::format("mq-{}", path);
  std::replace(name.begin(), name.end(), ' ', '-');
  return name;
}

std::string pageLink(std::string_view path, int chapter, std::string_view folder = "") {
  return fmt::format("[{0}({1})]({2}{0}.{1}.md)", pageName(path), chapter, folder);
}

std::string paragraphs(std::string_view text) {
  std::string out;
  for (auto line : std::views::split(text, '\n'))
    if (!line.empty()) out += "\n" + config::markdownLines("", std::string_view(line.begin(), line.end()));
  return out;
}

std::string flagTerm(const Flag& flag) {
  std::string term;
  for (char c : flag.shortNames) term += fmt::format("`-{}`, ", c);
  term += fmt::format("`--{}", flag.name);
  for (auto alias : std::views::split(flag.aliases, ' '))
    term += fmt::format("`, `--{}", std::string_view(alias.begin(), alias.end()));
  return term + (flag.value.empty() ? "`" : fmt::format(" {}`", flag.value));
}

std::string entry(const std::string& link, std::string_view summary) {
  return config::markdownLines(fmt::format("- {}:", link), summary);
}

std::string listed(std::string_view path) {
  std::string out;
  for (const Command* command : commandsBelow(path)) out += entry(pageLink(command->path, 1), command->summary);
  return out;
}

std::string terms(const Command& command) {
  std::string out;
  for (const Positional& p : command.positionals) out += entry(fmt::format("`{}`", p.name), p.help);
  return out;
}

// Chapter 1 for a command, 7 for a topic of the help.
std::string pageOf(const Command& command, int chapter) {
  std::string page = fmt::format("# {}({})\n\n{}.\n", pageName(command.path), chapter, command.summary);
  if (command.run != nullptr) page += fmt::format("\n## Synopsis\n\n`{}`\n", usageLine(command));
  if (!command.details.empty()) page += "\n## Description\n" + paragraphs(command.details);
  if (chapter == 1 && !commandsBelow(command.path).empty()) page += "\n## Commands\n\n" + listed(command.path);
  if (!command.positionals.empty()) page += (chapter == 1 ? "\n## Arguments\n\n" : "\n## Terms\n\n") + terms(command);
  if (!command.flags.empty()) page += "\n## Options\n\n";
  for (const Flag& flag : command.flags)
    page += entry(flagTerm(flag), fmt::format("{}{}", flag.help, flag.repeats ? " (may be repeated)" : ""));
  if (!command.examples.empty()) page += "\n## Examples\n";
  for (const auto& [line, what] : command.examples) page += fmt::format("\n```sh\n# {}\n{}\n```\n", what, line);
  page += "\n## See also\n\n" + pageLink("", 1);
  if (size_t space = command.path.rfind(' '); space != std::string_view::npos)
    page += ", " + pageLink(command.path.substr(0, space), 1);
  if (command.path == "serve" || command.path.starts_with("config")) page += ", [mq.toml(5)](mq.toml.5.md)";
  return page + "\n";
}

std::string overview() {
  std::string page =
      "# mq(1)\n\nA distributed log that speaks Kafka's protocol.\n\n## Synopsis\n\n`mq COMMAND [OPTIONS] "
      "[ARGUMENTS]`\n\n## Commands\n";
  for (const auto& [title, names] : commandSections()) {
    page += fmt::format("\n### {}\n\n", title);
    for (std::string_view name : names) page += entry(pageLink(name, 1), findCommand(name)->summary);
  }
  page += "\n## Guides\n\n";
  for (const Guide& guide : guides())
    page += entry(pageLink(guide.name, 7, guide.isReference ? "" : "../"), guide.summary);
  page += "\n## Topics\n\n";
  for (const Command& topic : helpTopics()) page += entry(pageLink(topic.path, 7), topic.summary);
  page += "\n## Exit codes\n\n" + terms(*findHelpTopic("exit-codes"));
  page += "\n## Environment\n\n" + terms(*findHelpTopic("environment"));
  return page + "\n## See also\n\n[mq.toml(5)](mq.toml.5.md)\n";
}

}  // namespace

std::map<std::string, std::string> manualPages() {
  std::map<std::string, std::string> pages;
  pages["mq.1.md"] = overview();
  for (const Command& command : allCommands()) pages[pageName(command.path) + ".1.md"] = pageOf(command, 1);
  for (const Command& topic : helpTopics()) pages[pageName(topic.path) + ".7.md"] = pageOf(topic, 7);
  return pages;
}

}  // namespace mq::cli
