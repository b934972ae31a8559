// ProducerSockets: looks at the connections of a librdkafka producer, and closes those that a gateway may have dropped.
// The library's own timeouts cannot tell such a connection from one on a slow network.
#pragma once
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>

#include "cli/client/kafka_client.h"

namespace mq::cli {

class ProducerSockets {
 public:
  using Clock = std::chrono::steady_clock;

  explicit ProducerSockets(const rd_kafka_conf_t* conf);

  // For librdkafka's connect_cb and closesocket_cb, which run on its threads.
  int connect(int socket, const sockaddr* address, int size);
  int close(int socket);

  // For a producer without idempotence, which cannot safely send a record twice. Call it before the producer gets
  // records. It may serve delivery reports.
  void closeAfterPause(rd_kafka_t* producer);
  // Closes the connections that have not moved for this long. The producer sends their requests again. A request that
  // went out before the last response looks like none, so only `evenIdle` finds it.
  void closeSilent(std::chrono::milliseconds silence, bool evenIdle);
  bool isSendingSlowly();  // in the last second, a broker has taken a part of a request and has answered none
  Clock::time_point cutAt() const { return cutAt_; }  // when a connection last closed in that state

 private:
  struct Socket {
    Clock::time_point openedAt, sendingAt;
  };
  void shutDown(int how, Clock::time_point openedBefore);

  const bool hasAcks_;
  const std::chrono::milliseconds setupTimeout_;
  Clock::time_point sentAt_ = Clock::now();
  std::mutex mutex_;
  std::condition_variable closed_;
  std::map<int, Socket> open_;
  std::atomic<Clock::time_point> cutAt_;
};

}  // namespace mq::cli
