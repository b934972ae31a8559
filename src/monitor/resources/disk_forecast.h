// When this broker's disk is full, if its replicas go on growing as they have lately and retention deletes as it is
// set. The disk is the one row of the resource table whose growth has a known end.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "monitor/history/sampler.h"
#include "monitor/resources/resource_table.h"

namespace mq::monitor {

struct TopicGrowth {
  std::string topic;
  double bytesPerSecond = 0;
  double bytesLeft = 0;  // until retention stops the growth; infinite if it does not
};

// One file system of the broker.
struct DiskScope {
  DiskSpace space;
  std::string path = {};  // of its log directories; empty: the broker has only one
  std::optional<std::set<TopicIdPartition>> replicas = std::nullopt;  // nullopt: all
};

struct DiskForecast {
  uint64_t totalBytes = 0, freeBytes = 0;
  uint64_t floorBytes = 0;  // the broker refuses writes when less is free
  double bytesPerSecond = 0;
  double bytesLeft = 0;                            // as in TopicGrowth
  std::optional<int64_t> fullInMs = std::nullopt;  // nullopt: not within a hundred years
  std::vector<TopicGrowth> topics = {};            // the few that grow fastest, in that order
  double otherBytesPerSecond = 0;                  // of files that are no logs; a part of `bytesPerSecond`
  Duration observed{0};                            // the time that the rates are of
  std::optional<Growth> growth = std::nullopt;     // of the used space, if the forecast rests on it
  bool isSure = false;                             // enough was observed to look as far ahead as `fullInMs`
  std::string path = {};                           // as in DiskScope
};

// The trends are those of the used space, and of its part that is not in logs. All arguments outlive the promise.
Co<DiskForecast> forecastDisk(admin::Context& context, Sampler& sampler, const DiskScope& scope, const Trend& used,
                              const Trend& otherFiles);

ResourceUse diskUse(const DiskForecast& forecast, const std::map<std::string, uint64_t>& bytesByTopic);
Finding diskSpaceFinding(NodeId broker, const DiskForecast& forecast);  // for a disk that is no concern

}  // namespace mq::monitor
