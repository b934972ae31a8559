#include "runtime/later.h"

namespace mq {

AtEndOfTurn::Fired AtEndOfTurn::fire() {
  try {
    call_();
  } catch (...) {
    shard_.spawn(caughtException());
  }
  return nullptr;
}

void Alarm::set(Instant deadline) {
  deadline_ = deadline;
  if (deadline >= wakesAt_) return;
  wakesAt_ = deadline;
  await(shard_.after(deadline - shard_.now()));
}

void Alarm::stop() {
  deadline_.reset();
  wakesAt_ = Instant::max();
  cancel();
}

void Alarm::resolved(PromisedValue<void>&&) {
  const Instant woke = std::exchange(wakesAt_, Instant::max());
  if (deadline_ && *deadline_ > woke) return set(*deadline_);
  deadline_.reset();
  call_();
}

void Alarm::rejected(kj::Exception&& exception) { shard_.spawn(kj::mv(exception)); }

}  // namespace mq
