#include "monitor/finding.h"

#include <algorithm>

#include "base/wording.h"

namespace mq::monitor {

std::string operandWords(const std::vector<std::string>& names) {
  const bool looksLikeFlag = std::ranges::any_of(names, [](const std::string& name) { return name.starts_with('-'); });
  std::string words = looksLikeFlag ? "--" : "";
  for (const std::string& name : names) words += (words.empty() ? "" : " ") + shellWord(name);
  return words;
}

}  // namespace mq::monitor
