#include "monitor/groups/group_sweep.h"

#include "admin/group_status.h"
#include "monitor/history/event_store.h"
#include "monitor/rules/group_evidence.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

constexpr size_t kStatusesAtOnce = 50;
constexpr int64_t kSweptEventsMs = 3'600'000;  // no older event makes a concern

Co<std::vector<coordinator::GroupStatus>> coordinatedStatuses(admin::Context& context,
                                                              const security::Principal* principal, bool& isComplete) {
  const admin::GroupSummaries all = co_await admin::summarizeGroups(context, std::nullopt);
  isComplete = all.isComplete;
  std::vector<coordinator::GroupStatus> statuses;
  Pace pace(context.shard());
  for (auto group = all.groups.begin(); group != all.groups.end();) {
    std::vector<kj::Promise<Result<coordinator::GroupStatus>>> pending;
    for (; group != all.groups.end() && pending.size() < kStatusesAtOnce; ++group) {
      if (principal == nullptr)
        pending.push_back(admin::uncheckedGroupStatus(context, group->id));
      else if (context.allows(*principal, security::onGroup(admin::Operation::describe, group->id)))
        pending.push_back(admin::groupStatus(context, *principal, group->id));
    }
    for (auto& asked : pending) {
      Result<coordinator::GroupStatus> status = co_await asked;
      if (isRetriable(status.errorCode())) isComplete = false;
      if (status) statuses.push_back(std::move(*status));
    }
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(statuses);
}

std::map<std::string, FoundEvents> eventsBySubject(const EventStore& store, WallMs now) {
  std::vector<Event> events =
      store.find({.kinds = historyQuery("").kinds, .since = now - kSweptEventsMs, .limit = SIZE_MAX});
  std::map<std::string, FoundEvents> bySubject;
  for (Event& event : events) {
    FoundEvents& found = bySubject[event.subject];
    found.events.push_back(std::move(event));
  }
  return bySubject;
}

}  // namespace

Co<GroupSweep> sweepGroups(admin::Context& context, GroupWatch& watch, const EventStore& events,
                           const ClientActivity& activity, const security::Principal* principal) {
  GroupSweep sweep;
  auto statuses = co_await coordinatedStatuses(context, principal, sweep.isComplete);
  Pace pace(context.shard());
  std::vector<GroupLag> lags;
  for (const coordinator::GroupStatus& status : statuses) {
    lags.push_back(committedOf(status));
    if (pace.isDue()) co_await pace.pause();
  }
  LagReading reading = co_await watch.measure(std::move(lags));
  auto found = eventsBySubject(events, reading.time);
  for (size_t i = 0; i < statuses.size(); ++i) {
    const std::string id = statuses[i].id;
    GroupEvidence group{.history = historyOf(statuses[i], std::move(found["group:" + id])),
                        .curve = watch.curveOf(id),
                        .progress = watch.progressOf(id),
                        .activity = activity};
    group.view.status = std::move(statuses[i]);
    LagReading& own = group.view.reading;
    own.time = reading.time;
    own.groups.push_back(std::move(reading.groups[i]));
    for (const auto& entry : group.view.lags()) own.offsets.insert(*reading.offsets.find(entry.first));
    std::ranges::copy_if(findingsOf(group), std::back_inserter(sweep.concerns), &Finding::isConcern);
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(sweep);
}

}  // namespace mq::monitor
