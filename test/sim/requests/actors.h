// The clients of a run. Each follows its protocol as a real client does, so that its requests reach deep states, and
// they all share a few ids of boundary length. They run until they are cancelled.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "boundary_client.h"

namespace mq::sim {

inline constexpr int32_t kTopicPartitions = 3;

struct Names {
  std::vector<std::string> groups;
  std::vector<std::string> instances;
  std::vector<std::string> transactions;
  std::vector<std::string> topics;       // the administrator deletes and creates them
  std::map<std::string, Uuid> topicIds;  // the latest of each name
};

Co<void> createTopic(BoundaryClient& client, Names& names, std::string name);

Co<void> runClassicMember(BoundaryClient& client, Names& names);
Co<void> runShareHeartbeats(BoundaryClient& client, Names& names);
Co<void> runStreamsMember(BoundaryClient& client, Names& names);
Co<void> runConsumerMember(BoundaryClient& client, Names& names);
Co<void> runProducer(BoundaryClient& client, Names& names);
Co<void> runAdministrator(BoundaryClient& client, Names& names);
Co<void> runShareWorker(BoundaryClient& client, Names& names);
Co<void> runTelemetryClient(BoundaryClient& client, Names& names);

// Commits offsets to a group of its own, inside and outside transactions, and checks that it reads back exactly what
// was committed. The topic must exist and must not be deleted.
Co<void> runAuditor(BoundaryClient& client, std::string topic);
// Once all other clients have been gone for longer than any timeout: no transaction is open, and every group can be
// listed, described and deleted.
Co<void> checkAtRest(BoundaryClient& client, Names& names);

}  // namespace mq::sim
