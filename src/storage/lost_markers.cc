#include "storage/lost_markers.h"

#include <algorithm>

namespace mq::storage {

void LostMarkers::addBatch(const record::BatchView& batch) {
  if (!batch.isTransactional()) return;
  epochs_[batch.producerId()] = batch.producerEpoch();
  if (!batch.isControl()) return void(open_.try_emplace(batch.producerId(), batch.baseOffset()));
  open_.erase(batch.producerId());
  for (Interrupted& each : interrupted_)
    if (each.producer == batch.producerId() && !each.nextMarker) each.nextMarker = batch.baseOffset();
}

void LostMarkers::addDamage(OffsetRange offsets) {
  damage_.emplace_back(offsets, epochs_);
  for (const auto& [producer, first] : std::exchange(open_, {})) interrupted_.push_back({producer, first, offsets});
}

std::optional<std::map<Offset, LostMarkers::Marker>> LostMarkers::find(const std::vector<AbortedTransaction>& aborted,
                                                                       const ProducerState* latest) const {
  std::map<Offset, Marker> markers;
  for (auto [offsets, epochs] : damage_) {
    for (const AbortedTransaction& entry : aborted)
      if (entry.last >= offsets.first && entry.last < offsets.end)
        markers[entry.last] = {entry.producer, epochs[entry.producer], false};
    for (const Interrupted& open : interrupted_) {
      const auto isIts = [&](const AbortedTransaction& entry) {
        return entry.producer == open.producer && entry.first <= open.first && entry.last > open.first;
      };
      const auto isLater = [&](const AbortedTransaction& entry) {
        return entry.producer == open.producer && entry.last > open.first &&
               entry.last <= open.nextMarker.value_or(Offset(INT64_MAX));
      };
      if (open.damage != offsets || std::ranges::any_of(aborted, isIts)) continue;
      // It was not aborted. If the producer's next marker is a commit, it may as well end there.
      if (open.nextMarker && std::ranges::none_of(aborted, isLater)) continue;
      if (!open.nextMarker) {
        if (latest == nullptr) return std::nullopt;
        const auto known = latest->producers().find(open.producer);
        if (known != latest->producers().end() && known->second.inTransaction() &&
            known->second.transactionFirst <= open.first)
          continue;
      }
      // Before the abort of a later transaction of the same producer.
      Offset at = offsets.first;
      for (; markers.contains(at); at = at + 1)
        if (markers[at].producer == open.producer) return std::nullopt;
      if (at >= offsets.end) return std::nullopt;
      markers[at] = {open.producer, epochs[open.producer], true};
    }
  }
  return markers;
}

}  // namespace mq::storage
