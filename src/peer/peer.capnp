# How two nodes get to know each other, and what they may ask.
#
# A connection begins with one bare message each way, Hello and Welcome; what follows is Cap'n Proto RPC, where the accepting side's
# bootstrap interface is Services, or on the replication channel Replication. So nobody who is not of the cluster ever gets that far.
@0xb94c07d85e21af36;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("mq::peer::schema");
using Raft = import "raft.capnp";
using Controller = import "controller.capnp";
using Coordinator = import "coordinator.capnp";
using CopyRequest = import "replication.capnp".CopyRequest;

struct Hello {
  protocol @0 :UInt16;  # grows only when a node must not talk to an older one any more
  cluster @1 :Data;     # 16 bytes; empty: not of a cluster yet
  node @2 :Int32;
  directory @3 :Data;    # 16 bytes, each of these
  incarnation @4 :Data;  # drawn at each start
  wanted @5 :Int32;      # the node that the caller looks for; in a Welcome -1
  channel @6 :UInt8;     # Channel of identity.h
  version @7 :Text;      # of the release; one that is too old is refused
  shard @8 :Int32;       # replication: the wanted shard of the answering node; -1: only its Welcome is wanted
  callerShard @9 :Int32; # replication: the caller's own
  shards @10 :UInt32;    # how many the sender has
  address @11 :Text;     # HOST:PORT, where the sender is found; empty: not told
}

struct Welcome {
  union {
    accepted @0 :Hello;
    refused @1 :Text;  # why, in a sentence for the caller's log
  }
  refusal @2 :Refusal;

  enum Refusal {
    untold @0;
    other @1;
    idInUse @2;
  }
}

using HandOver = Controller.HandOver;

interface Services {
  ping @0 () -> ();
  raft @1 (message :Raft.RaftMessage) -> ();
  status @2 () -> (status :Controller.NodeStatus);
  join @3 (request :Controller.JoinRequest) -> (status :Controller.NodeStatus);
  ask @4 (request :Controller.Request) -> (answer :Controller.Answer);
  writeMarker @5 (request :Coordinator.MarkerRequest) -> (status :Controller.Status);
  mayEnter @6 (request :Coordinator.EntryRequest) -> (status :Controller.Status);
  copy @7 (request :CopyRequest) -> (status :Controller.Status, batches :Data);
  groupOffsets @8 (request :Coordinator.GroupOffsetsRequest) -> (status :Controller.Status, offsets :List(Int64), leaderEpochs :List(Int32));
  # A route of the JSON API. `arguments` and `result` are JSON text.
  callApi @9 (route :Text, principal :Data, host :Text, arguments :Data, principalAlias :Data, isOnlooker :Bool)
      -> (status :Controller.Status, result :Data);
  # As ask, with a controller::Ticket. The last two parameters are the controller::Author.
  askOnce @10 (request :Controller.Request, ticket :UInt64, term :Int64, principal :Data, address :Data)
      -> (answer :Controller.Answer);
  appendLetters @11 (request :Coordinator.LettersRequest) -> (status :Controller.Status);
  shareStates @12 (calls :List(Coordinator.ShareStateCall)) -> (status :Controller.Status, results :List(Coordinator.ShareStateResult));
  # About how many bytes each local log has from that offset on; -1 if the node does not serve it.
  logSizes @13 (partitions :List(Controller.TopicIdPartition), from :List(Int64))
      -> (status :Controller.Status, sizes :List(Int64));
  # The status is an error unless all are ready. Then `ready` has those that are.
  prepareHandOvers @14 (handOvers :List(HandOver)) -> (status :Controller.Status, ready :List(HandOver));
  writeMarkers @15 (requests :List(Coordinator.MarkerRequest)) -> (status :Controller.Status, errors :List(Int16));
  mayAllEnter @16 (requests :List(Coordinator.EntryRequest)) -> (status :Controller.Status);
  # Recovers the logs that the broker keeps of a deleted topic.
  inspectKept @17 (topic :Data, spares :Bool) -> (status :Controller.Status, report :Controller.KeptReport);
  # The space of the broker, and the size of each replica.
  measure @18 () -> (status :Controller.Status, report :Controller.SpaceReport);
}
