// ShardGauges: what the modules of one shard keep as plain figures, brought into its metrics whenever a scrape looks.
// Lives on its shard; shard 0's also tells of what there is once in a node.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/conditions.h"
#include "metrics/registry.h"
#include "runtime/process.h"
#include "runtime/shard.h"

namespace mq::storage {
class LogDirectory;
}

namespace mq::broker {

using ProcessProbe = std::function<ProcessUsage()>;  // null: there is no process (in simulation)

inline int64_t gaugeValue(uint64_t value) { return static_cast<int64_t>(value); }

using MetricsByDirectory = std::map<std::string, metrics::DirectoryMetrics>;  // by path

class ShardGauges {
 public:
  // All outlive it. `process` is used on shard 0 only.
  ShardGauges(Shard& shard, metrics::Registry& registry, const storage::LogDirectory& directory,
              ShardConditions& conditions, ProcessProbe process);
  KJ_DISALLOW_COPY(ShardGauges);

  // Called at each scrape, when the directories' metrics have been set to zero. What it uses must live as long as the
  // shard's event loop runs.
  using Source = std::function<void(metrics::ShardMetrics&, MetricsByDirectory&)>;
  void add(Source source) { sources_.push_back(std::move(source)); }

 private:
  void refresh();
  void refreshProcess(const ProcessUsage& usage);

  Shard& shard_;
  metrics::ShardMetrics& metrics_;
  metrics::Registry& registry_;
  const ShardConditions& conditions_;
  std::vector<Source> sources_;
  ProcessProbe probe_;
  MetricsByDirectory directories_;
  metrics::ProcessMetrics processMetrics_;
  std::map<std::string, metrics::Registration> directoriesShown_;
  metrics::Registration processShown_;
};

}  // namespace mq::broker
