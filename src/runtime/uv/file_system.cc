#include "runtime/uv/file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <utility>

#include "runtime/uv/recent_ranges.h"

namespace mq {

namespace {

// Fresh page-cache pages cost 0.2 CPU s per GB in writes of 64-256 KiB, and up to 1.6 in writes of 1 MiB, where the
// kernel looks hard for large folios. So a write ends at the second multiple of this, at the latest.
constexpr size_t kFolioBytes = 256 * 1024;
constexpr size_t kPiecesMax = 64;

// Reserving may have to read the file system's bitmaps, behind all that is being written back, and its caller is a
// loop. After such a wait nobody reserves for a hundred times as long: a plain write leaves that to the kernel.
constexpr Duration kSlowReserve = 20ms;
constexpr Duration kReservePauseMax = 60s;
std::atomic<std::chrono::steady_clock::time_point> reserveFrom;

// A read with RWF_NOWAIT that misses still starts to load its pages, so a caller that samples a range would soon find
// each sample cached and nothing between them. After a miss, or where the flag is refused, so many reads ask mincore().
constexpr int kCarefulAfterOpen = 64, kCarefulAfterMiss = 1024;  // reads that ask mincore()

// That costs more than a small read. So a node that reads only from the cache is careful just once after each open.
constexpr Duration kColdAfterMiss = 60s;
std::atomic<std::chrono::steady_clock::time_point> coldUntil;

int noteMiss() {
  coldUntil = std::chrono::steady_clock::now() + kColdAfterMiss;
  return kCarefulAfterMiss;
}

class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

// How a file system, an older kernel or a sandbox declines a call or a flag.
bool isRefusal(int error) { return error == EINVAL || error == EOPNOTSUPP || error == ENOSYS || error == EPERM; }

// After EINVAL, the user of a file with direct I/O repeats the call without it.
int errorOfCall(bool isDirect) { return isDirect && isRefusal(errno) ? EINVAL : errno; }

Descriptor openDescriptor(const std::string& path, int flags, mode_t mode = 0644) {
  for (;;) {
    int fd = ::open(path.c_str(), flags | O_CLOEXEC, mode);
    if (fd >= 0) return Descriptor(fd);
    if (errno != EINTR) throw ioError("open", path, errorOfCall((flags & O_DIRECT) != 0));
  }
}

WallMs modifiedOf(const struct stat& status) {
  return WallMs(status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000);
}

class RealFile final : public File {
 public:
  RealFile(std::string path, Descriptor descriptor, bool isDirect)
      : path_(std::move(path)), descriptor_(std::move(descriptor)), isDirect_(isDirect) {}

  const std::string& path() const override { return path_; }
  int descriptor() const override { return descriptor_.get(); }

  size_t read(uint64_t offset, MutableBytes into) const override {
    const size_t done = readFully(offset, into);
    if (done == 0) return 0;
    // A byte that was just read is in memory. mincore() denies that on ZFS, and a sandbox may refuse the call.
    if (hasMissed_.load() && hasMissed_.exchange(false)) isCacheHidden_ = residentBytes(offset + done - 1, 1) == 0;
    if (isCacheHidden_) recent_.add(offset, offset + done);
    return done;
  }

  size_t readCached(uint64_t offset, MutableBytes into) const override {
    constexpr auto kRelaxed = std::memory_order_relaxed;
    // The kernel's read-ahead would pass the disk's scheduler.
    if (!isReadAheadOff_.exchange(true, kRelaxed)) ::posix_fadvise(descriptor_.get(), 0, 0, POSIX_FADV_RANDOM);
    if (const int left = carefulReads_.load(kRelaxed); left > 0) {
      const size_t resident = isCacheHidden_ ? std::min<uint64_t>(recent_.bytesFrom(offset), into.size())
                                             : residentBytes(offset, into.size());
      const bool isMiss = resident < into.size() && offset + resident < size();
      if (isMiss) hasMissed_ = true;
      carefulReads_.store(isMiss ? noteMiss() : left - 1, kRelaxed);
      return readFully(offset, into.first(resident));
    }
    size_t done = 0;
    while (done < into.size()) {
      iovec rest{into.data() + done, into.size() - done};
      ssize_t count = ::preadv2(descriptor_.get(), &rest, 1, static_cast<off_t>(offset + done), RWF_NOWAIT);
      if (count > 0) {
        done += static_cast<size_t>(count);
      } else if (count == 0) {
        break;
      } else if (errno == EAGAIN || isRefusal(errno)) {
        const bool isMiss = errno == EAGAIN;
        carefulReads_.store(isMiss ? noteMiss() : kCarefulAfterMiss, kRelaxed);
        if (isMiss) hasMissed_ = true;
        return isMiss ? done : readCached(offset, into);
      } else if (errno != EINTR) {
        return read(offset, into);  // tells the error
      }
    }
    return done;
  }

  void write(uint64_t offset, std::span<const Bytes> pieces) override {
    size_t piece = 0, within = 0;  // the next byte to write
    for (;;) {
      iovec vectors[kPiecesMax];
      size_t count = 0, bytes = 0;
      // Cuts fall between folios, and a batch of the usual size needs none.
      const size_t bytesMax = isDirect_ ? SIZE_MAX : 2 * kFolioBytes - offset % kFolioBytes;
      for (size_t p = piece, skip = within; p < pieces.size() && count < kPiecesMax && bytes < bytesMax; ++p) {
        size_t length = std::min(pieces[p].size() - skip, bytesMax - bytes);
        if (length > 0) vectors[count++] = {const_cast<uint8_t*>(pieces[p].data()) + skip, length};
        bytes += length;
        skip = 0;
      }
      if (bytes == 0) return;
      ssize_t wrote = ::pwritev(descriptor_.get(), vectors, static_cast<int>(count), static_cast<off_t>(offset));
      if (wrote < 0) {
        if (errno == EINTR) continue;
        throw ioError("write", path_, errorOfCall(isDirect_));
      }
      if (wrote == 0) throw ioError("write", path_, EIO);
      if (isCacheHidden_) recent_.add(offset, offset + static_cast<uint64_t>(wrote));
      offset += static_cast<uint64_t>(wrote);
      for (auto left = static_cast<size_t>(wrote); piece < pieces.size();) {
        size_t step = std::min(left, pieces[piece].size() - within);
        within += step;
        left -= step;
        if (within < pieces[piece].size()) break;
        ++piece;
        within = 0;
      }
    }
  }

  void sync() override {
    // Once: after a failure the kernel may report success for pages that it has dropped.
    if (::fdatasync(descriptor_.get()) != 0) throw ioError("sync", path_, errno);
  }

  // sync() reports the errors of this write-back.
  void startSync() override { ::sync_file_range(descriptor_.get(), 0, 0, SYNC_FILE_RANGE_WRITE); }

  void writeBack(uint64_t first, uint64_t end) override {
    const int failed = ::sync_file_range(descriptor_.get(), static_cast<off_t>(first), static_cast<off_t>(end - first),
                                         SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
    if (failed == 0) return;
    const int error = errno;
    // Without flags the call touches no disk. If even that fails, a sandbox refuses it, and sync() does all the work.
    const bool isRefused = error != EIO && ::sync_file_range(descriptor_.get(), 0, 0, 0) != 0;
    if (error != ENOSYS && !isRefused) throw ioError("sync", path_, error);
  }

  void truncate(uint64_t size) override {
    while (::ftruncate(descriptor_.get(), static_cast<off_t>(size)) != 0) {
      if (errno != EINTR) throw ioError("truncate", path_, errno);
    }
  }

  bool reserve(uint64_t size) override {
    const auto began = std::chrono::steady_clock::now();
    const uint64_t from = this->size();
    if (size <= from || began < reserveFrom.load()) return size <= from;
    int failed = 0;
    do {
      failed = ::fallocate(descriptor_.get(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(from),
                           static_cast<off_t>(size - from));
    } while (failed != 0 && errno == EINTR);
    if (const Duration took = std::chrono::steady_clock::now() - began; took > kSlowReserve)
      reserveFrom = began + std::min(100 * took, kReservePauseMax);
    return failed == 0;
  }

  void evict(uint64_t first, uint64_t end) override {
    if (first >= end) return;
    if (isCacheHidden_) recent_.remove(first, end);
    ::posix_fadvise(descriptor_.get(), static_cast<off_t>(first), static_cast<off_t>(end - first), POSIX_FADV_DONTNEED);
  }

  void readAhead(uint64_t offset, uint64_t length) const override {
    constexpr uint64_t kLeastBytes = 256_KiB;  // one call reads no more than the device takes in one request
    for (uint64_t done = 0; done < length; done += kLeastBytes)
      ::posix_fadvise(descriptor_.get(), static_cast<off_t>(offset + done), static_cast<off_t>(length - done),
                      POSIX_FADV_WILLNEED);
  }

  WallMs created() const override {
    struct statx status;
    if (::statx(descriptor_.get(), "", AT_EMPTY_PATH, STATX_BTIME, &status) != 0 ||
        (status.stx_mask & STATX_BTIME) == 0 || status.stx_btime.tv_sec == 0)
      return kNoTimestamp;
    return WallMs(status.stx_btime.tv_sec * 1000 + status.stx_btime.tv_nsec / 1'000'000);
  }

  uint64_t size() const override { return static_cast<uint64_t>(status().st_size); }
  WallMs modified() const override { return modifiedOf(status()); }

 private:
  struct stat status() const {
    struct stat found;
    if (::fstat(descriptor_.get(), &found) != 0) throw ioError("stat", path_, errno);
    return found;
  }

  size_t readFully(uint64_t offset, MutableBytes into) const {
    size_t done = 0;
    while (done < into.size()) {
      ssize_t count =
          ::pread(descriptor_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
      if (count == 0) break;
      if (count > 0) {
        done += static_cast<size_t>(count);
      } else if (errno != EINTR) {
        throw ioError("read", path_, errno);
      }
    }
    return done;
  }

  // How many of these bytes, from the first on, are in the page cache. None if the system does not tell.
  size_t residentBytes(uint64_t offset, size_t length) const {
    const auto page = static_cast<size_t>(::getpagesize());
    const size_t before = offset % page, span = before + length;
    void* mapping =
        ::mmap(nullptr, span, PROT_READ, MAP_SHARED, descriptor_.get(), static_cast<off_t>(offset - before));
    if (mapping == MAP_FAILED) return 0;
    std::vector<unsigned char> pages(span / 4096 + 1);  // qemu answers in its host's pages, which may be smaller
    const bool isTold = ::mincore(mapping, span, pages.data()) == 0;
    pages.resize((span + page - 1) / page);
    ::munmap(mapping, span);
    if (!isTold) return 0;
    const auto missing = std::ranges::find_if(pages, [](unsigned char state) { return (state & 1) == 0; });
    return std::clamp(static_cast<size_t>(missing - pages.begin()) * page, before, span) - before;
  }

  const std::string path_;
  const Descriptor descriptor_;
  const bool isDirect_;
  mutable std::atomic<bool> isReadAheadOff_ = false;
  mutable std::atomic<int> carefulReads_ = std::chrono::steady_clock::now() < coldUntil.load() ? kCarefulAfterOpen : 1;
  mutable std::atomic<bool> hasMissed_ = false, isCacheHidden_ = false;
  mutable RecentRanges recent_;  // only while the cache is hidden
};

class RealLock final : public FileLock {
 public:
  explicit RealLock(Descriptor descriptor) : descriptor_(std::move(descriptor)) {}

 private:
  const Descriptor descriptor_;  // closing it unlocks
};

class RealFileSystem final : public FileSystem {
 public:
  FileRef open(const std::string& path, OpenMode mode) override {
    int flags = mode == OpenMode::read ? O_RDONLY : O_RDWR;
    if (mode == OpenMode::create) flags |= O_CREAT;
    if (mode == OpenMode::createNew) flags |= O_CREAT | O_EXCL;
    if (mode == OpenMode::direct) flags |= O_DIRECT;
    Descriptor descriptor = openDescriptor(path, flags);
    // Only the file's owner may set this flag. open() would create the file before it refuses.
    if (mode != OpenMode::read) ::fcntl(descriptor.get(), F_SETFL, (flags & O_DIRECT) | O_NOATIME);
    return std::make_shared<RealFile>(path, std::move(descriptor), mode == OpenMode::direct);
  }

  FileRef createPrivate(const std::string& path) override {
    return std::make_shared<RealFile>(path, openDescriptor(path, O_RDWR | O_CREAT | O_EXCL, 0600), false);
  }

  bool makePrivate(const std::string& path) override {
    constexpr mode_t kOthers = S_IRWXG | S_IRWXO;
    struct stat status;
    if (::stat(path.c_str(), &status) != 0) return false;
    return (status.st_mode & kOthers) == 0 || ::chmod(path.c_str(), status.st_mode & ALLPERMS & ~kOthers) == 0;
  }

  std::vector<DirectoryEntry> list(const std::string& directory) override {
    std::unique_ptr<DIR, int (*)(DIR*)> open(::opendir(directory.c_str()), &::closedir);
    if (open == nullptr) throw ioError("list", directory, errno);
    std::vector<DirectoryEntry> entries;
    for (;;) {
      errno = 0;
      dirent* found = ::readdir(open.get());
      if (found == nullptr) {
        if (errno != 0) throw ioError("list", directory, errno);
        break;
      }
      std::string name = found->d_name;
      if (name == "." || name == "..") continue;
      struct stat status;
      if (::fstatat(::dirfd(open.get()), name.c_str(), &status, 0) != 0) {
        if (errno == ENOENT) continue;  // gone meanwhile, or a link to nowhere
        throw ioError("look at", directory + "/" + name, errno);
      }
      uint64_t size = S_ISREG(status.st_mode) ? static_cast<uint64_t>(status.st_size) : 0;
      entries.push_back({.name = std::move(name),
                         .isDirectory = S_ISDIR(status.st_mode),
                         .size = size,
                         .modified = modifiedOf(status)});
    }
    std::ranges::sort(entries, {}, &DirectoryEntry::name);
    return entries;
  }

  bool exists(const std::string& path) override {
    struct stat status;
    if (::stat(path.c_str(), &status) == 0) return true;
    if (errno == ENOENT || errno == ENOTDIR) return false;
    throw ioError("look at", path, errno);
  }

  bool isLink(const std::string& path) override {
    struct stat status;
    if (::lstat(path.c_str(), &status) == 0) return S_ISLNK(status.st_mode);
    if (errno == ENOENT || errno == ENOTDIR) return false;
    throw ioError("look at", path, errno);
  }

  void makeDirectory(const std::string& path) override {
    if (::mkdir(path.c_str(), 0755) == 0) return;
    int error = errno;
    if (error == ENOENT) {
      size_t slash = path.find_last_not_of('/');
      slash = slash == std::string::npos ? slash : path.rfind('/', slash);
      if (slash != std::string::npos && slash > 0) {
        makeDirectory(path.substr(0, slash));
        if (::mkdir(path.c_str(), 0755) == 0) return;
        error = errno;
      }
    }
    struct stat status;
    if (error == EEXIST && ::stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode)) return;
    throw ioError("make directory", path, error);
  }

  void removeDirectory(const std::string& path) override {
    if (::rmdir(path.c_str()) != 0) throw ioError("remove directory", path, errno);
  }

  void remove(const std::string& path) override {
    if (::unlink(path.c_str()) != 0) throw ioError("remove", path, errno);
  }

  void rename(const std::string& from, const std::string& to) override {
    if (::rename(from.c_str(), to.c_str()) == 0) return;
    const int error = errno;
    struct stat status{};
    if (error != EXDEV || ::lstat(from.c_str(), &status) != 0 || !S_ISDIR(status.st_mode))
      throw ioError(("rename to " + to + " the file").c_str(), from, error);
    // overlayfs does not rename a directory that came with the image, but it renames its files. They go in the order of
    // their names, so after a crash the rest of a partition still has its partition.metadata.
    makeDirectory(to);
    for (const DirectoryEntry& entry : list(from)) rename(from + "/" + entry.name, to + "/" + entry.name);
    syncDirectory(to);
    removeDirectory(from);
  }

  void syncDirectory(const std::string& path) override {
    Descriptor directory = openDescriptor(path, O_RDONLY | O_DIRECTORY);
    if (::fsync(directory.get()) != 0) throw ioError("sync directory", path, errno);
  }

  DiskSpace space(const std::string& path) override {
    struct statvfs status;
    while (::statvfs(path.c_str(), &status) != 0) {
      if (errno != EINTR) throw ioError("read the free space of", path, errno);
    }
    struct statfs kind;
    if (::statfs(path.c_str(), &kind) != 0) kind.f_type = 0;
    return {
        .total = static_cast<uint64_t>(status.f_blocks) * status.f_frsize,
        .available = static_cast<uint64_t>(status.f_bavail) * status.f_frsize,
        .isInMemory = kind.f_type == TMPFS_MAGIC,
        // btrfs and ZFS copy on write, and overlayfs or a network file system may lie on either.
        .keepsReservations = kind.f_type == EXT4_SUPER_MAGIC || kind.f_type == XFS_SUPER_MAGIC,
        .reserved = static_cast<uint64_t>(status.f_bfree - std::min(status.f_bfree, status.f_bavail)) * status.f_frsize,
        .inodePercent = status.f_files <= status.f_favail
                            ? 0
                            : static_cast<uint32_t>((status.f_files - status.f_favail) * 100 / status.f_files)};
  }

  Mount mountOf(const std::string& path) override {
    struct stat own, parent;
    if (::stat(path.c_str(), &own) != 0 || ::stat((path + "/..").c_str(), &parent) != 0)
      throw ioError("look at", path, errno);
    struct statx more;  // only this tells of a bind mount
    const bool isBound =
        ::statx(AT_FDCWD, path.c_str(), 0, 0, &more) == 0 && (more.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    return {.device = own.st_dev, .isRoot = isBound || own.st_dev != parent.st_dev};
  }

  void setModified(const std::string& path, WallMs time) override {
    if (time < WallMs(0)) return;
    const timespec times[] = {{0, UTIME_OMIT}, {time.value() / 1000, time.value() % 1000 * 1'000'000}};
    // Only the file's owner may choose the time. A later one can only delay retention.
    if (::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0 && !isRefusal(errno) && errno != EACCES)
      throw ioError("set the time of", path, errno);
  }

  std::optional<std::unique_ptr<FileLock>> lock(const std::string& path, int64_t* holder) override {
    Descriptor file = openDescriptor(path, O_RDWR | O_CREAT);
    char text[32] = {};
    while (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno == EINTR) continue;
      if (errno != EWOULDBLOCK) throw ioError("lock", path, errno);
      ssize_t count = ::pread(file.get(), text, sizeof text - 1, 0);
      if (holder != nullptr && count > 0) std::from_chars(text, text + count, *holder);
      return std::nullopt;
    }
    // The pid is a courtesy to whoever is refused; the lock holds without it, even on a full disk.
    auto end = std::to_chars(text, text + sizeof text - 1, ::getpid()).ptr;
    *end++ = '\n';
    if (::ftruncate(file.get(), 0) == 0) {
      [[maybe_unused]] ssize_t wrote = ::pwrite(file.get(), text, static_cast<size_t>(end - text), 0);
    }
    return std::make_unique<RealLock>(std::move(file));
  }
};

}  // namespace

std::unique_ptr<FileSystem> realFileSystem() { return std::make_unique<RealFileSystem>(); }

}  // namespace mq
