#include "monitor/finding.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "monitor/causes.h"

namespace mq::monitor {

Severity severityOfCause(std::string_view cause) {
  const std::string_view listed = cause.empty() ? "" : causeNamed(cause).severities;
  return listed == "info" ? Severity::info : listed == "warning" ? Severity::warning : Severity::problem;
}

Subject Subject::broker(NodeId id) { return {Kind::broker, std::to_string(id.value())}; }

std::optional<Subject::Kind> Subject::kindNamed(std::string_view name) {
  const auto* const found = std::ranges::find(kKindNames, name);
  return found == kKindNames.end() ? std::nullopt : std::optional(static_cast<Kind>(found - kKindNames.begin()));
}

std::string Subject::toString() const {
  return kind == Kind::cluster ? "cluster" : fmt::format("{} {}", kindName(), name);
}

std::string Subject::explainCommand() const {
  if (name.empty()) return "mq explain";
  return fmt::format("mq explain {} {}", kindName(), operandWords({name}));
}

std::vector<std::string> Finding::keys() const {
  std::vector<std::string> all = resources;
  std::vector<Subject> named = involves;
  named.insert(named.end(), {subject.value_or(Subject()), culprit.value_or(Subject())});
  for (const Subject& one : named)
    if (one.kind != Subject::Kind::cluster) all.push_back(one.key());
  return all;
}

std::string partitionName(const TopicPartition& one) { return fmt::format("{}:{}", one.topic, one.partition); }

std::string someOf(std::vector<std::string> names) {
  constexpr size_t kShown = 5;
  const std::string more = names.size() > kShown ? fmt::format(" and {} more", names.size() - kShown) : "";
  names.resize(std::min(names.size(), kShown));
  return fmt::format("{}{}", fmt::join(names, ", "), more);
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
