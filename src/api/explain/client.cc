// The rules about clients: why was one denied, refused at its login, or throttled?
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <fmt/ranges.h>

#include "admin/context.h"
#include "api/explain/client_evidence.h"
#include "api/explain/rules.h"
#include "base/escape.h"
#include "base/wording.h"

namespace mq::api {
namespace {

using security::Incident;

// An older incident is history: the client has stopped trying.
constexpr int64_t kRecentIncidentMs = int64_t{15} * 60 * 1000;
constexpr size_t kListedNamesMax = 5;

// The incidents that have the same cause and the same cure, from all brokers.
struct ClientTrouble {
  Incident incident;
  std::optional<std::string> cure;
  security::IncidentTally tally;
  std::set<std::string> clientIds = {}, hosts = {}, brokers = {};
};

struct ClientEvidence {
  std::vector<ClientTrouble> troubles;  // the latest first
  uint64_t connections = 0;
  std::set<std::string> floodedBrokers;
  WallMs now;

  bool isRecent(WallMs time) const { return time.value() > now.value() - kRecentIncidentMs; }
  std::string ago(WallMs time) const {
    return humanDuration(static_cast<uint64_t>(std::max<int64_t>(now.value() - time.value(), 0))) + " ago";
  }
};

ClientEvidence joinClientEvidence(Call& call, const std::vector<BrokerReply>& replies, Explanation& into) {
  ClientEvidence evidence{.now = call.context.shard().wallNow()};
  std::map<std::pair<Incident, std::optional<std::string>>, ClientTrouble> troubles;
  for (const auto& [broker, result] : replies) {
    if (!result) {
      into.unavailableBrokers.push_back(broker);
      continue;
    }
    evidence.connections += result->at("connections").get<uint64_t>();
    if (evidence.isRecent(WallMs(result->at("last_dropped_ms").get<int64_t>())))
      evidence.floodedBrokers.insert(fmt::to_string(broker));
    for (const Json& json : result->at("incidents")) {
      auto [incident, tally] = monitor::incidentOf(json);
      const std::string clientId = std::exchange(incident.clientId, "");
      const std::string host = std::exchange(incident.host, "");
      std::optional<std::string> cure;
      if (!json.at("cure").is_null()) cure = json.at("cure").get<std::string>();
      const auto [known, isNew] = troubles.try_emplace({incident, cure}, ClientTrouble{incident, cure, tally});
      if (!isNew) known->second.tally.add(tally);
      if (!clientId.empty()) known->second.clientIds.insert(quoteShort(clientId));
      known->second.hosts.insert(host);
      known->second.brokers.insert(fmt::to_string(broker));
    }
  }
  for (auto& [key, trouble] : troubles) evidence.troubles.push_back(std::move(trouble));
  std::ranges::stable_sort(evidence.troubles, std::greater(),
                           [](const ClientTrouble& each) { return each.tally.last; });
  return evidence;
}

std::string someNames(const std::set<std::string>& names) {
  std::vector<std::string> listed(names.begin(), names.end());
  listed.resize(std::min(names.size(), kListedNamesMax));
  return fmt::format("{}{}", fmt::join(listed, ", "),
                     names.size() > listed.size() ? fmt::format(" and {} more", names.size() - listed.size()) : "");
}

Finding describeDenial(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string what =
      fmt::format("{} was denied {} on {}", incident.principal, incident.action, incident.resource);
  const std::string reason = fmt::format("The reason was: {}.", trouble.tally.reason);
  if (!trouble.cure)
    return {.cause = "access-restored",
            .summary = what + ", and is allowed now.",
            .evidence = {reason},
            .next = "mq acl list"};
  Finding finding{.cause = "access-denied", .summary = what + ".", .evidence = {reason}};
  if (incident.action == "Describe" && !incident.resource.starts_with("Cluster:"))
    finding.evidence.emplace_back(
        "A client asks for Describe first. A consumer then needs Read, and a producer Write.");
  if (incident.action == "DescribeConfigs") {
    finding.severity = Severity::warning;
    finding.evidence.emplace_back("Some clients ask for the settings, and work without them.");
  }
  return finding;
}

Finding describeFailedLogin(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string what = fmt::format("A login as {} failed", incident.principal);
  const std::vector<std::string> evidence = {
      fmt::format("The reason was: {}.", trouble.tally.reason),
      fmt::format("The attempt was {} on {}.", incident.action, incident.resource)};
  if (!trouble.cure)
    return {.cause = "login-restored",
            .summary = what + ", and the client has logged in since.",
            .evidence = evidence,
            .next = "mq user list"};
  return {.cause = "login-failed", .summary = what + ".", .evidence = evidence};
}

Finding describeThrottling(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string what =
      fmt::format("{} was throttled by the quota {}",
                  incident.principal.empty() ? someNames(trouble.hosts) : incident.principal, incident.action);
  std::vector<std::string> evidence = {
      fmt::format("The quota on each broker was {}.", trouble.tally.reason),
      fmt::format("The longest delay was {}.", humanDuration(static_cast<uint64_t>(trouble.tally.longestDelay / 1ms)))};
  if (!trouble.tally.topics.empty())
    evidence.push_back(fmt::format("It produced to {}.", someNames(trouble.tally.topics)));
  if (!trouble.cure)
    return {.cause = "quota-changed",
            .summary = what + ", which has changed since.",
            .evidence = evidence,
            .next = "mq quota list"};
  return {.cause = "throttled", .severity = Severity::warning, .summary = what + ".", .evidence = evidence};
}

Finding findingOfTrouble(const ClientEvidence& evidence, const ClientTrouble& trouble) {
  const Incident::Kind kind = trouble.incident.kind;
  Finding finding = kind == Incident::Kind::denied        ? describeDenial(trouble)
                    : kind == Incident::Kind::loginFailed ? describeFailedLogin(trouble)
                                                          : describeThrottling(trouble);
  const security::IncidentTally& tally = trouble.tally;
  if (!trouble.cure || !evidence.isRecent(tally.last)) finding.severity = Severity::info;
  if (trouble.cure) finding.next = *trouble.cure;
  finding.evidence.push_back(
      tally.count == 1
          ? fmt::format("It happened once, {}, on broker {}.", evidence.ago(tally.last), someNames(trouble.brokers))
          : fmt::format("It happened {} times on broker {}, first {} and last {}.", tally.count,
                        someNames(trouble.brokers), evidence.ago(tally.first), evidence.ago(tally.last)));
  finding.evidence.push_back(
      fmt::format("The client came from {}{}.", someNames(trouble.hosts),
                  trouble.clientIds.empty() ? "" : ", with the client id " + someNames(trouble.clientIds)));
  return finding;
}

Finding findingOfPresence(Call& call, const ClientEvidence& evidence, const std::string& client) {
  if (evidence.connections == 0 && evidence.troubles.empty())
    return {.cause = "client-not-seen",
            .severity = Severity::info,
            .summary = fmt::format("The brokers have no connection and no incident of {}.", quoteShort(client)),
            .evidence = {"A client that has left without an incident leaves no trace.",
                         "The name must be a whole client id, user or IP address."},
            .next = "mq help explain client"};
  Finding finding{.cause = "client-seen",
                  .severity = Severity::info,
                  .summary = evidence.connections == 0
                                 ? "The client is not connected now."
                                 : fmt::format("The client has {}.", counted(evidence.connections, "open connection")),
                  .next = "mq help explain client"};
  if (evidence.troubles.empty()) finding.evidence.emplace_back("No request was denied or throttled.");
  if (!seesAllClients(call))
    finding.evidence.push_back(fmt::format(
        "Only the requests of {} count here. Other principals and failed logins need Describe on the cluster.",
        call.principal.name));
  return finding;
}

Co<void> explainProducerQuotas(Call& call, std::set<NodeId> brokers, Json arguments, Explanation& into) {
  std::vector<std::pair<NodeId, kj::Promise<Result<Json>>>> pending;
  pending.reserve(brokers.size());
  for (const NodeId broker : brokers)
    pending.emplace_back(broker, call.askBroker(broker, "clients.evidence", arguments));
  std::vector<BrokerReply> replies;
  for (auto& asked : pending) {
    Result<Json> result = co_await asked.second;
    replies.push_back({asked.first, std::move(result)});
  }
  const ClientEvidence evidence = joinClientEvidence(call, replies, into);
  for (const ClientTrouble& trouble : evidence.troubles) {
    Finding finding = findingOfTrouble(evidence, trouble);
    if (finding.severity != Severity::info) into.findings.push_back(std::move(finding));
  }
}

}  // namespace

Co<void> explainClient(Call& call, std::string client, Explanation& into) {
  const Json arguments = {{"client", client}};
  const std::vector<BrokerReply> replies = co_await call.askBrokers("clients.evidence", arguments);
  const ClientEvidence evidence = joinClientEvidence(call, replies, into);
  const bool isOwn = client == call.principal.name || client == call.principal.user();
  if (!seesAllClients(call) && !isOwn && evidence.connections == 0 && evidence.troubles.empty()) co_return;

  for (const ClientTrouble& trouble : evidence.troubles) into.findings.push_back(findingOfTrouble(evidence, trouble));
  into.findings.push_back(findingOfPresence(call, evidence, client));
  if (evidence.floodedBrokers.empty()) co_return;
  into.findings.push_back(
      {.cause = "incidents-dropped",
       .severity = Severity::warning,
       .summary = "Some recent incidents were not counted, and this client's may be among them.",
       .evidence = {fmt::format("Broker {} had too many different incidents in one second.",
                                someNames(evidence.floodedBrokers)),
                    "The lines audit-denied and audit-login-failed in its log show who causes them."},
       .next = "mq help security"});
}

Co<void> explainTopicQuotas(Call& call, TopicScope scope, Explanation& into) {
  std::set<NodeId> leaders;
  if (const metadata::TopicRef topic = call.context.image().topic(scope.topic))
    for (int32_t index = 0; index < topic->partitionCount(); ++index)
      if (scope.partition.value_or(index) == index) leaders.insert(topic->partition(index)->leader);
  leaders.erase(kNoNode);
  return explainProducerQuotas(call, std::move(leaders), {{"topic", scope.topic}}, into);
}

Co<void> explainBrokerQuotas(Call& call, NodeId broker, Explanation& into) {
  return explainProducerQuotas(call, {broker}, Json::object(), into);
}

}  // namespace mq::api
