#include "link/concerns.h"

#include <ranges>

#include "link/progress.h"
#include "link/selection.h"
#include "link/sync.h"

namespace mq::link {
namespace {

constexpr auto kLagOfConcern = std::chrono::minutes(10);
constexpr size_t kRisksMax = 3;  // the link's status lists all

std::string_view cureOfStop(metadata::StopReason reason) {
  using enum metadata::StopReason;
  switch (reason) {
    case diverged: return "link rewind";
    case gap: return "link copy-anew";
    case tooFarBehind:
    case policyChanged:
    case topicRecreated: return {};  // a command would lose records, so the operator must choose
    case topicDeleted: return "link promote --force";
    default: return "link resume";
  }
}

// After the cut-over, a source that is switched off is no fault.
Concern sourceUnwatched(const std::string& detail) {
  return {admin::ConditionId::linkIncomplete, "the source cannot be watched after the promotion: " + detail};
}

}  // namespace

std::string commandOnTopic(std::string_view command, const std::string& topic) {
  return fmt::format("mq {} {}{}", command, topic.starts_with('-') ? "-- " : "", topic);
}

std::string lacksSourceRecords(const std::string& topic, OffsetRange offsets) {
  return fmt::format("the source has the offsets {} to {}, which the copy has deleted; '{}' copies them", offsets.first,
                     offsets.end - 1, commandOnTopic("link copy-anew", topic));
}

std::optional<Concern> concernOf(const std::string& name, const metadata::LinkedTopic& topic,
                                 const metadata::LinkState& links) {
  using enum admin::ConditionId;
  if (topic.state == metadata::LinkedState::stopped) {
    const std::string_view cure = cureOfStop(topic.reason);
    const std::string next = cure.empty() ? "mq help migration" : commandOnTopic(cure, name);
    if (topic.reason == metadata::StopReason::paused) return Concern{linkIncomplete, "the copy is paused", next};
    return Concern{linkStopped, fmt::format("{}: {}", metadata::toString(topic.reason), topic.detail), next};
  }
  const bool isFenced = topic.fence != metadata::SourceFence::none;
  if (topic.state == metadata::LinkedState::returning || (topic.state == metadata::LinkedState::returned && isFenced))
    return Concern{linkIncomplete, "producers are refused until the return is finished",
                   commandOnTopic("link return", name)};
  if (topic.isCopy() && isFenced)
    return Concern{linkIncomplete, "both clusters refuse producers until the promotion is finished",
                   commandOnTopic("link promote", name)};
  // Only a return creates a link without patterns.
  if (const metadata::Link* owner = links.byName.find(topic.link);
      topic.isCopy() && owner != nullptr && owner->topics.empty())
    return Concern{linkIncomplete, "producers are refused until the other cluster has finished its return"};
  return std::nullopt;
}

std::optional<Concern> concernOf(const PartitionStatus& status, const metadata::LinkedTopic& topic) {
  using enum admin::ConditionId;
  if (status.lateWrites)
    return Concern{linkLateWrites,
                   fmt::format("only the source has its offsets {0} to {1}; fetch them with: mq consume -t {2} -p {3} "
                               "-o {0} -e -J -b SOURCE | mq produce -t {2} -p {3} -J -b TARGET",
                               status.lateWrites->first, status.lateWrites->end.value() - 1, status.name.topic,
                               status.name.partition)};
  const bool isFailing = status.problem != Problem::none;
  if (isFailing && topic.state == metadata::LinkedState::promoted) return sourceUnwatched(status.detail);
  if (topic.state != metadata::LinkedState::following) return std::nullopt;
  if (isFailing) return Concern{linkFailing, status.detail};
  if (status.lagTime && *status.lagTime > kLagOfConcern && !Progress::of(status).timeLeftMs())
    return Concern{linkLagging,
                   fmt::format("the copy is over {} minutes behind and is not catching up", kLagOfConcern.count())};
  return std::nullopt;
}

std::vector<Concern> concernsOf(const SyncStatus& status, const metadata::LinkState& links) {
  using enum admin::ConditionId;
  std::vector<Concern> concerns;
  const auto check = [&](const CopyStatus& copy, std::string_view what) {
    if (copy.problem == Problem::none) return;
    concerns.push_back(isPastCutover(links, status.link)
                           ? sourceUnwatched(copy.detail)
                           : Concern{linkFailing, fmt::format("{} are not copied: {}", what, copy.detail)});
  };
  check(status.offsets, "group offsets");
  if (const auto& groups = status.movedButAtSource; !groups.empty())
    concerns.push_back({linkIncomplete, fmt::format("group {} has moved here, but has members at the source; stop them",
                                                    quoteShort(groups.front()))});
  if (!status.topics) return concerns;
  check(*status.topics, "new topics and settings");
  if (const auto& rights = status.plan.missingRights; !rights.empty())
    concerns.push_back({linkIncomplete, "the login at the source lacks " + rights.front().toString()});
  const auto& omitted = status.plan.notCopied;
  const auto isMissingTopic = [](const NotCopied& item) { return item.kind == "topic" && !item.isIntended; };
  if (const auto first = std::ranges::find_if(omitted, isMissingTopic); first != omitted.end())
    concerns.push_back({linkIncomplete, fmt::format("the topic {} is not copied: {}", first->name, first->reason)});
  for (const AccessDifference& difference : status.plan.differences | std::views::take(kRisksMax))
    if (difference.isRisk) concerns.push_back({linkIncomplete, escapeText(difference.text), difference.next});
  return concerns;
}

}  // namespace mq::link
