// The file `metadata-position` in a broker's data directory: the newest metadata that its partitions were written
// under.
//
// The file lies outside metadata/, so it still tells of that metadata when the log is removed or replaced by an older
// copy. Metadata that lacks this position would issue producer ids and epochs a second time. A broker therefore refuses
// it, unless `mq cluster recover` has begun a later generation, which skips those numbers (quorum_recovery.h).
//
// The file is one line of fixed length with a checksum, and is overwritten in place. An older value is still true.
#pragma once
#include <optional>
#include <string>

#include "metadata/image.h"
#include "raft/types.h"
#include "runtime/file.h"
#include "runtime/logger.h"

namespace mq::quorum {

struct MetadataPosition {
  int64_t term = 0;
  int64_t index = 0;
  int64_t nextProducerId = 0;
  int64_t brokerEpoch = 0;  // 0: not registered
};

MetadataPosition metadataPositionOf(const metadata::Image& image, NodeId broker);

enum class Lineage : uint8_t {
  continued,   // the metadata has every entry that the broker has seen
  rebuilt,     // it may lack some, but it issues no number twice
  rolledBack,  // it lacks some
};
// `termThere`: the term of the entry `seen.index` in the present log; nullopt if a snapshot has replaced that entry.
Lineage lineageOf(const MetadataPosition& present, const MetadataPosition& seen, std::optional<int64_t> termThere);

// These block. A missing or damaged file is nullopt.
std::optional<MetadataPosition> readMetadataPosition(FileSystem& files, Logger& log, const std::string& dataDirectory);
void removeMetadataPosition(FileSystem& files, const std::string& dataDirectory);
void writeMetadataPosition(FileSystem& files, const std::string& dataDirectory, const MetadataPosition& position,
                           bool mayBeNew);

}  // namespace mq::quorum
