#include "runtime/uv/ring.h"

#include <dlfcn.h>
#include <gnu/lib-names.h>
#include <liburing.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include <cerrno>
#include <cstring>

#include <kj/debug.h>

#include "base/check.h"
#include "runtime/uv/uv_shard.h"

namespace mq {
namespace {

// A preloaded library that traces syncs, or makes them fail, cannot see what io_uring does.
bool areSyncsIntercepted() {
  void* libc = ::dlopen(LIBC_SO, RTLD_LAZY | RTLD_NOLOAD);
  if (libc == nullptr) return false;
  KJ_DEFER(::dlclose(libc));
  const auto isReplaced = [libc](const char* name) { return ::dlsym(libc, name) != ::dlsym(RTLD_DEFAULT, name); };
  return isReplaced("fdatasync") || isReplaced("pwritev") || isReplaced("pwritev64");
}

// Elsewhere RWF_DSYNC may be dropped: FUSE and virtiofs send no sync for an asynchronous direct write.
bool isOnExt4OrXfs(const File& file) {
  struct statfs system{};
  return ::fstatfs(file.descriptor(), &system) == 0 &&
         (system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC);
}

class Ring final : public SyncedWriter {
 public:
  explicit Ring(UvShard& shard) : shard_(shard) {}
  KJ_DISALLOW_COPY(Ring);

  ~Ring() noexcept(false) override {
    if (poll_ == nullptr) return;
    closeHandle(poll_);
    io_uring_cqe* completion = nullptr;
    while (done_ && ::io_uring_wait_cqe(&ring_, &completion) == -EINTR) {
    }
    ::io_uring_queue_exit(&ring_);
  }

  int open() {  // returns an error number, or 0
    // The kernel then does not interrupt a running loop for a completion. Linux before 5.19 refuses the flag.
    int result = ::io_uring_queue_init(1, &ring_, IORING_SETUP_COOP_TASKRUN);
    if (result == -EINVAL) result = ::io_uring_queue_init(1, &ring_, 0);
    if (result != 0) return -result;
    poll_ = new uv_poll_t;
    const int failed = uv_poll_init(shard_.port().loop(), poll_, ring_.ring_fd);
    MQ_CHECK(failed == 0, failed);
    poll_->data = this;
    uv_poll_start(poll_, UV_READABLE, [](uv_poll_t* poll, int, int) { static_cast<Ring*>(poll->data)->reap(); });
    return 0;
  }

  void write(FileRef file, uint64_t offset, Bytes bytes, Done done) override {
    MQ_CHECK(!done_);
    file_ = std::move(file);
    length_ = bytes.size();
    done_ = std::move(done);
    if (checked_.lock() != file_) {
      if (!isOnExt4OrXfs(*file_)) return finish(notWritten("the file system is neither ext4 nor XFS"));
      checked_ = file_;
    }
    // After a failed submission the entry stays in the queue, so the ring must never be entered again.
    if (!isBroken_) {
      io_uring_sqe* entry = ::io_uring_get_sqe(&ring_);
      ::io_uring_prep_write(entry, file_->descriptor(), bytes.data(), static_cast<unsigned>(bytes.size()), offset);
      entry->rw_flags = RWF_DSYNC;
      isBroken_ = ::io_uring_submit(&ring_) != 1;
    }
    if (isBroken_) finish(failureOf(-EOPNOTSUPP));
  }

 private:
  void reap() {
    shard_.port().noteWork();
    io_uring_cqe* completion = nullptr;
    if (isBroken_ || ::io_uring_peek_cqe(&ring_, &completion) != 0) return;
    const int result = completion->res;
    ::io_uring_cqe_seen(&ring_, completion);
    finish(failureOf(result));
  }

  std::optional<kj::Exception> failureOf(int result) const {
    if (result == static_cast<int>(length_)) return std::nullopt;
    const bool wasNotDone = result >= 0 || result == -EOPNOTSUPP || result == -EINVAL || result == -EAGAIN ||
                            result == -EINTR || result == -ECANCELED;
    if (!wasNotDone) return ioError("write and sync", file_->path(), -result);
    return notWritten(result >= 0 ? "the write was short" : std::strerror(-result));
  }

  kj::Exception notWritten(const char* reason) const {
    return kj::Exception(kj::Exception::Type::UNIMPLEMENTED, __FILE__, __LINE__,
                         kj::str("io_uring did not write ", file_->path().c_str(), ": ", reason));
  }

  void finish(std::optional<kj::Exception> failure) {
    shard_.post(shard_.index(), [done = std::exchange(done_, nullptr), failure = std::move(failure)]() mutable {
      done(std::move(failure));
    });
    file_ = nullptr;
  }

  UvShard& shard_;
  io_uring ring_{};
  uv_poll_t* poll_ = nullptr;  // null until the ring is open
  bool isBroken_ = false;
  std::weak_ptr<File> checked_;  // the last file that was found on ext4 or XFS
  FileRef file_;                 // these three belong to the write in flight
  size_t length_ = 0;
  Done done_;
};

}  // namespace

std::unique_ptr<SyncedWriter> openRing(UvShard& shard) {
  std::string reason = "a preloaded library replaces the calls that write and sync";
  if (!areSyncsIntercepted()) {
    auto ring = std::make_unique<Ring>(shard);
    const int error = ring->open();
    if (error == 0) return ring;
    reason = std::strerror(error);
  }
  shard.log().info("io-uring-off", "shard {} does not use io_uring, so a thread writes its journal frames: {}",
                   shard.index(), reason);
  return nullptr;
}

}  // namespace mq
