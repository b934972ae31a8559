// Groups: their share of the node's memory.
#include "base/escape.h"
#include "coordinator/groups.h"

namespace mq::coordinator {
namespace {

constexpr uint64_t kMemberMemory = 1000, kAssignedPartitionMemory = 250;

uint64_t emptyGroupMemory(const std::string& id) { return 2500 + 3 * id.size(); }

size_t memberCountOf(const auto& group) {
  return group.consumer ? group.consumer->memberCount() : group.classic->memberCount() + group.classic->pendingCount();
}

template <class Protocols>
uint64_t memoryOfProtocols(const Protocols& protocols) {
  uint64_t bytes = 0;
  for (const auto& protocol : protocols) bytes += 100 + 2 * protocol.name.size() + protocol.metadata.view().size();
  return bytes;
}

}  // namespace

uint64_t ClassicGroup::memberMemory() const {
  uint64_t bytes = 0;
  for (const auto& [id, member] : members_)
    bytes += 3 * id.size() + memoryOfProtocols(member.protocols) + member.assignment.view().size();
  return bytes;
}

uint64_t ConsumerGroup::memoryOf(const wire::ConsumerGroupMemberMetadataValue& wants) {
  uint64_t bytes = wants.classicMemberMetadata ? memoryOfProtocols(wants.classicMemberMetadata->supportedProtocols) : 0;
  for (const std::string& topic : wants.subscribedTopicNames) bytes += 120 + 3 * topic.size();
  return bytes + wants.clientId.size();
}

uint64_t ConsumerGroup::memberMemory() const {
  uint64_t bytes = 0;
  for (const auto& [id, member] : members_)
    bytes += 3 * id.size() + member.wantsMemory + member.assignedAt.size() * kAssignedPartitionMemory;
  return bytes;
}

void Groups::weigh(const std::string& id, Group& group) {
  if (!group.memory) group.memory = settings_.memory->hold({ClientMemory::Table::groups, id});
  group.memory.resize(emptyGroupMemory(id) * (group.consumer ? 2 : 1) + group.offsets.bytes() +
                      pending_.bytesOfGroup(id) + (group.consumer ? group.consumer->stateMemory() : 0) +
                      memberCountOf(group) * kMemberMemory + group.memberBytes * 5 / 4);  // as the allocator rounds
}

// What members subscribe to and are assigned is fully known only after their admission, so it counts against the next
// one.
void Groups::weighMembers(const std::string& id, Group& group) {
  group.memberBytes = group.memberMemory();
  weigh(id, group);
}

// What the holder of the growth would hold. A working group must go on beside a leak of similar names, and after a
// failover. So its members, its open transactions and its offsets are each judged by their own size, and its first
// member and one pending copy of its offsets count as nothing. It only stops widening its offsets, once the similar
// groups exceed the whole limit.
uint64_t Groups::heldAfter(const std::string& id, Growth growth, uint64_t bytes) {
  const Group* group = find(id);
  if (group == nullptr || isNothing(id, *group))
    return settings_.memory->heldBy({ClientMemory::Table::groups, id}) + bytes;
  const uint64_t similar = group->memory.holderBytes(), offsets = group->offsets.bytes();
  const bool widens = growth == Growth::stored && bytes > group->memory.bytes() / 8;
  if (widens && (group->isEmpty() || similar > settings_.memory->level().limit)) return similar + bytes;
  const auto beyond = [bytes](uint64_t held, uint64_t free) { return held + bytes > free ? held + bytes : 0; };
  if (growth == Growth::members)
    return beyond(memberCountOf(*group) * kMemberMemory + group->memberBytes, 2 * kMemberMemory);
  if (growth == Growth::stored) return offsets + (group->consumer ? group->consumer->stateMemory() : 0) + bytes;
  return beyond(pending_.bytesOfGroup(id),
                offsets + group->offsets.count() * static_cast<uint64_t>(PendingOffsets::bytesOf("")));
}

Result<void> Groups::admitGrowth(const std::string& id, Growth growth, uint64_t bytes, Effects& effects) {
  Result<void> may = settings_.memory->admit(heldAfter(id, growth, bytes), Error::coordinatorLoadInProgress);
  if (!may)
    effects.notes.push_back({"client-state-full", fmt::format("group {}: {}", quoteShort(id), may.failure().message)});
  return may;
}

// A subscription or an assignment mostly replaces an earlier one, so only the part beyond all that the members have
// counts. A group with offsets is working, and must get back what a rebalance has taken, while the node has memory.
Result<void> Groups::admitMemberBytes(const std::string& id, uint64_t bytes, Effects& effects) {
  const Group& group = *find(id);
  if (bytes <= group.memberBytes) return {};
  if (!group.isEmpty() && !group.offsets.empty() && settings_.memory->level().admits(0)) return {};
  return admitGrowth(id, Growth::members, bytes - group.memberBytes, effects);
}

Result<void> Groups::admitMember(const std::string& id, Effects& effects) {
  return admitGrowth(id, Growth::members, kMemberMemory, effects);
}

}  // namespace mq::coordinator
