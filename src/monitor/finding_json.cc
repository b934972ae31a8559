#include "monitor/finding_json.h"

#include <algorithm>
#include <cctype>

namespace mq::monitor {
namespace {

constexpr size_t kDiagnosedItemsShown = 5;

// The members that the JSON has only if they are not empty.
constexpr std::pair<const char*, std::string Finding::*> kOptionalTexts[] = {
    {"symptom_of", &Finding::symptomOf},
    {"change", &Finding::change},
    {"undo", &Finding::undo},
    {"like", &Finding::like},
    {"advice_command", &Finding::adviceCommand}};
constexpr std::pair<const char*, std::vector<std::string> Finding::*> kOptionalLists[] = {
    {"resources", &Finding::resources}, {"affects", &Finding::affects}, {"basis", &Finding::basis}};

Severity severityNamed(const formats::Json& name) {
  const auto* const found = std::ranges::find(kSeverityNames, name.get<std::string>());
  return found == kSeverityNames.end() ? Severity::warning : static_cast<Severity>(found - kSeverityNames.begin());
}

}  // namespace

formats::Json jsonOf(const Subject& subject) { return {{"kind", subject.kindName()}, {"name", subject.name}}; }

Subject subjectOf(const formats::Json& json) {
  return {Subject::kindNamed(json.at("kind").get<std::string>()).value_or(Subject::Kind::cluster),
          json.at("name").get<std::string>()};
}

formats::Json jsonOf(const std::vector<Finding>& findings) {
  auto list = formats::Json::array();
  for (Finding finding : findings) {
    if (!finding.advice.empty()) {
      finding.summary += '.';
      finding.summary[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(finding.summary[0])));
      cutEvidence(finding.evidence, kDiagnosedItemsShown);
      finding.evidence.push_back(kAdviceLabel + finding.todo());
    }
    list.push_back({{"cause", finding.cause},
                    {"severity", kSeverityNames.at(static_cast<size_t>(finding.severity))},
                    {"summary", finding.summary},
                    {"evidence", finding.evidence},
                    {"next", finding.next},
                    {"weight", finding.weight}});
    formats::Json& json = list.back();
    if (finding.subject) json["subject"] = jsonOf(*finding.subject);
    if (finding.harmInMs) json["harm_in_ms"] = *finding.harmInMs;
    if (finding.culprit) json["culprit"] = jsonOf(*finding.culprit);
    for (const Subject& subject : finding.involves) json["involves"].push_back(jsonOf(subject));
    if (finding.similar > 0) json["similar"] = finding.similar;
    for (const auto& [name, text] : kOptionalTexts)
      if (!(finding.*text).empty()) json[name] = finding.*text;
    for (const auto& [name, texts] : kOptionalLists)
      if (!(finding.*texts).empty()) json[name] = finding.*texts;
  }
  return list;
}

std::vector<Finding> findingsOf(const formats::Json& list) {
  std::vector<Finding> findings;
  for (const formats::Json& json : list) {
    findings.push_back({.cause = json.at("cause").get<std::string>(),
                        .severity = severityNamed(json.at("severity")),
                        .summary = json.at("summary").get<std::string>(),
                        .evidence = json.at("evidence").get<std::vector<std::string>>(),
                        .next = json.at("next").get<std::string>(),
                        .weight = json.value("weight", int64_t{0})});
    Finding& finding = findings.back();
    if (json.contains("subject")) finding.subject = subjectOf(json.at("subject"));
    if (json.contains("harm_in_ms")) finding.harmInMs = json.at("harm_in_ms").get<int64_t>();
    if (json.contains("culprit")) finding.culprit = subjectOf(json.at("culprit"));
    if (json.contains("involves"))
      for (const formats::Json& subject : json.at("involves")) finding.involves.push_back(subjectOf(subject));
    finding.similar = json.value("similar", size_t{0});
    for (const auto& [name, text] : kOptionalTexts) finding.*text = json.value(name, "");
    for (const auto& [name, texts] : kOptionalLists) finding.*texts = json.value(name, std::vector<std::string>());
  }
  return findings;
}

}  // namespace mq::monitor
