// The server side assignors of KIP-848: who of a group's members reads which partitions. Pure.
//
//   uniform  as even as the subscriptions allow; keeps what members have. With equal subscriptions a change moves
//            only what must move, and otherwise little more
//   range    of each topic a contiguous range per member in the order of their ids, so that members with equal
//            subscriptions get the same partitions of equally large topics
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"

namespace mq::coordinator {

using Assignment = std::map<TopicId, std::set<int32_t>>;  // no topic without partitions

// Between an Assignment and a message's list of topic ids with their partitions.
template <class Topics>
Assignment fromTopicList(const Topics& topics) {
  Assignment assignment;
  for (const auto& topic : topics) {
    if (!topic.partitions.empty()) assignment[topic.topicId].insert(topic.partitions.begin(), topic.partitions.end());
  }
  return assignment;
}
template <class Topics>
void toTopicList(const Assignment& assignment, Topics& into) {
  for (const auto& [topic, partitions] : assignment)
    into.push_back({.topicId = topic, .partitions = {partitions.begin(), partitions.end()}});
}

// The member epoch at which each partition was assigned to a member (KIP-1251).
using AssignmentEpochs = std::map<TopicIdPartition, int32_t>;

// An immutable set of topics. Copies share it, so members with one subscription cost one set and compare at once.
class TopicSet {
 public:
  TopicSet() = default;
  explicit TopicSet(std::set<TopicId> topics) : topics_(std::make_shared<const std::set<TopicId>>(std::move(topics))) {}

  bool contains(const TopicId& topic) const { return topics_->contains(topic); }
  size_t size() const { return topics_->size(); }
  auto begin() const { return topics_->begin(); }
  auto end() const { return topics_->end(); }
  friend bool operator==(const TopicSet& a, const TopicSet& b) {
    return a.topics_ == b.topics_ || *a.topics_ == *b.topics_;
  }

 private:
  std::shared_ptr<const std::set<TopicId>> topics_ = std::make_shared<const std::set<TopicId>>();
};

struct AssignorInput {
  struct Member {
    std::optional<std::string> instance;
    TopicSet topics;    // that it subscribes to and that exist
    Assignment before;  // its last target
  };
  std::map<std::string, Member> members;
  std::map<TopicId, int32_t> partitions;  // of every topic that anybody subscribes to
};

using Assignor = std::map<std::string, Assignment> (*)(const AssignorInput& input);  // every member is in it

Assignor findAssignor(std::string_view name);  // null: there is none of that name
inline constexpr std::string_view kDefaultAssignor = "uniform";

// The assignor `simple` of share groups. Every member gets all partitions of its topics, so that no record waits for a
// busy member while another is idle. Where that makes more than `pairsMax` pairs of a member and a partition, each
// member gets an equal part of them. With equal subscriptions, a partition still has at least two members.
std::map<std::string, Assignment> assignShared(const AssignorInput& input, size_t pairsMax = 32'768);

}  // namespace mq::coordinator
