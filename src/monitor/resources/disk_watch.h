// DiskWatch: the trends and forecasts of each file system that holds logs. Used on shard 0 only.
#pragma once
#include "monitor/resources/disk_forecast.h"

namespace mq::monitor {

class DiskWatch {
 public:
  DiskWatch(admin::Context& context, Sampler& sampler) : context_(context), sampler_(sampler) {}

  struct Row {
    DiskForecast forecast;
    ResourceUse use;
  };
  // Adds to the trends. `bytesByTopic` is of the whole broker. There is at least one row, and the most urgent is first.
  Co<std::vector<Row>> measure(std::map<std::string, uint64_t> bytesByTopic);

 private:
  struct Trends {
    Trend used;
    Trend otherFiles;  // the used space that is not in logs
  };

  admin::Context& context_;
  Sampler& sampler_;
  std::map<DiskIndex, Trends> trends_;  // by the first disk of the file system
};

}  // namespace mq::monitor
