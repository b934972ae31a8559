// StreamsGroup: the members of a Kafka Streams application (KIP-1071). They are assigned tasks, not partitions.
//
// ConsumerGroup sees the active tasks of a subtopology as the partitions of one topic, and its standby tasks as those
// of another. The ids of these topics exist only in memory: messages and records name the subtopology.
#pragma once
#include "coordinator/consumer_group.h"
#include "coordinator/task_assignor.h"
#include "coordinator/topology.h"
#include "wire/streams_group_describe_response.h"
#include "wire/streams_group_heartbeat_response.h"
#include "wire/streams_group_member_metadata_value.h"

namespace mq::coordinator {

struct StreamsHeartbeat {
  wire::StreamsGroupHeartbeatResponse response;
  std::vector<Topology::TopicInfo> missingTopics = {};  // the caller creates them as the member
  int32_t retryIntervalMs = 0;                          // the heartbeat interval if that fails
  std::vector<std::string> namedTopics = {};  // those that the response may name; the caller checks Describe on them
};

class StreamsGroup final : public ConsumerGroup {
 public:
  static constexpr GroupType kType = GroupType::streams;
  using Request = wire::StreamsGroupHeartbeatRequest;
  using ConsumerGroup::ConsumerGroup;

  GroupType type() const override { return kType; }
  GroupState reportedState() const override;
  void restart(const Now& now) override;
  bool subscribes(const std::string& topic, const metadata::Image& image) const override;
  void fillStatus(const Now& now, GroupStatus& status) override;
  void forget(std::vector<LogRecord>& records) const override;
  bool apply(const ConsumerKey& key, std::optional<Bytes> value) override;

  // Returns the topology of a valid request, if it has one.
  static Result<std::optional<Topology>> check(const Request& request);
  Result<StreamsHeartbeat> streamsHeartbeat(const Caller& caller, const Request& request,
                                            const std::optional<Topology>& topology, const Now& now, const Write& write,
                                            Effects& effects);
  wire::StreamsGroupDescribeResponse::DescribedGroup describeStreams(const metadata::Image& image);

 private:
  enum class Role : uint8_t { active = 1, standby = 2 };
  using Profile = wire::StreamsGroupMemberMetadataValue;
  struct Client {
    Profile profile;
    TaskOffsets offsets, endOffsets;  // as last reported; not stored
  };
  struct Subtopology {
    std::string id;
    int32_t taskCount = 0;  // 0: the group is not ready
    bool isStateful = false;
    std::map<std::string, int32_t> sources = {};  // the partition counts of those that exist
  };

  static TopicId idOf(size_t subtopology, Role role) {
    return Uuid::fromHalves(static_cast<uint64_t>(role), subtopology);
  }
  static size_t subtopologyOf(const TopicId& id) { return loadBigEndian<uint64_t>(id.bytes.data() + 8); }
  static Role roleOf(const TopicId& id) { return static_cast<Role>(id.bytes[7]); }
  static TopicId inOtherRole(const TopicId& id) {
    return idOf(subtopologyOf(id), roleOf(id) == Role::active ? Role::standby : Role::active);
  }
  // Removes the standby tasks that are active in `later`.
  static Assignment withoutPromoted(Assignment tasks, const Assignment& later);
  // Numbers a subtopology when it is first seen. In a compacted log, assignments may precede the topology.
  size_t numberOf(const std::string& subtopology);
  // Appends to the lists of active and standby tasks of a message.
  template <class Tasks>
  void listTasks(const Assignment& assignment, Tasks& active, Tasks& standby) const {
    for (const auto& [id, partitions] : assignment)
      (roleOf(id) == Role::active ? active : standby)
          .push_back({subtopologies_[subtopologyOf(id)].id, {partitions.begin(), partitions.end()}});
  }
  // The source partitions of the tasks in that role.
  using Assignments = std::vector<const Assignment*>;
  std::map<std::string, std::vector<int32_t>> partitionsOf(const Assignments& assignments, Role role) const;

  Buffer groupValue(int32_t epoch, int64_t hash) const override;
  Buffer memberValue(const std::string& id, const wire::ConsumerGroupMemberMetadataValue& wants) const override;
  Buffer targetValue(const Assignment& target) const override;
  Buffer currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const override;
  void changeEndpoint(const Profile& profile);  // if the member has one, all members get the list of endpoints again
  void applyProfile(const std::string& id, const Profile* profile);

  int64_t metadataHash(const Now& now) override;
  Duration assignmentInterval(const metadata::Image& image) override;
  Targets computeTarget(const Now& now, const Write& write) override;
  bool expectsChange(const Now& now) override { return isDelayed(now) || !resolved_.missingTopics.empty(); }
  config::ConsumerGroupSettings resolveSettings(const config::Overrides& overrides) override;
  TopicId assignedAs(const TopicId& topic) const override;
  std::string preferredAssignor() const override { return "sticky"; }
  bool isFree(const TopicId& id, int32_t partition, const std::string& forWhom) const override;
  Assignment toRevoke(const std::string& id) const override;
  void changeRoles(const std::string& id, Assignment& next) const override;

  void resolve(const metadata::Image& image);  // the settings and the topology
  bool isDelayed(const Now& now) const { return now.instant < delayedUntil_; }
  bool holds(const std::string& member, size_t subtopology, int32_t partition) const;
  Assignment ownedTasks(const Request& request) const;
  Result<void> checkOwnedTasks(const Request& request) const;
  Result<bool> updateClient(const Caller& caller, const Request& request, const std::optional<Topology>& topology,
                            const Now& now, const Write& write, Effects& effects);
  void addStatuses(const Profile& profile, int16_t version, const Now& now,
                   wire::StreamsGroupHeartbeatResponse& response) const;
  void addEndpoints(wire::StreamsGroupHeartbeatResponse& response) const;

  std::optional<Topology> topology_;
  std::vector<Subtopology> subtopologies_;  // by number
  std::map<std::string, size_t> numbers_;
  std::map<std::string, Client> clients_;                   // by member id
  std::map<std::string, std::set<std::string>> processes_;  // the members of each

  std::optional<int64_t> resolvedAt_;  // the offset of the image that the next four are true for
  config::StreamsGroupSettings own_;
  ResolvedTopology resolved_;
  std::map<TopicId, size_t> readers_;  // the subtopology of each source topic
  uint32_t resolvedHash_ = 0;

  Instant delayedUntil_;
  std::optional<std::string> shutdownBy_;  // a member id
  int32_t endpointEpoch_ = 0;              // 0: no member has had an endpoint
};

}  // namespace mq::coordinator
