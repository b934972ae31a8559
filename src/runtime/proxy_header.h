// The PROXY protocol, with which a load balancer can begin a connection. mq only recognizes it, for its messages.
#pragma once
#include <string_view>

namespace mq {

inline constexpr std::string_view kProxyHeader =
    "a header of the PROXY protocol, which mq does not support; turn that off in the load balancer";

// Version 1 is a line of text, and version 2 begins with a signature.
inline bool startsLikeProxyHeader(std::string_view first) {
  return first.starts_with("PROX") || first.starts_with("\r\n\r\n");
}

}  // namespace mq
