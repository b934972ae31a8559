#include "planner/changes.h"

#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/ranges.h>
#include <kj/encoding.h>

#include "base/escape.h"
#include "base/url_secrets.h"
#include "base/wording.h"
#include "config/security_names.h"
#include "config/topic_settings.h"
#include "metadata/fence_acl.h"
#include "planner/shown_setting.h"
#include "planner/topic_limits.h"

namespace mq::planner {
namespace {

using metadata::ConfigResource;
using ValueText = std::optional<std::string>;

constexpr size_t kSummarizedValuesMax = 8;
constexpr size_t kSummarizedBytesMax = 100;
constexpr std::string_view kSecretValue = "(secret)";

std::string summarizedName(std::string_view text) {
  return !text.empty() && text.size() <= kSummarizedBytesMax ? escapeText(text) : quoteShort(text);
}

std::string summarizedValue(std::string_view name, const ValueText& value) {
  if (!value) return "unset";
  uint64_t ms = 0;
  const char* last = value->data() + value->size();
  if (name.ends_with(".ms") && std::from_chars(value->data(), last, ms).ptr == last && ms >= 1000)
    return fmt::format("{} ({})", *value, humanDuration(ms));
  return summarizedName(*value);
}

// A value that begins with a dash must not pass for a flag.
std::string flagWords(std::string_view flag, std::string_view value) {
  return fmt::format("--{}{}{}", flag, value.starts_with('-') ? '=' : ' ', shellWord(value));
}

std::string lastOperand(std::string_view name) { return (name.starts_with('-') ? "-- " : "") + shellWord(name); }

// Calls visit(key, former, present) for each key whose values differ. A missing value is null.
template <class Map, class Visit>
void forEachDifference(const Map& before, const Map& after, Visit visit) {
  const decltype(&before.begin()->second) missing = nullptr;
  auto was = before.begin();
  auto is = after.begin();
  while (was != before.end() || is != after.end()) {
    const bool isShared = was != before.end() && is != after.end() && &*was == &*is;  // images share most entries
    if (!isShared && (is == after.end() || (was != before.end() && was->first < is->first))) {
      visit(was->first, &was->second, missing);
      ++was;
    } else if (!isShared && (was == before.end() || is->first < was->first)) {
      visit(is->first, missing, &is->second);
      ++is;
    } else {
      if (!isShared && was->second != is->second) visit(is->first, &was->second, &is->second);
      ++was;
      ++is;
    }
  }
}

template <class T>
ValueText valueText(const T* value) {
  return value != nullptr ? ValueText(fmt::to_string(*value)) : std::nullopt;
}

template <class T>
const T& orEmpty(const T* map) {
  static const T kEmpty;
  return map != nullptr ? *map : kEmpty;
}

// --- settings

bool isDeletingSetting(metadata::ResourceType type, std::string_view name) {
  const bool isOfTopic = type == metadata::ResourceType::topic;
  const config::Setting* row = isOfTopic ? config::find(config::topicTable(), name) : config::topicRowOf(name);
  if (row == nullptr) row = config::find(config::brokerTable(), name);
  return row != nullptr && row->deletes != config::Deletes::nothing;
}

// Without values. The second is the flag of `mq config`.
std::pair<Change, std::string> ownerOfSettings(const ConfigResource& resource) {
  const std::string& name = resource.name;
  const auto named = [&](std::string_view kind, std::string_view flag) {
    return std::pair(Change{.subject = fmt::format("{}:{}", kind, name),
                            .summary = fmt::format("{} {}", kind, summarizedName(name))},
                     flagWords(flag, name));
  };
  if (resource.type == metadata::ResourceType::topic) return named("topic", "topic");
  if (resource.type == metadata::ResourceType::group) return named("group", "group");
  if (resource.type == metadata::ResourceType::clientMetrics) return named("subscription", "client-metrics");
  if (!name.empty()) return named("broker", "broker");
  return {Change{.subject = "cluster", .summary = "all brokers", .affects = {"*"}}, "--all-brokers"};
}

std::string noteOfDeletingSetting(const Change& change, std::optional<WallMs> keptSince) {
  if (!keptSince)
    return "Setting the former value brings no deleted records back. If it keeps fewer records, it deletes more.";
  if (!change.topic.empty()) return fmt::format("{} What compaction removes is gone.", kWhileKeptNote);
  return fmt::format("Then run '{}' for each topic of 'mq topic list --deleted'.",
                     recordsRestoreCommand("TOPIC", *keptSince));
}

Change settingsBetween(const ConfigResource& resource, const metadata::Configs& before, const metadata::Configs& after,
                       std::optional<WallMs> keptSince = std::nullopt) {
  std::pair<Change, std::string> owner = ownerOfSettings(resource);
  Change& change = owner.first;
  change.isSetting = true;
  if (resource.type == metadata::ResourceType::topic) change.topic = resource.name;
  std::string words;
  bool losesSecret = false, mayDelete = false;
  forEachDifference(before, after, [&](const std::string& name, const std::string* was, const std::string* is) {
    change.values.push_back({name, shownSetting(resource.type, name, was), shownSetting(resource.type, name, is)});
    losesSecret = losesSecret || change.values.back().from != valueText(was);
    mayDelete = mayDelete || isDeletingSetting(resource.type, name);
    words += was != nullptr ? fmt::format(" {}={}", shellWord(name), shellWord(*was)) : " -d " + shellWord(name);
  });
  change.summary = summaryOfValues(change.summary, change.values);
  if (mayDelete) change.note = noteOfDeletingSetting(change, keptSince);
  if (std::ranges::count(change.values, "min.insync.replicas", &Change::Value::name) > 0)
    change.note += fmt::format("{}With a lower min.insync.replicas, acknowledged records have fewer copies.",
                               mayDelete ? " " : "");
  // A key store and its password work only together.
  if (losesSecret)
    change.note = "Events do not keep secrets, so the former value must be set by hand.";
  else
    change.undo = fmt::format("mq config set {}{}", owner.second, words);
  if (keptSince && !change.topic.empty())
    change.undo += " && " + recordsRestoreCommand(change.topic, *keptSince, " --if-deleted");
  return std::move(change);
}

Change limitBetween(const std::string& prefix, const metadata::Configs& before, const metadata::Configs& after) {
  Change change{.subject = "limit:" + prefix,
                .note = "To take it back, declare the former rules in a file, and apply that.",
                .affects = {"topic:" + prefix + "*"},
                .isSetting = true};
  forEachDifference(before, after, [&](const std::string& key, const std::string* was, const std::string* is) {
    change.values.push_back({key, valueText(was), valueText(is)});
  });
  change.summary = summaryOfValues("limit " + limitName(prefix), change.values);
  return change;
}

// --- topics

Change changeOfTopic(const std::string& topic, std::string_view what, std::vector<Change::Value> values) {
  return {.subject = "topic:" + topic,
          .summary = fmt::format("topic {}{}", topic, what),
          .values = std::move(values),
          .topic = topic};
}

// The settings are apart, because they need another permission.
Changes changesOfExistence(const metadata::Image& image, const metadata::Topic& topic, bool isNew) {
  if (metadata::isInternal(topic.name) && isNew) return {};
  const size_t replicas = topic.partitions.empty() ? 0 : topic.partitions.front()->replicationFactor();
  std::vector<Change::Value> values = {{"partitions", fmt::to_string(topic.partitionCount()), std::nullopt},
                                       {"replication.factor", fmt::to_string(replicas), std::nullopt}};
  if (isNew)
    for (Change::Value& value : values) std::swap(value.from, value.to);
  const std::string what = fmt::format(" was {} with {} and {}", isNew ? "created" : "deleted",
                                       counted(topic.partitions.size(), "partition"), counted(replicas, "replica"));
  Changes changes = {changeOfTopic(topic.name, what, std::move(values))};
  if (isNew) changes.front().undo = fmt::format("mq topic delete {}", lastOperand(topic.name));
  changes.front().note = isNew ? "That deletes the topic that has this name now, with its records."
                               : "The records of a deleted topic, and the offsets of its groups, are gone.";
  const ConfigResource resource{metadata::ResourceType::topic, topic.name};
  const metadata::ConfigsRef settings = image.configs(resource);
  if (settings->empty()) return changes;
  changes.push_back(isNew ? settingsBetween(resource, {}, *settings) : settingsBetween(resource, *settings, {}));
  changes.back().undo.clear();
  changes.back().note.clear();
  return changes;
}

std::string targetReplicas(const metadata::Partition& partition) {
  std::vector<NodeId> target = partition.replicas;
  std::erase_if(target, [&](NodeId node) { return std::ranges::count(partition.removing, node) > 0; });
  return fmt::to_string(fmt::join(target, ","));
}

// --- security

// The flags of `mq acl` that name exactly this rule. Empty if the command has no flag for its resource.
std::string aclWords(const metadata::Acl& acl) {
  using enum metadata::AclResource;
  if (acl.resource != topic && acl.resource != group && acl.resource != transactionalId && acl.resource != cluster)
    return "";
  const std::string side = acl.permission == metadata::AclPermission::allow ? "allow" : "deny";
  const std::string_view flag = acl.resource == topic ? "topic" : acl.resource == group ? "group" : "transactional-id";
  return fmt::format("{} {} --operation {} {} --resource-pattern-type {}",
                     flagWords(side + "-principal", acl.principal), flagWords(side + "-host", acl.host),
                     nameOf(acl.operation), acl.resource == cluster ? "--cluster" : flagWords(flag, acl.name),
                     acl.pattern == metadata::AclPattern::prefixed ? "prefixed" : "literal");
}

std::string queryPart(std::string_view name, std::string_view value) {
  return fmt::format("{}={}", name, kj::encodeUriComponent(kj::arrayPtr(value.data(), value.size())).cStr());
}

// As GET /acls takes it.
std::string queryOfAcl(const metadata::Acl& acl) {
  return fmt::format("permission={}&operation={}&resource_type={}&pattern_type={}&{}&{}&{}", nameOf(acl.permission),
                     nameOf(acl.operation), nameOf(acl.resource), nameOf(acl.pattern),
                     queryPart("resource_name", acl.name), queryPart("principal", acl.principal),
                     queryPart("host", acl.host));
}

Change changeOfAcl(const metadata::Acl& acl, bool isAdded) {
  using enum metadata::AclResource;
  const std::string holder = "user:" + acl.principal.substr(acl.principal.find(':') + 1);
  const std::string rule = acl.toString();
  const std::string name = fmt::format("{}.{}@{}", acl.permission == metadata::AclPermission::allow ? "allow" : "deny",
                                       nameOf(acl.operation), acl.host);
  Change change{
      .subject = holder,
      .summary = fmt::format("ACL {}: {}", isAdded ? "added" : "removed", escapeText(rule)),
      .values = {{name, valueText(isAdded ? nullptr : &rule), valueText(isAdded ? &rule : nullptr), queryOfAcl(acl)}},
      .affects = {holder}};
  const std::string_view kind = acl.resource == topic             ? "topic"
                                : acl.resource == group           ? "group"
                                : acl.resource == transactionalId ? "transaction"
                                                                  : "";
  if (!kind.empty())
    change.affects.push_back(
        fmt::format("{}:{}{}", kind, acl.name, acl.pattern == metadata::AclPattern::prefixed ? "*" : ""));
  if (const std::string words = aclWords(acl); words.empty())
    change.note = "No command changes the ACLs of this resource type.";
  else
    change.undo = isAdded ? fmt::format("mq acl remove {} --yes", words) : fmt::format("mq acl add {}", words);
  return change;
}

Change changeOfQuotas(const metadata::QuotaEntity& entity, const metadata::QuotaValues& before,
                      const metadata::QuotaValues& after) {
  Change change{.isSetting = true};
  std::vector<std::string> names, query;
  std::string flags;
  for (const auto& [type, name] : entity) {
    const std::string argument = type == "client-id" ? "client_id" : type;  // of GET /quotas
    query.push_back(name ? queryPart(argument, *name) : queryPart("default_" + argument, "true"));
    change.subject = fmt::format("{}:{}", type == "client-id" ? "client" : type, name.value_or("*"));
    change.affects.push_back(change.subject);
    names.push_back(name ? fmt::format("{} {}", type, summarizedName(*name)) : "the default " + type);
    flags += " " + (name ? flagWords(type, *name) : "--default-" + type);
  }
  std::string restored, deleted;
  forEachDifference(before, after, [&](const std::string& key, const double* was, const double* is) {
    change.values.push_back({key, valueText(was), valueText(is), fmt::to_string(fmt::join(query, "&"))});
    if (was != nullptr)
      restored += fmt::format(" {}={}", key, *was);
    else
      deleted += " " + key;
  });
  change.summary = summaryOfValues(fmt::format("quotas of {}", fmt::join(names, " with ")), change.values);
  if (!restored.empty()) change.undo = fmt::format("mq quota set{}{}", flags, restored);
  if (!restored.empty() && !deleted.empty()) change.undo += " && ";
  if (!deleted.empty()) change.undo += fmt::format("mq quota delete{}{}", flags, deleted);
  return change;
}

Change changeOfUser(const std::string& user, const metadata::ScramCredentials* before,
                    const metadata::ScramCredentials* after) {
  Change change{.subject = "user:" + user};
  const auto hidden = [](const metadata::ScramCredential* one) {
    return valueText(one != nullptr ? &kSecretValue : nullptr);
  };
  forEachDifference(orEmpty(before), orEmpty(after), [&](int8_t mechanism, const auto* was, const auto* is) {
    change.values.push_back({mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", hidden(was), hidden(is)});
  });
  // A request changes a user's credential for one mechanism only.
  const bool isGain = std::ranges::none_of(change.values, [](const auto& value) { return value.from.has_value(); });
  const bool isLoss = std::ranges::none_of(change.values, [](const auto& value) { return value.to.has_value(); });
  const std::string_view what = before == nullptr  ? "was added"
                                : after == nullptr ? "was deleted"
                                : isGain           ? "got a credential for another mechanism"
                                : isLoss           ? "lost the credential of a mechanism"
                                                   : "got other credentials";
  change.summary = fmt::format("user {} {}", summarizedName(user), what);
  if (before == nullptr)
    change.undo = fmt::format("mq user delete {}", lastOperand(user));
  else if (isGain)
    change.note = "The credentials of the other mechanisms have not changed.";
  else
    change.note = "Events do not keep passwords, so the former one must be set by hand.";
  return change;
}

}  // namespace

// What DescribeConfigs shows of a value. A name that this build does not know may be that of a secret.
std::optional<std::string> shownSetting(metadata::ResourceType type, std::string_view name, const std::string* value) {
  if (value == nullptr || type != metadata::ResourceType::broker) return valueText(value);
  const std::optional<config::PrefixedName> prefixed = config::splitPrefix(name);
  const config::Setting* row = prefixed ? prefixed->row : config::find(config::brokerTable(), name);
  if (row == nullptr || row->secret) return std::string(kSecretValue);
  return name.ends_with(".url") ? maskedUrl(*value) : *value;
}

std::string summaryOfValues(std::string_view lead, std::span<const Change::Value> values) {
  std::string text(lead);
  const size_t shown = std::min(values.size(), kSummarizedValuesMax);
  for (const Change::Value& value : values.first(shown))
    text += fmt::format("{}{} from {} to {}", &value == values.data() ? ": " : ", ", escapeText(value.name),
                        summarizedValue(value.name, value.from), summarizedValue(value.name, value.to));
  if (shown < values.size()) text += fmt::format(" and {} more", values.size() - shown);
  return text;
}

std::string topicRestoreCommand(std::string_view topic, const TopicId& id, bool replaces) {
  return fmt::format("mq topic restore {}{} {}", flagWords("id", id.toString()), replaces ? " --replace" : "",
                     lastOperand(topic));
}

std::string recordsRestoreCommand(std::string_view topic, WallMs since, std::string_view flags) {
  return fmt::format("mq topic restore --since {:013}{} {}", since.value(), flags, lastOperand(topic));
}

Changes changesOfNewTopic(const metadata::Image& after, const metadata::Topic& topic) {
  return changesOfExistence(after, topic, /*isNew=*/true);
}

Changes changesOfDeletedTopic(const metadata::Image& before, const metadata::Image& after,
                              const metadata::Topic& topic) {
  Changes changes = changesOfExistence(before, topic, /*isNew=*/false);
  if (!after.keptTopic(topic.id)) return changes;
  changes.front().values.push_back({std::string(kKeptIdValue), topic.id.toString(), std::nullopt});
  changes.front().undo = topicRestoreCommand(topic.name, topic.id, /*replaces=*/after.topic(topic.name) != nullptr);
  changes.front().note = kWhileKeptNote;
  return changes;
}

Changes changesOfRestoredTopic(const metadata::Image& after, const metadata::Topic& topic,
                               std::string_view formerName) {
  Changes changes = changesOfNewTopic(after, topic);
  if (changes.empty()) return changes;
  changes.front().summary =
      fmt::format("topic {} was restored{} with {}", formerName, formerName == topic.name ? "" : " as " + topic.name,
                  counted(topic.partitions.size(), "partition"));
  return changes;
}

Change changeOfErasure(const metadata::Topic& topic, bool isWholeTopic) {
  Change change = changeOfTopic(topic.name, "", {});
  change.summary = isWholeTopic ? fmt::format("the deleted topic {} with id {} was erased", topic.name, topic.id)
                                : fmt::format("the deleted records of topic {} were erased", topic.name);
  change.note = "An erasure is final.";
  if (isWholeTopic)  // a repeated erasure looks for these in quarantine/
    for (const std::string& name : topic.formerNames) change.values.push_back({"former name", name, std::nullopt});
  return change;
}

Changes changesOfSettings(const metadata::Image& before, const metadata::Image& after, const ConfigResource& resource,
                          std::optional<WallMs> keptSince) {
  const metadata::ConfigsRef was = before.configs(resource), is = after.configs(resource);
  Change change = resource.type == metadata::ResourceType::limit ? limitBetween(resource.name, *was, *is)
                                                                 : settingsBetween(resource, *was, *is, keptSince);
  if (change.values.empty()) return {};
  return {std::move(change)};
}

Changes changesOfAcls(const metadata::SecurityState& before, const metadata::SecurityState& after) {
  Changes changes;
  bool hasFence = false;
  forEachDifference(*before.acls, *after.acls, [&](const metadata::Acl& acl, const auto* was, const auto* /*is*/) {
    changes.push_back(changeOfAcl(acl, was == nullptr));
    hasFence = hasFence || mayBeFence(acl);
  });
  if (!hasFence) return changes;
  for (Change& change : changes) {  // a fence can include an Allow
    change.undo.clear();
    change.note = fmt::format("The Deny for all users {}.", metadata::kFenceWarning);
  }
  return changes;
}

Changes changesOfQuotas(const metadata::SecurityState& before, const metadata::SecurityState& after) {
  Changes changes;
  forEachDifference(*before.quotas, *after.quotas, [&](const auto& entity, const auto* was, const auto* is) {
    changes.push_back(changeOfQuotas(entity, orEmpty(was), orEmpty(is)));
  });
  return changes;
}

Changes changesOfUsers(const metadata::SecurityState& before, const metadata::SecurityState& after) {
  Changes changes;
  forEachDifference(*before.users, *after.users, [&](const std::string& user, const auto* was, const auto* is) {
    changes.push_back(changeOfUser(user, was, is));
  });
  return changes;
}

Changes changesOfFeatures(const metadata::Image& before, const metadata::Image& after) {
  Change change{.subject = "cluster", .affects = {"*"}};
  std::string words;
  bool wasRaised = false, wasBelowMinimum = false;
  for (const metadata::Feature& feature : metadata::kFeatures) {
    const std::string name(feature.name);
    if (before.level(name) == after.level(name)) continue;
    change.values.push_back({name, fmt::to_string(before.level(name)), fmt::to_string(after.level(name))});
    words += fmt::format(" {}={}", name, before.level(name));
    wasRaised = wasRaised || before.level(name) < after.level(name);
    wasBelowMinimum = wasBelowMinimum || before.level(name) < feature.levelMin;
  }
  if (change.values.empty()) return {};
  change.summary = summaryOfValues("feature levels", change.values);
  if (wasBelowMinimum) {
    change.note = "This release does not run at the former level.";
    return {std::move(change)};
  }
  change.undo = fmt::format("mq cluster finalize{}{}", words, wasRaised ? " --downgrade" : "");
  if (wasRaised) change.note = "The controller refuses that once something needs the higher level.";
  return {std::move(change)};
}

Change changeOfRemovedBroker(NodeId broker) {
  return {.subject = fmt::format("broker:{}", broker),
          .summary = fmt::format("broker {} was removed from the cluster", broker),
          .note = "The broker registers again when it is started."};
}

Changes changesOfPartitionCount(const metadata::Topic& before, const metadata::Topic& after) {
  Change change =
      changeOfTopic(after.name, "",
                    {{"partitions", fmt::to_string(before.partitionCount()), fmt::to_string(after.partitionCount())}});
  change.summary = summaryOfValues(change.summary, change.values);
  change.note = "Partitions cannot be removed.";
  return {std::move(change)};
}

Changes changesOfReplicas(const metadata::Topic& before, const metadata::Topic& after,
                          std::span<const int32_t> indexes) {
  Change change = changeOfTopic(after.name, " is reassigned", {});
  std::vector<std::string> plan;
  for (const int32_t index : indexes) {
    const std::string from = targetReplicas(*before.partition(index));
    const std::string to = targetReplicas(*after.partition(index));
    if (from == to) continue;  // the reassignment has ended by itself
    change.values.push_back({fmt::format("{}-{}", after.name, index), from, to});
    plan.push_back(fmt::format(R"({{"topic":"{}","partition":{},"replicas":[{}]}})", after.name, index, from));
  }
  if (plan.empty()) return {};
  change.summary = summaryOfValues(change.summary, change.values);
  change.undo = fmt::format(R"(echo '{{"version":1,"partitions":[{}]}}' | mq reassign apply)", fmt::join(plan, ","));
  return {std::move(change)};
}

Changes changesOfLeaders(const metadata::Topic& before, const metadata::Topic& after, std::span<const int32_t> indexes,
                         bool isUnclean) {
  Change change = changeOfTopic(
      after.name, isUnclean ? " had an unclean election, and may lack acknowledged records" : " got other leaders", {});
  NodeId previous = kNoNode;  // an event has only one
  std::vector<int32_t> elected;
  for (const int32_t index : indexes) {
    const metadata::Partition& was = *before.partition(index);
    const metadata::Partition& is = *after.partition(index);
    if (was.replicas != is.replicas) continue;  // the event of the reassignment has it
    previous = was.leader;
    elected.push_back(index);
    change.values.push_back({fmt::format("{}-{}", after.name, index),
                             valueText(previous == kNoNode ? nullptr : &previous), fmt::to_string(is.leader)});
  }
  if (elected.empty()) return {};
  change.summary = summaryOfValues(change.summary, change.values);
  if (isUnclean || previous == kNoNode)
    change.note = "An election of a partition without a leader cannot be taken back.";
  else
    change.undo = fmt::format("mq leader transfer --to {} {}", previous,
                              lastOperand(fmt::format("{}:{}", after.name, fmt::join(elected, ","))));
  return {std::move(change)};
}

}  // namespace mq::planner
