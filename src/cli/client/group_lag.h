// Asks the brokers for the offsets and times from which admin/lag.h computes a group's lag.
#pragma once
#include <vector>

#include "admin/lag.h"
#include "cli/client/group_admin.h"

namespace mq::cli {

using admin::Lags;
using admin::PartitionLag;
using admin::TotalLag;

// Completes the lags of several groups, in which only `committed` is set. The brokers are asked about each partition
// once, and about each offset in it once.
void completeLags(Client& client, const std::vector<Lags*>& groups, bool skipsLostLeaders = false);

struct GroupTotal {
  std::string state;
  size_t members = 0;
  TotalLag lag;
};
// The totals that an mq broker computes, by distinctUtf8() of the group id. Leaves out share groups and each group
// whose lag the broker does not know completely. Empty if the broker does not serve them.
std::map<std::string, GroupTotal> totalsFromBroker(Client& client);

std::string secondsText(std::optional<int64_t> ms);  // "1.234"; "-" for none

}  // namespace mq::cli
