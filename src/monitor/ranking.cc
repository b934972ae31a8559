#include "monitor/ranking.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/name_pattern.h"
#include "monitor/causes.h"

namespace mq::monitor {
namespace {

constexpr size_t kAlikeMin = 3, kAlikeKeptMax = 10;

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

// A new coordinator does not know how a group has stopped, and assumes the worst. So the unread records count too.
void rankStoppedGroups(std::vector<Finding>& findings) {
  constexpr int64_t kFarMore = 100;
  const auto isStopped = [](const Finding& finding) { return finding.cause == "consumer-absent"; };
  int64_t mostOfWarnings = 0;
  for (const Finding& finding : findings)
    if (isStopped(finding) && finding.severity == Severity::warning)
      mostOfWarnings = std::max(mostOfWarnings, finding.weight);
  for (Finding& finding : findings)
    if (isStopped(finding) && finding.isProblem() && finding.weight < mostOfWarnings / kFarMore)
      finding.severity = Severity::warning;
}

std::string errorOf(const Finding& finding) {
  for (const std::string& key : finding.resources)
    if (key.starts_with("error:")) return key.substr(key.find(':') + 1);
  return "";
}

bool isInvolved(const Finding& finding, const Subject& subject) {
  return std::ranges::count(involvedIn(finding), subject) > 0;
}

bool isAffectedBy(const Finding& cause, const std::vector<std::string>& keys) {
  std::map<std::string_view, bool> byKind;
  for (const std::string_view key : cause.affects)
    byKind[key.substr(0, key.find(':'))] |= std::ranges::count(keys, key) > 0;
  return std::ranges::all_of(byKind, [](const auto& kind) { return kind.second; });
}

// Null if one of its subjects has no known cause.
Finding* findCause(const Finding& symptom, const std::vector<std::pair<Finding*, Cause>>& causes) {
  const std::string name = errorOf(symptom).empty() ? symptom.cause : errorOf(symptom);
  const std::vector<std::string> keys = symptom.keys();
  const auto isOfGroup = [](const Finding& one) { return one.subject && one.subject->kind == Subject::Kind::group; };
  Finding* found = nullptr;
  for (const Subject& subject : involvedIn(symptom)) {
    const auto cause = std::ranges::find_if(causes, [&](const auto& entry) {
      const auto& [one, row] = entry;
      if (isOfGroup(*one) && isOfGroup(symptom) && one->subject != symptom.subject) return false;
      return hasWord(row.explains, name) && (row.role == Cause::Role::hidden || one->severity <= symptom.severity) &&
             (row.role == Cause::Role::global ||
              (one->affects.empty() ? isInvolved(*one, subject) : isAffectedBy(*one, keys)));
    });
    if (cause == causes.end()) return nullptr;
    found = cause->first;
  }
  return found;
}

// Sets `like` where at least `least` findings differ only in names of one pattern.
void markAlike(std::vector<Finding>& findings, size_t least, std::string (*patternOf)(std::string_view)) {
  std::map<std::pair<std::string, std::string>, std::vector<Finding*>> alike;
  for (Finding& one : findings) {
    if (!one.like.empty() || !one.subject || one.subject->kind < Subject::Kind::topic) continue;
    const std::string pattern = Subject{one.subject->kind, patternOf(one.subject->name)}.toString();
    alike[{one.cause, errorOf(one).empty() ? pattern : pattern + " with " + errorOf(one)}].push_back(&one);
  }
  for (const auto& [key, members] : alike)
    for (Finding* one : members) one->like = members.size() >= least ? key.second : "";
}

// A problem does harm already, so its subject counts first. Of the warnings, those with a deadline come first.
auto rankOf(const Finding& finding) {
  const bool isRisk = causeNamed(finding.cause).role == Cause::Role::risk;
  const int64_t deadline = finding.isProblem() ? 0 : finding.harmInMs.value_or(INT64_MAX);
  const Subject::Kind kind = finding.subject ? finding.subject->kind : Subject::Kind::cluster;
  return std::tuple(finding.severity, !finding.symptomOf.empty(), isRisk, deadline, kind, finding.harmInMs.value_or(0),
                    -finding.weight);
}

}  // namespace

void markSymptoms(std::vector<Finding>& findings) {
  dropRepeatedDiskLevels(findings);
  rankStoppedGroups(findings);
  std::vector<std::pair<Finding*, Cause>> causes;
  for (Finding& finding : findings)
    if (const Cause row = causeNamed(finding.cause);
        finding.isConcern() && !row.explains.empty() && !isDiskLevel(finding))
      causes.emplace_back(&finding, row);
  std::map<const Finding*, Finding*> causeOf;  // only for look-ups
  for (const Finding& finding : findings)
    causeOf[&finding] = finding.isConcern() ? findCause(finding, causes) : nullptr;
  for (Finding& symptom : findings) {
    Finding* root = causeOf[&symptom];
    for (size_t steps = 0; causeOf[root] != nullptr && steps < causes.size(); ++steps) root = causeOf[root];
    symptom.symptomOf = root != nullptr ? root->cause : "";
    if (root == nullptr) continue;
    root->severity = std::min(root->severity, symptom.severity);
    if (!isSymptomOf(symptom, *root)) symptom.involves.push_back(involvedIn(*root).front());
  }
}

bool isSymptomOf(const Finding& symptom, const Finding& cause) {
  return symptom.symptomOf == cause.cause &&
         std::ranges::any_of(involvedIn(symptom), [&](const Subject& subject) { return isInvolved(cause, subject); });
}

void sortByUrgency(std::vector<Finding>& findings) {
  using Rank = decltype(rankOf(Finding()));
  std::multimap<Rank, Finding> ranked;
  for (Finding& one : findings) {
    const Rank rank = one.isConcern() ? rankOf(one) : rankOf({.severity = Severity::info});
    ranked.emplace(rank, std::move(one));
  }
  std::ranges::move(std::views::values(ranked), findings.begin());
}

size_t rankConcerns(std::vector<Finding>& findings, size_t limit) {
  std::erase_if(findings, [](const Finding& finding) { return !finding.isConcern(); });
  sortByUrgency(findings);
  markAlike(findings, kAlikeMin, namePattern);
  markAlike(findings, kAlikeKeptMax,
            [](std::string_view name) { return std::string(name.substr(0, name.find_first_of("-_.", 1))) + "*"; });
  using Key = std::tuple<std::string, std::string, Severity>;
  std::map<Key, size_t> places, first;
  const bool isTooMany =
      findings.size() > limit || std::ranges::any_of(findings, [](const Finding& one) { return one.similar > 0; });
  size_t wanted = 0;
  for (const Finding& one : findings) {
    size_t& count = places[{one.cause, one.like, one.severity}];
    if (isTooMany && !one.like.empty() && count == kAlikeKeptMax) continue;
    ++count;
    ++wanted;
  }
  for (; wanted > limit; --wanted)
    --std::ranges::max_element(places, {}, [](const auto& row) { return row.second; })->second;
  std::vector<Finding> kept;
  for (Finding& one : findings) {
    const Key key{one.cause, one.like, one.severity};
    if (places[key] > 0) {
      --places[key];
      first.try_emplace(key, kept.size());
      kept.push_back(std::move(one));
    } else if (!one.like.empty() && first.contains(key)) {
      kept[first[key]].similar += 1 + one.similar;
    }
  }
  const size_t dropped = findings.size() - kept.size();
  findings = std::move(kept);
  return dropped;
}

}  // namespace mq::monitor
