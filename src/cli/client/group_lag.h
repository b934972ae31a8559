// Asks the brokers for the offsets and times from which admin/lag.h computes a group's lag.
#pragma once
#include <set>

#include "admin/lag.h"
#include "cli/client/group_admin.h"

namespace mq::cli {

using admin::Lags;
using admin::PartitionLag;
using admin::TotalLag;

// Of all partitions that are committed or in `also` (nothing is committed yet).
Lags lagsOf(Client& client, const StoredOffsets& stored, const std::set<TopicPartition>& also, int64_t nowMs,
            bool skipsLostLeaders = false);

std::string secondsText(std::optional<int64_t> ms);  // "1.234"; "-" for none

}  // namespace mq::cli
