#include <algorithm>

#include "link/plan.h"
#include "link/selection.h"
#include "security/quota/quota_rules.h"

namespace mq::link {
namespace {

class PlanApplier {
 public:
  PlanApplier(admin::Context& context, const std::string& link) : context_(context), link_(link) {}

  Co<Result<void>> run(const Plan& plan) {
    if (plan.refusals.empty())
      co_await copyAccess(plan);
    else
      outcome_ = Failure(Error::policyViolation, "no new topic is copied: " + plan.refusals.front());
    const bool hasAcls = outcome_.has_value();
    std::vector<kj::Promise<void>> pending;
    for (const PlannedTopic& topic : plan.topics) {
      if (hasAcls || topic.partitionsHere > 0) pending.push_back(copyTopic(topic));
      if (pending.size() < kTopicsAtOnce && &topic != &plan.topics.back()) continue;
      for (kj::Promise<void>& each : pending) co_await each;
      pending.clear();
      if (isRetriable(outcome_.errorCode())) break;  // the other requests would wait for the controller as long
    }
    co_return outcome_;
  }

 private:
  static constexpr size_t kTopicsAtOnce = 32;

  void fail(std::string_view what, const Failure& cause) {
    if (outcome_) outcome_ = failure(cause.error, "cannot copy {}: {}", what, reasonOf(cause));
  }
  controller::ControllerClient asLink() { return context_.controller().by({"Link:" + link_}); }
  void audit(std::string_view action, const security::Resource& resource, std::string_view detail) {
    context_.audit().changed({.name = "Link:" + link_}, action, resource.toString(), Error::none, detail);
  }

  // In one entry of the metadata log, so that no Allow exists without its Deny.
  Co<void> copyAccess(const Plan& plan) {
    if (plan.acls.empty() && plan.quotas.empty() && plan.items.empty()) co_return;
    planner::AlterSecurityRequest access{.createAcls = plan.acls, .quotas = plan.quotas};
    for (const metadata::Acl& acl : plan.removedAcls)
      access.deleteAcls.push_back(
          {acl.resource, acl.pattern, acl.name, acl.principal, acl.host, acl.operation, acl.permission});
    Result<void> stored;
    if (!plan.items.empty()) {
      planner::AlterLinkRequest request{.kind = planner::AlterLinkRequest::Kind::setItems,
                                        .link = {.name = link_},
                                        .items = plan.items,
                                        .access = std::move(access)};
      stored = co_await asLink().alterLink(std::move(request));
    } else if (const auto altered = co_await asLink().alterSecurity(std::move(access)); !altered) {
      stored = altered.failure();
    }
    if (!stored) co_return fail("the ACLs and quotas", stored.failure());
    for (const metadata::Acl& acl : plan.removedAcls) audit("DeleteAcls", {acl.resource, acl.name}, acl.toString());
    for (const metadata::Acl& acl : plan.acls) audit("CreateAcls", {acl.resource, acl.name}, acl.toString());
    for (const auto& quota : plan.quotas) audit("AlterClientQuotas", security::Resource::cluster(), toString(quota));
  }

  Co<void> copyTopic(const PlannedTopic& topic) {
    if (topic.partitionsHere > 0) {
      const metadata::LinkedTopicRef linked = topicOfLink(context_.image(), link_, topic.name);
      if (linked == nullptr || !linked->isCopy()) co_return;  // deleted or promoted since the plan
    }
    if (std::ssize(topic.sourceEpochs) > topic.partitionsHere) co_await addPartitions(topic);
    if (topic.partitionsHere > 0 && !topic.settings.empty()) co_await changeSettings(topic);
  }

  Co<void> addPartitions(const PlannedTopic& topic) {
    planner::AlterLinkRequest request{.kind = planner::AlterLinkRequest::Kind::addTopics, .link = {.name = link_}};
    request.topics.push_back({.name = topic.name, .sourceId = topic.sourceId});
    auto& added = request.topics.back();
    for (const auto& setting : topic.settings) added.configs.push_back({setting.first, setting.second});
    for (int32_t index = 0; const LeaderEpoch epoch : topic.sourceEpochs) added.partitions.push_back({index++, epoch});
    const Result<void> done = co_await asLink().alterLink(std::move(request));
    if (!done) co_return fail("topic " + quoteShort(topic.name), done.failure());
    audit(topic.partitionsHere == 0 ? "CreateTopics" : "CreatePartitions", security::Resource::topic(topic.name),
          fmt::format("partitions={}", topic.sourceEpochs.size()));
  }

  Co<void> changeSettings(const PlannedTopic& topic) {
    planner::AlterConfigsRequest request;
    request.resources.push_back({.resource = {metadata::ResourceType::topic, topic.name}});
    std::vector<std::string> changes;
    for (const auto& setting : topic.settings) {
      request.resources.back().changes.push_back({.name = setting.first, .value = setting.second});
      changes.push_back(setting.first + "=" + setting.second);
    }
    const auto response = co_await asLink().alterConfigs(std::move(request));
    const Result<void>& done = response.resources.at(0).result;
    if (!done) co_return fail("the settings of topic " + quoteShort(topic.name), done.failure());
    audit("AlterConfigs", security::Resource::topic(topic.name), fmt::format("{}", fmt::join(changes, ", ")));
  }

  admin::Context& context_;
  const std::string& link_;
  Result<void> outcome_;  // the first failure
};

}  // namespace

std::string toString(const planner::AlterSecurityRequest::Quota& quota) {
  return fmt::format("{}: {}={}", security::entityName(quota.entity), quota.key,
                     quota.value ? fmt::to_string(*quota.value) : "none");
}

Co<Result<void>> applyPlan(admin::Context& context, std::string link, const Plan& plan) {
  PlanApplier applier(context, link);
  co_return co_await applier.run(plan);
}

}  // namespace mq::link
