// Planner: the decisions of the controller, without clock, disk or promise. Each takes a request and the image that all
// earlier decisions lead to, and answers with the response and the records that make it true. Changes nothing itself.
//
//   Plan<CreateTopicsResponse> plan = planner.createTopics(now, request);
//   // plan.records become one log entry: all of them apply or none; plan.response leaves once they are committed.
//
// Items of a request are decided one after the other, each seeing those before it; a refused one does not hold up the
// others. Error codes and their order are Kafka's; texts are ours, except where tools look for Kafka's.
#pragma once
#include <set>
#include <vector>

#include "base/random.h"
#include "config/broker_settings.h"
#include "elections/broker_reports.h"
#include "elections/hand_overs.h"
#include "elections/log_comparison.h"
#include "metadata/image.h"
#include "metadata/record.h"
#include "planner/requests.h"
#include "planner/space.h"

namespace mq::planner {

template <class Response>
struct Plan {
  Response response;
  std::vector<metadata::Record> records;
};

struct PlannerOptions {
  NodeId node{0};
  config::BrokerConfig config;  // as this node was started; the dynamic values of the image go on top
  int32_t producerIdBlock = 1000;
};

using BrokerVitals = std::map<NodeId, elections::Vitals>;  // from the brokers' last heartbeats

// What a decision may look at.
struct Now {
  const metadata::Image& image;
  Prng& random;                                             // for ids
  Space space = Space::plenty;                              // low: nothing that grows the cluster; none: nothing at all
  int64_t index = image.offset() + 1;                       // of the entry that the records will be in
  const elections::ReplicaLogs* logs = nullptr;             // null: none were reported
  const BrokerVitals* vitals = nullptr;                     // likewise
  const std::set<elections::HandOver>* prepared = nullptr;  // for checkHandOver()
  WallMs wall{0};                                           // the controller's clock
  bool isExemptFromLimits = false;                          // a link or a restore keeps the topic as its source has it

  const elections::Vitals* vitalsOf(NodeId broker) const {  // null: not reported
    return vitals != nullptr && vitals->contains(broker) ? &vitals->at(broker) : nullptr;
  }
};

using Loads = std::map<NodeId, elections::BrokerLoad>;

struct FenceReason {
  metadata::Fencing kind;
  std::string text;  // for people
};
using FenceReasons = std::map<NodeId, FenceReason>;

class Planner {
 public:
  explicit Planner(PlannerOptions options) : options_(std::move(options)) {}

  Plan<CreateTopicsResponse> createTopics(Now now, const CreateTopicsRequest& request) const;
  Plan<DeleteTopicsResponse> deleteTopics(Now now, const DeleteTopicsRequest& request) const;
  Plan<CreatePartitionsResponse> createPartitions(Now now, const CreatePartitionsRequest& request) const;
  Plan<AlterConfigsResponse> alterConfigs(Now now, const AlterConfigsRequest& request) const;
  Plan<Result<void>> updateFeatures(Now now, const UpdateFeaturesRequest& request) const;
  Plan<EnsureTopicsResponse> ensureTopics(Now now, const EnsureTopicsRequest& request) const;
  Plan<Result<ProducerIdBlock>> allocateProducerIds(Now now) const;

  // planner_brokers.cc: brokers come, stay, stop and go, and with them the leaders of partitions.
  Plan<Result<elections::RegisteredBroker>> registerBroker(Now now,
                                                           const elections::BrokerRegistration& registration) const;
  Plan<Result<elections::BrokerState>> heartbeat(Now now, const elections::BrokerHeartbeat& beat) const;
  Plan<std::monostate> fence(Now now, const FenceReasons& reasons) const;
  Plan<Result<void>> unregisterBroker(Now now, const UnregisterBrokerRequest& request) const;
  // Partitions without a leader whose topics have come to allow an unclean one.
  Plan<std::monostate> electUnclean(Now now) const;
  // What drained brokers lead goes to others, where another may lead it.
  static bool hasDrained(const metadata::Image& image);
  Plan<std::monostate> drain(Now now) const;

  // planner_settings.cc: the nodes' safety settings (safety_settings.h).
  Plan<Result<void>> recordSettings(Now now, const elections::NodeSettings& settings) const;
  Plan<std::monostate> forgetSettings(
      Now now) const;  // of nodes that have left the cluster, and of topics that are gone
  // The first entry of a controller raises cluster.version to its minimum, and makes the partitions obey that level.
  std::vector<metadata::Record> takeOffice(const metadata::Image& image) const;

  // planner_balance.cc: leaders away from hot brokers and back to their preferred replicas, some at a time.
  // The second function moves only these partitions, and only back.
  Plan<std::monostate> balance(Now now, const Loads& loads, bool returnsLeaders = true) const;
  Plan<std::monostate> returnLeaders(Now now, const Loads& loads, const std::set<TopicIdPartition>& due) const;

  // planner_partitions.cc
  Plan<AlterPartitionsResponse> alterPartitions(Now now, const AlterPartitionsRequest& request) const;
  Plan<AlterPartitionsResponse> withdrawReplicas(Now now, const WithdrawReplicasRequest& request) const;
  Plan<ElectLeadersResponse> electLeaders(Now now, const ElectLeadersRequest& request) const;
  Plan<AlterReassignmentsResponse> alterReassignments(Now now, const AlterReassignmentsRequest& request) const;

  // planner_security.cc
  Plan<Result<AlterSecurityResponse>> alterSecurity(Now now, const AlterSecurityRequest& request) const;

  // planner_tier.cc
  Plan<AlterPartitionsResponse> alterTier(Now now, const AlterTierRequest& request) const;
  Plan<CreateTopicsResponse> restoreFromStore(Now now, const RestoreFromStoreRequest& request) const;

  // planner_hidden.cc: the deleted records of live topics.
  Plan<AlterPartitionsResponse> alterHidden(Now now, const AlterHiddenRequest& request) const;
  Plan<Result<void>> restoreRecords(Now now, const RestoreRecordsRequest& request) const;
  Plan<Result<void>> eraseRecords(Now now, const EraseRecordsRequest& request) const;
  Plan<std::monostate> expireHidden(Now now) const;

  // kept_topics.cc: deleted topics.
  Plan<Result<void>> restoreKeptTopic(Now now, const RestoreKeptTopicRequest& request) const;
  Plan<Result<void>> eraseKeptTopics(Now now, const EraseKeptTopicsRequest& request) const;
  Plan<Result<void>> keepCommit(Now now, const KeepCommitRequest& request) const;
  Plan<std::monostate> expireKeptTopics(Now now) const;

  // planner_link.cc
  Plan<Result<void>> alterLink(Now now, const AlterLinkRequest& request) const;

  // The first records of a new cluster whose image holds its members.
  std::vector<metadata::Record> bootstrap(const Uuid& clusterId, const metadata::Image& image) const;

  // The settings in force: those of the start and the committed dynamic ones.
  config::BrokerConfig effective(const metadata::Image& image) const;

 private:
  Plan<Result<elections::BrokerState>> relieve(Now now, metadata::Broker stalled) const;
  std::vector<metadata::Record> withConsequences(Now now, std::vector<metadata::Record> configs) const;
  // Appends the former retention of each topic whose retention these records lower.
  void addFormerRetentions(Now now, std::vector<metadata::Record>& records) const;

  PlannerOptions options_;
};

// Each recovery of the quorum raises the leader epochs by this many for each generation (quorum/quorum_recovery.h).
inline constexpr int32_t kSkippedEpochs = 1'000;

Failure noSpace();

// Keeps the name of a promoted topic, so that its link does not copy it again.
std::optional<metadata::Record> linkRecordForDeletion(const metadata::Image& image, const metadata::Topic& topic);

// The record that deletes a topic and keeps it. nullopt: this one is not kept. `defaults` are those of the brokers.
std::optional<metadata::Record> recordKeepingTopic(const Now& now, const config::BrokerSettings& settings,
                                                   std::span<const config::TopicSettings> defaults,
                                                   const metadata::Topic& topic);

// Kafka's rules; the message says which one is broken.
Result<void> checkTopicName(std::string_view name);
Result<void> checkFreeTopicName(const metadata::Image& image, const std::string& name);  // also that no topic has it

// Not the nil id, nor one that begins with a dash and so looks like an option on a command line.
Uuid newId(Prng& random);

}  // namespace mq::planner
