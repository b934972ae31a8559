// Two ways to call the same function later, again and again, without a promise for each call. Destroying the object
// cancels the call. An exception of the function is logged.
#pragma once
#include <optional>

#include "runtime/shard.h"

namespace mq {

// Calls the function at the end of the turn, as kj::evalLast() does.
class AtEndOfTurn final : private LoopEvent {
 public:
  AtEndOfTurn(Shard& shard, Task call) : shard_(shard), call_(std::move(call)) {}

  void request() { armLast(); }  // several requests lead to one call
  void cancel() { disarm(); }

 private:
  Fired fire() override;

  Shard& shard_;
  Task call_;
};

// Calls the function at a deadline that is mostly moved before it comes. A later deadline keeps the running timer.
class Alarm final : private Awaiting<void> {
 public:
  Alarm(Shard& shard, Task call) : shard_(shard), call_(std::move(call)) {}

  void set(Instant deadline);
  void setNoLaterThan(Instant deadline) { set(std::min(deadline, deadline_.value_or(deadline))); }
  void stop();

 private:
  void resolved(PromisedValue<void>&&) override;
  void rejected(kj::Exception&& exception) override;

  Shard& shard_;
  Task call_;
  std::optional<Instant> deadline_;
  Instant wakesAt_ = Instant::max();
};

}  // namespace mq
