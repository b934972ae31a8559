// What an entry of the metadata log has done, in words for people: `mq cluster events`. Pure, so every node that
// applies the entry tells the same of it. Partitions that fare alike share a line, however many they are.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "planner/author.h"
#include "planner/changes.h"

namespace mq::planner {

struct Event {
  int64_t offset = 0;  // of the entry: the first of its events is the cause of the others
  WallMs time;         // when this node applied it
  std::string kind;    // a fixed word: broker-fenced, leader-moved, ...
  std::string text;
  size_t count = 0;  // of the partitions or topics that it is about

  // For `mq explain`.
  NodeId broker = kNoNode;    // the one that it is about: the new leader, or the one that left or joined the ISR
  NodeId previous = kNoNode;  // the leader before
  std::string reason = {};    // a fixed word: fenced, stopped, restarted, lagging, preferred, ...; may be empty
  std::map<std::string, std::vector<int32_t>> topics = {};  // all that it is about, with their partitions if it has any

  // `text` has no values, and only names that Describe on the cluster shows.
  Author author = {};
  Changes changes = {};  // empty: the event is not administrative
};

// Where a node keeps its events. Used on shard 0.
class EventLog {
 public:
  virtual ~EventLog() noexcept(false) = default;
  virtual void add(const Event& event) = 0;
};

inline constexpr std::string_view kUncleanElection = "unclean-election";

std::vector<Event> eventsOf(const metadata::Image& before, const metadata::Applied& entry, const Author& author,
                            WallMs now);

}  // namespace mq::planner
