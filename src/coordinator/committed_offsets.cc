#include "coordinator/committed_offsets.h"

#include <algorithm>
#include <utility>

namespace mq::coordinator {
namespace {

template <class Entries>
auto placeOf(Entries& entries, int32_t partition) {
  return std::lower_bound(
      entries.begin(), entries.end(), partition,
      [](const CommittedOffsets::Entry& entry, int32_t wanted) { return entry.partition < wanted; });
}

}  // namespace

int64_t CommittedOffsets::set(std::string_view name, const TopicId& id, int32_t partition,
                              const CommittedOffset& offset) {
  auto found = topics_.find(name);
  if (found == topics_.end()) {
    found = topics_.emplace(std::string(name), Topic{id, {}}).first;
    bytes_ += topicBytes(name);
  }
  Topic& topic = found->second;
  const int64_t before = std::ssize(topic.entries);
  if (!id.isZero() && id != topic.id) {
    if (!topic.id.isZero())
      for (const Entry& entry : std::exchange(topic.entries, {})) bytes_ -= bytesOf(entry.metadataText());
    topic.id = id;
  }
  auto at = placeOf(topic.entries, partition);
  const bool isNew = at == topic.entries.end() || at->partition != partition;
  if (const size_t size = topic.entries.size(); isNew && size == topic.entries.capacity()) {
    topic.entries.reserve(size + size / 8 + 1);  // doubling would leave up to half of the memory unused
    at = placeOf(topic.entries, partition);
  }
  if (isNew) at = topic.entries.insert(at, Entry{});
  if (isNew || at->offset != offset.offset) at->moved = offset.committed;
  lastCommit_ = std::max(lastCommit_, offset.committed);
  at->partition = partition;
  at->leaderEpoch = offset.leaderEpoch;
  at->offset = offset.offset;
  at->committed = offset.committed;
  bytes_ += bytesOf(offset.metadata) - (isNew ? 0 : bytesOf(at->metadataText()));
  const bool isPlain = offset.metadata.empty() && offset.expires == kNoTimestamp;
  at->extra = isPlain ? nullptr : std::make_unique<const Extra>(Extra{offset.expires, offset.metadata});
  return std::ssize(topic.entries) - before;
}

void CommittedOffsets::remove(std::string_view name, int32_t partition) {
  auto found = topics_.find(name);
  if (found == topics_.end()) return;
  auto& entries = found->second.entries;
  auto at = placeOf(entries, partition);
  if (at == entries.end() || at->partition != partition) return;
  bytes_ -= bytesOf(at->metadataText()) + (entries.size() == 1 ? topicBytes(name) : 0);
  entries.erase(at);
  if (entries.empty()) topics_.erase(found);
}

const CommittedOffsets::Entry* CommittedOffsets::find(std::string_view name, int32_t partition) const {
  auto found = topics_.find(name);
  if (found == topics_.end()) return nullptr;
  auto at = placeOf(found->second.entries, partition);
  return at == found->second.entries.end() || at->partition != partition ? nullptr : &*at;
}

uint64_t CommittedOffsets::count() const {
  uint64_t offsets = 0;
  for (const auto& [name, topic] : topics_) offsets += topic.entries.size();
  return offsets;
}

}  // namespace mq::coordinator
