// What coordinators ask of other nodes, in plain values, and who carries it there. Both may be asked again at any time:
// a marker that is there already ends nothing, a partition that is in its transaction stays in it.
#pragma once
#include <string>
#include <vector>

#include <kj/async.h>

#include "base/error.h"
#include "base/types.h"
#include "coordinator/share_state.h"
#include "coordinator/state_machine.h"

namespace mq::coordinator {

// To the leader of the partition: end a producer's transaction there.
struct MarkerRequest {
  TopicIdPartition partition;
  TransactionMarker marker;
  bool strict = false;  // as Log::mayEnd
  // Of the partition. After a change of the leader, the coordinator sends the marker to another
  // node. So a request of an earlier epoch may be left over on an abandoned connection, and end the next transaction.
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;
};

// To the leader of the partition: append a share group's dead letters with acks=all. A repeat appends them again.
struct LettersRequest {
  TopicIdPartition partition;
  std::vector<uint8_t> batch;
};

// To the coordinator of the transaction: may it have records in that partition?
struct EntryRequest {
  std::string transactionalId;
  ProducerEpoch producer;
  TopicPartition partition;
  bool adds = false;  // the partition; else it must have been added
  TopicId topicId = {};
};

// Several of one transaction, in one call. Entries succeed or fail together.
using MarkerRequests = std::vector<MarkerRequest>;
using EntryRequests = std::vector<EntryRequest>;

// To the coordinator of the group: its committed offsets in a topic.
struct GroupOffsetsRequest {
  std::string group;
  TopicId topic;
};
struct ConsumedOffset {
  Offset offset{-1};                         // -1: none is committed
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // of the record before it, if the client has committed that
};
using GroupOffsets = std::vector<ConsumedOffset>;  // by partition

// One per node, on shard 0. Never rejected: what cannot be delivered, or is not answered within the limit, fails with
// an error on which the caller tries again, and may have been done all the same. Requests on one connection arrive in
// the order of the calls, or not at all.
class RemoteCoordinators {
 public:
  virtual ~RemoteCoordinators() noexcept(false) {}
  // Resolves when the marker is committed there. NETWORK_EXCEPTION: not delivered or not answered.
  virtual kj::Promise<Result<void>> writeMarker(NodeId node, MarkerRequest request, Duration limit) = 0;
  // COORDINATOR_NOT_AVAILABLE: not delivered or not answered.
  virtual kj::Promise<Result<void>> mayEnter(NodeId node, EntryRequest request, Duration limit) = 0;
  // The same for several partitions. UNSUPPORTED_VERSION: that node takes only single calls.
  virtual kj::Promise<Result<std::vector<Error>>> writeMarkers(NodeId node, MarkerRequests requests,
                                                               Duration limit) = 0;
  virtual kj::Promise<Result<void>> mayAllEnter(NodeId node, EntryRequests requests, Duration limit) = 0;
  // COORDINATOR_NOT_AVAILABLE: not delivered or not answered.
  virtual kj::Promise<Result<GroupOffsets>> groupOffsets(NodeId node, GroupOffsetsRequest request, Duration limit) = 0;
  // COORDINATOR_NOT_AVAILABLE: not delivered or not answered.
  virtual kj::Promise<Result<ShareStateResults>> shareStates(NodeId node, ShareStateCalls calls, Duration limit) = 0;
};

}  // namespace mq::coordinator
