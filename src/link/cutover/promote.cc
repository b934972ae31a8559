// Makes copies writable: after a fence, a drain and a verification, or by force.
#include "base/wording.h"
#include "link/cutover/steps.h"
#include "link/selection.h"

namespace mq::link {
namespace {

using metadata::LinkedState;

constexpr Duration kPromotionLagMax = 10s;
// How long the source's ends must stand still. A write may have been authorized just before the fence.
constexpr Duration kQuietFenced = 250ms, kQuietUnfenced = 1s;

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

Co<Result<Fences>> planMissingFences(Cutover& cutover) {
  std::vector<std::string> names = cutover.names();
  std::erase_if(names, [stored = cutover.fences()](const std::string& name) { return stored.contains(name); });
  if (cutover.request.isUnfenced || names.empty()) return Result<Fences>();
  return planFences(*cutover.source, cutover.leaders.begin()->second.broker, std::move(names),
                    cutover.request.allowsEveryone);
}

// Each round covers what was written during the one before, so that little is left while the producers wait.
StepResult verifyBeforeFence(Cutover& cutover) {
  if (cutover.fences().size() == cutover.topics.size() && !cutover.request.isDryRun) co_return Result<void>();
  int64_t& cursor = cutover.report.cursor;
  if (cutover.request.cursor == 0 || cutover.request.isDryRun)
    if (const auto planned = co_await planMissingFences(cutover); !planned) co_return planned.failure();
  if (auto close = co_await checkLag(cutover); !close) co_return close;
  for (; cursor % kCursorRounds != kCursorRounds - 1; ++cursor) {
    cutover.report.progress = (cursor % kCursorRounds) << 48;  // above that of the rounds before
    if (auto equal = co_await verifyRound(cutover); !equal || cutover.request.isDryRun) co_return equal;
  }
  cutover.report.progress = 0;
  co_return Result<void>();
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
    co_return failure(kRefused,
                      "The link's user needs Alter on the source cluster to fence it. Grant that, or stop the "
                      "producers and promote with --unfenced.");
  }
  if (!created) co_return created;
  co_return co_await checkFences(*cutover.source, cutover.leaders, true);
}

StepResult confirmEnds(Cutover& cutover) {
  const auto verified = cutover.status;
  co_await cutover.context.shard().after(cutover.request.isUnfenced ? kQuietUnfenced : kQuietFenced);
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
  co_return Result<void>();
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
    if (!topic.isInternal && selection->hasTopic(name) && !std::ranges::binary_search(cutover.request.topics, name))
      cutover.report.warnings.push_back(fmt::format("The topic {} is not linked, so it stays at the source.", name));
  }
  co_return Result<void>();
}

constexpr LinkedState kReturnStates[] = {LinkedState::returning, LinkedState::returned};
constexpr LinkedState kPromotedState[] = {LinkedState::promoted};
constexpr CutoverStep kRefusalSteps[] = {{"check", requireFollowing}};
constexpr CutoverStep kListingSteps[] = {{"switch", listPromoted}};
constexpr size_t kStepsBeforeFence = 3;
constexpr CutoverStep kPromotionSteps[] = {
    {"check", requireFollowing},
    {"check", locateAtSource},
    {"verify", verifyBeforeFence},
    {"fence", fenceSource},
    {"drain", drain},
    {"drain", verifyTail},
    {"drain", confirmEnds},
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
  Result<void> outcome = co_await cutover.run(kReturnStates, kRefusalSteps);
  if (outcome) outcome = co_await cutover.run(kCopyStates, steps);
  if (!outcome && !cutover.fences().empty() && cutover.topics.front().linked->isCopy()) {
    const std::string note = "The source stays fenced until the topics are promoted or returned.";
    cutover.report.warnings.push_back(note);
    if (!isPending(outcome.errorCode())) outcome = failure(kRefused, "{} {}", outcome.failure().message, note);
  }
  if (outcome) outcome = co_await cutover.run(kPromotedState, kListingSteps);
  if (outcome && expectsAll) outcome = co_await warnOfUnlinked(cutover);
  co_return cutover.finish(outcome);
}

}  // namespace mq::link
