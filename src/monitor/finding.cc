#include "monitor/finding.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include "base/wording.h"

namespace mq::monitor {

Subject Subject::broker(NodeId id) { return {Kind::broker, std::to_string(id.value())}; }

std::string Subject::toString() const {
  return kind == Kind::cluster ? "cluster" : fmt::format("{} {}", kKindNames.at(static_cast<size_t>(kind)), name);
}

std::string Subject::explainCommand() const {
  if (name.empty()) return "mq explain";
  return fmt::format("mq explain {} {}", kKindNames.at(static_cast<size_t>(kind)), operandWords({name}));
}

size_t rankConcerns(std::vector<Finding>& findings, size_t limit) {
  std::erase_if(findings, [](const Finding& finding) { return !finding.isConcern(); });
  std::ranges::stable_sort(findings, {}, [](const Finding& one) {
    return std::tuple(one.severity, one.subject ? one.subject->kind : Subject::Kind::cluster, -one.weight);
  });
  std::map<std::string, size_t> byCause;
  for (const Finding& finding : findings) ++byCause[finding.cause];
  const size_t dropped = findings.size() - std::min(findings.size(), limit);
  for (size_t i = 0; i < dropped; ++i)
    --std::ranges::max_element(byCause, {}, [](const auto& row) { return row.second; })->second;
  std::vector<Finding> kept;
  for (Finding& finding : findings) {
    size_t& left = byCause[finding.cause];
    if (left == 0) continue;
    --left;
    kept.push_back(std::move(finding));
  }
  findings = std::move(kept);
  return dropped;
}

void cutEvidence(std::vector<std::string>& evidence, size_t linesMax) {
  if (evidence.size() <= linesMax + 1) return;
  const size_t more = evidence.size() - linesMax;
  evidence.resize(linesMax);
  evidence.push_back(fmt::format("There are {} more.", more));
}

std::string operandWords(const std::vector<std::string>& names) {
  const bool looksLikeFlag = std::ranges::any_of(names, [](const std::string& name) { return name.starts_with('-'); });
  std::string words = looksLikeFlag ? "--" : "";
  for (const std::string& name : names) words += (words.empty() ? "" : " ") + shellWord(name);
  return words;
}

}  // namespace mq::monitor
