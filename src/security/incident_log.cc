#include "security/incident_log.h"

#include <algorithm>
#include <utility>

namespace mq::security {
namespace {

constexpr size_t kPendingIncidentsPerKind = 128;
constexpr uint32_t kPendingIncidentsPerSource = 16;

std::string incidentName(std::string_view text) { return std::string(text.substr(0, kIncidentNameBytesMax)); }

}  // namespace

void IncidentTally::add(const IncidentTally& other) {
  count += other.count;
  first = std::min(first, other.first);
  if (other.last >= last) {
    last = other.last;
    reason = other.reason;
  }
  longestDelay = std::max(longestDelay, other.longestDelay);
  for (const std::string& topic : other.topics)
    if (topics.size() < kIncidentTopicsMax) topics.insert(topic);
}

void IncidentLog::record(Incident::Kind kind, const Principal& client, std::string_view action,
                         std::string_view resource, IncidentTally occurrence, WallMs now, Error error) {
  if (!listener_) return;
  if (pending_.tallies.empty()) listener_();
  occurrence.first = occurrence.last = now;
  occurrence.reason = incidentName(occurrence.reason);
  Incident incident{.kind = kind,
                    .principal = incidentName(client.name),
                    .host = client.host,
                    .clientId = incidentName(client.clientId),
                    .action = std::string(action),
                    .resource = incidentName(resource),
                    .error = error};
  if (const auto known = pending_.tallies.find(incident); known != pending_.tallies.end())
    known->second.add(occurrence);
  else if (admits(incident))
    pending_.tallies.emplace(std::move(incident), std::move(occurrence));
  else if (kind != Incident::Kind::retried)
    ++pending_.dropped;
}

// Each source has a share, so a flood of new names from one client does not hide another client. The source of a
// failed login is the address alone, because a client can claim a new name with every attempt.
bool IncidentLog::admits(const Incident& incident) {
  if (byKind_[incident.kind] == kPendingIncidentsPerKind) return false;
  const bool isClaimed = incident.kind == Incident::Kind::loginFailed;
  uint32_t& count = bySource_[{incident.kind, isClaimed ? incident.host : incident.host + ' ' + incident.principal}];
  if (count == kPendingIncidentsPerSource) return false;
  ++count;
  ++byKind_[incident.kind];
  return true;
}

Incidents IncidentLog::take() {
  byKind_.clear();
  bySource_.clear();
  return std::exchange(pending_, {});
}

}  // namespace mq::security
