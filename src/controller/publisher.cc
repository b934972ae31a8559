#include "controller/publisher.h"

#include <algorithm>

#include "base/check.h"

namespace mq::controller {

Publisher::Publisher(Shard& shard, std::vector<MetadataFeed*> feeds)
    : shard_(shard), feeds_(std::move(feeds)), tasks_(shard.log(), "publisher") {
  MQ_CHECK(feeds_.size() == shard.count(), feeds_.size(), shard.count());
}

// Every shard gets the images in order: posted at once, so a later publication is never seen before an earlier one.
void Publisher::publish(std::vector<metadata::Applied> updates) {
  const int64_t offset = updates.back().image->offset();
  auto shared = std::make_shared<const std::vector<metadata::Applied>>(std::move(updates));
  auto publications = kj::heapArrayBuilder<kj::Promise<void>>(feeds_.size());
  for (uint32_t shard = 0; shard < feeds_.size(); ++shard)
    publications.add(shard_.call(shard, [feed = feeds_[shard], shared] {
      for (auto& update : *shared) feed->publish(update.image, *update.delta);
    }));
  published_ =
      kj::joinPromises(publications.finish()).then([this, offset] { offset_ = std::max(offset_, offset); }).fork();
  tasks_.add(published_.addBranch());
}

void Publisher::remember(const std::vector<planner::Event>& events) {
  for (const planner::Event& event : events) {
    eventCounts_[event.kind] += std::max<size_t>(event.count, 1);
    if (event.kind == planner::kUncleanElection) shard_.log().warning("unclean-election", "{}", event.text);
    if (eventLog_ != nullptr) eventLog_->add(event);
  }
}

uint64_t Publisher::eventCount(std::string_view kind) const {
  const auto found = eventCounts_.find(kind);
  return found == eventCounts_.end() ? 0 : found->second;
}

}  // namespace mq::controller
