// How far the controller trusts the log of a replica. Only this file knows how the stored record says that.
//
// Older releases read the same record, so these states have no field of their own:
//
//   an older copy                   its node stands twice in `unverified`
//   a sole candidate in doubt       it is unverified, and every replica is diverged
//   back after a crash              the ISR is empty, and it is the only eligible replica
//   an absent directory             unverified: its id. Verified: its id, its last incarnation, and its id again.
//                                   An older copy: its id three times.
#pragma once
#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/types.h"

namespace mq::metadata {

enum class Trust : uint8_t {
  verified,    // the log has all committed records
  unverified,  // the broker has restarted without proof of that: the directory may be a backup
  olderCopy,   // the directory shows an earlier clean stop, or its files have changed since the stop
};

// The candidates of a partition that are not verified. An older copy is one of them.
class UnverifiedReplicas {
 public:
  UnverifiedReplicas() = default;
  explicit UnverifiedReplicas(std::vector<NodeId> stored) : stored_(std::move(stored)) {}

  bool empty() const { return stored_.empty(); }
  bool contains(NodeId node) const { return trustOf(node) != Trust::verified; }
  Trust trustOf(NodeId node) const;
  std::vector<NodeId> nodes() const;
  const std::vector<NodeId>& stored() const { return stored_; }

  // A replica that is trusted less already stays as it is.
  void lowerTrust(NodeId node, Trust trust);
  void erase(NodeId node) { std::erase(stored_, node); }
  void eraseIf(const auto& isMeant) { std::erase_if(stored_, isMeant); }

  friend bool operator==(const UnverifiedReplicas&, const UnverifiedReplicas&) = default;

 private:
  std::vector<NodeId> stored_;
};

// The data directory of a candidate whose broker has registered another one since.
struct AbsentDirectory {
  Uuid id;
  Trust trust = Trust::unverified;
  Uuid lastIncarnation = {};  // of a verified one: a clean stop of this incarnation proves the directory current
  friend bool operator==(const AbsentDirectory&, const AbsentDirectory&) = default;
};
std::vector<AbsentDirectory> decodeAbsentDirectories(const std::vector<Uuid>& stored);
std::vector<Uuid> encodeAbsentDirectories(const std::vector<AbsentDirectory>& directories);

struct Partition;  // image.h

// The in-sync and the eligible replicas, in the order of the replicas.
std::vector<NodeId> candidatesOf(const Partition& partition);
// The next leader may lack acknowledged records, so every replica keeps what it has to give up.
void markDiverged(Partition& partition);

// The only candidate may have lost records, so any other replica may have the better log.
bool isSoleCandidateInDoubt(const Partition& partition);
void doubtSoleCandidate(Partition& partition);
// Call this when a candidate has gone, or has become an older copy.
void doubtOlderCopyIfAlone(Partition& partition);

// The directory of the only candidate has been absent, and is back without a clean stop. It is probably complete.
bool isBackAfterCrash(const Partition& partition, NodeId node);
// A directory is absent that is probably better than those of the candidates.
bool missesBetterDirectory(const Partition& partition);

}  // namespace mq::metadata
