#include "link/cutover/fence.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "link/cutover/pending.h"
#include "link/source_access.h"
#include "metadata/acl.h"
#include "wire/create_acls_request.h"
#include "wire/create_acls_response.h"
#include "wire/delete_acls_request.h"
#include "wire/delete_acls_response.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"

namespace mq::link {
namespace {

using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;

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

Co<Result<TopicPatterns>> fencedPatterns(Source& source, int32_t broker) {
  const metadata::AclFilter denials{.pattern = AclPattern::literal,
                                    .principal = std::string(metadata::kEveryUser),
                                    .host = std::string(metadata::kAclWildcard),
                                    .operation = AclOperation::write,
                                    .permission = AclPermission::deny};
  co_return co_await patternsWithAcls(source, broker, denials);
}

std::map<int32_t, std::set<std::string>> topicsByLeader(const SourceLeaders& leaders) {
  std::map<int32_t, std::set<std::string>> topics;
  for (const auto& [name, leader] : leaders) topics[leader.broker].insert(name.topic);
  return topics;
}

}  // namespace

Co<Result<Fences>> planFences(Source& source, int32_t broker, std::vector<std::string> topics,
                              std::optional<bool> allowsEveryone) {
  const metadata::AclFilter all;
  const auto patterns = co_await patternsWithAcls(source, broker, all);
  if (!patterns) co_return patterns.failure();
  const auto fenced = co_await fencedPatterns(source, broker);
  if (!fenced) co_return fenced.failure();
  Fences fences;
  for (const std::string& topic : topics) {
    const bool isFenced = fenced->contains({AclPattern::literal, topic});
    fences[topic] = isFenced ? metadata::SourceFence::inherited : metadata::SourceFence::deny;
    if (isFenced || coversTopic(*patterns, topic)) continue;
    if (!allowsEveryone) {
      const auto setting = co_await readAllowEveryone(source, broker);
      if (!setting) co_return setting.failure();
      allowsEveryone = *setting;
    }
    if (!allowsEveryone)
      co_return failure(kRefused,
                        "The topic {} has no ACL at the source, so its fence depends on {}, which the source does not "
                        "show. Pass that value with --allow-everyone.",
                        topic, kAllowEveryone);
    if (*allowsEveryone) fences[topic] = metadata::SourceFence::denyAndAllow;
  }
  co_return std::move(fences);
}

Co<Result<void>> checkMayFence(Source& source, std::string advice) {
  const auto versions = co_await source.versions();
  if (!versions) co_return versions.failure();
  for (const wire::Message* request : {&wire::DescribeAclsRequest::kDescriptor, &wire::CreateAclsRequest::kDescriptor,
                                       &wire::DeleteAclsRequest::kDescriptor})
    if ((*versions)(*request) < 1)
      co_return failure(kRefused, "The source does not serve the requests for ACLs. {}", advice);
  const auto cluster = co_await describeWithRights(source, std::vector<std::string>());
  if (!cluster) co_return cluster.failure();
  if (hasRight(cluster->clusterAuthorizedOperations, AclOperation::alter) != false) co_return Result<void>();
  co_return failure(kRefused, "The link's user needs Alter on the source cluster for the fence. {}", advice);
}

Co<Result<Fences>> missingFences(Source& source, Fences fences) {
  const auto fenced = co_await fencedPatterns(source, kAnyBroker);
  if (!fenced) co_return fenced.failure();
  std::erase_if(fences, [&](const auto& fence) { return fenced->contains({AclPattern::literal, fence.first}); });
  co_return std::move(fences);
}

Co<Result<void>> createFences(Source& source, Fences fences) {
  if (fences.empty()) co_return Result<void>();
  if (std::ranges::count(std::views::values(fences), metadata::SourceFence::denyAndAllow) > 0) {
    // A topic that has got ACLs since the fence was planned is no longer open to everyone.
    const metadata::AclFilter all;
    const auto patterns = co_await patternsWithAcls(source, kAnyBroker, all);
    if (!patterns) co_return patterns.failure();
    for (auto& [topic, fence] : fences)
      if (coversTopic(*patterns, topic)) fence = metadata::SourceFence::deny;
  }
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
  const auto byLeader = topicsByLeader(leaders);
  for (const auto& led : byLeader) {
    const auto fenced = co_await fencedPatterns(source, led.first);
    if (!fenced) co_return fenced.failure();
    for (const std::string& topic : led.second)
      if (fenced->contains({AclPattern::literal, topic}) != isFenced)
        co_return failure(kPending, "Broker {} of the source has not applied the ACLs of {} yet.", led.first, topic);
  }
  co_return Result<void>();
}

Co<Result<std::map<std::string, bool>>> mayWriteAtSource(Source& source, SourceLeaders leaders) {
  std::map<std::string, bool> mayWrite;
  const auto byLeader = topicsByLeader(leaders);
  for (const auto& led : byLeader) {
    const auto described =
        co_await describeWithRights(source, std::vector<std::string>(led.second.begin(), led.second.end()), led.first);
    if (!described) co_return described.failure();
    for (const auto& topic : described->topics)
      if (const auto right = hasRight(topic.topicAuthorizedOperations, AclOperation::write); right && topic.name)
        mayWrite[*topic.name] |= *right;
  }
  co_return std::move(mayWrite);
}

}  // namespace mq::link
