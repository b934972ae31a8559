// Protection against replicas whose directory was replaced by an older copy, and against the former voters of a quorum
// that was rebuilt. Raft assumes that a disk never forgets; these rules cover the cases in which another replica can
// tell that one has.
#include <algorithm>

#include "raft/core.h"

namespace mq::raft {

// Returns true if the message needs no further handling.
bool Core::isOfOtherGeneration(const Message& message) {
  const int64_t theirs = generationOf(message.term), ours = generationOf(hard_.term);
  if (theirs < ours) {
    answerStale(message);  // the term in the response stops the sender
    return true;
  }
  if (theirs == ours || log_.lastIndex() == 0) return false;
  isSuperseded_ = true;
  fail(fmt::format("node {} belongs to a quorum that was rebuilt by an offline recovery; see: mq help recovery",
                   message.from.id));
  return true;
}

void Core::remember(const Acknowledged& voter) {
  if (!members_.latest().isVoter(voter.replica)) return;
  std::vector<Acknowledged>& known = memory_.voters;
  auto at = std::ranges::lower_bound(known, voter.replica.id, {}, [](const auto& one) { return one.replica.id; });
  if (at == known.end() || at->replica.id != voter.replica.id)
    known.insert(at, voter);
  else if (at->replica != voter.replica || at->index < voter.index)
    *at = voter;
}

// Only committed entries count: a later leader may truncate the others.
void Core::rememberFollowers() {
  std::erase_if(memory_.voters, [&](const Acknowledged& voter) { return !members_.latest().isVoter(voter.replica); });
  remember({self_, std::min(commit_, log_.durableIndex())});
  for (const auto& [id, progress] : followers_) remember({progress.replica, std::min(commit_, progress.match)});
}

// Such a voter may have been the only member of this majority that held a committed entry. So it is not elected and
// its vote is not counted until a leader has sent it the missing entries.
bool Core::hasForgotten(const Replica& voter, int64_t lastIndex) {
  auto known = std::ranges::find(memory_.voters, voter, &Acknowledged::replica);
  if (known == memory_.voters.end() || lastIndex >= known->index) return false;
  rolledBack_ = voter.id;
  return true;
}

int64_t Core::knownCommit() const { return log_.has(memory_.committed) ? memory_.committed.index : 0; }

CommitMemory Core::memory() const {
  CommitMemory memory = memory_;
  const int64_t index = std::min(commit_, log_.durableIndex());
  if (auto term = log_.termAt(index); term && index > knownCommit()) memory.committed = {index, *term};
  return memory;
}

}  // namespace mq::raft
