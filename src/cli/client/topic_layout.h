// The shape of a topic, for commands that write to one, copy it or compare it. Errors end the command.
#pragma once
#include <set>

#include "cli/client/client.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"

namespace mq::cli {

struct TopicLayout {
  int32_t partitions = -1;  // -1: the broker's default, or not known yet
  int16_t replicas = -1;
  std::map<std::string, std::string> settings;  // all that are in force; none without the right to look
  std::set<std::string> ownSettings;            // those set on the topic itself
  std::set<std::string> bounds;                 // those that a limit has given it
  Error settingsError = Error::none;            // why there are none

  size_t batchBytesMax() const;  // max.message.bytes, or Kafka's default if it is not known
};

// Metadata lists the old and the new replicas of a partition that moves. This leaves those that it will have. It
// changes nothing if the user may not list the moves, or the cluster does not tell them soon.
void dropLeavingReplicas(Client& client, wire::MetadataResponse& metadata);

// Nullopt: no such topic. Without `countsReplicas`, which can take two more requests, a move adds to `replicas`.
std::optional<TopicLayout> findLayout(Client& client, const std::string& topic, bool countsReplicas = false);
// Survives the death of a broker: a topic that a request with a lost response has created counts as created.
wire::CreateTopicsResponse createTopics(Client& client, wire::CreateTopicsRequest request);
// False: it exists already.
bool createTopic(Client& client, const std::string& topic, const TopicLayout& layout, bool isDryRun);
// Exit code 5, with a similar name and the command that creates the topic.
[[noreturn]] void failUnknownTopic(Client& client, const std::string& topic);
// How to write a partition that was given in place of a topic, as orders-3 or orders:3. Empty: it is none.
std::string adviceOnPartition(Client& client, const std::string& name);
void refusePartitionAsTopic(Client& client, const std::string& name, Error error);  // the broker's, for that name

}  // namespace mq::cli
