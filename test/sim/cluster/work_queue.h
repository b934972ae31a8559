// A share group under the faults of the cluster. Its workers accept, release, reject and renew, sleep through their
// locks, and disconnect.
//
//   share-right     every acquired offset comes with the record that was produced there
//   share-final     after a confirmed accept, neither that leader nor a later one delivers the record
//   share-once      under one leader, no two sessions hold a record, and no delivery count repeats
//   share-forward   a start never moves back
//   share-finished  in the end the start is the log end, and each record was accepted or has a dead letter
#pragma once
#include "fleet.h"
#include "share_clients.h"
#include "workload.h"

namespace mq::sim {

class WorkQueue {
 public:
  // While a shard hangs, it can serve in an older leader epoch than its node shows. share-once is not checked then.
  WorkQueue(Workload& workload, Fleet& fleet, bool shardsMayHang)
      : w_(workload), fleet_(fleet), random_(workload.random.fork()), shardsMayHang_(shardsMayHang) {}

  Co<void> create();
  void startActors(std::vector<kj::Promise<void>>& actors);
  Co<void> check();  // when all is healed

 private:
  // The leader epoch and the number of the process: a single node can keep its epoch over a restart.
  using Tenure = std::pair<LeaderEpoch, uint64_t>;
  struct Job {
    std::optional<std::string> value;
    bool isAccepted = false;  // a worker has tried to
    std::optional<std::pair<Instant, NodeId>> confirmed;
    std::set<std::pair<Tenure, int>> deliveries;
    uint64_t holder = 0;
    Tenure heldIn;
    Instant heldUntil;
  };

  // -1 unless the broker is the partition's latest leader and knows it.
  std::vector<LeaderEpoch> epochsOf(NodeId broker) const;
  Co<void> produceUntilStopped();
  Co<void> watchUntilStopped();
  Co<void> workUntilStopped();
  Co<void> runSession();
  std::vector<ShareAck> answer(const ShareReply& reply, uint64_t session);
  Co<ShareReply> exchange(ShareSession& session, uint64_t number, NodeId broker, std::vector<ShareAck> acks,
                          bool fetches);
  void noteValue(const JobId& id, const std::optional<std::string>& value);

  Workload& w_;
  Fleet& fleet_;
  Prng random_;
  const bool shardsMayHang_;
  std::map<JobId, Job> jobs_;
  uint64_t sessions_ = 0;
  std::set<uint64_t> robbed_;  // sessions whose records went to another: they must have ended
};

}  // namespace mq::sim
