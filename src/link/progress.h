// Progress: how far the copy of one or more partitions is behind. A sum is unknown if one of its parts is.
#pragma once
#include <algorithm>

#include "link/status.h"

namespace mq::link {

struct Progress {
  std::optional<int64_t> lagRecords = {}, lagMs = {}, sinceContactMs = {};
  int64_t bytesPerSecond = 0;
  int64_t gainPerSecond = 0;  // the records by which the lag shrinks
  int32_t partitions = 0;

  static Progress of(const PartitionStatus& status) {
    const auto inMs = [](Duration span) -> int64_t { return span / std::chrono::milliseconds(1); };
    return {.lagRecords = status.lagRecords,
            .lagMs = status.lagTime.transform(inMs),
            .sinceContactMs = status.sinceContact.transform(inMs),
            .bytesPerSecond = status.bytesPerSecond,
            .gainPerSecond = status.recordsPerSecond - status.sourceRecordsPerSecond,
            .partitions = 1};
  }

  void add(const Progress& part) {
    if (partitions == 0) lagRecords = lagMs = sinceContactMs = 0;
    const auto longer = [](auto a, auto b) { return a && b ? std::max(a, b) : std::nullopt; };
    lagRecords = lagRecords && part.lagRecords ? std::optional(*lagRecords + *part.lagRecords) : std::nullopt;
    lagMs = longer(lagMs, part.lagMs);
    sinceContactMs = longer(sinceContactMs, part.sinceContactMs);
    bytesPerSecond += part.bytesPerSecond;
    gainPerSecond += part.gainPerSecond;
    partitions += part.partitions;
  }

  // nullopt: the lag is unknown, or it will not be gone within a year.
  std::optional<int64_t> timeLeftMs() const {
    constexpr double kYearMs = 365 * 86'400e3;
    if (lagRecords == 0) return 0;
    if (!lagRecords || gainPerSecond <= 0) return std::nullopt;
    const double left = 1000 * static_cast<double>(*lagRecords) / static_cast<double>(gainPerSecond);
    return left < kYearMs ? std::optional(static_cast<int64_t>(left) + 1) : std::nullopt;
  }
};

}  // namespace mq::link
