// ProducerSockets: looks at the connections of a librdkafka producer, and closes those that a gateway may have dropped.
// The library's own timeouts cannot tell such a connection from one on a slow network.
#pragma once
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "cli/client/kafka_client.h"

namespace mq::cli {

class ProducerSockets {
 public:
  using Clock = std::chrono::steady_clock;

  explicit ProducerSockets(rd_kafka_conf_t* conf);  // it outlives the producer that gets `conf`

  // For librdkafka's connect_cb and closesocket_cb, which run on its threads.
  int connect(int socket, const sockaddr* address, int size);
  int close(int socket);

  // For a producer without idempotence, which cannot safely send a record twice. Call it before the producer gets
  // records. It may serve delivery reports.
  void closeAfterPause(rd_kafka_t* producer);
  // Notes which connections move. Closes those that wait for a response and have stood still for `silenceMax`, so the
  // producer sends their requests again. Without TCP_INFO, only a whole response counts as movement.
  void watch(std::optional<std::chrono::milliseconds> silenceMax);
  // When watch() last saw a broker take a part of a request, on a connection without a response since `deadline`.
  Clock::time_point sendingAt(Clock::time_point deadline);
  Clock::time_point cutAt() const { return cutAt_; }  // when a connection last closed in the middle of a slow request

 private:
  struct Socket {
    std::thread::id thread;  // librdkafka has one for each connection, and names no socket with a response
    Clock::time_point openedAt, respondedAt, sendingAt;
    std::optional<Clock::time_point> silentSince;
    int64_t awaitedResponses = 0;
  };
  static rd_kafka_resp_err_t intercept(rd_kafka_t* producer, const rd_kafka_conf_t*, void* self, char*, size_t);
  void countRequest(int socket);
  void countResponse();
  void shutDown(int how, Clock::time_point openedBefore);

  const bool hasAcks_;
  const std::chrono::milliseconds setupTimeout_;
  Clock::time_point sentAt_ = Clock::now(), watchedAt_;
  std::mutex mutex_;
  std::condition_variable closed_;
  std::map<int, Socket> open_;
  std::atomic<Clock::time_point> cutAt_;
};

}  // namespace mq::cli
