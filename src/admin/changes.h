// The events of administrative changes that the metadata log does not show, such as resets of offsets. The broker that
// makes such a change records it. For all others, ControllerClient::by() names the principal.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "admin/context.h"
#include "coordinator/committed_offsets.h"

namespace mq::admin {

inline constexpr std::string_view kOffsetsChanged = "offsets-changed", kGroupDeleted = "group-deleted";

// The offsets of a group; those of a share group are its starts.
struct GroupPositions {
  std::map<TopicPartition, coordinator::CommittedOffset> offsets;
  bool isShare = false;
};
using NewOffsets = std::map<TopicPartition, std::optional<int64_t>>;  // nullopt: deleted

// A value of these events is named TOPIC:N. Its detail is "share", or the leader epoch, a blank and the metadata.
// Records nothing, and returns false, if no offset differs.
bool recordOffsets(Context& context, const Principal& principal, const std::string& group, const GroupPositions& before,
                   const NewOffsets& after);
void recordGroupDeletion(Context& context, const Principal& principal, const std::string& group,
                         const GroupPositions& before);
// Takes back the event that has this time. `flags` begin with a blank.
std::string restoreCommand(std::string_view group, WallMs event, std::string_view flags = "");

// The values are the log start offsets of partitions. `keptSince` is set if a restore can take the deletion back.
void recordRecordDeletion(Context& context, const Principal& principal, const std::string& topic,
                          std::vector<planner::Change::Value> starts, std::optional<WallMs> keptSince);
void recordRecordsRestore(Context& context, const Principal& principal, const std::string& topic,
                          std::vector<planner::Change::Value> starts);
void recordLogLevel(Context& context, const Principal& principal, std::string from, std::string to);
void recordVoterChange(Context& context, const Principal& principal, NodeId node, bool isVoter);
void recordMemberRemoval(Context& context, const Principal& principal, const std::string& group,
                         std::string_view member);
void recordAbort(Context& context, const Principal& principal, const std::string& transaction);
// `from` is empty if this broker has no such replica yet.
void recordDiskMove(Context& context, const Principal& principal, const TopicPartition& replica,
                    const std::string& from, const std::string& to);
void recordSilence(Context& context, const Principal& principal, std::string_view cause, std::string_view kind,
                   const std::string& name, std::optional<int64_t> formerUntilMs, std::optional<int64_t> untilMs);
// `action` is that of the audit trail, or AlterLink for a repeated creation. `names` are topics or groups.
void recordLinkChange(Context& context, const Principal& principal, std::string_view action, const std::string& link,
                      std::span<const std::string> names);

// Any other change. `kind` is one of monitor::kListedEventKinds.
void recordChange(Context& context, const Principal& principal, std::string_view kind, planner::Change change);

}  // namespace mq::admin
