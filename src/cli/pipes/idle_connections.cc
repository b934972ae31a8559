#include "cli/pipes/idle_connections.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace mq::cli {

IdleConnections::IdleConnections(const rd_kafka_conf_t* conf)
    : hasAcks_(propertyOf(conf, "request.required.acks") != "0"),
      setupTimeout_(std::stoll(propertyOf(conf, "socket.connection.setup.timeout.ms").value_or("0"))) {}

int IdleConnections::connect(int socket, const sockaddr* address, int size) {
  if (::connect(socket, address, static_cast<socklen_t>(size)) != 0 && errno != EINPROGRESS) return errno;
  const std::scoped_lock lock(mutex_);
  openedAt_[socket] = Clock::now();
  return 0;
}

int IdleConnections::close(int socket) {
  const std::scoped_lock lock(mutex_);
  openedAt_.erase(socket);
  closed_.notify_one();
  return ::close(socket);
}

void IdleConnections::closeAfterPause(rd_kafka_t* producer) {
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

// Waits until librdkafka has closed these sockets.
void IdleConnections::shutDown(int how, Clock::time_point openedBefore) {
  const auto isOld = [openedBefore](const auto& entry) { return entry.second <= openedBefore; };
  std::unique_lock lock(mutex_);
  for (const auto& entry : openedAt_)
    if (isOld(entry)) ::shutdown(entry.first, how);
  closed_.wait_for(lock, setupTimeout_, [&] { return std::ranges::none_of(openedAt_, isOld); });
}

}  // namespace mq::cli
