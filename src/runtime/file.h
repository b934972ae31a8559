// File, FileSystem: the only way mq touches a disk. Real: runtime/uv/. Fake, with faults: test/sim/.
//
// Every call blocks and may be made from any thread, one writer per file. What may run where:
//   - write() goes into the page cache: a shard's loop calls it directly;
//   - read() of bytes that are likely cached, readCached(), size(), open(): the loop; cold ranges: an Offload job;
//   - sync(), syncDirectory(), scans, remove() of big files: an Offload job (or before the loops start, or in a
//   command).
//
// Errors are thrown as kj::Exception that names the operation, the path and the system's reason. Type OVERLOADED means
// no space (ENOSPC, EDQUOT): the file is as before plus perhaps a torn tail, and a later write may succeed. Type FAILED
// is anything else: the disk can no longer be trusted. A sync that failed must never be retried (the kernel may have
// dropped the dirty pages and forgotten).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/exception.h>

#include "base/bytes.h"
#include "base/types.h"

namespace mq {

// Numbers the disks of a node while its process lives. Each has pools of its own (Shard::offloadTo).
using DiskIndex = uint32_t;
inline constexpr DiskIndex kHomeDisk = 0;

// The front of a range of a file whose end is held in memory. Either `inMemory` or `onDisk` tells of it.
struct FileFront {
  Bytes inMemory = {};  // as long as the File lives
  uint64_t onDisk = 0;  // so many bytes are to be read through the descriptor
};

class File {
 public:
  virtual ~File() = default;
  virtual const std::string& path() const = 0;                        // as opened
  virtual size_t read(uint64_t offset, MutableBytes into) const = 0;  // short only at the end of the file
  // As read(), but never waits for the disk: short, perhaps 0, where the bytes are not in memory.
  virtual size_t readCached(uint64_t offset, MutableBytes into) const { return read(offset, into); }
  virtual void write(uint64_t offset, std::span<const Bytes> pieces) = 0;  // all, or throws
  virtual void sync() = 0;                   // when it returns, what was written before survives power loss
  virtual void truncate(uint64_t size) = 0;  // cuts, or extends with zeros; gives back what reserve() set aside behind
  // Starts the write-back and promises nothing. Calling it on several files first makes their sync() calls cheaper.
  virtual void startSync() {}
  // Writes [first, end) back and waits for the disk, but makes nothing durable. A failure counts as a failed sync,
  // because the next sync() does not report it again.
  virtual void writeBack(uint64_t /*first*/, uint64_t /*end*/) {}
  // Sets disk space aside up to `size` for appends to come, so that they cost less; size() stays, and nothing is read
  // there. A wish: false if the system cannot, and a lack of space is left for write() to tell.
  virtual bool reserve(uint64_t size) = 0;
  // What is synced in [first, end) leaves the page cache, and is read from the disk again. The system keeps pages that
  // are being sent, and those that lie only in part in the range (see kLargestPageBytes).
  virtual void evict(uint64_t /*first*/, uint64_t /*end*/) {}
  // Starts to read the range into the page cache, and promises nothing.
  virtual void readAhead(uint64_t /*offset*/, uint64_t /*length*/) const {}
  virtual uint64_t size() const = 0;
  virtual DiskIndex disk() const { return kHomeDisk; }
  virtual WallMs created() const { return kNoTimestamp; }   // if the file system tells
  virtual WallMs modified() const { return kNoTimestamp; }  // as in DirectoryEntry
  virtual int descriptor() const = 0;  // for sendfile; -1 in simulation (the fake socket then uses read())
  // A user of descriptor() holds this during its system call, so that a hang is noticed. nullopt: the disk has failed.
  virtual std::optional<std::shared_ptr<void>> noteCall() const { return std::shared_ptr<void>(); }
  // Where the first bytes of the range are at this moment. A user of descriptor() asks this first.
  virtual FileFront frontOf(uint64_t /*offset*/, uint64_t length) const { return {.onDisk = length}; }

  void write(uint64_t offset, Bytes bytes) { write(offset, std::span<const Bytes>(&bytes, 1)); }
};

// A handle that pins the open file: a slice being sent keeps the bytes readable although the file was renamed, unlinked
// or dropped from the LRU meanwhile. Counted atomically, so it may cross shards.
using FileRef = std::shared_ptr<File>;

enum class OpenMode {
  read,       // must exist
  readWrite,  // must exist
  create,     // made if missing, kept if there
  createNew,  // must not exist
  direct,     // as readWrite, without the page cache; fails where the file system cannot do that
};

// With OpenMode::direct, offsets, lengths and memory addresses are multiples of this.
inline constexpr size_t kDirectAlignment = 4096;

inline constexpr uint64_t kLargestPageBytes = 2_MiB;  // in the page cache

struct DirectoryEntry {
  std::string name;
  bool isDirectory = false;
  uint64_t size = 0;               // of a regular file
  WallMs modified = kNoTimestamp;  // when its content last changed, by the wall clock of the system
};

struct DiskSpace {
  uint64_t total = 0;             // bytes
  uint64_t available = 0;         // bytes that an unprivileged process may still write
  bool isInMemory = false;        // tmpfs: a sync costs nothing and protects nothing
  bool keepsReservations = true;  // a write into space that File::reserve() has set aside cannot lack space
  uint64_t reserved = 0;          // of `total`: free, but not available
  uint32_t inodePercent = 0;      // in use; 0 if their number has no limit
};

struct Mount {
  uint64_t device = 0;  // 0: unknown
  bool isRoot = false;  // the path is the mount point
};

// Held: no other process can lock the same path. The system releases it when the process ends, however it ends.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual FileRef open(const std::string& path, OpenMode mode) = 0;
  // As open() with OpenMode::createNew, but only the owner may read the file.
  virtual FileRef createPrivate(const std::string& path) { return open(path, OpenMode::createNew); }
  // Takes all rights to a file or directory from other users. False if the system refuses that.
  virtual bool makePrivate(const std::string& /*path*/) { return true; }
  virtual std::vector<DirectoryEntry> list(const std::string& directory) = 0;  // sorted by name; without . and ..
  virtual bool exists(const std::string& path) = 0;
  virtual bool isLink(const std::string& /*path*/) { return false; }        // a symbolic one
  virtual void makeDirectory(const std::string& path) = 0;                  // with parents; fine if there
  virtual void removeDirectory(const std::string& path) = 0;                // must be empty
  virtual void remove(const std::string& path) = 0;                         // a file; must exist
  virtual void rename(const std::string& from, const std::string& to) = 0;  // replaces `to`
  virtual void syncDirectory(const std::string& path) = 0;  // makes creates, renames and removes in it durable
  virtual DiskSpace space(const std::string& path) = 0;
  virtual Mount mountOf(const std::string& /*path*/) { return {}; }
  virtual void setModified(const std::string& /*path*/, WallMs /*time*/) {}
  // nullopt: another process holds it (its pid in *holder if known).
  virtual std::optional<std::unique_ptr<FileLock>> lock(const std::string& path, int64_t* holder) = 0;

  // Whole small files. replaceFile writes path + ".tmp", syncs, renames and syncs the directory: after a crash the old
  // or the new content is there, never a mixture. readFile throws if the file is over `sizeMax`.
  std::string readFile(const std::string& path, size_t sizeMax);
  void replaceFile(const std::string& path, std::string_view content);
};

kj::Exception ioError(const char* operation, const std::string& path, int errorNumber);
bool isNoSpace(const kj::Exception& exception);
// Some file systems refuse direct I/O when a file is opened, others at the first write.
bool isDirectIoRefused(const kj::Exception& exception);

}  // namespace mq
