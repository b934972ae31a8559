// Lets the recovery of a segment begin at a producer snapshot inside it, and not at its first byte. Blocking.
#pragma once
#include "storage/checksums.h"
#include "storage/leader_epochs.h"
#include "storage/segment_check.h"

namespace mq::storage {

// What a scan would have found up to the snapshot.
struct ResumedScan {
  Checksums::OfSnapshot snapshot;
  ProducerState producers;
  std::vector<AbortedTransaction> aborted;
  IndexEnds indexEnds;
};

// nullopt: a file does not match its checksum, or the segment has changed below the snapshot. Of the segment it reads
// the headers from one index entry on.
std::optional<ResumedScan> resumeScan(FileSystem& files, const std::string& directory,
                                      const Checksums::OfSnapshot& snapshot, const std::vector<EpochStart>& epochs);

// Replaces the index entries above the snapshot by those of the batches up to `facts.size`.
IndexCounts extendIndexes(FileSystem& files, const std::string& directory, const ResumedScan& from,
                          const SegmentFacts& facts, uint32_t intervalBytes);

}  // namespace mq::storage
