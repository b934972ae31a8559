// TCP keepalive, which keeps a load balancer from forgetting an idle connection, and ends one that it has forgotten.
#pragma once
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace mq {

// Shorter times of the system, such as net.ipv4.tcp_keepalive_time, stay. A socket that refuses an option still works.
inline void enableKeepalive(int socket) {
  constexpr int kIdleSeconds = 120, kProbeIntervalSeconds = 10;
  const auto lower = [socket](int option, int seconds) {
    int present = 0;
    socklen_t size = sizeof present;
    if (::getsockopt(socket, IPPROTO_TCP, option, &present, &size) != 0 || present > seconds)
      ::setsockopt(socket, IPPROTO_TCP, option, &seconds, sizeof seconds);
  };
  lower(TCP_KEEPIDLE, kIdleSeconds);
  lower(TCP_KEEPINTVL, kProbeIntervalSeconds);
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

}  // namespace mq
