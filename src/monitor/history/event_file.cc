#include "monitor/history/event_file.h"

#include <algorithm>

#include "monitor/history/changes.h"

namespace mq::monitor {
namespace {

constexpr size_t kChunkBytes = 64_KiB;
constexpr size_t kLineBytesMax = 4_MiB;
constexpr uint64_t kReadBytesMax = 128_MiB;
// Only the event has the former offsets. This is enough for 1,000 topics with the longest names.
constexpr size_t kOffsetChangeBytesMax = 2_MiB;

uint64_t writeLines(File& file, uint64_t position, const std::vector<PackedEventRef>& events) {
  std::string chunk;
  for (size_t i = 0; i < events.size(); ++i) {
    chunk += formats::jsonText(jsonOf(events[i]->unpacked(events[i]->event.topics)));
    chunk += '\n';
    if (chunk.size() < kChunkBytes && i + 1 < events.size()) continue;
    file.write(position, asBytes(chunk));
    position += chunk.size();
    chunk.clear();
  }
  return position;
}

std::optional<Event> eventOfLine(std::string_view line) {
  Result<Json> json = formats::parseJson(line);
  return json ? eventOf(std::move(*json)) : std::nullopt;
}

}  // namespace

PackedEvent::PackedEvent(Event whole)
    : event(std::move(whole)), details(formats::jsonText(std::exchange(event.details, {}))) {
  bytes = sizeof(PackedEvent) + event.kind.size() + event.subject.size() + event.summary.size() + details.size();
  for (const auto& row : event.topics) bytes += sizeof(row) + row.first.size() + row.second.size() * sizeof(int32_t);
  planner::Changes changes = std::exchange(event.changes, {});
  const size_t bytesMax = hasFormerOffsets(event.kind) ? kOffsetChangeBytesMax : kChangeBytesMax;
  size_t changeBytes = 0;
  for (Change& change : changes) {
    std::string packed = formats::jsonText(jsonOfValues(std::exchange(change.values, {})));
    size_t size = sizeof(Change) + packed.size() + change.subject.size() + change.summary.size() + change.undo.size() +
                  change.note.size() + change.topic.size();
    for (const std::string& pattern : change.affects) size += sizeof(std::string) + pattern.size();
    if (size > bytesMax) {
      ++event.omittedChanges;
      size -= std::exchange(packed, "[]").size() + std::exchange(change.undo, "").size();
      change.note = "The change is too large for an event to keep its former values.";
    }
    if (changeBytes + size > bytesMax) {
      ++event.omittedChanges;
      continue;
    }
    changeBytes += size;
    values.push_back(std::move(packed));
    event.changes.push_back(std::move(change));
  }
  bytes += changeBytes + event.principal.size() + event.address.size();
}

Event PackedEvent::unpacked(TopicPartitions topics, const std::function<bool(const Change&)>& wants) const {
  Event whole{.time = event.time,
              .kind = event.kind,
              .subject = event.subject,
              .summary = event.summary,
              .details = formats::parseJson(details).value_or(Json::object()),
              .topics = std::move(topics),
              .recorder = event.recorder,
              .entry = event.entry,
              .number = event.number,
              .principal = event.principal,
              .address = event.address,
              .omittedChanges = event.omittedChanges};
  for (size_t i = 0; i < event.changes.size(); ++i) {
    if (wants && !wants(event.changes[i])) continue;
    whole.changes.push_back(event.changes[i]);
    whole.changes.back().values = valuesOfJson(formats::parseJson(values[i]).value_or(Json::array()));
  }
  if (!hasFormerOffsets(event.kind) || whole.changes.size() == event.changes.size()) return whole;
  for (Change& change : whole.changes) {  // one command restores all of them
    change.undo.clear();
    change.note = "The event changed more than this topic. The events of the group show all of it, and the way back.";
  }
  return whole;
}

EventFileState readEventFile(FileSystem& files, const std::string& path, const std::function<void(Event)>& take) {
  if (!files.exists(path)) return {};
  const FileRef file = files.open(path, OpenMode::read);
  EventFileState state{.bytes = file->size()};
  state.isIntact = state.bytes <= kReadBytesMax;
  Buffer chunk(kChunkBytes);
  std::string text;  // read, but not yet taken
  for (uint64_t position = 0; position < std::min(state.bytes, kReadBytesMax); position += kChunkBytes) {
    text += asText(chunk).substr(0, file->read(position, chunk));
    size_t start = 0;
    for (size_t end = text.find('\n'); end != std::string::npos; start = end + 1, end = text.find('\n', start)) {
      std::optional<Event> event = eventOfLine(std::string_view(text).substr(start, end - start));
      state.isIntact = state.isIntact && event.has_value();
      if (event) take(std::move(*event));
    }
    text.erase(0, start);
    if (text.size() > kLineBytesMax) text.resize(1);  // the line stays invalid
  }
  state.isIntact = state.isIntact && text.empty();
  return state;
}

uint64_t appendToEventFile(FileSystem& files, const std::string& path, const std::vector<PackedEventRef>& events) {
  const FileRef file = files.open(path, OpenMode::create);
  return writeLines(*file, file->size(), events);
}

// The directory is not synced. The system reports a failed sync only once, and the storage must be the one to see it.
uint64_t replaceEventFile(FileSystem& files, const std::string& path, const std::vector<PackedEventRef>& events) {
  const std::string temporary = path + ".tmp";
  const FileRef file = files.open(temporary, OpenMode::create);
  try {
    file->truncate(0);
    const uint64_t bytes = writeLines(*file, 0, events);
    file->sync();
    files.rename(temporary, path);
    return bytes;
  } catch (const kj::Exception&) {
    files.remove(temporary);  // a full disk needs the space
    throw;
  }
}

}  // namespace mq::monitor
