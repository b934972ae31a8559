#include "admin/deleted_topics.h"

namespace mq::admin {
namespace {

void auditKeptTopic(Context& context, const Principal& principal, std::string_view action, const std::string& name,
                    Error outcome) {
  context.audit().changed(principal, action, security::Resource::topic(name).toString(), outcome);
}

}  // namespace

Co<Result<controller::RestorePlan>> restoreDeletedTopic(Context& context, const Principal& principal,
                                                        TopicRestore restore) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  controller::RestoreKeptTopicRequest request{restore.id, restore.name, restore.keepsAll, restore.acceptsLoss};
  // A name that is taken needs no look at the logs.
  Result<controller::RestorePlan> plan = controller::planTopicRestore(context.image(), context.settings(), request);
  if (!plan) co_return plan;
  request.reports = co_await context.inspectKept(restore.id, !restore.isDryRun);
  plan = controller::planTopicRestore(context.image(), context.settings(), request);
  if (!plan || restore.isDryRun) co_return plan;
  const auto answer = co_await context.controllerFor(principal).ask(std::move(request));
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
  const auto answer =
      co_await context.controllerFor(principal).ask(controller::EraseKeptTopicsRequest{std::move(topics)});
  for (const std::string& name : names) auditKeptTopic(context, principal, "EraseTopic", name, answer.errorCode());
  co_return answer ? Result<void>() : answer.failure();
}

}  // namespace mq::admin
