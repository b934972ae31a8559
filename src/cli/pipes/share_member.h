// ShareMember: this process as a member of a share group (KIP-932). It sends heartbeats, follows the leaders of its
// partitions, and has a session on each of them. One thread.
//
// Brokers that fail are tried again, with a line on stderr; with -e, for three request timeouts. That limit also
// applies while --timeout or --idle-timeout waits for the first fetches.
#pragma once
#include <functional>

#include "cli/client/coordinator_gate.h"
#include "cli/pipes/fetcher.h"
#include "cli/pipes/share_session.h"

namespace mq::cli {

class ShareMember final : public RecordSource {
 public:
  struct Room {
    size_t records = 0;   // that can be started now
    bool isBusy = false;  // with other records, so that a suspect could not run alone
  };
  ShareMember(const Arguments& arguments, const std::set<std::string>& topics, std::function<Room()> room);

  void fixStarts();  // before the first next()
  const Record* next(std::chrono::milliseconds wait) override;
  const LeaseRef& lease() const { return current_; }  // of the record that next() returned
  bool isDone() const override { return isDone_ && acquired_.empty(); }
  // Each assigned partition has been fetched. Only a fetch fixes a first start, and fits a stored one to the log.
  bool hasBegun() const override { return hasBegun_; }
  void serve();  // sends verdicts, renewals and heartbeats
  // Hands back what next() has not returned, and leaves the group. The other locks stay, and serve() renews them.
  void stopFetching();
  void resumeFetching();
  bool leave();  // false: the last verdicts were not confirmed

  bool findsNothing() const;  // its last few fetches were empty, although it was not busy

  // For how long the leaders have had suspects that this member was too busy for. It asks for them when it is not.
  std::chrono::steady_clock::duration suspectsWaitFor() const;
  void restartSuspectsWait() { suspectsSeen_ = {Clock::now(), Clock::now()}; }

 private:
  using Clock = std::chrono::steady_clock;

  void prepareGroup();
  void setDefaultBackoff();
  void leaveGroup();
  void noteTopic(const TopicId& id, const std::string& name);
  void heartbeat();
  void findLeaders();
  void fetch(Room room, std::chrono::milliseconds wait);
  void checkEnd();
  void checkDeadLetters();
  bool isIdle() const;
  bool talksToMq();
  bool mayGiveUp() const { return isBounded_ || (hasTimeout_ && !hasBegun_); }
  // False: it failed in a way that may pass. `waited`: how long the step has been under way in the background.
  bool attempt(const std::function<void()>& step, Clock::duration waited = {});
  bool attemptAtCoordinator(const std::function<void()>& step);
  void inSession(const std::string& address, const std::function<void(ShareSession&)>& step);
  void inEachSession(const std::function<void(ShareSession&)>& step);
  void noteTrouble(std::string message, Clock::duration waited = {});

  const std::string group_;
  const std::vector<std::string> topics_;
  const std::optional<std::string> rack_;
  const std::function<Room()> room_;
  const bool isBounded_, hasTimeout_, runsCommands_;
  const ClientOptions options_;
  Client client_;
  std::string id_;
  int32_t epoch_ = 0;
  TopicNames names_;
  std::set<TopicIdPartition> assigned_, fetched_;
  std::map<TopicIdPartition, std::string> leaders_;   // addresses
  std::map<std::string, ShareSession> sessions_;      // by address
  std::map<std::string, Clock::time_point> retryAt_;  // of brokers that have failed
  bool hasTimedOut_ = false;                          // since the last fetch
  std::string lastLeader_;
  std::deque<LeaseRef> acquired_;
  LeaseRef current_;
  bool wasBusy_ = true, isConfirmed_ = true, isLeaving_ = false;
  std::optional<std::pair<Clock::time_point, Clock::time_point>> suspectsSeen_;  // first and last
  uint64_t emptyFetches_ = 0;
  int32_t deliveryLimit_ = 0;  // at the start, for leaders that do not send it; 0: unknown

  Spans spans_;  // of the topics at the start
  LateSpans late_;
  bool resetsToEarliest_ = false, lacksStarts_ = false, hasBegun_ = false, isDone_ = false;
  std::optional<Clock::time_point> assignedAt_, missingSince_;
  Clock::time_point heartbeatDue_, leadersDue_, endCheckDue_;
  Clock::time_point createdAt_ = Clock::now(), lettersCheckedAt_ = createdAt_;
  CoordinatorGate gate_;
  Trouble trouble_{options_.timeout};
};

}  // namespace mq::cli
