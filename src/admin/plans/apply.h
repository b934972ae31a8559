// Plans the changes that bring topics, their settings, users, ACLs, quotas and limits to what is declared.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/plans/effects.h"
#include "config/setting.h"
#include "metadata/security_state.h"

namespace mq::admin {

// Each `origin` begins the messages about its item: "shop.toml:12".
template <class T>
struct Declared {
  std::string origin;
  T value;
};

struct DeclaredTopic {
  std::string origin;
  std::optional<int32_t> partitions = {}, replicas = {};  // none: the default for a new topic, and any number later
  std::map<std::string, Declared<std::string>> settings = {};
  bool isManaged = true;  // false: it is neither created, changed nor pruned
  bool isWhole = false;   // a setting that is not declared is drift
};

struct DeclaredUser {
  std::string origin;
  std::set<int8_t> mechanisms = {};  // empty: both for a new user, and any later
  std::string passwordFile = {}, passwordVariable = {};
  std::string password = {};  // the caller reads it from one of those; empty: there is none
};

struct Declarations {
  std::map<std::string, DeclaredTopic> topics;
  std::map<std::string, DeclaredUser> users;
  std::map<metadata::Acl, std::string> acls;  // with their origins
  std::map<metadata::QuotaEntity, Declared<metadata::QuotaValues>> quotas;
  std::map<std::string, Declared<config::Overrides>> limits;  // by prefix; the rules as they are stored
  // With their origins. A credential, an ACL or a quota of such a user that is not declared is drift.
  std::map<std::string, std::string> wholeUsers;

  size_t size() const { return topics.size() + users.size() + acls.size() + quotas.size() + limits.size(); }
};

// It must have what exists of the declared items, and of those that may be pruned. It has no internal topics.
struct ClusterContents {
  struct Topic {
    int32_t partitions = 0, replicas = 0;
    config::Overrides settings = {};  // set on the topic itself
    SettingsBefore guarded = {};      // the guardedSettings(), wherever they are set
  };
  struct User {
    std::map<int8_t, int32_t> iterations;  // by mechanism
    bool needsPassword = false;            // the declared password is to replace the stored one
  };
  std::map<std::string, Topic> topics;
  std::map<std::string, User> users;
  std::set<metadata::Acl> acls;
  std::map<metadata::QuotaEntity, metadata::QuotaValues> quotas;
  std::map<std::string, config::Overrides> limits;
  bool hasAuthorizer = true;
  bool supportsLimits = true;
};

bool allowsChangingAcls(const metadata::Acl& acl);

// Names, or prefixes that end with '*'.
using NamePatterns = std::vector<std::string>;
bool matchesAny(const NamePatterns& patterns, std::string_view name);

// What is deleted unless it is declared.
struct PruneScope {
  NamePatterns topics;    // "*" spares names that begin with _, where tools keep their state
  NamePatterns settings;  // by the name of their declared topic
  NamePatterns users;
  NamePatterns acls;    // by their user; "User:*" is that principal alone
  NamePatterns quotas;  // by their user, or else their client id or address; only "*" matches a default
  NamePatterns limits;  // by their prefix
};

struct ApplyOptions {
  PruneScope prune = {};
  bool onlyCreates = false;  // what exists stays as it is
  std::string ownUser = {};  // the caller's login, whose credentials must not be pruned
};

struct Difference {
  enum class Action : uint8_t { create, change, remove, keep };
  Action action = Action::create;
  std::string_view kind;  // "topic", "user", "acl", "quota", "limit"
  std::string name;
  std::string origin = {};  // empty for what is pruned
  std::vector<std::string> details = {};
  bool deletesRecords = false;
  bool deletesPart = false;  // a change that prunes a credential, a quota's value or a limit's rule
  std::vector<Effect> effects = {};

  std::string toString() const;  // "topic orders (partitions: 3 -> 6)"
};

struct TopicDifference : Difference {
  int32_t partitions = -1;  // -1: the default
  int16_t replicas = -1;
  std::map<std::string, std::optional<std::string>> settings = {};  // no value: back to the default
};
struct UserDifference : Difference {
  std::map<int8_t, int32_t> stored = {};  // the iterations of the credentials to write, by mechanism
  std::set<int8_t> deleted = {};
};
struct AclDifference : Difference {
  metadata::Acl acl;
};
struct QuotaDifference : Difference {
  metadata::QuotaEntity entity;
  std::map<std::string, std::optional<double>> values = {};  // no value: deletes the quota
};
struct LimitDifference : Difference {
  std::string prefix;
  std::map<std::string, std::optional<std::string>> rules = {};  // no value: deletes the rule
};

// What the subject of a whole declaration has beyond it, and no scope prunes.
struct Drift : Difference {
  std::string scope;  // the value of --prune that deletes it
};

// The lists are in the order in which to apply them: a new topic meets its limits and a new user its quotas, and
// other deletions come last.
struct ApplyPlan {
  std::vector<LimitDifference> limits;
  std::vector<TopicDifference> newTopics, grownTopics, alteredTopics;
  std::vector<QuotaDifference> quotas;
  std::vector<AclDifference> newAcls;
  std::vector<UserDifference> users;
  std::vector<TopicDifference> prunedTopics;
  std::vector<AclDifference> prunedAcls;

  std::vector<Drift> drift;           // not among the differences
  std::vector<std::string> refusals;  // if there is one, nothing may be applied
  std::vector<std::string> warnings;

  std::vector<const Difference*> differences() const;
};

ApplyPlan planApply(const Declarations& declared, const ClusterContents& cluster, const ApplyOptions& options);

}  // namespace mq::admin
