// Makes copies writable: after a fence, a drain and a verification, or by force.
#include "base/wording.h"
#include "link/access_plan.h"
#include "link/cutover/undo.h"

namespace mq::link {
namespace {

using metadata::LinkedState;

constexpr Duration kPromotionLagMax = 10s;
// How long the source's ends must stand still. A write may have been authorized just before the fence.
constexpr Duration kQuietFenced = 250ms, kQuietUnproven = 1s;
constexpr const char* kWithoutFence = "To do without a fence, stop the producers and promote with --unfenced.";

StepResult checkLag(Cutover& cutover) {
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  for (const auto& [name, status] : cutover.status) {
    if (status.lagMs < 0)
      co_return failure(kPending, "The lag of {} is unknown.{}{}", name, status.detail.empty() ? "" : " ",
                        status.detail);
    if (status.lagMs * 1ms > kPromotionLagMax)
      co_return failure(kRefused, "{} is {} behind the source. Promote it when its lag is under {} s.", name,
                        humanDuration(static_cast<uint64_t>(status.lagMs)), kPromotionLagMax / 1s);
  }
  co_return Result<void>();
}

// An earlier call has made the checks.
bool isPastChecks(const Cutover& cutover) {
  return cutover.fences().size() == cutover.topics.size() && !cutover.request.isDryRun;
}

bool isClosedHere(admin::Context& context, const std::string& topic) {
  const security::AccessPolicy& policy = context.authorizer().policy();
  if (!policy.isOn || policy.allowEveryoneIfNoAcl) return false;
  const security::AccessPolicy open{.isOn = true, .allowEveryoneIfNoAcl = true};
  return security::decide(open, *context.image().security().acls, {}, security::onTopic(admin::Operation::write, topic))
             .reason == security::Decision::Reason::noAclOnResource;
}

Co<Result<Fences>> planMissingFences(Cutover& cutover) {
  std::vector<std::string> names = cutover.names();
  std::erase_if(names, [stored = cutover.fences()](const std::string& name) { return stored.contains(name); });
  if (cutover.request.isUnfenced || names.empty()) co_return Fences();
  if (auto may = co_await checkMayFence(*cutover.source, kWithoutFence); !may) co_return may.failure();
  Result<Fences> fences = co_await planFences(*cutover.source, cutover.leaders.begin()->second.broker, std::move(names),
                                              cutover.request.allowsEveryone);
  if (!fences) co_return std::move(fences);
  for (const auto& [topic, fence] : *fences) {
    if (fence == metadata::SourceFence::denyAndAllow && isClosedHere(cutover.context, topic))
      co_return failure(kRefused,
                        "The topic {} has no ACL, and only the source has {}=true, so both clusters would refuse its "
                        "clients. Add ACLs for them here.",
                        topic, kAllowEveryone);
  }
  co_return std::move(fences);
}

// Before the verification, which can take hours. The step that fences checks again.
StepResult checkFenceable(Cutover& cutover) {
  if (cutover.request.cursor != 0 && !cutover.request.isDryRun) co_return Result<void>();
  const Result<Fences> planned = co_await planMissingFences(cutover);
  co_return planned ? Result<void>() : Result<void>(planned.failure());
}

// The link leaves the settings of a promoted topic alone, so it copies their last changes. Returns those.
Co<Result<Plan>> copySettings(Cutover& cutover) {
  const metadata::Link* link = cutover.context.image().links().byName.find(cutover.request.link);
  if (link == nullptr) co_return failure(kRefused, "The link {} was deleted.", cutover.request.link);
  Result<Plan> plan = co_await planLinkSettings(cutover.context, *cutover.source, *link, cutover.names());
  if (!plan) co_return std::move(plan);
  if (!plan->missingRights.empty())
    co_return failure(kRefused, "The link's user needs {}.", plan->missingRights.front().toString());
  for (const NotCopied& each : plan->notCopied)
    if (each.kind == "topic")
      co_return failure(kPending, "The settings of {} are unknown: {}.", each.name, each.reason);
  if (cutover.request.isDryRun) co_return std::move(plan);
  if (const Result<void> copied = co_await applyPlan(cutover.context, cutover.request.link, *plan); !copied)
    co_return failure(kPending, "The link {}.", copied.failure().message);
  co_return std::move(plan);
}

// The verification depends on cleanup.policy.
StepResult copySettingsBeforeFence(Cutover& cutover) {
  if (cutover.request.cursor != 0 && !cutover.request.isDryRun) co_return Result<void>();
  const Result<Plan> plan = co_await copySettings(cutover);
  co_return plan ? Result<void>() : Result<void>(plan.failure());
}

StepResult copySettingsAfterFence(Cutover& cutover) {
  const Result<Plan> plan = co_await copySettings(cutover);
  if (!plan) co_return plan.failure();
  for (const PlannedTopic& topic : plan->topics)
    if (topic.settings.contains("cleanup.policy"))
      co_return failure(kRefused, "The cleanup.policy of {} has changed at the source. Promote it again.", topic.name);
  for (const NotCopied& each : plan->notCopied)
    cutover.report.warnings.push_back(fmt::format("The setting {} is not copied: {}.", each.name, each.reason));
  co_return Result<void>();
}

// Each round covers what was written during the one before, so that little is left while the producers wait.
StepResult verifyBeforeFence(Cutover& cutover) {
  if (isPastChecks(cutover)) co_return Result<void>();
  int64_t& cursor = cutover.report.cursor;
  if (auto close = co_await checkLag(cutover); !close) co_return close;
  for (; cursor % kCursorRounds != kCursorRounds - 1; ++cursor) {
    cutover.report.progress = (cursor % kCursorRounds) << 48;  // above that of the rounds before
    if (auto equal = co_await verifyRound(cutover); !equal || cutover.request.isDryRun) co_return equal;
  }
  cutover.report.progress = 0;
  co_return Result<void>();
}

// Under load some transaction is always open. One that hangs stays behind the verification, which has ended by now.
StepResult checkDrainable(Cutover& cutover) {
  if (isPastChecks(cutover)) co_return Result<void>();
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  for (const CutoverTopic& topic : cutover.topics) {
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index) {
      const TopicPartition name{topic.name(), index};
      const Offset verified = std::max(topic.verifiedEnd(index), cutover.rows[name].end);
      for (const CutoverTransaction& open : cutover.status.at(name).openTransactions)
        if (open.first <= verified) co_return waitsForTransaction(name, open);
    }
  }
  const auto ends = co_await listSourceOffsets(*cutover.source, cutover.leaders, LogEdge::end);
  co_return ends ? Result<void>() : Result<void>(ends.failure());
}

// The link leaves the ACLs of a promoted topic alone, so it copies their last changes now.
StepResult compareAccess(Cutover& cutover) {
  const metadata::Link* link = cutover.context.image().links().byName.find(cutover.request.link);
  if (isPastChecks(cutover) || link == nullptr) co_return Result<void>();
  const Result<Plan> plan = co_await planLinkAccess(cutover.context, *cutover.source, *link);
  if (!plan) co_return plan.failure();
  for (const std::string& line : differenceLines(*plan)) cutover.report.warnings.push_back("Access differs: " + line);
  if (!plan->refusals.empty()) cutover.report.warnings.push_back("ACLs are not copied: " + plan->refusals.front());
  if (cutover.request.isDryRun || !plan->refusals.empty()) co_return Result<void>();
  const Result<void> copied = co_await applyPlan(cutover.context, cutover.request.link, *plan);
  co_return copied ? copied : Result<void>(failure(kPending, "The link {}.", copied.failure().message));
}

// The proof of a fence is that the link's own login may write before it, and not after it. Returns whether the topics
// are as `mayWrite` expects.
Co<Result<bool>> testFences(Cutover& cutover, std::vector<std::string> names, bool mayWrite) {
  const auto rights = co_await mayWriteAtSource(*cutover.source, cutover.leaders);
  if (!rights) co_return rights.failure();
  std::erase_if(names, [&](const std::string& name) { return rights->contains(name) && rights->at(name) == mayWrite; });
  if (names.empty()) co_return true;
  const char* why = "the source still lets the link's own login write, as a super user or because it ignores ACLs";
  if (mayWrite) why = "the link's own login may not write there anyway, so it cannot test the fence";
  if (!rights->contains(names.front())) why = "the source does not report the rights of the link's login";
  cutover.report.warnings.push_back(
      fmt::format("The fence of {}{} is unproven: {}. Make sure that the producers at the source stop.", names.front(),
                  names.size() > 1 ? " and " + counted(names.size() - 1, "other topic") : "", why));
  co_return false;
}

StepResult checkProvable(Cutover& cutover) {
  std::vector<std::string> names = cutover.names();
  std::erase_if(names, [stored = cutover.fences()](const std::string& name) { return stored.contains(name); });
  if (cutover.request.isUnfenced || names.empty()) co_return Result<void>();
  const Result<bool> tested = co_await testFences(cutover, std::move(names), true);
  co_return tested ? Result<void>() : Result<void>(tested.failure());
}

// The metadata names a fence before it exists, so that no interruption leaves one behind unnoticed.
StepResult fenceSource(Cutover& cutover) {
  if (cutover.request.isUnfenced) co_return Result<void>();
  Result<Fences> added = co_await planMissingFences(cutover);
  if (!added) co_return added.failure();
  if (auto stored = co_await cutover.storeFences(*added); !stored) co_return stored;
  if (auto shown = co_await checkFences(*cutover.source, cutover.leaders, true); shown.errorCode() != kPending)
    co_return shown;
  const Result<void> created = co_await createFences(*cutover.source, cutover.fences());
  if (created.errorCode() == Error::clusterAuthorizationFailed) {
    for (auto& fence : *added) fence.second = metadata::SourceFence::none;
    if (auto stored = co_await cutover.storeFences(*added); !stored) co_return stored;
    co_return failure(kRefused, "The link's user needs Alter on the source cluster for the fence. {}", kWithoutFence);
  }
  if (!created) co_return created;
  co_return co_await checkFences(*cutover.source, cutover.leaders, true);
}

StepResult confirmEnds(Cutover& cutover) {
  const auto verified = cutover.status;
  Result<bool> holds = false;
  if (!cutover.request.isUnfenced) holds = co_await testFences(cutover, cutover.names(), false);
  if (!holds) co_return holds.failure();
  co_await cutover.context.shard().after(*holds ? kQuietFenced : kQuietUnproven);
  if (auto located = co_await locateAtSource(cutover); !located) co_return located;
  if (auto drained = co_await drain(cutover); !drained) co_return drained;
  for (const auto& [name, status] : verified)
    if (cutover.status.at(name).logEnd != status.logEnd)
      co_return failure(kPending, "A producer still writes to {} at the source.", name);
  if (cutover.request.isUnfenced) co_return Result<void>();
  co_return co_await checkFences(*cutover.source, cutover.leaders, true);
}

StepResult commitPromotion(Cutover& cutover) {
  LinkChange change = cutover.change(LinkChange::Kind::promote);
  change.isForced = cutover.request.isForced;
  auto topic = change.topics.begin();
  for (const auto& [name, status] : cutover.status) {
    if (topic->name != name.topic) ++topic;
    topic->partitions.push_back({.index = name.partition, .offset = status.logEnd, .leaderEpoch = status.leaderEpoch});
  }
  return cutover.commit(std::move(change), "PromoteLinkedTopic");
}

StepResult stopCopying(Cutover& cutover) { return cutover.commit(cutover.change(LinkChange::Kind::pause)); }

StepResult countLosses(Cutover& cutover) {
  for (const auto& [name, status] : cutover.status) {
    if (auto replicated = checkReplicated(status); !replicated && !cutover.request.isDryRun) co_return replicated;
    CutoverPartition& row = cutover.rows[name];
    row.end = status.logEnd;
    row.aborted = status.openTransactions;
    if (status.sourceEnd < Offset(0)) continue;
    row.sourceEnd = status.sourceEnd;
    row.lost = std::max<int64_t>(0, row.sourceEnd - row.end);
    row.contactAgeMs = status.contactAgeMs;
  }
  co_return Result<void>();
}

StepResult listPromoted(Cutover& cutover) {
  for (const CutoverTopic& topic : cutover.topics)
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index)
      cutover.rows[{topic.name(), index}].end = topic.promotedEnd(index);
  const CutoverRequest& request = cutover.request;
  if (request.isDryRun || request.isForced || request.isUnfenced) co_return Result<void>();
  co_return co_await restoreFences(cutover);
}

StepResult warnOfUnlinked(Cutover& cutover) {
  const auto source = co_await cutover.source->metadata(std::nullopt);
  const metadata::Link* link = cutover.context.image().links().byName.find(cutover.request.link);
  if (!source || link == nullptr) {
    cutover.report.warnings.emplace_back("It is unknown whether the source has topics that are not linked yet.");
    co_return Result<void>();
  }
  const Result<Selection> selection = Selection::of(*link);
  if (!selection) co_return selection.failure();
  for (const auto& topic : source->topics) {
    const std::string name = topic.name.value_or("");
    if (!topic.isInternal && selection->hasTopic(name) && !std::ranges::binary_search(cutover.request.topics, name) &&
        !wasTakenOver(cutover.context.image(), cutover.request.link, name))
      cutover.report.warnings.push_back(fmt::format("The topic {} is not linked, so it stays at the source.", name));
  }
  co_return Result<void>();
}

constexpr LinkedState kReturnStates[] = {LinkedState::returning, LinkedState::returned};
constexpr CutoverStep kRefusalSteps[] = {{"check", requireFollowing}};
constexpr CutoverStep kListingSteps[] = {{"switch", listPromoted}};
constexpr size_t kStepsBeforeFence = 9;
constexpr CutoverStep kPromotionSteps[] = {
    {"check", requireFollowing},
    {"check", locateAtSource},
    {"check", checkFenceable},
    {"check", copySettingsBeforeFence},
    {"verify", verifyBeforeFence},
    {"check", requireSourceStarts},
    {"check", checkDrainable},
    {"check", compareAccess},
    {"check", checkProvable},
    {"fence", fenceSource},
    {"drain", drain},
    {"drain", verifyTail},
    {"drain", confirmEnds},
    {"switch", copySettingsAfterFence},
    {"switch", commitPromotion},
};
constexpr CutoverStep kForcedSteps[] = {
    {"check", stopCopying}, {"check", readStatus}, {"check", countLosses}, {"switch", commitPromotion}};

}  // namespace

Co<Result<CutoverReport>> promoteTopics(CutoverCaller caller, CutoverRequest request) {
  std::span<const CutoverStep> steps = kPromotionSteps;
  if (request.isDryRun) steps = steps.first(kStepsBeforeFence);
  if (request.isForced) steps = kForcedSteps;
  const bool expectsAll = request.topics.empty() && !request.isForced;
  Cutover cutover(caller, std::move(request));
  if (auto opened = cutover.open(); !opened) co_return opened.failure();
  if (cutover.request.givesUp) co_return cutover.finish(co_await undoPromotion(cutover));
  Result<void> outcome = co_await cutover.run(kReturnStates, kRefusalSteps);
  if (outcome) outcome = co_await cutover.run(kCopyStates, steps);
  if (outcome) outcome = co_await cutover.run(kOnlyPromoted, kListingSteps);
  if (outcome && expectsAll) outcome = co_await warnOfUnlinked(cutover);
  if (cutover.request.isForced) co_return cutover.finish(outcome);
  co_return co_await finishOrUndo(cutover, std::move(outcome), undoPromotion);
}

}  // namespace mq::link
