// The file of a broker's events, with one JSON object on each line. All functions block, and throw if I/O fails.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "monitor/history/event.h"
#include "runtime/file.h"

namespace mq::monitor {

// An event at rest. Its details and values are text, which takes a fraction of the memory of a Json.
struct PackedEvent {
  static constexpr size_t kChangeBytesMax = 512_KiB;  // further changes of an event are only counted

  explicit PackedEvent(Event whole);
  // With the changes that `wants` accepts (null: all), and with these topics, because its own may be many.
  Event unpacked(TopicPartitions topics, const std::function<bool(const Change&)>& wants = nullptr) const;

  Event event;  // without details, and without the values of its changes
  std::string details;
  std::vector<std::string> values;  // of each change
  size_t bytes = 0;                 // of memory, roughly
};
using PackedEventRef = std::shared_ptr<const PackedEvent>;

struct EventFileState {
  uint64_t bytes = 0;
  bool isIntact = true;  // false: it has lines that are no events, or a torn end
};

// Calls `take` for each event, oldest first. A missing file is empty.
EventFileState readEventFile(FileSystem& files, const std::string& path, const std::function<void(Event)>& take);
// Both return the new size of the file.
uint64_t appendToEventFile(FileSystem& files, const std::string& path, const std::vector<PackedEventRef>& events);
uint64_t replaceEventFile(FileSystem& files, const std::string& path, const std::vector<PackedEventRef>& events);

}  // namespace mq::monitor
