// Guides: the hand-written pages man/mq-NAME.7.md, embedded at build time so that `mq help NAME` works without man.
#pragma once
#include <span>
#include <string_view>

namespace mq::cli {

struct Guide {
  std::string_view name;  // "delivery"
  bool isReference;       // the page is in man/reference/
  std::string_view summary;
  // Without markup. A line with a tab is a paragraph to wrap, and what stands before the tab is its indentation or
  // bullet. Other lines are printed as they are.
  const char* text;  // measuring all pages would exceed the step limit of constant evaluation
};

std::span<const Guide> guides();                // sorted by name
const Guide* findGuide(std::string_view name);  // null if there is none

}  // namespace mq::cli
