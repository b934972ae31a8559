#include "link/plan.h"

#include <algorithm>
#include <set>

#include "admin/enforced_configs.h"
#include "admin/settings.h"
#include "link/copied_settings.h"
#include "link/source_access.h"
#include "link/source_groups.h"
#include "link/source_versions.h"
#include "security/quota/quota_rules.h"
#include "wire/describe_client_quotas_request.h"
#include "wire/describe_client_quotas_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"
#include "wire/describe_user_scram_credentials_request.h"
#include "wire/describe_user_scram_credentials_response.h"

namespace mq::link {
namespace {

using metadata::AclOperation;
using metadata::AclResource;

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
  return hasRight(allowed, operation) == false;
}

enum class Purpose : uint8_t { copy, preview, access };

class LinkPlanner {
 public:
  LinkPlanner(admin::Context& context, Source& source, metadata::Link link)
      : context_(context), source_(source), link_(std::move(link)), before_(context.feed().image()) {}

  // The ACLs are read after the topics, so a new topic has those that were created before it.
  Co<Result<Plan>> run(Purpose purpose) {
    const bool isPreview = purpose == Purpose::preview;
    const Result<Selection> selection = Selection::of(link_);
    if (!selection) co_return selection.failure();
    selection_ = *selection;
    Result<void> done;
    if (isPreview) done = co_await checkSource();
    if (done && !plan_.refusals.empty()) co_return std::move(plan_);
    if (done) done = co_await planTopics(isPreview);
    if (done && purpose != Purpose::access) done = co_await planSettings();
    if (done && !link_.topics.empty()) done = co_await compareAccess();
    if (done && isPreview && !link_.groups.empty()) done = co_await findGroups();
    if (done && isPreview) co_await measureTopics();
    if (!done) co_return done.failure();
    if (purpose == Purpose::access) plan_.topics.clear();
    co_return std::move(plan_);
  }

  Co<Result<Plan>> runForSettings(std::vector<std::string> topics) {
    listsUncopiedSettings_ = false;
    const auto described = co_await describeWithRights(source_, std::move(topics));
    if (!described) co_return described.failure();
    for (const auto& topic : described->topics)
      if (topic.name) planTopic(*topic.name, topic);
    if (const Result<void> done = co_await planSettings(); !done) co_return done.failure();
    co_return std::move(plan_);
  }

 private:
  static constexpr size_t kTopicsPerRequest = 100;
  static constexpr int64_t kPartitionBytesMax = int64_t{1} << 44;  // so that no sum overflows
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

  Co<Result<void>> checkSource() {
    const auto versions = co_await source_.versions();
    if (!versions) co_return versions.failure();
    plan_.sourceCluster = source_.clusterId();
    VersionFindings found = checkVersions(link_, *versions);
    plan_.refusals = std::move(found.refusals);
    plan_.limits = std::move(found.limits);
    co_return Result<void>();
  }

  Co<Result<void>> planTopics(bool isPreview) {
    const auto cluster = co_await describeWithRights(source_, std::nullopt);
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
      access_.topics.insert(*topic.name);
      if (hasRight(topic.topicAuthorizedOperations, AclOperation::write) == true)
        access_.writableTopics.insert(*topic.name);
      // A copy goes on when the patterns no longer match it, so it still needs new partitions and settings.
      const bool isLinked = !link_.topics.empty() && topicOfLink(image(), link_.name, *topic.name) != nullptr;
      if (isLinked || selection_.hasTopic(*topic.name)) planTopic(*topic.name, topic);
    }
    std::ranges::sort(plan_.topics, {}, &PlannedTopic::name);
    co_return Result<void>();
  }

  void planTopic(const std::string& name, const wire::MetadataResponse::MetadataResponseTopic& there) {
    const metadata::TopicRef here = image().topic(name);
    if (wasTakenOver(image(), link_.name, name))
      return plan_.notCopied.push_back({"topic", name, "it was promoted, and then deleted here", true});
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
    const bool isCompacted = std::ranges::any_of(there.configs, [](const auto& entry) {
      return entry.name == "cleanup.policy" && entry.value.value_or("").contains("compact");
    });
    config::TopicSettings wanted;
    for (const auto& entry : there.configs) {
      if (!entry.value) continue;
      const auto origin = static_cast<config::Source>(entry.configSource);
      const config::Setting* row = config::find(config::topicTable(), entry.name);
      if (entry.name == "remote.storage.enable" && entry.value == "true" && topic.partitionsHere == 0)
        tiered_.push_back(topic.name);
      if (!isCopiedSetting(entry.name)) {
        if (origin != config::Source::defaultValue && listsUncopiedSettings_)
          skip("setting", entry.name, row == nullptr ? "mq has no such setting" : "each cluster has its own value");
        continue;
      }
      Result<void> usable = config::assign(*row, valueForMq(entry.name, *entry.value), &wanted);
      if (usable) usable = admin::checkPolicyIsLoaded(context_, entry.name, entry.value);
      if (!usable) {
        if (topic.partitionsHere == 0 && decidesRetention(entry.name, isCompacted))
          return skip("topic", topic.name, usable.failure().message);
        skip("setting", fmt::format("{} of {}", entry.name, topic.name), usable.failure().message);
        continue;
      }
      const std::string value = row->field->print(&wanted);
      const bool needsOverride = origin == config::Source::dynamicTopic || row->copied == config::Copied::always;
      if (value != row->field->print(&here) || (needsOverride && !overrides->contains(entry.name)))
        topic.settings[entry.name] = value;
    }
  }

  Co<Result<void>> compareAccess() {
    const bool isCopying = !plan_.topics.empty() || !isPastCutover(image().links(), link_.name);
    Result<void> done = co_await readSourceAcls(source_, brokers_.empty() ? kAnyBroker : brokers_.front(), access_);
    const bool isDenied = done.errorCode() == Error::clusterAuthorizationFailed;
    const bool needsAcls = link_.copiesAcls && isCopying;
    if (!done && needsAcls) {
      if (!isDenied && done.errorCode() != Error::unsupportedVersion) co_return done;
      plan_.refusals.emplace_back(isDenied ? "the link's login may not read the source's ACLs; allow it Describe on "
                                             "the cluster, or create the link with --no-acls"
                                           : "the source does not serve DescribeAcls; create the link with --no-acls");
    }
    co_await readQuotas(isCopying);
    planAccess({link_, selection_, *before_, image(), context_.authorizer().policy(), access_}, plan_);
    if (!isCopying) co_return Result<void>();
    co_return co_await findMissingUsers();
  }

  Co<void> readQuotas(bool isCopying) {
    const auto described = co_await source_.call(wire::DescribeClientQuotasRequest());
    const Error error = described ? described->errorCode : described.errorCode();
    if (error == Error::none) {
      access_.quotas.emplace();
      if (described->entries)
        for (const auto& entry : *described->entries) readQuota(entry);
    } else if (error != Error::clusterAuthorizationFailed) {
      skip("quota", "*", cannotRead("quotas", error).message);
    } else if (isCopying) {
      needOnCluster(AclOperation::describeConfigs, "copy the quotas");
    }
  }

  void readQuota(const wire::DescribeClientQuotasResponse::EntryData& entry) {
    metadata::QuotaEntity given;
    for (const auto& part : entry.entity) given[part.entityType] = part.entityName;
    const Result<metadata::QuotaEntity> entity = security::normalized(given);
    if (!entity) return skip("quota", security::entityName(given), entity.failure().message);
    for (const auto& quota : entry.values) {
      if (const Result<void> valid = security::checkQuota(*entity, quota.key, quota.value); !valid)
        skip("quota", fmt::format("{} of {}", quota.key, security::entityName(given)), valid.failure().message);
      else
        (*access_.quotas)[*entity][quota.key] = quota.value;
    }
  }

  // A topic's size stays unknown unless some broker reports each of its partitions.
  Co<void> measureTopics() {
    std::map<std::string, std::map<int32_t, int64_t>> sizes;
    for (const int32_t broker : brokers_) {
      wire::DescribeLogDirsRequest request{.topics = std::nullopt};
      const auto described = co_await source_.call(std::move(request), broker);
      if (!described) continue;
      for (const auto& directory : described->results) {
        for (const auto& topic : directory.topics) {
          for (const auto& partition : topic.partitions) {
            int64_t& largest = sizes[topic.name][partition.partitionIndex];
            largest = std::max(largest, std::min(partition.partitionSize, kPartitionBytesMax));
          }
        }
      }
    }
    for (PlannedTopic& topic : plan_.topics) {
      if (sizes[topic.name].size() != topic.sourceEpochs.size()) continue;
      topic.bytes = 0;
      for (const auto& partition : sizes[topic.name]) *topic.bytes += partition.second;
    }
    for (const std::string& name : tiered_)
      plan_.limits.push_back(fmt::format(
          "the source tiers {}, so its size is larger than shown, and all of it arrives on local disks", name));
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
  bool listsUncopiedSettings_ = true;  // those that no link copies
  std::vector<int32_t> brokers_;
  SourceAccess access_;
  std::vector<std::string> tiered_;                        // new topics
  std::set<std::pair<std::string, std::string>> skipped_;  // kinds and names
  Plan plan_;
};

}  // namespace

std::string MissingRight::toString() const {
  return fmt::format("{} on {}, to {}", nameOf(operation), security::Resource{resource, name}.toString(), neededTo);
}

Co<Result<Plan>> planLink(admin::Context& context, Source& source, metadata::Link link) {
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.run(Purpose::copy);
}

Co<Result<Plan>> planLinkAccess(admin::Context& context, Source& source, metadata::Link link) {
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.run(Purpose::access);
}

Co<Result<Plan>> planLinkSettings(admin::Context& context, Source& source, metadata::Link link,
                                  std::vector<std::string> topics) {
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.runForSettings(std::move(topics));
}

Co<Result<Plan>> previewLink(admin::Context& context, metadata::Link link) {
  Source source(context.shard(), context.startConfig(), link.name, link.sourceCluster);
  LinkPlanner planner(context, source, std::move(link));
  co_return co_await planner.run(Purpose::preview);
}

std::vector<std::string> differenceLines(const Plan& plan) {
  constexpr size_t kLinesMax = 200;
  std::vector<std::string> lines;
  for (const AccessDifference& difference : plan.differences) {
    if (lines.size() == kLinesMax) {
      lines.push_back(fmt::format("{} more; compare the ACLs of both clusters", plan.differences.size() - kLinesMax));
      break;
    }
    lines.push_back(difference.text);
  }
  return lines;
}

}  // namespace mq::link
