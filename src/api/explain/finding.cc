#include "api/explain/finding.h"

#include <algorithm>
#include <array>

namespace mq::api {
namespace {

constexpr std::array<std::string_view, 3> kSeverityNames = {"problem", "warning", "info"};

}  // namespace

Json jsonOf(const Finding& finding) {
  return {{"cause", finding.cause},
          {"severity", kSeverityNames.at(static_cast<size_t>(finding.severity))},
          {"summary", finding.summary},
          {"evidence", finding.evidence},
          {"next", finding.next}};
}

Finding findingOf(const Json& json) {
  const auto severity = std::ranges::find(kSeverityNames, json.at("severity").get<std::string>());
  return {.cause = json.at("cause").get<std::string>(),
          .severity = severity == kSeverityNames.end() ? Severity::info
                                                       : static_cast<Severity>(severity - kSeverityNames.begin()),
          .summary = json.at("summary").get<std::string>(),
          .evidence = json.at("evidence").get<std::vector<std::string>>(),
          .next = json.at("next").get<std::string>()};
}

}  // namespace mq::api
