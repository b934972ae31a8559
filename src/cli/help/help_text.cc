#include "cli/help/help_text.h"

#include <algorithm>
#include <ranges>

namespace mq::cli {
namespace {
constexpr size_t kScreenLines = 24;

class Page {
 public:
  explicit Page(int width) : width_(static_cast<size_t>(width)) {}
  const std::string& text() const { return text_; }

  void paragraph(std::string_view text, size_t indent = 0) {
    if (text.empty()) return;
    if (!text_.empty()) text_ += '\n';
    wrap("", text, indent);
  }

  // The explanation stands beside the term from `column` on, or below it where there is no room.
  void term(std::string_view term, std::string_view explanation, size_t column) {
    constexpr size_t kRoom = 30;
    if (width_ < column + kRoom) {
      wrap("  ", term.substr(term.find_first_not_of(' ')), 2);
      return wrap("    ", explanation, 4);
    }
    if (term.size() + 3 > column) text_ += fmt::format("  {}\n", std::exchange(term, ""));
    wrap(fmt::format("  {:<{}}", term, column - 2), explanation, column);
  }

  void head(const Command& command) {
    paragraph(fmt::format("mq {} - {}", command.path, command.summary), 2);
    if (command.run) paragraph("usage: " + usageLine(command), 2);
  }

  void commands(std::string_view path) {
    auto below = commandsBelow(path);
    if (!below.empty()) paragraph("commands:");
    for (const Command* command : below) term(command->name(), command->summary, 18);
  }

  // Scripts read the list up to the first line without indentation, and take its lower-case words as commands.
  void sections() {
    paragraph("commands:");
    std::string_view gap;
    for (const auto& [title, names] : commandSections()) {
      text_ += std::exchange(gap, "  \n");
      wrap("  ", fmt::format("{}:", title), 4);
      for (std::string_view name : names) term(name, findCommand(name)->summary, 14);
    }
  }

  void arguments(const Command& command) {
    if (!command.positionals.empty()) paragraph("arguments:");
    for (const Positional& positional : command.positionals) term(positional.name, positional.help, 30);
    if (!command.flags.empty()) paragraph("options:");
    for (const Flag& flag : command.flags) {
      std::string letter = flag.shortNames.empty() ? "    " : fmt::format("-{}, ", flag.shortNames[0]);
      term(fmt::format("{}--{}{}{}", letter, flag.name, flag.value.empty() ? "" : " ", flag.value), flag.help, 30);
    }
  }

  void examples(const Command& command, size_t most = SIZE_MAX) {
    if (!command.examples.empty()) paragraph("examples:");
    for (size_t i = 0; i < std::min(most, command.examples.size()); ++i) {
      text_ += fmt::format("  {}\n", command.examples[i].first);
      wrap("      ", command.examples[i].second, 6);
    }
  }

  void guideLine(std::string_view line) {
    const size_t tab = line.find('\t');
    if (tab == std::string_view::npos)
      text_ += fmt::format("{}\n", line);
    else
      wrap(std::string(line.substr(0, tab)), line.substr(tab + 1), tab);
  }

 private:
  // Breaks at blanks. The first line begins with `lead`, the others with `indent` blanks.
  void wrap(std::string lead, std::string_view text, size_t indent) {
    for (auto part : std::views::split(text, '\n')) {
      std::string_view rest(part.begin(), part.end());
      do {
        size_t room = width_ - std::min(lead.size(), width_ - 1);
        size_t end = rest.size() <= room ? rest.size() : rest.rfind(' ', room);
        if (end == std::string_view::npos) end = std::min(rest.find(' '), rest.size());
        text_ += fmt::format("{}{}\n", lead, rest.substr(0, end));
        rest.remove_prefix(std::min(rest.find_first_not_of(' ', end), rest.size()));
        lead.assign(indent, ' ');
      } while (!rest.empty());
    }
  }

  size_t width_;
  std::string text_;
};
}  // namespace

std::vector<CommandSection> commandSections() {
  return {{"Run, write and read", {"serve", "produce", "consume", "kcat"}},
          {"Manage topics and groups", {"topic", "group", "share", "txn", "config", "apply", "export"}},
          {"Find problems", {"explain", "doctor", "ready", "client", "bench", "debug"}},
          {"Operate a cluster", {"cluster", "broker", "leader", "reassign", "link", "plugin"}},
          {"Manage storage", {"disk", "tier", "log", "quarantine"}},
          {"Control access", {"security", "user", "acl", "quota"}},
          {"Use this program", {"profile", "completion", "help", "version"}}};
}

std::string usageLine(const Command& command) {
  std::string line = fmt::format("mq {}", command.path);
  if (!command.flags.empty()) line += " [OPTIONS]";
  for (const Positional& p : command.positionals) {
    std::string name = fmt::format("{}{}", p.name, p.repeats ? "..." : "");
    line += p.required ? fmt::format(" {}", name) : fmt::format(" [{}]", name);
  }
  return line;
}

std::string helpText(const Command& command, int width) {
  Page page(width);
  page.head(command);
  page.paragraph(command.details);
  page.commands(command.path);
  page.arguments(command);
  page.examples(command);
  return page.text();
}

std::string shortHelpText(const Command& command, int width) {
  std::string whole = helpText(command, width);
  if (!command.run || std::ranges::count(whole, '\n') <= kScreenLines) return whole;
  std::string names;
  for (const Flag& flag : command.flags) {
    names += flag.shortNames.empty() ? " " : fmt::format(" -{}|", flag.shortNames[0]);
    names += fmt::format("--{}", flag.name);
  }
  Page page(width);
  page.head(command);
  if (!names.empty()) page.paragraph("options:" + names, 2);
  page.examples(command, 2);
  page.paragraph(fmt::format("'mq {} --help' shows the full help.", command.path));
  return page.text();
}

std::string overviewText(int width) {
  Page page(width);
  page.paragraph("mq - a distributed log that speaks Kafka's protocol", 2);
  page.paragraph("usage: mq COMMAND [OPTIONS] [ARGUMENTS]", 2);
  page.sections();
  Command first = *findHelpTopic("intro");
  first.examples.emplace(first.examples.begin(), "mq serve --dev", "run a node for development on localhost:9092");
  page.examples(first, 3);
  std::string topics;
  for (const Guide& guide : guides()) topics += fmt::format(", {}", guide.name);
  for (const Command& topic : helpTopics()) topics += fmt::format(", {}", topic.path);
  page.paragraph(fmt::format("'mq help NAME' explains a command or one of these topics: {}.", topics.substr(2)));
  return page.text();
}

std::string topicText(const Command& topic, int width) {
  Page page(width);
  page.paragraph(fmt::format("{} - {}", topic.path, topic.summary), 2);
  page.paragraph(topic.details);
  if (!topic.positionals.empty()) page.paragraph("terms:");
  for (const Positional& term : topic.positionals) page.term(term.name, term.help, 22);
  page.examples(topic);
  return page.text();
}

std::string guideText(const Guide& guide, int width) {
  Page page(width);
  for (auto line : std::views::split(std::string_view(guide.text), '\n')) page.guideLine({line.begin(), line.end()});
  return page.text();
}

}  // namespace mq::cli
