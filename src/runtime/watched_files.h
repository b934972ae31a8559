// WatchedFiles: the file system as one of several disks uses it. It notices a call that does not return, and refuses
// all calls once the disk has failed. Any thread may use it, and its files keep it alive.
#pragma once
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include "runtime/file.h"

namespace mq {

void markEventLoopThread();  // the calling one

class WatchedFiles final : public FileSystem, public std::enable_shared_from_this<WatchedFiles> {
 public:
  static constexpr uint32_t kTicksMax = 30;  // a call that outlasts so many ticks is hung
  enum class Hang : uint8_t { none, inPool, inEventLoop };

  WatchedFiles(FileSystem& system, DiskIndex disk) : system_(system), disk_(disk) {}

  Hang tick();  // from one thread, at a fixed interval. Returns where a call hangs now
  bool hasHung() const { return hasHung_; }
  bool hasCalls() const;
  bool hasFailedSinceHang() const { return hasFailedSinceHang_; }  // a call has returned with an error
  // Later calls fail without reaching the disk. Files are then closed only by closeDropped(), because that may block.
  void refuseCalls() { isRefusing_ = true; }
  void closeDropped();
  bool runAnyway(const std::function<bool(FileSystem&)>& calls);  // also after refuseCalls(); they count as one

  FileRef open(const std::string& path, OpenMode mode) override;
  std::vector<DirectoryEntry> list(const std::string& directory) override;
  bool exists(const std::string& path) override;
  bool isLink(const std::string& path) override;
  void makeDirectory(const std::string& path) override;
  void removeDirectory(const std::string& path) override;
  void remove(const std::string& path) override;
  void rename(const std::string& from, const std::string& to) override;
  void syncDirectory(const std::string& path) override;
  DiskSpace space(const std::string& path) override;
  Mount mountOf(const std::string& path) override;
  void setModified(const std::string& path, WallMs time) override;
  std::optional<std::unique_ptr<FileLock>> lock(const std::string& path, int64_t* holder) override;

 private:
  class Call;
  class WatchedFile;
  struct Running {
    std::atomic<uint32_t> inPools = 0, inEventLoops = 0;
  };

  Call begin(const std::string& path);  // throws after refuseCalls()

  FileSystem& system_;
  const DiskIndex disk_;
  std::array<Running, kTicksMax + 2> running_;  // by the tick in which they began
  std::atomic<uint32_t> tick_ = 0;              // an index into that
  uint32_t ticksSinceHang_ = 0;
  std::atomic<bool> hasHung_ = false, hasFailedSinceHang_ = false, isRefusing_ = false;
  std::mutex mutex_;  // for dropped_
  std::vector<FileRef> dropped_;
};

}  // namespace mq
