// One state of the partition. Spin compares states by their bytes, so a field returns to its first value when it no
// longer matters.
#pragma once
#include "controller.h"
#include "log.h"
#include "options.h"

namespace mq::model {

struct Disk {
  Log log;
  uint8_t directory = 0;  // its id
  LastStop lastStop = LastStop::crashed;
  enum class Fault : uint8_t { none, away, forgotten, damaged } fault = Fault::none;

  bool isOnline() const { return fault == Fault::none; }
  bool isAway() const { return fault == Fault::away || fault == Fault::forgotten; }
};

// The part of the metadata that a broker has applied, and acts on.
struct View {
  Node leader = kNobody;
  uint8_t epoch = 0;
  Set replicas, isr, eligible, diverged, alive;
  uint8_t minInSync = 0;
  bool isSynced = false;
  uint8_t hidingEpoch = 0;
  uint16_t hiding = 0;
};

// What a leader knows in its leader epoch.
struct Leadership {
  uint8_t epochStart = 0;
  std::array<int8_t, kBrokersMax> durable = {-1, -1, -1, -1};  // the log end that each follower has reported
  Set connected;
  Set atLogStart;    // the followers that have reported the leader's log start
  Set listedAtStop;  // the successors that its stop has prepared
};

// These last for as long as the broker leads.
struct Waits {
  uint8_t deletion = 0;  // the log start that a DeleteRecords waits for
  uint8_t trim = 0;      // the same for one that hides
  Set echoes;            // the followers that have heard since what the leader hides
  Set successors;
  uint8_t handOverEnd = 0;  // what they must copy first
};

struct Proposal {
  Set isr;
  Set restarted;  // the members that have registered anew
  bool isInFlight = false;
};

struct Broker {
  View view;
  Set unknownRestarts;  // the brokers whose last registration its view lacks
  bool lacksPartitionEpoch = false;
  Leadership leadership;
  Waits waits;
  Proposal proposal;  // it may arrive after the broker has died
  bool isStopping = false;
  uint8_t leadersHiddenEnd = 0;
};

struct Clients {
  Records promised = {};  // acknowledged, or committed and so readable
  Records seen = {};      // by consumers, at any replica
  Set promisedNames, deletedNames;
  Set trimmedNames;      // the controller has agreed to hide them, and no restore has brought them back
  Set hiddenNames;       // their trim is acknowledged, and no restore has followed
  uint8_t logStart = 0;  // of the last acknowledged deletion
  uint8_t latestOffset = 0;
};

// What decides whether a loss is excused.
struct Losses {
  Set brokers;                      // they have lost data, and have not caught up
  uint8_t tolerated = kBrokersMax;  // one below the lowest min.insync.replicas so far
  bool isUndetectable = false;      // one of them by a power loss or a restore
  bool wasPageCache = false;
  bool isAccepted = false;  // by an unclean election, or by forgetting the last copy
  Set isrAtOutage;          // until a broker leads again
  Set setAside;             // the names of the records in any quarantine
};

struct State {
  Controller controller;
  uint8_t leaderEpoch = 1;
  uint8_t hidingEpoch = 0;  // Hidden::epoch
  std::array<Broker, kBrokersMax> brokers;
  std::array<Disk, kBrokersMax> disks;
  Set running;
  Set delayed;  // their metadata stands still

  // One disk may be outside its broker.
  enum class Spare : uint8_t { none, backup, volume, used } spare = Spare::none;
  Node spareOwner = kNobody;
  Disk spareDisk;

  Bounds left;
  Clients clients;
  Losses losses;
  bool isOver = false;  // a loss was excused, so nothing is promised any more
  uint8_t padding = 0;

  const Metadata& metadata() const { return metadataOf(controller.image); }
  bool isInformed(Node node) const { return (running - delayed).has(node); }
  bool serves(Node node) const { return disks[node].isOnline() && brokers[node].view.replicas.has(node); }
  bool leads(Node node) const { return node != kNobody && brokers[node].view.leader == node && serves(node); }
};

}  // namespace mq::model
