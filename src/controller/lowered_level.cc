#include "controller/lowered_level.h"

#include <utility>

#include "quorum/quorum_recovery.h"

namespace mq::controller {
namespace {

constexpr size_t kReadBytes = 4_MiB;

// Every start calls this, so it decodes only what names the feature, and applies nothing.
std::optional<int16_t> levelSetBy(const quorum::LogEntry& entry) {
  std::optional<int16_t> level;
  if (entry.type != raft::EntryType::records || !asText(entry.data).contains(metadata::kClusterVersion)) return level;
  for (const metadata::Record& record : quorum::storedRecordsOf(entry)) {
    const auto* feature = std::get_if<metadata::FeatureRecord>(&record);
    if (feature != nullptr && feature->name == metadata::kClusterVersion) level = feature->level;
  }
  return level;
}

}  // namespace

int64_t coveredLowering(const quorum::RaftLog& log) {
  int64_t loweredAt = 0;
  int16_t level = 0;  // if the raise was dropped, a node that lacks it gets the snapshot anyway
  for (int64_t next = log.firstIndex(); next <= log.snapshot().index;) {
    for (const quorum::LogEntry& entry : log.read(next, log.snapshot().index + 1, kReadBytes)) {
      next = entry.index + 1;
      const int16_t before = std::exchange(level, levelSetBy(entry).value_or(level));
      if (level < before) loweredAt = entry.index;
    }
  }
  return loweredAt;
}

}  // namespace mq::controller
