#include "cli/help/manual.h"

#include <algorithm>

#include "cli/help/help_text.h"

namespace mq::cli {

std::string scdocText(std::string_view text) {
  std::string out = text.starts_with('-') || text.starts_with('.') ? "\\" : "";
  for (char c : text) {
    if (c == '*' || c == '_' || c == '\\' || c == '<' || c == '[' || c == '#' || c == '`') out += '\\';
    out += c;
  }
  return out;
}

namespace {

std::string pageName(std::string_view path) {
  std::string name = path.empty() ? "mq" : fmt::format("mq-{}", path);
  std::replace(name.begin(), name.end(), ' ', '-');
  return name;
}

std::string paragraphs(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    size_t end = std::min(text.find('\n'), text.size());
    out += scdocText(text.substr(0, end)) + "\n";
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

std::string flagTerm(const Flag& flag) {
  std::string term;
  for (char c : flag.shortNames) term += fmt::format("*-{}*, ", c);
  term += fmt::format("*--{}*", scdocText(flag.name));
  for (std::string_view rest = flag.aliases; !rest.empty();) {
    size_t end = std::min(rest.find(' '), rest.size());
    term += fmt::format(", *--{}*", scdocText(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  if (!flag.value.empty()) term += " " + scdocText(flag.value);
  return term;
}

std::string entry(const Command& command, int chapter) {
  return fmt::format("*{}*({})\n\t{}.\n\n", pageName(command.path), chapter, scdocText(command.summary));
}

std::string listed(std::string_view path) {
  std::string out;
  for (const Command* command : commandsBelow(path)) out += entry(*command, 1);
  return out;
}

std::string terms(const Command& command) {
  std::string out;
  for (const Positional& p : command.positionals)
    out += fmt::format("\n_{}_\n\t{}\n", scdocText(p.name), scdocText(p.help));
  return out;
}

// Chapter 1 for a command, 7 for a topic of the help.
std::string pageOf(const Command& command, int chapter) {
  std::string name = pageName(command.path);
  std::string summary(command.summary);
  summary[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(summary[0])));
  std::string page = fmt::format("{}({})\n\n# NAME\n\n{} - {}\n", name, chapter, name, scdocText(summary));
  if (command.run != nullptr) {
    page += fmt::format("\n# SYNOPSIS\n\n*mq {}*", command.path);
    if (!command.flags.empty()) page += " \\[options]";
    for (const Positional& p : command.positionals) {
      std::string word = fmt::format("_{}_{}", scdocText(p.name), p.repeats ? "..." : "");
      page += p.required ? " " + word : fmt::format(" \\[{}]", word);
    }
    page += "\n";
  }
  if (!command.details.empty()) page += "\n# DESCRIPTION\n\n" + paragraphs(command.details);
  if (chapter == 1 && !commandsBelow(command.path).empty()) page += "\n# COMMANDS\n\n" + listed(command.path);
  if (!command.positionals.empty()) page += (chapter == 1 ? "\n# ARGUMENTS\n" : "\n# TERMS\n") + terms(command);
  if (!command.flags.empty()) {
    page += "\n# OPTIONS\n";
    for (const Flag& flag : command.flags) {
      page +=
          fmt::format("\n{}\n\t{}{}\n", flagTerm(flag), scdocText(flag.help), flag.repeats ? " (may be repeated)" : "");
    }
  }
  if (!command.examples.empty()) {
    page += "\n# EXAMPLES\n";
    for (const auto& [line, what] : command.examples)
      page += fmt::format("\n*{}*\n\t{}\n", scdocText(line), scdocText(what));
  }
  std::string also = "*mq*(1)";
  if (size_t space = command.path.rfind(' '); space != std::string_view::npos)
    also += fmt::format(", *{}*(1)", pageName(command.path.substr(0, space)));
  if (command.path == "serve" || command.path.starts_with("config")) also += ", *mq.toml*(5)";
  page += fmt::format("\n# SEE ALSO\n\n{}\n", also);
  return page;
}

std::string overview() {
  std::string page =
      "mq(1)\n\n# NAME\n\nmq - a distributed log that speaks Kafka's protocol\n\n# SYNOPSIS\n\n*mq* _COMMAND_ "
      "\\[options] \\[arguments]\n\n# COMMANDS\n\n";
  page += listed("");
  page += "# GUIDES\n\n";
  for (const Guide& guide : guides()) page += entry({.path = guide.name, .summary = guide.summary}, 7);
  page += "# TOPICS\n\n";
  for (const Command& topic : helpTopics()) page += entry(topic, 7);
  page += "# EXIT CODES\n" + terms(*findHelpTopic("exit-codes"));
  page += "\n# ENVIRONMENT\n" + terms(*findHelpTopic("environment"));
  page += "\n# SEE ALSO\n\n*mq.toml*(5)\n";
  return page;
}

}  // namespace

std::map<std::string, std::string> manualPages() {
  std::map<std::string, std::string> pages;
  pages["mq.1.scd"] = overview();
  for (const Command& command : allCommands()) pages[pageName(command.path) + ".1.scd"] = pageOf(command, 1);
  for (const Command& topic : helpTopics()) pages[pageName(topic.path) + ".7.scd"] = pageOf(topic, 7);
  return pages;
}

}  // namespace mq::cli
