// ClientHistory: the errors, denials, failed logins and throttling that this broker has seen. Used on shard 0 only.
//
// Each shard counts its incidents and sends them here a second later. The event store keeps them across a restart.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "monitor/history/event.h"
#include "runtime/shard.h"
#include "security/incident_log.h"

namespace mq::monitor {

class EventStore;

// One connection to a Kafka listener, after its login.
struct ClientConnection {
  security::Principal principal;
  std::string listener;
  std::string software;  // "librdkafka 2.8.0"; empty if the client has not said it
  WallMs since;
  std::vector<TopicId> fetchedTopics = {};
  std::optional<Instant> fetchingUntil = std::nullopt;
  std::string transactionalId = {};
  std::optional<Instant> producedAt = std::nullopt;  // in a transaction
};

class ClientHistory {
 public:
  struct Entry {
    security::IncidentTally tally;
    Instant storedAt;
    uint64_t storedCount = 0;  // the count that the event store has
  };
  using Entries = std::map<security::Incident, Entry>;

  // `logs` are by shard. The history must live until all shards have stopped.
  ClientHistory(Shard& shard, std::vector<security::IncidentLog*> logs, EventStore& events);
  KJ_DISALLOW_COPY(ClientHistory);

  Co<void> start();
  Co<void> collect();  // takes what the shards have not sent yet
  Co<void> close();    // stops counting, and stores the latest counts

  const Entries& entries() const { return entries_; }
  WallMs lastDropped() const { return lastDropped_; }  // when a shard last had more incidents than it counts

 private:
  void sendFrom(Shard& there);
  void add(const security::Incident& incident, const security::IncidentTally& tally);
  bool makeRoomFor(const security::Incident& incident);
  void store(const security::Incident& incident, Entry& entry);

  Shard& shard_;
  const std::vector<security::IncidentLog*> logs_;
  EventStore& events_;
  Entries entries_;
  WallMs lastDropped_{0};
};

// For the event store and for other brokers. incidentOf() throws if the JSON is no incident.
Json jsonOf(const security::Incident& incident, const security::IncidentTally& tally);
std::pair<security::Incident, security::IncidentTally> incidentOf(const Json& json);

}  // namespace mq::monitor
