// LinkCopier: the partitions of one link that one shard leads. It asks the source for their leaders, and gives each
// partition to the Fetcher of its leader.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "link/fetcher.h"
#include "runtime/budget.h"

namespace mq::link {

using PartitionCopies = std::vector<std::shared_ptr<PartitionCopy>>;  // those of one topic are adjacent
std::vector<std::string> topicsOf(const PartitionCopies& copies);

class LinkCopier {
 public:
  LinkCopier(Shard& shard, const config::BrokerConfig& config, const metadata::Link& link,
             std::shared_ptr<replica::Throttle> throttle, Budget& fetchers);

  const std::string& sourceCluster() const { return source_.clusterId(); }
  void tick(const metadata::Link& link, PartitionCopies copies);

 private:
  Co<void> findLeaders(PartitionCopies copies);
  void assign(const std::shared_ptr<PartitionCopy>& copy, const PartitionCopy::Listed& topic);

  Shard& shard_;
  Source source_;
  FetchLimits limits_;
  Account fetchersOfNode_;
  Loan ownFetchers_ = fetchersOfNode_.overdraw(0);
  std::map<std::pair<int32_t, bool>, std::unique_ptr<Fetcher>> fetchers_;  // by broker, and by the use of topic ids
  Instant refreshAt_;
  Error lastError_ = Error::none;
  Tasks tasks_;
};

}  // namespace mq::link
