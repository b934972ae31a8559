// Member: this process as a member of a consumer group, in either protocol. It has partitions, hands out their records
// in order, and commits its position (partition_progress.h). One thread. Problems end the command (CommandError).
#pragma once
#include <deque>
#include <functional>
#include <set>

#include "cli/client/coordinator_gate.h"
#include "cli/pipes/fetcher.h"
#include "cli/pipes/partition_progress.h"
#include "cli/pipes/pipe_reader.h"

namespace mq::cli {

struct Subscription {
  std::set<std::string> topics;
  OffsetRange range;
  Read read = Read::committed;
  // The rest is for a group, and as it was when the command began.
  OffsetReset reset = OffsetReset::earliest;  // for a partition without a committed offset
  std::vector<std::string> brokers = {};
  std::optional<StoredOffsets> stored = {};
  Spans spans = {};  // the range in each partition; none if the member has neither a start nor an end of its own
};

std::string groupOf(const Arguments& arguments);

class Member : public RecordSource {
 public:
  bool hasBegun() const override { return fetcher_.hasBegun(); }
  bool isDone() const override { return isDone_; }
  bool awaitsLeader() const override;
  void warnOfUnread() const;  // before it leaves
  void writeTo(PipeReader* reader) { reader_ = reader; }
  // Before partitions are taken away, while what was read of them can still be committed.
  void beforeRevoke(std::function<void(const std::set<TopicPartition>&)> call) { beforeRevoke_ = std::move(call); }
  // For a call of beforeRevoke that takes long.
  virtual void keepSession() {}
  // Keeps the membership alive, and follows rebalances, while records are not asked for.
  virtual void serve() = 0;
  // Of the present assignment of the partition, never the same again; 0: it is not ours.
  uint64_t serialOf(const TopicPartition& at) const;
  // Everything of the partition before the offset was handed over, under its present serial. It can be committed once
  // the reader has taken so many bytes.
  void delivered(const TopicPartition& at, int64_t next, uint64_t outputEnd = 0);
  void commitSometimes();                           // when one is due
  virtual std::optional<std::string> commit() = 0;  // now, and waits for it; the answer is why it failed
  virtual void leave() = 0;                         // commits first

 protected:
  using Clock = std::chrono::steady_clock;
  Member(const Arguments& arguments, const Subscription& subscription, LateSpans& late);

  struct Identity {
    std::string id;
    int32_t generation = -1;  // or member epoch
    std::optional<std::string> instance = {};
  };
  virtual Identity identity() = 0;
  // How the assignment arrives: at once, in steps that the coordinator makes, or in several rebalances.
  enum class Assignment : uint8_t { awaited, whole, reconciled, cooperative };
  virtual Assignment assignment() const = 0;
  virtual std::string whyUnassigned() const { return ""; }

  const Record* nextRecord(std::chrono::milliseconds wait);
  std::set<TopicPartition> owned() const;
  void take(const std::set<TopicPartition>& added);
  void giveUp(const std::set<TopicPartition>& revoked);
  Error commitOnce();
  void failIfUncommitted(const std::optional<std::string>& problem) const;
  bool tryClient(const std::function<void(Client&)>& call);  // false: a broker has failed, and trouble_ says how
  void tell(const std::string& text) const;

  const Arguments& arguments_;
  const std::string group_;
  const bool isBounded_;
  Client client_;
  Fetcher fetcher_;
  std::string trouble_;
  Clock::duration failedAfter_{};  // how long the call of trouble_ took
  std::function<void(const std::set<TopicPartition>&)> beforeRevoke_;

 private:
  struct Written {
    int64_t next;
    uint64_t outputEnd;
  };
  struct Owned {
    uint64_t serial = 0;
    PartitionProgress progress = {};
    int64_t committed = -1;
    bool lacksEpoch = false;  // this member has committed it before a leader had responded
    std::deque<Written> inPipe = {};
    ReadEpochs epochs = {};  // while the fetcher does not have them
  };
  void settle(Owned& state);
  void followGroup();
  std::string startUntaken();  // returns why some partitions must wait
  bool startReading(const TopicPartition& at, const StoredOffset& committed);
  bool isGroupSettled(Client& client);

  const bool isCommitting_;
  const OffsetReset reset_;
  const bool hasOwnStart_, hasTimeout_;
  const std::optional<StoredOffsets> storedAtStart_;
  Spans spans_;
  LateSpans& late_;
  std::set<TopicPartition> starting_;  // where --offset still applies
  std::set<TopicPartition> untaken_;   // assigned, but their positions are not known yet
  std::map<TopicPartition, Owned> owned_, givenUp_;
  PipeReader* reader_ = nullptr;
  uint64_t serials_ = 0, deliveries_ = 0;
  Clock::time_point commitDue_;
  std::optional<Clock::time_point> hiddenSince_;  // the broker refuses to describe the group
  CoordinatorGate gate_;
  Trouble commitTrouble_{client_.timeout()}, startTrouble_{client_.timeout()};
  Trouble rebalance_{client_.timeout(), std::chrono::seconds(10)};  // a new group waits for more members
  bool hasFailed_ = false;                                          // the last call of client_
  bool hasWorked_ = false;                                          // on records, since the last followGroup()
  bool isDone_ = false;
};

// In the consumer protocol (KIP-848), which librdkafka 2.0 does not speak. The classic one is classic_member.h.
std::unique_ptr<Member> heartbeatMember(const Arguments& arguments, const Subscription& subscription, LateSpans& late);

}  // namespace mq::cli
