// Rebuilds the quorum from the metadata log of one stopped node, after most voters are lost (mq cluster recover).
//
// The survivor becomes the only voter of the next generation (raft::generationOf). Its log is replaced by one snapshot,
// so no other node ever replays the former membership. A node of an earlier generation that meets the new one moves its
// metadata log to quarantine/ and joins as an observer.
//
// A generation consists of a round, which counts recoveries, and a tag, which tells two recoveries of one round apart.
// Log indexes, leader epochs and producer ids grow in proportion to the generation. So the later of any two generations
// is above all numbers of the other one, also if neither survivor knew of the other.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/random.h"
#include "metadata/image.h"
#include "quorum/raft_log.h"

namespace mq::quorum {

struct QuorumRecovery {
  Uuid cluster;
  raft::Position last;  // of the survivor's log; later entries are lost
  size_t topics = 0;
  std::vector<NodeId> formerVoters;
  bool wasVoter = false;
  std::vector<TopicPartition> atRisk;   // a former voter held a replica, and is no longer counted on
  std::vector<TopicPartition> offline;  // only former voters hold all committed records
  Snapshot snapshot;
};

// The snapshot comes first, as an entry of records. Entries that may not be committed are included: the node cannot
// tell, and they may have been acknowledged. These three throw kj::Exception for what they cannot read.
void forEachStoredEntry(const RaftLog& log, const std::function<void(const LogEntry&)>& visit);
std::vector<metadata::Record> storedRecordsOf(const LogEntry& entry);
metadata::ImageRef imageOfWholeLog(const RaftLog& log);

// Changes nothing. Throws kj::Exception with one line if the log names no cluster or cannot be decoded.
// `seenTerm` is from the file `metadata-position`, or 0.
QuorumRecovery planQuorumRecovery(const RaftLog& log, int64_t seenTerm, Prng& random);
// Can be repeated after a crash. Throws kj::Exception.
void applyQuorumRecovery(RaftLog& log, const QuorumRecovery& recovery);

// Whether a recovery has set this term, so that the node has not led its new quorum yet.
bool isRecoveryTerm(int64_t term);
// Whether the term `other` belongs to a recovery that the recovery of the term `own` did not know of.
bool isRivalRecovery(int64_t own, int64_t other);

// Moves a metadata directory to quarantine/metadata.SUFFIX beside it, and returns its new path. Blocks.
std::string quarantineMetadata(FileSystem& files, const std::string& directory, std::string_view suffix);

}  // namespace mq::quorum
