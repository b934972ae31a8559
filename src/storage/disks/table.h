// DiskTable: the file `disks` in the home of a node with several disks. Pure, except for Write::run().
//
// The file is blocks of lines, each followed by "crc HEX\n" over its lines. The first block is a whole table, and later
// ones change it. A bad last block is a torn write and was never acknowledged.
//
//   disk ID FLAGS PATH                               FLAGS is a number: DiskRecord::Flag
//   replica TOPIC_ID PARTITION DISK TARGET SPARE     as in ReplicaRecord; "-" is none, and no DISK removes the entry
//   replica TOPIC_ID PARTITION - TARGET -            the replica has no files, and is intended for TARGET
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/types.h"
#include "runtime/file.h"

namespace mq::storage {

inline constexpr std::string_view kDisksFile = "disks";

struct DiskRecord {
  enum Flag : uint8_t {
    mountPoint = 1,  // its path was one
    wasAway = 2,     // it may hold old copies, so only those that the table names count
    forgotten = 4,
  };
  std::string path;  // the last one
  uint8_t flags = 0;

  bool has(Flag flag) const { return (flags & flag) != 0; }
  friend bool operator==(const DiskRecord&, const DiskRecord&) = default;
};

struct ReplicaRecord {
  Uuid disk;
  Uuid target;  // of a requested move
  Uuid spare;   // a move may have left a copy there, which is to be deleted
  friend bool operator==(const ReplicaRecord&, const ReplicaRecord&) = default;
};

class DiskTable {
 public:
  static Result<DiskTable> decode(std::string_view text);
  std::string encode() const;

  const std::map<Uuid, DiskRecord>& disks() const { return disks_; }
  const std::map<TopicIdPartition, ReplicaRecord>& replicas() const { return replicas_; }
  ReplicaRecord replica(const TopicIdPartition& id) const;  // all zero: there is no entry
  size_t countOn(const Uuid& disk) const;
  size_t countOn(const Uuid& disk, const TopicId& topic) const;  // with those that are intended for it
  const std::map<TopicIdPartition, Uuid>& intentions() const { return intentions_; }
  Uuid intended(const TopicIdPartition& id) const;  // zero: none

  void setDisk(const Uuid& id, const DiskRecord& record);
  void setFlag(const Uuid& id, DiskRecord::Flag flag, bool isSet);
  void eraseDisk(const Uuid& id);                                            // one without replicas
  void setReplica(const TopicIdPartition& id, const ReplicaRecord& record);  // ends its intention
  void setIntended(const TopicIdPartition& id, const Uuid& disk);            // of a replica without an entry

  struct Write {
    uint64_t position = 0;  // 0: it replaces the file
    std::string text;
    void run(FileSystem& files, const std::string& path) const;  // blocks
  };
  // Takes all changes. The first write replaces the file, and so does the one after a call of writeFailed().
  Write beginWrite();
  void writeFailed() { fileBytes_ = 0; }

 private:
  bool apply(std::string_view line);
  bool dropIntention(const TopicIdPartition& id);  // false: there was none

  std::map<Uuid, DiskRecord> disks_;
  std::map<TopicIdPartition, ReplicaRecord> replicas_;
  std::map<TopicIdPartition, Uuid> intentions_;
  std::map<std::pair<Uuid, TopicId>, size_t> counts_, intendedCounts_;  // by disk and topic
  std::string pending_;
  uint64_t fileBytes_ = 0;
};

}  // namespace mq::storage
