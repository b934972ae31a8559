#include "link/operations.h"

#include <set>

#include <fmt/ranges.h>

#include "admin/changes.h"
#include "link/selection.h"

namespace mq::link {

constexpr std::string_view kCreateAction = "CreateLink";

Co<Result<Plan>> createLink(admin::Context& context, const admin::Principal& principal, metadata::Link link,
                            bool isDryRun) {
  if (auto allowed = context.authorize(principal, security::onCluster(admin::Operation::alter)); !allowed)
    co_return allowed.failure();
  Result<Plan> plan = co_await previewLink(context, link);
  if (plan && !plan->refusals.empty()) {
    if (isDryRun) co_return std::move(plan);
    plan = Result<Plan>(failure(Error::policyViolation, "{}", fmt::join(plan->refusals, "; ")));
  }
  if (!plan) {
    if (!isDryRun) context.audit().changed(principal, kCreateAction, "Link:" + link.name, plan.errorCode());
    // That error would tell an HTTP client that its own login has failed.
    if (plan.errorCode() == Error::saslAuthenticationFailed)
      co_return Failure(Error::invalidConfig, plan.failure().message);
    co_return plan.failure();
  }
  link.sourceCluster = plan->sourceCluster;
  planner::AlterLinkRequest request{.link = std::move(link), .validateOnly = isDryRun};
  const Result<void> created = co_await changeLink(context, principal, kCreateAction, std::move(request));
  if (!created) co_return created.failure();
  co_return std::move(plan);
}

Co<Result<void>> changeLink(admin::Context& context, const admin::Principal& principal, std::string_view action,
                            planner::AlterLinkRequest request) {
  if (auto allowed = context.authorize(principal, security::onCluster(admin::Operation::alter)); !allowed)
    co_return allowed.failure();
  const bool isAltered = action == kCreateAction && context.image().links().byName.find(request.link.name) != nullptr;
  // The event names only the topics that a pause or a resume changes, so that its undo leaves the others alone.
  using Kind = planner::AlterLinkRequest::Kind;
  std::set<std::string> unchanged;
  for (const auto& topic : request.topics) {
    const metadata::LinkedTopicRef linked = topicOfLink(context.image(), request.link.name, topic.name);
    if (linked && request.kind == (linked->state == metadata::LinkedState::following ? Kind::resume : Kind::pause))
      unchanged.insert(topic.name);
  }
  request.time = context.shard().wallNow();
  Result<void> changed = co_await context.controllerFor(principal).alterLink(request);
  if (request.validateOnly) co_return changed;
  std::vector<std::string> names = request.groups.empty() ? request.link.topics : request.groups;
  for (const auto& topic : request.topics) names.push_back(topic.name);
  context.audit().changed(principal, action, "Link:" + request.link.name, changed.errorCode(),
                          fmt::to_string(fmt::join(names, ", ")));
  std::erase_if(names, [&](const std::string& name) { return unchanged.contains(name); });
  if (changed && (unchanged.empty() || !names.empty()))
    admin::recordLinkChange(context, principal, isAltered ? "AlterLink" : action, request.link.name, names);
  co_return changed;
}

}  // namespace mq::link
