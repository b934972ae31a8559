// BalanceClocks: how long brokers have been up or down, and whether many are down at once. Every node keeps them from
// its own image, so a new active controller has them. A start of the process begins them anew. Pure.
#pragma once
#include <map>
#include <string>

#include "balance/balance_round.h"
#include "metadata/image.h"

namespace mq::balance {

// The waits of the balancer; the comments have them for the default of balance.repair.after.ms. A shorter delay
// shortens them all. A longer one must not slow the relief of a full disk, so it leaves them as they are.
struct BalanceTimes {
  Duration delay;  // 30 min
  Duration unit() const { return std::min<Duration>(delay, 30min); }
  Duration busyRound() const { return std::max<Duration>(unit() / 180, 200ms); }  // 10 s
  Duration round() const { return std::max(unit() / 6, busyRound()); }            // 5 min
  Duration settling() const { return unit() / 3; }                                // 10 min
  Duration hour() const { return 2 * unit(); }
  Duration day() const { return 48 * unit(); }
  Duration patience() const { return std::max<Duration>(unit(), 20s); }  // with a copy that gains no ground
  Duration drainedDelay() const { return 48 * delay; }
};

class BalanceClocks {
 public:
  bool hasNews(const metadata::Image& image) const;  // otherwise observe() changes nothing but the outage
  void observe(const metadata::Image& image, BalanceTimes times, Instant now);

  // These are as of the image that was observed last.
  std::map<int32_t, RoundInput::Broker> brokers(const metadata::Image& image, BalanceTimes times, Instant now) const;
  std::string outage(BalanceTimes times, Instant now) const;  // for RoundInput
  std::string recentAbsence(const metadata::Image& image, BalanceTimes times,
                            Instant now) const;  // of a broker that is not overdue

 private:
  struct Clock {
    bool isDown = false;
    Instant since;
    Duration earlier{0};  // its down time adds up until it has been up for an hour
  };

  std::map<NodeId, Clock> clocks_;
  Replicas outageOf_;  // empty: there is no outage now
  Instant outageBegan_;
  std::optional<Instant> outageEnded_;  // of the last one that lasted for a round
};

}  // namespace mq::balance
