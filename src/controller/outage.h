// Why a broker is out of service, as one fixed word. Events and `mq explain` use it.
#pragma once
#include <string_view>

#include "metadata/image.h"

namespace mq::controller {

inline constexpr std::string_view kProcessEnded = "its process has ended";  // a value of Broker::whyFenced
inline constexpr std::string_view kNoHeartbeat = "no heartbeat";            // the beginning of another one

// It has registered, and has not sent its first heartbeat.
inline bool isStarting(const metadata::Broker& broker) { return broker.fenced && broker.whyFenced.empty(); }

// As far as the metadata knows, its process runs. Such a broker may be fenced already.
inline bool hasSession(const metadata::Broker& broker) {
  return !broker.fenced || isStarting(broker) || !broker.whyStalled.empty();
}

// "stopped", "stalled", "died", "unresponsive" or "restarted". Empty if the broker is in service.
inline std::string_view outageOf(const metadata::Broker& broker) {
  if (broker.stopping) return "stopped";
  if (!broker.whyStalled.empty()) return "stalled";
  if (!broker.fenced) return "";
  if (isStarting(broker)) return "restarted";
  return broker.whyFenced == kProcessEnded ? "died" : "unresponsive";
}

}  // namespace mq::controller
