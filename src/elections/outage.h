// Why a broker is out of service. Events and `mq explain` use it.
#pragma once
#include <string_view>

#include "metadata/image.h"

namespace mq::elections {

// It has registered, and has not sent its first heartbeat.
inline bool isStarting(const metadata::Broker& broker) { return broker.fenced && broker.whyFenced.empty(); }

// As far as the metadata knows, its process runs. Such a broker may be fenced already.
inline bool hasSession(const metadata::Broker& broker) {
  return !broker.fenced || isStarting(broker) || !broker.whyStalled.empty();
}

// `silent` was fenced for missing heartbeats, and `fenced` for any other reason.
enum class Outage : uint8_t { none, stopped, stalled, restarted, died, silent, fenced };

inline Outage outageOf(const metadata::Broker& broker) {
  if (broker.stopping) return Outage::stopped;
  if (!broker.whyStalled.empty()) return Outage::stalled;
  if (!broker.fenced) return Outage::none;
  if (isStarting(broker)) return Outage::restarted;
  if (broker.fencing == metadata::Fencing::processEnded) return Outage::died;
  return broker.fencing == metadata::Fencing::noHeartbeat ? Outage::silent : Outage::fenced;
}

inline std::string_view eventReasonOf(Outage outage) {
  constexpr std::string_view kReasons[] = {"",     "stopped",      "stalled",     "restarted",
                                           "died", "unresponsive", "unresponsive"};
  return kReasons[static_cast<size_t>(outage)];
}

}  // namespace mq::elections
