// ShareGroup: the members of a share group (KIP-932), and its stored state in each partition. Membership is that of a
// consumer group without revocation, static members or patterns.
#pragma once
#include "coordinator/consumer_group.h"
#include "coordinator/share_state.h"
#include "wire/share_group_describe_response.h"
#include "wire/share_group_heartbeat_request.h"
#include "wire/share_group_heartbeat_response.h"

namespace mq::coordinator {

class ShareGroup final : public ConsumerGroup {
 public:
  static constexpr GroupType kType = GroupType::share;
  using ConsumerGroup::ConsumerGroup;

  GroupType type() const override { return kType; }
  GroupState reportedState() const override { return isEmpty() ? State::empty : State::stable; }
  void forget(std::vector<LogRecord>& records) const override;
  bool apply(const ConsumerKey& key, std::optional<Bytes> value) override;

  static Result<void> check(const wire::ShareGroupHeartbeatRequest& request);
  Result<wire::ShareGroupHeartbeatResponse> shareHeartbeat(const Caller& caller,
                                                           const wire::ShareGroupHeartbeatRequest& request,
                                                           const Now& now, const Write& write, Effects& effects);
  wire::ShareGroupDescribeResponse::DescribedGroup describeShare(const metadata::Image& image) const;

  ShareStateResult perform(const ShareStateCall& call, const Now& now, const Write& write, const Effects& effects);
  Result<Left> reset(const ShareStarts& starts, const Now& now, const Write& write);
  // Adds the records that delete the states of the chosen topics. Returns the topics that had states.
  std::set<TopicId> forgetTopics(const std::function<bool(const TopicId&)>& isChosen,
                                 std::vector<LogRecord>& records) const;
  ShareProgress progress() const;  // without the runs
  // For retention: the start, or -1, and the leader epoch to check it against. After an unclean election, the offsets
  // beyond the end of that epoch have undelivered records.
  std::pair<Offset, LeaderEpoch> checkedStartOf(const TopicIdPartition& partition) const;
  // The partitions that have a start, by the name of their topic.
  std::map<std::string, std::vector<GroupPosition>> positions(const metadata::Image& image) const;
  uint64_t stateMemory() const override { return memoryOfStates(states_.size()); }
  static uint64_t memoryOfStates(size_t count) { return count * 2 * sizeof(decltype(states_)::value_type); }
  WallMs storedAt() const { return storedAt_; }

 private:
  struct Stored {
    ShareState state;
    WallMs stored, moved;  // when the sequence and the start last changed
  };

  Buffer groupValue(int32_t epoch, int64_t hash) const override;
  Buffer memberValue(const std::string& id, const wire::ConsumerGroupMemberMetadataValue& wants) const override;
  Buffer currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const override;
  Duration assignmentInterval(const metadata::Image& image) override;
  Targets computeTarget(const Now& now, const Write& write) override;
  bool expectsChange(const Now&) override { return false; }
  config::ConsumerGroupSettings resolveSettings(const config::Overrides& overrides) override;
  std::string preferredAssignor() const override { return "simple"; }
  bool isFree(const TopicId&, int32_t, const std::string&) const override { return true; }

  using PartitionCounts = std::map<TopicId, int32_t>;
  Result<void> checkStateBytes(const PartitionCounts& topics) const;
  void addMissingStates(const PartitionCounts& topics, const Now& now, const Write& write);
  Buffer stateKey(const TopicIdPartition& partition) const;
  LogRecord stateRecord(const TopicIdPartition& partition, const Stored& stored) const;
  LogRecord newStateRecord(const TopicIdPartition& partition, Offset start, const Now& now) const;

  std::map<TopicIdPartition, Stored> states_;
  WallMs storedAt_ = kNoTimestamp;
  Duration assignmentInterval_{};
};

}  // namespace mq::coordinator
