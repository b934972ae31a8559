// The file `committed` in the metadata directory: a raft::CommitMemory.
//
//   CRC-32C uint32 of the rest, committed index int64, its term int64, count int32, then for each voter:
//   node int32, directory uuid, index int64
//
// The file is overwritten in place, and nothing waits for its sync. A missing, torn or older file only makes the node
// notice fewer rollbacks. Blocking; one call at a time.
#pragma once
#include <string>

#include "raft/types.h"
#include "runtime/file.h"
#include "runtime/logger.h"

namespace mq::quorum {

class CommitMemoryFile {
 public:
  CommitMemoryFile(FileSystem& files, const std::string& directory);

  raft::CommitMemory read(FileSystem& files, Logger& log) const;
  void write(const raft::CommitMemory& memory);  // does nothing on a full disk; throws other errors
  void sync();                                   // likewise

 private:
  FileRef file_;  // null: there was no space to create it
};

}  // namespace mq::quorum
