// BrokerSessions: when the leading controller last heard of each broker, and what load it told of. In memory only: a
// new leader begins them anew. On shard 0.
#pragma once
#include <map>
#include <string>

#include "controller/log_reports.h"
#include "controller/peers.h"
#include "planner/planner.h"

namespace mq::controller {

class BrokerSessions {
 public:
  // `peers` outlive this; null: the node is alone, and its session never ends.
  BrokerSessions(NodeId self, const Peers* peers, Duration timeout) : self_(self), peers_(peers), timeout_(timeout) {}

  void begin(const metadata::Image& image, Instant now);  // of a term
  // After begin(): the former controller has already used up a part of its session as a broker.
  void wasSilent(NodeId node, Duration silence, int timeoutFactor);
  // duplicateBrokerRegistration: the same id with other data, while the one before lives.
  Result<void> open(const metadata::Image& image, const elections::BrokerRegistration& registration, Instant now,
                    int timeoutFactor);
  void renew(const metadata::Image& image, const elections::BrokerHeartbeat& heartbeat, Instant now);
  // This process stood still for so long, and could not hear anybody.
  void excuse(Duration stall, Instant now);
  // Who is to be fenced, and why: its session is over, or its process is known to have ended.
  planner::FenceReasons gone(const metadata::Image& image, Instant now, int timeoutFactor);
  const planner::BrokerVitals& vitals() const { return vitals_; }
  const planner::Loads& loads() const { return loads_; }
  const elections::ReplicaLogs& logs() const { return logs_.all(); }
  bool reviewLogs(const metadata::Image& image, Instant now, int timeoutFactor) {
    return logs_.review(image, now, timeoutFactor);
  }

 private:
  std::optional<Instant> refusedAt(NodeId node) const;

  const NodeId self_;
  const Peers* peers_;
  const Duration timeout_;
  std::map<NodeId, Instant> heard_;
  planner::BrokerVitals vitals_;
  planner::Loads loads_;
  LogReports logs_;
};

}  // namespace mq::controller
