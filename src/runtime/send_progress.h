// SendProgress: whether a slow line is still carrying what was written. A write ends when the kernel has the bytes, and
// the kernel may need minutes for them.
#pragma once
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cstdint>
#include <utility>

#include <kj/async-io.h>

namespace mq {

// The beginning of Linux's tcp_info. That of glibc ends before these fields.
struct TcpCounters {
  uint8_t earlierFields[120];
  uint64_t bytesAcked, bytesReceived;
  uint32_t segmentsOut, segmentsIn, unsentBytes;
};

class SendProgress {
 public:
  // Since the last call. Only a backlog counts, because the host of a frozen process acknowledges small messages.
  bool hasAdvanced(kj::AsyncIoStream& stream) {
    TcpCounters counters{};
    kj::uint size = sizeof counters;
    if (kj::runCatchingExceptions([&] { stream.getsockopt(IPPROTO_TCP, TCP_INFO, &counters, &size); }) != nullptr)
      return false;
    return std::exchange(acked_, counters.bytesAcked) < counters.bytesAcked && counters.unsentBytes > 0;
  }

 private:
  uint64_t acked_ = 0;
};

}  // namespace mq
