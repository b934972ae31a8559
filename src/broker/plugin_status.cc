#include "broker/plugin_status.h"

namespace mq::broker {

PluginStatus::PluginStatus(std::shared_ptr<plugin::PluginSet> plugins, metrics::Registry& registry,
                           ShardConditions& conditions)
    : plugins_(std::move(plugins)) {
  for (const plugin::PluginInfo& info : plugins_->describe()) {
    Shown& shown = shown_[info.name];
    shown.registration = registry.add(shown.values, {.value = info.name}, [this] { refresh(); });
  }
  conditions.add([this](ConditionReport& report) {
    for (const plugin::PluginInfo& info : plugins_->describe()) {
      if (info.stats.hung > 0) report.add(ConditionId::pluginHung, "{}: hung calls: {}", info.name, info.stats.hung);
      if (info.stats.failing) report.add(ConditionId::pluginFailing, "{}: {}", info.name, info.stats.lastError);
    }
  });
}

void PluginStatus::refresh() {
  for (const plugin::PluginInfo& info : plugins_->describe()) {
    metrics::PluginMetrics& values = shown_[info.name].values;
    values.calls.value = info.stats.calls;
    values.failures.value = info.stats.failures;
    values.hung.set(static_cast<int64_t>(info.stats.hung));
    values.failing.set(info.stats.failing);
  }
}

}  // namespace mq::broker
