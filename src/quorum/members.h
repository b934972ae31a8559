// Members: the active controller's changes to the voters and observers of the quorum. On shard 0.
//
//   new node -> observer <-(join, leave)-> voter -(new disk)-> observer with a lost vote -(caught up)-> voter
//
// A lost vote is stored in the metadata, so it outlasts the controller. `leave` removes it.
#pragma once
#include <vector>

#include "metadata/record.h"
#include "quorum/peers.h"
#include "quorum/raft_driver.h"

namespace mq::quorum {

// Whether the node is an observer only because it has returned with a new disk, or to a rebuilt quorum.
bool hasLostVote(const metadata::Image& image, NodeId node);
std::vector<metadata::Record> lostVoteRecords(NodeId node, bool isLost);

class Members {
 public:
  // What it needs of the controller.
  class Office {
   public:
    virtual ~Office() noexcept(false) {}
    virtual RaftDriver* activeDriver() = 0;  // null unless this is the active controller; valid until the next wait
    virtual const metadata::Image& decided() const = 0;
    virtual kj::Promise<Result<raft::Position>> propose(std::vector<metadata::Record> records) = 0;
    // Adds an entry that the driver has appended to decided().
    virtual void note(const std::vector<metadata::Record>& records, raft::Position position) = 0;
  };

  Members(Shard& shard, Office& office) : shard_(shard), office_(office) {}

  // Makes the replica an observer. A voter with a new directory has forgotten its promises, and so loses its vote.
  void admit(const raft::Replica& replica, const Peers& peers);
  // Removes an observer that is not a broker and was last heard before `since`. It can join again.
  void dismissSilent(Instant since);
  // Returns the entry of the change, which may not be committed yet. Refuses unless a live majority remains.
  Co<Result<raft::Position>> changeVoter(ChangeVoterRequest request);
  Co<void> returnVote(raft::Replica replica);
  void forgetReturnedVotes();

 private:
  Co<Result<void>> awaitLiveMajority(raft::Member wanted);
  Result<raft::Position> setMember(raft::Member wanted);
  Result<raft::Position> noted(const RaftDriver& driver, Result<raft::Position> change);

  Shard& shard_;
  Office& office_;
};

}  // namespace mq::quorum
