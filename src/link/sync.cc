#include "link/sync.h"

#include <algorithm>

#include <kj/vector.h>

#include "link/group_sync.h"

namespace mq::link {

// The work for one link. A change of the link replaces it.
class Sync::Worker {
 public:
  Worker(admin::Context& context, const metadata::Link& link)
      : context_(context),
        link_(link),
        source_(context.shard(), context.startConfig(), link.name, link.sourceCluster),
        groups_(context, source_, link.name,
                Selection::of(link).value_or(Selection())) {  // planLink() reports a failure
    tasks_.add(repeat(&Worker::copyTopics, &config::BrokerSettings::linkSyncMs));
    if (!link.groups.empty()) tasks_.add(repeat(&Worker::copyOffsets, &config::BrokerSettings::linkOffsetsMs));
  }

  const metadata::Link& link() const { return link_; }
  GroupSync& groups() { return groups_; }

  SyncStatus status() const {
    SyncStatus status{.link = link_.name,
                      .offsets = offsets_,
                      .groups = groups_.groups(),
                      .movedButAtSource = groups_.movedButAtSource()};
    if (!copiesTopics()) return status;
    status.topics = topics_;
    status.plan = plan_;
    return status;
  }

 private:
  static constexpr Duration kRetryAfter = 5s;

  // A round returns whether it has done its work. The wait has short parts, because the interval can change.
  Co<void> repeat(Co<bool> (Worker::*round)(), int32_t config::BrokerSettings::* intervalMs) {
    Shard& shard = context_.shard();
    co_await shard.after(0s);  // leaves the call of the metadata feed
    for (;;) {
      bool isDone = false;
      try {
        isDone = co_await (this->*round)();
      } catch (const kj::Exception& exception) {
        shard.log().error("link-sync-failed", "link {}: {}", link_.name, describe(exception));
      }
      for (const Instant ended = shard.now();;) {
        const Duration interval = std::chrono::milliseconds(context_.settings().*intervalMs);
        const Duration left = (isDone ? interval : std::min(interval, kRetryAfter)) - (shard.now() - ended);
        if (left <= 0s) break;
        co_await shard.after(std::min<Duration>(left, 1s));
      }
    }
  }

  bool copiesTopics() const {
    for (const auto& [id, broker] : context_.image().brokers())
      if (!broker->fenced) return id == context_.node();
    return false;
  }

  // Old metadata would take settings and ACLs back. The epochs of a few copies help to tell the newest.
  Co<Result<void>> chooseBroker() {
    constexpr size_t kSampleMax = 20;
    std::vector<std::string> sample;
    bool hasTopics = false;
    for (const auto& [id, topic] : context_.image().links().topics) {
      if (topic->link != link_.name) continue;
      hasTopics = true;
      if (topic->isCopy() && sample.size() < kSampleMax) sample.push_back(context_.image().topic(id)->name);
    }
    const Result<SourceView> view = co_await source_.survey(std::move(sample));
    if (!view) co_return view.failure();
    co_return hasTopics ? view->checkMajority() : Result<void>();
  }

  Co<bool> copyTopics() {
    if (!copiesTopics()) {
      topics_ = {};
      plan_ = {};
      co_return false;
    }
    if (const Result<void> chosen = co_await chooseBroker(); !chosen)
      co_return record(topics_, chosen, problemOf(chosen.errorCode()));
    Result<Plan> plan = co_await planLink(context_, source_, link_);
    if (!plan) co_return record(topics_, plan.failure(), problemOf(plan.errorCode()));
    plan_ = std::move(*plan);
    const Result<void> applied = co_await applyPlan(context_, link_.name, plan_);
    plan_.items.clear();  // status() copies the plan
    co_return record(topics_, applied, Problem::localError);
  }

  Co<bool> copyOffsets() {
    const Result<void> copied = co_await groups_.copyOffsets();
    // A coordinator that loads or moves is a problem only if that lasts.
    const bool isChanging =
        copied.errorCode() == Error::coordinatorLoadInProgress || copied.errorCode() == Error::notCoordinator;
    if (isChanging && context_.shard().now() - offsets_.lastSuccess.value_or(started_) < 30s) co_return false;
    co_return record(offsets_, copied, problemOf(copied.errorCode()));
  }

  bool record(CopyStatus& status, const Result<void>& outcome, Problem problem) {
    const char* what = &status == &topics_ ? "topics, settings, ACLs and quotas" : "group offsets";
    Logger& log = context_.shard().log();
    if (outcome) {
      if (status.problem != Problem::none)
        log.info("link-sync", "link {}: the copy of {} works again", link_.name, what);
      status = {.lastSuccess = context_.shard().now()};
      return true;
    }
    status.detail = reasonOf(outcome.failure());
    if (std::exchange(status.problem, problem) != problem)
      log.warning("link-sync", "link {}: the copy of {} fails: {}", link_.name, what, status.detail);
    return false;
  }

  admin::Context& context_;
  const metadata::Link link_;
  const Instant started_ = context_.shard().now();
  Source source_;
  GroupSync groups_;
  CopyStatus topics_, offsets_;
  Plan plan_;
  Tasks tasks_{context_.shard().log(), "link-sync-failed"};
};

Sync::Sync(admin::Context& context) : context_(context) {
  subscription_ = context.feed().subscribe([this](const auto&, const auto&) { followLinks(); });
}

Sync::~Sync() noexcept(false) {}

void Sync::stop() {
  subscription_ = nullptr;
  workers_.clear();
}

void Sync::followLinks() {
  const auto& links = context_.image().links().byName;
  std::erase_if(workers_, [&](const auto& entry) {
    const metadata::Link* link = links.find(entry.first);
    return link == nullptr || *link != entry.second->link();
  });
  for (const auto& [name, link] : links)
    if (!link.topics.empty() && !workers_.contains(name))
      workers_.emplace(name, std::make_unique<Worker>(context_, link));
}

std::vector<SyncStatus> Sync::status() const {
  std::vector<SyncStatus> all;
  all.reserve(workers_.size());
  for (const auto& [name, worker] : workers_) all.push_back(worker->status());
  return all;
}

Co<Result<void>> Sync::admit(std::string group, admin::GroupUse use) {
  constexpr Duration kWait = 2s;  // the attempt goes on, and the client tries again
  if (!coordinatesGroup(context_, group)) co_return Error::notCoordinator;
  kj::Vector<kj::Promise<void>> attempts;
  for (const auto& [name, worker] : workers_)
    if (worker->groups().holds(group)) attempts.add(worker->groups().tryToMove(group, use));
  if (!attempts.empty())
    co_await kj::joinPromises(attempts.releaseAsArray()).exclusiveJoin(context_.shard().after(kWait));
  if (subscription_.get() == nullptr) co_return Error::notCoordinator;  // the broker stops
  for (const auto& [name, worker] : workers_) {
    if (worker->groups().holds(group))
      co_return failure(Error::coordinatorLoadInProgress, "The group waits for link {}: {}.", name,
                        worker->groups().waitsFor(group));
  }
  co_return Result<void>();
}

}  // namespace mq::link
