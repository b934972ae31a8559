// TwinTables: a client that writes the same keys and transactions to a tiered, compacted topic and to a local one.
// The topics may differ in their offsets and in what compaction has removed, but not in the last value of any key.
#pragma once
#include <map>

#include "answers.h"
#include "cluster_client.h"

namespace mq::sim {

// Repeats the request until it succeeds.
template <class Request, class Reply = Answer<typename Request::Response>>
Co<Reply> insist(Shard& shard, ClusterClient& client, Request request, int16_t version) {
  auto attempt = [&] {
    return client.call(request, version).then([](Reply&& reply) {
      return errorOf(reply.message) == Error::none ? std::optional(std::move(reply)) : std::nullopt;
    });
  };
  const std::string what = fmt::format("a request of API {}", static_cast<int>(Request::kApiKey));
  co_return co_await patiently<Reply>(shard, what.c_str(), attempt);
}

inline constexpr const char* kTwinWriter = "writer";

class TwinTables {
 public:
  static constexpr const char* kTiered = "tiered";
  static constexpr const char* kLocal = "local";
  using Values = std::map<std::string, std::string>;

  TwinTables(Shard& shard, ClusterClient& client, Prng random) : shard_(shard), client_(client), random_(random) {}

  Co<void> write();  // several segments of values, tombstones and transactions
  Co<void> transact(bool commits, uint64_t batches);
  Co<void> clear();

  Co<int64_t> offsetAt(std::string topic, int64_t timestamp);
  Co<Values> read(std::string topic, int64_t from = 0);  // as a read_committed consumer
  Co<void> compare(std::string after);

 private:
  Co<int64_t> produce(std::string key, std::optional<int32_t> sequence, bool deletes = false);
  std::string anyKey() { return fmt::format("key{}", random_.below(30)); }

  Shard& shard_;
  ClusterClient& client_;
  Prng random_;
  int64_t producer_ = -1;
  int16_t epoch_ = -1;
  uint64_t written_ = 0;
  std::map<int64_t, std::string> commits_;  // keys that were written once, by their offset in the tiered topic
};

}  // namespace mq::sim
