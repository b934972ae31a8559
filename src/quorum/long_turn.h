// Raft's heartbeats are sent and read between two turns of the event loop. Work that can wait must not prolong a turn
// that is already long.
#pragma once
#include <memory>

#include "runtime/coro.h"
#include "runtime/pace.h"
#include "runtime/slots.h"

namespace mq::quorum {

inline constexpr Duration kLongTurn = 100ms;

inline bool isTurnLong(Shard& shard) { return shard.turnLength() > kLongTurn; }

// Spreads a burst of decisions over several turns, and keeps their order.
class DecisionPacer {
 public:
  void addWork(Duration took) { state_->work += took; }
  bool mustWait() const { return state_->waiting > 0 || state_->work > kLongTurn; }

  // The caller holds the result while it decides.
  Co<kj::Own<Slots::Slot>> wait(Shard& shard) {
    const std::shared_ptr<State> state = state_;
    ++state->waiting;
    auto leave = kj::defer([state] { --state->waiting; });
    kj::Own<Slots::Slot> slot = co_await state->queue.take();
    if (state->work > kLongTurn) {
      co_await shard.after(1ms);
      state->work = 0s;
    }
    co_return slot.attach(kj::mv(leave));
  }

 private:
  struct State {  // a waiting request may outlive the controller
    Slots queue{1};
    size_t waiting = 0;
    Duration work{0};  // since the last pause
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace mq::quorum
