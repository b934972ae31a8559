#include "cli/help/guides.h"

#include <algorithm>
#include <cctype>
#include <ranges>

#include "cli/help/help_text.h"

namespace mq::cli {
namespace {

struct EmbeddedPage {
  std::string_view name;
  const char* source;  // measuring all pages would exceed the step limit of constant evaluation
};
#pragma GCC diagnostic ignored "-Woverlength-strings"  // mq-api(7) is longer than the standard's minimum of 64 KiB
constexpr EmbeddedPage kEmbeddedPages[] = {
#include "cli/help/guide_pages.inc"
};

// Removes *bold* and _underline_ marks and resolves backslash escapes. An underscore inside a word is text.
std::string withoutScdocMarkup(std::string_view line, bool isLiteral) {
  auto isWordAt = [&](size_t at) { return at < line.size() && std::isalnum(static_cast<unsigned char>(line[at])); };
  std::string text;
  for (size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    if (c == '\\' && at + 1 < line.size())
      text += line[++at];
    else if (isLiteral || (c != '*' && c != '_') || (c == '_' && at > 0 && isWordAt(at - 1) && isWordAt(at + 1)))
      text += c;
  }
  return text;
}

std::string guideSummary(std::string_view source) {
  for (const TextBlock& block : parseScdoc(source)) {
    const size_t dash = block.text.find(" - ");
    if (dash == std::string::npos) continue;
    std::string summary = block.text.substr(dash + 3);
    summary[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(summary[0])));
    return summary;
  }
  return "";
}

}  // namespace

std::vector<TextBlock> parseScdoc(std::string_view source) {
  constexpr size_t kTabColumns = 4;
  std::vector<TextBlock> blocks;
  bool isLiteral = false;
  bool continues = false;  // the last block takes the next line of the same indentation
  size_t fenceTabs = 0, itemNumber = 0;
  for (auto range : std::views::split(source, '\n') | std::views::drop(1)) {  // the first line is the page's title
    std::string_view line(range.begin(), range.end());
    const size_t tabs = std::min({line.find_first_not_of('\t'), line.size(), isLiteral ? fenceTabs : line.size()});
    const size_t indent = tabs * kTabColumns;
    line.remove_prefix(tabs);
    const bool joins = std::exchange(continues, false) && blocks.back().indent == indent;
    if (line == "```") {
      isLiteral = !isLiteral;
      fenceTabs = tabs;
    } else if (isLiteral) {
      blocks.push_back({.text = withoutScdocMarkup(line, true), .indent = indent + 2, .isLiteral = true});
    } else if (line.empty()) {
      if (!blocks.empty() && !blocks.back().text.empty()) blocks.emplace_back();
      itemNumber = 0;
    } else if (line.starts_with("# ") || line.starts_with("## ")) {
      blocks.push_back({.text = withoutScdocMarkup(line.substr(line.find(' ') + 1), true)});
    } else if (!line.starts_with("; ")) {  // a comment
      continues = !line.ends_with("++");
      if (!continues) line.remove_suffix(2);
      if (line.starts_with("- ") || line.starts_with(". ")) {
        std::string bullet = line[0] == '-' ? "- " : std::to_string(++itemNumber) + ". ";
        blocks.push_back({withoutScdocMarkup(line.substr(2), false), indent, std::move(bullet)});
        continue;
      }
      line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
      if (joins)
        blocks.back().text += " " + withoutScdocMarkup(line, false);
      else
        blocks.push_back({.text = withoutScdocMarkup(line, false), .indent = indent});
    }
  }
  while (!blocks.empty() && blocks.back().text.empty()) blocks.pop_back();
  return blocks;
}

const std::vector<Guide>& guides() {
  static const std::vector<Guide> all = [] {
    std::vector<Guide> found;
    for (const auto& [name, source] : kEmbeddedPages)
      if (findHelpTopic(name) == nullptr) found.push_back({name, guideSummary(source), source});
    return found;
  }();
  return all;
}

const Guide* findGuide(std::string_view name) {
  auto found = std::ranges::find(guides(), name, &Guide::name);
  return found == guides().end() ? nullptr : &*found;
}

}  // namespace mq::cli
