// Who leads (Raft §5.2, §5.4.1; dissertation §3.4, §4.2.3, §9.6).
#include "base/check.h"
#include "raft/core.h"

namespace mq::raft {
namespace {
constexpr uint64_t kTermsSkippedMax = 65'536;  // DescribeQuorum has 31 bits for the term
constexpr Duration kLeewayLasts = 30s;
}  // namespace

void Core::setElectionTimer() {
  const Duration round = std::max(options_.electionTimeout, electionBackoff_);
  const Duration least = leader_.id == kNoNode ? round : leaderTimeout();
  electionAt_ = now_ + least + Duration(random_.below(static_cast<uint64_t>(round.count())));
}

// A long silence that ends in time is a sign of load, and the next one may be longer. An election would add to the
// load.
void Core::noteSilence(Duration silence) {
  if (silence > options_.electionTimeout && silence < leaderTimeout()) {
    leeway_ = std::clamp(2 * silence, leeway_, 3 * options_.leaderTimeout);
    leewayEnd_ = now_ + kLeewayLasts;
  } else if (now_ >= leewayEnd_) {
    leeway_ = 0s;
  }
}

void Core::setTimeoutFactor(int factor) {
  const Duration before = leaderTimeout();
  timeoutFactor_ = factor;
  if (leader_.id != kNoNode) electionAt_ += leaderTimeout() - before;
}

// A process that is always late gets no endless grace, because it would never notice a failure.
void Core::resumed(Instant now) {
  if (leader_.id == kNoNode || now < graceEnd_ + leaderTimeout()) return;
  graceEnd_ = now + options_.electionTimeout;
  electionAt_ = std::max(electionAt_, graceEnd_);
}

// All hear of it at about the same moment, so they ask in the order of their ids and do not split the vote.
void Core::leaderGone() {
  if (state_ != State::follower) return;
  Duration wait = options_.heartbeat / 2;
  for (const Member& member : members_.latest().members)
    if (member.isVoter && member.replica.id < self_.id && member.replica != leader_) wait += options_.heartbeat;
  electionAt_ = std::min(electionAt_, now_ + wait);
  leader_ = Replica();
}

bool Core::hasLiveLeader() const {
  return state_ == State::leader || (leader_.id != kNoNode && now_ - heardAt_ < leaderTimeout());
}

// Also a voter that an uncommitted entry removes: perhaps only it has that entry, and nobody else can be elected
// (dissertation §4.2.2).
bool Core::mayCampaign() const {
  const auto& [index, committed] = members_.committed(commit_);
  return (isVoter() || committed.isVoter(self_)) && removedAt_ <= index;
}

void Core::beginTerm(int64_t term, NodeId vote) {
  hard_ = {term, vote};
  electionBackoff_ = std::clamp(2 * electionBackoff_, electionTimeout(), leaderTimeout());
  outbox_.clear();  // of an earlier term: nobody wants it any more
  verified_ = acknowledged_ = 0;
  isAskedToAcknowledge_ = false;
  incoming_.reset();
}

void Core::becomeFollower(int64_t term, const Replica& leader) {
  bool wasLeader = state_ == State::leader;
  if (wasLeader) stopLeading();
  if (term > hard_.term) beginTerm(term, kNoNode);
  state_ = State::follower;
  isElectionOpen_ = false;
  leader_ = leader;
  votes_.clear();
  discounted_.clear();
  if (leader.id != kNoNode) {
    heardAt_ = now_;
    electionBackoff_ = 0s;
  }
  if (wasLeader || leader.id != kNoNode) setElectionTimer();
}

void Core::beginPreVote() {
  state_ = State::preCandidate;
  leader_ = Replica();
  votes_.clear();
  discounted_.clear();
  setElectionTimer();
  if (isVoter()) votes_[self_.id] = true;
  askForVotes(true, false);
  count();
}

void Core::beginElection(bool isTransfer) {
  // After a start of the whole quorum, its voters may all have older copies and have used the next term before. Some
  // terms are skipped at random, so that observers see a conflict instead of taking new entries for the ones they hold.
  const bool isFirstLeader = members_.latest().voterCount() == 1 || commit_ < memory_.committed.index;
  const bool mayReuseTerm = termStart_ == 0 && memory_.committed.index > 0 && isFirstLeader;
  beginTerm(hard_.term + 1 + (mayReuseTerm ? static_cast<int64_t>(random_.below(kTermsSkippedMax)) : 0), self_.id);
  discounted_.clear();
  state_ = State::candidate;
  isElectionOpen_ = true;
  leader_ = Replica();
  votes_.clear();  // our own counts when it is durable: persisted()
  setElectionTimer();
  askForVotes(false, isTransfer);
}

void Core::askForVotes(bool isPreVote, bool isTransfer) {
  // One that is being removed asks observers too. Their votes do not count, but by now they may be the only ones of its
  // membership that are left, and tell it.
  bool isToAll = isPreVote && !isVoter();
  for (const Member& member : members_.latest().members) {
    if ((member.isVoter || isToAll) && member.replica != self_)
      send(member.replica, VoteRequest{.last = log_.last(), .isPreVote = isPreVote, .isTransfer = isTransfer});
  }
}

void Core::count() {
  size_t granted = 0, refused = 0, voters = members_.latest().voterCount();
  for (auto [_, isGranted] : votes_) ++(isGranted ? granted : refused);
  // If every voter agrees, no better log exists, so even the discounted votes count.
  if (granted - discounted_.size() > voters / 2 || granted == voters)
    state_ == State::preCandidate ? beginElection(false) : becomeLeader();
  else if (voters - refused <= voters / 2)
    becomeFollower(hard_.term, Replica());
}

void Core::becomeLeader() {
  MQ_CHECK(isDurablyTermed() && state_ == State::candidate, hard_.term);
  state_ = State::leader;
  isElectionOpen_ = false;
  leader_ = self_;
  heartbeatAt_ = now_;
  electionBackoff_ = 0s;
  adoptMembership();
  termStart_ = appendOwn(EntryType::noop, {}).index;
}

void Core::tellIfRemoved(const Replica& replica) {
  const auto& [index, committed] = members_.committed(commit_);
  if (committed.members.empty() || committed.has(replica) || members_.latest().has(replica)) return;
  send(replica, Removed{index});
}

void Core::on(const Message& message, VoteRequest& request) {
  // The reply would leave together with the vote, and start a new term just when this one gets its leader.
  if (request.isPreVote && isStoringVote()) return;
  bool isGranted = !hasForgotten(message.from, request.last.index) && isUpToDate(request.last, log_.last());
  if (!request.isPreVote) {
    isGranted = isGranted && (hard_.vote == kNoNode ? state_ == State::follower : hard_.vote == message.from.id);
    if (isGranted) {
      hard_.vote = message.from.id;
      setElectionTimer();
    }
  }
  send(message.from, VoteReply{.isPreVote = request.isPreVote, .isGranted = isGranted, .lastIndex = log_.lastIndex()});
}

void Core::on(const Message& message, VoteReply& reply) {
  // A slow disk has delayed this vote. A new term would need the same syncs again, so the election goes on.
  if (!reply.isPreVote && reply.isGranted && state_ == State::preCandidate && isElectionOpen_ && isDurablyTermed()) {
    state_ = State::candidate;
    votes_.clear();
    discounted_.clear();
    if (isVoter()) votes_[self_.id] = true;
    setElectionTimer();
    askForVotes(false, false);
  }
  if (state_ != (reply.isPreVote ? State::preCandidate : State::candidate)) return;
  if (!members_.latest().isVoter(message.from)) return;
  if (!reply.isPreVote && !isDurablyTermed()) return;  // nobody has been asked yet
  votes_[message.from.id] = reply.isGranted;
  discounted_.erase(message.from.id);
  if (reply.isGranted && hasForgotten(message.from, reply.lastIndex)) discounted_.insert(message.from.id);
  count();
}

void Core::on(const Message& message, TimeoutNow&) {
  if (state_ == State::follower && leader_ == message.from && isVoter()) beginElection(true);
}

// Whoever says so may know less than we do: it counts beside what we know to be committed, not beside a membership that
// may be lost.
void Core::on(const Message&, Removed& removed) {
  if (state_ == State::leader) return;
  removedAt_ = std::max(removedAt_, removed.index);
  if (!mayCampaign() && state_ != State::follower) becomeFollower(hard_.term, Replica());
}

}  // namespace mq::raft
