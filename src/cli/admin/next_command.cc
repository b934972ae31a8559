#include "cli/admin/next_command.h"

#include <algorithm>
#include <vector>

#include <fmt/ranges.h>

#include "cli/command.h"

namespace mq::cli {
namespace {

// Splits at the blanks outside of quotes, as shellWord() writes them. The words keep their quotes.
std::vector<std::string> quotedWords(std::string_view line) {
  std::vector<std::string> words(1);
  bool isQuoted = false;
  bool isEscaped = false;
  for (const char c : line) {
    if (c == ' ' && !isQuoted && !isEscaped)
      words.emplace_back();
    else
      words.back() += c;
    if (c == '\'' && !isEscaped) isQuoted = !isQuoted;
    isEscaped = c == '\\' && !isQuoted && !isEscaped;
  }
  return words;
}

bool talksToBroker(std::span<const std::string> words) {
  if (words.size() < 2 || words.front() != "mq") return false;
  const Command* command = findCommand(words[1]);
  for (const std::string& word : words.subspan(2)) {
    const Command* below = command == nullptr ? nullptr : findCommand(fmt::format("{} {}", command->path, word));
    if (below == nullptr) break;
    command = below;
  }
  return command != nullptr && command->flag("brokers") != nullptr;
}

}  // namespace

std::string withConnectionFlags(std::string_view line, std::string_view flags) {
  std::string completed;
  std::vector<std::string> command;
  const auto endCommand = [&] {
    if (talksToBroker(command)) command.emplace(std::ranges::find(command, "--"), flags);
    completed += fmt::format("{}", fmt::join(command, " "));
    command.clear();
  };
  for (std::string& word : quotedWords(line)) {
    if (word == "&&" || word == "|") {
      endCommand();
      completed += " " + word + " ";
    } else {
      command.push_back(std::move(word));
    }
  }
  endCommand();
  return completed;
}

}  // namespace mq::cli
