#include "cli/apply/plan_runner.h"

#include <algorithm>

#include "cli/apply/batches.h"
#include "cli/apply/cluster_contents.h"
#include "cli/client/acl_admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/failover.h"
#include "cli/client/security_admin.h"
#include "cli/client/topic_deletion.h"
#include "cli/client/topic_layout.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"
#include "config/topic_settings.h"
#include "security/access.h"
#include "security/quota/quota_rules.h"
#include "wire/alter_client_quotas_request.h"
#include "wire/alter_client_quotas_response.h"
#include "wire/create_partitions_request.h"
#include "wire/create_partitions_response.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_cluster_response.h"
#include "wire/explain_request.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/metadata_request.h"

namespace mq::cli {
namespace {

// Kafka refuses a request that needs 10,000 metadata records. mq takes more, and must see the new topics together to
// check them against max.partitions.
constexpr size_t kRecordsPerRequest = 2000, kRecordsPerTrialOfMq = 100'000;

size_t metadataRecordsOf(const admin::TopicDifference& topic) {
  constexpr int32_t kAssumedDefault = 8;
  return 1 + topic.settings.size() + (topic.partitions > 0 ? topic.partitions : kAssumedDefault);
}

bool isAuthorized(int32_t operations, security::Operation operation) {
  return operations == INT32_MIN || (operations & security::bitOf(operation)) != 0;  // INT32_MIN: not reported
}

void addAlterations(wire::IncrementalAlterConfigsRequest& request, int8_t type, const std::string& name,
                    const std::map<std::string, std::optional<std::string>>& values) {
  request.resources.push_back({.resourceType = type, .resourceName = name});
  for (const auto& [key, value] : values) {
    const auto operation = static_cast<int8_t>(value ? config::AlterOp::set : config::AlterOp::remove);
    request.resources.back().configs.push_back({.name = key, .configOperation = operation, .value = value});
  }
}

class PlanRunner {
 public:
  enum class Mode : uint8_t { dryRun, check, apply };
  PlanRunner(Client& client, const admin::Declarations& declared, const admin::ApplyPlan& plan, Mode mode,
             OnApplied onApplied = nullptr)
      : client_(client), declared_(declared), plan_(plan), mode_(mode), onApplied_(std::move(onApplied)) {}

  void check() {
    sendTopicsAndQuotas();
    checkSecurityChangesAndDeletions();
    if (unchecked_ > 0)
      printNote("{} not checked, because you lack the right to make such a change",
                counted(unchecked_, "difference was", "differences were"));
    if (awaitingLimits_ > 0)
      printNote("{} refused by the present limits, and can be checked only after their change",
                counted(awaitingLimits_, "difference is", "differences are"));
    if (exitCode_ != exitDone)
      fail(exitCode_, "nothing was changed{}", hasTooFewBrokers_ ? "; for a test cluster, add --max-replicas 1" : "");
  }

  void apply(const std::map<std::string, TopicId>& topicIds) {
    sendTopicsAndQuotas();
    sendAcls(plan_.newAcls, createAcls);
    for (const admin::UserDifference& user : plan_.users) sendUser(user);
    for (const auto batch : batchesOf(plan_.prunedTopics)) sendDeletions(batch, topicIds);
    sendAcls(plan_.prunedAcls, deleteAcls);
  }

 private:
  using Topics = std::span<const admin::TopicDifference>;
  struct Reply {
    Error error = Error::unknownServerError;
    std::optional<std::string> message = "the broker returned no result";
  };
  using Replies = std::map<std::string, Reply>;  // by the name of the difference

  bool validatesOnly() const { return mode_ != Mode::apply; }

  void sendTopicsAndQuotas() {
    const bool isTrialOfMq = validatesOnly() && client_.versions().contains(wire::ExplainRequest::kApiKey);
    const size_t records = isTrialOfMq ? kRecordsPerTrialOfMq : kRecordsPerRequest;
    for (const auto batch : batchesOf(plan_.limits)) sendLimits(batch);
    for (const auto batch : batchesOf(plan_.newTopics, records, metadataRecordsOf)) sendNewTopics(batch);
    for (const auto batch : batchesOf(plan_.grownTopics, records, metadataRecordsOf)) sendPartitions(batch);
    for (const auto batch : batchesOf(plan_.alteredTopics)) sendSettings(batch);
    for (const auto batch : batchesOf(plan_.quotas)) sendQuotas(batch);
  }

  void sendNewTopics(Topics topics) {
    wire::CreateTopicsRequest request{.validateOnly = validatesOnly()};
    for (const admin::TopicDifference& topic : topics) {
      request.topics.push_back(
          {.name = topic.name, .numPartitions = topic.partitions, .replicationFactor = topic.replicas});
      for (const auto& [key, value] : topic.settings)
        request.topics.back().configs.push_back({.name = key, .value = value});
    }
    Replies replies;
    for (const auto response = createTopics(client_, std::move(request)); const auto& result : response.topics)
      replies[result.name] = {result.errorCode, result.errorMessage};
    recordAll(topics, replies);
  }

  void sendPartitions(Topics topics) {
    wire::CreatePartitionsRequest request{.timeoutMs = client_.brokerTimeoutMs(), .validateOnly = validatesOnly()};
    for (const admin::TopicDifference& topic : topics)
      request.topics.push_back({.name = topic.name, .count = topic.partitions, .assignments = std::nullopt});
    bool isRepeated = false;
    Replies replies;
    for (const auto response = callController(client_, request, isRepeated); const auto& result : response.results)
      replies[result.name] = {result.errorCode, result.errorMessage};
    recordAll(topics, replies);
  }

  void sendSettings(Topics topics) {
    wire::IncrementalAlterConfigsRequest request{.validateOnly = validatesOnly()};
    for (const admin::TopicDifference& topic : topics)
      addAlterations(request, kTopicResource, topic.name, topic.settings);
    Replies replies;
    for (const auto response = callDuringFailover(client_, request); const auto& result : response.responses)
      replies[result.resourceName] = {result.errorCode, result.errorMessage};
    recordAll(topics, replies);
  }

  void sendLimits(std::span<const admin::LimitDifference> limits) {
    wire::IncrementalAlterConfigsRequest request{.validateOnly = validatesOnly()};
    for (const admin::LimitDifference& limit : limits)
      addAlterations(request, kLimitResource, limit.prefix, limit.rules);
    Replies replies;
    for (const auto response = callDuringFailover(client_, request); const auto& result : response.responses)
      if (const auto limit = std::ranges::find(limits, result.resourceName, &admin::LimitDifference::prefix);
          limit != limits.end())
        replies[limit->name] = {result.errorCode, result.errorMessage};
    recordAll(limits, replies);
  }

  void sendQuotas(std::span<const admin::QuotaDifference> quotas) {
    wire::AlterClientQuotasRequest request{.validateOnly = validatesOnly()};
    for (const admin::QuotaDifference& quota : quotas) addQuotaChange(request, quota.entity, quota.values);
    Replies replies;
    for (const auto response = callDuringFailover(client_, request); const auto& result : response.entries) {
      metadata::QuotaEntity entity;
      for (const auto& part : result.entity) entity[part.entityType] = part.entityName;
      replies[security::entityName(entity)] = {result.errorCode, result.errorMessage};
    }
    recordAll(quotas, replies);
  }

  void sendAcls(const std::vector<admin::AclDifference>& changes, AclList (*send)(Client&, AclList, Outcome&)) {
    AclList acls;
    for (const admin::AclDifference& change : changes) acls.push_back(change.acl);
    Outcome outcome;
    acls = send(client_, std::move(acls), outcome);
    const std::set<metadata::Acl> done(acls.begin(), acls.end());
    for (const admin::AclDifference& change : changes)
      if (done.contains(change.acl)) onApplied_(change);
    if (outcome.exitCode() != exitDone) throw CommandError{outcome.exitCode(), ""};
  }

  void sendUser(const admin::UserDifference& user) {
    for (const auto& [id, iterations] : user.stored) {
      const security::Digest digest = security::findScramMechanism(id)->digest;
      changeCredential(client_, user.name, id,
                       security::saltPassword(digest, declared_.users.at(user.name).password, iterations));
    }
    for (const int8_t id : user.deleted) changeCredential(client_, user.name, id, std::nullopt);
    onApplied_(user);
  }

  void sendDeletions(Topics topics, const std::map<std::string, TopicId>& ids) {
    std::vector<std::pair<TopicId, std::string>> names;
    for (const admin::TopicDifference& topic : topics) names.emplace_back(ids.at(topic.name), topic.name);
    Replies replies;
    for (const auto response = deleteTopics(client_, names); const auto& result : response.responses)
      replies[result.name.value_or("")] = {result.errorCode, result.errorMessage};
    recordAll(topics, replies);
  }

  // Their requests have no validateOnly.
  void checkSecurityChangesAndDeletions() {
    std::vector<const admin::Difference*> changes = plan_.differences();
    std::erase_if(changes,
                  [](const admin::Difference* change) { return change->kind != "acl" && change->kind != "user"; });
    if (changes.empty() && plan_.prunedTopics.empty()) return;
    const auto cluster = client_.call(wire::DescribeClusterRequest{.includeClusterAuthorizedOperations = true});
    failOnError("cannot describe the cluster", cluster.errorCode, cluster.errorMessage);
    if (!isAuthorized(cluster.clusterAuthorizedOperations, security::Operation::alter))
      for (const admin::Difference* change : changes)
        record(*change, {Error::clusterAuthorizationFailed, "the change needs Alter on the cluster"});
    if (plan_.prunedTopics.empty()) return;
    if (isAuthorized(cluster.clusterAuthorizedOperations, security::Operation::describeConfigs) &&
        !cluster.brokers.empty() &&
        brokerSetting(client_, cluster.brokers.front().brokerId, "delete.topic.enable") == "false")
      record(plan_.prunedTopics.front(), {Error::topicDeletionDisabled, "delete.topic.enable is false"});
    for (const auto batch : batchesOf(plan_.prunedTopics)) checkRightToDelete(batch);
  }

  void checkRightToDelete(Topics topics) {
    wire::MetadataRequest request{.allowAutoTopicCreation = false, .includeTopicAuthorizedOperations = true};
    request.topics.emplace();
    for (const admin::TopicDifference& topic : topics) request.topics->push_back({.name = topic.name});
    Replies replies;
    for (const auto response = client_.call(request); const auto& topic : response.topics) {
      const bool mayDelete = isAuthorized(topic.topicAuthorizedOperations, security::Operation::delete_);
      replies[topic.name.value_or("")] = {mayDelete ? Error::none : Error::topicAuthorizationFailed,
                                          "pruning it needs Delete on the topic"};
    }
    recordAll(topics, replies);
  }

  template <class Change>
  void recordAll(std::span<const Change> changes, Replies& replies) {
    for (const Change& change : changes) record(change, replies[change.name]);
    if (mode_ == Mode::apply && exitCode_ != exitDone) throw CommandError{exitCode_, ""};
  }

  void record(const admin::Difference& change, const Reply& reply) {
    const bool isDenied = exitCodeOf(reply.error) == exitDenied;
    // Another run, or a node that starts, was faster. The comparison after the last change covers that topic.
    if (reply.error == Error::topicAlreadyExists) return;
    if (reply.error == Error::none) {
      if (mode_ == Mode::apply) onApplied_(change);
    } else if (isDenied && mode_ == Mode::dryRun) {
      ++unchecked_;
    } else if (reply.error == Error::policyViolation && validatesOnly() && getsOtherLimit(change)) {
      ++awaitingLimits_;
    } else {
      printNote("{}: {} {}: {}", originOf(change, reply.error), change.kind, change.name,
                describeError(reply.error, reply.message));
      hasTooFewBrokers_ |= reply.error == Error::invalidReplicationFactor;
      exitCode_ = isDenied ? exitDenied : exitFailed;
    }
  }

  bool getsOtherLimit(const admin::Difference& change) const {
    return change.kind == "topic" && std::ranges::any_of(plan_.limits, [&](const admin::LimitDifference& limit) {
             return change.name.starts_with(limit.prefix);
           });
  }

  std::string originOf(const admin::Difference& change, Error error) const {
    if (error == Error::invalidConfig && change.kind == "topic" && declared_.topics.contains(change.name))
      for (const auto& [key, setting] : declared_.topics.at(change.name).settings)
        if (config::find(config::topicTable(), key) == nullptr) return setting.origin;
    return change.origin.empty() ? "--prune" : change.origin;
  }

  Client& client_;
  const admin::Declarations& declared_;
  const admin::ApplyPlan& plan_;
  const Mode mode_;
  const OnApplied onApplied_;
  int exitCode_ = exitDone;
  size_t unchecked_ = 0, awaitingLimits_ = 0;
  bool hasTooFewBrokers_ = false;
};

}  // namespace

void checkPlan(Client& client, const admin::Declarations& declared, const admin::ApplyPlan& plan, bool isDryRun) {
  PlanRunner(client, declared, plan, isDryRun ? PlanRunner::Mode::dryRun : PlanRunner::Mode::check).check();
  for (const admin::TopicDifference& topic : plan.alteredTopics) {
    std::vector<std::string> keys;
    keys.reserve(topic.settings.size());
    for (const auto& setting : topic.settings) keys.push_back(setting.first);
    warnIfLinkOverwrites(client, topic.name, std::move(keys));
  }
  for (const admin::TopicDifference& topic : plan.prunedTopics) warnIfLinkCopiesAgain(client, topic.name);
}

void applyPlan(Client& client, const admin::Declarations& declared, const admin::ApplyPlan& plan,
               const std::map<std::string, TopicId>& topicIds, const OnApplied& onApplied) {
  try {
    PlanRunner(client, declared, plan, PlanRunner::Mode::apply, onApplied).apply(topicIds);
  } catch (const CommandError& error) {
    if (!error.message.empty()) complain(error.message);
    fail(error.exitCode, "not all changes were made; --dry-run shows the rest");
  }
}

}  // namespace mq::cli
