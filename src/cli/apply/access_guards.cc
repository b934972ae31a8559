#include "cli/apply/access_guards.h"

#include <algorithm>

#include "base/escape.h"
#include "cli/client/config_admin.h"
#include "cli/flag_values.h"
#include "cli/small_files.h"
#include "runtime/certificates.h"
#include "security/access.h"
#include "security/client/client_tls.h"
#include "security/login/principal_rules.h"

namespace mq::cli {
namespace {

using AclSet = std::set<metadata::Acl>;
using Principals = std::set<std::string>;
using BrokerValues = std::map<std::string, std::string>;

// Empty if the caller may not read them.
BrokerValues settingsOfABroker(Client& client) try {
  BrokerValues values;
  const auto brokers = client.brokers().brokers;
  if (brokers.empty()) return values;
  const auto described = describeSettings(client, {.name = std::to_string(brokers.front().nodeId)}, std::nullopt);
  for (const auto& entry : described.configs) values[entry.name] = entry.value.value_or("");
  return values;
} catch (const CommandError& error) {
  if (error.exitCode != exitDenied) throw;
  return {};
}

// The names that the caller may have. Empty: unknown, because a token or unreadable mapping rules decide.
Principals namesOfCaller(const Security& login, const BrokerValues& broker) {
  const auto principal = [](const std::string& user) { return std::string(security::kUserPrefix) + user; };
  if (login.logsIn()) return login.usesPassword() ? Principals{principal(login.user)} : Principals();
  if (!login.usesTls()) return {std::string(security::kAnonymous)};
  const Result<security::ClientTls> tls = security::makeClientTls(login.tls, readSmallFile);
  if (!tls) return {};
  const std::vector<Certificate>& chain = tls->context->certificates().chain;
  if (chain.empty()) return {std::string(security::kAnonymous)};
  Principals names;
  for (const auto& [key, text] : broker) {  // each listener may have rules of its own
    if (!key.ends_with("ssl.principal.mapping.rules")) continue;
    const Result<security::PrincipalRules> rules = security::PrincipalRules::parse(text);
    if (!rules) return {};
    for (const std::string& subject : {subjectOf(*chain.front()), javaSubjectOf(*chain.front())})
      if (const auto user = rules->userOf(subject)) names.insert(principal(*user));
  }
  return names;
}

bool isOnCluster(const metadata::Acl& acl) { return acl.resource == metadata::AclResource::cluster; }

bool governsChangingAcls(const metadata::Acl& acl, const std::string& principal) {
  return isOnCluster(acl) && (acl.principal == principal || acl.principal == metadata::kEveryUser) &&
         (security::operationsGovernedBy(acl) & security::bitOf(security::Operation::alter)) != 0;
}

bool isAllow(const metadata::Acl& acl) { return acl.permission == metadata::AclPermission::allow; }

class AccessGuards {
 public:
  AccessGuards(Client& client, const Security& login, const AclSet& before, admin::ApplyPlan& plan)
      : broker_(settingsOfABroker(client)),
        caller_(namesOfCaller(login, broker_)),
        before_(before),
        after_(before),
        plan_(plan) {
    // A listener that asks for no certificate ignores it.
    if (!login.logsIn() && !caller_.empty() &&
        std::ranges::none_of(caller_, [&](const std::string& name) { return mayChangeAcls(name); }))
      caller_.emplace(security::kAnonymous);
    for (const admin::AclDifference& change : plan.newAcls) after_.insert(change.acl);
    for (const admin::AclDifference& change : plan.prunedAcls) after_.erase(change.acl);
  }

  void run() {
    refuseClosingTheCluster();
    refuseLosingAlter();
    warnOfOpenedResources();
  }

 private:
  bool mayAllowEveryone() { return broker_["allow.everyone.if.no.acl.found"] != "false"; }

  bool isSuperUser(const std::string& principal) {
    return std::ranges::any_of(splitAt(broker_["super.users"], ';'),
                               [&](const std::string& user) { return trimBlanks(user) == principal; });
  }

  bool mayChangeAcls(const std::string& principal) {
    return isSuperUser(principal) || std::ranges::any_of(before_, [&](const metadata::Acl& acl) {
             return isAllow(acl) && governsChangingAcls(acl, principal);
           });
  }

  // Under allow.everyone.if.no.acl.found, the first ACL on the cluster closes it to all others.
  void refuseClosingTheCluster() {
    const auto keepsCallerIn = [&](const metadata::Acl& acl) {
      return admin::allowsChangingAcls(acl) &&
             (caller_.empty() || caller_.contains(acl.principal) || acl.principal == metadata::kEveryUser);
    };
    const auto first = std::ranges::find_if(plan_.newAcls, isOnCluster, &admin::AclDifference::acl);
    if (first == plan_.newAcls.end() || std::ranges::any_of(before_, isOnCluster) ||
        std::ranges::any_of(after_, keepsCallerIn) || broker_["allow.everyone.if.no.acl.found"] != "true" ||
        std::ranges::any_of(caller_, [&](const std::string& name) { return isSuperUser(name); }))
      return;
    plan_.refusals.push_back(
        first->origin +
        ": the first ACL on the cluster locks out all other users; also declare an ACL that allows "
        "you Alter on the cluster");
  }

  // The caller's address is unknown too, so another rule must allow every address that this one does.
  bool takesAlterFrom(const metadata::Acl& pruned, const std::string& principal) {
    const auto replaces = [&](const metadata::Acl& acl) {
      return isAllow(acl) && governsChangingAcls(acl, principal) &&
             (acl.host == pruned.host || acl.host == metadata::kAclWildcard);
    };
    return isAllow(pruned) && governsChangingAcls(pruned, principal) && !isSuperUser(principal) &&
           std::ranges::none_of(after_, replaces);
  }

  void refuseLosingAlter() {
    for (const admin::AclDifference& change : plan_.prunedAcls) {
      const auto loses = [&](const std::string& principal) { return takesAlterFrom(change.acl, principal); };
      if (caller_.empty() ? loses(change.acl.principal) : std::ranges::any_of(caller_, loses)) {
        plan_.refusals.push_back(fmt::format(
            "{} {} your own right to change ACLs, and cannot be pruned; declare it, or see: mq help acl remove",
            change.toString(), caller_.empty() ? "may be" : "is"));
      }
    }
    for (const admin::AclDifference& change : plan_.newAcls) {
      const auto isDenied = [&](const std::string& principal) {
        return !isAllow(change.acl) && change.acl.host == metadata::kAclWildcard &&
               governsChangingAcls(change.acl, principal) && !isSuperUser(principal);
      };
      if (std::ranges::any_of(caller_, isDenied))
        plan_.refusals.push_back(change.origin + ": this Deny would take your own right to change ACLs");
    }
  }

  void warnOfOpenedResources() {
    if (!mayAllowEveryone()) return;
    std::set<std::string> opened;
    for (const admin::AclDifference& change : plan_.prunedAcls) {
      const metadata::Acl& pruned = change.acl;
      const bool isPrefix = pruned.pattern == metadata::AclPattern::prefixed;
      const auto stillCovers = [&](const metadata::Acl& acl) {
        const bool isWide = acl.pattern == metadata::AclPattern::prefixed || acl.name == metadata::kAclWildcard;
        return acl.resource == pruned.resource && acl.coversName(pruned.name) && (isWide || !isPrefix);
      };
      if (std::ranges::none_of(after_, stillCovers))
        opened.insert(
            fmt::format("{}{}{}", nameOf(pruned.resource), isPrefix ? " prefix " : ":", escapeText(pruned.name)));
    }
    for (const std::string& resource : opened) {
      plan_.warnings.push_back(fmt::format(
          "{} loses its last ACL, which opens it to every user under allow.everyone.if.no.acl.found=true", resource));
    }
  }

  BrokerValues broker_;
  Principals caller_;
  const AclSet& before_;
  AclSet after_;
  admin::ApplyPlan& plan_;
};

}  // namespace

void guardAccess(Client& client, const Security& login, const admin::ClusterContents& cluster, admin::ApplyPlan& plan) {
  if (!plan.prunedAcls.empty() || std::ranges::any_of(plan.newAcls, isOnCluster, &admin::AclDifference::acl))
    AccessGuards(client, login, cluster.acls, plan).run();
}

}  // namespace mq::cli
