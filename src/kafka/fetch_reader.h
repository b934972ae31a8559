// Reads the active partitions of a FetchList at their shards, within the byte limit of a request.
//
// The limit is divided before any shard is asked. The partitions go in waves, in their order of service. A wave takes
// as many as are expected to fit, and each of its shards gets the share of its partitions. A consumer at the end of its
// partitions needs one wave. One that is far behind fills its response from the first few, and the other shards sleep.
#pragma once
#include <span>

#include "kafka/fetch_list.h"
#include "kafka/request.h"

namespace mq::kafka {

class FetchReader {
 public:
  // `delivered` is from the subscription's wait. Records of an earlier reader stay, unless their partition has news.
  FetchReader(Request& request, FetchList& list, uint64_t bytesMax, replica::NewsList delivered);

  // True: each active entry has what there is to tell of it. False: call it again after whenShardsAnswer().
  bool read();
  Co<void> whenShardsAnswer();

 private:
  struct Due {
    FetchEntry* entry;
    uint32_t shard;
    uint64_t expected = 0;
    bool isRepeated = false;  // its share of a wave was too small for a batch
    bool wasFirst = false;    // it has had the right to an oversized batch
  };
  // One shard's part of a wave.
  struct Part {
    uint32_t shard;
    std::vector<replica::SubscribedRef> partitions = {};
    uint64_t bytesMax = 0;
    bool firstBatchWhole = false;
    std::optional<kj::Promise<std::vector<replica::Fetched>>> found = std::nullopt;
  };

  bool isFirst(const FetchEntry& entry) const { return entry.rank < firstServed_; }
  void findDue();
  void spend(const FetchEntry& entry, uint64_t bytes);
  void nextWave();
  void divide();
  bool askShards();  // true: all have answered
  void take(const Part& part, std::vector<replica::Fetched> found);
  void account();

  Request& request_;
  FetchList& list_;
  const uint64_t bytesMax_;
  uint64_t left_ = 0;
  uint64_t firstServed_ = 0;  // the lowest rank that has records, or has begun to load them
  uint64_t guess_ = 0;        // for partitions of unknown size, from the last wave
  std::vector<Due> due_;      // the wave at the front, and from next_ on those that follow
  size_t next_ = 0;
  std::span<Due> wave_;
  std::vector<Part> parts_;
  bool mayReweigh_;
};

// Keeps the records that fit into the limits of the request. Only the first batch may exceed them (KIP-74).
void keepWhatFits(FetchList& list, uint64_t bytesMax);

}  // namespace mq::kafka
