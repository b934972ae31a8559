#include "cli/help/guides.h"

#include <algorithm>

namespace mq::cli {
namespace {

#pragma GCC diagnostic ignored "-Woverlength-strings"  // mq-api-routes(7) exceeds the standard's minimum of 64 KiB
constexpr Guide kGuides[] = {
#include "cli/help/guide_pages.inc"
};

}  // namespace

std::span<const Guide> guides() { return kGuides; }

const Guide* findGuide(std::string_view name) {
  const auto* found = std::ranges::find(kGuides, name, &Guide::name);
  return found == std::end(kGuides) ? nullptr : found;
}

}  // namespace mq::cli
