// Controller: this node's replica of the metadata, and, while it leads the quorum, the one place where it changes. On
// shard 0.
//
//   request -> leader: decide (pure: planner.h, on an image that holds every earlier decision) -> records
//           -> RaftDriver (one frame for all of a turn; committed by a majority) -> apply -> publish to every shard ->
//           answer
//   entry from another leader -> apply -> publish
//
// Every node has one, voter or not: the metadata log is how brokers learn. ask() takes a request wherever it is made,
// here or at the node that leads; its answer leaves when every shard of this node has the image that shows it.
//
// Decisions are taken in the order of the calls, each one on the image that all earlier ones lead to, whether or not
// these are committed yet. When leadership is lost what was decided and not committed is forgotten, and the requests go
// to the next leader (request_router.h).
//
// Any failure of the log is final (`failed` resolves). Exception: no space. Space for the next entries is set aside
// beforehand, so a full disk refuses what would grow the metadata (KAFKA_STORAGE_ERROR that says so) and still takes
// deletions, registrations and producer ids.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/async.h>

#include "config/broker_settings.h"
#include "controller/metadata_feed.h"
#include "controller/peers.h"
#include "controller/requests.h"
#include "elections/broker_reports.h"
#include "metadata/image.h"
#include "planner/events.h"
#include "planner/requests.h"
#include "quorum/requests.h"
#include "runtime/shard.h"

namespace mq::controller {

inline constexpr Duration kAskWithin = 15s;

struct ControllerOptions {
  NodeId node{0};
  std::string directory;   // of the metadata log: <data>/metadata
  Uuid clusterId;          // zero: the existing one, or a random one at the first start
  bool mustExist = false;  // the node has belonged to a cluster: a missing log is not made anew without a cluster
  // What a new topic gets where a request leaves it open, and what configs are checked against: the settings this node
  // was started with. The committed dynamic ones are put on top of them here.
  config::BrokerConfig config;
  int32_t producerIdBlock = 1000;  // ids per block
  Address address;                 // where its peers find this node
};

struct ControllerHealth {
  std::optional<std::string> noQuorum;          // why this node sees none
  bool isOutOfSpace = false;                    // this node's metadata log cannot grow
  std::vector<std::string> settingsDisagree;    // one line for each safety setting
  std::vector<std::string> voterProblems = {};  // one line for each voter that the quorum cannot count on
  std::vector<std::string> blockedMoves = {};   // why a repair or the relief of a disk cannot go on
};

// What this node's replica of the metadata is waiting for. A value stays the same until that wait makes progress.
struct ControllerWaits {
  std::optional<int64_t> diskJob;
  std::optional<int64_t> staleOffset;  // of the shards' image, while a later entry is known to be committed
};

class Controller {
 public:
  // Opens and recovers the log: blocks, so construct it before the loops serve anybody. Throws kj::Exception with one
  // line that names file, position and remedy when the log is damaged or another node's. `feeds`: one per shard, by
  // index. `peers`: null: this node alone is the cluster.
  Controller(Shard& shard, ControllerOptions options, std::vector<MetadataFeed*> feeds, Peers* peers = nullptr);
  ~Controller() noexcept(false);  // writes nothing
  KJ_DISALLOW_COPY(Controller);

  // Finds or begins the cluster, and resolves when all that was committed before is applied here. Waits for a quorum as
  // long as it takes. From then on it answers.
  kj::Promise<void> start();
  // Resolves when every shard has the image, as it is now; from then on they get each new one. Before, nothing was
  // published: a broker must not take up what it led in an earlier life, so it registers first.
  kj::Promise<void> publish();
  // Hands leadership over, answers what was asked before, takes nothing more, marks the log as cleanly closed.
  kj::Promise<void> stop();
  // Resolves with the reason when the log has failed. The node cannot go on then.
  kj::Promise<kj::Exception> failed();

  // Answered by whoever leads. Refused: requestTimedOut when none did within the limit, or when the outcome is open.
  kj::Promise<Result<Answered>> ask(Request request, Duration limit = kAskWithin, planner::Author author = {});

  // Resolves when every shard has an image that names no leader which another node may already have replaced, or after
  // at most two seconds (stale_leaders.h).
  kj::Promise<void> whenLeadersAreCurrent();
  bool hasPeers() const { return hasPeers_; }  // any thread
  ControllerHealth health() const;
  kj::Promise<void> refreshHealth();  // asks the active controller now, instead of within seconds

  // As ask(), but does not wait until this node has applied the result, which a stalled node cannot do.
  kj::Promise<Result<Answered>> askWithoutApplying(Request request, Duration limit);
  ControllerWaits waits() const;
  void probeDisk();  // as RaftDriver::probeDisk()
  // An active controller that is stalled hands its office over to a voter that is not slow.
  void setVitals(elections::Vitals vitals);
  const elections::Vitals& vitals() const;
  void failAsReplaced(std::string_view evidence);  // another process has this node's id; failed() resolves

  // --- for peers
  // notController: this node does not lead, or not in the term of the ticket.
  kj::Promise<Result<Answered>> askHere(Request request, SignedTicket ticket = {});
  quorum::NodeStatus status() const;
  quorum::NodeStatus join(const quorum::JoinRequest& request);
  void greeted(NodeId node, const Address& address);  // it has connected, and listens there itself
  void receive(raft::Message message);
  void peerDied();  // its process has ended: Peers::refusedAt
  void peerReached();

  NodeId leader() const;                    // kNoNode: not known
  const metadata::ImageRef& image() const;  // the committed one; for shard 0 the same as its feed's
  const Uuid& directoryId() const;          // of this node's metadata log
  bool isActive() const;                    // it leads the quorum

  // After start(). nullopt: the log does not reach that entry, or a snapshot has replaced it.
  std::optional<int64_t> termAt(int64_t index) const;

  // The log gets the events of the entries that are applied after publish(). Null detaches it.
  void setEventLog(planner::EventLog* log);
  // Since publish(). An event about several partitions or topics counts once for each.
  uint64_t eventCount(std::string_view kind) const;

 private:
  class Impl;
  const bool hasPeers_;
  kj::Own<Impl> impl_;
};

// The controller as any shard reaches it: handlers hold one of these and need not know where the controller is. Cheap;
// one per shard, on that shard. Requests wait in the order of the calls. When a request is refused as a whole each of
// its items says so.
class ControllerClient {
 public:
  ControllerClient(Shard& shard, Controller& controller) : shard_(shard), controller_(controller) {}

  // The same with the timeoutMs of a client's request, held to what is sensible. 0 or less: the usual limit.
  ControllerClient within(int32_t timeoutMs) const;
  ControllerClient by(planner::Author author) const;  // the same, and the events of its changes name this author

  kj::Promise<Result<Answered>> ask(Request request);

  bool hasPeers() const { return controller_.hasPeers(); }
  kj::Promise<void> whenLeadersAreCurrent();

  kj::Promise<planner::CreateTopicsResponse> createTopics(planner::CreateTopicsRequest request);
  kj::Promise<planner::DeleteTopicsResponse> deleteTopics(planner::DeleteTopicsRequest request);
  kj::Promise<planner::CreatePartitionsResponse> createPartitions(planner::CreatePartitionsRequest request);
  kj::Promise<planner::AlterConfigsResponse> alterConfigs(planner::AlterConfigsRequest request);
  kj::Promise<Result<void>> updateFeatures(planner::UpdateFeaturesRequest request);
  kj::Promise<Result<planner::ProducerIdBlock>> allocateProducerIds();
  kj::Promise<Result<elections::RegisteredBroker>> registerBroker(elections::BrokerRegistration registration);
  kj::Promise<Result<planner::AlterPartitionsResponse>> alterPartitions(planner::AlterPartitionsRequest request);
  kj::Promise<Result<planner::AlterPartitionsResponse>> withdrawReplicas(planner::WithdrawReplicasRequest request);
  kj::Promise<Result<planner::AlterPartitionsResponse>> alterTier(planner::AlterTierRequest request);
  kj::Promise<Result<planner::AlterPartitionsResponse>> alterHidden(planner::AlterHiddenRequest request);
  kj::Promise<Result<planner::AlterSecurityResponse>> alterSecurity(planner::AlterSecurityRequest request);
  kj::Promise<Result<void>> alterLink(planner::AlterLinkRequest request);
  kj::Promise<planner::ElectLeadersResponse> electLeaders(planner::ElectLeadersRequest request);
  kj::Promise<planner::AlterReassignmentsResponse> alterReassignments(planner::AlterReassignmentsRequest request);

 private:
  Shard& shard_;
  Controller& controller_;
  Duration limit_ = kAskWithin;
  planner::Author author_;
};

}  // namespace mq::controller
