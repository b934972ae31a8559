#include "monitor/finding_json.h"

#include <algorithm>
#include <cctype>
#include <span>

namespace mq::monitor {
namespace {

constexpr size_t kDiagnosedItemsShown = 5;
constexpr std::array<std::string_view, 3> kSeverityNames = {"problem", "warning", "info"};

template <class Enum>
Enum enumNamed(std::span<const std::string_view> names, const formats::Json& name, Enum otherwise) {
  const auto found = std::ranges::find(names, name.get<std::string>());
  return found == names.end() ? otherwise : static_cast<Enum>(found - names.begin());
}

}  // namespace

formats::Json jsonOf(const std::vector<Finding>& findings) {
  auto list = formats::Json::array();
  for (Finding finding : findings) {
    if (!finding.advice.empty()) {
      finding.summary += '.';
      finding.summary[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(finding.summary[0])));
      cutEvidence(finding.evidence, kDiagnosedItemsShown);
      finding.evidence.push_back(kAdviceLabel + finding.advice);
    }
    list.push_back({{"cause", finding.cause},
                    {"severity", kSeverityNames.at(static_cast<size_t>(finding.severity))},
                    {"summary", finding.summary},
                    {"evidence", finding.evidence},
                    {"next", finding.next},
                    {"weight", finding.weight}});
    if (const auto& subject = finding.subject)
      list.back()["subject"] = {{"kind", Subject::kKindNames.at(static_cast<size_t>(subject->kind))},
                                {"name", subject->name}};
  }
  return list;
}

std::vector<Finding> findingsOf(const formats::Json& list) {
  std::vector<Finding> findings;
  for (const formats::Json& json : list) {
    findings.push_back({.cause = json.at("cause").get<std::string>(),
                        .severity = enumNamed(kSeverityNames, json.at("severity"), Severity::warning),
                        .summary = json.at("summary").get<std::string>(),
                        .evidence = json.at("evidence").get<std::vector<std::string>>(),
                        .next = json.at("next").get<std::string>(),
                        .weight = json.value("weight", int64_t{0})});
    if (const auto subject = json.find("subject"); subject != json.end())
      findings.back().subject = {enumNamed(Subject::kKindNames, subject->at("kind"), Subject::Kind::cluster),
                                 subject->at("name").get<std::string>()};
  }
  return findings;
}

}  // namespace mq::monitor
