// Groups: all groups of one partition of __consumer_offsets: who is in them and what they have committed. A pure state
// machine; the runtime gives it time and the log.
//
// An answer is the protocol's response, or one error for the whole request, which the handler puts into the response's
// form. Requests about several groups are asked one group at a time.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordinator/classic_group.h"
#include "coordinator/committed_offsets.h"
#include "coordinator/consumer_group.h"
#include "coordinator/pending_offsets.h"
#include "coordinator/share_state.h"
#include "coordinator/state_machine.h"
#include "wire/describe_groups_response.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/txn_offset_commit_request.h"
#include "wire/txn_offset_commit_response.h"

namespace mq::wire {
struct ShareGroupDescribeResponse;
struct ShareGroupHeartbeatRequest;
struct ShareGroupHeartbeatResponse;
struct StreamsGroupDescribeResponse;
struct StreamsGroupHeartbeatRequest;
}  // namespace mq::wire

namespace mq::coordinator {

class ShareGroup;
struct StreamsHeartbeat;  // streams_group.h

class Groups final : public StateMachine {
 public:
  // Counts what happened, for the metrics; lives longer than the machine.
  struct Counters {
    uint64_t rebalances = 0;
    uint64_t commits = 0;  // offsets
    uint64_t expired = 0;  // offsets
    uint64_t unknown = 0;  // records of the log that were skipped
  };

  // The shard is for the TopicMatcher.
  Groups(const GroupSettings& settings, Counters& counters, Shard* shard = nullptr)
      : settings_(settings), counters_(counters), matcher_(shard) {}

  void join(const Caller& caller, wire::JoinGroupRequest asked, const Now& now, Answer<wire::JoinGroupResponse> answer,
            Effects& effects);
  void sync(wire::SyncGroupRequest asked, const Now& now, Answer<wire::SyncGroupResponse> answer, Effects& effects);
  void heartbeat(const std::string& group, const std::string& member, const std::optional<std::string>& instance,
                 int32_t generation, const Now& now, Answer<Left> answer, Effects& effects);
  using MemberIdentities = std::vector<wire::LeaveGroupRequest::MemberIdentity>;
  void leave(const std::string& group, const MemberIdentities& members, const Now& now,
             Answer<wire::LeaveGroupResponse> answer, Effects& effects);

  // The consumer protocol (KIP-848): everything a member does is a heartbeat.
  void consumerHeartbeat(const Caller& caller, wire::ConsumerGroupHeartbeatRequest asked, const Now& now,
                         Answer<wire::ConsumerGroupHeartbeatResponse> answer, Effects& effects);
  // With its history, here and in describe(): the rebalances that are remembered, and since when there is none but
  // them.
  void describeConsumer(const std::string& group, bool history, const Now& now,
                        Answer<wire::ConsumerGroupDescribeResponse::DescribedGroup> answer, Effects& effects);

  // Share groups (KIP-932) and streams groups (KIP-1071), in groups_types.cc. A description has one group.
  void shareHeartbeat(const Caller& caller, const wire::ShareGroupHeartbeatRequest& request, const Now& now,
                      Answer<wire::ShareGroupHeartbeatResponse> answer, Effects& effects);
  void streamsHeartbeat(const Caller& caller, const wire::StreamsGroupHeartbeatRequest& request, const Now& now,
                        Answer<StreamsHeartbeat> answer, Effects& effects);
  void describeShare(const std::string& id, bool history, const Now& now,
                     Answer<wire::ShareGroupDescribeResponse> answer, Effects& effects);
  void describeStreams(const std::string& id, bool history, const Now& now,
                       Answer<wire::StreamsGroupDescribeResponse> answer, Effects& effects);
  void shareStates(const ShareStateCalls& calls, const Now& now, Answer<ShareStateResults> answer, Effects& effects);
  // The states without their runs. Any other group has none.
  void shareProgress(const std::string& id, Answer<ShareProgress> answer, Effects& effects);
  // Creates a missing group.
  void resetShareStarts(const std::string& id, const ShareStarts& starts, const Now& now, Answer<Left> answer,
                        Effects& effects);
  // Returns the topics that had states.
  void deleteShareStates(const std::string& id, const std::set<TopicId>& topics, Answer<std::set<TopicId>> answer,
                         Effects& effects);

  // The topics of a commit carry names and, where known, ids; the handler has seen to both. Partitions it has refused
  // already are not in it.
  void commit(wire::OffsetCommitRequest asked, int16_t version, const Now& now,
              Answer<wire::OffsetCommitResponse> answer, Effects& effects);
  using FetchGroup = wire::OffsetFetchRequest::OffsetFetchRequestGroup;
  using FetchedGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;
  // With `stable`, UNSTABLE_OFFSET_COMMIT for what an open transaction may yet change (KIP-447).
  void fetch(const FetchGroup& asked, bool stable, const Now& now, Answer<FetchedGroup> answer, Effects& effects);
  // As fetch(), but the starts of a share group count as its offsets. Named partitions get checkedStartOf().
  void fetchPositions(const FetchGroup& query, const Now& now, Answer<FetchedGroup> answer, Effects& effects);
  void deleteOffsets(const wire::OffsetDeleteRequest& asked, const Now& now, Answer<wire::OffsetDeleteResponse> answer,
                     Effects& effects);

  // A commit inside a producer's transaction: pending until a marker ends that. Topics as for commit().
  void commitPending(wire::TxnOffsetCommitRequest asked, const Now& now, Answer<wire::TxnOffsetCommitResponse> answer,
                     Effects& effects);
  // The producer's transaction is over, as far as it has offsets here. The log is known to take the marker.
  void endTransaction(const TransactionMarker& marker, Answer<Left> answer, Effects& effects);

  void list(const wire::ListGroupsRequest& filter, Answer<std::vector<wire::ListGroupsResponse::ListedGroup>> answer,
            Effects& effects);
  void describe(const std::string& group, bool history, Answer<wire::DescribeGroupsResponse::DescribedGroup> answer,
                Effects& effects);
  void deleteGroup(const std::string& group, Answer<Left> answer, Effects& effects);

  // Keeps the matches of regular expressions up to date without a scan of all topics. See TopicMatcher::follow.
  void followTopics(int64_t before, const metadata::Image& image, const metadata::Delta& delta) {
    matcher_.follow(before, image, delta);
  }
  void noteRestores(const metadata::Delta& delta);  // the next sweep removes the members that read those topics
  // Topics were deleted, restored or erased, or the retention is shorter: their offsets move or go soon.
  void sweepSoon(const Now& now);

  std::vector<GroupSize> sizes(const metadata::Image& image) const;
  Result<GroupStatus> status(const std::string& id, const Now& now);
  // For the event of a change. Null: there is no such group. A share group has none: status() has its starts.
  const CommittedOffsets* committedOffsets(const std::string& id) const {
    return groups_.contains(id) ? &groups_.at(id).offsets : nullptr;
  }
  bool hasKeptOffsets(const std::string& id, const metadata::Image& image) const;  // in a deleted topic
  void addGroupsWithKeptOffsets(const TopicId& topic, std::vector<std::string>& ids) const;
  bool hasHadMembers(const std::string& id) const;
  const std::deque<Rebalance>* history(const std::string& group);  // null: no such group
  bool hasMembers(const std::string& id) const { return groups_.contains(id) && !groups_.at(id).isEmpty(); }
  size_t groupCount() const { return groups_.size(); }
  size_t offsetCount() const { return static_cast<size_t>(offsets_); }
  size_t pendingCount() const { return pending_.size(); }

  void apply(Bytes key, std::optional<Bytes> value, Revision revision) override;
  void applyPending(ProducerId producer, Bytes key, std::optional<Bytes> value, Revision revision) override;
  void applyEnd(ProducerId producer, bool committed, Revision revision) override;
  void setRecordTime(WallMs time) override { recordTime_ = time; }
  void loaded(const Now& now) override;
  std::optional<Instant> deadline() const override;
  void expire(const Now& now, Effects& effects) override;

 private:
  struct Group {
    Group(const std::string& id, const GroupSettings& settings) : classic(std::in_place, id, settings) {}
    std::optional<ClassicGroup> classic;      // always there; unused while the group is in the consumer protocol
    std::unique_ptr<ConsumerGroup> consumer;  // null: it is not; also a share or streams group
    CommittedOffsets offsets;
    std::unique_ptr<Rewind> lastRewind;
    std::set<std::string> unfetched;  // members that a restore has removed, until they fetch offsets or commit
    void noteRewind(const wire::OffsetCommitRequest& asked, const wire::OffsetCommitResponse& response, WallMs now);
    bool isEmpty() const { return consumer ? consumer->isEmpty() : classic->isEmpty(); }
    bool is(GroupType type) const { return consumer && consumer->type() == type; }
    ShareGroup* share() const;  // null: it is of another type
    bool isUnused() const { return classic->isUnused() && !consumer && offsets.empty(); }
    Revision written = 0;         // of its latest record
    std::optional<Instant> wake;  // its entry in wakes_
    ClientMemory::Holding memory;
    uint64_t memberBytes = 0;  // memberMemory() after the last step
    uint64_t memberMemory() const { return consumer ? consumer->memberMemory() : classic->memberMemory(); }
  };

  static GroupSummary summaryOf(const std::string& id, const Group& group, const metadata::Image& image);
  Group* find(const std::string& id);
  Group& findOrMake(const std::string& id);
  std::unique_ptr<ConsumerGroup> make(const std::string& id, GroupType type);
  static Failure notOfType(const std::string& id, const Group* group, GroupType type);
  // Answers with what step() returns for the share or streams group of that id.
  enum class IfMissing : bool { refuse, create };
  template <class Typed, class Response, class Step>
  void withGroup(const std::string& id, IfMissing missing, Answer<Response> answer, Effects& effects, Step step);
  void applyOffset(const struct OffsetKey& key, std::optional<Bytes> value, Revision revision);
  void applyGroup(const std::string& id, std::optional<Bytes> value, Revision revision);
  void applyConsumer(const struct ConsumerKey& key, std::optional<Bytes> value, Revision revision);
  // The records of what OffsetCommit or TxnOffsetCommit, whose topics have the same shape, commits; what is refused is
  // told in the response. In offset_records.h.
  template <class Asked, class Response>
  Response recordOffsets(Asked& asked, int64_t expireTimestamp, const Now& now, Effects& effects);
  // Takes a record into the batch and applies it at once.
  ConsumerGroup::Write writer(Effects& effects);
  // A group changes its protocol when somebody comes with the other one: to the classic one only without members
  // (false: it has some), to the consumer protocol also with them; a failure is for who came.
  bool becomeClassic(const std::string& id, Effects& effects);
  Result<void> becomeConsumer(const std::string& id, const std::optional<std::string>& instance, const Now& now,
                              Effects& effects);
  // The last member of the consumer protocol may just have gone.
  void becomeClassicWithMembers(const std::string& id, const Now& now, Effects& effects);
  // After a step on the group: when it wants to be woken, or that it is no more.
  void settle(const std::string& id, Effects& effects);
  // The node's memory for groups, in groups_memory.cc. The sizes are estimates.
  void weigh(const std::string& id, Group& group);
  void weighMembers(const std::string& id, Group& group);
  enum class Growth : uint8_t { members, pendingOffsets, stored };
  uint64_t heldAfter(const std::string& id, Growth growth, uint64_t bytes);
  Result<void> admitGrowth(const std::string& id, Growth growth, uint64_t bytes, Effects& effects);
  Result<void> admitMemberBytes(const std::string& id, uint64_t bytes, Effects& effects);  // of an existing group
  Result<void> admitMember(const std::string& id, Effects& effects);
  void drop(std::map<std::string, Group>::iterator at);
  bool isNothing(const std::string& id, const Group& group) const;
  // It overtakes the pending offsets that came before `order`.
  void setOffset(const PendingOffsets::Place& place, const TopicId& topic, const CommittedOffset& offset,
                 Revision revision, uint64_t order);
  void sweep(const std::string& id, Group& group, const Now& now, Effects& effects);
  // The offsets of deleted topics that are kept, in groups_kept.cc.
  struct KeptOffsets {
    CommittedOffsets offsets;
    ClientMemory::Holding memory;
  };
  // The topic that had this name is kept, or is back under another one.
  static bool mustMove(const metadata::Image& image, std::string_view name, const TopicId& topic);
  void keepCommitted(const PendingOffsets::Place& place, const PendingOffsets::Offset& pending);
  void weighKept(const std::string& id);
  bool applyKeptOffset(const struct OffsetKey& key, std::optional<Bytes> value);  // false: it is an ordinary offset
  // Returns whether the offsets leave the group now.
  bool keepOffsets(const std::string& id, const std::string& name, const CommittedOffsets::Topic& topic, const Now& now,
                   Effects& effects) const;
  bool hasRoomToKeep(const TopicId& topic, const metadata::Image& image) const;
  void reportLostOffsets(const std::string& id, const std::string& name, const CommittedOffsets::Topic& topic,
                         const Now& now, Effects& effects) const;
  std::optional<std::string> restoredTopicOfMembers(const std::string& id, const metadata::Image& image) const;
  void removeMembers(const std::string& id, const std::string& restoredTopic, const Now& now, Effects& effects);
  void sweepKept(const std::string& id, const Now& now, Effects& effects);
  // While one of these holds, the client must wait for the sweep.
  bool awaitsRestoredOffsets(const std::string& id, const metadata::Image& image) const;
  bool wouldReplaceKept(const std::string& id, const std::string& name, const TopicId& topic,
                        const metadata::Image& image) const;

  const GroupSettings& settings_;
  Counters& counters_;
  int64_t offsets_ = 0;
  PendingOffsets pending_;
  TopicMatcher matcher_;  // outlives the groups
  std::map<std::string, Group> groups_;
  std::map<std::string, KeptOffsets> kept_;  // by group, which need not exist
  std::set<std::string> restored_;           // the topics that have returned since the last sweep
  Instant nextMemoryCheck_;                  // while offsets are kept
  std::set<std::pair<Instant, std::string>> wakes_;
  bool isLoaded_ = false;
  WallMs recordTime_ = kNoTimestamp;
  WallMs loadedAt_ = kNoTimestamp;
  Instant nextCheck_;                      // the next regular sweep, which also deletes empty groups
  std::optional<Instant> nextSweep_;       // of offsets that have expired or whose topic is gone
  std::optional<std::string> sweepAfter_;  // the last group that this sweep has seen
  bool sweepsAgain_ = false;               // the groups that it has seen may need another one
  bool hasOffsetsToMove_ = false;          // perhaps, until the sweep ends
};

}  // namespace mq::coordinator
