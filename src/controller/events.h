// What an entry of the metadata log has done, in words for people: `mq cluster events`. Pure, so every node that
// applies the entry tells the same of it. Partitions that fare alike share a line, however many they are.
#pragma once
#include <string>
#include <vector>

#include "metadata/image.h"

namespace mq::controller {

struct Event {
  int64_t offset = 0;  // of the entry: the first of its events is the cause of the others
  WallMs time;         // when this node applied it
  std::string kind;    // a fixed word: broker-fenced, leader-moved, ...
  std::string text;
  size_t count = 0;  // of the partitions or topics that it is about
};

inline constexpr std::string_view kUncleanElection = "unclean-election";

std::vector<Event> eventsOf(const metadata::Image& before, const metadata::Applied& entry, WallMs now);

}  // namespace mq::controller
