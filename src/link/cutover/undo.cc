#include "link/cutover/undo.h"

#include <fmt/ranges.h>

#include "link/cutover/follow.h"

namespace mq::link {
namespace {

using metadata::LinkedState;
using metadata::SourceFence;

constexpr Duration kUndoTriedFor = 3s;

// This broker's metadata may lack a promotion, whose fence must stay, or a fence. The controller pauses only a copy.
StepResult confirmCopies(Cutover& cutover) {
  if (!cutover.fences().empty() || cutover.request.givesUp) {
    LinkChange check = cutover.change(LinkChange::Kind::pause);
    check.validateOnly = true;
    if (auto confirmed = co_await cutover.commit(std::move(check)); !confirmed) co_return confirmed;
  }
  std::erase_if(cutover.topics, [](const CutoverTopic& topic) { return topic.linked->fence == SourceFence::none; });
  co_return Result<void>();
}

StepResult liftOwnFences(Cutover& cutover) {
  Fences own = cutover.fences();
  std::erase_if(own, [](const auto& fence) { return fence.second == SourceFence::inherited; });
  Result<Fences> missing = Fences();
  if (!own.empty()) {
    missing = co_await missingFences(*cutover.source, own);
    if (!missing) co_return missing.failure();
    if (auto deleted = co_await deleteFences(*cutover.source, own); !deleted) co_return deleted;
  }
  const Result<void> forgotten = co_await forgetFences(cutover);
  if (!forgotten && isPending(forgotten.errorCode())) co_return forgotten;
  if (!forgotten) {
    // Another call has promoted the topics since confirmCopies().
    if (auto restored = co_await restoreFences(cutover); !restored) co_return restored;
    co_return Failure(kPending, forgotten.failure().message);
  }
  cutover.report.warnings.emplace_back(own.size() == cutover.topics.size()
                                           ? "The promotion was undone, so the source takes writes again."
                                           : "The promotion was undone. The source keeps the ACLs that it had before.");
  if (!missing->empty())
    cutover.report.warnings.push_back(fmt::format(
        "The source did not have the fence of {} yet, and a slow source may still create it. Then remove its "
        "ACLs at the source; see: mq help migration",
        missing->begin()->first));
  co_return Result<void>();
}

// The controller decides first, because another call may be finishing the return.
StepResult makeWritableAgain(Cutover& cutover) {
  if (auto resumed = co_await cutover.commit(cutover.change(LinkChange::Kind::resume), "CancelLinkReturn"); !resumed)
    co_return resumed;
  cutover.report.warnings.emplace_back("The return was undone, so this cluster takes writes again.");
  std::erase_if(cutover.topics, [](const CutoverTopic& topic) { return topic.linked->state != LinkedState::promoted; });
  co_return co_await restoreFences(cutover);
}

// A topic that has returned cannot go back, but a source that is mq may still refuse writes.
StepResult releaseSource(Cutover& cutover) {
  if (cutover.request.asProducer) co_return Result<void>();
  const Result<bool> isMq = co_await isSourceMq(*cutover.source);
  if (!isMq) co_return isMq.failure();
  if (!*isMq) co_return Result<void>();
  if (auto located = co_await locateAtSource(cutover); !located) co_return located;
  co_return co_await askSourceToFollow(cutover, FollowStage::finish);
}

constexpr CutoverStep kUnfenceSteps[] = {{"fence", confirmCopies}, {"fence", liftFences}, {"fence", forgetFences}};
constexpr CutoverStep kUndoPromotionSteps[] = {{"fence", confirmCopies}, {"fence", liftOwnFences}};
constexpr CutoverStep kUndoReturnSteps[] = {{"fence", makeWritableAgain}};
constexpr CutoverStep kReleaseSteps[] = {{"switch", releaseSource}};

}  // namespace

StepResult checkStoredFences(Cutover& cutover, bool isFenced) {
  SourceLeaders leaders = cutover.leaders;
  std::erase_if(leaders,
                [fences = cutover.fences()](const auto& leader) { return !fences.contains(leader.first.topic); });
  return checkFences(*cutover.source, std::move(leaders), isFenced);
}

StepResult liftFences(Cutover& cutover) {
  const Fences fences = cutover.fences();
  if (fences.empty()) co_return Result<void>();
  if (auto deleted = co_await deleteFences(*cutover.source, fences); !deleted) co_return deleted;
  co_return co_await checkStoredFences(cutover, false);
}

StepResult forgetFences(Cutover& cutover) {
  Fences fences = cutover.fences();
  for (auto& fence : fences) fence.second = SourceFence::none;
  return cutover.storeFences(fences);
}

StepResult unfenceCopies(Cutover& cutover) { return cutover.run(kCopyStates, kUnfenceSteps); }

StepResult restoreFences(Cutover& cutover) {
  if (cutover.fences().empty()) co_return Result<void>();
  const Result<Fences> missing = co_await missingFences(*cutover.source, cutover.fences());
  if (missing && missing->empty()) co_return Result<void>();
  Result<void> done;
  if (missing) {
    // This broker's metadata may lack a return. The controller accepts this only for promoted topics.
    LinkChange check = cutover.change(LinkChange::Kind::promote);
    check.validateOnly = true;
    done = co_await cutover.commit(std::move(check));
    if (done) done = co_await createFences(*cutover.source, *missing);
  } else {
    done = missing.failure();
  }
  cutover.report.warnings.push_back(
      done ? "The source is fenced again."
           : fmt::format(
                 "The source may not be fenced ({}). Keep its producers stopped; another promotion restores the fence.",
                 done.failure().message));
  co_return Result<void>();
}

StepResult undoPromotion(Cutover& cutover) {
  if (cutover.request.isDryRun) return Result<void>();
  return cutover.run(kCopyStates, kUndoPromotionSteps);
}

StepResult undoReturn(Cutover& cutover) {
  if (cutover.request.isDryRun) co_return Result<void>();
  if (auto undone = co_await cutover.run(kOnlyReturning, kUndoReturnSteps); !undone) co_return undone;
  co_return co_await cutover.run(kOnlyReturned, kReleaseSteps);
}

Co<Result<CutoverReport>> finishOrUndo(Cutover& cutover, Result<void> outcome, StepResult (*undo)(Cutover&)) {
  if (outcome || isPending(outcome.errorCode()) || cutover.request.isDryRun) co_return cutover.finish(outcome);
  std::vector<std::string>& sentences = cutover.report.warnings;
  sentences = {cutover.finish(outcome).failure().message};
  Shard& shard = cutover.context.shard();
  for (const Instant limit = shard.now() + kUndoTriedFor;; co_await shard.after(200ms)) {
    const Result<void> undone = co_await undo(cutover);
    if (undone) break;
    if (isPending(undone.errorCode()) && shard.now() < limit) continue;
    sentences.emplace_back("It could not be undone, so both clusters may refuse writes until you repeat the command.");
    break;
  }
  co_return failure(kRefused, "{}", fmt::join(sentences, " "));
}

}  // namespace mq::link
