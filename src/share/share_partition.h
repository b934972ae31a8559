// SharePartition: one group in one partition, on the partition's shard. It joins RecordStates to the log, the
// coordinator, the clock and the waiting fetches.
#pragma once
#include "runtime/slots.h"
#include "share/group.h"
#include "share/log_walk.h"
#include "share/member.h"
#include "share/state_calls.h"

namespace mq::share {

// What the share partitions of a shard have in common.
struct Commons {
  explicit Commons(Environment& environment) : calls(environment), tasks(environment.shard.log(), "share-failed") {}

  std::function<void(SharePartition&)> remove;  // called when a partition has no session and no work left
  bool isStopped = false;
  Slots letterWriters{16};
  StateCalls calls;
  Tasks tasks;
};

class SharePartition : public std::enable_shared_from_this<SharePartition> {
 public:
  SharePartition(Environment& environment, Commons& commons, std::shared_ptr<Group> group, TopicIdPartition id)
      : environment_(environment), commons_(commons), group_(std::move(group)), id_(id) {}

  const TopicIdPartition& id() const { return id_; }
  Group& group() const { return *group_; }
  const std::optional<RecordStates>& states() const { return states_; }  // none: not loaded
  std::optional<PartitionView> view(size_t runsMax) const;               // none: this node is not the leader

  void subscribe(Member& member);
  void forget(Subscription& subscription);      // keeps the member's locks
  void endSession(Subscription& subscription);  // releases them; the caller destroys the subscription

  // Acquires what `looked.rest` allows, and adds the records or an error to `looked`.
  void look(Subscription& subscription, Looked& looked);
  bool hasNewsFor(const Subscription& subscription) const;
  void markMembersDue();  // before the review, so that a fetch finds what a producer was told is there
  void wakeLongestWaiter();
  // Resolves when the outcome is stored. The caller must not drop the promise.
  Co<Result<void>> acknowledge(SessionId holder, std::vector<Acknowledgement> list);
  void retract(SessionId holder, std::span<const Acquired> unsent);
  // Catches up with the log, the leadership, the settings and the time, in a later event.
  void reviewSoon();

  // For StateCalls. endCall() returns false if the call must be repeated.
  std::optional<coordinator::ShareStateCall> beginCall();
  bool endCall(Result<coordinator::ShareStateResult> result);

 private:
  // share_partition.cc: fetches and acknowledgements.
  Result<replica::Partition*> findReplica() const;
  Result<replica::Partition*> catchUp();
  void review();
  void changed();  // follows every change of states_
  void countEvents();
  void setTimer();
  void tellPending();
  Rules rules() const;
  replica::Isolation isolation() const;
  Offset readableEnd(const replica::Partition& replica) const;
  std::optional<Offset> offer(const replica::Partition& replica, Suspects suspects = Suspects::inHalves) const;
  Error acquire(replica::Partition& replica, Offset from, Subscription& subscription, Looked& looked);
  uint32_t readSize(const Look& look) const;
  Co<Result<void>> applyAndStore(SessionId holder, std::vector<Acknowledgement> list);

  // share_partition_store.cc: loads, stores and dead letters.
  bool needsCall() const;
  void requestCall(uint64_t needed = 0);
  void confirm(uint64_t call);
  void noteProblem(const Failure& why);
  void drop(Error why);
  void keepLeading(const replica::Partition& replica);
  bool isOwnState(const coordinator::ShareState& stored) const;
  Co<void> adopt(coordinator::ShareState stored);
  Co<Result<RecordStates>> fitToLog(coordinator::ShareState stored);
  kj::Promise<void> whenAnswered();
  Co<Result<void>> whenStored();
  Co<void> archive();
  Co<Result<void>> archiveSome(std::vector<Run> runs);

  Environment& environment_;
  Commons& commons_;
  const std::shared_ptr<Group> group_;
  const TopicIdPartition id_;
  Error dropReason_ = Error::none;
  std::vector<Subscription*> subscriptions_;

  std::optional<RecordStates> states_;
  int64_t generation_ = 0;
  std::string lineage_;                       // of the log, as of leaderEpoch_
  LeaderEpoch leaderEpoch_ = kNoLeaderEpoch;  // in which this node leads
  LeaderEpoch loadedEpoch_ = kNoLeaderEpoch;  // of the last load; if it is older, states_ cannot be stored
  uint64_t drops_ = 0;                        // work that began before the last drop() has no effect

  struct Call {
    uint64_t number = 0, drops = 0;
    std::optional<RecordStates::Version> stores = std::nullopt;
    Instant began = {};
    LeaderEpoch epoch = kNoLeaderEpoch;
  };
  Call call_;  // the latest
  uint64_t neededCall_ = 0, confirmedCall_ = 0;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> awaitingAnswer_;
  std::string stateProblem_;
  std::unique_ptr<std::string> deadLetterProblem_;

  BatchId verified_;
  uint64_t bytesPerRecord_ = 0;  // in the last fetch; 0: unknown
  int acknowledging_ = 0;
  bool isCalling_ = false, isAdopting_ = false, isArchiving_ = false, isReviewDue_ = false;
  bool isRemoved_ = false;
  Instant timerAt_ = Instant::max();
  kj::Promise<void> timer_ = nullptr;
};

}  // namespace mq::share
