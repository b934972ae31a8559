#include "controller/request_router.h"

#include <algorithm>

#include "controller/receipts.h"

namespace mq::controller {
namespace {

// If only the connection was lost and the controller stays in office, the log cannot prove that nothing was done.
constexpr Duration kReceiptWithin = 5s;

template <class... Kinds>
bool isOneOf(const Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

bool isRepeatable(const Request& request) {
  return isOneOf<quorum::DescribeQuorumRequest, balance::DescribeBalanceRequest, elections::BrokerHeartbeat>(request);
}

// The brokers that send these settle an unknown outcome by epochs.
bool isSettledBySender(const Request& request) {
  return isOneOf<elections::BrokerRegistration, elections::NodeSettings, planner::AlterPartitionsRequest,
                 planner::WithdrawReplicasRequest, planner::AlterTierRequest, planner::AlterHiddenRequest>(request);
}

// A change of voters is an entry without records, so it has no receipt.
bool showsVoterChange(const metadata::Image& image, const Request& request) {
  const auto* change = std::get_if<quorum::ChangeVoterRequest>(&request);
  if (change == nullptr || quorum::hasLostVote(image, change->id)) return false;
  return std::ranges::count(change->isVoter ? image.voters() : image.observers(), change->id, &metadata::Voter::id) > 0;
}

Failure unknownOutcome() {
  return failure(Error::requestTimedOut, "the active controller changed; the request may still take effect");
}

}  // namespace

Co<Result<Answered>> RequestRouter::ask(Request request, Duration limit, planner::Author author) {
  const Instant end = shard_.now() + limit;
  Result<Answered> answer = co_await askWithoutApplying(std::move(request), limit, std::move(author));
  if (answer && !co_await local_.isReached(answer->offset, end))
    co_return failure(Error::requestTimedOut, "the change is committed, but this node has not applied it yet");
  co_return answer;
}

Co<Result<Answered>> RequestRouter::askWithoutApplying(Request request, Duration limit, planner::Author author) {
  const Instant end = shard_.now() + limit;
  while (true) {
    local_.checkOpen();
    kj::Promise<void> changed = local_.changed();  // a controller may take office during the attempt
    Result<Answered> answer = co_await attempt(request, end, author);
    if (answer) answeredOffset_ = answer->offset;
    // Nothing was done in these two cases. The second one means that the office is being handed over.
    if (answer.errorCode() != Error::notController && answer.errorCode() != Error::leaderNotAvailable) co_return answer;
    if (shard_.now() >= end || local_.isSuperseded())
      co_return failure(Error::requestTimedOut, "no controller has answered: {}", answer.failure().message);
    co_await changed.exclusiveJoin(shard_.after(kRetryEvery));
  }
}

Co<Result<Answered>> RequestRouter::attempt(const Request& request, Instant end, const planner::Author& author) {
  if (peers_ == nullptr || local_.leader() == kNoNode || isSettledBySender(request))
    co_return co_await send(request, end, {{}, author});
  if (isRepeatable(request)) {
    const int64_t term = local_.core().term();
    Result<Answered> answer = co_await send(request, end, {}).exclusiveJoin(whenTermIsOver(term));
    if (answer.errorCode() == Error::requestTimedOut) co_return Failure(Error::notController, answer.failure().message);
    co_return answer;
  }
  co_return co_await attemptOnce(request, end, author);
}

Co<Result<Answered>> RequestRouter::attemptOnce(const Request& request, Instant end, const planner::Author& author) {
  const SignedTicket ticket{{shard_.random().next(), local_.core().term()}, author};
  const auto outcomes = outcomes_;
  const Outcome& outcome = (*outcomes)[ticket.id];
  KJ_DEFER(outcomes->erase(ticket.id));
  Result<Answered> answer = co_await send(request, end, ticket).exclusiveJoin(whenTermIsOver(ticket.term));
  if (answer.errorCode() != Error::requestTimedOut) co_return answer;
  const Instant receiptDue = shard_.now() + kReceiptWithin;
  while (!outcome && local_.image()->epoch() <= ticket.term) {
    if (local_.isStopping() || local_.hasFailed() || local_.isSuperseded()) co_return answer;
    const bool isInOffice = local_.leader() != kNoNode && local_.core().term() == ticket.term;
    if (shard_.now() >= end || (isInOffice && shard_.now() >= receiptDue)) co_return answer;
    co_await local_.changed().exclusiveJoin(shard_.after(kRetryEvery));
  }
  if (outcome) co_return *outcome;
  if (showsVoterChange(*local_.image(), request)) co_return Answered{local_.image()->offset(), std::monostate()};
  co_return failure(Error::notController, "the active controller has changed");
}

kj::Promise<Result<Answered>> RequestRouter::send(const Request& request, Instant end, SignedTicket ticket) {
  const Duration limit = std::max<Duration>(end - shard_.now(), kRetryEvery);
  if (active_.isLeading()) {
    // A leader whose disk stands still stays one until it has found a successor.
    return active_.perform(request, ticket).exclusiveJoin(shard_.after(limit).then([]() -> Result<Answered> {
      return failure(Error::requestTimedOut, "the change was not committed in time; it may still take effect");
    }));
  }
  const NodeId leader = local_.leader();
  if (peers_ == nullptr || leader == kNoNode || leader == self_)
    return Result<Answered>(failure(Error::notController, "no active controller is known"));
  return peers_->ask(leader, request, limit, ticket);
}

// A frozen controller neither responds nor closes its connection.
Co<Result<Answered>> RequestRouter::whenTermIsOver(int64_t term) {
  while (local_.image()->epoch() <= term) co_await local_.changed();
  co_return unknownOutcome();
}

void RequestRouter::applying(const raft::Entry& entry) {
  if (outcomes_->empty()) return;
  const std::vector<metadata::Record> records = local_.recordsOf(entry);
  const std::optional<Receipt> receipt = records.empty() ? std::nullopt : receiptIn(records.front());
  if (receipt && outcomes_->contains(receipt->ticket)) (*outcomes_)[receipt->ticket] = receipt->answer(*peers_);
}

void RequestRouter::skippedEntries() {
  for (auto& [ticket, outcome] : *outcomes_)
    if (!outcome) outcome.emplace(unknownOutcome());
}

}  // namespace mq::controller
