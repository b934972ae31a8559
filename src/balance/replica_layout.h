// ReplicaLayout: the replicas of a cluster while a plan is made, and the rules that all plans share. Those are which
// broker has room for a replica, which one suits it best, and which replica crowds a rack. Pure.
//
// A broker's capacity is its log bytes plus its free space. Its weight is its log bytes plus 1 GiB for each replica.
// Replicas that are still being copied count in full, and those that are leaving count as gone.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/types.h"

namespace mq::balance {

using Replicas = std::vector<int32_t>;  // broker ids, the preferred leader first
using Assignment = std::map<TopicPartition, Replicas>;
// Brokers with their racks; those without one are together one more rack, as when topics are made.
using Racks = std::map<int32_t, std::optional<std::string>>;

struct Sizes {
  struct Broker {  // as in SpaceReport
    int64_t logBytes = 0, freeBytes = 0, diskFreeBytes = 0, spareBytes = INT64_MAX;
    std::map<TopicPartition, int64_t> replicas = {};
  };
  std::map<int32_t, Broker> brokers = {};  // one that is missing has room for everything
  int32_t highPercent = 80;                // balance.disk.percent
};

struct PlannedLoad {
  int64_t leads = 0, holds = 0;  // as the preferred leader; as any replica
};

inline constexpr int64_t kReplicaWeight = int64_t{1} << 30;

class ReplicaLayout {
 protected:
  struct Partition {
    const TopicPartition& name;
    size_t topic;
    const Replicas& present;
    Replicas next;
    int64_t bytes = 0;  // of its largest replica
    int64_t turn = 0;   // higher for each partition whose brokers have changed later
    int64_t weight() const { return bytes + kReplicaWeight; }
  };
  struct Share : PlannedLoad {             // of one broker in one topic
    std::map<int64_t, Partition*> chosen;  // in the order in which they should move
  };
  struct Broker : PlannedLoad {
    std::optional<int32_t> rack;
    std::map<size_t, Share> topics;
    const Sizes::Broker* space = nullptr;
    int64_t bytes = 0;
    int64_t weight() const { return bytes + holds * kReplicaWeight; }
    int64_t capacity() const { return space != nullptr ? space->logBytes + space->freeBytes : 0; }
  };
  struct Replacement {
    int32_t from = -1, to = -1;
  };
  using BrokerFilter = std::function<bool(int32_t)>;

  // Only the brokers of `open` get replicas, and only the `chosen` partitions change; null: all. The arguments
  // outlive this object.
  ReplicaLayout(const Racks& open, const Racks& others, const Assignment& present, const Sizes& sizes,
                const std::set<TopicPartition>* chosen);

  int32_t highMark() const { return highPercent_; }
  int32_t lowMark() const { return highPercent_ - 10; }
  bool isOpen(int32_t node) const;
  const Share& shareOf(int32_t node, size_t topic) const;
  int32_t rackOf(int32_t node) const;
  int64_t inRackOf(int32_t node, const Replicas& replicas) const;
  bool keepsRacks(const Partition& partition, Replacement move) const;
  bool isAbove(int32_t node, int32_t percent, int64_t moreBytes = 0) const;
  bool hasRoom(int32_t node, const Partition& partition, int32_t percent) const;

  // The broker for one more replica beside these: in the rack with the fewest of them, then with least of the topic,
  // then with the least weight.
  std::optional<int32_t> best(const Partition& partition, const Replicas& beside, int32_t percent,
                              const BrokerFilter& accepts = {}) const;
  std::optional<Replacement> lessCrowded(const Partition& partition, const BrokerFilter& accepts = {}) const;
  // The broker that takes this replica off a full one.
  std::optional<int32_t> relief(const Partition& partition, int32_t from, const BrokerFilter& accepts = {}) const;
  Replicas fullBrokers() const;                           // above the high mark, the fullest first
  std::vector<Partition*> largestOn(int32_t node) const;  // without empty ones

  void set(Partition& partition, Replicas replicas);
  void replace(Partition& partition, Replacement move);

  std::vector<Partition> chosen_;
  size_t topics_ = 0;
  std::map<int32_t, Broker> brokers_;
  Replicas open_;  // ascending

 private:
  void count(const Partition& partition, int64_t by);
  void enqueue(Partition& partition);
  static int64_t keyOf(const Partition& partition, int32_t node);  // in Share::chosen

  int64_t turns_ = 0;
  const Share noShare_ = {};
  const int32_t highPercent_;
};

inline bool hasBroker(const Replicas& replicas, int32_t node) { return std::ranges::count(replicas, node) > 0; }

}  // namespace mq::balance
