// HangWatch: times the calls of all disks from a thread of its own.
//
// Shard 0 fails a disk whose call hangs in a pool. If an event loop hangs, only a restart helps the other disks. The
// thread then marks the disk and ends the process. The mark is a file of its own, because shard 0 may be writing
// `disks`.
#pragma once
#include <atomic>
#include <map>
#include <mutex>

#include "runtime/shard.h"
#include "runtime/watched_files.h"

namespace mq::storage {

class HangWatch {
 public:
  HangWatch(Shard& shard0, std::string home, Duration timeout);

  Duration tick() const { return timeout_ / WatchedFiles::kTicksMax; }
  std::string reason(const std::string& path) const;
  std::string markPath(const Uuid& disk) const { return fmt::format("{}/disk-hung-{}", home_, disk); }
  // A disk with the id zero gets no mark. A later call replaces an earlier one.
  void watch(DiskIndex disk, std::shared_ptr<WatchedFiles> files, std::string path, const Uuid& id);
  void noteStopped() { isStopped_ = true; }  // from now on any hung call ends the process, which would wait for it

 private:
  struct Watched {
    std::shared_ptr<WatchedFiles> files;
    std::string path;
    Uuid id;
  };
  bool check();

  FileSystem& system_;
  Logger& log_;
  const std::string home_;
  const Duration timeout_;
  std::atomic<bool> isStopped_ = false;
  std::mutex mutex_;  // for watched_
  std::map<DiskIndex, Watched> watched_;
  kj::Own<void> thread_;
};

}  // namespace mq::storage
