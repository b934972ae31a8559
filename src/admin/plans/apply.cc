#include "admin/plans/apply.h"

#include <algorithm>

#include "base/escape.h"
#include "base/wording.h"
#include "config/topic_settings.h"
#include "metadata/record.h"
#include "planner/topic_limits.h"
#include "security/acl/acl_advice.h"
#include "security/login/scram.h"
#include "security/principal.h"
#include "security/quota/quota_rules.h"

namespace mq::admin {
namespace {

std::string canonicalSetting(std::string_view name, const std::string& value) {
  const config::Setting* row = config::find(config::topicTable(), name);
  return row != nullptr ? row->field->normalise(*row, value).value_or(value) : value;
}

bool hasSetting(const ClusterContents::Topic& topic, const std::string& name, const std::string& value) {
  const auto own = topic.settings.find(name);
  if (own == topic.settings.end()) return false;
  if (own->second == value) return true;
  const std::string wanted = canonicalSetting(name, value);
  // DescribeConfigs shows the number that 0 selects.
  if (name == "min.insync.replicas" && wanted == "0")
    return own->second == std::to_string(config::inSyncNeeded({}, topic.replicas));
  return canonicalSetting(name, own->second) == wanted;
}

std::string shownSetting(const ClusterContents::Topic& topic, const std::string& name) {
  if (topic.settings.contains(name)) return topic.settings.at(name);
  return topic.guarded.values.contains(name) ? "default " + topic.guarded.values.at(name) : "default";
}

class ApplyPlanner {
 public:
  ApplyPlanner(const Declarations& declared, const ClusterContents& cluster, const ApplyOptions& options)
      : declared_(declared), cluster_(cluster), options_(options) {}

  ApplyPlan plan() && {
    for (const auto& [name, topic] : declared_.topics) planTopic(name, topic);
    for (const auto& [name, user] : declared_.users) planUser(name, user);
    for (const auto& [entity, quota] : declared_.quotas) planQuota(entity, quota);
    planAcls();
    planLimits();
    prune();
    return std::move(plan_);
  }

 private:
  using Action = Difference::Action;

  void planTopic(const std::string& name, const DeclaredTopic& wanted) {
    if (!wanted.isManaged) return;
    const auto found = cluster_.topics.find(name);
    if (found == cluster_.topics.end()) return planNewTopic(name, wanted);
    const ClusterContents::Topic& topic = found->second;
    const int32_t partitions = wanted.partitions.value_or(topic.partitions),
                  replicas = wanted.replicas.value_or(topic.replicas);
    TopicDifference altered = compareSettings(name, wanted, topic);
    if (options_.onlyCreates) {
      if (partitions != topic.partitions || replicas != topic.replicas || !altered.settings.empty())
        plan_.warnings.push_back(
            fmt::format("{}: topic {} differs from its declaration, and stays as it is", wanted.origin, name));
      return;
    }
    if (partitions < topic.partitions)
      plan_.refusals.push_back(fmt::format("{}: topic {} has {} partitions, not {}, and partitions cannot be removed",
                                           wanted.origin, name, topic.partitions, partitions));
    if (replicas != topic.replicas)
      plan_.refusals.push_back(
          fmt::format("{}: topic {} has {}, not {}, and only a reassignment changes that; see: mq help reassign plan",
                      wanted.origin, name, counted(topic.replicas, "replica"), replicas));
    if (partitions > topic.partitions) {
      plan_.grownTopics.push_back({{Action::change,
                                    "topic",
                                    name,
                                    wanted.origin,
                                    {fmt::format("partitions: {} -> {}", topic.partitions, partitions)}},
                                   partitions});
      plan_.grownTopics.back().effects =
          effectsOf({.topic = name, .partitionsBefore = topic.partitions, .partitions = partitions});
    }
    if (altered.settings.empty()) return;
    altered.effects = effectsOf({.topic = name, .before = topic.guarded, .settings = altered.settings});
    altered.deletesRecords = std::ranges::count(altered.effects, Effect::Kind::deletesRecords, &Effect::kind) > 0;
    plan_.alteredTopics.push_back(std::move(altered));
  }

  void planNewTopic(const std::string& name, const DeclaredTopic& wanted) {
    TopicDifference change{{Action::create, "topic", name, wanted.origin},
                           wanted.partitions.value_or(-1),
                           static_cast<int16_t>(wanted.replicas.value_or(-1))};
    if (wanted.partitions) change.details.push_back(counted(*wanted.partitions, "partition"));
    if (wanted.replicas) change.details.push_back(counted(*wanted.replicas, "replica"));
    for (const auto& [key, setting] : wanted.settings) {
      change.settings[key] = canonicalSetting(key, setting.value);
      change.details.push_back(key + "=" + *change.settings[key]);
    }
    plan_.newTopics.push_back(std::move(change));
  }

  TopicDifference compareSettings(const std::string& name, const DeclaredTopic& wanted,
                                  const ClusterContents::Topic& topic) {
    TopicDifference change{{Action::change, "topic", name, wanted.origin}};
    for (const auto& [key, setting] : wanted.settings)
      if (!hasSetting(topic, key, setting.value)) change.settings[key] = canonicalSetting(key, setting.value);
    Drift drift{{Action::keep, "topic", name, wanted.origin}, "settings=" + name};
    for (const auto& [key, value] : topic.settings) {
      if (wanted.settings.contains(key) || config::isTransient(config::topicTable(), key)) continue;
      if (matchesAny(options_.prune.settings, name))
        change.settings[key] = std::nullopt;
      else if (wanted.isWhole)
        drift.details.push_back(fmt::format("{}={}", key, value));
    }
    if (!drift.details.empty()) plan_.drift.push_back(std::move(drift));
    for (const auto& [key, value] : change.settings)
      change.details.push_back(fmt::format("{}: {} -> {}", key, shownSetting(topic, key), value.value_or("default")));
    return change;
  }

  void planUser(const std::string& name, const DeclaredUser& wanted) {
    const bool isNew = !cluster_.users.contains(name);
    ClusterContents::User user = isNew ? ClusterContents::User() : cluster_.users.at(name);
    if (!isNew && options_.onlyCreates) return;
    UserDifference change{{isNew ? Action::create : Action::change, "user", name, wanted.origin}};
    const bool lacksCredential =
        isNew || std::ranges::any_of(wanted.mechanisms, [&](int8_t id) { return !user.iterations.contains(id); });
    if (lacksCredential && wanted.password.empty()) {
      plan_.warnings.push_back(
          fmt::format("{}: user {} is not {}, because no password is declared; give it one in a Secret or a "
                      "password_file; see: mq help declarations",
                      wanted.origin, quoteShort(name), isNew ? "created" : "changed"));
      return;
    }
    for (const security::ScramMechanism& mechanism : security::kScramMechanisms) {
      if (wanted.mechanisms.empty() || wanted.mechanisms.contains(mechanism.id) ||
          !user.iterations.contains(mechanism.id))
        continue;
      if (!matchesAny(options_.prune.users, name)) {
        addUserDrift(name, "user", name, {std::string(mechanism.name)});
        continue;
      }
      user.iterations.erase(mechanism.id);
      change.deleted.insert(mechanism.id);
      change.deletesPart = true;
      change.details.push_back(fmt::format("without {}", mechanism.name));
    }
    if (lacksCredential || user.needsPassword)
      change.stored = security::iterationsOfNewPassword(user.iterations, wanted.mechanisms, std::nullopt);
    for (const security::ScramMechanism& mechanism : security::kScramMechanisms)
      if (change.stored.contains(mechanism.id))
        change.details.push_back(fmt::format("{}{}", isNew ? "" : "password for ", mechanism.name));
    if (!change.details.empty()) addUserChange(std::move(change));
  }

  void addUserChange(UserDifference change) {
    if (change.name == options_.ownUser && !change.deleted.empty())
      plan_.refusals.push_back(fmt::format(
          "user {} is your own login, and cannot be pruned; declare it, or narrow the scope", quoteShort(change.name)));
    plan_.users.push_back(std::move(change));
  }

  void planQuota(const metadata::QuotaEntity& entity, const Declared<metadata::QuotaValues>& wanted) {
    const bool isNew = !cluster_.quotas.contains(entity);
    const metadata::QuotaValues stored = isNew ? metadata::QuotaValues() : cluster_.quotas.at(entity);
    const Action action = isNew ? Action::create : wanted.value.empty() ? Action::remove : Action::change;
    QuotaDifference change{{action, "quota", security::entityName(entity), wanted.origin}, entity};
    for (const auto& [key, value] : wanted.value)
      if (!stored.contains(key) || (stored.at(key) != value && !options_.onlyCreates)) change.values[key] = value;
    // "user" sorts after "client-id".
    const bool prunes = !entity.empty() && matchesAny(options_.prune.quotas, entity.rbegin()->second.value_or(""));
    std::vector<std::string> kept;
    for (const auto& [key, value] : stored) {
      if (wanted.value.contains(key)) continue;
      if (prunes)
        change.values[key] = std::nullopt;
      else
        kept.push_back(fmt::format("{}={}", key, value));
    }
    if (!kept.empty() && entity.size() == 1 && entity.contains(security::kUserEntity))
      addUserDrift(entity.begin()->second.value_or(""), "quota", change.name, std::move(kept));
    for (const auto& [key, value] : change.values) {
      change.deletesPart |= !value;
      const std::string after = value ? fmt::to_string(*value) : "none";
      change.details.push_back(stored.contains(key) ? fmt::format("{}: {} -> {}", key, stored.at(key), after)
                                                    : fmt::format("{}={}", key, after));
    }
    if (!change.values.empty()) plan_.quotas.push_back(std::move(change));
  }

  void planLimits() {
    if (!cluster_.supportsLimits && !declared_.limits.empty()) {
      plan_.refusals.push_back(
          declared_.limits.begin()->second.origin +
          ": this cluster has no limits, because it is Kafka or below cluster.version 6; leave them out");
      return;
    }
    for (const auto& [prefix, limit] : declared_.limits) planLimit(prefix, limit);
    for (const auto& [prefix, rules] : cluster_.limits)
      if (!declared_.limits.contains(prefix)) planLimit(prefix, {});
    // A starting node cannot know yet which topics are new, and must not refuse to start for an old one.
    if (!plan_.limits.empty() && !options_.onlyCreates) checkNewTopicsAgainstLimits();
  }

  void planLimit(const std::string& prefix, const Declared<config::Overrides>& wanted) {
    const bool isNew = !cluster_.limits.contains(prefix);
    const config::Overrides stored = isNew ? config::Overrides() : cluster_.limits.at(prefix);
    const Action action = isNew ? Action::create : wanted.value.empty() ? Action::remove : Action::change;
    LimitDifference change{{action, "limit", std::string(planner::writtenPrefix(prefix)), wanted.origin}, prefix};
    for (const auto& [key, rule] : wanted.value)
      if (!stored.contains(key) || (stored.at(key) != rule && !options_.onlyCreates)) change.rules[key] = rule;
    for (const auto& [key, rule] : stored)
      if (!wanted.value.contains(key) && matchesAny(options_.prune.limits, prefix)) change.rules[key] = std::nullopt;
    for (const auto& [key, rule] : change.rules) {
      change.deletesPart |= !rule;
      change.details.push_back(stored.contains(key)
                                   ? fmt::format("{}: {} -> {}", key, stored.at(key), rule.value_or("none"))
                                   : fmt::format("{}={}", key, rule.value_or("")));
    }
    if (!change.rules.empty()) plan_.limits.push_back(std::move(change));
  }

  metadata::ImageRef imageOfPlannedLimits() const {
    std::vector<metadata::Record> records;
    const auto store = [&](const std::string& prefix, const auto& rules) {
      for (const auto& [key, rule] : rules)
        records.emplace_back(
            metadata::ConfigRecord{std::to_underlying(metadata::ResourceType::limit), prefix, key, rule, {}});
    };
    for (const auto& [prefix, rules] : cluster_.limits) store(prefix, rules);
    for (const LimitDifference& change : plan_.limits) store(change.prefix, change.rules);
    return metadata::apply(std::make_shared<const metadata::Image>(), records, 1, 1).image;
  }

  // The controller can validate a topic only against the limits that it has now.
  void checkNewTopicsAgainstLimits() {
    const metadata::ImageRef image = imageOfPlannedLimits();
    planner::TopicLimits limits(*image, {});
    for (const TopicDifference& topic : plan_.newTopics) {
      const auto orLeast = [&](int32_t given, std::string_view key) {
        return given != -1 ? given : limits.nearestCount(topic.name, key, 1);
      };
      planner::TopicShape shape{topic.name, orLeast(topic.partitions, planner::kLimitPartitions),
                                orLeast(topic.replicas, planner::kLimitReplicas)};
      for (const auto& [key, value] : topic.settings) shape.configs[key] = value.value_or("");
      limits.storeBounds(shape);
      if (const Result<void> allowed = limits.check(nullptr, shape); !allowed)
        plan_.refusals.push_back(fmt::format("{}: topic {}: {}", topic.origin, topic.name, allowed.failure().message));
      else
        limits.addPartitions(topic.name, shape.partitions);
    }
  }

  void planAcls() {
    for (const auto& [acl, origin] : declared_.acls) {
      if (!cluster_.hasAuthorizer) {
        plan_.refusals.push_back(
            origin + ": ACLs need an authorizer; set authorizer.class.name on the brokers; see: mq help security");
        return;
      }
      if (cluster_.acls.contains(acl)) continue;
      // An Allow without effect is harmless, but such a Deny only seems to protect.
      auto& remarks = acl.permission == metadata::AclPermission::deny ? plan_.refusals : plan_.warnings;
      if (const auto valid = security::checkAclHasEffect(acl); !valid)
        remarks.push_back(origin + ": " + valid.failure().message);
      for (const std::string& warning : security::aclWarnings({&acl, 1}))
        remarks.push_back(fmt::format("{}: {}", origin, warning));
      plan_.newAcls.push_back({{Action::create, "acl", acl.toString(), origin}, acl});
    }
  }

  void prune() {
    const PruneScope& scope = options_.prune;
    NamePatterns spelledOut = scope.topics;
    std::erase(spelledOut, "*");
    for (const auto& [name, topic] : cluster_.topics)
      if (matchesAny(name.starts_with('_') ? spelledOut : scope.topics, name) && !declared_.topics.contains(name))
        plan_.prunedTopics.push_back(
            {{.action = Action::remove, .kind = "topic", .name = name, .deletesRecords = true}});
    for (const auto& [name, user] : cluster_.users) {
      if (declared_.users.contains(name)) continue;
      if (!matchesAny(scope.users, name)) {
        addUserDrift(name, "user", name);
        continue;
      }
      UserDifference change{{Action::remove, "user", name}};
      for (const auto& [mechanism, iterations] : user.iterations) change.deleted.insert(mechanism);
      addUserChange(std::move(change));
    }
    for (const auto& [entity, values] : cluster_.quotas)
      if (!declared_.quotas.contains(entity)) planQuota(entity, {});
    for (const metadata::Acl& acl : cluster_.acls) {
      if (declared_.acls.contains(acl)) continue;
      if (isAclInScope(acl))
        plan_.prunedAcls.push_back({{Action::remove, "acl", acl.toString()}, acl});
      else
        addUserDrift(std::string(security::withoutUserPrefix(acl.principal)), "acl", acl.toString());
    }
  }

  bool isAclInScope(const metadata::Acl& acl) const {
    const NamePatterns& scope = options_.prune.acls;
    return matchesAny(scope, security::withoutUserPrefix(acl.principal)) ||
           (acl.principal == metadata::kEveryUser && std::ranges::count(scope, acl.principal) > 0);
  }

  void addUserDrift(const std::string& user, std::string_view kind, std::string name,
                    std::vector<std::string> details = {}) {
    const auto whole = declared_.wholeUsers.find(user);
    if (whole == declared_.wholeUsers.end() || options_.onlyCreates) return;
    plan_.drift.push_back(
        {{Action::keep, kind, std::move(name), whole->second, std::move(details)}, fmt::format("{}s={}", kind, user)});
  }

  const Declarations& declared_;
  const ClusterContents& cluster_;
  const ApplyOptions& options_;
  ApplyPlan plan_;
};

}  // namespace

bool allowsChangingAcls(const metadata::Acl& acl) {
  return acl.resource == metadata::AclResource::cluster && acl.permission == metadata::AclPermission::allow &&
         (security::operationsGovernedBy(acl) & security::bitOf(security::Operation::alter)) != 0;
}

bool matchesAny(const NamePatterns& patterns, std::string_view name) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
  });
}

std::string Difference::toString() const {
  if (details.empty()) return fmt::format("{} {}", kind, name);
  return fmt::format("{} {} ({})", kind, name, fmt::join(details, ", "));
}

std::vector<const Difference*> ApplyPlan::differences() const {
  std::vector<const Difference*> all;
  const auto append = [&](const auto&... lists) {
    (std::ranges::for_each(lists, [&](const Difference& difference) { all.push_back(&difference); }), ...);
  };
  append(limits, newTopics, grownTopics, alteredTopics, quotas, newAcls, users, prunedTopics, prunedAcls);
  return all;
}

ApplyPlan planApply(const Declarations& declared, const ClusterContents& cluster, const ApplyOptions& options) {
  return ApplyPlanner(declared, cluster, options).plan();
}

}  // namespace mq::admin
