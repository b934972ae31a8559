// LogMove: copies the files of one log to another disk, and has the copy committed. Belongs to the log's shard.
//
// The copy is the same byte for byte, so all that the log keeps in memory stays valid, and damage is copied too. Each
// job uses one of the two disks, so a hung disk takes no thread of the other.
#pragma once
#include <map>

#include "storage/damage.h"
#include "storage/disks/state.h"
#include "storage/shard_logs.h"

namespace mq::storage {

class LogMove {
 public:
  // It ends soon after `interruption` is set and the log's locks are notified.
  LogMove(LogParts& log, ShardLogs& target, Disks::State& disks, const std::optional<Failure>& interruption);

  // The caller then calls switchToCopy() if it has succeeded. Appends go on when this object is destroyed.
  Co<Result<void>> run();
  void switchToCopy();

 private:
  struct Piece {
    std::shared_ptr<Buffer> bytes;  // null: the file is gone
    CheckedPiece checked;
  };

  // These throw why the move ends.
  Co<void> copyAll();
  Co<void> copyOffline();
  Co<void> restart();
  Co<void> copySegments(uint64_t bytesLeftMax);
  Co<void> copyPiece(Offset base);
  Co<void> copyOtherFiles();
  Co<void> copyFile(DirectoryEntry entry);
  Co<void> copyTime(DirectoryEntry entry);
  Co<void> write(std::string name, uint64_t position, std::shared_ptr<Buffer> bytes);
  Co<void> syncOutput();
  Co<void> onTarget(std::function<void(FileSystem&)> job);
  Co<void> watchTarget(kj::Promise<void> work);
  Co<DiskTurnRef> turnToRead(uint64_t bytes);
  Co<void> drain();
  Co<void> pace(uint64_t bytes);
  void checkInterrupted() const;

  bool wasTruncated() const;
  bool isQuiet();
  MoveProgress progress() const;

  LogParts& log_;
  ShardLogs &source_, &target_;
  Disks::State& disks_;
  const std::optional<Failure>& interruption_;
  const TopicIdPartition id_;
  const std::string future_;  // the directory of the copy
  const bool isOffline_;      // the log is damaged, so its files do not change and only they tell its size

  LogLock moving_;                           // a truncation cancels it, and the copy begins again
  LogLock switching_;                        // from the moment that appends wait
  std::map<Offset, SegmentPlace> segments_;  // how far each is copied
  uint64_t copiedBytes_ = 0;                 // of them all
  uint64_t offlineBytes_ = 0;
  std::map<Offset, SegmentPlace> damageEnds_;     // by segment: what lies before is copied unchecked
  std::vector<Offset> suspects_;                  // where damage was found
  std::map<std::string, DirectoryEntry> copied_;  // every file of the copy, and its source as it was when last copied
  std::shared_ptr<FileRef> output_;               // the one with unsynced bytes
  std::string outputName_;
  uint64_t unsyncedBytes_ = 0;
  std::optional<StoredOffsets> offsets_;  // that the target stores
  Instant pacedUntil_;
};

}  // namespace mq::storage
