// ShareSession: a share group member's session on one broker, and the records that it holds there.
//
// The broker releases those records when the session's connection closes. So the session has a connection of its own,
// and it is of no use after it has thrown.
#pragma once
#include <deque>
#include <set>

#include "cli/client/client.h"
#include "cli/formats/record.h"
#include "record/compression.h"
#include "share/suspects.h"
#include "wire/share_fetch_response.h"

namespace mq::cli {

enum class AckType : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

// One delivery of a record, or a range of acquired offsets that have no record.
struct Lease {
  TopicIdPartition partition;
  std::string topic;
  int64_t first = 0, last = 0;
  int16_t deliveryCount = 0;
  Record record;  // points into `topic` and `bytes`
  Buffer bytes;
  std::optional<AckType> verdict;  // the worker sets it, and the session sends it
  bool keepsAttempt = false;       // of a release
  bool isRenewable = true;
  bool isLost = false;  // the broker no longer counts it as ours

  int32_t deliveryLimit = 0;  // 0: unknown
  // Only a leader with mq's tagged fields says this, and only such a leader honours `keepsAttempt`. Empty: none.
  std::optional<std::string> deadLetterTopic;
  std::optional<bool> isSuspect;  // from such a leader too

  void handBack() {  // a release that is not the record's fault
    verdict = AckType::release;
    keepsAttempt = true;
  }
};
using LeaseRef = std::shared_ptr<Lease>;
using TopicNames = std::map<TopicId, std::string>;

class ShareSession {
 public:
  // `options` name the one broker. `names` outlive the session.
  ShareSession(ClientOptions options, std::string group, std::string member, const TopicNames& names);

  // Connects in the background, and waits only briefly for that. False: it is not connected yet.
  bool connects();
  bool isNew() const { return epoch_ == 0; }  // it has sent no request
  std::chrono::steady_clock::time_point createdAt() const { return createdAt_; }

  struct Fetched {
    std::optional<std::string> trouble;  // the error of a partition that new metadata may cure
    bool hasLeftSuspects = false;
  };
  // Appends at most `count` records.
  Fetched fetch(const std::set<TopicIdPartition>& partitions, size_t count, share::Suspects suspects,
                std::chrono::milliseconds wait, std::deque<LeaseRef>& into);
  void acknowledge();                  // sends the verdicts, and renews the other locks when that is due
  void close();                        // sends the verdicts, and hands back the other records
  void abandon(std::string_view why);  // after a failure: reports what was held

  bool holdsRecords() const { return !leases_.empty(); }
  // Whether the last delivery that ended since the previous call was confirmed.
  std::optional<bool> takeOutcome() { return std::exchange(outcome_, std::nullopt); }

 private:
  using Clock = std::chrono::steady_clock;
  using PartitionData = wire::ShareFetchResponse::PartitionData;

  int32_t nextEpoch();
  void readRecords(const TopicIdPartition& partition, const PartitionData& data, std::deque<LeaseRef>& into);
  Buffer uncache(const TopicIdPartition& partition);
  void cache(const TopicIdPartition& partition, Bytes batch);
  LeaseRef hold(const TopicIdPartition& partition, int64_t first, int64_t last);
  void send(const std::vector<LeaseRef>& leases, bool isRenewal);
  void settle(const std::vector<LeaseRef>& leases, bool isRenewal, Error error,
              const std::optional<std::string>& message);
  void lose(const std::vector<LeaseRef>& leases, std::string_view why);

  Client client_;
  const std::string group_, member_;
  const TopicNames& names_;
  int32_t epoch_ = 0;
  bool isConnecting_ = false;
  const Clock::time_point createdAt_ = Clock::now();
  std::set<TopicIdPartition> partitions_;
  std::map<std::pair<TopicIdPartition, int64_t>, LeaseRef> leases_;  // by first offset
  // The last batch of a partition, while it has further records. The broker does not send it again.
  std::map<TopicIdPartition, Buffer> cached_;
  size_t cachedBytes_ = 0;
  std::chrono::milliseconds renewEvery_{0};
  Clock::time_point renewedAt_;
  std::optional<bool> outcome_;
  record::Workspace workspace_;
};

}  // namespace mq::cli
