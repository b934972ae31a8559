#include "runtime/watched_files.h"

#include <algorithm>
#include <exception>

namespace mq {
namespace {
thread_local bool isEventLoopThread = false;
}

void markEventLoopThread() { isEventLoopThread = true; }

class WatchedFiles::Call {
 public:
  explicit Call(WatchedFiles& files)
      : files_(files),
        count_(isEventLoopThread ? files.running_[files.tick_].inEventLoops : files.running_[files.tick_].inPools) {
    ++count_;
  }
  ~Call() {
    if (files_.hasHung_ && std::uncaught_exceptions() > exceptions_) files_.hasFailedSinceHang_ = true;
    --count_;
  }
  KJ_DISALLOW_COPY(Call);

  // In `call.on(x).f()`, the Call lasts until f() has returned.
  template <class Target>
  Target& on(Target& target) const {
    return target;
  }

 private:
  WatchedFiles& files_;
  std::atomic<uint32_t>& count_;
  const int exceptions_ = std::uncaught_exceptions();
};

class WatchedFiles::WatchedFile final : public File {
 public:
  WatchedFile(std::shared_ptr<WatchedFiles> files, FileRef file) : files_(std::move(files)), file_(std::move(file)) {}
  ~WatchedFile() override {
    if (works()) {
      const Call closing(*files_);
      file_ = nullptr;
    } else {
      const std::scoped_lock lock(files_->mutex_);
      files_->dropped_.push_back(std::move(file_));
    }
  }
  KJ_DISALLOW_COPY(WatchedFile);

  const std::string& path() const override { return file_->path(); }
  DiskIndex disk() const override { return files_->disk_; }
  std::optional<std::shared_ptr<void>> noteCall() const override {
    if (!works()) return std::nullopt;
    return std::make_shared<Call>(*files_);
  }
  int descriptor() const override { return file_->descriptor(); }

  size_t read(uint64_t offset, MutableBytes into) const override { return begin().on(*file_).read(offset, into); }
  size_t readCached(uint64_t offset, MutableBytes into) const override {
    return begin().on(*file_).readCached(offset, into);
  }
  void write(uint64_t offset, std::span<const Bytes> pieces) override { begin().on(*file_).write(offset, pieces); }
  void sync() override { begin().on(*file_).sync(); }
  void truncate(uint64_t size) override { begin().on(*file_).truncate(size); }
  void writeBack(uint64_t first, uint64_t end) override { begin().on(*file_).writeBack(first, end); }
  uint64_t size() const override { return begin().on(*file_).size(); }
  WallMs modified() const override { return begin().on(*file_).modified(); }
  WallMs created() const override { return begin().on(*file_).created(); }

  // These never throw.
  bool reserve(uint64_t size) override { return works() && Call(*files_).on(*file_).reserve(size); }
  void startSync() override {
    if (works()) Call(*files_).on(*file_).startSync();
  }
  void evict(uint64_t first, uint64_t end) override {
    if (works()) Call(*files_).on(*file_).evict(first, end);
  }
  void readAhead(uint64_t offset, uint64_t length) const override {
    if (works()) Call(*files_).on(*file_).readAhead(offset, length);
  }

 private:
  bool works() const { return !files_->isRefusing_; }
  Call begin() const { return files_->begin(path()); }

  const std::shared_ptr<WatchedFiles> files_;
  FileRef file_;
};

WatchedFiles::Call WatchedFiles::begin(const std::string& path) {
  if (!isRefusing_) return Call(*this);
  throw kj::Exception(
      kj::Exception::Type::FAILED, __FILE__, __LINE__,
      kj::str("cannot use ", path.c_str(), ": its disk ", hasHung_ ? "does not respond" : "has failed"));
}

WatchedFiles::Hang WatchedFiles::tick() {
  if (!hasHung_) {
    const auto oldest = static_cast<uint32_t>((tick_ + 2) % running_.size());
    tick_ = static_cast<uint32_t>((tick_ + 1) % running_.size());
    if (running_[oldest].inPools == 0 && running_[oldest].inEventLoops == 0) return Hang::none;
    hasHung_ = true;
    refuseCalls();
  }
  // No call begins any more. One that an event loop has just begun gets a moment to return.
  constexpr uint32_t kGraceTicks = 2;
  const bool isInLoop = std::ranges::any_of(running_, [](const Running& calls) { return calls.inEventLoops > 0; });
  if (++ticksSinceHang_ > kGraceTicks && isInLoop) return Hang::inEventLoop;
  return hasCalls() ? Hang::inPool : Hang::none;
}

bool WatchedFiles::hasCalls() const {
  return std::ranges::any_of(running_, [](const Running& calls) { return calls.inPools + calls.inEventLoops > 0; });
}

void WatchedFiles::closeDropped() {
  const Call closing(*this);
  std::vector<FileRef> files;  // closed after the lock is released
  const std::scoped_lock lock(mutex_);
  files.swap(dropped_);
}

bool WatchedFiles::runAnyway(const std::function<bool(FileSystem&)>& calls) {
  const Call running(*this);
  return calls(system_);
}

FileRef WatchedFiles::open(const std::string& path, OpenMode mode) {
  return std::make_shared<WatchedFile>(shared_from_this(), begin(path).on(system_).open(path, mode));
}
std::vector<DirectoryEntry> WatchedFiles::list(const std::string& directory) {
  return begin(directory).on(system_).list(directory);
}
bool WatchedFiles::exists(const std::string& path) { return begin(path).on(system_).exists(path); }
bool WatchedFiles::isLink(const std::string& path) { return begin(path).on(system_).isLink(path); }
void WatchedFiles::makeDirectory(const std::string& path) { begin(path).on(system_).makeDirectory(path); }
void WatchedFiles::removeDirectory(const std::string& path) { begin(path).on(system_).removeDirectory(path); }
void WatchedFiles::remove(const std::string& path) { begin(path).on(system_).remove(path); }
void WatchedFiles::rename(const std::string& from, const std::string& to) { begin(from).on(system_).rename(from, to); }
void WatchedFiles::syncDirectory(const std::string& path) { begin(path).on(system_).syncDirectory(path); }
DiskSpace WatchedFiles::space(const std::string& path) { return begin(path).on(system_).space(path); }
Mount WatchedFiles::mountOf(const std::string& path) { return begin(path).on(system_).mountOf(path); }
void WatchedFiles::setModified(const std::string& path, WallMs time) {
  begin(path).on(system_).setModified(path, time);
}
std::optional<std::unique_ptr<FileLock>> WatchedFiles::lock(const std::string& path, int64_t* holder) {
  return begin(path).on(system_).lock(path, holder);
}

}  // namespace mq
