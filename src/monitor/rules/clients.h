// The rules about clients: why was one refused, denied or throttled, and why did its login fail? Pure.
#pragma once
#include "monitor/finding.h"
#include "security/access.h"
#include "security/incident_log.h"

namespace mq::monitor {

// An older incident is history: the client has stopped trying.
inline constexpr int64_t kRecentIncidentMs = int64_t{15} * 60 * 1000;

// Selects the incidents of one subject. Without a subject it selects all.
struct IncidentFilter {
  std::optional<std::string> client = std::nullopt, topic = std::nullopt, group = std::nullopt;
  std::optional<NodeId> broker = std::nullopt;
  // Of a group: the client ids of its members and their topics. A Fetch names no group.
  std::set<std::string> memberClients = {}, memberTopics = {};
  std::set<std::string> memberHosts = {};  // for failed logins, which name no topic either; empty: any

  bool matches(const security::Incident& incident, const security::IncidentTally& tally) const;
};

bool namesClient(std::string_view subject, const security::Principal& client);

struct BrokerIncident {
  NodeId broker;
  security::Incident incident;
  security::IncidentTally tally;
  std::optional<std::string> cure = std::nullopt;  // the next command; nullopt: the cause has ended
  std::string remark = {};                         // a further line of evidence
  std::string quota = {};                          // KEY=VALUE of the one that throttles
};

// Joins the incidents that have the same cause and the same cure. The latest comes first.
std::vector<Finding> explainIncidents(std::vector<BrokerIncident> incidents, WallMs now);

// Of a response with an error.
Severity severityOfRefusal(const security::Incident& incident, const security::IncidentTally& tally, WallMs now);

std::string someNames(const std::set<std::string>& names);  // "a, b, c, d, e and 3 more"

// Events and other brokers have the resource in Kafka's form, "Topic:orders". The name points into the incident.
// Nullopt for a listener or a quota.
std::optional<security::Resource> resourceOf(const security::Incident& incident);

}  // namespace mq::monitor
