// What people do to a running cluster of several brokers, at any moment and whatever is broken: none of it may cost a
// record.
#pragma once
#include "wire/create_topics_request.h"
#include "workload.h"

namespace mq::sim {

// Topics of which the History knows nothing.
inline constexpr std::string_view kLooseTopic =
    "loose";  // allows unclean leaders: its replicas must agree all the same
// Has durability=page-cache, whatever the other topics have. Power cuts lose its records, but it must get leaders again
// and its replicas must agree.
inline constexpr std::string_view kCachedTopic = "loose-cached";
inline constexpr std::string_view kWideTopics = "wide-";  // many partitions without records

// Begins, replaces and cancels reassignments, throttles them, asks for preferred leaders, drains brokers.
Co<void> operateUntilStopped(Workload& workload, std::map<std::string, uint64_t>& marks);
// Gives votes on the metadata and takes them away, until perhaps none of the listed controllers has one.
Co<void> changeVotersUntilStopped(Workload& workload, bool mayRemove, std::map<std::string, uint64_t>& marks);
// Before the first fault.
Co<void> createTopics(Workload& workload, wire::CreateTopicsRequest request);
// Settings of a compacted topic whose tombstones and transaction markers expire within seconds.
std::vector<wire::CreateTopicsRequest::CreatableTopicConfig> expiringConfigs(Prng& random);
Co<void> createLooseTopic(Workload& workload);
Co<void> createCachedTopic(Workload& workload);
Co<void> produceLooselyUntilStopped(Workload& workload, std::string_view topic);
Co<void> createWideTopics(Workload& workload, int32_t partitions);

}  // namespace mq::sim
