// CleanJob: one clean of one log, as blocking steps over its files, for a pool. It reads sealed segments and writes new
// ones beside them; putting those in place is the Log's (log_clean.h).
//
//   mapping     KeyPass over the dirty part
//   filtering   FilterPass over all segments up to what was mapped, in groups of neighbours that fit into one segment.
//               What comes out of a group stands in *.cleaned files, synced, with indexes. A segment alone in its group
//               of which nothing changes is not written at all.
//
// State group: the caller commits or discards group() and goes on. Nothing is held in memory but the key map, one batch
// (bounded as everywhere, also decompressed) and the index entries of one segment.
// Belongs to one job at a time; the plan is all it knows of the log.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/file.h"
#include "storage/cleaner.h"
#include "storage/segment_scan.h"

namespace mq::storage {

struct CleanPlan {
  struct Aborted {  // the first `count` entries of a segment's transaction index
    Offset base;
    size_t count = 0;
    std::optional<uint32_t> sum = {};
  };
  std::string directory;
  std::vector<SegmentFacts> segments;   // sealed, in order: from the log start, all with a base below `uncleanable`
  std::vector<Aborted> aborted;         // of these and all later ones that have any
  Offset startSegment{0};               // the base of the segment that holds the log start
  uint64_t startPosition = 0;           // in that segment; the batches before it may be damaged
  Offset gapsEnd{INT64_MAX};            // as in SegmentList
  std::vector<EpochStart> epochs = {};  // as in BatchRules
  Offset dirty;                         // records from here on have never been cleaned
  Offset uncleanable;                   // records from here on stay as they are; it can lie in the last segment
  std::map<ProducerId, LastOfProducer> producers;
  WallMs now;
  int64_t deleteRetentionMs = 0;
  uint64_t segmentBytesMax = 0;  // of what is written; a single batch may be larger
  uint64_t indexBytesMax = 0;    // of each index
  uint32_t indexIntervalBytes = 4096;
  uint64_t mapBytes = 0;
  double loadFactor = 0.9;
  size_t ioBytes = 0;
  uint64_t seed = 0;
  Offset expiresBelow{INT64_MAX};              // see FilterRules
  OffsetRange longKept{Offset(0), Offset(0)};  // likewise
  bool keepsMarkers = false;                   // likewise
  bool isTail = false;                         // likewise
  Offset replayedFrom{INT64_MAX};              // likewise; the base of a segment, which keeps its bounds and snapshot
  Offset hiddenEnd{0};                         // see joinsHidden()
};

struct CleanedSegment {
  SegmentFacts facts;
  IndexCounts indexes;
  size_t aborted = 0;
  uint32_t abortedSum = 0;
};

struct CleanedGroup {
  Offset uncleanable;  // of the clean
  std::vector<SegmentFacts> replaced;
  std::vector<CleanedSegment> segments;   // the first has the base of the first replaced, and may be empty
  std::vector<Offset> outdatedSnapshots;  // producer snapshots that may exist, up to the last replaced segment
  std::optional<Offset> nextSnapshot;     // the first one after those
};

// A segment with hidden records is never joined with the next. Its file could then outlast their removal.
inline bool joinsHidden(const CleanedGroup& group, Offset hiddenEnd) {
  return group.replaced.size() > 1 && group.replaced.front().base < hiddenEnd;
}

class CleanJob {
 public:
  enum class State { mapping, filtering, group, done };
  struct Figures {
    uint64_t readBytes = 0;
    uint64_t writtenBytes = 0;
    FilterPass::Figures records;
  };

  CleanJob(FileSystem& files, CleanPlan plan);
  ~CleanJob();

  // About `bytes` of reading and writing. A Failure: the log cannot be cleaned, and why. Exceptions: writing failed.
  Result<State> step(uint64_t bytes);
  State state() const { return state_; }
  const CleanedGroup& group() const { return group_; }  // in state group; step() goes on behind it
  Offset end() const;                                   // once mapping is over: records below are cleaned when done
  Figures figures() const;
  Offset segment() const { return segment_; }  // the base of the one that it has opened last

 private:
  class Source;
  class Writer;
  Result<void> map(uint64_t bytes);
  Result<void> filter(uint64_t bytes);
  void openSource();
  void nextGroup();
  void startWriting();
  void write(Bytes batch);
  void finishGroup();
  Result<std::vector<AbortedTransaction>> readAborted(Offset from);
  uint64_t done() const { return figures_.readBytes + figures_.writtenBytes; }

  FileSystem& files_;
  CleanPlan plan_;
  State state_ = State::mapping;
  KeyMap keys_;
  std::unique_ptr<KeyPass> mapping_;
  RecentBatches recent_;
  std::unique_ptr<FilterPass> filtering_;
  record::Workspace workspace_;
  size_t at_ = 0;  // in plan_.segments
  std::unique_ptr<Source> source_;
  Offset segment_{0};
  std::vector<std::unique_ptr<Writer>> writers_;  // of the group
  CleanedGroup group_;
  size_t groupLeft_ = 0;        // segments of the group not yet begun
  std::set<Offset> snapshots_;  // that may exist and that no group has taken
  Buffer rewritten_;
  Figures figures_;
};

// Below it compaction may have left gaps between offsets; above it a gap is loss. 0: never compacted. Of a damaged
// or unreadable note: everywhere.
Offset gapsBelow(FileSystem& files, const std::string& directory);

// How a group takes the place of what it replaces; a crash between two steps is finished or undone by recovery.
//   commitGroup   notes in `compacted` below which offset there may be gaps, removes producer snapshots before the
//   group's end; *.cleaned → *.swap, the first segment's log last of all: from then on the group is the truth.
//                 The caller syncs the directory. Throws with nothing changed when there is no space
//   placeGroup    the replaced files → *.deleted, then *.swap → final names, logs last
void commitGroup(FileSystem& files, const std::string& directory, const CleanedGroup& group);
void placeGroup(FileSystem& files, const std::string& directory, const CleanedGroup& group);
// Whatever an interrupted clean left unfinished.
void discardCleaned(FileSystem& files, const std::string& directory);

}  // namespace mq::storage
