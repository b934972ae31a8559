// `mq config ...`: settings of topics and brokers, with where each value comes from.
#include <algorithm>

#include "base/wording.h"
#include "cli/client/admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/guard.h"
#include "cli/commands.h"
#include "cli/link/link_commands.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "config/broker_settings.h"
#include "config/group_settings.h"
#include "config/subscription_settings.h"
#include "config/topic_settings.h"
#include "wire/list_config_resources_request.h"
#include "wire/list_config_resources_response.h"

namespace mq::cli {
namespace {

std::string flagsOf(const Resource& resource) {
  if (resource.type == kTopicResource) return "-t " + resource.name;
  if (resource.type == kGroupResource) return "--group=" + shellWord(resource.name);
  if (resource.type == kSubscriptionResource) return "--client-metrics=" + shellWord(resource.name);
  return resource.name.empty() ? "--all-brokers" : "--broker " + resource.name;
}

// Of the values that are set on this one itself.
config::Source ownSourceOf(const Resource& resource) {
  if (resource.type == kTopicResource) return config::Source::dynamicTopic;
  if (resource.type == kGroupResource) return config::Source::dynamicGroup;
  if (resource.type == kSubscriptionResource) return config::Source::dynamicClientMetrics;
  return resource.name.empty() ? config::Source::dynamicDefaultBroker : config::Source::dynamicBroker;
}

std::vector<Flag> withResourceFlags(std::vector<Flag> own) {
  own.push_back({.name = "topic", .shortNames = "t", .value = "TOPIC", .help = "use the settings of this topic"});
  own.push_back({.name = "broker", .value = "ID", .help = "use the settings of this broker"});
  own.push_back({.name = "all-brokers", .help = "use the cluster-wide defaults for all brokers"});
  own.push_back({.name = "group", .shortNames = "g", .value = "GROUP", .help = "use the settings of this group"});
  own.push_back(
      {.name = "client-metrics", .value = "NAME", .help = "use the settings of this subscription to client metrics"});
  return withBrokerFlags(std::move(own));
}

int resourceFlagCount(const Arguments& arguments) {
  return arguments.has("topic") + arguments.has("broker") + arguments.has("all-brokers") + arguments.has("group") +
         arguments.has("client-metrics");
}

Resource resourceOf(const Arguments& arguments, Client& client) {
  if (resourceFlagCount(arguments) > 1)
    fail(exitUsage, "pass only one of --topic, --broker, --all-brokers, --group and --client-metrics");
  if (auto group = arguments.text("group")) return {kGroupResource, *group};
  if (auto name = arguments.text("client-metrics")) return {kSubscriptionResource, *name};
  if (auto topic = arguments.text("topic")) return {kTopicResource, checkedTopicName(*topic)};
  if (auto broker = arguments.number("broker", 0, INT32_MAX)) return {kBrokerResource, std::to_string(*broker)};
  if (arguments.has("all-brokers")) return {kBrokerResource, ""};
  // Nothing said: the broker we talk to, if there is only one.
  auto metadata = client.brokers();
  if (metadata.brokers.size() != 1)
    fail(exitUsage, "the cluster has several brokers; pass --topic TOPIC, --broker ID or --all-brokers");
  return {kBrokerResource, std::to_string(metadata.brokers[0].nodeId)};
}

std::string sourceName(int8_t source) {
  return source >= 1 && source <= 8 && source != 6 ? std::string(config::nameOf(static_cast<config::Source>(source)))
                                                   : fmt::format("source {}", source);
}

bool isTopic(Client& client, const std::string& name) {
  const auto topics = client.metadata(nullptr).topics;
  return std::ranges::any_of(topics, [&](const auto& topic) { return topic.name == name; });
}

// Catches `mq config get orders retention.ms`, where the flag before the topic is missing.
void refuseBareTopic(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positionals();
  if (words.empty() || resourceFlagCount(arguments) > 0 || words[0].contains('=') ||
      config::find(config::brokerTable(), words[0]) != nullptr)
    return;
  Client client(clientOptions(arguments));
  if (!isTopic(client, words[0])) return;
  std::string meant = fmt::format("config {} -t {}", words.size() == 1 ? "list" : arguments.command().name(), words[0]);
  for (const std::string& word : std::span(words).subspan(1)) meant += " " + shellWord(word);
  const bool isGet = arguments.command().name() == "get";
  if (!isGet && words.size() > 1 && arguments.has("dry-run")) meant += " --dry-run";
  fail(isGet && client.brokers().brokers.size() == 1 ? exitNotFound : exitUsage,
       "{} is a topic, not a setting; try: {}", quoteShort(words[0]), client.suggest(meant));
}

int runGet(const Arguments& arguments) {
  refuseBareTopic(arguments);
  Client client(clientOptions(arguments));
  Resource resource = resourceOf(arguments, client);
  auto result = describeSettings(client, resource, arguments.positionals());
  Output out;
  int exitCode = exitDone;
  for (const std::string& key : arguments.positionals()) {
    auto found = std::find_if(result.configs.begin(), result.configs.end(), [&](auto& c) { return c.name == key; });
    if (found == result.configs.end()) {
      complain(fmt::format("{} has no setting {}; see: {}", resource.describe(), quoteShort(key),
                           client.suggest("config list " + flagsOf(resource))));
      exitCode = exitNotFound;
    } else {
      out.line("{}", found->value.value_or(""));
    }
  }
  out.flush();
  return exitCode;
}

int runList(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Resource resource = resourceOf(arguments, client);
  auto result = describeSettings(client, resource, std::nullopt);
  Table table({"KEY", "VALUE", "FROM"});
  for (const auto& config : result.configs) {
    if (arguments.has("changed") && config.configSource == 5) continue;
    table.row(
        {config.name, config.isSensitive ? "(secret)" : config.value.value_or(""), sourceName(config.configSource)});
  }
  return printTable(table, arguments);
}

int runSubscriptions(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  wire::ListConfigResourcesRequest request;
  request.resourceTypes = {kSubscriptionResource};
  const auto listed = client.call(request);
  failOnError("subscriptions", listed.errorCode, std::nullopt);
  Table table({"NAME", "INTERVAL MS", "METRICS", "MATCH"});
  for (const auto& resource : listed.configResources) {
    const auto described = describeSettings(client, {kSubscriptionResource, resource.resourceName}, std::nullopt);
    std::map<std::string, std::string> values;
    for (const auto& setting : described.configs) values[setting.name] = setting.value.value_or("");
    table.row({resource.resourceName, values["interval.ms"], values["metrics"], values["match"]});
  }
  return printTable(table, arguments);
}

int change(const Arguments& arguments, const SettingChanges& changes) {
  if (changes.empty()) fail(exitUsage, "nothing to set; pass KEY=VALUE or -d KEY");
  Client client(clientOptions(arguments));
  const Resource resource = resourceOf(arguments, client);
  const std::vector<admin::Effect> effects = effectsOfSettings(client, resource, changes);
  if (!effects.empty())
    changeSettings(client, resource, changes, /*isDryRun=*/true);  // a refusal comes before the warning
  warnOf(effects);
  changeSettings(client, resource, changes, arguments.has("dry-run"));
  printChanges(resource.describe(), changes, arguments.has("dry-run"));
  if (resource.type == kTopicResource) warnIfLinkOverwrites(client, resource.name, changedKeys(changes));
  return exitDone;
}

int runSet(const Arguments& arguments) {
  refuseBareTopic(arguments);
  return change(arguments, settingChanges(arguments.positionals(), arguments.all("delete")));
}
int runUnset(const Arguments& arguments) {
  refuseBareTopic(arguments);
  return change(arguments, settingChanges({}, arguments.positionals()));
}

int runExport(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Resource resource = resourceOf(arguments, client);
  auto result = describeSettings(client, resource, std::nullopt);
  Output out;
  for (const auto& config : result.configs) {
    if (!arguments.has("all") && config.configSource != static_cast<int8_t>(ownSourceOf(resource))) continue;
    out.write(config.isSensitive || !config.value ? fmt::format("# {} is secret or unset\n", config.name)
                                                  : settingLine(config.name, *config.value));
  }
  out.flush();
  return exitDone;
}

SettingChanges readAssignments(const std::string& path) {
  return parseSettingLines(readTextFile(path, kSmallFileBytesMax, SIZE_MAX, InvalidUtf8::latin1), path);
}

int runImport(const Arguments& arguments) {
  auto assignments = readAssignments(*arguments.positional(0));
  return assignments.empty() ? printLine("nothing to set") : change(arguments, assignments);
}

int runDiff(const Arguments& arguments) {
  auto assignments = readAssignments(*arguments.positional(0));
  Client client(clientOptions(arguments));
  auto result = describeSettings(client, resourceOf(arguments, client), std::nullopt);
  Table table({"KEY", "IN FORCE", "IN FILE"});
  bool differs = false;
  for (const auto& [key, value] : assignments) {
    auto found = std::ranges::find_if(result.configs, [&](const auto& config) { return config.name == key; });
    if (found != result.configs.end() && (found->isSensitive || found->value == value)) continue;
    table.row({key, found == result.configs.end() ? "-" : found->value.value_or("-"), *value});
    differs = true;
  }
  if (differs) printTable(table, arguments);
  return differs ? exitConflict : exitDone;
}

int runLint(const Arguments& arguments) {
  Arguments serve(*findCommand("serve"));
  serve.set("config", arguments.positionals());
  serve.set("check-config", {""});
  return serve.command().run(serve);
}

struct SettingOwner {
  std::string flag;
  config::Table table;
  std::string_view note;
};

// The documentation of our tables; the value and its layers from the broker, if one answers.
int runExplain(const Arguments& arguments) {
  std::string key = *arguments.positional(0);
  std::vector<SettingOwner> owners = {
      {"broker", config::brokerTable(), "broker setting; can be changed while the broker runs"},
      {"topic", config::topicTable(), "topic setting; a topic that does not set it uses the broker's default"},
      {"group", config::groupTable(), "group setting"},
      {"client-metrics", config::subscriptionTable(), "setting of a subscription to client metrics"}};
  const auto isNamed = [&](const SettingOwner& one) { return one.flag != "broker" && arguments.has(one.flag); };
  if (std::ranges::any_of(owners, isNamed)) std::erase_if(owners, std::not_fn(isNamed));
  const auto owner =
      std::ranges::find_if(owners, [&](const auto& one) { return config::find(one.table, key) != nullptr; });
  const config::Setting* row = owner == owners.end() ? nullptr : config::find(owner->table, key);
  if (!row) {
    std::vector<std::string_view> names;
    for (const SettingOwner& each : owners) {
      for (const config::Section& section : each.table) {
        for (const config::Setting& setting : section.rows) names.push_back(setting.name);
      }
    }
    std::string near = config::nearest(key, names);
    if (near.empty()) fail(exitNotFound, "unknown setting {}", quoteShort(key));
    fail(exitNotFound, "unknown setting {}; did you mean {}?", quoteShort(key), quoteShort(near));
  }
  Output out;
  out.line("{}", row->name);
  out.line("  {}", row->doc);
  if (row->field) out.line("  allowed: {}", row->field->allowed(*row));
  const bool isOfBroker = owner->flag == "broker";
  out.line("  {}", isOfBroker && row->change == config::Change::restart ? "broker setting; a change needs a restart"
                                                                        : owner->note);
  if (!isOfBroker && !row->broker.empty()) out.line("  the broker's default: {}", row->broker);
  out.flush();
  if (!isOfBroker && !isNamed(*owner)) return exitDone;
  Client client(clientOptions(arguments));
  Resource resource = resourceOf(arguments, client);
  auto result = describeSettings(client, resource, std::vector<std::string>{std::string(row->name)});
  for (const auto& config : result.configs) {
    if (config.name != row->name) continue;
    out.line("  current value for {}: {} ({})", resource.describe(),
             config.isSensitive ? "(secret)" : config.value.value_or(""), sourceName(config.configSource));
    for (const auto& synonym : config.synonyms)
      out.line("    {}={} ({})", synonym.name, synonym.value.value_or(""), sourceName(synonym.source));
    // Behind our text the broker says which file, variable or flag; another broker may have other texts.
    std::string_view said = config.documentation ? std::string_view(*config.documentation) : std::string_view();
    for (size_t at = said.find('\n'); at < said.size();) {
      size_t end = std::min(said.find('\n', at + 1), said.size());
      out.line("    {}", said.substr(at + 1, end - at - 1));
      at = end;
    }
  }
  out.flush();
  return exitDone;
}

constexpr std::string_view kGuardDetails =
    "If the change can delete records, as a lower retention.ms does, the command warns and goes on. --dry-run shows "
    "the warning and changes nothing.";

}  // namespace

std::vector<Command> configCommands() {
  const Positional lines = {.name = "FILE", .help = "a Java properties file (KEY=VALUE lines, # comments); - is stdin"};
  return {
      {.path = "config",
       .summary = "Show, explain and change the settings of topics, brokers, groups and client metrics"},
      {.path = "config get",
       .summary = "Print the values of settings, one per line",
       .positionals = {{.name = "KEY", .help = "a setting, such as retention.ms", .repeats = true}},
       .flags = withResourceFlags({}),
       .examples = {{"mq config get -t orders retention.ms", "print the retention time of a topic"}},
       .run = runGet},
      {.path = "config list",
       .summary = "List settings with their values and sources",
       .flags = withResourceFlags(
           withTableFlags({{.name = "changed", .help = "list only settings that differ from their default"}})),
       .run = runList,
       .aliases = "ls"},
      {.path = "config subscriptions",
       .summary = "List the subscriptions to client metrics",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runSubscriptions},
      {.path = "config set",
       .summary = "Change settings",
       .details = kGuardDetails,
       .positionals = {{.name = "KEY=VALUE",
                        .help = "a setting and its value; times and sizes may have a unit (7d, 1GiB)",
                        .required = false,
                        .repeats = true}},
       .flags = withResourceFlags({{.name = "delete",
                                    .shortNames = "d",
                                    .value = "KEY",
                                    .help = "reset this setting to its default",
                                    .repeats = true},
                                   kUnneededYes,
                                   kDryRun}),
       .examples = {{"mq config set -t orders retention.ms=86400000", "keep records for one day"}},
       .run = runSet},
      {.path = "config unset",
       .summary = "Reset settings to their defaults",
       .details = kGuardDetails,
       .positionals = {{.name = "KEY", .help = "a setting, such as retention.ms", .repeats = true}},
       .flags = withResourceFlags({kUnneededYes, kDryRun}),
       .run = runUnset},
      {.path = "config export",
       .summary = "Print the overridden settings as a properties file",
       .flags = withResourceFlags(
           {{.name = "all", .help = "include defaults and the settings that a broker was started with"}}),
       .examples = {{"mq config export -t orders | mq config import -t payments -",
                     "copy the settings of one topic to another"}},
       .run = runExport},
      {.path = "config import",
       .summary = "Apply all settings of a properties file, or none if one is invalid",
       .details = kGuardDetails,
       .positionals = {lines},
       .flags = withResourceFlags({kUnneededYes, kDryRun}),
       .run = runImport},
      {.path = "config diff",
       .summary = "Compare a properties file with the current settings",
       .details = "Values are compared as text, after units are converted. Secrets are not compared. Exits with 6 if "
                  "any value differs.",
       .positionals = {lines},
       .flags = withResourceFlags(withTableFlags({})),
       .run = runDiff},
      {.path = "config lint",
       .summary = "Validate a node's configuration file without starting the node",
       .positionals = {{.name = "FILE", .help = "mq.toml or Kafka's server.properties; - is stdin"}},
       .run = runLint},
      {.path = "config explain",
       .summary = "Describe a setting, its allowed values, and its current value and source",
       .positionals = {{.name = "KEY", .help = "a setting, such as retention.ms"}},
       .flags = withResourceFlags({}),
       .run = runExplain},
  };
}

}  // namespace mq::cli
