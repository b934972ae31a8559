// StoreClient: one shard's asynchronous access to the segment store. It runs the store's blocking calls on the pools,
// applies the node's rate limits, counts metrics and repeats temporary failures with a jittered back-off.
//
// Every call ends and none throws. A failure's message names the store, the key and what to do. Its code is
// resourceNotFound for a missing object, corruptMessage for a short one, and otherwise kafkaStorageError.
// Dropping a promise cancels the call. The client must outlive its promises.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "metrics/sets.h"
#include "plugin/segment_store.h"
#include "replica/throttle.h"
#include "runtime/shard.h"
#include "tier/store_gate.h"

namespace mq::tier {

// One for each node, shared by its shards.
struct StoreRates {
  replica::Throttle upload, download;
};

// The waits between repeated attempts: they double up to a limit, and a random half of each spreads the callers.
class Backoff {
 public:
  explicit Backoff(Duration first = 100ms, Duration limit = 10s) : first_(first), limit_(limit), next_(first) {}
  Duration next(Prng& random);
  void reset() { next_ = first_; }

 private:
  Duration first_, limit_, next_;
};

class StoreClient {
 public:
  struct Options {
    Duration timeout = 30s;   // without progress, plus a second for each MiB
    Duration patience = 10s;  // no attempt of a call starts later than this after its first
  };

  StoreClient(Shard& shard, std::shared_ptr<plugin::SegmentStore> store, StoreRates& rates,
              metrics::ShardMetrics& metrics, Options options);

  Shard& shard() { return shard_; }
  metrics::ShardMetrics& metrics() { return metrics_; }
  const std::string& url() const { return store_->url(); }
  void setOptions(Options options) { options_ = options; }

  // With a gate, put() and remove() wait while their permit is pending, and fail if it is refused.
  void setGate(const StoreGate& gate) { gate_ = &gate; }
  StoreAccess access() const { return gate_ ? gate_->access() : StoreAccess{Permit::granted, Permit::granted}; }
  bool mayRemove() const { return access().remove == Permit::granted; }
  Co<Result<void>> awaitPermit(Permit StoreAccess::* permit);

  Co<Result<void>> put(std::string key, Buffer bytes);
  Co<Result<void>> put(std::string key, FileRef file, uint64_t position, uint64_t size);
  // The source runs on another thread and may outlive the promise, so it must own what it reads.
  Co<Result<void>> put(std::string key, uint64_t size, plugin::SegmentStore::Source source);
  Co<Result<Buffer>> get(std::string key, uint64_t position, size_t length);  // exactly that many bytes
  Co<Result<Buffer>> getWhole(std::string key);                               // not for .log objects
  Co<Result<void>> remove(std::string key);
  // Sorted by key.
  Co<Result<std::vector<plugin::ObjectInfo>>> list(std::string prefix);

  // The failure for an object whose content is wrong. `reason` is a clause, such as "its checksum is wrong".
  Failure damaged(std::string_view key, std::string_view reason);

  // Why the latest request failed; nullopt if the store answered it.
  const std::optional<std::string>& problem() const { return problem_; }

 private:
  struct Request {
    std::string_view verb;
    std::string key;
    Pool pool = Pool::upload;
    replica::Throttle* rate = nullptr;
    uint64_t bytes = 0;
  };
  template <class Reply, class Job>
  Co<Result<Reply>> perform(Request request, Job job);

  Shard& shard_;
  std::shared_ptr<plugin::SegmentStore> store_;
  StoreRates& rates_;
  metrics::ShardMetrics& metrics_;
  Options options_;
  const StoreGate* gate_ = nullptr;
  std::optional<std::string> problem_;
};

}  // namespace mq::tier
