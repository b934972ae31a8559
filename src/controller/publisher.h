// Publisher: takes committed images from shard 0 to the feed of every shard, in order, and reports what they did.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "controller/metadata_feed.h"
#include "planner/events.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::controller {

class Publisher {
 public:
  Publisher(Shard& shard, std::vector<MetadataFeed*> feeds);  // one for each shard; they outlive this

  void publish(std::vector<metadata::Applied> updates);
  kj::Promise<void> published() { return published_.addBranch(); }  // all so far, on every shard
  int64_t offset() const { return offset_; }                        // of the newest image that every shard has

  void setEventLog(planner::EventLog* log) { eventLog_ = log; }
  void remember(const std::vector<planner::Event>& events);
  uint64_t eventCount(std::string_view kind) const;

 private:
  Shard& shard_;
  std::vector<MetadataFeed*> feeds_;
  int64_t offset_ = 0;
  planner::EventLog* eventLog_ = nullptr;
  std::map<std::string, uint64_t, std::less<>> eventCounts_;                     // by kind
  kj::ForkedPromise<void> published_ = kj::Promise<void>(kj::READY_NOW).fork();  // the latest; ends after those before
  Tasks tasks_;
};

}  // namespace mq::controller
