#include "admin/deleted_topics.h"

#include <algorithm>

#include "elections/elections.h"
#include "tier/restore/partition.h"
#include "tier/tiering.h"

namespace mq::admin {
namespace {

constexpr Duration kStoreCheckedWithin = 15s;  // the brokers spare their logs for a minute

Co<void> addLostObjects(tier::StoreClient& store, const metadata::KeptTopic& kept, planner::RestorePlan& plan,
                        std::set<int32_t>& unchecked) {
  tier::TopicListings listings(store);
  for (const int32_t index : std::set(unchecked)) {
    planner::RestoredPartition& partition = plan.partitions[static_cast<size_t>(index)];
    const std::string lost = co_await tier::describeLostObjects(store, listings, *kept.tierHeads.at(index),
                                                                {partition.start, partition.localStart});
    partition.addMissing(lost);
    unchecked.erase(index);
  }
}

// The controller sees only the brokers' logs.
Co<void> checkTieredRecords(Context& context, metadata::KeptTopicRef kept, planner::RestorePlan& plan) {
  std::set<int32_t> unchecked;
  for (const auto& [index, head] : kept->tierHeads) {
    const planner::RestoredPartition& partition = plan.partitions.at(static_cast<size_t>(index));
    if (!head->isEmpty() && partition.start < partition.localStart) unchecked.insert(index);
  }
  if (tier::Tiering* tiering = context.tieringOf(context.shard().index()); tiering != nullptr && !unchecked.empty()) {
    kj::Promise<void> checking = addLostObjects(tiering->store(), *kept, plan, unchecked);
    co_await checking.exclusiveJoin(context.shard().after(kStoreCheckedWithin));
  }
  for (const int32_t index : unchecked)
    plan.partitions[static_cast<size_t>(index)].addMissing("its tiered records could not be checked");
}

// Not even a partial restore gives up the records of a broker that is only slow.
Result<void> checkReported(const metadata::Image& image, const planner::RestoreKeptTopicRequest& request,
                           const planner::RestorePlan& plan) {
  const metadata::Topic& deleted = *image.keptTopic(request.id)->topic;
  for (size_t index = 0; index < plan.partitions.size(); ++index) {
    if (plan.partitions[index].missing.empty()) continue;
    for (const NodeId node : deleted.partitions[index]->replicas) {
      if (elections::mayLead(image, node) != elections::MayLead::no &&
          std::ranges::count(request.reports, node, &planner::KeptReport::broker) == 0)
        return failure(Error::replicaNotAvailable, "Broker {} runs, and has yet to report its copies of {}.", node,
                       deleted.name);
    }
  }
  return {};
}

void auditKeptTopic(Context& context, const Principal& principal, std::string_view action, const std::string& name,
                    Error outcome) {
  context.audit().changed(principal, action, security::Resource::topic(name).toString(), outcome);
}

}  // namespace

Co<Result<planner::RestorePlan>> restoreDeletedTopic(Context& context, const Principal& principal,
                                                     TopicRestore restore) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  planner::RestoreKeptTopicRequest request{restore.id, restore.name, restore.keepsAll, restore.acceptsLoss};
  request.replaces = restore.replaces;
  // A name that is taken needs no look at the logs.
  Result<planner::RestorePlan> plan = planner::planTopicRestore(context.image(), context.config(), request);
  if (!plan) co_return plan;
  if (restore.replaces) {
    if (auto allowed = context.authorize(principal, security::onTopic(Operation::delete_, plan->name)); !allowed)
      co_return allowed.failure();
  }
  request.reports = co_await context.inspectKept(restore.id, !restore.isDryRun);
  plan = planner::planTopicRestore(context.image(), context.config(), request);
  if (!plan) co_return plan;
  if (const Result<void> heard = checkReported(context.image(), request, *plan); !heard) co_return heard.failure();
  co_await checkTieredRecords(context, context.image().keptTopic(restore.id), *plan);
  if (const Result<void> approved = restore.approve ? restore.approve(*plan) : Result<void>(); !approved)
    co_return approved.failure();
  if (restore.isDryRun) co_return plan;
  if (const Result<void> complete = planner::checkComplete(*plan); !complete && !restore.acceptsLoss)
    co_return complete.failure();
  const auto answer = co_await context.controllerFor(principal).ask(std::move(request));
  if (plan->replaced) auditKeptTopic(context, principal, "DeleteTopics", plan->name, answer.errorCode());
  auditKeptTopic(context, principal, "RestoreTopic", plan->name, answer.errorCode());
  if (!answer) co_return answer.failure();
  co_await context.whenOpened();
  co_return plan;
}

Co<Result<void>> eraseDeletedTopics(Context& context, const Principal& principal, std::vector<TopicId> topics) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  std::vector<std::string> names;
  for (const TopicId& id : topics)
    if (const metadata::KeptTopicRef kept = context.image().keptTopic(id)) names.push_back(kept->topic->name);
  const auto answer = co_await context.controllerFor(principal).ask(planner::EraseKeptTopicsRequest{std::move(topics)});
  for (const std::string& name : names) auditKeptTopic(context, principal, "EraseTopic", name, answer.errorCode());
  co_return answer ? Result<void>() : answer.failure();
}

}  // namespace mq::admin
