// JournalFiles: writes the files of one journal (journal/format.h). They appear with the first frame. Every function
// blocks and belongs to the journal's thread.
//
// Frames are written with direct I/O where that works. Files are filled on first use, so a start writes nothing. While
// frames are small, a few zeros go ahead of them.
//
// An exception for which isNoSpace() holds leaves the journal valid. A failed sync is never of that kind.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/mapped_memory.h"
#include "runtime/disk_scheduler.h"
#include "runtime/file.h"
#include "runtime/logger.h"
#include "storage/identity_file.h"
#include "storage/journal/format.h"

namespace mq::storage {

class JournalFiles {
 public:
  JournalFiles(FileSystem& system, DiskScheduler& scheduler, Logger& log, std::shared_ptr<IdentityFile> identity,
               std::string directory, const Uuid& id, uint64_t fileBytes);

  // Writes and syncs a padded frame. Files are first used in the order of their numbers, each from its beginning.
  void write(uint64_t number, size_t file, uint64_t position, Bytes frame);
  void storeFirst(uint64_t first);  // makes the frames below it void
  // Stores which frames were written, so that a replay can tell damage to the last one from a torn write.
  void storeWritten();
  void erase(size_t file);  // which has only void frames

  // The blocks of the open file that a direct write can overwrite without changing the file system's metadata.
  struct Allocated {
    FileRef file;  // null: there are none
    size_t number = 0;
    uint64_t end = 0;
  };
  Allocated allocated() const;
  void noteWritten(uint64_t number);  // of a frame that was written into those blocks

 private:
  std::string pathOf(size_t file) const { return fmt::format("{}/{}", directory_, file); }
  void createEmpty(size_t file);
  void create(size_t file);
  void open(size_t file);
  void storeHead(JournalHead head);

  FileSystem& system_;
  DiskScheduler& scheduler_;
  Logger& log_;
  const std::shared_ptr<IdentityFile> identity_;
  const std::string directory_;
  JournalHead head_;  // as it is stored next
  uint64_t storedWritten_ = 0;
  FileRef headFile_;
  FileRef file_;
  size_t openFile_ = 0;
  bool isDirect_ = true;
  bool hasUnsyncedName_ = false;     // erase() has replaced a file
  std::vector<uint64_t> allocated_;  // of each file: how far it has been written
  uint64_t averageFrameBytes_ = 0;
  MappedMemory zeros_;
};

}  // namespace mq::storage
