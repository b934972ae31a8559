// What the handlers of ShareFetch and ShareAcknowledge ask of a Service, and its answers. All may cross shards.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "config/topic_settings.h"
#include "runtime/file.h"
#include "share/view.h"

namespace mq::share {

inline constexpr int32_t kOpeningEpoch = 0;
inline constexpr int32_t kClosingEpoch = -1;

struct SessionRequest {
  Client client;
  uint64_t connection = 0;  // unique in the node
  int32_t epoch = 0;
  bool isFetch = false;
  bool hasWaited = false;  // at the limit; the member may have opened a session on another connection since
  std::vector<TopicIdPartition> added = {}, forgotten = {};
};

// One ShareFetch of a session. A later one supersedes it.
struct FetchId {
  SessionId session = 0;
  uint64_t number = 0;
  friend bool operator==(const FetchId&, const FetchId&) = default;
};

struct SessionUse {
  FetchId fetch;
  std::shared_ptr<const std::set<TopicIdPartition>> partitions;  // a change of the list makes a new object
  int32_t lockMs = 0, deliveryLimit = 0;
  std::string deadLetterTopic = {};
};

using BatchId = std::pair<Offset, uint32_t>;  // the offset after a batch, and its checksum
// In acquire mode 1, many fetches in a row need the same batch. mq's own worker names the one that it still has.
using CachedBatches = std::map<TopicIdPartition, BatchId>;

struct Look {
  FetchId fetch;
  Demand demand;
  uint64_t bytesMax = 0;
  bool onlyMeasures = false;  // acquires nothing, and fills Looked::availableBytes
  std::shared_ptr<const CachedBatches> cached = nullptr;
};

struct Delivery {
  TopicIdPartition id;
  Error error = Error::none;
  std::vector<Acquired> acquired = {};
  FileRef file = nullptr;
  uint64_t position = 0;
  uint32_t length = 0;
  bool hasLz4 = false;
  config::CompressionType compression = config::CompressionType::producer;  // of the topic
  bool omitsCachedBatch = false;                                            // that batch belongs before the bytes
  bool hasSuspects = false;
};

struct Looked {
  Look rest;  // what the other shards may still add
  std::vector<Delivery> deliveries = {};
  std::vector<Delivery> measured = {};          // with Look::onlyMeasures: the bytes behind availableBytes
  std::vector<TopicIdPartition> notReady = {};  // their records are pending
  uint64_t availableBytes = 0, scannedBytes = 0;
  bool isPending = false;        // the share state or records are not ready, or the turn ended before the log did
  bool isEnded = false;          // the session has ended, or has a later fetch
  bool hasLeftSuspects = false;  // because of Suspects::none

  bool isFull() const { return rest.demand.recordsMax <= 0 || rest.bytesMax == 0; }
};

}  // namespace mq::share
