// capped_disk: a model of a cloud volume, served through FUSE as one file in memory. volumes.py puts a loop device
// on it.
//
// Reads and writes wait in one queue until both the cap of bytes and the cap of operations allow them, and then take
// a fixed latency. The program prints a line once the file is mounted, and ends with stdin. Each line of stdin is a
// command, which it answers with a line:
//
//   caps BYTES OPERATIONS    sets the caps per second; there are none at first
//   spin                     from now on, seeks and transfers take turns, and the cap of operations counts seeks
//   cache                    from now on, a write is durable only after a flush, and not when it completes
//   stall                    flushes do not complete
//   cut                      all requests complete, so that the file system can be unmounted, but none has a lasting
//   effect restore SURVIVAL SEED    see WriteCache::restorePower(); the answer is its result
#define FUSE_USE_VERSION 31
#include <fuse3/fuse_lowlevel.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <queue>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "write_cache.h"

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr size_t kDiskBytes = size_t{64} << 30;  // only what is written takes memory
constexpr auto kSavedUpMax = 20ms;               // an idle disk may catch up on this much of its caps

class Cap {
 public:
  void set(double perSecond) { perSecond_ = perSecond; }

  Clock::duration timeFor(double amount) const {
    return std::chrono::round<Clock::duration>(std::chrono::duration<double>(amount / perSecond_));
  }

  // Returns when the amount has passed.
  Clock::time_point take(double amount, Clock::time_point now) {
    usedUntil_ = std::max(usedUntil_, now - kSavedUpMax) + timeFor(amount);
    return usedUntil_;
  }

 private:
  double perSecond_ = INFINITY;
  Clock::time_point usedUntil_;
};

class Disk {
 public:
  Disk(std::span<char> contents, Clock::duration latency) : contents_(contents), latency_(latency), cache_(contents) {}

  static Disk& of(fuse_req_t request) { return *static_cast<Disk*>(fuse_req_userdata(request)); }

  void setCaps(double bytes, double operations) {
    bytes_.set(bytes);
    operations_.set(operations);
  }

  void read(fuse_req_t request, size_t offset, size_t size) { enqueue(request, range(offset, size), false); }

  void write(fuse_req_t request, size_t offset, std::span<const char> bytes) {
    const std::span<char> target = range(offset, bytes.size());
    if (isCaching_) cache_.beforeWrite(target);
    std::ranges::copy(bytes.first(target.size()), target.begin());
    enqueue(request, target, true);
  }

  // Takes no time. Whole pages go back to the system.
  void erase(size_t offset, size_t size) {
    const std::span<char> target = range(offset, size);
    if (isCaching_) cache_.beforeWrite(target);
    const auto page = static_cast<size_t>(getpagesize());
    const size_t head = std::min(target.size(), (page - offset % page) % page);
    const size_t whole = (target.size() - head) / page * page;
    std::ranges::fill(target.first(head), 0);
    std::ranges::fill(target.subspan(head + whole), 0);
    madvise(target.data() + head, whole, MADV_DONTNEED);
  }

  void flush(fuse_req_t request) {
    if (isStalled_) return stalled_.push_back(request);
    cache_.flush();
    fuse_reply_err(request, 0);
  }

  void startSpinning() { isSpinning_ = true; }
  void startCaching() { isCaching_ = true; }
  void stallFlushes() { isStalled_ = true; }

  void cutPower() {
    cache_.cutPower();
    isStalled_ = false;
    for (fuse_req_t request : std::exchange(stalled_, {})) flush(request);
  }

  size_t restorePower(double survival, unsigned seed) { return cache_.restorePower(survival, seed); }

  // Returns the time until the next transfer completes, if any waits.
  std::optional<std::chrono::nanoseconds> completeDue() {
    for (; !queue_.empty(); queue_.pop()) {
      const Transfer& next = queue_.front();
      if (const auto left = next.due - Clock::now(); left > 0ns) return left;
      if (next.isWrite) {
        fuse_reply_write(next.request, next.bytes.size());
      } else {
        fuse_reply_buf(next.request, next.bytes.data(), next.bytes.size());
      }
    }
    return std::nullopt;
  }

 private:
  struct Transfer {
    fuse_req_t request;
    std::span<char> bytes;
    bool isWrite;
    Clock::time_point due;
  };

  std::span<char> range(size_t offset, size_t size) const {
    const std::span<char> rest = contents_.subspan(std::min(offset, contents_.size()));
    return rest.first(std::min(size, rest.size()));
  }

  // Returns when the head has passed the bytes. A write to an idle disk has to wait for the next revolution.
  Clock::time_point passHead(std::span<char> bytes, bool isWrite, Clock::time_point now) {
    const ptrdiff_t skipped = bytes.data() - std::exchange(head_, bytes.data() + bytes.size());
    const Clock::duration seek = operations_.timeFor(1);
    const bool mustSeek = skipped < 0 || (isWrite && now > headFreeAt_);
    headFreeAt_ = std::max(headFreeAt_, now) + bytes_.timeFor(static_cast<double>(bytes.size())) +
                  (mustSeek ? seek : std::min(seek, bytes_.timeFor(static_cast<double>(skipped))));
    return headFreeAt_;
  }

  void enqueue(fuse_req_t request, std::span<char> bytes, bool isWrite) {
    const Clock::time_point now = Clock::now();
    if (isSpinning_) return queue_.push({request, bytes, isWrite, passHead(bytes, isWrite, now)});
    const auto allowed = std::max({now, bytes_.take(static_cast<double>(bytes.size()), now), operations_.take(1, now)});
    queue_.push({request, bytes, isWrite, allowed + latency_});
  }

  const std::span<char> contents_;
  const Clock::duration latency_;
  Cap bytes_, operations_;
  std::queue<Transfer> queue_;
  WriteCache cache_;
  const char* head_ = contents_.data();
  Clock::time_point headFreeAt_;
  bool isSpinning_ = false, isCaching_ = false, isStalled_ = false;
  std::vector<fuse_req_t> stalled_;
};

fuse_lowlevel_ops fileOperations() {
  fuse_lowlevel_ops file{};
  file.init = [](void*, fuse_conn_info* kernel) {
    kernel->max_background = 256;  // more than the loop device has in flight, so that the only queue is the Disk's
    kernel->congestion_threshold = kernel->max_background;
  };
  file.getattr = [](fuse_req_t request, fuse_ino_t inode, fuse_file_info*) {
    struct stat attributes = {};
    attributes.st_ino = inode;
    attributes.st_mode = S_IFREG | S_IRUSR | S_IWUSR;
    attributes.st_nlink = 1;
    attributes.st_size = kDiskBytes;
    fuse_reply_attr(request, &attributes, 86'400);
  };
  file.open = [](fuse_req_t request, fuse_ino_t, fuse_file_info* opened) {
    opened->direct_io = 1;
    fuse_reply_open(request, opened);
  };
  file.read = [](fuse_req_t request, fuse_ino_t, size_t size, off_t offset, fuse_file_info*) {
    Disk::of(request).read(request, offset, size);
  };
  file.write = [](fuse_req_t request, fuse_ino_t, const char* bytes, size_t size, off_t offset, fuse_file_info*) {
    Disk::of(request).write(request, offset, {bytes, size});
  };
  file.fsync = [](fuse_req_t request, fuse_ino_t, int, fuse_file_info*) { Disk::of(request).flush(request); };
  // A loop device turns discards and writes of zeros into this call.
  file.fallocate = [](fuse_req_t request, fuse_ino_t, int, off_t offset, off_t size, fuse_file_info*) {
    Disk::of(request).erase(offset, size);
    fuse_reply_err(request, 0);
  };
  return file;
}

// Returns false at the end of stdin, and after an invalid command.
bool runCommand(Disk& disk) {
  std::string command, answer = "done";
  if (!(std::cin >> command)) return false;
  double bytes = 0, operations = 0, survival = 0;
  unsigned seed = 0;
  if (command == "caps" && std::cin >> bytes >> operations && bytes > 0 && operations > 0) {
    disk.setCaps(bytes, operations);
  } else if (command == "spin") {
    disk.startSpinning();
  } else if (command == "cache") {
    disk.startCaching();
  } else if (command == "stall") {
    disk.stallFlushes();
  } else if (command == "cut") {
    disk.cutPower();
  } else if (command == "restore" && std::cin >> survival >> seed && survival >= 0 && survival <= 1) {
    answer = std::to_string(disk.restorePower(survival, seed));
  } else {
    std::cerr << "capped_disk: invalid command or arguments: " << command << "; capped_disk.cc lists the commands\n";
    return false;
  }
  std::cin.ignore();  // the end of the line
  std::cout << answer << '\n' << std::flush;
  return true;
}

void serve(fuse_session* session, Disk& disk) {
  std::array<pollfd, 2> inputs{{{fuse_session_fd(session), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
  fuse_buf message{};
  while (fuse_session_exited(session) == 0) {
    const std::chrono::nanoseconds wait = disk.completeDue().value_or(1h);
    const timespec timeout{.tv_sec = wait / 1s, .tv_nsec = (wait % 1s).count()};
    if (ppoll(inputs.data(), inputs.size(), &timeout, nullptr) <= 0) continue;
    if (inputs[1].revents != 0 && !runCommand(disk)) break;
    if (inputs[0].revents != 0 && fuse_session_receive_buf(session, &message) > 0)
      fuse_session_process_buf(session, &message);
  }
  std::free(message.mem);
}

}  // namespace

int main(int argc, char** argv) {
  std::string path;
  int latencyMicroseconds = 0;
  CLI::App app("A model of a cloud volume, as a file. Commands on stdin set its caps and cut its power.");
  app.add_option("file", path, "the mount point")->required()->check(CLI::ExistingFile);
  app.add_option("--latency-us", latencyMicroseconds, "of each read and write")->check(CLI::NonNegativeNumber);
  CLI11_PARSE(app, argc, argv);

  void* memory = mmap(nullptr, kDiskBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) {
    std::perror("capped_disk: cannot reserve addresses for the disk");
    return 1;
  }
  Disk disk({static_cast<char*>(memory), kDiskBytes}, std::chrono::microseconds(latencyMicroseconds));
  const fuse_lowlevel_ops operations = fileOperations();
  fuse_args arguments{.argc = 1, .argv = argv, .allocated = 0};
  fuse_session* session = fuse_session_new(&arguments, &operations, sizeof operations, &disk);
  if (session == nullptr || fuse_session_mount(session, path.c_str()) != 0) return 1;  // libfuse has said why
  std::setvbuf(stdin, nullptr, _IONBF, 0);  // ppoll() cannot see a line in a buffer
  std::cout << "mounted\n" << std::flush;
  serve(session, disk);
  fuse_session_unmount(session);
  fuse_session_destroy(session);
  fuse_opt_free_args(&arguments);
}
