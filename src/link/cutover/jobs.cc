#include "link/cutover/jobs.h"

#include <algorithm>

#include "link/cutover/pending.h"
#include "link/source.h"

namespace mq::link {
namespace {

constexpr size_t kJobWorkers = 8;
constexpr Duration kJobPollWait = 2s, kJobLifetime = 30s;

bool servesRequest(const CutoverJob& job, const JobRequest& request) {
  const JobRequest& own = job.request;
  return own.leaderEpoch == request.leaderEpoch && own.kind == request.kind && own.mayResend == request.mayResend &&
         own.offsets == request.offsets &&
         (own.run == request.run || (!job.progress.isDone && own.from <= request.from));
}

Co<Result<void>> runJob(CutoverJob& job) {
  if (job.context.shard().now() >= job.expiresAt) co_return Failure(kPending, "The job has expired.");
  if (job.request.kind == JobKind::verify) co_return co_await verifyPartition(job);
  co_return co_await returnPartition(job);
}

}  // namespace

config::TopicSettings effectiveSettings(const admin::Context& context, const std::string& topic) {
  return config::resolveTopic(context.settings().topicDefaults, *context.image().topicConfigs(topic));
}

CutoverJobs::JobRef CutoverJobs::findOrQueue(JobRequest request) {
  const metadata::Image& image = context_.image();
  const metadata::TopicRef topic = image.topic(request.topic);
  const metadata::Partition* partition = topic ? topic->partition(request.partition) : nullptr;
  if (partition == nullptr || partition->leaderEpoch != request.leaderEpoch) return nullptr;
  const metadata::LinkedTopicRef linked = image.links().topic(topic->id);
  const metadata::Link* link = linked ? image.links().byName.find(linked->link) : nullptr;
  if (link == nullptr) return nullptr;

  JobRef& job = jobs_[{topic->id, request.partition}];
  const Instant now = context_.shard().now();
  if (job && now < job->expiresAt && servesRequest(*job, request)) {
    job->request.run = request.run;
    job->request.sourceLeader = request.sourceLeader;
  } else {
    if (job) job->expiresAt = now;
    job = std::make_shared<CutoverJob>(
        CutoverJob{context_, sourceOf(link->name, link->sourceCluster), std::move(request), topic->id});
    queue_.push_back(job);
  }
  job->expiresAt = now + kJobLifetime;
  return job;
}

Co<std::vector<JobProgress>> CutoverJobs::poll(std::vector<JobRequest> requests) {
  Shard& shard = context_.shard();
  std::vector<JobRef> polled;
  polled.reserve(requests.size());
  for (JobRequest& request : requests) polled.push_back(findOrQueue(std::move(request)));
  while (workers_ < kJobWorkers && !queue_.empty()) tasks_.add(work());
  const auto isRunning = [](const JobRef& job) { return job && !job->progress.isDone; };
  for (const Instant limit = shard.now() + kJobPollWait; shard.now() < limit && std::ranges::any_of(polled, isRunning);)
    co_await shard.after(10ms);
  std::vector<JobProgress> progress;
  for (const JobRef& job : polled) {
    progress.push_back(job ? job->progress : JobProgress());
    if (job && isPending(job->progress.error)) job->expiresAt = shard.now();
  }
  co_return std::move(progress);
}

std::shared_ptr<Source> CutoverJobs::sourceOf(const std::string& link, const std::string& clusterId) {
  if (sources_.empty()) tasks_.add(dropExpired());
  wasSourceUsed_ = true;
  std::shared_ptr<Source>& source = sources_[{link, clusterId}];
  if (!source) source = std::make_shared<Source>(context_.shard(), context_.startConfig(), link, clusterId);
  return source;
}

void CutoverJobs::stop() {
  tasks_.cancelAll();
  queue_.clear();
  jobs_.clear();
  sources_.clear();
}

Co<void> CutoverJobs::work() {
  ++workers_;
  while (!queue_.empty()) {
    const JobRef job = std::move(queue_.front());
    queue_.pop_front();
    Result<void> outcome;
    try {
      outcome = co_await runJob(*job);
    } catch (...) {
      outcome =
          failure(kRefused, "Broker {} cannot read {}: {}", context_.node(), job->name(), describe(caughtException()));
    }
    job->progress.isDone = true;
    job->progress.error = outcome.errorCode();
    if (!outcome) job->progress.message = outcome.failure().message;
  }
  --workers_;
}

Co<void> CutoverJobs::dropExpired() {
  do {
    co_await context_.shard().after(kJobLifetime);
    std::erase_if(jobs_, [now = context_.shard().now()](const auto& job) { return now >= job.second->expiresAt; });
  } while (std::exchange(wasSourceUsed_, false) || !jobs_.empty());
  sources_.clear();
}

}  // namespace mq::link
