// mq's own Planner as a function: a numbered image and a request in, the number of the next image out.
#pragma once
#include <array>

#include "metadata/hidden.h"
#include "set.h"

namespace mq::model {

// What an image says of the partition's hidden records. The epochs of records are those of the model, because the
// Planner only tests them for equality.
struct Hiding {
  metadata::HiddenRef record;
  std::vector<metadata::CutHidden> cuts;
  bool isOfThisEpoch = false;  // in place of `record->epoch`
};

// What an image says of the partition and its brokers.
struct Metadata {
  uint16_t hiding = 0;  // for hidingOf(); 0: nothing is hidden
  Node leader = kNobody;
  Set replicas, isr, eligible, unverified, diverged, away;
  Set alive;        // the brokers that may be in an ISR
  Set withSession;  // the brokers that the controller takes for running
  Set unsynced;     // elections/unsynced_brokers.h
  uint8_t minInSync = 0;
  bool isSynced = false;

  Set candidates() const { return isr | eligible; }
};

enum class LastStop : uint8_t { crashed, clean, outdated, none };  // as a data directory shows it
enum class Trouble : uint8_t { none, stalled, slowNode, slowDisk, fullDisk };

struct Report {
  enum class Kind : uint8_t { none, damaged, readable } kind = Kind::none;
  uint8_t lastEpoch = 0, lastEpochStart = 0, start = 0, highWatermark = 0, end = 0;
};

// Parts of AlterHiddenRequest::Partition.
struct Trim {
  struct Epoch {
    uint8_t to : 2 = 0;
    uint8_t epoch : 6 = 0;  // 0: unused
  };
  uint8_t from : 4 = 0;
  uint8_t epochEnd : 4 = 0;
  std::array<Epoch, 3> epochs = {};
};

struct Request {
  enum class Kind : uint8_t {
    registration,  // number: the directory; flag: the replica is away
    heartbeat,
    stop,  // flag: the heartbeat names `set` as the prepared successors
    goodMinute,
    fence,
    proposal,  // set: the ISR; flag: it has an old partition epoch
    withdrawAway,
    withdrawDamaged,
    withdrawForgotten,
    withdrawFull,
    setFsync,
    setMinimum,
    preferredElection = 13,  // the digests include these numbers
    uncleanElection,
    drain,
    reassignment,   // an empty set cancels
    hide,           // number: the new visible start; flag: it has an old partition epoch
    restoreHidden,  // number: the new visible start
    eraseHidden,
  };
  Kind kind;
  Node node = 0;
  Set set = {};
  Set restarted = {};  // the members of a proposal that it names with an old broker epoch
  uint8_t number = 0;
  bool flag = false;
  LastStop lastStop = LastStop::crashed;
  Set prepared = {};  // the successors to which the leader may hand over
  Trim trim = {};
};

struct Controller {
  // Images that differ only in epochs and offsets share a number.
  uint32_t image = 0;
  std::array<Report, kBrokersMax> reports = {};  // in the present leader epoch
  std::array<Trouble, kBrokersMax> troubles = {};
};

struct Decision {
  uint32_t image = 0;
  bool isGranted = false, hasNewLeaderEpoch = false, hasNewPartitionEpoch = false;
};

uint32_t firstImage();
const Metadata& metadataOf(uint32_t image);
const Hiding& hidingOf(uint16_t number);
const Decision& decide(const Controller& controller, const Request& request);
// A hash of every request so far, and of the records that the Planner has written for it.
size_t digestOfDecisions();

}  // namespace mq::model
