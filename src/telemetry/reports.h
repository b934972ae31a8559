// The latest metrics of the client instances that push to one shard.
#pragma once
#include <list>
#include <memory>
#include <vector>

#include "base/types.h"
#include "base/uuid.h"
#include "metrics/registry.h"
#include "runtime/budget.h"
#include "telemetry/otlp.h"
#include "telemetry/subscriptions.h"

namespace mq::telemetry {

inline constexpr size_t kReportBytesPerNodeMax = size_t{32} << 20;
inline constexpr size_t kScrapedSeriesMax = 10'000;

struct Report {
  std::string principal;
  Uuid instance;
  std::string clientId, host, software;
  WallMs pushed;
  int32_t intervalMs = config::kDefaultPushIntervalMs;
  bool isFinal = false;  // the client has closed
  Readings readings;

  bool isCurrent(WallMs now) const;  // the client still pushes
};
using ReportRef = std::shared_ptr<const Report>;  // any thread may read it

class Reports {
 public:
  explicit Reports(Budget& memory) : memory_(memory, nullptr) {}

  // Replaces the instance's report, and adds its deltas to the earlier totals. This shard's oldest make room.
  void add(Report report);
  std::vector<ReportRef> list(WallMs now);  // forgets the expired ones

 private:
  // With the principal in the key, no client can overwrite the report of another user.
  using Key = std::pair<std::string, Uuid>;
  using Position = std::list<ReportRef>::iterator;
  void remove(Position position);

  Account memory_;
  Loan bytes_ = memory_.overdraw(0);
  std::list<ReportRef> oldestFirst_;
  std::map<Key, Position> positions_;
};

// What one shard keeps.
struct ShardState {
  explicit ShardState(Budget& memory) : reports(memory) {}

  Subscriptions subscriptions;
  Reports reports;
};

// Adds the series of each instance's newest report to a scrape, if that report is current.
void addClientSeries(std::vector<ReportRef> reports, WallMs now, metrics::Snapshot& into);

}  // namespace mq::telemetry
