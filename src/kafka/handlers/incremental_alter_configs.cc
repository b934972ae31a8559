// IncrementalAlterConfigs (KIP-339): sets, removes, appends to and subtracts from single values.
#include <algorithm>

#include "base/text_file.h"
#include "kafka/handlers/config_resource.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"

namespace mq::kafka {
namespace {

Result<void> alterRootLogger(Server& server, const controller::AlterConfigsRequest::Resource& resource,
                             bool validateOnly) {
  if (auto named = checkLoggerResource(server, resource.resource.name); !named) return named;
  std::optional<LogLevel> level;
  for (const config::Alteration& change : resource.changes) {
    if (change.name != kRootLogger) {
      return failure(Error::invalidConfig, "Logger {} does not exist; mq has only the logger root",
                     quoteShort(change.name));
    }
    if (change.op != config::AlterOp::set || !change.value || level) {
      return failure(Error::invalidRequest, "The level of the root logger can only be set, and only once per request");
    }
    for (auto [name, meant] : kLoggerLevels) {
      if (name == trimBlanks(*change.value)) level = meant;
    }
    if (!level) {
      return failure(Error::invalidConfig, "Log level {} is unknown; use TRACE, DEBUG, INFO, WARN, ERROR or FATAL",
                     quoteShort(*change.value));
    }
  }
  if (level && !validateOnly) server.shard().log().setLevel(*level);
  return {};
}

}  // namespace

Co<wire::IncrementalAlterConfigsResponse> incrementalAlterConfigs(Request& request,
                                                                  wire::IncrementalAlterConfigsRequest asked) {
  controller::AlterConfigsRequest wish{.validateOnly = asked.validateOnly};
  for (auto& resource : asked.resources) {
    auto& into = wish.resources.emplace_back();
    into.resource = {static_cast<metadata::ResourceType>(resource.resourceType), std::move(resource.resourceName)};
    for (auto& config : resource.configs) {
      into.changes.push_back({.name = std::move(config.name),
                              .op = static_cast<config::AlterOp>(config.configOperation),
                              .value = std::move(config.value)});
    }
  }
  // Log levels are not cluster metadata, so this node changes them without the controller.
  auto isLogger = [](const auto& one) { return one.resource.type == metadata::ResourceType::brokerLogger; };
  controller::AlterConfigsResponse loggers;
  for (const auto& one : wish.resources) {
    if (isLogger(one))
      loggers.resources.push_back({one.resource, alterRootLogger(request.server, one, wish.validateOnly)});
  }
  std::erase_if(wish.resources, isLogger);
  controller::AlterConfigsResponse altered;
  if (!wish.resources.empty()) altered = co_await request.server.controller().alterConfigs(std::move(wish));
  std::ranges::move(loggers.resources, std::back_inserter(altered.resources));
  co_return toldPerResource<wire::IncrementalAlterConfigsResponse>(altered);
}

}  // namespace mq::kafka
