// A compacted partition under the faults of the cluster. Each replica compacts in its own time, so they differ, and
// a follower may have to go on in what its leader has thinned out.
//
// One idempotent producer writes it, one batch after the other: so a record's offset is its sequence.
//
//   table-once   a batch is acknowledged at that offset, however often it was sent
//   table-right  what any replica serves at an offset is what was sent for it
//   table-whole  what it leaves out has a later record of the same key; in the end each serves all the rest.
//                Where tombstones expire, it may leave them out too
//   table-deleted  in the end no replica serves a deleted key's value without the tombstone after it
//
// A violation is thrown as kj::Exception that begins with the check's name.
#pragma once
#include "workload.h"

namespace mq::sim {

inline constexpr std::string_view kTableTopic = "table";

class Table {
 public:
  explicit Table(Workload& workload) : w_(workload), random_(workload.random.fork()) {}

  Co<void> create(int16_t replicas);
  void beginAfter(std::set<int64_t> old);  // the offsets of records that the log has already, each with its own key
  Co<void> produceUntilStopped();
  Co<void> readUntilStopped();  // anywhere in it, at any broker
  Co<void> checkReplicas();     // when all is healed and in sync

 private:
  Co<std::optional<ProducerId>> askProducerId(ClusterClient& client);
  std::string nextKey();
  Buffer nextBatch(ProducerId producer);
  Co<void> send(ClusterClient& client, const Buffer& batch);
  // Checks what one fetch brings; the offset to go on at. `present` follows the keys that have a value.
  Co<int64_t> read(KafkaClient& broker, int64_t from, std::set<std::string>& present);
  void checkLeftOut(int64_t first, int64_t end) const;
  // Reads one replica whole; returns the deleted keys that have a value there.
  Co<std::set<std::string>> revivedAt(int32_t replica);

  Workload& w_;
  Prng random_;
  std::vector<std::string> keys_;          // by offset
  std::map<std::string, int64_t> latest_;  // the last offset of each key
  std::vector<std::string> toDelete_;      // keys that get one value, later one tombstone, and nothing else
  int64_t acknowledged_ = 0;
  std::set<int64_t> old_;
  int64_t base_ = 0;  // behind them. All other offsets of this class count from here
};

}  // namespace mq::sim
