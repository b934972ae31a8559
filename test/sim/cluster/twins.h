// Twins: a tiered topic and a local one get the same batches and the same DeleteRecords, and must answer alike. The
// records' timestamps are out of order. One idempotent producer writes them, so a record's offset is its sequence.
//
//   twin-once    a batch is acknowledged at that offset, however often it was sent
//   twin-start   at any time, the earliest offset is no later than a client has asked for
//   twin-search  at any time, a search by timestamp skips no record that matches
//   twin-equal   when all is healed, both give the same responses to searches and fetches
//
// A violation is thrown as kj::Exception that begins with the check's name.
#pragma once
#include "fault_kinds.h"
#include "workload.h"

namespace mq::sim {

inline constexpr std::string_view kTwinTopics = "twin-";

class Twins {
 public:
  Twins(Workload& workload, Marks& marks);

  Co<void> create();
  Co<void> runUntilStopped();
  Co<void> check();  // when all is healed and in sync

 private:
  // The attempts return nullopt or false if they must be repeated.
  struct Found {
    int64_t offset = -1;
    WallMs timestamp = kNoTimestamp;
    friend bool operator==(const Found&, const Found&) = default;
  };
  Co<bool> tryGetProducerId();
  Co<bool> tryProduce(std::string topic, Buffer batch, int64_t offset);
  Co<bool> tryTrim(std::string topic);
  Co<std::optional<Found>> trySearch(std::string topic, WallMs time);
  Co<std::optional<std::string>> tryDescribe(std::string topic, WallMs time, int64_t offset);

  Co<void> repeat(std::function<Co<bool>()> attempt);
  Buffer nextBatch();
  Co<void> checkSearch();
  WallMs anyTime();

  Workload& w_;
  Marks& marks_;
  Prng random_;
  ClusterClient client_;
  ProducerId producer_;
  std::vector<WallMs> times_;  // by offset
  int64_t start_ = 0;
};

}  // namespace mq::sim
