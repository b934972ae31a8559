#include "link/cutover/fence.h"

#include <algorithm>
#include <set>

#include "link/cutover/pending.h"
#include "metadata/acl.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"

namespace mq::link {
namespace {

using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;

constexpr std::string_view kAllowEveryoneKey = "allow.everyone.if.no.acl.found";

// An Allow comes before its Deny, so that readers are never locked out.
template <class Entry>
std::vector<Entry> fenceEntries(const Fences& fences) {
  std::vector<Entry> entries;
  for (const auto& fence : fences) {
    const auto add = [&](AclOperation operation, AclPermission permission) {
      entries.push_back({std::to_underlying(metadata::AclResource::topic), fence.first,
                         std::to_underlying(AclPattern::literal), std::string(metadata::kEveryUser),
                         std::string(metadata::kAclWildcard), std::to_underlying(operation),
                         std::to_underlying(permission)});
    };
    if (fence.second == metadata::SourceFence::denyAndAllow) add(AclOperation::all, AclPermission::allow);
    add(AclOperation::write, AclPermission::deny);
  }
  return entries;
}

// The topic patterns that have ACLs which pass the filter.
using TopicPatterns = std::set<std::pair<AclPattern, std::string>>;
Co<Result<TopicPatterns>> patternsWithAcls(Source& source, int32_t broker, const metadata::AclFilter& filter) {
  wire::DescribeAclsRequest request{.resourceTypeFilter = std::to_underlying(metadata::AclResource::topic),
                                    .resourceNameFilter = std::nullopt,
                                    .patternTypeFilter = std::to_underlying(filter.pattern),
                                    .principalFilter = filter.principal,
                                    .hostFilter = filter.host,
                                    .operation = std::to_underlying(filter.operation),
                                    .permissionType = std::to_underlying(filter.permission)};
  const auto response = co_await source.call(std::move(request), broker);
  if (!response) co_return response.failure();
  if (response->errorCode == Error::securityDisabled)
    co_return failure(kRefused,
                      "The source has no authorizer, so it cannot be fenced. Stop its producers, and "
                      "promote with --unfenced.");
  if (response->errorCode != Error::none) co_return sourceFailure("list its ACLs", response->errorCode);
  TopicPatterns patterns;
  for (const auto& resource : response->resources)
    patterns.emplace(static_cast<AclPattern>(resource.patternType), resource.resourceName);
  co_return std::move(patterns);
}

bool coversTopic(const TopicPatterns& patterns, const std::string& topic) {
  for (size_t length = 1; length <= topic.size(); ++length)
    if (patterns.contains({AclPattern::prefixed, topic.substr(0, length)})) return true;
  return patterns.contains({AclPattern::literal, topic}) ||
         patterns.contains({AclPattern::literal, std::string(metadata::kAclWildcard)});
}

// Kafka lists an authorizer's setting only if it is set, and hides the value.
Co<Result<bool>> readAllowEveryone(Source& source, int32_t broker, std::string topic) {
  constexpr int8_t kBrokerConfigs = 4;
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resourceType = kBrokerConfigs,
                               .resourceName = std::to_string(broker),
                               .configurationKeys = std::vector{std::string(kAllowEveryoneKey)}});
  const auto response = co_await source.call(std::move(request), broker);
  if (!response) co_return response.failure();
  for (const auto& result : response->results) {
    if (result.errorCode != Error::none) break;
    if (result.configs.empty()) co_return false;
    if (const auto& value = result.configs.front().value; value == "true" || value == "false")
      co_return value == "true";
  }
  co_return failure(kRefused,
                    "The topic {} has no ACL at the source, so its fence depends on {}, which the source does not "
                    "show. Pass that value with --allow-everyone.",
                    topic, kAllowEveryoneKey);
}

}  // namespace

Co<Result<Fences>> planFences(Source& source, int32_t broker, std::vector<std::string> topics,
                              std::optional<bool> allowsEveryone) {
  const metadata::AclFilter all;
  const auto patterns = co_await patternsWithAcls(source, broker, all);
  if (!patterns) co_return patterns.failure();
  Fences fences;
  for (const std::string& topic : topics) {
    fences[topic] = metadata::SourceFence::deny;
    if (coversTopic(*patterns, topic)) continue;
    if (!allowsEveryone) {
      const Result<bool> setting = co_await readAllowEveryone(source, broker, topic);
      if (!setting) co_return setting.failure();
      allowsEveryone = *setting;
    }
    if (*allowsEveryone) fences[topic] = metadata::SourceFence::denyAndAllow;
  }
  co_return std::move(fences);
}

Co<Result<void>> createFences(Source& source, Fences fences) {
  if (fences.empty()) co_return Result<void>();
  wire::CreateAclsRequest request{.creations = fenceEntries<wire::CreateAclsRequest::AclCreation>(fences)};
  const auto response = co_await source.call(std::move(request));
  if (!response) co_return response.failure();
  for (const auto& result : response->results)
    if (result.errorCode != Error::none) co_return sourceFailure("create the ACLs of the fence", result.errorCode);
  co_return Result<void>();
}

Co<Result<void>> deleteFences(Source& source, Fences fences) {
  wire::DeleteAclsRequest request{.filters = fenceEntries<wire::DeleteAclsRequest::DeleteAclsFilter>(fences)};
  std::ranges::reverse(request.filters);
  const auto response = co_await source.call(std::move(request));
  if (!response) co_return response.failure();
  for (const auto& result : response->filterResults) {
    Error error = result.errorCode;
    for (const auto& acl : result.matchingAcls)
      if (error == Error::none) error = acl.errorCode;
    if (error != Error::none) co_return sourceFailure("delete the ACLs of the fence", error);
  }
  co_return Result<void>();
}

Co<Result<void>> checkFences(Source& source, SourceLeaders leaders, bool isFenced) {
  const metadata::AclFilter denials{.pattern = AclPattern::literal,
                                    .principal = std::string(metadata::kEveryUser),
                                    .host = std::string(metadata::kAclWildcard),
                                    .operation = AclOperation::write,
                                    .permission = AclPermission::deny};
  std::map<int32_t, std::set<std::string>> topicsByLeader;
  for (const auto& [name, leader] : leaders) topicsByLeader[leader.broker].insert(name.topic);
  for (const auto& led : topicsByLeader) {
    const auto fenced = co_await patternsWithAcls(source, led.first, denials);
    if (!fenced) co_return fenced.failure();
    for (const std::string& topic : led.second)
      if (fenced->contains({AclPattern::literal, topic}) != isFenced)
        co_return failure(kPending, "Broker {} of the source has not applied the ACLs of {} yet.", led.first, topic);
  }
  co_return Result<void>();
}

}  // namespace mq::link
