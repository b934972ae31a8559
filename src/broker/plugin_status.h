// Shows the statistics of the node's plugins as metrics and conditions.
#pragma once
#include <map>
#include <memory>

#include "broker/conditions.h"
#include "metrics/registry.h"
#include "plugin/plugin_set.h"

namespace mq::broker {

class PluginStatus {
 public:
  // `registry` outlives this object, and this object outlives the last use of `conditions`.
  PluginStatus(std::shared_ptr<plugin::PluginSet> plugins, metrics::Registry& registry, ShardConditions& conditions);

 private:
  struct Shown {
    metrics::PluginMetrics values;
    metrics::Registration registration;
  };
  void refresh();

  const std::shared_ptr<plugin::PluginSet> plugins_;
  std::map<std::string, Shown> shown_;
};

}  // namespace mq::broker
