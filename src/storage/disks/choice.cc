#include "storage/disks/choice.h"

#include <algorithm>
#include <tuple>

namespace mq::storage {

size_t chooseDisk(std::span<const DiskOffer> offers, double bytes) {
  constexpr double kNearlyFair = 0.9;
  double capacity = 0, replicas = 1;
  for (const DiskOffer& offer : offers) {
    if (!offer.takes(bytes)) continue;
    capacity += offer.total;
    replicas += static_cast<double>(offer.replicasOfTopic);
  }
  auto rank = [&](const DiskOffer& offer) {
    const double share = offer.shareWith(bytes + offer.growth);
    // Partitions of one topic grow alike, so a disk's fair part of them follows its capacity.
    const double fairCount = replicas * offer.total / std::max(capacity, offer.total);
    return std::tuple(offer.shortage, offer.isCordoned, offer.isSlow, bytes > 0 && offer.room < bytes,
                      !offer.isIntended, offer.shareWith(bytes) < kCrowdedShare ? 0 : share,
                      std::max(static_cast<double>(offer.replicasOfTopic) / fairCount, kNearlyFair), share);
  };
  return static_cast<size_t>(std::ranges::min_element(offers, {}, rank) - offers.begin());
}

}  // namespace mq::storage
