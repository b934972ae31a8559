#include "storage/disks/log_location.h"

#include "storage/shard_logs.h"

namespace mq::storage {

void LogLocation::enter(Stage stage) {
  const bool wasHeld = isPaused() || stage_ == Stage::placing;
  stage_ = stage;
  if (!wasHeld || isPaused()) return;
  for (auto& waiter : std::exchange(waiters_, {})) waiter->fulfill();
  log_.appender.pump();
  log_.start.dropSegmentsBelowStart();
  log_.checkIdle();
  if (log_.observer != nullptr) log_.observer->readable();
}

bool LogLocation::admitsWrites() {
  if (stage_ == Stage::unplaced) log_.home->place(log_);
  return isPlaced() && !isPaused();
}

kj::Promise<void> LogLocation::whenResumed() {
  auto waiter = kj::newPromiseAndFulfiller<void>();
  waiters_.push_back(kj::mv(waiter.fulfiller));
  return kj::mv(waiter.promise);
}

Co<std::optional<Failure>> LogLocation::whenWritable() {
  if (auto failed = log_.unusable()) co_return failed;
  if (!admitsWrites()) co_await whenResumed();
  if (!isPlaced()) co_return failure(Error::kafkaStorageError, "no disk can take {} now", log_.name);
  co_return std::nullopt;
}

}  // namespace mq::storage
