// ShareMember: this process as a member of a share group (KIP-932). It sends heartbeats, follows the leaders of its
// partitions, and has a session on each of them. One thread.
//
// Brokers that fail are tried again, with a line on stderr; with -e, for three request timeouts. That limit also
// applies while --timeout or --idle-timeout waits for the first fetches.
#pragma once
#include <functional>

#include "cli/pipes/fetcher.h"
#include "cli/pipes/share_session.h"

namespace mq::cli {

class ShareMember final : public RecordSource {
 public:
  // `room` says how many records may be acquired now. A record that is acquired in vain uses up a delivery attempt.
  ShareMember(const Arguments& arguments, const std::set<std::string>& topics, std::function<size_t()> room);

  void fixStarts();  // before the first next()
  const Record* next(std::chrono::milliseconds wait) override;
  const LeaseRef& lease() const { return current_; }  // of the record that next() returned
  bool isDone() const override { return isDone_ && acquired_.empty(); }
  // Each assigned partition has been fetched. Only a fetch fixes a first start, and fits a stored one to the log.
  bool hasBegun() const override { return hasBegun_; }
  void serve();  // sends verdicts, renewals and heartbeats
  bool leave();  // false: the last verdicts were not confirmed

 private:
  using Clock = std::chrono::steady_clock;

  void prepareGroup();
  void heartbeat();
  void findLeaders();
  void fetch(size_t count, std::chrono::milliseconds wait);
  void checkEnd();
  void checkDeadLetters();
  bool isIdle() const;
  bool talksToMq();
  bool mayGiveUp() const { return isBounded_ || (hasTimeout_ && !hasBegun_); }
  bool attempt(const std::function<void()>& step);  // false: it failed in a way that may pass
  void inSession(const std::string& address, const std::function<void(ShareSession&)>& step);
  void inEachSession(const std::function<void(ShareSession&)>& step);
  void noteTrouble(std::string message);

  const std::string group_;
  const std::vector<std::string> topics_;
  const std::optional<std::string> rack_;
  const std::function<size_t()> room_;
  const bool isBounded_, hasTimeout_;
  const ClientOptions options_;
  Client client_;
  std::string id_;
  int32_t epoch_ = 0;
  TopicNames names_;
  std::set<TopicIdPartition> assigned_, fetched_;
  std::map<TopicIdPartition, std::string> leaders_;   // addresses
  std::map<std::string, ShareSession> sessions_;      // by address
  std::map<std::string, Clock::time_point> retryAt_;  // of brokers that have failed
  std::string lastLeader_;
  std::deque<LeaseRef> acquired_;
  LeaseRef current_;
  bool wasBusy_ = true, isConfirmed_ = true;

  Spans spans_;  // of the topics at the start
  bool resetsToEarliest_ = false, lacksStarts_ = false, hasBegun_ = false, isDone_ = false;
  std::optional<Clock::time_point> assignedAt_, missingSince_;
  Clock::time_point heartbeatDue_, leadersDue_, endCheckDue_;
  Clock::time_point createdAt_ = Clock::now(), lettersCheckedAt_ = createdAt_;

  struct Trouble {
    std::string message;
    Clock::time_point since, latest;
    bool isReported = false;
  };
  std::optional<Trouble> trouble_;
};

}  // namespace mq::cli
