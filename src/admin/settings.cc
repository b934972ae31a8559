#include "admin/settings.h"

#include <algorithm>
#include <map>

#include "admin/changes.h"
#include "admin/enforced_configs.h"
#include "admin/policy_trial.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "config/group_settings.h"
#include "config/security_names.h"
#include "config/subscription_settings.h"
#include "config/text.h"
#include "config/topic_settings.h"
#include "planner/planner.h"
#include "planner/topic_limits.h"
#include "plugin/names.h"
#include "storage/disks.h"

namespace mq::admin {
namespace {

using metadata::ConfigResource;
using ConfigType = metadata::ResourceType;

// The caller of a replacement expects that every setting that it leaves out is gone.
void warnOfKeptSettings(Context& context, const ConfigResource& topic, const std::vector<config::Alteration>& changes) {
  for (const auto& [name, value] : *context.image().configs(topic)) {
    if (!config::isOwnTopicValue(name, value) || std::ranges::count(changes, name, &config::Alteration::name) > 0)
      continue;
    context.shard().log().warning(
        "setting-kept",
        "AlterConfigs did not name {0}, so topic {1} keeps {0}={2}; to remove it, run: mq config unset -t {1} {0}",
        name, topic.name, escapeText(value));
  }
}

// mq has one logger. As in Kafka, its level belongs to one process and lasts until that restarts.
constexpr std::string_view kRootLogger = "root";
// Log4j's names. Of two for one level, the first is shown.
constexpr std::pair<std::string_view, LogLevel> kLoggerLevels[] = {
    {"DEBUG", LogLevel::debug},  {"TRACE", LogLevel::debug}, {"INFO", LogLevel::info},
    {"WARN", LogLevel::warning}, {"ERROR", LogLevel::error}, {"FATAL", LogLevel::error}};

security::Resource guardOf(const ConfigResource& resource) {
  if (resource.type == ConfigType::topic) return security::Resource::topic(resource.name);
  if (resource.type == ConfigType::group) return security::Resource::group(resource.name);
  return security::Resource::cluster();
}

Result<void> checkBrokerName(const Context& context, std::string_view name) {
  if (name.empty() || name == std::to_string(context.node().value())) return {};
  return failure(Error::invalidRequest,
                 "broker {} was requested, but this is broker {}; send the request to that broker", quoteShort(name),
                 context.node());
}

Result<void> checkLoggerResource(const Context& context, std::string_view name) {
  if (name.empty()) return failure(Error::invalidRequest, "a broker logger resource needs a broker ID as its name");
  return checkBrokerName(context, name);
}

std::vector<config::Entry> clusterDefaults(const Context& context) {
  const metadata::ConfigsRef overrides = context.image().configs({ConfigType::broker, ""});
  std::vector<config::Entry> entries = context.startConfig().withDynamic(*overrides, {}).describe();
  std::erase_if(entries, [&](const config::Entry& entry) { return !overrides->contains(entry.name); });
  return entries;
}

std::vector<config::Entry> loggerEntries(Context& context) {
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): only this entry has that source
  constexpr auto kLoggerSource = static_cast<config::Source>(6);  // Kafka's DYNAMIC_BROKER_LOGGER_CONFIG
  const LogLevel level = context.shard().log().level();
  const auto* named = std::ranges::find_if(kLoggerLevels, [&](const auto& row) { return row.second == level; });
  return {config::Entry{.name = std::string(kRootLogger),
                        .value = std::string(named->first),
                        .source = kLoggerSource,
                        .doc = "Lowest severity that this node logs. A restart resets it to logging.level."}};
}

std::vector<config::Entry> topicEntries(const Context& context, const metadata::Topic& topic) {
  const planner::TopicShape shape = planner::shapeOf(context.image(), topic);
  std::vector<config::Entry> entries =
      enforcedTopicConfigs(context, shape.configs, static_cast<size_t>(shape.replicas));
  if (!planner::hasLimits(context.image())) return entries;
  const metadata::ConfigsRef given = context.image().configs(planner::boundsOf(topic.id));
  const planner::TopicLimits limits(context.image(), describedTopicDefaults(context));
  for (const auto& [name, bound] : limits.storedBounds(shape)) {
    const auto entry = std::ranges::find(entries, name, &config::Entry::name);
    if (entry == entries.end() || entry->synonyms.empty()) continue;
    // The first synonym is the topic's own value, and the second stands for what remains if that is removed.
    entry->synonyms.insert(entry->synonyms.begin() + 1,
                           {planner::kLimitSynonym, bound, config::Source::dynamicDefaultBroker, ""});
    if (!given->contains(name) || given->at(name) != bound) continue;
    entry->synonyms.erase(entry->synonyms.begin());
    entry->source = config::Source::dynamicDefaultBroker;
  }
  return entries;
}

std::vector<config::Entry> limitEntries(const metadata::Configs& rules) {
  std::vector<config::Entry> entries;
  for (const auto& [key, rule] : rules)
    entries.push_back({.name = key, .value = rule, .source = config::Source::dynamicDefaultBroker});
  return entries;
}

Result<std::vector<config::Entry>> entriesOf(Context& context, const ConfigResource& resource) {
  const metadata::Image& image = context.image();
  switch (resource.type) {
    case ConfigType::topic: {
      if (auto legal = planner::checkTopicName(resource.name); !legal) return legal.failure();
      const metadata::TopicRef topic = image.topic(resource.name);
      if (topic == nullptr)
        return failure(Error::unknownTopicOrPartition, "topic \"{}\" does not exist", resource.name);
      return topicEntries(context, *topic);
    }
    case ConfigType::brokerLogger:
      if (auto named = checkLoggerResource(context, resource.name); !named) return named.failure();
      return loggerEntries(context);
    case ConfigType::broker:
      if (auto named = checkBrokerName(context, resource.name); !named) return named.failure();
      return resource.name.empty() ? clusterDefaults(context) : enforcedBrokerConfigs(context);
    case ConfigType::clientMetrics:
      if (resource.name.empty()) return failure(Error::invalidRequest, "a subscription to client metrics needs a name");
      return config::describeSubscription(*image.configs(resource));
    case ConfigType::group:
      if (resource.name.empty()) return failure(Error::invalidRequest, "a group resource needs a group ID as its name");
      return config::describeGroup(context.config(), *image.configs(resource));
    case ConfigType::limit: return limitEntries(*image.configs(resource));
    default:
      return failure(Error::invalidRequest, "mq has no configuration for resources of type {}",
                     static_cast<int>(resource.type));
  }
}

Result<void> alterRootLogger(Context& context, const planner::AlterConfigsRequest::Resource& resource,
                             bool validateOnly) {
  if (auto named = checkLoggerResource(context, resource.resource.name); !named) return named;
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
  if (level && !validateOnly) context.shard().log().setLevel(*level);
  return {};
}

kj::Promise<Result<void>> tryChangedKeyStores(Context& context, const Principal& principal,
                                              const planner::AlterConfigsRequest::Resource& asked, bool replacesAll) {
  if (asked.resource.type != ConfigType::broker || !context.keyStoreTrial()) return Result<void>();
  metadata::Configs present = *context.image().configs(asked.resource);
  metadata::Configs next = replacesAll ? metadata::Configs() : present;
  for (const config::Alteration& change : asked.changes) {
    if (change.op == config::AlterOp::remove) next.erase(change.name);
    if (change.op == config::AlterOp::set && change.value) next[change.name] = trimBlanks(*change.value);
  }
  for (metadata::Configs* settings : {&present, &next})
    std::erase_if(*settings, [](const auto& entry) { return !config::splitPrefix(entry.first); });
  if (present == next) return Result<void>();
  if (Result<void> valid = config::checkBroker(next); !valid) return valid;
  return context.keyStoreTrial()(context.shard(), principal, asked.resource, next);
}

// The broker writes dead letters on behalf of the principal that names their topic.
Result<void> checkDeadLetterTopic(Context& context, const Principal& principal, const config::Alteration& change) {
  if (change.name != config::kDeadLetterTopicSetting || change.op != config::AlterOp::set || !change.value) return {};
  const std::string_view topic = trimBlanks(*change.value);
  if (topic.empty()) return {};
  if (auto legal = planner::checkTopicName(topic); !legal)
    return failure(Error::invalidConfig, "{}: {}", change.name, legal.failure().message);
  return context.authorize(principal, security::onTopic(Operation::write, topic));
}

// A path that the setting has already may stay, although its disk has left.
Result<void> checkCordonedPaths(const Context& context, const config::Alteration& change) {
  const bool adds = change.op == config::AlterOp::set || change.op == config::AlterOp::append;
  const config::BrokerSettings& settings = context.settings();
  if (change.name != "cordoned.log.dirs" || !adds || !change.value) return {};
  const std::vector<std::string> paths =
      settings.logDirs.items.empty() ? std::vector{context.logDirectory()} : settings.logDirs.items;
  for (const std::string& item : config::listItems(*change.value)) {
    if (std::ranges::count(settings.cordonedLogDirs.items, item) > 0) continue;
    if (Result<void> known = storage::checkCordon(item, paths); !known)
      return Failure(Error::invalidRequest, known.failure().message);
  }
  return {};
}

// For the audit trail. Values are left out, because a client may send a secret under any name.
std::string changedNames(const planner::AlterConfigsRequest::Resource& resource) {
  const char* owner = resource.resource.type == ConfigType::clientMetrics ? "subscription" : "broker";
  std::string text =
      guardOf(resource.resource).type == security::ResourceType::cluster && !resource.resource.name.empty()
          ? fmt::format("{} {}:", owner, resource.resource.name)
          : "settings:";
  if (resource.resource.type == ConfigType::limit)
    text = fmt::format("limit {}:", planner::limitName(resource.resource.name));
  for (const config::Alteration& change : resource.changes) text += ' ' + change.name;
  return text;
}

}  // namespace

std::optional<metadata::ResourceType> configResourceType(int8_t number) {
  for (const ConfigType type : {ConfigType::topic, ConfigType::broker, ConfigType::brokerLogger,
                                ConfigType::clientMetrics, ConfigType::group, ConfigType::limit}) {
    if (static_cast<int8_t>(type) == number) return type;
  }
  return std::nullopt;
}

Result<std::vector<config::Entry>> describeConfigs(Context& context, const Principal& principal,
                                                   const ConfigResource& resource) {
  if (auto allowed = context.authorize(principal, {Operation::describeConfigs, guardOf(resource)}); !allowed)
    return allowed.failure();
  auto entries = entriesOf(context, resource);
  if (!entries) return entries;
  for (config::Entry& entry : *entries) {
    if (!entry.secret) continue;
    entry.value.clear();
    for (config::Synonym& synonym : entry.synonyms) synonym.value.clear();
  }
  return entries;
}

Result<void> checkPolicyIsLoaded(Context& context, std::string_view setting, const std::optional<std::string>& value) {
  if (setting != "retention.policy" || !value || trimBlanks(*value).empty()) return {};
  const std::string name = plugin::parsePolicyChoice(trimBlanks(*value)).name;
  if (context.plugins().retentionPolicy(name) != nullptr) return {};
  std::vector<std::string> known;
  for (const plugin::PluginInfo& info : context.plugins().describe())
    if (!info.retentionPolicy.empty()) known.push_back(info.retentionPolicy);
  if (known.empty()) known.emplace_back("none");
  return failure(Error::invalidConfig,
                 "retention.policy: no plugin of broker {} has the policy {} (it has: {}); see: mq help plugin",
                 context.node(), quoteShort(name), fmt::join(known, ", "));
}

Co<planner::AlterConfigsResponse> alterConfigs(Context& context, const Principal& principal,
                                               planner::AlterConfigsRequest request) {
  const bool validateOnly = request.validateOnly;
  std::map<ConfigResource, std::string> details;
  auto audit = [&](const ConfigResource& resource, Error outcome) {
    if (!validateOnly)
      context.audit().changed(principal, "AlterConfigs", guardOf(resource).toString(), outcome, details[resource]);
  };

  // Denials and log levels are decided on this node; the rest is metadata.
  std::vector<planner::AlterConfigsResponse::Resource> decided;
  std::erase_if(request.resources, [&](const planner::AlterConfigsRequest::Resource& one) {
    Result<void> result = context.authorize(principal, {Operation::alterConfigs, guardOf(one.resource)});
    if (result && one.resource == ConfigResource{ConfigType::topic, ""})
      result = Failure(Error::invalidRequest, "the topic name is empty; the defaults of topics are broker settings");
    for (const config::Alteration& change : one.changes) {
      if (result && one.resource.type == ConfigType::topic && change.op == config::AlterOp::set)
        result = checkPolicyIsLoaded(context, change.name, change.value);
      if (result && one.resource.type == ConfigType::group) result = checkDeadLetterTopic(context, principal, change);
      if (result && one.resource == ConfigResource{ConfigType::broker, std::to_string(context.node().value())})
        result = checkCordonedPaths(context, change);
    }
    if (result) {
      details[one.resource] = changedNames(one);
      if (one.resource.type != ConfigType::brokerLogger || request.replaceAll) return false;
      result = alterRootLogger(context, one, /*validateOnly=*/true);
      audit(one.resource, result.errorCode());  // before a higher level can suppress this line
      const std::string former = loggerEntries(context).front().value;
      if (result && !validateOnly) result = alterRootLogger(context, one, /*validateOnly=*/false);
      recordLogLevel(context, principal, former, loggerEntries(context).front().value);
    }
    decided.push_back({one.resource, std::move(result)});
    return true;
  });

  PolicyTrial trial(context);
  std::map<ConfigResource, std::vector<config::Alteration>> replacements;  // of topics
  auto untried = std::exchange(request.resources, {});
  for (planner::AlterConfigsRequest::Resource& one : untried) {
    Result<void> tried = co_await tryChangedKeyStores(context, principal, one, request.replaceAll);
    if (tried && one.resource.type == ConfigType::topic) {
      std::vector<config::Alteration> sets = one.changes;
      std::erase_if(sets, [](const config::Alteration& change) { return change.op != config::AlterOp::set; });
      tried = co_await trial.check(one.resource.name, sets);
    }
    if (tried) {
      if (request.replaceAll && !validateOnly && one.resource.type == ConfigType::topic)
        replacements[one.resource] = one.changes;
      request.resources.push_back(std::move(one));
    } else {
      audit(one.resource, tried.errorCode());
      decided.push_back({one.resource, std::move(tried)});
    }
  }

  planner::AlterConfigsResponse response;
  if (!request.resources.empty()) response = co_await context.controllerFor(principal).alterConfigs(std::move(request));
  for (const auto& altered : response.resources) {
    audit(altered.resource, altered.result.errorCode());
    if (const auto found = replacements.find(altered.resource); altered.result && found != replacements.end())
      warnOfKeptSettings(context, altered.resource, found->second);
  }
  std::ranges::move(decided, std::back_inserter(response.resources));
  co_return response;
}

Result<std::vector<ConfigResource>> listConfigResources(Context& context, const Principal& principal,
                                                        const std::set<metadata::ResourceType>& types) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::describeConfigs)); !allowed)
    return allowed.failure();
  const metadata::Image& image = context.image();
  std::vector<ConfigResource> resources;
  for (const ConfigType type : types) {
    switch (type) {
      case ConfigType::bounds:
      case ConfigType::lostVote:
      case ConfigType::unsynced:
      case ConfigType::tierStore:
      case ConfigType::nodeFile: break;  // not for clients
      case ConfigType::topic:
        for (const auto& [name, topic] : image.topics()) resources.push_back({type, name});
        break;
      case ConfigType::broker:
      case ConfigType::brokerLogger:
        for (const auto& [id, broker] : image.brokers()) resources.push_back({type, std::to_string(id.value())});
        break;
      case ConfigType::clientMetrics:
      case ConfigType::group:
      case ConfigType::limit:
        for (const auto& [resource, configs] : image.allConfigs()) {
          if (resource.type == type && resource.name.size() <= kConfigTextBytesMax) resources.push_back(resource);
        }
        break;
    }
  }
  return resources;
}

}  // namespace mq::admin
