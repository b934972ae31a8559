#include "link/cutover/steps.h"

#include <algorithm>
#include <set>

#include "admin/changes.h"
#include "admin/lookup.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::link {
namespace {

CutoverTopic cutoverTopic(const metadata::Image& image, const std::string& name) {
  const metadata::TopicRef topic = image.topic(name);
  return {topic, topic ? image.links().topic(topic->id) : nullptr};
}

Result<void> selectAllTopics(const metadata::Image& image, CutoverRequest& request) {
  const metadata::LinkState& links = image.links();
  if (request.link.empty()) {
    if (links.byName.size() == 0) return failure(Error::resourceNotFound, "This cluster has no link.");
    if (links.byName.size() > 1) return failure(kRefused, "This cluster has several links. Name one with --link.");
    for (const auto& [name, link] : links.byName) request.link = name;
  }
  for (const auto& [id, linked] : links.topics)
    if (linked->link == request.link) request.topics.push_back(image.topic(id)->name);
  return {};
}

}  // namespace

Offset CutoverTopic::promotedEnd(int32_t index) const {
  const metadata::LinkedPartition* partition = linked->partition(index);
  return std::max(Offset(0), partition != nullptr ? partition->promotedEnd : Offset(0));
}

Offset CutoverTopic::verifiedEnd(int32_t index) const {
  const metadata::LinkedPartition* partition = linked->partition(index);
  return std::max(Offset(0), partition != nullptr ? partition->verifiedEnd : Offset(0));
}

Result<void> Cutover::open() {
  if (auto allowed = context.authorize(principal, security::onCluster(admin::Operation::alter)); !allowed)
    return allowed;
  const metadata::Image& image = context.image();
  if (request.topics.empty())
    if (auto selected = selectAllTopics(image, request); !selected) return selected;
  std::ranges::sort(request.topics);
  request.topics.erase(std::ranges::unique(request.topics).begin(), request.topics.end());
  for (const std::string& name : request.topics) {
    if (auto allowed = context.authorize(principal, security::onTopic(admin::Operation::read, name)); !allowed)
      return allowed;
    const CutoverTopic found = cutoverTopic(image, name);
    if (!found.topic) return failure(Error::unknownTopicOrPartition, "The topic {} does not exist.", quoteShort(name));
    if (!found.linked || found.linked->link.empty()) return failure(kRefused, "The topic {} is not linked.", name);
    if (request.link.empty()) request.link = found.linked->link;
    if (request.link != found.linked->link)
      return failure(kRefused, "The topic {} belongs to the link {}, not to {}.", name, found.linked->link,
                     quoteShort(request.link));
  }
  const metadata::Link* link = image.links().byName.find(request.link);
  if (link == nullptr) return failure(Error::resourceNotFound, "The link {} does not exist.", quoteShort(request.link));
  if (request.topics.empty()) return failure(Error::resourceNotFound, "The link {} has no topics.", request.link);
  source = localJobs.sourceOf(link->name, link->sourceCluster);
  source->forgetChoice();
  report.link = link->name;
  report.isDryRun = request.isDryRun;
  report.cursor = request.cursor != 0 ? request.cursor : context.shard().wallNow().value() * kCursorRounds;
  return {};
}

StepResult Cutover::run(std::span<const metadata::LinkedState> states, std::span<const CutoverStep> steps) {
  topics.clear();
  for (const std::string& name : request.topics) {
    CutoverTopic found = cutoverTopic(context.image(), name);
    if (!found.linked || found.linked->link != request.link)
      co_return failure(kRefused, "The topic {} has left the link.", name);
    if (std::ranges::find(states, found.linked->state) != states.end()) topics.push_back(std::move(found));
  }
  for (const CutoverStep& step : steps) {
    if (topics.empty()) break;
    report.step = step.name;
    if (auto done = co_await step.run(*this); !done) co_return done;
  }
  co_return Result<void>();
}

Result<CutoverReport> Cutover::finish(const Result<void>& outcome) {
  const Error error = outcome.errorCode();
  if (!outcome) {
    const std::string& message = outcome.failure().message;
    report.waiting = message.empty() ? std::string(meaningOf(error)) : message;
    if (isPending(error)) return std::move(report);
    // The source's error codes would describe the caller's own login or request.
    return Failure(kRefused, std::move(report.waiting));
  }
  report.isDone = true;
  report.step.clear();
  for (auto& [name, row] : rows) {
    row.topic = name.topic;
    row.partition = name.partition;
    const CutoverTopic now = cutoverTopic(context.image(), name.topic);
    row.state = toString(now.linked ? now.linked->state : metadata::LinkedState::detached);
    report.partitions.push_back(std::move(row));
  }
  return std::move(report);
}

std::vector<std::string> Cutover::names() const {
  std::vector<std::string> all;
  all.reserve(topics.size());
  for (const CutoverTopic& topic : topics) all.push_back(topic.name());
  return all;
}

Fences Cutover::fences() const {
  Fences stored;
  for (const CutoverTopic& topic : topics)
    if (topic.linked->fence != metadata::SourceFence::none) stored[topic.name()] = topic.linked->fence;
  return stored;
}

LinkChange Cutover::change(LinkChange::Kind kind) const {
  LinkChange linkChange{.kind = kind, .link = {.name = request.link}, .time = context.shard().wallNow()};
  for (const CutoverTopic& topic : topics)
    linkChange.topics.push_back({.name = topic.name(),
                                 .id = topic.topic->id,
                                 .sourceId = topic.linked->sourceId,
                                 .fence = topic.linked->fence});
  return linkChange;
}

StepResult Cutover::commit(LinkChange linkChange, std::string_view auditAction) {
  if (request.isDryRun || (linkChange.topics.empty() && linkChange.groups.empty())) co_return Result<void>();
  const Result<void> committed = co_await context.controllerFor(principal).alterLink(linkChange);
  if (!auditAction.empty())
    for (const LinkChange::Topic& topic : linkChange.topics)
      context.audit().changed(principal, auditAction, security::Resource::topic(topic.name).toString(),
                              committed.errorCode(), linkChange.isForced ? "forced" : "");
  if (!committed) co_return committed;
  std::vector<std::string> names = linkChange.groups;
  for (const LinkChange::Topic& topic : linkChange.topics) names.push_back(topic.name);
  if (!auditAction.empty()) admin::recordLinkChange(context, principal, auditAction, linkChange.link.name, names);
  for (CutoverTopic& topic : topics) {
    CutoverTopic now = cutoverTopic(context.image(), topic.name());
    if (!now.linked || now.topic->id != topic.topic->id || now.topic->partitionCount() != topic.topic->partitionCount())
      co_return failure(kPending, "The topic {} has changed.", topic.name());
    topic = std::move(now);
  }
  co_return committed;
}

StepResult Cutover::storeFences(const Fences& changed) {
  LinkChange linkChange = change(LinkChange::Kind::setFence);
  std::erase_if(linkChange.topics, [&](const LinkChange::Topic& topic) { return !changed.contains(topic.name); });
  for (LinkChange::Topic& topic : linkChange.topics) topic.fence = changed.at(topic.name);
  return commit(std::move(linkChange), "AlterLinkFence");
}

std::vector<JobRequest> Cutover::jobs(JobKind kind) const {
  std::vector<JobRequest> all;
  for (const CutoverTopic& topic : topics) {
    for (int32_t index = 0; index < topic.topic->partitionCount(); ++index) {
      const Offset from = kind == JobKind::verify ? topic.verifiedEnd(index) : topic.promotedEnd(index);
      all.push_back({topic.name(), index, topic.topic->partition(index)->leaderEpoch,
                     leaders.at({topic.name(), index}).broker, kind, request.isFull ? Offset(0) : from, report.cursor,
                     request.isForced});
    }
  }
  return all;
}

Co<std::vector<JobProgress>> Cutover::poll(std::vector<JobRequest> requests) {
  std::vector<JobProgress> progress(requests.size());
  std::map<NodeId, std::vector<size_t>> byLeader;
  for (size_t i = 0; i < requests.size(); ++i) {
    const JobRequest& job = requests[i];
    progress[i] = {.error = kPending,
                   .message = fmt::format("{}-{} has no leader that responds.", job.topic, job.partition)};
    const metadata::TopicRef topic = context.image().topic(job.topic);
    const metadata::Partition* partition = topic ? topic->partition(job.partition) : nullptr;
    if (partition != nullptr && partition->leader != kNoNode) byLeader[partition->leader].push_back(i);
  }
  std::vector<kj::Promise<Result<std::vector<JobProgress>>>> calls;
  for (const auto& [leader, indexes] : byLeader) {
    std::vector<JobRequest> led;
    for (const size_t i : indexes) led.push_back(std::move(requests[i]));
    calls.push_back(peers.poll(leader, std::move(led)));
  }
  auto call = calls.begin();
  for (const auto& led : byLeader) {
    auto response = co_await *call++;
    if (!response || response->size() != led.second.size()) continue;
    for (size_t i = 0; i < led.second.size(); ++i) progress[led.second[i]] = std::move((*response)[i]);
  }
  co_return std::move(progress);
}

Result<void> Cutover::outcomeOf(const std::vector<JobProgress>& progress) {
  Result<void> outcome;
  int64_t left = 0;
  size_t done = 0;
  for (const JobProgress& job : progress) {
    if (job.error == Error::none) {
      report.progress += job.offsetsRead + (job.isDone ? 1 : 0);
      left += job.offsetsLeft;
      done += job.isDone ? 1 : 0;
    } else if (outcome || isPending(outcome.errorCode())) {
      outcome = Failure(job.error, job.message);
    }
  }
  if (!outcome || done == progress.size()) return outcome;
  return failure(kPending, "{} of {} done; the running ones have {} left.", done, counted(progress.size(), "partition"),
                 counted(static_cast<uint64_t>(left), "offset"));
}

StepResult requireFollowing(Cutover& cutover) {
  for (const CutoverTopic& topic : cutover.topics) {
    const metadata::LinkedTopic& linked = *topic.linked;
    if (linked.state == metadata::LinkedState::following) continue;
    co_return failure(kRefused, "The topic {} does not follow its source: it is {}{}.", topic.name(),
                      toString(linked.state), linked.isCopy() ? fmt::format(" ({})", toString(linked.reason)) : "");
  }
  co_return Result<void>();
}

StepResult locateAtSource(Cutover& cutover) {
  std::map<std::string, TopicId> ids;
  for (const CutoverTopic& topic : cutover.topics) ids[topic.name()] = topic.linked->sourceId;
  auto leaders = co_await findSourceLeaders(*cutover.source, std::move(ids));
  if (!leaders) co_return leaders.failure();
  for (const CutoverTopic& topic : cutover.topics) {
    const auto count =
        std::distance(leaders->lower_bound({topic.name(), 0}), leaders->upper_bound({topic.name(), INT32_MAX}));
    if (count == topic.topic->partitionCount()) continue;
    const bool willGrow = topic.linked->isCopy();
    co_return failure(willGrow ? kPending : kRefused, "The topic {} has {} here and {} at the source.{}", topic.name(),
                      counted(topic.topic->partitions.size(), "partition"), count,
                      willGrow ? "" : " Add the missing ones.");
  }
  cutover.leaders = std::move(*leaders);
  co_return Result<void>();
}

StepResult readStatus(Cutover& cutover) {
  std::set<NodeId> brokers;
  for (const CutoverTopic& topic : cutover.topics)
    for (const auto& partition : topic.topic->partitions) brokers.insert(partition->leader);
  brokers.erase(kNoNode);
  std::vector<kj::Promise<Result<std::vector<CutoverStatus>>>> calls;
  calls.reserve(brokers.size());
  for (const NodeId broker : brokers) calls.push_back(cutover.peers.status(broker, cutover.names()));
  cutover.status.clear();
  for (auto& call : calls) {
    const auto response = co_await call;
    if (!response) co_return response.failure();
    for (const CutoverStatus& status : *response) cutover.status[status.name] = status;
  }
  for (const CutoverTopic& topic : cutover.topics) {
    for (int32_t index = 0; index < std::ssize(topic.linked->partitions); ++index) {
      const auto found = cutover.status.find({topic.name(), index});
      if (found == cutover.status.end() || found->second.leaderEpoch != topic.topic->partition(index)->leaderEpoch)
        co_return failure(kPending, "{}-{} has no leader that is ready.", topic.name(), index);
    }
  }
  co_return Result<void>();
}

Result<void> checkReplicated(const CutoverStatus& status) {
  if (status.highWatermark >= Offset(0) && status.highWatermark == status.logEnd) return {};
  return failure(kPending, "The replicas of {} have not reached offset {} yet.", status.name, status.logEnd);
}

Result<void> checkSettled(const CutoverStatus& status) {
  if (status.openTransactions.empty()) return checkReplicated(status);
  return waitsForTransaction(status.name, status.openTransactions.front());
}

Failure waitsForTransaction(const TopicPartition& name, const CutoverTransaction& open) {
  return failure(kPending, "Producer {} has an open transaction in {} from offset {}.", open.producer, name,
                 open.first);
}

StepResult drain(Cutover& cutover) {
  if (auto read = co_await readStatus(cutover); !read) co_return read;
  const auto ends = co_await listSourceOffsets(*cutover.source, cutover.leaders, LogEdge::end);
  if (!ends) co_return ends.failure();
  for (const auto& [name, end] : *ends) {
    const CutoverStatus& status = cutover.status.at(name);
    if (status.logEnd != end)
      co_return failure(kPending, "The copy of {} ends at offset {}, and its source at {}.{}{}", name, status.logEnd,
                        end, status.detail.empty() ? "" : " ", status.detail);
    if (auto settled = checkSettled(status); !settled) co_return settled;
    cutover.rows[name].end = cutover.rows[name].sourceEnd = end;
  }
  co_return Result<void>();
}

}  // namespace mq::link
