// ResourceWatch: measures the rows of the resource table, and keeps their trends. Used on shard 0 only.
//
// It measures every 10 s, and when a query asks for it. A large broker waits longer, up to 5 minutes.
#pragma once
#include <functional>
#include <map>

#include "metrics/openmetrics.h"
#include "monitor/resources/disk_watch.h"
#include "monitor/resources/resource_table.h"
#include "runtime/client_memory.h"
#include "runtime/process.h"
#include "storage/waiters.h"

namespace mq::monitor {

// What the Kafka port of a shard holds.
struct PortUse {
  uint64_t connections = 0;  // also those that have not logged in
  HolderTally clients{"client", Subject::Kind::client};
  std::map<std::string, uint64_t> byAddress = {};
  uint64_t requestBytes = 0, fetchSessions = 0;
  uint64_t requestTime = 0;  // in microseconds per second, as the amounts of `busyClients`
  HolderTally busyClients{"client", Subject::Kind::client}, newProducers{"client"};
};

struct ResourceProbes {
  std::function<PortUse(uint32_t shard)> port;                                             // called on that shard
  std::function<ProcessUsage()> process;                                                   // null in a simulation
  uint64_t memoryBytesMax = 0;                                                             // 0: unknown
  std::function<std::pair<uint64_t, uint64_t>(const std::string& path)> inodes = nullptr;  // used and all; blocks
  std::shared_ptr<ClientMemory> clientMemory = std::make_shared<ClientMemory>();
};

class ResourceWatch {
 public:
  ResourceWatch(admin::Context& context, Sampler& sampler, ResourceProbes probes);
  KJ_DISALLOW_COPY(ResourceWatch);
  void stop() { tasks_.cancelAll(); }

  // Resolves when the table is less than a second old, or after a second.
  kj::Promise<void> refresh();
  const std::vector<ResourceUse>& table() const { return table_; }  // empty before the first measurement
  bool isStale() const;                                             // the table is missing, or a measurement hangs

  Co<std::vector<Finding>> findings();  // of a refreshed table
  std::vector<metrics::ResourceSeries> series() const;
  const DiskForecast& diskForecast() const { return disks_.at(0).forecast; }  // the most urgent; needs a table
  // By topic: what is wrong with the last deletion or compaction in one of its led partitions. Found while measuring.
  using LogConcerns = std::map<std::string, std::vector<Finding>>;
  const LogConcerns& concernsOfLogs() const { return logConcerns_; }

 private:
  struct Counts;

  Co<void> run();
  Co<void> measure();
  Co<void> watchPauses();
  ResourceUse pauseRow();
  Co<ResourceUse> inodeRow();
  void forgetTrendsAfterTakeover(bool isLoading);
  Co<void> countReplicas(uint32_t shard, Counts& counts);
  Co<std::vector<ResourceUse>> coordinatorRows(const Counts& counts);
  std::vector<ResourceUse> connectionRows(const PortUse& port, const ProcessUsage& process) const;

  admin::Context& context_;
  Sampler& sampler_;
  const ResourceProbes probes_;
  std::map<Resource, ResourceTrends> trends_;
  std::deque<std::pair<Instant, Duration>> pauses_;  // their ends and lengths, oldest first
  int64_t coordinatorEpochs_ = 0;
  bool wasTakingOver_ = false;
  LogConcerns logConcerns_;
  HolderTally newProducers_{"client"};
  DiskWatch diskWatch_{context_, sampler_};
  std::vector<ResourceUse> table_;
  std::vector<DiskWatch::Row> disks_;  // the table has only the first
  std::string inodePath_;              // of the disk that the trend of inodes is of
  Instant measuredAt_;
  std::optional<Instant> pendingSince_;  // of the first measurement that has not succeeded yet
  storage::Waiters wake_, waiting_;
  Tasks tasks_;
};

}  // namespace mq::monitor
