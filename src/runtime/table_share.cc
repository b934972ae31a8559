#include "runtime/table_share.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/name_pattern.h"

namespace mq {

TableShare::Holder TableShare::Holder::named(std::string_view name) {
  return {patternHash(name), static_cast<uint32_t>(name.size())};
}

bool TableShare::admits(Holder holder, uint64_t bytes, Instant now, Entry entry) {
  constexpr Duration kHalvedEvery = 10min;
  const std::lock_guard lock(mutex_);
  if (const int64_t halvings = std::min<int64_t>((now - halvedAt_) / kHalvedEvery, 63); halvings > 0) {
    for (uint64_t& each : asked_) each >>= halvings;
    for (uint64_t& each : askedByFamily_) each >>= halvings;
    askedMost_ >>= halvings;
    halvedAt_ = now;
  }
  const auto add = [&](uint64_t& sum) {
    sum = std::min(sum + bytes, budget_.limit());
    askedMost_ = std::max(askedMost_, sum);
  };
  uint64_t& asked = asked_[holder.application % (asked_.size() - 1)];
  if (holder.family && asked <= budget_.limit() / 256) {
    uint64_t& byFamily = askedByFamily_[*holder.family % askedByFamily_.size()];
    add(byFamily);
    if (isTight() && byFamily > std::max(budget_.room() / 2, budget_.limit() / 64)) return false;
  }
  add(asked);
  if (!isTight() || asked <= budget_.room() / 8) return true;
  if (asked <= askedMost_ / 4 && budget_.room() > budget_.limit() / (entry == Entry::isNew ? 8 : 16)) return true;
  if (entry == Entry::isNew || asked > budget_.limit() / 128) return false;
  if (budget_.room() >= bytes) return true;
  uint64_t& overdrawn = asked_.back();  // by all holders together
  if (overdrawn > budget_.limit() / 32) return false;
  overdrawn += bytes;
  return true;
}

std::string TableShare::whyRefused(std::string_view entries) const {
  return fmt::format(
      "{0} take {1} of the {2} bytes that the broker has for them, so it refuses more. Look for an application that "
      "keeps making new {0}, or raise client.state.max.bytes; see mq-sizing(7)",
      entries, budget_.used(), budget_.limit());
}

}  // namespace mq
