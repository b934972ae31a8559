#include "controller/broker_sessions.h"

#include <fmt/format.h>

#include "elections/outage.h"

namespace mq::controller {

std::optional<Instant> BrokerSessions::refusedAt(NodeId node) const {
  return peers_ && node != self_ ? peers_->refusedAt(node) : std::nullopt;
}

void BrokerSessions::begin(const metadata::Image& image, Instant now) {
  heard_.clear();
  vitals_.clear();
  loads_.clear();
  logs_ = {};
  // Who is known to be dead does not get the time of a session.
  for (const auto& [id, broker] : image.brokers()) {
    auto refused = refusedAt(id);
    heard_[id] = refused ? *refused - 1ns : now;
  }
}

// More than half of the session remains, which is at least one heartbeat interval.
void BrokerSessions::wasSilent(NodeId node, Duration silence, int timeoutFactor) {
  if (auto heard = heard_.find(node); heard != heard_.end())
    heard->second -= std::min(silence, timeout_ * timeoutFactor * 2 / 5);
}

Result<void> BrokerSessions::open(const metadata::Image& image, const elections::BrokerRegistration& registration,
                                  Instant now, int timeoutFactor) {
  const metadata::Broker* present = image.broker(registration.id);
  const bool isAnother = peers_ && present && !present->fenced && present->incarnation != registration.incarnation &&
                         present->directories != registration.directories;
  auto heard = heard_.find(registration.id);
  if (isAnother && heard != heard_.end() && now - heard->second <= timeout_ * timeoutFactor)
    return failure(Error::duplicateBrokerRegistration,
                   "broker id {} is in use by a broker with another data directory that is running or has just stopped",
                   registration.id);
  heard_[registration.id] = now;
  logs_.forget(registration.id);
  return {};
}

void BrokerSessions::renew(const metadata::Image& image, const elections::BrokerHeartbeat& heartbeat, Instant now) {
  const metadata::Broker* broker = image.broker(heartbeat.id);
  if (!broker || broker->epoch != heartbeat.epoch) return;
  heard_[heartbeat.id] = now;
  vitals_[heartbeat.id] = heartbeat.vitals;
  loads_[heartbeat.id] = heartbeat.load;
  logs_.add(image, heartbeat);
}

void BrokerSessions::excuse(Duration stall, Instant now) {
  if (stall <= timeout_ / 4) return;
  for (auto& [id, heard] : heard_) heard = std::min(heard + stall, now);
}

planner::FenceReasons BrokerSessions::gone(const metadata::Image& image, Instant now, int timeoutFactor) {
  planner::FenceReasons gone;
  if (!peers_) return gone;
  for (const auto& [id, broker] : image.brokers()) {
    if (!elections::hasSession(*broker)) continue;
    // A broker sends no heartbeats while it recovers its logs, but it may be named as a leader already.
    if (broker->fenced && (id == self_ || peers_->directoryOf(id))) heard_[id] = now;
    const Instant heard = heard_.try_emplace(id, now).first->second;
    if (refusedAt(id) > heard) {
      gone[id] = {metadata::Fencing::processEnded, broker->stopping ? "it was shut down" : "its process has ended"};
    } else if (now - heard > timeout_ * timeoutFactor) {
      gone[id] = {metadata::Fencing::noHeartbeat, fmt::format("no heartbeat for {} ms", (now - heard) / 1ms)};
    }
  }
  return gone;
}

}  // namespace mq::controller
