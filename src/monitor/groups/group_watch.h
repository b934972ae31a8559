// GroupWatch: samples the lag of the groups that this broker coordinates, and records their events. Lives on shard 0.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "metrics/registry.h"
#include "monitor/groups/group_batches.h"
#include "monitor/groups/group_progress.h"
#include "monitor/groups/group_view.h"
#include "monitor/groups/lag_curve.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "security/principal.h"

namespace mq::monitor {

class EventStore;

class GroupWatch {
 public:
  GroupWatch(admin::Context& context, EventStore& events, LeaderSource leaders);
  KJ_DISALLOW_COPY(GroupWatch);
  void stop();

  // For /metrics. Asks for a new sample, and returns the previous one if that takes too long. Never rejected.
  Co<std::vector<metrics::GroupSeries>> series(metrics::Detail detail);
  // The present lags, for a client that waits. They are not kept, so they may leave topics out.
  Co<LagReading> measure(std::vector<GroupLag> groups);
  // With the access checks of admin::groupStatus().
  Co<Result<GroupView>> view(const security::Principal& principal, std::string group);
  LagCurve curveOf(const std::string& group) const;  // empty before the group's first sample
  GroupProgress progressOf(const std::string& group) const;
  bool hasLag() const;  // in the last sample of any group

 private:
  struct Watched {
    GroupLag lag;
    LagCurve curve;
    GroupProgress progress;
  };
  enum class Scope : uint8_t { active, watched, all };

  void listenToCoordinators();
  Co<void> sampleForever();
  Co<void> sample(Scope scope);
  Co<LagReading> read(GroupBatch batch, Duration timeBudget);
  Co<void> sampleUnwatched(GroupBatch groups);
  kj::Promise<void> requestSample();  // of all groups; resolves when it has ended, or at stop()
  void addEarlierTimes(GroupLag& group) const;

  admin::Context& context_;
  EventStore& events_;
  const LeaderSource leaders_;
  Shard& shard_;
  bool isStopped_ = false;
  std::map<std::string, Watched> groups_;
  std::vector<metrics::GroupSeries> unwatched_;  // by topic; measured only for scrapes
  size_t offsets_ = 0;                           // of all groups
  size_t activeOffsets_ = 0;                     // in the last periodic sample
  Instant watchedSampledAt_, allSampledAt_;
  Duration allSampledIn_{0};
  kj::Own<kj::PromiseFulfiller<void>> wake_;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> scrapes_;  // they wait for a sample that has not begun
  Tasks tasks_;
};

}  // namespace mq::monitor
