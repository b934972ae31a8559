// Closes a producer's connections after a pause, in which a gateway may have dropped them. A producer without
// idempotence cannot safely send a record twice. librdkafka's connections.max.idle.ms does not help, because it also
// closes a connection that waits for a slow response.
//
// It is not for TLS or SASL, where an open connection outlasts the password or certificate that a new one would need.
#pragma once
#include <sys/socket.h>

#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>

#include "cli/client/kafka_client.h"

namespace mq::cli {

class IdleConnections {
 public:
  explicit IdleConnections(const rd_kafka_conf_t* conf);

  // For librdkafka's connect_cb and closesocket_cb, which run on its threads.
  int connect(int socket, const sockaddr* address, int size);
  int close(int socket);

  // Call it before the producer gets records. It may serve delivery reports.
  void closeAfterPause(rd_kafka_t* producer);

 private:
  using Clock = std::chrono::steady_clock;
  void shutDown(int how, Clock::time_point openedBefore);

  const bool hasAcks_;
  const std::chrono::milliseconds setupTimeout_;
  Clock::time_point sentAt_ = Clock::now();
  std::mutex mutex_;
  std::condition_variable closed_;
  std::map<int, Clock::time_point> openedAt_;  // by socket
};

}  // namespace mq::cli
