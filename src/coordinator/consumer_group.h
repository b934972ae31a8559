// ConsumerGroup: one group in the consumer protocol (KIP-848): the coordinator assigns, and each member comes to its
// target by heartbeats, in its own time.
//
//   group epoch     grows with each change of members, subscriptions or topics
//   target          what each member should have, computed for a group epoch
//   member epoch    the target that a member has come to; it commits offsets with it
//
//   stable ──── target moved ────▶ unrevoked ─── member gave back what it must ───▶ (unreleased or stable, new epoch)
//   unreleased: has all of its new target but what others have not given back yet
//
// A partition is given to a member only when nobody else has it: so no two own one at a time.
//
// All of it is in records: decisions are written one after the other and applied at once, since each builds on those
// before it. This life's alone are sessions, the time a member has to give partitions back, and matched expressions.
//
// ShareGroup and StreamsGroup derive from it. They translate their requests and records, and override the rules that
// differ.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "coordinator/assignors.h"
#include "coordinator/classic_group.h"
#include "coordinator/records.h"
#include "coordinator/state_machine.h"
#include "coordinator/subscriptions.h"
#include "wire/consumer_group_current_member_assignment_value.h"
#include "wire/consumer_group_describe_response.h"
#include "wire/consumer_group_heartbeat_request.h"
#include "wire/consumer_group_heartbeat_response.h"
#include "wire/consumer_group_member_metadata_value.h"
#include "wire/consumer_group_metadata_value.h"
#include "wire/consumer_group_target_assignment_member_value.h"
#include "wire/consumer_group_target_assignment_metadata_value.h"

namespace mq::coordinator {

class ConsumerGroup {
 public:
  // Takes a record into the step's batch and applies it.
  using Write = std::function<void(LogRecord record)>;
  using State = GroupState;  // empty, assigning, reconciling or stable

  ConsumerGroup(std::string id, const GroupSettings& settings, TopicMatcher& matcher)
      : id_(std::move(id)), settings_(settings), matcher_(matcher), subscriptions_(matcher, settings.access) {}
  virtual ~ConsumerGroup() = default;
  virtual void restart(const Now& now);

  virtual GroupType type() const { return GroupType::consumer; }
  State state() const;
  virtual GroupState reportedState() const { return state(); }
  bool isEmpty() const { return members_.empty(); }
  virtual uint64_t stateMemory() const { return 0; }  // besides its members
  uint64_t memberMemory() const;                      // of subscriptions and assignments
  size_t memberCount() const { return members_.size(); }
  std::vector<std::string> memberIds() const { return keysOf(members_); }
  int32_t epoch() const { return epoch_; }
  WallMs emptySince() const { return emptySince_; }  // only while it is empty
  // During a load. The departure of the last member began the last epoch of an empty group.
  void setEpochTime(WallMs time) { emptySince_ = time; }
  virtual bool subscribes(const std::string& topic, const metadata::Image& image) const {
    return subscriptions_.includes(topic, image);
  }
  const std::deque<Rebalance>& history() const { return history_; }

  // What a request alone shows to be wrong; its message is for the client.
  static Result<void> check(const wire::ConsumerGroupHeartbeatRequest& asked, int16_t version);
  // `update` takes the place of updateMember().
  Result<wire::ConsumerGroupHeartbeatResponse> heartbeat(const Caller& caller,
                                                         const wire::ConsumerGroupHeartbeatRequest& asked,
                                                         const Now& now, const Write& write, Effects& effects,
                                                         const std::function<Result<bool>()>& update = nullptr);
  // Of members in the classic protocol (consumer_classic.cc).
  Result<wire::JoinGroupResponse> joinClassic(const Caller& caller, const wire::JoinGroupRequest& asked, const Now& now,
                                              const Write& write, Effects& effects);
  Result<wire::SyncGroupResponse> syncClassic(const wire::SyncGroupRequest& asked, const Now& now);
  Error heartbeatClassic(const std::string& member, const std::optional<std::string>& instance, int32_t generation,
                         const Now& now, const Write& write, Effects& effects);
  // The group has no members and takes those of a classic one (isOfConsumers()), with what they have.
  void adopt(ClassicGroup::Migrated from, const Now& now, const Write& write);
  // Its members are all classic, and it is to become a classic group with them.
  bool isForClassic() const;
  // The way back: its members, all classic, and the records that make this group be no more.
  ClassicGroup::Migrated release(const Now& now, std::vector<LogRecord>& records);

  // LeaveGroup: an administrator, or a classic member itself, by its id or, if static, by its instance alone.
  Error removeMember(const wire::LeaveGroupRequest::MemberIdentity& asked, const Now& now, const Write& write,
                     Effects& effects);
  // Whether a commit, or a read of offsets, may be taken from that member at that epoch; -1 and no member: a tool.
  // A commit with an older epoch is valid for partitions that the member has owned since that epoch (KIP-1251).
  Error admitCommit(const std::string& member, int32_t epoch, const std::vector<TopicIdPartition>& partitions) const;
  void noteCommit(const std::string& member, const Now& now);
  Error admitFetch(const std::optional<std::string>& member, int32_t epoch) const;
  wire::ConsumerGroupDescribeResponse::DescribedGroup describe(const metadata::Image& image) const;
  virtual void fillStatus(const Now& now, GroupStatus& status);  // what its summary lacks
  // The records that make the group be no more; it is empty.
  virtual void forget(std::vector<LogRecord>& records) const;

  std::optional<Instant> deadline() const;
  void expire(const Now& now, const Write& write, Effects& effects);

  // Returns false if the value cannot be decoded.
  virtual bool apply(const ConsumerKey& key, std::optional<Bytes> value);

 protected:
  using Kind = ConsumerKey::Kind;
  using Targets = std::map<std::string, Assignment>;

  // The values of records, in the formats of the group's protocol.
  virtual Buffer groupValue(int32_t epoch, int64_t hash) const;
  virtual Buffer memberValue(const std::string& id, const wire::ConsumerGroupMemberMetadataValue& wants) const;
  virtual Buffer targetValue(const Assignment& target) const;
  virtual Buffer currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const;
  LogRecord recordOf(Kind kind, const std::string& member = {}, std::optional<Buffer> value = {}) const;

  // Changes when the target may have to change although the members have not.
  virtual int64_t metadataHash(const Now& now) { return subscriptions_.hash(now.image); }
  virtual Duration assignmentInterval(const metadata::Image& image);
  virtual Targets computeTarget(const Now& now, const Write& write);
  AssignorInput assignorInput(const metadata::Image& image) const;
  // Whether members should send heartbeats more often, although each of them has its target.
  virtual bool expectsChange(const Now& now);
  virtual config::ConsumerGroupSettings resolveSettings(const config::Overrides& overrides);
  // What a member must be assigned in order to read the topic.
  virtual TopicId assignedAs(const TopicId& topic) const { return topic; }
  // What the member must give up before it gets more.
  virtual Assignment toRevoke(const std::string& id) const;
  // Amends the member's next assignment.
  virtual void changeRoles(const std::string& /*id*/, Assignment& /*next*/) const {}

  // Records, one per kind; none: the key is deleted.
  void applyGroup(const wire::ConsumerGroupMetadataValue& value);
  void applyMember(const std::string& id, const wire::ConsumerGroupMemberMetadataValue* value);
  void applyCurrent(const std::string& id, const wire::ConsumerGroupCurrentMemberAssignmentValue* value);

  enum class MemberState : int8_t { stable = 0, unrevoked = 1, unreleased = 2 };
  struct Member {
    wire::ConsumerGroupMemberMetadataValue wants;
    uint64_t wantsMemory = 0;
    int32_t epoch = 0;
    int32_t previousEpoch = 0;
    MemberState state = MemberState::stable;
    Assignment assigned;
    Assignment pendingRevocation;
    AssignmentEpochs assignedAt;                        // of both
    std::optional<Subscriptions::Handle> subscription;  // none: the member's metadata record is not loaded yet
    bool isInvalid = false;  // loaded with a string that the protocol cannot carry; removed at once
    Instant sessionEnd;
    MemberActivity activity;
    std::optional<Instant> revocationEnd;
    std::optional<Instant> classicEnd;  // classic: has been told to join, or to sync, by then
  };
  using Members = std::map<std::string, Member>;

  Result<wire::ConsumerGroupHeartbeatResponse> leave(const wire::ConsumerGroupHeartbeatRequest& asked, const Now& now,
                                                     const Write& write, Effects& effects);
  // While the log refuses writes: extends the session, and succeeds if the request changes nothing.
  Result<wire::ConsumerGroupHeartbeatResponse> keepAlive(const wire::ConsumerGroupHeartbeatRequest& asked,
                                                         const Now& now);
  // Who heartbeats; its member exists afterwards, unless it is new.
  Result<void> identify(const wire::ConsumerGroupHeartbeatRequest& asked, const Write& write, Effects& effects);
  void replace(const std::string& oldId, const std::string& newId, const Write& write, Effects& effects);
  static uint64_t memoryOf(const wire::ConsumerGroupMemberMetadataValue& wants);
  static bool isClassic(const Member& member);
  static wire::ConsumerGroupMemberMetadataValue noWishes();
  bool supportsClassic(const wire::JoinGroupRequest& asked) const;
  Result<Member*> classicMember(const std::string& id, const std::optional<std::string>& instance);
  bool mustRejoin(const std::string& id, const Member& member) const;
  Duration session(const Member& member, const metadata::Image& image);
  Duration heartbeatInterval(const Now& now);
  // A new epoch and target if there is a reason, or if the topics have changed.
  // `batched`: a large group computes its target at intervals, not for each change.
  enum class Assigning : uint8_t { atOnce, batched };
  void refresh(std::string reason, Assigning assigning, const Now& now, const Write& write, Effects& effects);
  // True if the subscription or the group's assignor has changed.
  Result<bool> updateMember(const Caller& caller, const wire::ConsumerGroupHeartbeatRequest& asked, const Write& write,
                            const Effects& effects);
  // Returns whether the record changes the assignor that most members ask for.
  bool writeMember(LogRecord record, const Write& write) const;
  void writeTargetEpoch(const Now& now, const Write& write);
  void writeCurrent(const std::string& id, const CurrentAssignment& next, const Write& write);
  void lost(std::string reason, const Now& now, const Write& write, Effects& effects);
  void begin(const std::string& reason, const Now& now, Effects& effects);  // of a rebalance, for the history
  void bump(std::string reason, int64_t hash, const Now& now, const Write& write, Effects& effects);
  void assign(const Now& now, const Write& write);
  void reconcile(const std::string& id, const std::optional<Assignment>& owned, const Now& now, const Write& write);
  void remove(const std::string& id, const Write& write);
  MemberProfile profileOf(const std::string& id, const metadata::Image& image);
  void noteDeparture(const std::string& id, Departure::Cause cause, const Now& now, Effects& effects,
                     std::string_view reason = {});
  void settleHistory(const Now& now, Effects& effects);

  // The group's own settings, which AlterConfigs changes.
  const config::ConsumerGroupSettings& times(const metadata::Image& image);
  virtual std::string preferredAssignor() const;
  virtual bool isFree(const TopicId& topic, int32_t partition, const std::string& forWhom) const;
  void own(const std::string& id, const Assignment& assignment, bool owns);

  const std::string id_;
  const GroupSettings& settings_;
  TopicMatcher& matcher_;
  Subscriptions subscriptions_;
  int32_t epoch_ = 0;
  int64_t hash_ = 0;
  int32_t targetEpoch_ = 0;
  std::optional<Instant> bumped_;      // last, in this life
  std::optional<Instant> assignedAt_;  // when the target was last computed, in this life
  Members members_;
  std::map<std::string, std::string> instances_;  // instance id → member id
  std::map<std::string, Assignment> target_;
  std::map<std::pair<TopicId, int32_t>, std::string> owners_;

  int64_t hashedAt_ = -1;  // the version of the matcher that hash_ was last held against
  config::ConsumerGroupSettings times_;
  int64_t timesAt_ = -1;  // the image that they are of
  WallMs emptySince_ = kNoTimestamp;
  std::deque<Rebalance> history_;
};

}  // namespace mq::coordinator
