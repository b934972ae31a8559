// IdentityFile: the file `mq-directory`. It says whom a data directory belongs to and what a reader must understand.
//
//   format=1   the segments and checkpoint files are complete
//   format=2   `partitions.journal` (catalog.h) or the journal named by `journal.id` (journal/journal.h) may hold newer
//   data
//   format=3   one of several disks: `disk.role` says which, and `log.format` is one of the above
//
// A release that knows neither journal refuses format 2. All functions block, and any thread may call them.
#pragma once
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/uuid.h"
#include "runtime/file.h"

namespace mq::storage {

inline constexpr std::string_view kIdentityFile = "mq-directory";

enum class DiskRole : uint8_t { only, home, other };

struct DirectoryIdentity {
  int64_t format = 1;  // of the logs: 1 or 2
  Uuid clusterId;      // zero: of none yet
  int32_t node = 0;
  Uuid directoryId;
  Uuid journalId;  // zero: files in journal/ are void
  DiskRole role = DiskRole::only;

  bool mayHaveJournals() const { return format > 1; }
};

class IdentityFile {
 public:
  IdentityFile(FileSystem& files, std::string directory) : files_(files), directory_(std::move(directory)) {}

  bool exists() const { return files_.exists(path()); }
  // Throws a message for the operator if the file is damaged or has a newer format.
  DirectoryIdentity read() const;
  // Takes the directory's lock. Throws a message for the operator if another process has it.
  std::unique_ptr<FileLock> lockDirectory() const;

  // Each change is durable when the call returns.
  void create(const DirectoryIdentity& identity);
  void setCluster(const Uuid& cluster);
  void setRole(DiskRole role);
  void beginCatalogJournal();
  void beginJournal(const Uuid& id);
  // Makes the journal void. The format returns to 1 unless `partitions.journal` exists.
  void endJournals();

 private:
  std::string path() const { return directory_ + "/" + std::string(kIdentityFile); }
  void change(const std::function<void(DirectoryIdentity&)>& how);

  FileSystem& files_;
  const std::string directory_;
  std::mutex mutex_;
};

}  // namespace mq::storage
