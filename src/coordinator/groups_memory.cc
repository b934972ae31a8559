// Groups: their share of the node's memory.
#include "base/crc32c.h"
#include "base/escape.h"
#include "base/name_pattern.h"
#include "coordinator/groups.h"

namespace mq::coordinator {
namespace {

constexpr uint64_t kMemberMemory = 1000, kAssignedPartitionMemory = 250;

uint64_t emptyGroupMemory(const std::string& id) { return 2500 + 3 * id.size(); }

// It is judged by itself, and not with new groups of similar names.
TableShare::Holder existingGroup(const std::string& id, std::optional<uint32_t> family = {}) {
  return {crc32c(asBytes(id), 1), family};
}

// Existing groups of similar names. The families of new groups are the lengths of their names, which are lower.
uint32_t similarGroups(const std::string& id) { return 128 + patternHash(id) % 123; }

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
  const size_t members = memberCountOf(group);
  group.membersMax = std::max(group.membersMax, members);
  if (!group.memory) group.memory = account_.overdraw(0);
  group.memory.resize(emptyGroupMemory(id) * (group.consumer ? 2 : 1) + group.offsets.bytes() +
                      (group.consumer ? group.consumer->stateMemory() : 0) + members * kMemberMemory +
                      group.memberBytes);
  pendingMemory_.resize(pending_.bytes());
}

// What members subscribe to and are assigned is known only after their admission, so it counts against the next one.
void Groups::weighMembers(const std::string& id, Group& group) {
  group.memberBytes = group.memberMemory();
  if (group.memberBytes > group.memberBytesMax) {
    const uint64_t growth = group.memberBytes - std::exchange(group.memberBytesMax, group.memberBytes);
    settings_.memory->charge(TableShare::Holder::named(id), growth);
    settings_.memory->charge(existingGroup(id), growth);
  }
  weigh(id, group);
}

Result<void> Groups::admitGrowth(const std::string& id, uint64_t bytes, const Now& now, Effects& effects,
                                 std::optional<uint32_t> family) {
  const Group* group = find(id);
  const bool isNew = group == nullptr || isNothing(id, *group);
  const bool isAdmitted =
      isNew ? settings_.memory->admits(TableShare::Holder::named(id), emptyGroupMemory(id) + bytes, now.instant)
            : settings_.memory->admits(existingGroup(id, family), bytes, now.instant, TableShare::Entry::continues);
  if (isAdmitted) return {};
  const std::string why = settings_.memory->whyRefused("groups");
  effects.notes.push_back({"client-state-full", fmt::format("group {}: {}", quoteShort(id), why)});
  return Failure(Error::groupMaxSizeReached, why);
}

Result<void> Groups::admitMember(const std::string& id, const Now& now, Effects& effects) {
  if (const Group* group = find(id); group != nullptr && memberCountOf(*group) < group->membersMax) return {};
  return admitGrowth(id, kMemberMemory, now, effects);
}

bool Groups::admitOffsets(const std::string& id, uint64_t bytes, bool isPending, const Now& now, Effects& effects) {
  Group& group = *find(id);
  const uint64_t wanted = (isPending ? pending_.bytesOfGroup(id) : group.offsets.bytes()) + bytes;
  uint64_t& admitted = isPending ? group.pendingBytesAdmitted : group.offsetBytesAdmitted;
  if (isPending && wanted > admitted)  // one open transaction may have a copy of each offset
    admitted = std::max(
        admitted, group.offsets.bytes() + group.offsets.count() * static_cast<uint64_t>(PendingOffsets::bytesOf("")));
  if (wanted <= admitted + admitted / 8) return true;  // metadata varies in length
  if (!admitGrowth(id, wanted - admitted, now, effects, similarGroups(id))) return false;
  admitted = wanted;
  return true;
}

}  // namespace mq::coordinator
