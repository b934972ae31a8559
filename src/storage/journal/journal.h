// Journal: makes the appends of all logs in a data directory durable with one synced write.
//
// An append goes to its segment first. The shard then copies it into the open frame, which all shards share. The
// journal's thread closes that frame, writes it and syncs it, and takes the next: there is no timer, and one frame is
// in flight. A shard that finds the journal idle writes a small frame itself, through its SyncedWriter, which saves
// two thread switches. Segments are synced later. After a crash, journal/replay.h copies the entries back into them.
//
// A checkpoint syncs every log that has entries and then stores the number of the first frame still needed. Only then
// are files used again. Without room, add() refuses and the log syncs its own segment.
// A checkpoint begins when the journal fills, or after an interval. On a slow disk it begins earlier, as long as
// checkpoints take a small part of the time. Twice a day the used files are replaced with empty ones, so that deleted
// records leave the disk.
//
// The functions under "on Pool::journal" block and throw disk failures. Any thread may call the others.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "storage/journal/files.h"
#include "storage/log_directory.h"

namespace mq::storage {

class Journal : public std::enable_shared_from_this<Journal> {
 public:
  struct Progress {
    uint64_t written = 0;  // frames up to this number are durable, or void
    uint64_t first = 1;    // frames below this number are void
  };
  struct Status {
    Progress progress;
    bool isUrgent = false;     // a checkpoint is needed now
    bool isSuspended = false;  // a write found no space, and nothing is added before the next checkpoint
  };

  // Touches no file yet.
  Journal(FileSystem& system, DiskScheduler& scheduler, Logger& log, std::shared_ptr<IdentityFile> identity,
          const std::string& dataDirectory, const Uuid& id, uint64_t bytesMax);

  // Copies the entry and returns the number of its frame. nullopt: it is too large, or there is no room.
  std::optional<uint64_t> add(const JournalEntry& entry);
  Status status() const;
  JournalFigures figures() const;
  void setSpareSpace(uint64_t bytes);  // on the disk, above the floor; the journal does not grow without it

  // True once when the journal gets its first live frame, and once when a checkpoint becomes urgent. The caller then
  // wakes whoever runs checkpoints.
  bool takeAlarm();
  // True if no frame is live. The next frame then raises the alarm.
  bool goIdle();
  // Returns the argument for finishCheckpoint(), which may be called once all entries added so far are in synced
  // segments.
  uint64_t beginCheckpoint();
  // Void frames still hold records that may be deleted by now. Each file that has frames now is emptied by the first
  // checkpoint that frees it, and the journal is not idle until then. False: there is no such file.
  bool eraseSoon();
  // The same, and no new frame goes to those files. So the next checkpoint empties them all.
  void eraseAtNextCheckpoint();
  bool isErasing() const;

  // --- who writes: the journal's thread or one shard, never both

  // While one exists, no shard begins a write. A job that writes frames owns one.
  using ThreadClaim = std::shared_ptr<void>;
  ThreadClaim claimForThread();

  struct Written {};
  struct Busy {};  // another write of a shard is in flight, and the waiter is called at its end
  struct ShardWrite {
    FileRef file;
    uint64_t position;
    Bytes bytes;
  };
  using Waiter = std::function<void(Shard& here)>;
  // A job that writes frames must not begin while a shard writes one. After true, the waiter is called at its end.
  bool awaitShardWrite(const Waiter& waiter);
  // Decides how the frames up to `last` get written. After a ShardWrite, the caller must call finishShardWrite().
  std::variant<Written, Busy, ShardWrite, ThreadClaim> claim(uint64_t last, bool hasSyncedWriter, const Waiter& waiter);
  // A frame that failed goes back to the queue, and the journal's thread deals with its failure.
  void finishShardWrite(Shard& here, std::optional<kj::Exception> failure);

  // --- on Pool::journal
  void writeThrough(uint64_t last);       // the waiting frames up to this number
  void finishCheckpoint(uint64_t first);  // also throws a lack of space; nothing has changed then
  void rest();                            // when no frame was written for a while
  void close();                           // nothing is written any more

 private:
  struct Frame {
    uint64_t number;
    size_t file;
    uint64_t position;
    size_t capacity;
    size_t bytes;
    MappedMemory memory;
    std::optional<kj::Exception> failure = {};  // of a shard's write
  };

  // With mutex_ held.
  bool openFrame(size_t entryBytes);
  void closeFrame();
  bool nextFile();
  uint64_t capacity() const;
  bool isUrgent() const;
  void tellPressure() const;
  bool suitsShard() const;
  ThreadClaim newThreadClaim();
  void noteWritten(Frame frame);

  MutableBytes seal(Frame& frame) const;
  std::optional<Frame> takeFrame(uint64_t last);
  void suspend(const kj::Exception& reason);
  void eraseFiles(const std::vector<size_t>& free);
  template <class Work>
  void useFiles(Work work);

  DiskScheduler& scheduler_;
  Logger& log_;
  const Uuid id_;
  const uint64_t fileBytes_;
  const size_t filesMax_;
  const size_t frameBytesMax_;
  std::optional<JournalFiles> files_;  // of the journal's thread; empty after close() or a disk failure

  mutable std::mutex mutex_;  // for all below
  Progress progress_;
  uint64_t next_ = 1;         // number of the next frame
  std::deque<Frame> frames_;  // not yet taken by the journal's thread
  bool isOpen_ = false;       // the last of them takes more entries
  std::vector<MappedMemory> spare_;
  std::vector<uint64_t> lastFrames_;  // of each file; 0: it has none
  std::set<size_t> toErase_;
  bool avoidsErased_ = false;  // until those files are empty
  size_t file_ = 0;            // where the next frame goes
  uint64_t position_;
  uint64_t liveBytes_ = 0;
  uint64_t checkpointBytes_ = 0;  // of those: freed by the checkpoint under way
  bool mayGrow_ = false;
  bool wasRefused_ = false;  // an entry found no room since the last checkpoint began
  bool isSuspended_ = false;
  bool isWatched_ = false;
  bool isAlarmed_ = false;
  JournalFigures figures_;
  size_t threadClaims_ = 0;
  JournalFiles::Allocated allocated_;  // where a shard may write
  std::optional<Frame> shardFrame_;    // in flight
  std::vector<Waiter> waiters_;        // for its end
  uint64_t shardWritten_ = 0;          // the last frame that a shard wrote
  bool mayShardWrite_ = true;
};

}  // namespace mq::storage
