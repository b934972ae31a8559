#include "api/explain/migration.h"

#include "api/cluster_access.h"
#include "api/link_survey.h"
#include "base/escape.h"

namespace mq::api {
namespace {

std::string linkLagSentence(const link::Progress& progress) {
  if (!progress.lagRecords) return "The lag is unknown.";
  if (progress.lagRecords == 0) return "The copy has caught up.";
  const std::optional<int64_t> left = progress.timeLeftMs();
  return fmt::format("The copy is {}{} behind, and {}.", counted(static_cast<uint64_t>(*progress.lagRecords), "record"),
                     progress.lagMs ? " and " + monitor::spanText(*progress.lagMs) : "",
                     left ? "will catch up in " + monitor::spanText(*left) : "the lag is not shrinking");
}

}  // namespace

Co<void> explainLinkedTopic(Call& call, TopicScope scope, Explanation& into) {
  const metadata::TopicRef topic = call.context.image().topic(scope.topic);
  const metadata::LinkedTopicRef linked = topic ? call.context.image().links().topic(topic->id) : nullptr;
  if (!linked || linked->link.empty()) co_return;
  LinkedTopicView view{topic, linked};
  std::set<NodeId> unavailable;
  co_await surveyLinkedTopics(call, std::span(&view, 1), unavailable);
  into.unavailableBrokers.assign(unavailable.begin(), unavailable.end());
  if (scope.partition) std::erase_if(view.partitions, [&](const auto& one) { return one.index != scope.partition; });

  const std::string status = "mq link status " + operandWords({linked->link});
  into.findings.push_back(
      {.cause = "topic-linked",
       .summary = fmt::format("The topic is {} in the link {}, so it {} writes.", metadata::toString(linked->state),
                              linked->link, linked->isWritable() ? "takes" : "refuses"),
       .evidence = {linked->isCopy() ? linkLagSentence(view.progress()) : "The link no longer copies it."},
       .next = status});
  const std::optional<link::Concern> concern = view.concern();
  if (!concern) co_return;
  const admin::ConditionRow& row = admin::rowOf(concern->id);
  const bool maySeeSource = isAllowedOnCluster(call, admin::Operation::describe);
  into.findings.push_back({.cause = std::string(row.name),
                           .severity = row.isProblem ? Severity::problem : Severity::warning,
                           .summary = fmt::format("The link {} reports that {}.", linked->link, row.summary),
                           .evidence = {maySeeSource ? concern->reason : "The reason needs Describe on the cluster."},
                           .next = concern->next.empty() ? status : concern->next});
}

Co<void> explainLinkedGroups(Call& call, std::optional<std::string> group, Explanation& into) {
  const metadata::ImageRef image = call.context.feed().image();
  const bool maySeeSource = isAllowedOnCluster(call, admin::Operation::describe);
  std::set<NodeId> unavailable;
  for (const auto& entry : image->links().byName) {
    const LinkSyncView sync = co_await surveyLinkSync(call, entry.first, unavailable);
    for (const LinkedGroupView& view : sync.groups) {
      if (view.waitsFor.empty() || (group && view.group != *group)) continue;
      if (!call.context.allows(call.principal, security::onGroup(admin::Operation::describe, view.group))) continue;
      into.findings.push_back(
          {.cause = std::string(kWaitsForSourceCause),
           .severity = Severity::warning,
           .summary = fmt::format("Members cannot join the group {} until it has moved from the source of the link {}.",
                                  quoteShort(view.group), entry.first),
           .evidence = {maySeeSource ? view.waitsFor : "The reason needs Describe on the cluster.",
                        "mq link release ends the wait, but records may then be read twice."},
           .next = "mq link status " + operandWords({entry.first}),
           .subject = Subject{Subject::Kind::group, view.group}});
    }
  }
  into.unavailableBrokers.assign(unavailable.begin(), unavailable.end());
}

}  // namespace mq::api
