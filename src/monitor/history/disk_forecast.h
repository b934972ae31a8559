// When this broker's disk is full, if its replicas go on growing as they have lately and retention deletes as it is
// set.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "monitor/history/sampler.h"

namespace mq::monitor {

struct TopicGrowth {
  std::string topic;
  double bytesPerSecond = 0;
  double bytesLeft = 0;  // until retention stops the growth; infinite if it does not
  bool isCompacted = false;
};

struct DiskForecast {
  uint64_t totalBytes = 0, freeBytes = 0;
  uint64_t floorBytes = 0;  // the broker refuses writes when less is free
  double bytesPerSecond = 0;
  double bytesLeft = 0;                            // as in TopicGrowth
  std::optional<int64_t> fullInMs = std::nullopt;  // nullopt: not within a hundred years
  std::vector<TopicGrowth> topics = {};            // the few that grow fastest, in that order
};

Co<DiskForecast> forecastDisk(admin::Context& context, Sampler& sampler);

}  // namespace mq::monitor
