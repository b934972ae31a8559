// Guides: the hand-written pages man/mq-NAME.7.scd, embedded at build time so that `mq help NAME` works without man.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace mq::cli {

struct Guide {
  std::string_view name;  // "delivery"
  std::string summary;    // from its NAME section, capitalized
  std::string_view source;
};

const std::vector<Guide>& guides();             // sorted by name, without the pages generated from helpTopics()
const Guide* findGuide(std::string_view name);  // null if there is none

// A paragraph, list item, heading or line of a literal block, without markup.
struct TextBlock {
  std::string text;
  size_t indent = 0;       // in columns
  std::string bullet;      // "- " or "1. " before the first line
  bool isLiteral = false;  // must not be wrapped
};

// Reads the part of scdoc(5) that guides use: all but tables. A blank line becomes an empty block.
std::vector<TextBlock> parseScdoc(std::string_view source);

}  // namespace mq::cli
