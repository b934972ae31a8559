// What elections need below cluster.version 5, where a leader may be of a release up to 0.7.0. Pure.
//
// Such a leader commits as soon as its ISR is large enough, also while another replica is eligible. So the controller
// must end that eligibility itself, although the rest of the ISR may have died unnoticed.
#pragma once
#include "controller/elections.h"

namespace mq::controller::older_leaders {

bool mayExist(const PartitionRules& rules);

// Ends the eligibility of all replicas once the leader may commit without them.
void dropEligible(metadata::Partition& partition, const PartitionRules& rules);

// The only remaining candidate may be dead too, and may return with an older copy. So one replica that has just left
// the ISR stays eligible for a comparison, until the leader's next proposal or heartbeat.
void keepSecondCandidate(metadata::Partition& partition, const std::vector<NodeId>& isrBefore,
                         const PartitionRules& rules);

// An unverified replica stays in the ISR until the leader's heartbeat shows that it is alive, because outside it would
// be dropped. This takes it out, also if the level has been raised meanwhile.
void settleUnverified(metadata::Partition& partition, const PartitionRules& rules);

// dropEligible() for all partitions, after a change of min.insync.replicas or of the level. `elections` has the change.
std::vector<metadata::Record> dropAllEligible(const Elections& elections);

// An older release ignores a level that it does not know. So the level falls when such a broker appears. If it must,
// this adds that record, and returns the image after it.
metadata::ImageRef lowerLevel(const metadata::Image& image, std::vector<metadata::Record>& records);

}  // namespace mq::controller::older_leaders
