#include "link/plan.h"

#include <algorithm>
#include <set>

#include "admin/enforced_configs.h"
#include "admin/plans/apply.h"
#include "admin/settings.h"
#include "link/selection.h"
#include "link/source_groups.h"
#include "security/acl/acl_checks.h"
#include "security/quota/quota_rules.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"
#include "wire/describe_client_quotas_request.h"
#include "wire/describe_client_quotas_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/describe_user_scram_credentials_request.h"
#include "wire/describe_user_scram_credentials_response.h"
#include "wire/metadata_request.h"

namespace mq::link {
namespace {

using metadata::Acl;
using metadata::AclOperation;
using metadata::AclPermission;
using metadata::AclResource;

// These describe a cluster's replicas, disks and object store, and not the records.
bool isSettingOfCluster(std::string_view name) {
  return admin::isTransientSetting(name) || name.starts_with("remote.") || name.starts_with("local.retention.") ||
         name == "min.insync.replicas" || name == "durability";
}

// These are set even where they equal this broker's default, so that another broker's default deletes nothing.
bool isAlwaysSetOnCopy(std::string_view name) {
  return name == "cleanup.policy" || name == "retention.ms" || name == "retention.bytes";
}

// Before 3.6, Kafka has one limit for timestamps in both directions.
void splitTimestampLimit(std::vector<wire::DescribeConfigsResponse::DescribeConfigsResourceResult>& entries) {
  const auto find = [&](std::string_view name) {
    return std::ranges::find_if(entries, [&](const auto& entry) { return entry.name == name; });
  };
  const auto limit = find("message.timestamp.difference.max.ms");
  if (limit == entries.end() || find("message.timestamp.after.max.ms") != entries.end()) return;
  limit->name = "message.timestamp.before.max.ms";
  entries.push_back(*limit);
  entries.back().name = "message.timestamp.after.max.ms";
}

bool lacksOperation(security::Operations allowed, AclOperation operation) {
  return allowed != INT32_MIN && (allowed & security::bitOf(operation)) == 0;  // INT32_MIN: not reported
}

class LinkPlanner {
 public:
  LinkPlanner(admin::Context& context, Source& source, metadata::Link link)
      : context_(context), source_(source), link_(std::move(link)), before_(context.feed().image()) {}

  // The ACLs are read after the topics, so a new topic has those that were created before it.
  Co<Result<Plan>> run(bool isPreview) {
    const Result<Selection> selection = Selection::of(link_);
    if (!selection) co_return selection.failure();
    selection_ = *selection;
    Result<void> done = co_await planTopics(isPreview);
    // After the cut-over, this cluster's operators own the ACLs and quotas.
    const bool copiesAccess =
        !link_.topics.empty() && (!plan_.topics.empty() || !isPastCutover(image().links(), link_.name));
    if (done) done = co_await planSettings();
    if (done && copiesAccess && link_.copiesAcls) done = co_await planAcls();
    if (done && copiesAccess) done = co_await planQuotas();
    if (done && copiesAccess) done = co_await findMissingUsers();
    if (done && isPreview && !link_.groups.empty()) done = co_await findGroups();
    if (!done) co_return done.failure();
    co_return std::move(plan_);
  }

 private:
  static constexpr size_t kTopicsPerRequest = 100;
  using Described = wire::DescribeConfigsResponse::DescribeConfigsResult;

  const metadata::Image& image() const { return context_.image(); }
  void skip(std::string kind, std::string name, std::string reason) {
    if (skipped_.emplace(kind, name).second)
      plan_.notCopied.push_back({std::move(kind), std::move(name), std::move(reason)});
  }
  void needOnCluster(AclOperation operation, std::string purpose) {
    plan_.missingRights.push_back(
        {operation, AclResource::cluster, std::string(metadata::kClusterResourceName), std::move(purpose)});
  }
  void needOnTopic(AclOperation operation, const std::string& name, std::string purpose) {
    plan_.missingRights.push_back({operation, AclResource::topic, name, std::move(purpose)});
    if (image().topic(name) == nullptr) skip("topic", name, "the link's login lacks a right on it");
  }
  static Failure cannotRead(std::string_view what, Error error) {
    return failure(error, "the source does not return its {}: {}", what, meaningOf(error));
  }

  Co<Result<void>> planTopics(bool isPreview) {
    wire::MetadataRequest request{.topics = std::nullopt,
                                  .allowAutoTopicCreation = false,
                                  .includeClusterAuthorizedOperations = true,
                                  .includeTopicAuthorizedOperations = true};
    // Only version 10 has both the topic ids and the rights on the cluster.
    const auto cluster = co_await source_.call(std::move(request), kAnyBroker, {.versionMax = 10});
    if (!cluster) co_return cluster.failure();
    plan_.sourceCluster = source_.clusterId();
    if (plan_.sourceCluster == image().clusterId().toString())
      plan_.refusals.push_back(
          fmt::format("the source has this cluster's own id; check bootstrap.servers in [link.{}]", link_.name));
    if (lacksOperation(cluster->clusterAuthorizedOperations, AclOperation::describe))
      needOnCluster(AclOperation::describe, "list all ACLs, groups and users");
    // A standby may have a read-only login for years, so its status does not complain.
    if (isPreview && lacksOperation(cluster->clusterAuthorizedOperations, AclOperation::alter))
      needOnCluster(AclOperation::alter, "fence the producers in a promotion");
    for (const auto& broker : cluster->brokers) brokers_.push_back(broker.nodeId);
    for (const auto& topic : cluster->topics) {
      if (topic.isInternal || !topic.name) continue;
      // A copy goes on when the patterns no longer match it, so it still needs new partitions and settings.
      const bool isLinked = !link_.topics.empty() && topicOfLink(image(), link_.name, *topic.name) != nullptr;
      if (isLinked || selection_.hasTopic(*topic.name)) planTopic(*topic.name, topic);
    }
    std::ranges::sort(plan_.topics, {}, &PlannedTopic::name);
    co_return Result<void>();
  }

  void planTopic(const std::string& name, const wire::MetadataResponse::MetadataResponseTopic& there) {
    const metadata::TopicRef here = image().topic(name);
    if (here != nullptr) {
      const metadata::LinkedTopicRef linked = topicOfLink(image(), link_.name, name);
      if (linked == nullptr) return skip("topic", name, "this cluster has a topic of that name");
      if (!linked->isCopy() || (!linked->sourceId.isZero() && linked->sourceId != there.topicId)) return;
    }
    if (there.errorCode != Error::none || there.partitions.empty())
      return skip("topic", name, fmt::format("the source lists no partitions ({})", there.errorCode));
    if (lacksOperation(there.topicAuthorizedOperations, AclOperation::read))
      needOnTopic(AclOperation::read, name, "copy its records");
    PlannedTopic topic{.name = name, .sourceId = there.topicId, .partitionsHere = here ? here->partitionCount() : 0};
    topic.sourceEpochs.resize(there.partitions.size(), kNoLeaderEpoch);
    for (const auto& partition : there.partitions) {
      const auto index = static_cast<size_t>(partition.partitionIndex);
      if (index < topic.sourceEpochs.size()) topic.sourceEpochs[index] = LeaderEpoch(partition.leaderEpoch);
    }
    plan_.topics.push_back(std::move(topic));
  }

  Co<Result<void>> planSettings() {
    for (std::span<PlannedTopic> left = plan_.topics; !left.empty();) {
      const auto batch = left.first(std::min(left.size(), kTopicsPerRequest));
      left = left.subspan(batch.size());
      wire::DescribeConfigsRequest request;
      for (const PlannedTopic& topic : batch)
        request.resources.push_back({static_cast<int8_t>(metadata::ResourceType::topic), topic.name, std::nullopt});
      auto described = co_await source_.call(std::move(request));
      if (!described) co_return described.failure();
      for (Described& each : described->results) splitTimestampLimit(each.configs);
      for (PlannedTopic& topic : batch) {
        const auto found = std::ranges::find(described->results, topic.name, &Described::resourceName);
        const Error error = found == described->results.end() ? Error::unknownServerError : found->errorCode;
        if (error == Error::none)
          compareSettings(*found, topic);
        else if (error == Error::topicAuthorizationFailed)
          needOnTopic(AclOperation::describeConfigs, topic.name, "copy its settings");
        else
          skip("topic", topic.name, cannotRead("settings", error).message);
      }
    }
    std::erase_if(plan_.topics, [&](const PlannedTopic& topic) {
      return skipped_.contains({"topic", topic.name}) ||
             (topic.settings.empty() && std::ssize(topic.sourceEpochs) <= topic.partitionsHere);
    });
    co_return Result<void>();
  }

  void compareSettings(const Described& there, PlannedTopic& topic) {
    const metadata::ConfigsRef overrides = image().topicConfigs(topic.name);
    const config::TopicSettings here = config::resolveTopic(admin::describedTopicDefaults(context_), *overrides);
    config::TopicSettings wanted;
    for (const auto& entry : there.configs) {
      if (!entry.value) continue;
      const auto origin = static_cast<config::Source>(entry.configSource);
      const config::Setting* row = config::find(config::topicTable(), entry.name);
      if (row == nullptr || row->hidden || isSettingOfCluster(entry.name)) {
        if (origin != config::Source::defaultValue)
          skip("setting", entry.name, row == nullptr ? "mq has no such setting" : "each cluster has its own value");
        continue;
      }
      Result<void> usable = config::assign(*row, *entry.value, &wanted);
      if (usable) usable = admin::checkPolicyIsLoaded(context_, entry.name, entry.value);
      if (!usable) {
        // Without such a setting, the copy might delete records that the source keeps.
        if (topic.partitionsHere == 0 && std::ranges::count(admin::kRetentionSettings, entry.name) > 0)
          return skip("topic", topic.name, usable.failure().message);
        skip("setting", fmt::format("{} of {}", entry.name, topic.name), usable.failure().message);
        continue;
      }
      const std::string value = row->field->print(&wanted);
      const bool needsOverride = origin == config::Source::dynamicTopic || isAlwaysSetOnCopy(entry.name);
      if (value != row->field->print(&here) || (needsOverride && !overrides->contains(entry.name)))
        topic.settings[entry.name] = value;
    }
  }

  Co<Result<void>> planAcls() {
    constexpr auto kAny = static_cast<int8_t>(AclResource::any);  // the same number in each field
    wire::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
    const auto described = co_await source_.call(std::move(request));
    if (!described) co_return described.failure();
    if (described->errorCode == Error::clusterAuthorizationFailed) {
      refuseAcls("the link's login may not read the source's ACLs; allow it Describe on the cluster");
    } else if (described->errorCode != Error::none && described->errorCode != Error::securityDisabled) {
      co_return cannotRead("ACLs", described->errorCode);
    }
    std::set<Acl> acls;
    for (const auto& on : described->resources) {
      for (const auto& rule : on.acls) {
        acls.insert({static_cast<AclResource>(on.resourceType), static_cast<metadata::AclPattern>(on.patternType),
                     on.resourceName, rule.principal, rule.host, static_cast<AclOperation>(rule.operation),
                     static_cast<AclPermission>(rule.permissionType)});
      }
    }
    const auto isFence = [&](const Acl& acl) { return isPartOfFence(acl, acls); };
    if (!context_.authorizer().policy().isOn && !std::ranges::all_of(acls, isFence))
      refuseAcls("the source has ACLs, but this cluster has no authorizer; set authorizer.class.name");
    for (const Acl& acl : acls) planAcl(acl, acls);
    co_return Result<void>();
  }

  static bool isPartOfFence(const Acl& acl, const std::set<Acl>& all) {
    const Acl fence{.name = acl.name,
                    .principal = std::string(metadata::kEveryUser),
                    .operation = AclOperation::write,
                    .permission = AclPermission::deny};
    const Acl opening{.name = acl.name, .principal = fence.principal, .operation = AclOperation::all};
    return acl == fence || (acl == opening && all.contains(fence));
  }

  void refuseAcls(std::string_view why) {
    plan_.refusals.push_back(fmt::format("{}, or create the link with --no-acls", why));
  }

  void planAcl(const Acl& acl, const std::set<Acl>& all) {
    if (image().security().acls->find(acl) != nullptr) return;
    if (acl.resource == AclResource::topic && acl.pattern == metadata::AclPattern::literal &&
        acl.name != metadata::kAclWildcard) {
      if (!takesAcls(*before_, acl.name) || !takesAcls(image(), acl.name)) return;
      // A rehearsal or another cluster has left it. A copy would lock the producers out here too.
      if (isPartOfFence(acl, all)) return skip("acl", acl.toString(), "a promotion uses this rule to fence the source");
    }
    const Result<void> valid = security::checkAcl(acl);
    if (valid)
      plan_.acls.push_back(acl);
    else if (acl.permission == AclPermission::allow)
      skip("acl", acl.toString(), valid.failure().message);
    else
      refuseAcls(fmt::format("mq cannot enforce the ACL {} ({}); replace it", quoteShort(acl.toString()),
                             valid.failure().message));
  }

  bool takesAcls(const metadata::Image& at, const std::string& topic) const {
    if (at.topic(topic) == nullptr) return selection_.hasTopic(topic);
    const metadata::LinkedTopicRef linked = topicOfLink(at, link_.name, topic);
    return linked != nullptr && linked->isCopy() && linked->fence == metadata::SourceFence::none;
  }

  Co<Result<void>> planQuotas() {
    const auto described = co_await source_.call(wire::DescribeClientQuotasRequest());
    const Error error = described ? described->errorCode : described.errorCode();
    if (error == Error::clusterAuthorizationFailed) {
      needOnCluster(AclOperation::describeConfigs, "copy the quotas");
    } else if (error != Error::none) {
      skip("quota", "*", cannotRead("quotas", error).message);
    } else if (described->entries) {
      for (const auto& entry : *described->entries) planQuota(entry);
    }
    co_return Result<void>();
  }

  void planQuota(const wire::DescribeClientQuotasResponse::EntryData& entry) {
    metadata::QuotaEntity given;
    for (const auto& part : entry.entity) given[part.entityType] = part.entityName;
    const Result<metadata::QuotaEntity> entity = security::normalized(given);
    if (!entity) return skip("quota", security::entityName(given), entity.failure().message);
    const metadata::QuotaValues* here = image().security().quotas->find(*entity);
    for (const auto& quota : entry.values) {
      if (const Result<void> valid = security::checkQuota(*entity, quota.key, quota.value); !valid)
        skip("quota", fmt::format("{} of {}", quota.key, security::entityName(given)), valid.failure().message);
      else if (here == nullptr || !here->contains(quota.key) || here->at(quota.key) != quota.value)
        plan_.quotas.push_back({*entity, quota.key, quota.value});
    }
  }

  Co<Result<void>> findMissingUsers() {
    wire::DescribeUserScramCredentialsRequest request{.users = std::nullopt};
    const auto described = co_await source_.call(std::move(request));
    if (described.errorCode() == Error::unsupportedVersion) co_return Result<void>();  // it has no SCRAM
    if (!described) co_return described.failure();
    if (described->errorCode != Error::none) skip("user", "*", cannotRead("users", described->errorCode).message);
    for (const auto& user : described->results)
      if (image().security().users->find(user.user) == nullptr) plan_.missingUsers.push_back(user.user);
    std::ranges::sort(plan_.missingUsers);
    co_return Result<void>();
  }

  Co<Result<void>> findGroups() {
    const Instant checksUntil = context_.shard().now() + 3s;  // the status of the link names any later group
    for (const int32_t broker : brokers_) {
      const auto groups = co_await listSourceGroups(source_, broker);
      if (!groups) co_return groups.failure();
      for (const SourceGroup& group : *groups) {
        if (!selection_.hasGroup(group.groupId) || image().links().hasMoved(link_.name, group.groupId)) continue;
        Result<int32_t> coordinator;
        if (context_.shard().now() < checksUntil) coordinator = co_await source_.coordinatorOf(group.groupId);
        if (isShareGroup(group))
          skip("group", group.groupId, "the state of a share group is not copied");
        else if (coordinator.errorCode() == Error::groupAuthorizationFailed)
          plan_.missingRights.push_back(
              {AclOperation::describe, AclResource::group, group.groupId, "copy its offsets"});
        else
          plan_.groups.push_back(group.groupId);
      }
    }
    std::ranges::sort(plan_.groups);
    co_return Result<void>();
  }

  admin::Context& context_;
  Source& source_;
  const metadata::Link link_;
  const metadata::ImageRef before_;  // from before the first request
  Selection selection_;
  std::vector<int32_t> brokers_;
  std::set<std::pair<std::string, std::string>> skipped_;  // kinds and names
  Plan plan_;
};

}  // namespace

std::string MissingRight::toString() const {
  return fmt::format("{} on {}, to {}", nameOf(operation), security::Resource{resource, name}.toString(), neededTo);
}

Co<Result<Plan>> planLink(admin::Context& context, Source& source, metadata::Link link) {
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.run(false);
}

Co<Result<Plan>> previewLink(admin::Context& context, metadata::Link link) {
  Source source(context.shard(), context.startConfig(), link.name, link.sourceCluster);
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.run(true);
}

}  // namespace mq::link
