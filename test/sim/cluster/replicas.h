// What clients can see of the replicas of a cluster: who leads, who is in sync, and whether all hold the same.
//
//   in-sync-again   once all is healed all brokers say that every partition has a leader and all replicas in sync
//   replicas-equal  then every replica serves the same batches, byte by byte, up to the same high watermark
//
// A violation is thrown as kj::Exception that begins with the check's name.
#pragma once
#include <map>
#include <string>

#include "workload.h"

namespace mq::sim {

struct InSyncState {
  std::string problem;            // empty: all are in sync
  size_t replicasMin = SIZE_MAX;  // of any partition
};

Co<InSyncState> lookAtReplicas(Workload& workload);
// When all is healed.
Co<std::vector<int32_t>> replicasOf(Workload& workload, ClusterClient& client, TopicPartition partition);
// Looks until all are in sync; what is still wrong after `limit` is thrown.
Co<void> awaitInSync(Workload& workload, Duration limit);
// Leaders that change, replicas that leave the ISR and come back: counted as marks.
Co<void> watchReplicasUntilStopped(Workload& workload, std::map<std::string, uint64_t>& marks);
// `partitions`: what was read of the leaders. Of all topics but those that are compacted, by each replica in
// its own time.
Co<void> compareReplicas(Workload& workload, std::map<TopicPartition, FinalPartition> partitions);

}  // namespace mq::sim
