// Gathers the incidents of clients from all brokers.
#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "admin/context.h"
#include "api/explain/client_activity.h"
#include "api/explain/client_evidence.h"
#include "api/explain/rules.h"
#include "base/escape.h"
#include "base/wording.h"
#include "security/refusal.h"

namespace mq::api {
namespace {

constexpr size_t kRareErrorsShown = 5, kAskingClientsShown = 2;

// Too rare for a warning, but it may be the one error that the user asks about. Failovers and new topics are left out.
bool isRareError(const monitor::BrokerIncident& one, WallMs now) {
  const Error error = one.incident.error;
  return one.incident.kind == security::Incident::Kind::retried && error != Error::unknownTopicOrPartition &&
         security::weightOf(one.incident.action, error) == security::ErrorWeight::ifRepeated &&
         now - one.tally.last < monitor::kRecentIncidentMs &&
         monitor::severityOfRefusal(one.incident, one.tally, now) == Severity::info;
}

// Why a batch or a topic that a client asks for stays missing. Empty for any other incident.
std::string remarkOn(Call& call, const security::Incident& incident) {
  if (isOfDamagedBatch(incident))
    return "The broker's stored copy is damaged, and its log names the file. Only another replica can repair it.";
  const auto resource = monitor::resourceOf(incident);
  if (incident.error != Error::unknownTopicOrPartition || !resource ||
      resource->type != security::ResourceType::topic || call.context.image().topic(std::string(resource->name)))
    return "";
  return call.context.settings().autoCreateTopics
             ? "Brokers create a missing topic only if the client allows that."
             : "Brokers do not create a missing topic, because auto.create.topics.enable is false.";
}

struct ClientEvidence {
  std::vector<Finding> findings;
  std::vector<Finding> rareErrors;  // the newest first
  uint64_t connections = 0;
  std::set<std::string> floodedBrokers;
};

Co<ClientEvidence> gatherIncidents(Call& call, monitor::IncidentFilter filter, Explanation& into) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers("clients.evidence", argumentsOf(filter));
  const WallMs now = call.context.shard().wallNow();
  ClientEvidence evidence;
  std::vector<monitor::BrokerIncident> incidents;
  for (const auto& [broker, result] : replies) {
    if (filter.broker.value_or(broker) != broker) continue;
    if (!result) {
      if (filter.client || isInService(call.context, broker)) into.unavailableBrokers.push_back(broker);
      continue;
    }
    if (!result->contains("errors"))
      into.gaps.push_back(fmt::format("Broker {} runs a version that does not count the errors of clients.", broker));
    evidence.connections += result->at("connections").get<uint64_t>();
    if (now.value() - result->at("last_dropped_ms").get<int64_t>() < monitor::kRecentIncidentMs)
      evidence.floodedBrokers.insert(fmt::to_string(broker));
    for (const Json& json : result->at("incidents")) {
      auto [incident, tally] = monitor::incidentOf(json);
      if (!filter.matches(incident, tally)) continue;
      incidents.push_back({broker, std::move(incident), std::move(tally)});
      if (!json.at("cure").is_null()) incidents.back().cure = json.at("cure").get<std::string>();
      incidents.back().quota = json.value("quota", "");
      incidents.back().remark = remarkOn(call, incidents.back().incident);
    }
  }
  evidence.findings = monitor::explainIncidents(incidents, now);
  std::erase_if(incidents, [now](const monitor::BrokerIncident& one) { return !isRareError(one, now); });
  evidence.rareErrors = monitor::explainIncidents(std::move(incidents), now);
  evidence.rareErrors.resize(std::min(evidence.rareErrors.size(), kRareErrorsShown));
  co_return std::move(evidence);
}

Finding findingOfPresence(Call& call, const ClientEvidence& evidence, const std::string& client) {
  if (evidence.connections == 0 && evidence.findings.empty())
    return {.cause = "client-not-seen",
            .summary = fmt::format("The brokers have no connection and no incident of {}.", quoteShort(client)),
            .evidence = {"A client that has left without an incident leaves no trace.",
                         "A client whose first request was unreadable is known only by its IP address.",
                         "The name must be a whole client id, user or IP address."},
            .next = "mq help explain client"};
  Finding finding{.cause = "client-seen",
                  .summary = evidence.connections == 0
                                 ? fmt::format("Client {} is not connected now.", quoteShort(client))
                                 : fmt::format("Client {} has {}.", quoteShort(client),
                                               counted(evidence.connections, "open connection")),
                  .next = "mq help explain client"};
  if (evidence.findings.empty()) finding.evidence.emplace_back("No request was refused, denied or throttled.");
  if (!seesAllClients(call))
    finding.evidence.push_back(fmt::format(
        "Only the requests of {} count here. Other principals and failed logins need Describe on the cluster.",
        call.principal.name));
  return finding;
}

}  // namespace

Co<void> explainClient(Call& call, std::string client, Explanation& into) {
  const monitor::IncidentFilter filter{.client = client};
  const ClientEvidence evidence = co_await gatherIncidents(call, filter, into);
  const bool isOwn = client == call.principal.name || client == call.principal.user();
  if (!seesAllClients(call) && !isOwn && evidence.connections == 0 && evidence.findings.empty()) co_return;

  into.add(evidence.findings);
  into.findings.push_back(findingOfPresence(call, evidence, client));
  if (evidence.floodedBrokers.empty()) co_return;
  into.findings.push_back(
      {.cause = "incidents-dropped",
       .summary = "Some recent incidents were not counted, and this client's may be among them.",
       .evidence = {fmt::format("Broker {} had too many different incidents in one second.",
                                monitor::someNames(evidence.floodedBrokers)),
                    "The lines audit-denied and audit-login-failed in its log show who causes them."},
       .next = "mq help security"});
}

Co<Failure> explainMissingTopic(Call& call, std::string topic, Failure missing) {
  Explanation ignored;
  const monitor::IncidentFilter filter{.topic = topic};
  const ClientEvidence evidence = co_await gatherIncidents(call, filter, ignored);
  size_t shown = 0;
  for (const Finding& finding : evidence.findings) {
    if (finding.cause != "request-refused" || ++shown > kAskingClientsShown) continue;
    missing.message += " " + finding.summary;
    if (shown == 1) missing.message += fmt::format(" {}", fmt::join(finding.evidence, " "));
  }
  co_return missing;
}

Co<void> explainClientErrors(Call& call, monitor::IncidentFilter filter, Explanation& into) {
  ClientEvidence evidence = co_await gatherIncidents(call, std::move(filter), into);
  into.omitted += monitor::rankConcerns(evidence.findings, kFindingsMax);
  into.add(std::move(evidence.findings));
  into.add(std::move(evidence.rareErrors));
}

}  // namespace mq::api
