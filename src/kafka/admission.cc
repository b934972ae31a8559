#include "kafka/admission.h"

namespace mq::kafka {
namespace {

// After so long the next listing begins anyway: this one may wait for a commit, and long polls may hold the memory.
constexpr Duration kListingAwaitedFor = 100ms;
constexpr size_t kLargeListingBytes = 256_KiB;  // after a smaller one, the wait for memory is shorter in proportion

}  // namespace

kj::Promise<void> yieldToOthers(Shard& shard) {
  return kj::evalLast([&shard] { return shard.after(0ms); });
}

kj::Promise<Admission::QueueFront> Admission::Queue::add(uint32_t application) {
  auto wait = kj::newPromiseAndFulfiller<QueueFront>();
  auto& own = waiting_[application];
  if (own.empty()) order_.push_back(application);
  own.push_back(kj::mv(wait.fulfiller));
  return kj::mv(wait.promise);
}

void Admission::Queue::grantNext(QueueFront place) {
  const auto own = waiting_.find(order_.front());
  order_.pop_front();
  while (own->second.size() > 1 && !own->second.front()->isWaiting()) own->second.pop_front();
  own->second.front()->fulfill(kj::mv(place));
  own->second.pop_front();
  if (own->second.empty())
    waiting_.erase(own);
  else
    order_.push_back(own->first);
}

Admission::Admission(Shard& shard, const BufferPool& pool, Budget& logins)
    : shard_(shard), pool_(pool), logins_(logins, &shard), tasks_(shard.log(), "kafka-task") {}

bool Admission::hasTime() const { return shard_.turnLength() < kTurnMax; }

kj::Promise<void> Admission::nextTurn(uint32_t application) {
  kj::Promise<QueueFront> granted = requests_.add(application);
  if (!std::exchange(requests_.isServed, true)) tasks_.add(serveRequests());
  return granted.ignoreResult();
}

// Those that wait get a time of their own in each turn, so new requests cannot starve them.
Co<void> Admission::serveRequests() {
  while (!requests_.isEmpty()) {
    co_await yieldToOthers(shard_);
    for (const Instant end = shard_.now() + kTurnMax; !requests_.isEmpty() && shard_.now() < end;) {
      requests_.grantNext(kj::newPromiseAndFulfiller<size_t>().fulfiller);  // a KJ promise cannot carry a null Own
      co_await kj::evalLater([] {});
    }
  }
  requests_.isServed = false;
}

kj::Promise<Admission::QueueFront> Admission::nextListing(int16_t api, uint32_t application) {
  return nextPlace(listings_[api], application);
}

kj::Promise<Admission::QueueFront> Admission::nextLargeRequest(uint32_t application) {
  return nextPlace(largeRequests_, application);
}

kj::Promise<Admission::QueueFront> Admission::nextPlace(Queue& queue, uint32_t application) {
  kj::Promise<QueueFront> granted = queue.add(application);
  if (!std::exchange(queue.isServed, true)) tasks_.add(servePlaces(queue));
  return granted;
}

Co<void> Admission::servePlaces(Queue& queue) {
  const auto lacksMemory = [&] {
    const auto waits = [](const auto& entry) { return !entry.second.isEmpty(); };
    return pool_.spent() || (&queue == &largeRequests_ && pool_.isHalfSpent() && std::ranges::any_of(listings_, waits));
  };
  while (!queue.isEmpty()) {
    auto done = kj::newPromiseAndFulfiller<size_t>();
    queue.grantNext(kj::mv(done.fulfiller));
    const size_t bytes = co_await shard_.within(kListingAwaitedFor, kj::mv(done.promise)).catch_([](kj::Exception&&) {
      return kLargeListingBytes;
    });
    const bool tookLong = &queue != &largeRequests_ && !hasTime();
    const Duration wait = kListingAwaitedFor * std::min(bytes, kLargeListingBytes) / kLargeListingBytes;
    for (const Instant end = shard_.now() + wait; lacksMemory() && shard_.now() < end;) co_await shard_.after(kTurnMax);
    co_await yieldToOthers(shard_);
    // A record needs several turns on its way, and should not wait for a listing in each.
    if (tookLong && !queue.isEmpty()) co_await shard_.after(kTurnMax);
  }
  queue.isServed = false;
}

// The pool takes its jobs in order, so an empty one measures its queue. A silent client holds nothing that way.
Co<void> Admission::nextLogin() {
  const Loan turn = co_await logins_.borrow(1);
  co_await shard_.run(Pool::login, [] {});
}

}  // namespace mq::kafka
