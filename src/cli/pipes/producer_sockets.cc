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

constexpr uint32_t kRecentMs = 1000;

// The host of a frozen broker acknowledges the probes of its full window, which carry no data.
bool isSendingSlowly(const tcp_info& info, bool hasQueued) {
  const bool hasSent = info.tcpi_unacked > 0 || (info.tcpi_last_data_sent < kRecentMs && hasQueued);
  return hasSent && info.tcpi_last_ack_recv < kRecentMs && info.tcpi_last_data_recv >= kRecentMs;
}

// A kernel that lacks this counter reports 0.
bool isReceiving(const tcp_info& info) { return info.tcpi_last_data_recv > 0 && info.tcpi_last_data_recv < kRecentMs; }

}  // namespace

ProducerSockets::ProducerSockets(rd_kafka_conf_t* conf)
    : hasAcks_(propertyOf(conf, "request.required.acks") != "0"),
      setupTimeout_(std::stoll(propertyOf(conf, "socket.connection.setup.timeout.ms").value_or("0"))) {
  rd_kafka_conf_interceptor_add_on_new(conf, "mq", intercept, this);
}

rd_kafka_resp_err_t ProducerSockets::intercept(rd_kafka_t* producer, const rd_kafka_conf_t*, void* self, char*,
                                               size_t) {
  const auto onRequest = [](rd_kafka_t*, int socket, const char*, int32_t, int16_t, int16_t, int32_t, size_t,
                            void* sockets) {
    static_cast<ProducerSockets*>(sockets)->countRequest(socket);
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  const auto onResponse = [](rd_kafka_t*, int, const char*, int32_t, int16_t, int16_t, int32_t, size_t size, int64_t,
                             rd_kafka_resp_err_t, void* sockets) {
    if (size > 0) static_cast<ProducerSockets*>(sockets)->countResponse();  // otherwise the request has only failed
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  };
  if (const auto error = rd_kafka_interceptor_add_on_request_sent(producer, "mq", onRequest, self)) return error;
  return rd_kafka_interceptor_add_on_response_received(producer, "mq", onResponse, self);
}

void ProducerSockets::countRequest(int socket) {
  const std::scoped_lock lock(mutex_);
  ++open_[socket].awaitedResponses;
}

void ProducerSockets::countResponse() {
  const std::scoped_lock lock(mutex_);
  for (auto& [socket, state] : open_) {
    if (state.thread != std::this_thread::get_id()) continue;
    state.awaitedResponses = std::max<int64_t>(state.awaitedResponses - 1, 0);
    state.respondedAt = Clock::now();
    state.sendingAt = {};
    state.silentSince.reset();
  }
}

int ProducerSockets::connect(int socket, const sockaddr* address, int size) {
  if (::connect(socket, address, static_cast<socklen_t>(size)) != 0 && errno != EINPROGRESS) return errno;
  const std::scoped_lock lock(mutex_);
  Socket& state = open_[socket];
  state.thread = std::this_thread::get_id();
  state.openedAt = state.respondedAt = Clock::now();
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

void ProducerSockets::watch(std::optional<std::chrono::milliseconds> silenceMax) {
  constexpr std::chrono::milliseconds kInterval{200};
  const Clock::time_point now = Clock::now();
  if (now - watchedAt_ < kInterval) return;
  watchedAt_ = now;
  const std::scoped_lock lock(mutex_);
  for (auto& [socket, state] : open_) {
    const tcp_info info = tcpInfoOf(socket);
    const bool hasQueued = hasQueuedBytes(socket), isSending = isSendingSlowly(info, hasQueued);
    if (isSending) state.sendingAt = now;
    if (isSending || isReceiving(info) || (state.awaitedResponses == 0 && !hasQueued))
      state.silentSince.reset();
    else if (!state.silentSince)
      state.silentSince = now;
    else if (silenceMax && now - *state.silentSince >= *silenceMax)
      ::shutdown(socket, SHUT_RDWR);
  }
}

ProducerSockets::Clock::time_point ProducerSockets::sendingAt(Clock::time_point deadline) {
  const std::scoped_lock lock(mutex_);
  Clock::time_point latest;
  for (const auto& [socket, state] : open_)
    if (state.respondedAt < deadline) latest = std::max(latest, state.sendingAt);
  return latest;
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
