// Subscription: the partitions that one consumer reads on this node, on whatever shards.
//
// The shard of a partition notes its news in the subscription's inbox, which all shards share. That wakes nobody unless
// the consumer waits and the news is enough. Then the partition's shard fetches the records itself and sends them
// along. So a shard without news hears nothing of a fetch, and no wait has to be cancelled.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <kj/async.h>

#include "replica/partition.h"
#include "runtime/tasks.h"

namespace mq::replica {

struct Inbox;

// One partition of a subscription. It is subscribed from its first fetch until the consumer drops it.
struct Subscribed {
  const std::shared_ptr<Inbox> inbox;
  const TopicIdPartition id;
  const uint32_t shard;
  const uint64_t tag;  // the consumer's name for it

  // Under the mutex of the inbox:
  Fetch fetch = {};
  uint32_t newsCount = 0;  // since Subscription::takeNews()
  uint64_t newBytes = 0;

  // Only for the partition's shard:
  bool isListed = false;
  bool isPending = false;
  uint64_t loadingBytes = 0;  // its part of those of the inbox

  ~Subscribed();
};
using SubscribedRef = std::shared_ptr<Subscribed>;

struct PartitionNews {
  SubscribedRef partition;
  uint64_t bytes = 0;  // that have become readable, roughly
  uint32_t count = 0;
  std::optional<Fetched> fetched = std::nullopt;  // after all of this news
};
using NewsList = std::vector<PartitionNews>;

// The consumer's side. It belongs to the shard that makes it.
class Subscription {
 public:
  explicit Subscription(Shard& shard);
  ~Subscription();
  KJ_DISALLOW_COPY(Subscription);

  SubscribedRef add(const TopicIdPartition& id, uint32_t shard, uint64_t tag);
  void setFetch(Subscribed& partition, Fetch fetch);  // not during a wait
  // The loads under way stay within `bytesMax`. So many partitions share what is read ahead.
  void limitLoads(uint64_t bytesMax, size_t partitions);

  // Resolves when so many bytes have become readable since takeNews(), or a partition has changed otherwise. The shard
  // that ends the wait fetches up to `bytesMax` of its news; zero: it does not. One wait at a time.
  kj::Promise<NewsList> wait(uint64_t bytesWanted, uint64_t bytesMax);
  // All news since the last call. `delivered` is the result of the wait that has just ended, if any.
  NewsList takeNews(NewsList delivered = {});

 private:
  const std::shared_ptr<Inbox> inbox_;
};

// The partitions' side. Each shard has one.
class Subscribers {
 public:
  enum class Change : uint8_t {
    readable,  // counts against the bytes that a wait wants
    quiet,     // ends no wait
    urgent,
    loaded,  // urgent if the last fetch found the records pending, and else no news
  };
  using Read = std::function<Fetched(const TopicIdPartition&, const Fetch&)>;

  Subscribers(Shard& shard, Read read) : shard_(shard), read_(std::move(read)), tasks_(shard.log(), "fetch-failed") {}

  void subscribe(const SubscribedRef& partition);
  // Subscribes to the partitions and fetches them in order, within `bytesMax` for all. With `firstBatchWhole`, the
  // first batch that it finds may exceed every limit.
  std::vector<Fetched> fetch(const std::vector<SubscribedRef>& partitions, uint64_t bytesMax, bool firstBatchWhole);
  void tell(const TopicIdPartition& id, Change change, uint64_t bytes = 0);
  size_t size() const { return size_; }  // includes dropped ones that are not removed yet

 private:
  struct EndedWait {
    std::shared_ptr<Inbox> inbox;
    uint64_t number;
  };
  void deliver(const EndedWait& wait);
  void removeDropped();

  Shard& shard_;
  const Read read_;
  std::map<TopicIdPartition, std::vector<std::weak_ptr<Subscribed>>> byPartition_;
  size_t size_ = 0, sizeAfterRemoval_ = 0;
  std::vector<EndedWait> ended_;
  Tasks tasks_;
};

}  // namespace mq::replica
