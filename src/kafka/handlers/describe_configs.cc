// DescribeConfigs: effective values with where they come from, out of the tables of config/.
#include <algorithm>

#include "admin/settings.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "kafka/handlers/own_settings.h"
#include "kafka/server.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"

namespace mq::kafka {

namespace {

using Asked = wire::DescribeConfigsRequest::DescribeConfigsResource;
using Entry = wire::DescribeConfigsResponse::DescribeConfigsResourceResult;

// The protocol has no place for the file and line that a value comes from; this is where a person looks.
std::string documentation(const config::Entry& entry) {
  std::string text(entry.doc);
  for (const config::Synonym& synonym : entry.synonyms) {
    if (!synonym.where.empty()) text += fmt::format("\n{} is set by {}", synonym.name, synonym.where);
  }
  return text;
}

// Tools that remove a throttle wait until it is no longer listed.
bool isUnsetThrottle(const config::Entry& entry) {
  return entry.source == config::Source::defaultValue &&
         (entry.name.ends_with(".replication.throttled.rate") ||
          entry.name == "replica.alter.log.dirs.io.max.bytes.per.second");
}

Entry describe(config::Entry&& from, const wire::DescribeConfigsRequest& asked) {
  Entry entry;
  entry.name = std::move(from.name);
  if (from.secret || from.value.size() > admin::kConfigTextBytesMax) {
    entry.value.reset();
  } else {
    entry.value = std::move(from.value);
  }
  entry.readOnly = from.readOnly;
  entry.configSource = static_cast<int8_t>(from.source);
  entry.isDefault = from.source == config::Source::defaultValue;
  entry.isSensitive = from.secret;
  entry.configType = static_cast<int8_t>(from.type);
  entry.documentation.reset();
  if (asked.includeDocumentation) entry.documentation = documentation(from);
  if (asked.includeSynonyms) {
    for (auto& synonym : from.synonyms) {
      auto& into = entry.synonyms.emplace_back();
      into.name = std::move(synonym.name);
      if (from.secret || synonym.value.size() > admin::kConfigTextBytesMax) {
        into.value.reset();
      } else {
        into.value = std::move(synonym.value);
      }
      into.source = static_cast<int8_t>(synonym.source);
    }
  }
  return entry;
}

}  // namespace

wire::DescribeConfigsResponse describeConfigs(Request& request, wire::DescribeConfigsRequest asked) {
  wire::DescribeConfigsResponse response;
  for (const Asked& resource : asked.resources) {
    auto& into = response.results.emplace_back();
    into.resourceType = resource.resourceType;
    into.resourceName = resource.resourceName;
    auto entries =
        admin::describeConfigs(request.server, request.session.principal,
                               {static_cast<metadata::ResourceType>(resource.resourceType), resource.resourceName});
    if (!entries) {
      into.errorCode = entries.failure().error;
      into.errorMessage = entries.failure().message;
      continue;
    }
    into.errorMessage.reset();
    bool all = !resource.configurationKeys || resource.configurationKeys->empty();
    if (!request.session.isOwnClient()) std::erase_if(*entries, isUnsetThrottle);
    if (resource.resourceType == static_cast<int8_t>(metadata::ResourceType::topic))
      shieldOwnSettings(request.session, *entries);
    for (auto& entry : *entries) {
      if (all || std::ranges::find(*resource.configurationKeys, entry.name) != resource.configurationKeys->end()) {
        into.configs.push_back(describe(std::move(entry), asked));
      }
    }
  }
  return response;
}

}  // namespace mq::kafka
