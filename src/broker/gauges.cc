#include "broker/gauges.h"

#include "storage/log_directory.h"

namespace mq::broker {

ShardGauges::ShardGauges(Shard& shard, metrics::Registry& registry, const storage::LogDirectory& directory,
                         ShardConditions& conditions, ProcessProbe process)
    : shard_(shard),
      metrics_(registry.shard),
      registry_(registry),
      conditions_(conditions),
      probe_(std::move(process)) {
  const std::string& home = directory.options().path;
  directoriesShown_[home] = registry.add(directories_[home], {.value = home}, [this] { refresh(); });
  if (shard.index() == 0 && probe_) {
    processShown_ = registry.add(processMetrics_, {}, [this] { refreshProcess(probe_()); });
  }
}

void ShardGauges::refresh() {
  for (auto& [path, set] : directories_) set = {};
  for (const Source& source : sources_) source(metrics_, directories_);
  // A scrape reads the sets in the order of their registration, so this one includes the new sets.
  for (auto& [path, set] : directories_)
    if (!directoriesShown_.contains(path)) directoriesShown_[path] = registry_.add(set, {.value = path});
  const TurnStats& turns = shard_.turns();
  metrics_.turn = turns.lengths;
  metrics_.turnsSlow.value = turns.overOneMs;
  metrics_.mailboxTasks.value = turns.tasksReceived;
  if (shard_.index() == 0) metrics_.logLinesDropped.value = shard_.log().droppedLines();
  conditions_.setGauges(metrics_);
}

void ShardGauges::refreshProcess(const ProcessUsage& usage) {
  processMetrics_.residentMemory.set(gaugeValue(usage.residentBytes));
  processMetrics_.virtualMemory.set(gaugeValue(usage.virtualBytes));
  processMetrics_.openDescriptors.set(gaugeValue(usage.openDescriptors));
  processMetrics_.maxDescriptors.set(gaugeValue(usage.maxDescriptors));
  processMetrics_.threads.set(gaugeValue(usage.threads));
  processMetrics_.cpu.value = static_cast<uint64_t>(usage.cpu.count());
  processMetrics_.startTime.set(Duration(usage.started.value() * 1ms).count());
}

}  // namespace mq::broker
