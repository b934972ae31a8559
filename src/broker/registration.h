// Registration: this broker's place in its cluster: it registers, says regularly that it lives, and takes its leave. On
// shard 0.
//
//   begin() -> registered, fenced -> (logs are recovered) -> serve(): heartbeats, alive ... -> leave(): leads nothing
//   any more -> stop()
#pragma once
#include <kj/async.h>

#include "controller/controller.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::broker {

class Registration {
 public:
  // Without an interval no heartbeats: the cluster is this node. `controller` outlives it.
  Registration(Shard& shard, controller::Controller& controller, elections::BrokerRegistration broker,
               std::optional<Duration> interval);
  KJ_DISALLOW_COPY(Registration);

  // Resolves when the controller has registered it and this node's image shows it. Tries as long as it takes; rejects
  // when it never will.
  kj::Promise<void> begin();
  // Resolves when the controller counts it as alive: it may lead from now on.
  // `measure` is asked now and then, apart from the heartbeats: those must not wait for a busy shard.
  using Measure = std::function<kj::Promise<elections::BrokerLoad>()>;
  // `describe` returns the logs that the controller needs for a comparison.
  using Describe = std::function<kj::Promise<std::vector<elections::ReplicaLog>>()>;
  kj::Promise<void> serve(Measure measure, Describe describe);
  // `call` gets the last known state after each regular heartbeat.
  void onState(std::function<void(const elections::BrokerState&)> call) { onState_ = std::move(call); }
  // For how long the regular heartbeats have had no response, or only responses that this node's metadata lags behind.
  // A pause of the whole process counts as one heartbeat.
  Duration quorumSilence() const { return quorumSilence_; }
  void metadataChanged();  // a partition may have lost its leader
  // Resolves when what it led is led by others, as far as there are any; or when no controller is to be
  // found, or `limit` has passed. `unprepared`: nothing has changed, since the stop needs more than `prepared`.
  enum class Left : uint8_t { done, unanswered, unprepared };
  using Prepared = std::optional<std::vector<elections::HandOver>>;  // as in BrokerHeartbeat
  Co<Left> leave(Duration limit, Prepared prepared);
  void stop();
  int64_t epoch() const { return epoch_; }

 private:
  Co<void> beat();
  Co<void> registerAgain();
  bool stopIfReplaced();
  elections::BrokerHeartbeat heartbeat() const;
  Co<void> watchLoad(Measure measure);
  Co<void> reportLogs(Describe describe);
  Co<Result<elections::BrokerState>> beatOnce(Duration limit, std::vector<elections::ReplicaLog> logs = {});

  Shard& shard_;
  controller::Controller& controller_;
  elections::BrokerRegistration broker_;
  const std::optional<Duration> interval_;
  int64_t epoch_ = -1;
  bool wantsStop_ = false;
  Prepared prepared_;
  Duration quorumSilence_{0};
  std::function<void(const elections::BrokerState&)> onState_;
  elections::BrokerLoad load_;
  bool hasMetadataChanged_ = false;
  kj::Own<kj::PromiseFulfiller<void>> changed_;  // wakes reportLogs()
  Tasks tasks_;
};

}  // namespace mq::broker
