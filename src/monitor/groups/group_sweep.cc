#include "monitor/groups/group_sweep.h"

#include "admin/group_status.h"
#include "monitor/history/changes.h"
#include "monitor/history/event_store.h"
#include "monitor/rules/group_evidence.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

constexpr int64_t kSweptEventsMs = int64_t{8} * 86'400'000;  // several runs of a daily job
constexpr size_t kSweptResetsMax = 20;                       // of a group

std::map<std::string, FoundEvents> eventsBySubject(const EventStore& store, WallMs now) {
  EventQuery query{.kinds = historyQuery("").kinds, .since = now - kSweptEventsMs, .limit = SIZE_MAX};
  std::erase_if(query.kinds, hasFormerOffsets);
  std::map<std::string, FoundEvents> bySubject;
  for (Event& event : store.find(query)) bySubject[event.subject].events.push_back(std::move(event));
  return bySubject;
}

// Each may be large, so they are unpacked for one group at a time, and only if it has records to read again.
void addResets(const EventStore& store, const std::string& group, const admin::Lags& lags, WallMs now,
               FoundEvents& found) {
  if (std::ranges::none_of(lags, [](const auto& entry) { return entry.second.records > 0; })) return;
  EventQuery query = historyQuery(group);
  std::erase_if(query.kinds, std::not_fn(hasFormerOffsets));
  query.since = now - kSweptEventsMs;
  query.limit = kSweptResetsMax;
  std::ranges::move(store.find(query), std::back_inserter(found.events));
}

}  // namespace

Co<GroupSweep> sweepGroups(admin::Context& context, GroupWatch& watch, const EventStore& events,
                           const ClientActivity& activity, const security::Principal* principal) {
  GroupSweep sweep;
  admin::GroupSizes all = co_await admin::groupSizes(context);
  sweep.isComplete = all.isComplete;
  if (principal == nullptr) takeUnwatched(all.groups, context.shard().wallNow());
  auto found = eventsBySubject(events, context.shard().wallNow());
  const std::vector<GroupBatch> batches = batchesOf(all.groups);
  for (const GroupBatch batch : batches) {
    auto statuses = co_await statusesOf(context, batch, principal, sweep.isComplete);
    Pace pace(context.shard());
    std::vector<GroupLag> lags;
    for (const coordinator::GroupStatus& status : statuses) {
      lags.push_back(committedOf(status));
      if (pace.isDue()) co_await pace.pause();
    }
    LagReading reading = co_await watch.measure(std::move(lags));
    for (size_t i = 0; i < statuses.size(); ++i) {
      const std::string id = statuses[i].id;
      FoundEvents ofGroup = std::move(found["group:" + id]);
      addResets(events, id, reading.groups[i].lags, context.shard().wallNow(), ofGroup);
      GroupEvidence group{.history = historyOf(statuses[i], std::move(ofGroup)),
                          .curve = watch.curveOf(id),
                          .progress = watch.progressOf(id),
                          .activity = activity};
      group.view.status = std::move(statuses[i]);
      LagReading& own = group.view.reading;
      own.time = reading.time;
      own.groups.push_back(std::move(reading.groups[i]));
      MapCursor offsets(reading.offsets);
      for (const auto& entry : group.view.lags())
        own.offsets.try_emplace(own.offsets.end(), entry.first, offsets.at(entry.first));
      std::ranges::copy_if(findingsOf(group), std::back_inserter(sweep.concerns), &Finding::isConcern);
      if (pace.isDue()) co_await pace.pause();
    }
  }
  co_return std::move(sweep);
}

}  // namespace mq::monitor
