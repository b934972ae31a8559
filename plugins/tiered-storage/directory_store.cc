#include "directory_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <random>
#include <system_error>
#include <utility>
#include <vector>

#include "text.h"

namespace mq::stores {
namespace {

constexpr size_t kCopyBytes = 1 << 20;
constexpr std::string_view kTemporaryPrefix = ".tmp-";
constexpr std::chrono::hours kTemporaryAgeMax = 24h;  // an older temporary file belongs to no running put

[[noreturn]] void failFromErrno(std::string_view action) {
  const int error = errno;
  const std::string reason = std::generic_category().message(error);
  switch (error) {
    case ENOSPC:
    case EDQUOT: fail(MQ_REFUSED, "cannot {}: {}; free some space in the store", action, reason);
    case EACCES:
    case EPERM:
    case EROFS: fail(MQ_REFUSED, "cannot {}: {}; let the broker's user read and write the directory", action, reason);
    case EISDIR:
    case ENOTDIR:
    case EFBIG:
    case ELOOP:
    case EXDEV:
    case ENAMETOOLONG: fail(MQ_REFUSED, "cannot {}: {}; check the store's URL and its directory", action, reason);
    default: fail(MQ_TRY_AGAIN, "cannot {}: {}; check the store's file system", action, reason);
  }
}

class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    const int error = errno;
    if (number_ >= 0) ::close(number_);
    errno = error;
  }
  explicit operator bool() const { return number_ >= 0; }
  int get() const { return number_; }
  int release() { return std::exchange(number_, -1); }

 private:
  int number_;
};

// "a/b/c" is in the folder "a/b/", and "a" is in the root, "".
std::string folderOf(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  return std::string(path.substr(0, path.rfind('/') + 1));
}

// Empty if the folder does not exist.
Descriptor openFolder(const Descriptor& root, const std::string& folder) {
  Descriptor opened(::openat(root.get(), folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened && errno != ENOENT && errno != ENOTDIR) failFromErrno("open a folder");
  return opened;
}

void syncFolder(const Descriptor& root, const std::string& folder) {
  const Descriptor opened = openFolder(root, folder);
  if (opened && ::fsync(opened.get()) != 0) failFromErrno("sync a folder");
}

// Visits the entries of a folder whose names begin with `prefix`, except those that vanish meanwhile.
void visitFolder(const Descriptor& root, const std::string& folder, std::string_view prefix,
                 const std::function<void(const std::string& name, const struct stat&)>& visit) {
  Descriptor opened = openFolder(root, folder);
  if (!opened) return;
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(opened.get()), ::closedir);
  if (!entries) failFromErrno("read a folder");
  const int number = opened.release();
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(entries.get());
    if (entry == nullptr) break;
    if (!std::string_view(entry->d_name).starts_with(prefix)) continue;
    struct stat status{};
    if (::fstatat(number, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
      visit(entry->d_name, status);
    } else if (errno != ENOENT) {
      failFromErrno("inspect a file");
    }
  }
  if (errno != 0 && errno != ENOENT) failFromErrno("read a folder");
}

// The file of a put until it is complete. Where the file system allows, it has no name, so a crash leaves nothing.
class TemporaryFile {
 public:
  TemporaryFile(const Descriptor& root, bool needsName) : root_(root) {
    std::random_device random;
    name_ = fmt::format("{}{:08x}{:08x}", kTemporaryPrefix, random(), random());
    if (!needsName) file_ = Descriptor(::openat(root.get(), ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0666));
    if (file_) return;
    file_ = Descriptor(::openat(root.get(), name_.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0666));
    if (!file_) failFromErrno("create a file");
    hasName_ = true;
  }
  TemporaryFile(const TemporaryFile&) = delete;
  ~TemporaryFile() {
    if (hasName_) ::unlinkat(root_.get(), name_.c_str(), 0);
  }

  void append(std::span<const char> bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) failFromErrno("write the file");
      if (written > 0) bytes = bytes.subspan(written);
    }
  }

  // Makes the content and the name durable. False: the file has no name, and cannot be given one.
  bool publish(Deadline deadline, const std::string& key) {
    if (::fsync(file_.get()) != 0) failFromErrno("sync the file");
    const std::string self = fmt::format("/proc/self/fd/{}", file_.get());
    if (!hasName_ && ::linkat(AT_FDCWD, self.c_str(), root_.get(), name_.c_str(), AT_SYMLINK_FOLLOW) != 0) {
      if (errno == EIO || errno == ENOSPC || errno == EDQUOT) failFromErrno("name the file");
      return false;
    }
    hasName_ = true;
    // A remove deletes empty folders, and so may delete one that this put has just created.
    while (::renameat(root_.get(), name_.c_str(), root_.get(), key.c_str()) != 0) {
      if (errno != ENOENT || ::faccessat(root_.get(), name_.c_str(), F_OK, 0) != 0) failFromErrno("rename the file");
      deadline.check();
      createFolders(key);
    }
    hasName_ = false;
    // All the way up: another put may have created a folder and not synced it yet.
    for (std::string folder = key; !folder.empty();) syncFolder(root_, folder = folderOf(folder));
    return true;
  }

 private:
  void createFolders(const std::string& key) {
    for (size_t end = key.find('/'); end != std::string::npos; end = key.find('/', end + 1)) {
      const std::string folder = key.substr(0, end);
      if (::mkdirat(root_.get(), folder.c_str(), 0777) != 0 && errno != EEXIST && errno != ENOENT)
        failFromErrno("create a folder");
    }
  }

  const Descriptor& root_;
  std::string name_;
  Descriptor file_;
  bool hasName_ = false;
};

class DirectoryStore final : public Store {
 public:
  explicit DirectoryStore(std::string path) : path_(std::move(path)) {}

  void put(Deadline deadline, const std::string& key, const Content& content) override {
    const Descriptor root = openRoot();
    if (!hasRemovedTemporaries_.exchange(true)) removeOldTemporaries(root);
    TemporaryFile file(root, refusesLinks_);
    std::vector<char> buffer(std::min<uint64_t>(content.size, kCopyBytes));
    for (uint64_t offset = 0; offset < content.size; offset += buffer.size()) {
      deadline.check();
      buffer.resize(std::min<uint64_t>(buffer.size(), content.size - offset));
      content.read(offset, buffer);
      file.append(buffer);
    }
    if (file.publish(deadline, key)) return;
    refusesLinks_ = true;
    put(deadline, key, content);
  }

  Copied get(Deadline deadline, const std::string& key, uint64_t offset, std::span<char> buffer) override {
    const Descriptor file(::openat(openRoot().get(), key.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file && (errno == ENOENT || errno == ENOTDIR)) fail(MQ_NOT_FOUND, "the object does not exist");
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0) failFromErrno("open the file");
    if (!S_ISREG(status.st_mode)) fail(MQ_NOT_FOUND, "the object is not a regular file");
    Copied copied{.objectSize = static_cast<uint64_t>(status.st_size)};
    const size_t wanted = std::min<uint64_t>(buffer.size(), copied.objectSize - std::min(offset, copied.objectSize));
    while (copied.bytes < wanted) {
      deadline.check();
      const ssize_t count = ::pread(file.get(), &buffer[copied.bytes], std::min(wanted - copied.bytes, kCopyBytes),
                                    static_cast<off_t>(offset + copied.bytes));
      if (count < 0 && errno != EINTR) failFromErrno("read the file");
      if (count == 0) fail(MQ_TRY_AGAIN, "the file shrank while it was read; check what else writes to the store");
      if (count > 0) copied.bytes += count;
      deadline.noteProgress();
    }
    return copied;
  }

  void remove(Deadline, const std::string& key) override {
    const Descriptor root = openRoot();
    if (::unlinkat(root.get(), key.c_str(), 0) != 0 && errno != ENOENT && errno != ENOTDIR)
      failFromErrno("delete the file");
    std::string folder = folderOf(key);
    while (!folder.empty() && ::unlinkat(root.get(), folder.c_str(), AT_REMOVEDIR) == 0) folder = folderOf(folder);
    syncFolder(root, folder);
  }

  void list(Deadline deadline, const std::string& prefix, const ListCallback& found) override {
    const Descriptor root = openRoot();
    std::vector<std::string> pending = {prefix};  // each is a folder, followed by the beginning of a name
    while (!pending.empty()) {
      const std::string next = std::move(pending.back());
      pending.pop_back();
      const std::string folder = next.substr(0, next.rfind('/') + 1);
      visitFolder(root, folder, next.substr(folder.size()), [&](const std::string& name, const struct stat& status) {
        deadline.check();
        if (name.starts_with('.') || name == "lost+found") return;
        if (S_ISDIR(status.st_mode)) pending.push_back(folder + name + "/");
        if (S_ISREG(status.st_mode))
          found({.key = folder + name,
                 .size = static_cast<uint64_t>(status.st_size),
                 .modifiedMs = status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000});
      });
    }
  }

 private:
  // Each call opens the root again, so a store that is mounted again works without a restart. The root is created at
  // first use only: a root that vanishes later is an outage, and must not look like an empty store.
  Descriptor openRoot() {
    const bool isCreated = !hasSeenRoot_ && ::mkdir(path_.c_str(), 0777) == 0;
    Descriptor root(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!root && errno == ENOENT) fail(MQ_REFUSED, "the directory {} does not exist; create or mount it", path_);
    if (!root) failFromErrno("open the directory");
    if (isCreated) syncFolder(root, "..");
    hasSeenRoot_ = true;
    return root;
  }

  static void removeOldTemporaries(const Descriptor& root) {
    const time_t limit = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now() - kTemporaryAgeMax);
    visitFolder(root, "", kTemporaryPrefix, [&](const std::string& name, const struct stat& status) {
      if (status.st_mtime < limit) ::unlinkat(root.get(), name.c_str(), 0);
    });
  }

  const std::string path_;
  std::atomic<bool> hasSeenRoot_ = false;
  std::atomic<bool> refusesLinks_ = false;
  std::atomic<bool> hasRemovedTemporaries_ = false;
};

}  // namespace

std::unique_ptr<Store> openDirectoryStore(std::string_view url) {
  std::string_view path = url;
  if (!removePrefix(path, "file://localhost")) removePrefix(path, "file://");
  const std::string decoded = percentDecode(path);
  if (!decoded.starts_with('/') || decoded.find_first_not_of('/') == std::string::npos || decoded.contains('\0'))
    fail(MQ_REFUSED, "the URL needs the absolute path of a directory, as in file:///srv/mq-tier");
  return std::make_unique<DirectoryStore>(decoded);
}

}  // namespace mq::stores
