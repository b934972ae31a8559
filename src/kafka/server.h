// Server: the Kafka side of one shard. Owns the connections of the shard and what its handlers share: request memory,
// producer ids. The rest of the node is reached through admin::Context.
//
// One per shard, built on it; ends in drain(), which answers what is pending, and destruction, which drops the rest.
// Handlers reach partitions of other shards through partitionsOf(), whose objects are touched only by tasks posted
// there.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "admin/context.h"
#include "kafka/admission.h"
#include "kafka/apis.h"
#include "kafka/buffer_pool.h"
#include "kafka/produce_batches.h"
#include "kafka/request.h"
#include "kafka/serving.h"
#include "metrics/condition.h"
#include "metrics/registry.h"
#include "replica/partitions.h"
#include "runtime/client_memory.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::telemetry {
struct ShardState;
}

namespace mq::wire {
struct ExplainRequest;
}

namespace mq::kafka {

class Connection;
class PlainBatches;

// One for each node.
struct ServerBudgets {
  explicit ServerBudgets(const config::BrokerSettings& settings,
                         std::shared_ptr<ClientMemory> memory = std::make_shared<ClientMemory>());

  RequestMemory requestMemory;
  Budget fetchSessions;
  const std::shared_ptr<ClientMemory> clientMemory;
  Budget clientMetrics;
  Budget logins{2};  // Admission::nextLogin()
};

struct ServerOptions : admin::ContextOptions {
  // Returns the JSON text that answers a question of `mq explain`. Called on the given shard. May be null.
  std::function<kj::Promise<Result<std::string>>(Shard&, const security::Principal&, wire::ExplainRequest)> explain =
      nullptr;
  std::shared_ptr<PlainBatches> plainBatches = nullptr;  // null: the server makes its own
  std::shared_ptr<ServerBudgets> budgets = nullptr;      // null: the server makes its own
};

class Server : public admin::Context {
 public:
  Server(Shard& shard, ServerOptions options, controller::MetadataFeed& feed, controller::ControllerClient controller,
         std::vector<coordinator::CoordinatorShard> shards,  // all of the node, by index
         metrics::Registry& metrics);
  ~Server() noexcept(false);
  KJ_DISALLOW_COPY(Server);

  // Serves a client until it goes. `ticket` is dropped when the connection has ended.
  void serve(kj::Own<Stream> stream, const ListenerOptions& listener, kj::Own<void> ticket);

  void beginStop() { state_.isHandingOver = true; }
  // Answers what is pending, long polls at once, and resolves when no connection is left. Serves nobody from then on.
  kj::Promise<void> drain();
  void setMetadataState(ServerState::Metadata metadata);  // closes all connections unless it is current
  void setCutOff(bool is) { state_.isCutOff = is; }
  bool offers(Service service) const { return whyRefused(service, state_) == nullptr; }
  // A refusal throws, which closes the connection of the request. The client then turns to another broker.
  void require(Service service) const;
  // Admin tools are exempt, because an operator may have no other broker to ask.
  void requireCurrentLeaders(const Session& session, const metadata::Topic& topic) const;
  // The connection that has been idle for longest, of that address if one is given.
  struct Idlest {
    uint64_t connection = 0;
    Duration idleFor{0};
  };
  Idlest idlest(const std::string& host);
  bool closeIfStillIdle(Idlest idlest);
  size_t connectionCount() const { return connections_.size(); }
  std::vector<const Session*> sessions() const;  // of the clients that have logged in; valid until the next wait

  // What handlers work with.
  const ServerOptions& options() const { return options_; }
  // After a pause longer than its session, a broker of a cluster has lost its partitions and does not know it. Its
  // clients wait until it has heard of that and is unfenced, for three seconds at most.
  bool isResuming();

  const ClientMemory& clientMemory() const { return *budgets_->clientMemory; }
  BufferPool& pool() { return pool_; }
  Admission& admission() { return admission_; }
  Produces& produces() { return produces_; }
  Account& fetchSessionSlots() { return fetchSessionSlots_; }
  Account& fetchListMemory() { return fetchListMemory_; }
  // Those of the whole node on shard 0, and none on the others.
  uint64_t fetchSessionCount() { return shard().index() == 0 ? budgets_->fetchSessions.used() : 0; }
  // The requests for a producer id, by client id and host, since the resource table last took them.
  auto& newProducers() { return newProducers_; }
  metrics::ShardMetrics& metrics() { return metrics_; }
  metrics::ApiMetrics& metrics(const Api& api) { return apiMetrics_[indexOf(api)]; }
  metrics::WaitMetrics& metrics(Wait reason) { return waitMetrics_[std::to_underlying(reason)]; }
  telemetry::ShardState& clientMetrics() { return *clientMetrics_; }
  void countFetched(const security::Principal& principal, const TopicIdPartition& id, uint64_t bytes);
  auto& loggedMissingTopics() { return loggedMissingTopics_; }  // with the time of the line
  // Work that outlives the connection that asked for it.
  Tasks& tasks() { return tasks_; }

  // An idempotent producer's id, out of the block this shard holds.
  Co<Result<ProducerId>> nextProducerId();

  // A broker's address for clients of one listener: as advertised, or the one that the client reached.
  struct Endpoint {
    NodeId node;
    std::string host;
    int32_t port;
    std::optional<std::string> rack;
  };
  std::optional<Endpoint> endpoint(const metadata::Broker& broker, const Session& session) const;
  std::optional<std::string> nameOfTopic(const TopicId& id) const;  // also if it was deleted lately
  // Rises when the ACLs change, and when a topic returns, perhaps under a name that other ACLs govern.
  uint64_t accessVersion() { return authorizer().version() + restoredTopics_; }
  bool isListed(const metadata::Broker& broker) const;
  std::vector<Endpoint> endpoints(const Session& session) const;      // of all listed brokers, by id
  NodeId brokerForAdmins(const std::vector<Endpoint>& listed) const;  // what clients take for the controller

 private:
  Co<void> sweep();
  void imageChanged(const metadata::Delta& delta);

  ServerOptions options_;
  const std::shared_ptr<ServerBudgets> budgets_;
  std::unique_ptr<telemetry::ShardState> clientMetrics_;
  metrics::Registry& registry_;
  metrics::ShardMetrics& metrics_;
  std::vector<metrics::ApiMetrics> apiMetrics_;  // by place in apis()
  std::array<metrics::WaitMetrics, kWaits.size()> waitMetrics_;
  std::vector<metrics::Registration> apiRegistrations_, waitRegistrations_;
  // Of each partition that this shard has sent records of; the partition itself may live on another.
  struct Fetched {
    metrics::PartitionMetrics counters;
    metrics::Registration shown;
  };
  std::map<TopicIdPartition, Fetched> fetched_;
  std::deque<std::pair<TopicId, std::string>> deletedTopics_;  // the latest first
  uint64_t restoredTopics_ = 0;
  std::map<std::string, Instant> loggedMissingTopics_;
  std::optional<Instant> awakeAt_, resumedAt_;
  BufferPool pool_;
  Admission admission_{shard(), pool_, budgets_->logins};
  Produces produces_{*this};
  Account fetchSessionSlots_{budgets_->fetchSessions, nullptr},
      fetchListMemory_{budgets_->clientMemory->fetchLists(), nullptr};
  std::map<std::pair<std::string, std::string>, uint64_t> newProducers_;
  int64_t nextProducerId_ = 0;
  int64_t producerIdEnd_ = 0;
  kj::Maybe<kj::ForkedPromise<void>> producerIdBlock_;  // being fetched

  std::map<uint64_t, Connection*> connections_;  // by order of arrival
  uint64_t nextConnection_ = 0;
  ServerState state_;
  kj::Own<kj::PromiseFulfiller<void>> drained_;
  kj::Own<void> subscription_;
  Tasks tasks_;  // last: what it runs uses the rest
};

}  // namespace mq::kafka
