// powerloss.so: preloaded into a process, it writes down every change below $POWERLOSS_DIR and every sync, so that
// `powerloss apply` can undo what was not synced. It also makes syncs slow and syncs or writes fail. See README.md.
//
// The hooks are the calls that runtime/uv/file_system.cc makes. They reach the kernel by syscall().
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_set>

namespace {

// The journal's format and Faults are repeated in the script `powerloss`.
enum class Kind : uint32_t { firstSeen, synced, syncFailed, overwritten, created, removed, renamed };

struct Event {
  Kind kind;
  uint32_t isDirectory = 0;
  uint64_t inode = 0;
  uint64_t offset = 0;    // firstSeen, synced: the size of the file. overwritten: where the payload was.
  uint64_t syncedTo = 0;  // synced: the size of the journal when the sync began
  uint64_t parent = 0;    // created, removed, renamed: the directory that holds the (old) name
  uint64_t newParent = 0;
  uint64_t saved = 0;         // removed, renamed: the inode of the file that lost its name, linked in saved/; 0 if none
  uint64_t payloadBytes = 0;  // the old bytes, or the name, or the two names with a '/' between them
};

// Shared with `powerloss set`. A failure is an errno value; 0 means none.
struct Faults {
  std::atomic<uint64_t> syncDelayUs, failSync, failWrite;
};

[[noreturn]] void fatal(const char* what) {
  perror((std::string("powerloss.so: ") + what).c_str());
  abort();
}

int openDirectly(const std::string& path, int flags, mode_t mode = 0644) {
  return static_cast<int>(syscall(SYS_openat, AT_FDCWD, path.c_str(), flags, mode));
}

std::string realPath(const std::string& path) {
  std::array<char, PATH_MAX> buffer{};
  return realpath(path.c_str(), buffer.data()) != nullptr ? buffer.data() : "";
}

std::string descriptorPath(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

class Journal {
 public:
  Journal(const std::string& directory, const std::string& state) : directory_(realPath(directory)), state_(state) {
    if (directory_.empty()) fatal("POWERLOSS_DIR");
    for (const std::string& path : {state, state + "/saved"}) syscall(SYS_mkdirat, AT_FDCWD, path.c_str(), 0755);
    fd_ = openDirectly(state + "/journal", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC);
    const int faults = openDirectly(state + "/faults", O_RDWR | O_CREAT | O_CLOEXEC);
    if (fd_ < 0 || faults < 0 || syscall(SYS_ftruncate, faults, sizeof(Faults)) != 0) fatal("POWERLOSS_STATE");
    void* mapped = mmap(nullptr, sizeof(Faults), PROT_READ, MAP_SHARED, faults, 0);
    if (mapped == MAP_FAILED) fatal("map the faults");
    close(faults);
    faults_ = static_cast<const Faults*>(mapped);
  }

  const Faults& faults() const { return *faults_; }

  bool covers(int fd) const {
    std::array<char, PATH_MAX> path{};
    return readlink(descriptorPath(fd).c_str(), path.data(), path.size() - 1) > 0 && covers(path.data());
  }

  // Call before bytes [from, to) of a file are written or truncated away.
  void beforeChange(int fd, uint64_t from, uint64_t to) {
    const std::scoped_lock lock(mutex_);
    const struct stat file = statOf(fd);
    const auto size = static_cast<uint64_t>(file.st_size);
    if (seen_.insert(file.st_ino).second) append({.kind = Kind::firstSeen, .inode = file.st_ino, .offset = size});
    to = std::min(to, size);
    if (from >= to) return;
    std::string old(to - from, '\0');
    const int reader = openDirectly(descriptorPath(fd), O_RDONLY | O_CLOEXEC);
    if (reader < 0 || pread(reader, old.data(), old.size(), static_cast<off_t>(from)) < 0) fatal("read the old bytes");
    close(reader);
    append({.kind = Kind::overwritten, .inode = file.st_ino, .offset = from}, old);
  }

  // A sync covers what was done before it began, and only once it has returned.
  int sync(long call, int fd) {
    std::unique_lock lock(mutex_);
    const struct stat file = statOf(fd);
    Event event{.kind = Kind::synced,
                .inode = file.st_ino,
                .offset = static_cast<uint64_t>(file.st_size),
                .syncedTo = static_cast<uint64_t>(statOf(fd_).st_size)};
    lock.unlock();
    if (const uint64_t delay = faults_->syncDelayUs) usleep(static_cast<useconds_t>(delay));
    int error = S_ISREG(file.st_mode) ? static_cast<int>(faults_->failSync) : 0;
    if (error == 0 && syscall(call, fd) != 0) error = errno;
    if (error != 0) event.kind = Kind::syncFailed;
    lock.lock();
    append(event);
    errno = error;
    return error == 0 ? 0 : -1;
  }

  void afterCreate(const char* path) {
    const std::scoped_lock lock(mutex_);
    if (auto name = locate(path); name && name->inode != 0) append(eventOf(Kind::created, *name), name->last);
  }

  // Removals and renames are written down first: a kill may come between the two steps, and `apply` can see on the
  // disk whether the step was taken.
  int remove(const char* path, int flags) {
    const std::scoped_lock lock(mutex_);
    if (auto name = locate(path); name && name->inode != 0) {
      Event event = eventOf(Kind::removed, *name);
      event.saved = save(path, *name);
      append(event, name->last);
    }
    return static_cast<int>(syscall(SYS_unlinkat, AT_FDCWD, path, flags));
  }

  int rename(const char* from, const char* to) {
    const std::scoped_lock lock(mutex_);
    if (auto source = locate(from), target = locate(to); source && target && source->inode != 0) {
      Event event = eventOf(Kind::renamed, *source);
      event.newParent = target->parent;
      event.saved = save(to, *target);
      append(event, source->last + "/" + target->last);
    }
    return static_cast<int>(syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0));
  }

 private:
  struct Name {
    uint64_t parent;
    std::string last;
    uint64_t inode;  // 0 if the name does not exist
    bool isDirectory;
  };

  static struct stat statOf(int fd) {
    struct stat result{};
    if (fstat(fd, &result) != 0) fatal("fstat");
    return result;
  }

  static Event eventOf(Kind kind, const Name& name) {
    return {.kind = kind, .isDirectory = name.isDirectory, .inode = name.inode, .parent = name.parent};
  }

  bool covers(const std::string& path) const { return path == directory_ || path.starts_with(directory_ + "/"); }

  // Empty for a name outside the directory.
  std::optional<Name> locate(std::string path) const {
    while (path.size() > 1 && path.back() == '/') path.pop_back();
    const size_t last = path.rfind('/') + 1;  // 0 if there is no slash
    const std::string parentPath = realPath(path.substr(0, last) + ".");
    struct stat parent{};
    struct stat file{};
    if (!covers(parentPath) || stat(parentPath.c_str(), &parent) != 0) return std::nullopt;
    const bool exists = lstat(path.c_str(), &file) == 0;
    return Name{parent.st_ino, path.substr(last), exists ? file.st_ino : 0, exists && S_ISDIR(file.st_mode)};
  }

  // Gives a file that is about to lose its name a second one.
  uint64_t save(const char* path, const Name& name) const {
    if (name.inode == 0 || name.isDirectory) return 0;
    const std::string saved = state_ + "/saved/" + std::to_string(name.inode);
    if (link(path, saved.c_str()) != 0 && errno != EEXIST) fatal("link a file into POWERLOSS_STATE");
    return name.inode;
  }

  void append(Event event, const std::string& payload = {}) const {
    event.payloadBytes = payload.size();
    const std::array<iovec, 2> pieces{{{&event, sizeof event}, {const_cast<char*>(payload.data()), payload.size()}}};
    if (writev(fd_, pieces.data(), 2) != static_cast<ssize_t>(sizeof event + payload.size()))
      fatal("write the journal");
  }

  const std::string directory_;
  const std::string state_;
  int fd_ = -1;
  const Faults* faults_ = nullptr;
  std::mutex mutex_;
  std::unordered_set<uint64_t> seen_;
};

// Never destroyed: other threads may still write while the process exits.
Journal& journal() {
  static Journal* const instance = [] {
    const char* directory = getenv("POWERLOSS_DIR");
    const char* state = getenv("POWERLOSS_STATE");
    if (directory == nullptr || state == nullptr) fatal("POWERLOSS_DIR and POWERLOSS_STATE must be set");
    return new Journal(directory, state);
  }();
  return *instance;
}

// Sets errno if writes to this file are to fail.
bool writeFails(int fd) {
  const auto error = static_cast<int>(journal().faults().failWrite);
  if (error == 0 || !journal().covers(fd)) return false;
  errno = error;
  return true;
}

int syncFile(long call, int fd) {
  if (getenv("POWERLOSS_SKIP_DIRECT_SYNCS") != nullptr && (fcntl(fd, F_GETFL) & O_DIRECT) != 0) return 0;
  return journal().covers(fd) ? journal().sync(call, fd) : static_cast<int>(syscall(call, fd));
}

}  // namespace

#define HOOK extern "C" __attribute__((visibility("default")))

HOOK ssize_t pwritev64(int fd, const iovec* pieces, int count, off64_t offset) {
  if (writeFails(fd)) return -1;
  if (journal().covers(fd)) {
    uint64_t end = offset;
    for (int i = 0; i < count; i++) end += pieces[i].iov_len;
    journal().beforeChange(fd, offset, end);
  }
  return syscall(SYS_pwritev, fd, pieces, count, offset, 0);
}

HOOK ssize_t pwrite64(int fd, const void* data, size_t size, off64_t offset) {
  const iovec piece{const_cast<void*>(data), size};
  return pwritev64(fd, &piece, 1, offset);
}

HOOK int ftruncate64(int fd, off64_t size) noexcept {
  if (journal().covers(fd)) journal().beforeChange(fd, size, UINT64_MAX);
  return static_cast<int>(syscall(SYS_ftruncate, fd, size));
}

HOOK int fallocate64(int fd, int mode, off64_t offset, off64_t size) {
  return writeFails(fd) ? -1 : static_cast<int>(syscall(SYS_fallocate, fd, mode, offset, size));
}

HOOK int fsync(int fd) { return syncFile(SYS_fsync, fd); }

HOOK int fdatasync(int fd) { return syncFile(SYS_fdatasync, fd); }

HOOK int open64(const char* path, int flags, ...) {
  mode_t mode = 0;
  if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE) {
    va_list arguments;
    va_start(arguments, flags);
    mode = va_arg(arguments, mode_t);
    va_end(arguments);
  }
  const bool creates = (flags & O_CREAT) != 0 && access(path, F_OK) != 0;
  const int fd = openDirectly(path, flags & ~O_TRUNC, mode);
  if (fd >= 0 && creates) journal().afterCreate(path);
  if (fd >= 0 && (flags & O_TRUNC) != 0) std::ignore = ftruncate64(fd, 0);  // like O_TRUNC, it leaves a device alone
  return fd;
}

HOOK int mkdir(const char* path, mode_t mode) noexcept {
  if (syscall(SYS_mkdirat, AT_FDCWD, path, mode) != 0) return -1;
  journal().afterCreate(path);
  return 0;
}

HOOK int unlink(const char* path) noexcept { return journal().remove(path, 0); }

HOOK int rmdir(const char* path) noexcept { return journal().remove(path, AT_REMOVEDIR); }

HOOK int rename(const char* from, const char* to) noexcept { return journal().rename(from, to); }
