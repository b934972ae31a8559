#include "cli/pipes/producer_sockets.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace mq::cli {
namespace {

tcp_info tcpInfoOf(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  const bool isKnown = ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0;
  return isKnown && info.tcpi_state == TCP_ESTABLISHED ? info : tcp_info{};
}

bool hasQueuedBytes(int socket) {
  int bytes = 0;
  return ::ioctl(socket, TIOCOUTQ, &bytes) == 0 && bytes > 0;
}

}  // namespace

ProducerSockets::ProducerSockets(const rd_kafka_conf_t* conf)
    : hasAcks_(propertyOf(conf, "request.required.acks") != "0"),
      setupTimeout_(std::stoll(propertyOf(conf, "socket.connection.setup.timeout.ms").value_or("0"))) {}

int ProducerSockets::connect(int socket, const sockaddr* address, int size) {
  if (::connect(socket, address, static_cast<socklen_t>(size)) != 0 && errno != EINPROGRESS) return errno;
  const std::scoped_lock lock(mutex_);
  open_[socket].openedAt = Clock::now();
  return 0;
}

int ProducerSockets::close(int socket) {
  const std::scoped_lock lock(mutex_);
  if (Clock::now() - open_[socket].sendingAt < std::chrono::seconds(2)) cutAt_ = Clock::now();
  open_.erase(socket);
  closed_.notify_one();
  return ::close(socket);
}

void ProducerSockets::closeAfterPause(rd_kafka_t* producer) {
  constexpr std::chrono::seconds kIdleAfter{2};
  const Clock::time_point now = Clock::now(), openedBefore = now - kIdleAfter;
  if (std::exchange(sentAt_, now) > openedBefore) return;
  rd_kafka_poll(producer, 0);
  if (rd_kafka_outq_len(producer) > 0) return;
  // Without acks, only the broker's own close shows that it has read the earlier records, which must stay first.
  if (!hasAcks_) shutDown(SHUT_WR, openedBefore);
  shutDown(SHUT_RDWR, openedBefore);
  sentAt_ = Clock::now();
}

void ProducerSockets::closeSilent(std::chrono::milliseconds silence, bool evenIdle) {
  const std::scoped_lock lock(mutex_);
  for (const auto& [socket, times] : open_) {
    const tcp_info info = tcpInfoOf(socket);
    const bool isSilent = info.tcpi_last_data_recv >= silence.count() && Clock::now() - times.sendingAt >= silence;
    const bool isWaiting = info.tcpi_last_data_sent < info.tcpi_last_data_recv || hasQueuedBytes(socket);
    if (isSilent && (isWaiting || evenIdle)) ::shutdown(socket, SHUT_RDWR);
  }
}

bool ProducerSockets::isSendingSlowly() {
  constexpr uint32_t kRecentMs = 1000;
  const std::scoped_lock lock(mutex_);
  bool isAny = false;
  for (auto& [socket, times] : open_) {
    const tcp_info info = tcpInfoOf(socket);
    // The host of a frozen broker acknowledges the probes of its full window, which carry no data.
    const bool hasSent = info.tcpi_unacked > 0 || (info.tcpi_last_data_sent < kRecentMs && hasQueuedBytes(socket));
    if (!hasSent || info.tcpi_last_ack_recv >= kRecentMs || info.tcpi_last_data_recv < kRecentMs) continue;
    times.sendingAt = Clock::now();
    isAny = true;
  }
  return isAny;
}

// Waits until librdkafka has closed these sockets.
void ProducerSockets::shutDown(int how, Clock::time_point openedBefore) {
  const auto isOld = [openedBefore](const auto& entry) { return entry.second.openedAt <= openedBefore; };
  std::unique_lock lock(mutex_);
  for (const auto& entry : open_)
    if (isOld(entry)) ::shutdown(entry.first, how);
  closed_.wait_for(lock, setupTimeout_, [&] { return std::ranges::none_of(open_, isOld); });
}

}  // namespace mq::cli
