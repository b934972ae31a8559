// Has the leaders compare their partitions with the source, and stores how far they came.
#include "link/concerns.h"
#include "link/cutover/steps.h"

namespace mq::link {
namespace {

StepResult storeVerified(Cutover& cutover, const std::vector<JobRequest>& jobs,
                         const std::vector<JobProgress>& progress) {
  LinkChange change = cutover.change(LinkChange::Kind::setVerified);
  for (size_t i = 0, topic = 0; i < jobs.size(); ++i) {
    while (change.topics[topic].name != jobs[i].topic) ++topic;
    const Offset stored = cutover.topics[topic].verifiedEnd(jobs[i].partition);
    const Offset reached = std::max(progress[i].reached, jobs[i].from);
    // A full verification can find a difference below the stored offset.
    if (reached > stored || (reached < stored && progress[i].error == kDifferent))
      change.topics[topic].partitions.push_back(
          {.index = jobs[i].partition, .offset = reached, .leaderEpoch = jobs[i].leaderEpoch});
  }
  std::erase_if(change.topics, [](const LinkChange::Topic& topic) { return topic.partitions.empty(); });
  return cutover.commit(std::move(change));
}

enum class OnDifference : bool { fail, report };

StepResult runVerification(Cutover& cutover, std::vector<JobRequest> jobs, OnDifference onDifference) {
  std::vector<JobProgress> progress = co_await cutover.poll(jobs);
  if (auto stored = co_await storeVerified(cutover, jobs, progress); !stored) co_return stored;
  for (size_t i = 0; i < jobs.size(); ++i) {
    CutoverPartition& row = cutover.rows[{jobs[i].topic, jobs[i].partition}];
    row.end = std::max(progress[i].reached, jobs[i].from);
    if (progress[i].error != kDifferent || onDifference == OnDifference::fail) continue;
    row.difference = progress[i].message;
    progress[i].error = Error::none;
  }
  co_return cutover.outcomeOf(progress);
}

StepResult reportStopped(Cutover& cutover) {
  std::erase_if(cutover.topics, [&](const CutoverTopic& topic) {
    const metadata::StopReason reason = topic.linked->reason;
    if (reason == metadata::StopReason::none || reason == metadata::StopReason::paused) return false;
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index)
      cutover.rows[{topic.name(), index}].difference = fmt::format("The topic has stopped ({}).", toString(reason));
    return true;
  });
  co_return Result<void>();
}

// Compaction changes what an earlier command has verified, so the first round compares such a topic from its start.
std::vector<JobRequest> jobsOfRound(const Cutover& cutover) {
  std::vector<JobRequest> jobs = cutover.jobs(JobKind::verify);
  if (cutover.report.cursor % kCursorRounds != 0) return jobs;
  auto job = jobs.begin();
  for (const CutoverTopic& topic : cutover.topics) {
    const bool isOrWasCompacted =
        effectiveSettings(cutover.context, topic.name()).cleanup.compacts || topic.linked->acceptsGaps ||
        std::ranges::any_of(topic.linked->partitions,
                            [](const auto& each) { return each.completeUpTo != kNoTimestamp; });
    for (; job != jobs.end() && job->topic == topic.name(); ++job)
      if (isOrWasCompacted) job->from = Offset(0);
  }
  return jobs;
}

StepResult reportDifferences(Cutover& cutover) {
  return runVerification(cutover, jobsOfRound(cutover), OnDifference::report);
}

// The copy is read first, because its start follows that of the source.
StepResult compareStarts(Cutover& cutover, OnDifference onDifference) {
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  const auto starts = co_await listSourceOffsets(*cutover.source, cutover.leaders, LogEdge::start);
  if (!starts) co_return starts.failure();
  for (const auto& [name, start] : *starts) {
    const std::optional<Offset> own = cutover.status.at(name).logStart;
    if (!own || *own <= start) continue;
    const std::string text = fmt::format("{}: {}.", name, lacksSourceRecords(name.topic, {start, *own}));
    if (cutover.context.settings().retentionDiskTrim) {  // a new copy would be trimmed too
      cutover.report.warnings.push_back(text);
      continue;
    }
    if (onDifference == OnDifference::fail) co_return Failure(kDifferent, text);
    if (std::string& difference = cutover.rows[name].difference; difference.empty()) difference = text;
  }
  co_return Result<void>();
}

StepResult reportSourceStarts(Cutover& cutover) { return compareStarts(cutover, OnDifference::report); }

constexpr CutoverStep kVerifySteps[] = {
    {"check", reportStopped}, {"check", locateAtSource}, {"verify", reportDifferences}, {"verify", reportSourceStarts}};

}  // namespace

StepResult requireSourceStarts(Cutover& cutover) { return compareStarts(cutover, OnDifference::fail); }

StepResult verifyRound(Cutover& cutover) { return runVerification(cutover, jobsOfRound(cutover), OnDifference::fail); }

StepResult verifyTail(Cutover& cutover) {
  std::vector<JobRequest> jobs = cutover.jobs(JobKind::verify);
  const auto isVerified = [&](const JobRequest& job) {
    return job.from >= cutover.status.at({job.topic, job.partition}).logEnd;
  };
  std::erase_if(jobs, isVerified);
  if (auto equal = co_await runVerification(cutover, std::move(jobs), OnDifference::fail); !equal) co_return equal;
  if (std::ranges::all_of(cutover.jobs(JobKind::verify), isVerified)) co_return Result<void>();
  cutover.report.cursor += kCursorRounds;  // the jobs had begun before the drain, so they run again
  co_return failure(kPending, "The last records are not verified yet.");
}

Co<Result<CutoverReport>> verifyTopics(CutoverCaller caller, CutoverRequest request) {
  const bool namesTopics = !request.topics.empty();
  Cutover cutover(caller, std::move(request));
  if (auto opened = cutover.open(); !opened) co_return opened.failure();
  const Result<void> outcome = co_await cutover.run(kCopyStates, kVerifySteps);
  if (outcome && (namesTopics || cutover.rows.empty()))
    for (const std::string& name : cutover.request.topics)
      if (!cutover.rows.contains({name, 0}))
        co_return failure(kRefused, "The topic {} was promoted, so it is no longer a copy of its source.", name);
  co_return cutover.finish(outcome);
}

}  // namespace mq::link
