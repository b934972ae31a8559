// Groups: their share of the node's memory.
#include "base/crc32c.h"
#include "base/escape.h"
#include "coordinator/groups.h"

namespace mq::coordinator {
namespace {

constexpr uint64_t kMemberMemory = 1000, kPendingOffsetMemory = 400;

uint64_t emptyGroupMemory(const std::string& id) { return 2500 + 3 * id.size(); }

}  // namespace

void Groups::weigh(const std::string& id, Group& group) {
  const size_t members =
      group.consumer ? group.consumer->memberCount() : group.classic->memberCount() + group.classic->pendingCount();
  if (members == 0) group.memberBytes = 0;
  if (!group.memory) group.memory = account_.overdraw(0);
  group.memory.resize(emptyGroupMemory(id) * (group.consumer ? 2 : 1) + group.offsets.bytes() +
                      (group.consumer ? group.consumer->stateMemory() : 0) +
                      members * (kMemberMemory + group.memberBytes));
  pendingMemory_.resize(pending_.size() * kPendingOffsetMemory);
}

Result<void> Groups::admitGrowth(const std::string& id, uint64_t bytes, const Now& now, Effects& effects) {
  const Group* group = find(id);
  const bool isNew = group == nullptr || isNothing(id, *group);
  // An existing group is judged by itself, and not with new ones of similar names.
  const bool isAdmitted =
      isNew ? settings_.memory->admits(TableShare::Holder::named(id), emptyGroupMemory(id) + bytes, now.instant)
            : settings_.memory->admits({crc32c(asBytes(id), 1)}, bytes, now.instant, TableShare::Entry::continues);
  if (isAdmitted) return {};
  const std::string why = settings_.memory->whyRefused("groups");
  effects.notes.push_back({"client-state-full", fmt::format("group {}: {}", quoteShort(id), why)});
  return Failure(Error::groupMaxSizeReached, why);
}

Result<void> Groups::admitMember(const std::string& id, uint64_t subscriptionBytes, const Now& now, Effects& effects) {
  return admitGrowth(id, kMemberMemory + subscriptionBytes, now, effects);
}

}  // namespace mq::coordinator
