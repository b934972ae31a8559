// LinkedTopicChange: decides what an AlterLinkRequest does to one topic that exists. Pure.
#pragma once
#include <map>
#include <vector>

#include "config/topic_settings.h"
#include "metadata/record.h"
#include "planner/requests.h"

namespace mq::planner {

class LinkedTopicChange {
 public:
  // The arguments must outlive it.
  LinkedTopicChange(const metadata::Image& image, const config::TopicSettings& defaults,
                    const AlterLinkRequest& request, const AlterLinkRequest::Topic& asked);

  Result<std::vector<metadata::Record>> decide() &&;

 private:
  Result<void> change();
  Result<void> addPartitions();
  Result<void> follow();
  Result<void> resume();
  Result<void> rewind();
  Result<void> copyAnew();
  Result<void> promote();
  Result<void> detach();
  Result<void> move(metadata::LinkedState from, metadata::LinkedState to);
  Result<void> takeFromLeader(const AlterLinkRequest::Partition& asked);
  void takeFromReplica(const AlterLinkRequest::Partition& asked);

  void enter(metadata::LinkedState state);
  void countAsComplete(int32_t index);  // up to the request's time
  Result<void> truncate(int32_t index, Offset end, bool setsAside);
  Result<void> raiseAbove(int32_t index, LeaderEpoch sourceEpoch);
  LeaderEpoch beginEpoch(int32_t index);
  metadata::Partition& edit(int32_t index);
  metadata::LinkedPartition& linked(int32_t index) { return next_.partitions[static_cast<size_t>(index)]; }
  config::TopicSettings settings() const;
  bool isStale(const AlterLinkRequest::Partition& asked) const;
  Result<void> checkNamesAllPartitions() const;
  Failure wrongState(std::string_view needed) const;

  const metadata::Image& image_;
  const config::TopicSettings& defaults_;
  const AlterLinkRequest& request_;
  const AlterLinkRequest::Topic& asked_;
  const metadata::TopicRef topic_;
  const metadata::LinkedTopicRef before_;  // null: not linked
  metadata::LinkedTopic next_;
  std::map<int32_t, metadata::Partition> partitions_;  // the changed ones
  std::vector<metadata::Record> records_;
};

}  // namespace mq::planner
