// ReusedName: one topic name is created, written to, deleted and created again at once, with another number of
// partitions. Requests name the topic by its id, so a late request cannot reach a later topic of that name.
//
//   reuse-isolated   a replica serves only records that were sent to the topic with that id
//   reuse-kept       a topic that was not deleted stays, with every acknowledged record at its offset
//   drain            when all is healed, the last topic of that name accepts records
#pragma once
#include <deque>
#include <map>
#include <set>

#include "fault_kinds.h"
#include "workload.h"

namespace mq::sim {

inline constexpr std::string_view kReusedTopic = "reused";

class ReusedName {
 public:
  ReusedName(Workload& workload, Marks& marks);

  Co<void> runUntilStopped();
  Co<void> check();  // when all is healed and in sync

 private:
  struct Partition {
    int32_t leader = -1;
    std::vector<int32_t> replicas;
    std::map<int64_t, std::string> committed;  // by offset: what was acknowledged or read
  };

  KafkaClient& anyBroker() { return brokers_[random_.below(brokers_.size())]; }
  KafkaClient& broker(int32_t node) { return brokers_.at(static_cast<size_t>(node) - 1); }
  Co<void> step();
  Co<void> create();
  Co<void> remove(TopicId id);
  Co<void> lookUp();
  Co<void> produce(size_t partition);
  // Checks what one fetch returns; returns the offset after it.
  Co<int64_t> read(int32_t node, size_t partition, int64_t from);
  void noteCommitted(size_t partition, int64_t offset, const std::string& value);

  Workload& workload_;
  Marks& marks_;
  Prng random_;
  std::deque<KafkaClient> brokers_;
  std::set<TopicId> deleted_;  // a deletion was sent, whatever came of it
  TopicId current_;            // zero: between a deletion and the next topic
  std::vector<Partition> partitions_;
  bool hasRecords_ = false;
  uint64_t sent_ = 0;
};

}  // namespace mq::sim
