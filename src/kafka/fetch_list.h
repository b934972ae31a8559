// FetchList: the partitions that one client fetches, and what is known of each.
//
// The list stays subscribed between requests, so a request costs what has changed. An entry is *active* while a request
// has to attend to it: the client has named it, it has news, it has records that the client has not read, or it has an
// error. Each connection has one list (fetch_session.h), also if its client names all partitions in each request.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replica/subscription.h"

namespace mq::kafka {

struct PlainRange;

// What a client wants of one partition. Topics go by name below Fetch v13 (id is then zero) and by id from there on.
struct FetchWish {
  std::string topic;
  TopicId id;
  int32_t partition = 0;
  Offset from;
  int32_t bytesMax = 0;
  LeaderEpoch currentLeaderEpoch = kNoLeaderEpoch;
  LeaderEpoch lastFetchedEpoch = kNoLeaderEpoch;
};

// Names one partition in a list.
struct FetchTarget {
  std::string_view topic;
  TopicId id;
  int32_t partition = 0;
  friend auto operator<=>(const FetchTarget&, const FetchTarget&) = default;
};

// What a request asks of all its partitions.
struct FetchTerms {
  replica::Isolation isolation = replica::Isolation::readUncommitted;
  bool followerMayServe = false;
  bool isOfAnyReplica = false;
  bool isDenied = false;        // the client claims to be a follower, and lacks ClusterAction
  bool countsProduced = false;  // the client decompresses what the broker has compressed
  std::string rack = {};
  friend bool operator==(const FetchTerms&, const FetchTerms&) = default;
};

struct FetchEntry {
  FetchWish wish;
  uint64_t tag = 0;       // its key in the list
  uint64_t position = 0;  // responses are in this order
  uint64_t rank = 0;      // partitions get the bytes of a response in this order
  bool isActive = false;
  bool isNamed = false;                        // it has to be found and authorized again
  replica::SubscribedRef partition = nullptr;  // null: unknown or denied, as `found` says
  replica::Fetched found = {};
  bool isCurrent = false;                           // `found` has neither an error nor pending records, nor news since
  std::optional<uint64_t> newBytes = std::nullopt;  // roughly all that there is to read; none: unknown
  std::shared_ptr<const PlainRange> plain = nullptr;  // instead of the file's bytes
  float weight = 1;                                   // as in replica::Fetch, by the records that were read last
  // For min_bytes: the first `length` bytes at `position` grow by `growth` when they are decompressed.
  struct {
    uint64_t position = 0;
    uint32_t length = 0;
    uint64_t growth = 0;
  } measured = {};
  // What the client of a session was told last.
  struct {
    bool isValid = false;
    Offset highWatermark{-1};
    Offset logStart{-1};
  } told = {};

  TopicIdPartition id() const { return partition ? partition->id : TopicIdPartition(); }
  size_t bytes() const;
  uint64_t bytesMax() const { return static_cast<uint64_t>(std::max(wish.bytesMax, 0)); }
  void leaveOut();  // the client will ask again
  void fail(Error error);
};

class FetchList {
 public:
  explicit FetchList(Shard& shard) : subscription_(shard) {}

  // --- a request: begin(), its changes, any number of reads (fetch_reader.h), and end() if it is answered

  void begin(FetchTerms terms);
  // Adds or updates a partition. With `isWholeList` it takes its place in this request's order, and forgetUnnamed()
  // must follow. A partition that is named twice keeps its first place and its last values, as in Kafka.
  void name(FetchWish wish, bool isWholeList);
  void forget(const FetchTarget& target);
  void forgetUnnamed();
  // Drops the records. Those that have been served go last, so that small responses starve no partition.
  void end();
  void dropRecords();  // with their files

  size_t size() const { return byTarget_.size(); }
  const FetchTerms& terms() const { return terms_; }
  std::vector<FetchEntry*>& active();
  replica::Subscription& subscription() { return subscription_; }
  Offset readableEnd(const FetchEntry& entry) const;

  void followAcls(uint64_t version);  // after a change, every partition is authorized again
  void takeNews(replica::NewsList delivered);
  void take(FetchEntry& entry, replica::Fetched fetched);

 private:
  void activate(FetchEntry& entry);
  void removeForgotten();

  replica::Subscription subscription_;
  FetchTerms terms_;
  uint64_t aclVersion_ = 0;
  bool isEnded_ = true;  // the last request was answered, so the client knows what was meant for it
  bool wasCutShort_ = false, hasAdvanced_ = false;
  uint64_t lastNumber_ = 0, numberAtBegin_ = 0;
  std::map<uint64_t, FetchEntry> entries_;       // by tag
  std::map<FetchTarget, FetchEntry*> byTarget_;  // keys view into the entries
  std::vector<FetchEntry*> active_;
  std::vector<uint64_t> forgotten_;  // tags; they may still be in active_
};

}  // namespace mq::kafka
