// Publisher: takes committed images from shard 0 to the feed of every shard, in order, and remembers what they did.
#pragma once
#include <deque>
#include <vector>

#include "controller/events.h"
#include "controller/metadata_feed.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::controller {

class Publisher {
 public:
  Publisher(Shard& shard, std::vector<MetadataFeed*> feeds);  // one for each shard; they outlive this

  void publish(std::vector<metadata::Applied> updates);
  kj::Promise<void> published() { return published_.addBranch(); }  // all so far, on every shard

  void remember(std::vector<Event> events);  // the oldest make room
  std::vector<Event> events() const { return {events_.begin(), events_.end()}; }
  uint64_t uncleanElections() const { return uncleanElections_; }

 private:
  Shard& shard_;
  std::vector<MetadataFeed*> feeds_;
  std::deque<Event> events_;
  uint64_t uncleanElections_ = 0;
  kj::ForkedPromise<void> published_ = kj::Promise<void>(kj::READY_NOW).fork();  // the latest; ends after those before
  Tasks tasks_;
};

}  // namespace mq::controller
