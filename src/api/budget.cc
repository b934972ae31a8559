#include "api/budget.h"

#include <algorithm>

#include "base/escape.h"

namespace mq::api {
namespace {

size_t heldBy(const std::map<std::string, size_t>& holders, const std::string& name) {
  const auto found = holders.find(name);
  return found == holders.end() ? 0 : found->second;
}

}  // namespace

Budget::Share::Share(Budget& budget, const security::Principal& client)
    : budget_(budget), user_(client.name == security::kAnonymous ? client.host : client.name), address_(client.host) {}

Budget::Share::~Share() {
  budget_.waiting_.remove_if([this](const Waiter& waiter) { return waiter.share == this; });
  resize(0);
}

bool Budget::Share::hasRoom() const {
  const size_t free = budget_.limit_ - std::min(budget_.used_, budget_.limit_);
  const size_t held = heldBy(budget_.byUser_, user_);
  return held < free && heldBy(budget_.byAddress_, address_) < (held == 0 ? 7 : 3) * free;
}

Result<void> Budget::Share::take(size_t amount) {
  if (!hasRoom()) {
    return failure(Error::throttlingQuotaExceeded,
                   "{} has {} {}, which is its share at present. All clients of this broker have {} of {}.",
                   quoteShort(user_), heldBy(budget_.byUser_, user_), budget_.unit_, budget_.used_, budget_.limit_);
  }
  count(amount_ + amount);
  return {};
}

kj::Promise<void> Budget::Share::reserve(size_t amount, Urgency urgency) {
  count(0);
  auto granted = kj::newPromiseAndFulfiller<void>();
  budget_.waiting_.push_back({this, amount, urgency, kj::mv(granted.fulfiller)});
  budget_.grant();
  return kj::mv(granted.promise);
}

void Budget::Share::resize(size_t amount) {
  const bool shrinks = amount < amount_;
  count(amount);
  if (shrinks) budget_.grant();
}

bool Budget::Share::isWanted() const {
  const size_t held = heldBy(budget_.byUser_, user_);
  return amount_ > 0 && std::ranges::any_of(budget_.waiting_, [&](const Waiter& waiter) {
           return heldBy(budget_.byUser_, waiter.share->user_) <= held;
         });
}

void Budget::Share::count(size_t amount) {
  if (amount == amount_) return;
  const auto update = [&](std::map<std::string, size_t>& holders, const std::string& name) {
    size_t& held = holders[name];
    held = held - amount_ + amount;
    if (held == 0) holders.erase(name);
  };
  update(budget_.byUser_, user_);
  update(budget_.byAddress_, address_);
  budget_.used_ = budget_.used_ - amount_ + amount;
  amount_ = amount;
}

void Budget::grant() {
  waiting_.remove_if([](Waiter& waiter) { return !waiter.granted->isWaiting(); });
  std::map<std::string_view, size_t> queued;  // by user
  for (const Waiter& waiter : waiting_) ++queued[waiter.share->user_];
  const auto rank = [&](const Waiter& waiter) { return std::pair(queued[waiter.share->user_], waiter.urgency); };
  while (true) {
    auto next = waiting_.end();
    for (auto waiter = waiting_.begin(); waiter != waiting_.end(); ++waiter)
      if (waiter->share->hasRoom() && (next == waiting_.end() || rank(*waiter) < rank(*next))) next = waiter;
    if (next == waiting_.end()) return;
    next->share->count(next->amount);
    next->granted->fulfill();
    waiting_.erase(next);
  }
}

}  // namespace mq::api
