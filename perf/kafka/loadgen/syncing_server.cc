#include "syncing_server.h"

#include <fcntl.h>
#include <liburing.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <memory>
#include <span>
#include <system_error>
#include <utility>

#include "measure.h"

namespace mq::loadgen {
namespace {

constexpr size_t kBlockBytes = 4096;
constexpr size_t kReadBytesMax = size_t{1} << 20;
constexpr size_t kWriteBytesMax = 8 * kReadBytesMax;
constexpr size_t kSyncFileBytes = 8 * kWriteBytesMax;

[[noreturn]] void failWith(int error, const std::string& what) {
  fail(what + ": " + std::generic_category().message(error));
}

// The bytes of one write, and the responses that wait for it.
struct GroupCommit {
  alignas(kBlockBytes) std::array<uint8_t, kWriteBytesMax> data{};
  size_t size = 0;
  std::map<int, Buffer> responses;  // by socket
};

class SyncingServer {
 public:
  SyncingServer(int listener, const std::string& path, Responder respond)
      : respond_(std::move(respond)), listener_(listener) {
    file_ = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_DIRECT | O_DSYNC | O_CLOEXEC, 0600);
    if (file_ < 0) failWith(errno, "cannot open " + path + " for direct writes");
    // Overwriting a filled file changes none of the metadata that a sync must write.
    for (size_t filled = 0; filled < kSyncFileBytes; filled += kWriteBytesMax)
      if (write(file_, open_->data.data(), kWriteBytesMax) != std::ssize(open_->data)) fail("cannot fill " + path);
    if (const int result = io_uring_queue_init(2, &ring_, IORING_SETUP_COOP_TASKRUN); result < 0)
      failWith(-result, "cannot set up io_uring");
    watch(listener_);
    watch(ring_.ring_fd);
  }

  void turn() {
    std::array<epoll_event, 128> events{};
    const int count = epoll_wait(epoll_, events.data(), events.size(), -1);
    for (const epoll_event& event : std::span(events).first(std::max(count, 0))) {
      const int fd = event.data.fd;
      if (fd == listener_) {
        watch(accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC));
      } else if (fd != ring_.ring_fd && !isFull() && !readRequests(fd)) {
        disconnect(fd);
      }
    }
    const std::map<int, Buffer> durable = finishWrite();
    if (writing_->size == 0 && open_->size > 0) startWrite();
    for (const auto& [fd, responses] : durable)
      if (send(fd, responses.data(), responses.size(), MSG_NOSIGNAL) != std::ssize(responses)) disconnect(fd);
  }

 private:
  bool isFull() const { return open_->size + kReadBytesMax > kWriteBytesMax; }

  void watch(int fd) const {
    epoll_event event{.events = EPOLLIN, .data = {.fd = fd}};
    if (fd < 0 || epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) failWith(errno, "cannot serve a connection");
  }

  void disconnect(int fd) {
    open_->responses.erase(fd);
    writing_->responses.erase(fd);
    unparsed_.erase(fd);
    close(fd);
  }

  // A response waits for the write that has the last byte of its request.
  bool readRequests(int fd) {
    uint8_t* const into = open_->data.data() + open_->size;
    const ssize_t received = recv(fd, into, kReadBytesMax, 0);
    if (received <= 0) return false;
    open_->size += static_cast<size_t>(received);
    Buffer& unparsed = unparsed_[fd];
    unparsed.insert(unparsed.end(), into, into + received);
    Bytes rest(unparsed);
    while (rest.size() >= 4) {
      const size_t size = loadBigEndian<uint32_t>(rest.data());
      if (rest.size() < 4 + size) break;
      if (!respond_(rest.subspan(4, size), open_->responses[fd])) return false;
      rest = rest.subspan(4 + size);
    }
    unparsed.erase(unparsed.begin(), unparsed.end() - std::ssize(rest));
    return true;
  }

  void startWrite() {
    std::swap(open_, writing_);
    writing_->size += (kBlockBytes - writing_->size % kBlockBytes) % kBlockBytes;
    if (offset_ + writing_->size > kSyncFileBytes) offset_ = 0;
    io_uring_prep_write(io_uring_get_sqe(&ring_), file_, writing_->data.data(), writing_->size, offset_);
    if (const int result = io_uring_submit(&ring_); result < 0) failWith(-result, "cannot start a write");
  }

  // The responses of the write in flight, if it has ended. Waits for that only if no further request can be read.
  std::map<int, Buffer> finishWrite() {
    io_uring_cqe* completion = nullptr;
    if (writing_->size == 0) return {};
    if ((isFull() ? io_uring_wait_cqe(&ring_, &completion) : io_uring_peek_cqe(&ring_, &completion)) != 0) return {};
    if (std::cmp_not_equal(completion->res, writing_->size))
      failWith(completion->res < 0 ? -completion->res : EIO, "a write failed");
    io_uring_cqe_seen(&ring_, completion);
    offset_ += std::exchange(writing_->size, 0);
    return std::exchange(writing_->responses, {});
  }

  Responder respond_;
  int listener_;
  int epoll_ = epoll_create1(EPOLL_CLOEXEC);
  int file_ = -1;
  size_t offset_ = 0;
  io_uring ring_{};
  std::unique_ptr<GroupCommit> open_ = std::make_unique<GroupCommit>();
  std::unique_ptr<GroupCommit> writing_ = std::make_unique<GroupCommit>();
  std::map<int, Buffer> unparsed_;  // by socket
};

}  // namespace

void serveWithSyncs(int listener, const std::string& path, Responder respond) {
  for (SyncingServer server(listener, path, std::move(respond));;) server.turn();
}

}  // namespace mq::loadgen
