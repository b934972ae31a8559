// Cutover: the state of one call, and the steps that several operations share.
#pragma once
#include <span>

#include "link/cutover/cutover.h"
#include "link/cutover/fence.h"
#include "link/cutover/pending.h"

namespace mq::link {

using LinkChange = planner::AlterLinkRequest;
using StepResult = Co<Result<void>>;

struct CutoverTopic {
  metadata::TopicRef topic;
  metadata::LinkedTopicRef linked;

  const std::string& name() const { return topic->name; }
  Offset promotedEnd(int32_t index) const;  // 0 for a partition that was added later
  Offset verifiedEnd(int32_t index) const;
};

struct Cutover;
struct CutoverStep {
  std::string_view name;
  StepResult (*run)(Cutover&);
};

struct Cutover : CutoverCaller {
  Cutover(CutoverCaller caller, CutoverRequest asked) : CutoverCaller(caller), request(std::move(asked)) {}

  Result<void> open();  // finds and authorizes the link and the topics
  // Runs the steps in order, if some of the requested topics are in one of the states.
  StepResult run(std::span<const metadata::LinkedState> states, std::span<const CutoverStep> steps);
  Result<CutoverReport> finish(const Result<void>& outcome);

  // These work on `topics`.
  std::vector<std::string> names() const;
  Fences fences() const;
  LinkChange change(LinkChange::Kind kind) const;
  StepResult commit(LinkChange linkChange, std::string_view auditAction = "");  // renews `topics`
  StepResult storeFences(const Fences& changed);
  std::vector<JobRequest> jobs(JobKind kind) const;  // after locateAtSource()
  Co<std::vector<JobProgress>> poll(std::vector<JobRequest> requests);
  Result<void> outcomeOf(const std::vector<JobProgress>& progress);

  CutoverRequest request;
  CutoverReport report;
  std::map<TopicPartition, CutoverPartition> rows;  // of the report
  std::shared_ptr<Source> source;
  std::vector<CutoverTopic> topics;                // of the running steps
  SourceLeaders leaders;                           // from locateAtSource()
  std::map<TopicPartition, CutoverStatus> status;  // from readStatus()
  OffsetMap uncopiedEnds;  // from FollowStage::check: the source's ends, unless it copies the topic from here already
  std::vector<GroupPositions> groups;
};

inline constexpr metadata::LinkedState kCopyStates[] = {metadata::LinkedState::following,
                                                        metadata::LinkedState::stopped};
inline constexpr metadata::LinkedState kOnlyPromoted[] = {metadata::LinkedState::promoted};
inline constexpr metadata::LinkedState kOnlyReturning[] = {metadata::LinkedState::returning};
inline constexpr metadata::LinkedState kOnlyReturned[] = {metadata::LinkedState::returned};
// A cursor's remainder counts the rounds of verification before a promotion.
inline constexpr int64_t kCursorRounds = 4;

StepResult requireFollowing(Cutover& cutover);
StepResult locateAtSource(Cutover& cutover);  // both sides must have the same partitions
StepResult readStatus(Cutover& cutover);      // pending unless every leader is in the present epoch
Result<void> checkReplicated(const CutoverStatus& status);
Result<void> checkSettled(const CutoverStatus& status);  // replicated, and without an open transaction
Failure waitsForTransaction(const TopicPartition& name, const CutoverTransaction& open);
// The source may have restored records after the copy has followed their deletion.
StepResult requireSourceStarts(Cutover& cutover);
StepResult verifyRound(Cutover& cutover);
StepResult drain(Cutover& cutover);       // pending until the copy is settled, and ends where the source does
StepResult verifyTail(Cutover& cutover);  // after drain()

}  // namespace mq::link
