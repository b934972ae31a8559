// LogParts: the inside of a Log, for storage/ only. Each part owns its state and reaches the others through their
// methods. This class holds what all of them share: the log's identity, its settings, and whether it may still be used.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "runtime/tasks.h"
#include "storage/copy_room.h"
#include "storage/derived_files.h"
#include "storage/journal/log_journal.h"
#include "storage/last_runs.h"
#include "storage/log.h"
#include "storage/log_append.h"
#include "storage/log_check.h"
#include "storage/log_clean.h"
#include "storage/log_damage.h"
#include "storage/log_durability.h"
#include "storage/log_locks.h"
#include "storage/log_offsets.h"
#include "storage/log_read.h"
#include "storage/log_start.h"
#include "storage/log_tail.h"
#include "storage/log_truncate.h"
#include "storage/segment_list.h"

namespace mq::storage {

class ShardLogs;

class LogParts {
 public:
  LogParts(ShardLogs& home, TopicPartition name, TopicId topic, config::TopicSettings settings, RecoveredLog recovered);
  ~LogParts() noexcept(false);
  KJ_DISALLOW_COPY(LogParts);

  const config::TopicSettings& settings() const { return settings_; }
  void setSettings(const config::TopicSettings& settings);
  std::string path(std::string_view file) const { return directory + "/" + std::string(file); }

  std::optional<Failure> unusable() const;
  const std::optional<std::string>& offline() const { return offline_; }
  bool isClosing() const { return closing_; }
  bool isRemoved() const { return removed_; }
  // For a failed file operation: takes the directory offline, unless space or descriptors ran out.
  Failure ioFailed(const std::string& what, const kj::Exception& reason);
  void goOffline(const std::string& reason);

  // For LogOp::append, deleteSegments and checkIndexes, whose callers cannot wait. After true, the appender's pump(),
  // dropSegmentsBelowStart() or the observer's readable() is called when it is worth asking again.
  bool mustWait(LogOp op, OffsetRange segments = kAllSegments);
  void retryLater(LogOp op);  // the same call, at the next change of the locks
  void placeIfNeeded();       // begins to find a disk for a log that has none

  Co<void> close();    // to a clean stop
  Co<void> abandon();  // the partition is being removed: fails what waits, returns when nothing is in flight

  void closeFiles();  // also those with unsynced bytes: the disk has failed, or another one has the log
  void moveTo(ShardLogs& target);

  ShardLogs* home;  // never null; a placement or a move changes it, and `directory`
  const TopicPartition name;
  const TopicId topic;
  std::string directory;
  LogObserver* observer = nullptr;
  metrics::PartitionMetrics metrics;
  LastRuns lastRuns;
  bool isTouched = false;  // see ShardLogs::touch()

  bool isPlaced = true;  // false: it has no files, and needs a disk before it makes one
  CopyState copy = CopyState::none;

  LogLocks locks;
  SegmentList segments;
  LogAppender appender;
  LogTail tail;
  LogDurability durability;
  LogJournal journal;
  LogOffsets offsets;
  DerivedFiles derived;
  LogStart start;
  LogReads reads;
  LogChecks checks{*this};
  LogCleaning cleaning;
  LogRepair repair;
  LogTruncation truncation;
  Tasks tasks;  // of all parts; the destructor cancels them first

 private:
  void noteSettings();
  void beginClosing();

  config::TopicSettings settings_;
  std::optional<std::string> offline_;
  bool closing_ = false;
  bool removed_ = false;
  LogLock closeLock_;
  uint32_t retries_ = 0;  // a bit for each LogOp
};

}  // namespace mq::storage
