// HangWatch: times the calls of all disks from a thread of its own.
//
// Shard 0 takes a disk offline whose call hangs in a pool. If an event loop hangs, only a restart helps the other
// disks, so the thread ends the process.
#pragma once
#include <atomic>
#include <map>
#include <mutex>

#include "runtime/shard.h"
#include "runtime/watched_files.h"

namespace mq::storage {

class HangWatch {
 public:
  HangWatch(Shard& shard0, Duration timeout);

  Duration tick() const { return timeout_ / WatchedFiles::kTicksMax; }
  std::string reason(const std::string& path) const;
  void watch(DiskIndex disk, std::shared_ptr<WatchedFiles> files, std::string path);
  void noteStopped() { isStopped_ = true; }  // from now on any hung call ends the process, which would wait for it

 private:
  struct Watched {
    std::shared_ptr<WatchedFiles> files;
    std::string path;
  };
  bool check();

  Logger& log_;
  const Duration timeout_;
  std::atomic<bool> isStopped_ = false;
  std::mutex mutex_;  // for watched_
  std::map<DiskIndex, Watched> watched_;
  kj::Own<void> thread_;
};

}  // namespace mq::storage
