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

bool namesClient(std::string_view subject, const security::Principal& client) {
  subject = subject.substr(0, security::kIncidentNameBytesMax);
  return subject == client.clientId || subject == client.name || subject == client.user() || subject == client.host;
}

security::Principal clientOf(const Incident& incident) {
  return {incident.principal, incident.host, incident.clientId};
}

bool isAskedFor(const Call& call, const Incident& incident, const IncidentTally& tally) {
  if (call.has("client")) return namesClient(call.text("client"), clientOf(incident));
  if (incident.kind != Incident::Kind::throttled) return false;
  return call.has("topic") ? tally.topics.contains(call.text("topic")) : !tally.topics.empty();
}

// An incident has only the start of a long name, which no command may use.
bool mayBeCut(std::string_view name) { return name.size() >= security::kIncidentNameBytesMax; }

Cure cureOfDenial(Call& call, const Incident& incident) {
  const size_t colon = incident.resource.find(':');
  const auto type = security::parseAclName<security::ResourceType>(incident.resource.substr(0, colon));
  const auto operation = security::parseAclName<security::Operation>(incident.action);
  if (!type || !operation || mayBeCut(incident.resource) || mayBeCut(incident.principal)) return "mq acl list";

  const security::Principal client = clientOf(incident);
  const security::Access access{*operation, {*type, std::string_view(incident.resource).substr(colon + 1)}};
  const security::AccessPolicy& policy = call.context.authorizer().policy();
  const metadata::Acls& acls = *call.context.image().security().acls;
  if (security::decideWithAlternatives(policy, acls, client, access).isAllowed()) return std::nullopt;
  // A removal would show the ACL that denies.
  if (!seesAllClients(call))
    return fmt::format("mq acl check --as {} --host {} --op {} {}", shellWord(client.name), shellWord(client.host),
                       incident.action, security::flagsOf(access.resource));
  const std::vector<std::string> commands = security::commandsThatAllow(policy, acls, client, access);
  if (commands.empty()) return "mq acl list " + security::flagsOf(access.resource);
  return fmt::format("mq {}", fmt::join(commands, " && mq "));
}

// The command doubles the quota. It names the client in place of a default, so that other clients keep their limit.
Cure cureOfThrottling(Call& call, const Incident& incident, const IncidentTally& tally) {
  const security::Principal client = clientOf(incident);
  if (mayBeCut(client.name) || mayBeCut(client.clientId) || mayBeCut(tally.reason)) return "mq quota list";
  metadata::QuotaEntity names = {{security::kIpEntity, client.host}};
  if (incident.action != keyOf(security::QuotaKind::connections))
    names = {{security::kUserEntity, std::string(client.user())}, {security::kClientIdEntity, client.clientId}};
  for (const auto& [key, quota] : security::quotasOf(*call.context.image().security().quotas, names)) {
    if (key != incident.action || quota.toString() != tally.reason) continue;
    std::string command = "mq quota set";
    for (const auto& [type, stored] : quota.entity) {
      const std::string name = names.at(type).value_or("");
      if (name.empty()) return "mq quota list";  // a command could only raise the default
      command += fmt::format(" --{} {}", type, shellWord(name));
    }
    return fmt::format("{} {}={}", command, key, 2 * quota.value);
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

Json evidenceOf(Call& call, const Incident& incident, const IncidentTally& tally,
                const std::vector<ClientConnection>& connections) {
  Json json = monitor::jsonOf(incident, tally);
  switch (incident.kind) {
    case Incident::Kind::denied: json["cure"] = orNull(cureOfDenial(call, incident)); break;
    case Incident::Kind::loginFailed: json["cure"] = orNull(cureOfFailedLogin(incident, tally, connections)); break;
    case Incident::Kind::throttled: json["cure"] = orNull(cureOfThrottling(call, incident, tally)); break;
  }
  if (incident.kind == Incident::Kind::denied && !seesAllClients(call))
    json["reason"] = tally.reason.starts_with("ACL") ? "an ACL denies it" : tally.reason;
  return json;
}

}  // namespace

bool seesAllClients(Call& call) { return isAllowedOnCluster(call, security::Operation::describe); }

Co<std::vector<ClientConnection>> visibleConnections(Call& call) {
  Shard& shard = call.context.shard();
  std::vector<kj::Promise<std::vector<ClientConnection>>> parts;
  parts.reserve(shard.count());
  for (uint32_t index = 0; index < shard.count(); ++index)
    parts.push_back(shard.call(index, [&list = call.service.options().connections, index] { return list(index); }));
  const bool seesAll = seesAllClients(call);
  std::vector<ClientConnection> visible;
  for (auto& pending : parts) {
    std::vector<ClientConnection> part = co_await pending;
    for (ClientConnection& connection : part)
      if (seesAll || connection.principal.name == call.principal.name) visible.push_back(std::move(connection));
  }
  co_return visible;
}

Reply clientEvidence(Call& call) {
  std::vector<ClientConnection> connections;
  if (call.has("client")) connections = co_await visibleConnections(call);
  std::erase_if(connections,
                [&](const ClientConnection& each) { return !namesClient(call.text("client"), each.principal); });
  ClientHistory& history = *call.service.options().clients;
  co_await history.collect();

  const bool seesAll = seesAllClients(call);
  std::vector<const ClientHistory::Entries::value_type*> found;
  for (const auto& entry : history.entries()) {
    // Anyone can claim a name, so a failed login is not the principal's own.
    const bool isOwn = entry.first.principal == call.principal.name && entry.first.kind != Incident::Kind::loginFailed;
    if ((seesAll || isOwn) && isAskedFor(call, entry.first, entry.second.tally)) found.push_back(&entry);
  }
  std::ranges::stable_sort(found, std::greater(), [](const auto* entry) { return entry->second.tally.last; });
  found.resize(std::min(found.size(), kEvidenceIncidentsMax));

  Json result = {{"incidents", Json::array()},
                 {"connections", connections.size()},
                 {"last_dropped_ms", history.lastDropped().value()}};
  for (const auto* entry : found)
    result["incidents"].push_back(evidenceOf(call, entry->first, entry->second.tally, connections));
  co_return result;
}

}  // namespace mq::api
