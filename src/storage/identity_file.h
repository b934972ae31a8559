// IdentityFile: the file `mq-directory`. It says whom a data directory belongs to and what a reader must understand.
//
//   format=1   the segments and checkpoint files are complete
//   format=2   `partitions.journal` (catalog.h) or the journal named by `journal.id` (journal/journal.h) may hold newer
//   data
//   format=3   one of several disks: `disk.role` says which, and `log.format` is one of the above
//
// A release that knows neither journal refuses format 2. `mq-directory.copy` is written after each change, and is read
// only if the file is missing or damaged. All functions block, and any thread may call them.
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

  bool exists() const { return files_.exists(path()) || files_.exists(copyPath()); }
  // Throws a message for the operator if the file and its copy are damaged, or for a newer format.
  DirectoryIdentity read() const { return readEither().identity; }
  // Takes the directory's lock. Throws a message for the operator if another process has it.
  std::unique_ptr<FileLock> lockDirectory() const;

  // Each change is durable when the call returns.
  void create(const DirectoryIdentity& identity);
  std::optional<std::string> repair();  // the file or its copy; returns what was wrong with the file
  void setCluster(const Uuid& cluster);
  void setRole(DiskRole role);
  void beginCatalogJournal();
  void beginJournal(const Uuid& id);
  // Makes the journal void. The format returns to 1 unless `partitions.journal` exists.
  void endJournals();

 private:
  struct Found {
    DirectoryIdentity identity;
    std::optional<std::string> damage;  // of the file, so this is from the copy
  };
  Found readEither() const;
  void writeCopy(const std::string& text);
  std::string copyPath() const { return path() + ".copy"; }
  std::string path() const { return directory_ + "/" + std::string(kIdentityFile); }
  void change(const std::function<void(DirectoryIdentity&)>& how);

  FileSystem& files_;
  const std::string directory_;
  std::mutex mutex_;
};

}  // namespace mq::storage
