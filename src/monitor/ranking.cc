#include "monitor/ranking.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace mq::monitor {
namespace {

using CauseId = std::string_view;

// These do no harm until something else fails.
constexpr CauseId kStandingRisks[] = {"single-replica",        "internal-replicas", "min-isr-is-all",
                                      "voter-alone",           "voters-even",       "leaders-not-preferred",
                                      "upgrade-not-finalized", "versions-mixed",    "broker-drained"};

// These cannot see the harm that they do, so they take the severity of their symptoms.
constexpr CauseId kJudgedBySymptoms[] = {"records-deleted", "resource-unusual"};

// A cause and one of its symptoms. No symptom is a cause in another row.
constexpr std::pair<CauseId, CauseId> kSymptoms[] = {
    {"broker-fenced", "partitions-under-replicated"},
    {"broker-fenced", "leaders-not-preferred"},
    {"disk-full", "partitions-under-replicated"},
    {"disk-full", "writes-refused"},
    {"disk-failed", "partitions-under-replicated"},
    {"disk-hung", "partitions-under-replicated"},
    {"disk-missing", "partitions-under-replicated"},
    {"disk-slow", "partitions-under-replicated"},
    {"disk-copy-paused", "partitions-under-replicated"},
    {"partitions-offline", "partitions-unavailable"},
    {"records-deleted", "records-skipped"},
    {"records-deleted", "request-refused"},
    {"records-deleted", "offset-out-of-range"},
    {"resource-unusual", "request-refused"},
    {"offsets-rewound", "commits-overdue"},
    {"offsets-rewound", "consumer-slow"},
    {"link-broken", "partitions-under-replicated"},
    {"link-broken", "leaders-not-preferred"},
    {"link-broken", "follower-slow"},
    {"link-broken", "follower-catching-up"},
    {"link-broken", "follower-restarted"},
    {"link-broken", "broker-out-of-sync"},
    {"link-broken", "broker-unreachable"},
    {"link-broken", "produce-stalled"},
    {"connections-exhausted", "broker-unreachable"},
    {"connections-exhausted", "request-refused"},
    {"connections-low", "request-refused"},
    {"consumer-crash-loop", "members-come-and-go"},
    {"consumer-crash-loop", "session-timed-out"},
};

std::vector<Subject> involvedIn(const Finding& finding) {
  return finding.involves.empty() ? std::vector{finding.subject.value_or(Subject())} : finding.involves;
}

// `mq doctor` sees only how much of a disk is free. The resource table also knows the limit, the trend and the holder.
bool isDiskLevel(const Finding& finding) { return finding.cause == "disk-full" && !finding.involves.empty(); }

void dropRepeatedDiskLevels(std::vector<Finding>& findings) {
  std::map<Subject, Severity> ofTable;
  for (const Finding& finding : findings)
    if (finding.cause == "disk-full" && !isDiskLevel(finding))
      ofTable.emplace(involvedIn(finding).front(), finding.severity);
  std::erase_if(findings, [&](const Finding& finding) {
    const auto better = isDiskLevel(finding) ? ofTable.find(finding.involves.front()) : ofTable.end();
    return better != ofTable.end() && better->second <= finding.severity;
  });
}

bool mayExplain(const Finding& cause, const Finding& symptom) {
  const bool mayRise = cause.isConcern() && std::ranges::count(kJudgedBySymptoms, CauseId(cause.cause)) > 0;
  return (mayRise || cause.severity <= symptom.severity) && !isDiskLevel(cause) &&
         std::ranges::count(kSymptoms, std::pair<CauseId, CauseId>(cause.cause, symptom.cause)) > 0;
}

bool isInvolved(const Finding& finding, const Subject& subject) {
  return std::ranges::count(involvedIn(finding), subject) > 0;
}

// A problem does harm already, so its subject counts first. Of the warnings, those with a deadline come first.
auto rankOf(const Finding& finding) {
  const bool isRisk = std::ranges::count(kStandingRisks, CauseId(finding.cause)) > 0;
  const int64_t deadline = finding.isProblem() ? 0 : finding.harmInMs.value_or(INT64_MAX);
  const Subject::Kind kind = finding.subject ? finding.subject->kind : Subject::Kind::cluster;
  return std::tuple(finding.severity, !finding.symptomOf.empty(), isRisk, deadline, kind, finding.harmInMs.value_or(0),
                    -finding.weight);
}

}  // namespace

void markSymptoms(std::vector<Finding>& findings) {
  dropRepeatedDiskLevels(findings);
  std::vector<Finding*> causes;
  for (Finding& finding : findings)
    if (std::ranges::count(kSymptoms, CauseId(finding.cause), &std::pair<CauseId, CauseId>::first) > 0)
      causes.push_back(&finding);
  for (Finding& symptom : findings) {
    if (!symptom.isConcern()) continue;
    // If one of its subjects has no known cause, the finding stands on its own.
    Finding* found = nullptr;
    const std::vector<Subject> subjects = involvedIn(symptom);
    for (const Subject& subject : subjects) {
      const auto cause = std::ranges::find_if(
          causes, [&](const Finding* one) { return mayExplain(*one, symptom) && isInvolved(*one, subject); });
      found = cause == causes.end() ? nullptr : *cause;
      if (found == nullptr) break;
    }
    symptom.symptomOf = found != nullptr ? found->cause : "";
    if (found != nullptr) found->severity = std::min(found->severity, symptom.severity);
  }
}

bool isSymptomOf(const Finding& symptom, const Finding& cause) {
  return symptom.symptomOf == cause.cause &&
         std::ranges::any_of(involvedIn(symptom), [&](const Subject& subject) { return isInvolved(cause, subject); });
}

void sortByUrgency(std::vector<Finding>& findings) {
  std::ranges::stable_sort(findings,
                           [](const Finding& a, const Finding& b) { return a.isConcern() && rankOf(a) < rankOf(b); });
}

size_t rankConcerns(std::vector<Finding>& findings, size_t limit) {
  std::erase_if(findings, [](const Finding& finding) { return !finding.isConcern(); });
  sortByUrgency(findings);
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

}  // namespace mq::monitor
