// EventStore: the events that this broker has recorded. They survive a restart. Used on shard 0 only.
//
// Each kind has its own bound, so a flood of one kind does not push out the others. The file is written off the loop,
// at once after an administrative event, shortly after others, and never otherwise. A failure to read or write it is
// logged and has no other effect.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "monitor/history/event_file.h"
#include "planner/events.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::monitor {

class EventStore final : public planner::EventLog {
 public:
  static constexpr size_t kKindEventsMax = 2000;
  static constexpr size_t kKindBytesMax = 1_MiB;

  // `mayWrite` is false once the data directory has failed.
  EventStore(Shard& shard, NodeId node, const std::string& directory, std::function<bool()> mayWrite);
  KJ_DISALLOW_COPY(EventStore);

  Co<void> load();   // once, before the first event
  Co<void> close();  // saves what is left; later events stay in memory

  // See Event. `details` is an object. The caller bounds the size of an event, and should fold repetitions into one.
  void record(std::string kind, std::string subject, std::string summary, Json details = Json::object());
  // An administrative event that is not part of the metadata log. Returns it as it is kept.
  Event record(const planner::Event& change);
  PackedEventRef insert(Event event);  // as it is, such as the copy from another broker
  // Newest first. findEvents() in event_search.h asks all brokers.
  std::vector<Event> find(const EventQuery& query) const;
  // The same as two lists of up to query.limit each: the changes of the metadata, and the other events.
  std::pair<std::vector<Event>, std::vector<Event>> findApart(const EventQuery& query) const;

  void add(const planner::Event& change) override;

 private:
  struct Kind {
    std::deque<PackedEventRef> events;  // oldest first
    size_t bytes = 0;
  };
  using Kinds = std::map<std::string, Kind, std::less<>>;

  static void keep(Kinds& kinds, PackedEventRef event);
  Co<void> saveWhileNeeded();
  Co<void> save();

  Shard& shard_;
  const NodeId node_;
  const std::string path_;
  const std::function<bool()> mayWrite_;
  Kinds kinds_;
  int64_t nextNumber_ = 0;
  EventPlace lastChange_;

  std::vector<PackedEventRef> unsaved_;  // to be appended
  size_t unsavedBytes_ = 0;
  uint64_t fileBytes_ = 0;
  uint64_t neededFileBytes_ = 0;  // what the file took when it last had no expired events
  bool mustReplace_ = false;      // an append would not make the file right
  bool isChanged_ = false;        // memory has events that the file lacks
  bool isUrgent_ = false;         // one of them is administrative
  bool isSaving_ = false, isFailing_ = false, isClosed_ = false;
  kj::Own<kj::PromiseFulfiller<void>> hurry_;
  Tasks tasks_;
};

// Joins two lists that are each newest first.
std::vector<Event> mergeByTime(std::vector<Event> changes, std::vector<Event> others, size_t limit);

}  // namespace mq::monitor
