#include "quorum/members.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "quorum/live_majority.h"
#include "quorum/quorum.h"

namespace mq::quorum {
namespace {

constexpr Duration kAcknowledgementPoll = 10ms;

metadata::ConfigResource lostVoteOf(NodeId node) {
  return {metadata::ResourceType::lostVote, fmt::to_string(node.value())};
}

std::vector<MemberLiveness> livenessByEntry(const raft::Core& core, int64_t index) {
  std::vector<MemberLiveness> members;
  for (const raft::Member& member : core.membership().members) {
    const raft::Progress* follower = core.progressOf(member.replica.id);
    const int64_t stored = follower != nullptr ? follower->match : core.log().durableIndex();
    members.push_back({member.replica.id, member.isVoter, stored >= index});
  }
  return members;
}

Failure officeLost() { return failure(Error::notController, "the active controller has changed"); }

Failure noSuchMember(NodeId node) {
  return failure(Error::voterNotFound, "the quorum has no node {} with that directory", node);
}

}  // namespace

std::vector<metadata::Record> lostVoteRecords(NodeId node, bool isLost) {
  const metadata::ConfigResource resource = lostVoteOf(node);
  metadata::ConfigRecord record{std::to_underlying(resource.type), resource.name, "reason", std::nullopt, {}};
  if (isLost) record.value = "new-disk";
  return {std::move(record)};
}

bool hasLostVote(const metadata::Image& image, NodeId node) {
  return !image.configs(lostVoteOf(node))->empty() &&
         std::ranges::count(image.observers(), node, &metadata::Voter::id) > 0;
}

void Members::admit(const raft::Replica& replica, const Peers& peers) {
  RaftDriver* driver = office_.activeDriver();
  if (driver == nullptr || driver->core().membership().has(replica)) return;
  const raft::Member* present = driver->core().membership().find(replica.id);
  if (present != nullptr && peers.directoryOf(replica.id) == present->replica.directory) {
    shard_.log().warning("join-refused", "node id {} is in use by directory {}, so directory {} cannot join",
                         replica.id, present->replica.directory, replica.directory);
    return;
  }
  // After a restart of this node, the present member may only be slower to reconnect.
  const raft::Progress* progress = driver->core().progressOf(replica.id);
  if (progress != nullptr && shard_.now() - progress->heardAt < kLiveWithin) return;
  const bool wasVoter = present != nullptr && present->isVoter;
  // This entry comes first, so that the demotion is never committed without it.
  if (wasVoter) std::ignore = office_.propose(lostVoteRecords(replica.id, true));
  if (wasVoter && office_.decided().configs(lostVoteOf(replica.id))->empty()) return;
  if (setMember({replica, false}) && wasVoter)
    shard_.log().warning("voter-lost",
                         "node {} returned with a new metadata directory. It is an observer until it has caught up",
                         replica.id);
}

void Members::dismissSilent(Instant since) {
  RaftDriver* driver = office_.activeDriver();
  if (driver == nullptr) return;
  const NodeId node = silentObserver(driver->core(), office_.decided(), since);
  if (node != kNoNode && noted(*driver, driver->removeMember(node)))
    shard_.log().info("observer-dismissed",
                      "observer {} does not respond and is not a broker, so it was removed from the quorum", node);
}

Co<Result<raft::Position>> Members::changeVoter(ChangeVoterRequest request) {
  const RaftDriver* driver = office_.activeDriver();
  if (driver == nullptr) co_return officeLost();
  const raft::Member* present = driver->core().membership().find(request.id);
  if (present == nullptr || (!request.directory.isZero() && present->replica.directory != request.directory))
    co_return noSuchMember(request.id);
  const raft::Member wanted{present->replica, request.isVoter};
  if (!wanted.isVoter && hasLostVote(office_.decided(), request.id))
    co_return co_await office_.propose(lostVoteRecords(request.id, false));
  forgetReturnedVotes();
  if (auto live = co_await awaitLiveMajority(wanted); !live) co_return live.failure();
  co_return setMember(wanted);
}

Co<void> Members::returnVote(raft::Replica replica) {
  const raft::Member wanted{replica, true};
  const Result<void> live = co_await awaitLiveMajority(wanted);
  if (live && hasLostVote(office_.decided(), replica.id) && setMember(wanted))
    shard_.log().info("voter-returned", "node {} has caught up and is a voter again", replica.id);
}

void Members::forgetReturnedVotes() {
  if (office_.activeDriver() == nullptr) return;
  for (const metadata::Voter& voter : std::vector(office_.decided().voters()))
    if (!office_.decided().configs(lostVoteOf(voter.id))->empty())
      std::ignore = office_.propose(lostVoteRecords(voter.id, false));
}

// A member is live if it stores a new, empty entry. Heartbeats would show neither a hung disk nor a very recent death.
Co<Result<void>> Members::awaitLiveMajority(raft::Member wanted) {
  if (office_.activeDriver() == nullptr) co_return officeLost();
  const Result<raft::Position> probe = co_await office_.propose({});
  if (!probe) co_return probe.failure();
  const Instant end = shard_.now() + kLiveWithin;
  while (const RaftDriver* driver = office_.activeDriver()) {
    Result<void> live =
        checkLiveMajority(livenessByEntry(driver->core(), probe->index), wanted.replica.id, wanted.isVoter);
    if (!driver->core().membership().has(wanted.replica)) co_return noSuchMember(wanted.replica.id);
    if (live.errorCode() != Error::ineligibleReplica || shard_.now() >= end) co_return live;
    co_await shard_.after(kAcknowledgementPoll);
  }
  co_return officeLost();
}

Result<raft::Position> Members::setMember(raft::Member wanted) {
  RaftDriver* driver = office_.activeDriver();
  if (driver == nullptr) return officeLost();
  return noted(*driver, driver->setMember(wanted));
}

Result<raft::Position> Members::noted(const RaftDriver& driver, Result<raft::Position> change) {
  if (change) office_.note({clusterRecord(office_.decided().clusterId(), driver.core().membership())}, *change);
  return change;
}

}  // namespace mq::quorum
