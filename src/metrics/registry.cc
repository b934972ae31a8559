#include "metrics/registry.h"

#include <climits>
#include <type_traits>

namespace mq::metrics {
namespace {

template <class Set>
void mergeValues(Values<Set>& into, const Values<Set>& from) {
  for (const auto& [labels, set] : from) metrics::merge(into[labels], set);
}

}  // namespace

void Snapshot::merge(const Snapshot& other) {
  std::apply([&]<class... Set>(Values<Set>&... own) { (mergeValues(own, std::get<Values<Set>>(other.values)), ...); },
             values);
}

Registration Registry::add(PartitionMetrics& set, Labels labels, std::function<void()> refresh) {
  uint64_t key = 0;
  if (auto retired = retired_.find(labels); retired != retired_.end()) {
    key = retired->second;
    retired_.erase(retired);
  } else {
    key = next_++;
  }
  PartitionSlot& slot = partitions_[key];
  slot.set = &set;
  slot.labels = std::move(labels);
  slot.refresh = std::move(refresh);
  return Registration([this, key] { retire(key); });
}

void Registry::retire(uint64_t key) {
  PartitionSlot& slot = partitions_.at(key);
  bool hasCounts = false;
  PartitionMetrics::rows([&](const Family&, auto member) {
    if constexpr (std::is_same_v<decltype(member), Counter PartitionMetrics::*>) {
      slot.earlier.*member += slot.set->*member;
      hasCounts = hasCounts || (slot.earlier.*member).value > 0;
    }
  });
  if (!hasCounts) {
    partitions_.erase(key);
    return;
  }
  slot.set = nullptr;
  slot.refresh = nullptr;
  retired_.emplace(slot.labels, key);
}

void Registry::forgetTopic(const std::string& topic) {
  auto at = retired_.lower_bound(Labels{topic, INT32_MIN});
  for (; at != retired_.end() && at->first.value == topic; at = retired_.erase(at)) partitions_.erase(at->second);
}

template <class Set>
void Registry::collect(Snapshot& into) const {
  auto& values = std::get<Values<Set>>(into.values);
  for (const auto& [key, slot] : std::get<Slots<Set>>(slots_)) {
    if (slot.refresh) slot.refresh();
    metrics::merge(values[slot.labels], *slot.set);
  }
}

Snapshot Registry::snapshot(Detail detail, Cursor& cursor, size_t partitionsMax) const {
  Snapshot part;
  if (cursor.next == 0) {
    collect<ApiMetrics>(part);
    collect<WaitMetrics>(part);
    collect<DirectoryMetrics>(part);
    collect<PluginMetrics>(part);
    collect<ListenerMetrics>(part);
    collect<ShareMetrics>(part);
    collect<PrincipalMetrics>(part);
    collect<TlsMetrics>(part);
    collect<ProcessMetrics>(part);
    if (measureLinks) measureLinks(detail, std::get<Values<LinkMetrics>>(part.values));
  }
  auto& values = std::get<Values<PartitionMetrics>>(part.values);
  auto slot = partitions_.lower_bound(cursor.next);
  for (size_t count = 0; slot != partitions_.end() && count < partitionsMax; ++slot, ++count) {
    const auto& [set, labels, refresh, earlier] = slot->second;
    if (refresh) refresh();
    PartitionMetrics& sum = values[{labels.value, detail == Detail::partition ? labels.partition : -1}];
    metrics::merge(sum, earlier);
    if (set != nullptr) metrics::merge(sum, *set);
  }
  // Refreshing may set gauges of the shard, so it is copied last.
  cursor.done = slot == partitions_.end();
  if (cursor.done) std::get<Values<ShardMetrics>>(part.values)[Labels{}] = shard;
  cursor.next = cursor.done ? next_ : slot->first;
  return part;
}

Snapshot Registry::snapshot(Detail detail) const {
  Cursor cursor;
  return snapshot(detail, cursor, partitions_.size());
}

const ApiMetrics* Registry::api(std::string_view name) const {
  for (const auto& [key, slot] : std::get<Slots<ApiMetrics>>(slots_))
    if (slot.labels.value == name) return slot.set;
  return nullptr;
}

Values<WaitMetrics> Registry::waits() const {
  Snapshot part;
  collect<WaitMetrics>(part);
  return std::get<Values<WaitMetrics>>(std::move(part.values));
}

}  // namespace mq::metrics
