# Messages of coordinator/remote.h. Fields are only ever added.
@0xd7a90e4c15b8f362;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("mq::peer::schema");

struct MarkerRequest {
  topicHigh @0 :UInt64;
  topicLow @1 :UInt64;
  partition @2 :Int32;
  producer @3 :Int64;
  producerEpoch @4 :Int16;
  coordinatorEpoch @5 :Int32;
  commits @6 :Bool;
  strict @7 :Bool;
  leaderEpoch @8 :Int32 = -1;
}

struct LettersRequest {
  topicHigh @0 :UInt64;
  topicLow @1 :UInt64;
  partition @2 :Int32;
  batch @3 :Data;
}

struct EntryRequest {
  transactionalId @0 :Text;
  producer @1 :Int64;
  producerEpoch @2 :Int16;
  topic @3 :Text;
  partition @4 :Int32;
  adds @5 :Bool;
  topicHigh @6 :UInt64;
  topicLow @7 :UInt64;
}

struct GroupOffsetsRequest {
  group @0 :Text;
  topicHigh @1 :UInt64;
  topicLow @2 :UInt64;
}

struct ShareState {
  generation @0 :Int64;
  leaderEpoch @1 :Int32;
  sequence @2 :Int64;
  start @3 :Int64;
  batchEpoch @4 :Int32;
  finishedCount @5 :Int64;
  runs @6 :Data;
  lineage @7 :Data;
}

struct ShareStateCall {
  isStore @0 :Bool;
  group @1 :Text;
  topicHigh @2 :UInt64;
  topicLow @3 :UInt64;
  partition @4 :Int32;
  state @5 :ShareState;
}

struct ShareStateResult {
  error @0 :Int16;
  state @1 :ShareState;
}
