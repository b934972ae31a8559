#include "link/source_access.h"

#include <algorithm>

#include "link/source_versions.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/metadata_request.h"

namespace mq::link {

Co<Result<wire::MetadataResponse>> describeWithRights(Source& source, std::optional<std::vector<std::string>> topics,
                                                      int32_t broker) {
  const Result<int16_t> version = co_await source.versionOf(wire::MetadataRequest::kDescriptor, broker);
  if (!version) co_return version.failure();
  const bool hasRights = *version >= kMetadataHasRights;
  wire::MetadataRequest request{.topics = std::nullopt,
                                .allowAutoTopicCreation = false,
                                .includeClusterAuthorizedOperations = hasRights,
                                .includeTopicAuthorizedOperations = hasRights};
  if (topics) {
    request.topics.emplace();
    for (std::string& name : *topics) request.topics->emplace_back().name = std::move(name);
  }
  // Only version 10 has both the topic ids and the rights on the cluster.
  auto reply = co_await source.call(std::move(request), broker, {.versionMax = 10});
  if (!reply) co_return reply.failure();
  wire::MetadataResponse& response = *reply;
  co_return std::move(response);
}

// Kafka lists an authorizer's setting only if it is set, and hides the value.
Co<Result<std::optional<bool>>> readAllowEveryone(Source& source, int32_t broker) {
  constexpr int8_t kBrokerConfigs = 4;
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resourceType = kBrokerConfigs,
                               .resourceName = std::to_string(broker),
                               .configurationKeys = std::vector{std::string(kAllowEveryone)}});
  const auto response = co_await source.call(std::move(request), broker);
  if (!response) co_return response.failure();
  std::optional<bool> setting;
  for (const auto& result : response->results) {
    if (result.errorCode != Error::none) break;
    const auto entry = std::ranges::find_if(result.configs, [](const auto& one) { return one.name == kAllowEveryone; });
    if (entry == result.configs.end())
      setting = false;
    else if (entry->value == "true" || entry->value == "false")
      setting = entry->value == "true";
  }
  co_return Result<std::optional<bool>>(std::in_place, setting);
}

Co<Result<void>> readSourceAcls(Source& source, int32_t broker, SourceAccess& into) {
  constexpr auto kAny = static_cast<int8_t>(metadata::AclResource::any);  // the same number in each field
  wire::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  const auto described = co_await source.call(std::move(request));
  if (!described) co_return described.failure();
  into.hasAuthorizer = described->errorCode != Error::securityDisabled;
  if (into.hasAuthorizer && described->errorCode != Error::none)
    co_return failure(described->errorCode, "the source does not return its ACLs: {}", meaningOf(described->errorCode));
  std::set<metadata::Acl>& acls = into.acls.emplace();
  for (const auto& on : described->resources) {
    for (const auto& rule : on.acls) {
      acls.insert({static_cast<metadata::AclResource>(on.resourceType),
                   static_cast<metadata::AclPattern>(on.patternType), on.resourceName, rule.principal, rule.host,
                   static_cast<metadata::AclOperation>(rule.operation),
                   static_cast<metadata::AclPermission>(rule.permissionType)});
    }
  }
  if (!into.hasAuthorizer) co_return Result<void>();
  // The plan says so if the setting stays unknown.
  if (const auto setting = co_await readAllowEveryone(source, broker); setting) into.allowsEveryone = *setting;
  co_return Result<void>();
}

}  // namespace mq::link
