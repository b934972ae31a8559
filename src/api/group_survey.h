// What the operations of admin/ on share and streams groups, and links, must ask other brokers.
// The caller has checked the access.
#pragma once
#include "api/route.h"
#include "link/readers.h"

namespace mq::api {

// In the order of the partitions; -1: unknown.
Co<std::vector<int64_t>> highWatermarksOf(Service& service, std::vector<TopicPartition> partitions);

// Succeeds only if every coordinator confirms that it has no group of the type.
Co<Result<void>> checkNoGroups(Service& service, security::Principal principal, std::string type);
inline constexpr std::string_view kCountGroupsRoute = "groups.count-of-type";
Reply countGroupsHere(Call& call);

// link::readersOfBroker() of every coordinator. Fails unless all respond.
Co<Result<link::GroupReaders>> findReaders(Service& service, std::vector<std::string> topics);
inline constexpr std::string_view kGroupReadersRoute = "links.own-readers";
Reply findReadersHere(Call& call);

}  // namespace mq::api
