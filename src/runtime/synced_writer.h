// SyncedWriter: writes to a file and syncs the write, without another thread. The real one uses io_uring.
// It belongs to one shard.
#pragma once
#include <functional>
#include <optional>

#include "runtime/file.h"

namespace mq {

class SyncedWriter {
 public:
  // Without a failure, the bytes survive a power loss. A failure is as in file.h, or of the type UNIMPLEMENTED: the
  // system did not do this write, or not all of it, and the caller must use File::write() and File::sync().
  using Done = std::move_only_function<void(std::optional<kj::Exception> failure)>;

  virtual ~SyncedWriter() noexcept(false) {}
  // `done` runs in a later turn, or is destroyed if the node ends first. The bytes must stay until then. A shard has
  // one such write at a time.
  virtual void write(FileRef file, uint64_t offset, Bytes bytes, Done done) = 0;
};

}  // namespace mq
