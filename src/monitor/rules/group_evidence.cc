#include "monitor/rules/group_evidence.h"

#include "monitor/causes.h"
#include "monitor/rules/clients.h"
#include "monitor/rules/group_backlog.h"
#include "share/view.h"

namespace mq::monitor {
namespace {

std::vector<std::string> resourcesOfGroup(const GroupEvidence& group, const Finding& finding) {
  constexpr size_t kResourcesOfGroupMax = 200;
  std::set<std::string> resources;
  if (std::ranges::count(finding.involves, Subject::Kind::topic, &Subject::kind) == 0)
    for (const std::string& topic : group.topics())
      if (resources.size() < kResourcesOfGroupMax) resources.insert("topic:" + topic);
  for (const coordinator::MemberStatus& member : group.status().members)
    if (resources.size() < kResourcesOfGroupMax) resources.insert("client:" + member.clientId);
  for (const coordinator::Departure& gone : std::views::reverse(group.history.departures))
    if (resources.size() < kResourcesOfGroupMax) resources.insert("client:" + gone.member.clientId);
  return {resources.begin(), resources.end()};
}

// Such a group never has members, and its lag is the dead letters since the last redrive.
void explainRedrive(const Backlog& backlog, std::vector<Finding>& into) {
  const std::string group = backlog.status.id.substr(0, backlog.status.id.size() - share::kRedriveSuffix.size());
  into.push_back({.cause = "share-redrive-progress",
                  .summary = fmt::format("Group {} keeps the progress of redrives for group {}. Its lag is the "
                                         "dead letters since the last one.",
                                         backlog.group.name(), quoteShort(group)),
                  .evidence = {backlog.lagText()},
                  .next = "mq share redrive --dry-run " + operandWords({group})});
}

void explainLag(const GroupEvidence& group, std::vector<Finding>& into) {
  Backlog backlog(group);
  const bool hasMembers = !backlog.status.members.empty();
  if (backlog.isShare() && !hasMembers && backlog.status.id.ends_with(share::kRedriveSuffix))
    return explainRedrive(backlog, into);
  const size_t before = into.size();
  explainOffsets(backlog, into);
  if (explainAbsence(backlog, into)) return;
  explainStalls(backlog, into);
  const bool isExplained = std::ranges::any_of(into | std::views::drop(before), [](const Finding& one) {
    return one.isProblem() || (one.isConcern() && one.cause == "no-commits");
  });
  // Partitions without an owner say nothing about the speed of the members.
  if (!backlog.isShare() && hasMembers && backlog.status.isSettled())
    std::erase_if(backlog.lagging, [](const Lagging& one) { return one.owner == nullptr; });
  if (!isExplained && backlog.present.partitions > 0) explainPace(backlog, into);
}

// Members without partitions, and topics that only some members subscribe to.
void describeMembers(const coordinator::GroupStatus& status, std::vector<std::string>& evidence) {
  std::vector<std::string> idle, lines;
  std::map<std::set<std::string>, std::vector<const MemberStatus*>> bySubscription;
  for (const MemberStatus& member : status.members) {
    if (!member.subscribed.empty()) bySubscription[member.subscribed].push_back(&member);
    if (std::ranges::all_of(member.assigned, [](const auto& topic) { return topic.second.empty(); }))
      idle.push_back(shortNameOf(member));
  }
  if (status.isSettled() && !idle.empty() && idle.size() < status.members.size())
    evidence.push_back(fmt::format("{} of {} members {} no partitions{}: {}.", idle.size(), status.members.size(),
                                   idle.size() == 1 ? "has" : "have",
                                   status.protocol.empty() ? "" : " from the assignor " + quoteShort(status.protocol),
                                   someOf(idle)));
  if (bySubscription.size() < 2) return;
  for (const auto& [topics, members] : bySubscription)
    lines.push_back(
        fmt::format("Member {} {} to {}.", shortNameOf(*members.front()),
                    members.size() > 1 ? fmt::format("and {} more subscribe", members.size() - 1) : "subscribes",
                    escapeText(someNames(topics))));
  cutEvidence(lines, kLaggingShown);
  evidence.emplace_back("The subscriptions of the members differ.");
  evidence.insert(evidence.end(), lines.begin(), lines.end());
}

}  // namespace

std::set<std::string> GroupEvidence::topics() const {
  std::set<std::string> names;
  for (const auto& entry : status().offsets) names.insert(entry.first);
  for (const coordinator::MemberStatus& member : status().members) {
    names.insert(member.subscribed.begin(), member.subscribed.end());
    for (const auto& entry : member.assigned) names.insert(entry.first);
  }
  return names;
}

std::vector<Finding> findingsOf(const GroupEvidence& group) {
  std::vector<Finding> findings;
  explainRebalances(group, findings);
  for (Finding& finding : findings)
    if (finding.next.empty()) finding.next = group.command("mq group history");
  explainLag(group, findings);
  if (!findings.empty())
    describeMembers(group.status(), std::ranges::min_element(findings, {}, &Finding::severity)->evidence);
  for (Finding& finding : findings) {
    finding.subject = {Subject::Kind::group, group.status().id};
    if (finding.next.empty()) finding.next = group.command("mq group lag");
    finding.weight = admin::totalOf(group.view.lags()).records;
    if (finding.isConcern()) finding.resources = resourcesOfGroup(group, finding);
    finding.affects = {finding.subject->key()};
    if (hasWord("records-skipped partitions-unavailable", finding.cause) && !group.status().members.empty())
      std::erase(finding.affects = finding.keys(), finding.subject->key());  // a Fetch names no group
  }
  return findings;
}

std::string kickCommand(const GroupEvidence& group, const coordinator::MemberStatus& member) {
  return fmt::format("mq group kick {}", operandWords({group.status().id, member.instance.value_or(member.id)}));
}

}  // namespace mq::monitor
