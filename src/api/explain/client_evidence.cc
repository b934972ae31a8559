#include "api/explain/client_evidence.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "api/cluster_access.h"
#include "api/service.h"
#include "base/wording.h"
#include "security/acl/acl_advice.h"
#include "security/acl/acl_checks.h"
#include "security/quota/quota_rules.h"

namespace mq::api {
namespace {

using security::Incident;
using security::IncidentTally;
using Cure = std::optional<std::string>;

constexpr size_t kEvidenceIncidentsMax = 100;

security::Principal clientOf(const Incident& incident) {
  return {incident.principal, incident.host, incident.clientId};
}

monitor::IncidentFilter incidentFilterOf(const Call& call) {
  monitor::IncidentFilter filter;
  if (call.has("client")) filter.client = call.text("client");
  if (call.has("topic")) filter.topic = call.text("topic");
  if (call.has("group")) {
    filter.group = call.text("group");
    call.at("member_clients").get_to(filter.memberClients);
    call.at("member_topics").get_to(filter.memberTopics);
  }
  return filter;
}

// A broker that does not ask for errors cannot read them, and expects only throttled producers of a topic or broker.
bool isUnderstood(const Call& call, const Incident& incident, const IncidentTally& tally) {
  return call.flag("errors") || (incident.error == Error::none && (call.has("client") || !tally.topics.empty()));
}

// An incident has only the start of a long name, which no command may use.
bool mayBeCut(std::string_view name) { return name.size() >= security::kIncidentNameBytesMax; }

Cure cureOfDenial(Call& call, const Incident& incident) {
  const auto resource = monitor::resourceOf(incident);
  const auto operation = security::parseAclName<security::Operation>(incident.action);
  if (!resource || !operation || mayBeCut(incident.resource) || mayBeCut(incident.principal)) return "mq acl list";

  const security::Principal client = clientOf(incident);
  const security::Access access{*operation, *resource};
  const security::AccessPolicy& policy = call.context.authorizer().policy();
  const metadata::Acls& acls = *call.context.image().security().acls;
  if (security::decideWithAlternatives(policy, acls, client, access).isAllowed()) return std::nullopt;
  // A removal would show the ACL that denies.
  if (!seesAllClients(call))
    return fmt::format("mq acl check --as {} --host {} --op {} {}", shellWord(client.name), shellWord(client.host),
                       incident.action, security::flagsOf(access.resource));
  std::vector<std::string> commands = security::commandsThatAllow(policy, acls, client, access);
  // A consumer needs Read on its group next, and Read includes Describe. No Deny is removed for that.
  if (resource->type == security::ResourceType::group && *operation == security::Operation::describe &&
      commands.size() == 1 && !security::decide(policy, acls, client, access).rule) {
    auto forRead = security::commandsThatAllow(policy, acls, client, {security::Operation::read, access.resource});
    if (forRead.size() == 1) commands = std::move(forRead);
  }
  if (commands.empty()) return "mq acl list " + security::flagsOf(access.resource);
  return fmt::format("mq {}", fmt::join(commands, " && mq "));
}

// The broker cannot see how much the client wants, so it proposes no value. Sets `inForce` to KEY=VALUE.
Cure cureOfThrottling(Call& call, const Incident& incident, const IncidentTally& tally, std::string& inForce) {
  const security::Principal client = clientOf(incident);
  if (mayBeCut(client.name) || mayBeCut(client.clientId) || mayBeCut(tally.reason)) return "mq quota list";
  metadata::QuotaEntity names = {{security::kIpEntity, client.host}};
  if (incident.action != keyOf(security::QuotaKind::connections))
    names = {{security::kUserEntity, std::string(client.user())}, {security::kClientIdEntity, client.clientId}};
  for (const auto& [key, quota] : security::quotasOf(*call.context.image().security().quotas, names)) {
    if (key != incident.action || quota.toString() != tally.reason) continue;
    inForce = fmt::format("{}={}", key, quota.value);
    return "mq quota list";
  }
  return std::nullopt;
}

Cure cureOfFailedLogin(const Incident& incident, const IncidentTally& tally,
                       const std::vector<ClientConnection>& connections) {
  const security::Principal claimed = clientOf(incident);
  const bool hasLoggedIn = std::ranges::any_of(connections, [&](const ClientConnection& connection) {
    return connection.principal == claimed && connection.principal.clientId == claimed.clientId &&
           connection.since > tally.last;
  });
  if (hasLoggedIn) return std::nullopt;
  return claimed.name == security::kAnonymous ? "mq help security" : "mq user list";
}

// The commands only show something, because the client may be the one to change.
Cure cureOfRefusal(Call& call, const Incident& incident) {
  const security::Resource resource = monitor::resourceOf(incident).value_or(security::Resource::cluster());
  const std::string name(resource.name);
  if (mayBeCut(incident.resource)) return "mq doctor";
  if (resource.type == security::ResourceType::topic) {
    if (call.context.image().topic(name) == nullptr) return "mq topic list";
    if (incident.error == Error::unknownTopicOrPartition && incident.action == "Metadata") return std::nullopt;
    return (isOfDamagedBatch(incident) ? "mq topic verify " : "mq topic describe ") + monitor::operandWords({name});
  }
  if (incident.error == Error::invalidSessionTimeout) return "mq config explain group.min.session.timeout.ms";
  if (incident.error == Error::invalidTransactionTimeout) return "mq config explain transaction.max.timeout.ms";
  if (isRetriable(incident.error)) return "mq doctor";
  // A refused request may be the only trace of its group or transactional id, so that describing it would fail.
  constexpr Error kOfExistingGroup[] = {Error::inconsistentGroupProtocol, Error::groupMaxSizeReached,
                                        Error::fencedInstanceId, Error::unreleasedInstanceId};
  if (resource.type == security::ResourceType::group)
    return std::ranges::count(kOfExistingGroup, incident.error) > 0 ||
                   (incident.error == Error::unknownMemberId && incident.action == "OffsetCommit")
               ? "mq group describe " + monitor::operandWords({name})
               : "mq group list";
  if (resource.type != security::ResourceType::transactionalId) return "mq doctor";
  const bool isFenced = incident.error == Error::producerFenced || incident.error == Error::invalidProducerEpoch;
  return isFenced ? "mq txn describe " + monitor::operandWords({name}) : "mq txn list";
}

Json evidenceOf(Call& call, const Incident& incident, const IncidentTally& tally,
                const std::vector<ClientConnection>& connections) {
  Json json = monitor::jsonOf(incident, tally);
  std::string quota;
  switch (incident.kind) {
    case Incident::Kind::refused:
    case Incident::Kind::retried: json["cure"] = orNull(cureOfRefusal(call, incident)); break;
    case Incident::Kind::denied: json["cure"] = orNull(cureOfDenial(call, incident)); break;
    case Incident::Kind::loginFailed: json["cure"] = orNull(cureOfFailedLogin(incident, tally, connections)); break;
    case Incident::Kind::throttled: json["cure"] = orNull(cureOfThrottling(call, incident, tally, quota)); break;
  }
  if (!quota.empty()) json["quota"] = quota;
  // The reason can quote an ACL.
  if (incident.kind == Incident::Kind::denied && !seesAllClients(call)) json["reason"] = "the ACLs do not allow it";
  return json;
}

}  // namespace

bool seesAllClients(Call& call) { return isAllowedOnCluster(call, security::Operation::describe); }

bool isOfDamagedBatch(const Incident& incident) {
  return incident.error == Error::corruptMessage && incident.action.ends_with("Fetch");
}

Co<std::vector<ClientConnection>> allConnections(Call& call) {
  Shard& shard = call.context.shard();
  std::vector<kj::Promise<std::vector<ClientConnection>>> parts;
  parts.reserve(shard.count());
  for (uint32_t index = 0; index < shard.count(); ++index)
    parts.push_back(shard.call(index, [&list = call.service.options().connections, index] { return list(index); }));
  std::vector<ClientConnection> all;
  for (auto& pending : parts) {
    std::vector<ClientConnection> part = co_await pending;
    std::ranges::move(part, std::back_inserter(all));
  }
  co_return all;
}

Co<std::vector<ClientConnection>> visibleConnections(Call& call) {
  std::vector<ClientConnection> connections = co_await allConnections(call);
  if (!seesAllClients(call))
    std::erase_if(connections,
                  [&](const ClientConnection& each) { return each.principal.name != call.principal.name; });
  co_return connections;
}

Json argumentsOf(const monitor::IncidentFilter& filter) {
  return {{"errors", true},
          {"client", orNull(filter.client)},
          {"topic", orNull(filter.topic)},
          {"group", orNull(filter.group)},
          {"member_clients", filter.memberClients},
          {"member_topics", filter.memberTopics}};
}

Reply clientEvidence(Call& call) {
  std::vector<ClientConnection> connections;
  // They show whether a client has logged in since its login failed.
  if (!call.has("topic") && !call.has("group")) connections = co_await visibleConnections(call);
  std::erase_if(connections, [&](const ClientConnection& each) {
    return call.has("client") && !monitor::namesClient(call.text("client"), each.principal);
  });
  ClientHistory& history = *call.service.options().clients;
  co_await history.collect();

  const bool seesAll = seesAllClients(call);
  const monitor::IncidentFilter filter = incidentFilterOf(call);
  std::vector<const ClientHistory::Entries::value_type*> found;
  for (const auto& entry : history.entries()) {
    // Anyone can claim a name, so a failed login is not the principal's own.
    const bool isOwn = entry.first.principal == call.principal.name && entry.first.kind != Incident::Kind::loginFailed;
    if ((seesAll || isOwn) && isUnderstood(call, entry.first, entry.second.tally) &&
        filter.matches(entry.first, entry.second.tally))
      found.push_back(&entry);
  }
  std::ranges::stable_sort(found, std::greater(), [now = call.context.shard().wallNow()](const auto* entry) {
    const auto& [incident, known] = *entry;
    return std::pair(incident.error == Error::none ||
                         monitor::severityOfRefusal(incident, known.tally, now) != monitor::Severity::info,
                     known.tally.last);
  });
  found.resize(std::min(found.size(), kEvidenceIncidentsMax));

  Json result = {{"incidents", Json::array()},
                 {"errors", true},
                 {"connections", connections.size()},
                 {"last_dropped_ms", history.lastDropped().value()}};
  for (const auto* entry : found)
    result["incidents"].push_back(evidenceOf(call, entry->first, entry->second.tally, connections));
  co_return result;
}

}  // namespace mq::api
