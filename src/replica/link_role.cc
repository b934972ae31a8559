#include "replica/link_role.h"

#include <algorithm>

#include "metadata/producer_ids.h"
#include "record/batch.h"
#include "record/builder.h"
#include "replica/partition.h"

namespace mq::replica {

storage::Log& LinkRole::log() const { return *replica_.log_; }

const metadata::LinkedPartition* LinkRole::linked() const {
  return topic_ ? topic_->partition(replica_.id_.partition) : nullptr;
}

Result<void> LinkRole::checkLeads() const { return replica_.admitsAppend(Acks::leader); }

kj::Promise<Result<void>> LinkRole::detached(kj::Promise<Result<void>> work) {
  auto outcome = kj::newPromiseAndFulfiller<Result<void>>();
  auto tell = [to = kj::mv(outcome.fulfiller)](Result<void>&& result) mutable { to->fulfill(std::move(result)); };
  shard_.spawn(Partition::orStorageError(kj::mv(work)).then(kj::mv(tell)).attach(replica_.shared_from_this()));
  return kj::mv(outcome.promise);
}

// --- other writers

Result<void> LinkRole::admitsWrite(Bytes batch, storage::Origin origin) const {
  const std::string& name = replica_.name_.topic;
  if (isCopy()) {
    return failure(Error::notEnoughReplicas, "{} is a read-only copy of the link {} until it is promoted", name,
                   topic_->link);
  }
  // The previous leader has restarted its empty log at the source's start, and this replica has yet to do so.
  if (linked() != nullptr && log().end() == Offset(0) && linked()->promotedEnd > Offset(0))
    return Error::notLeaderOrFollower;
  if (batch.size() < record::Layout::kHeaderBytes) return {};  // the log refuses it
  const record::BatchView header(batch);
  if (origin == storage::Origin::coordinator && header.isControl()) return {};
  if (!topic_->isWritable()) {
    return failure(Error::notEnoughReplicas,
                   "{} is read-only since its return began: write to the source of the link {}", name, topic_->link);
  }
  if (header.hasProducerId() && header.producerId().value() < metadata::kDistinctProducerIdMin) {
    return failure(Error::invalidProducerIdMapping,
                   "{} was copied from a cluster that may have used the producer id {} too: restart the producer", name,
                   header.producerId());
  }
  return {};
}

Result<void> LinkRole::admitsDeletion() const {
  if (!isCopy() && (!topic_ || topic_->state != metadata::LinkedState::returning)) return {};
  return failure(Error::policyViolation, "records of {} cannot be deleted while its state in the link {} is {}",
                 replica_.name_.topic, topic_->link, metadata::toString(topic_->state));
}

// A copy has refused the records of this cluster's transactions, so they can end without a marker. A leader that lacks
// a follower may have missed the promotion.
bool LinkRole::skipsMarkerOf(ProducerId producer) const {
  if (!isCopy() || !checkLeads()) return false;
  auto isOpen = [&](const storage::ProducerView& one) {
    return one.id == producer && one.transactionStart >= Offset(0);
  };
  auto isAbsent = [](const Followers::Row& row) { return row.isInSync && !row.isConnected; };
  return std::ranges::none_of(log().producers(), isOpen) && std::ranges::none_of(replica_.followers().rows(), isAbsent);
}

bool LinkRole::mayContinue(LeaderEpoch epoch) const {
  return isCopy() && epoch >= log().lastEpoch() && (linked() == nullptr || linked()->rewoundEnd != log().end());
}

// --- truncations

const metadata::Truncation* LinkRole::truncation() const {
  if (linked() == nullptr) return nullptr;
  const auto found = std::ranges::find(linked()->truncations, replica_.self_, &metadata::Truncation::node);
  return found == linked()->truncations.end() ? nullptr : &*found;
}

kj::Promise<Result<void>> LinkRole::truncate() {
  if (replica_.stopped_ || replica_.isCutting_ || isMovingStart_ || replica_.asFollower_.isMovingStart() ||
      truncation() == nullptr)
    return Result<void>(Error::notLeaderOrFollower);
  if (log().offlineReason()) return Result<void>(Error::kafkaStorageError);
  const Offset end = truncation()->end;
  if (log().end() <= end) return Result<void>();
  // A rebuilt quorum may repeat an old order, although the log has newer records by now.
  const bool setsAside = (truncation()->setsAside || replica_.isDiverged_) && log().start() < log().end();
  const storage::Removed removed = setsAside ? storage::Removed::setAside : storage::Removed::discard;
  shard_.log().info("truncated", "{}: truncating from offset {} to {} to follow the link's source", replica_.name_,
                    log().end(), end);
  replica_.setSeenInStore(std::min(end, replica_.seenInStore()));
  if (end <= log().start()) return detached(restartAt(end, removed));
  replica_.isCutting_ = true;
  return detached(Partition::orStorageError(log().truncateTo(end, removed)).then([this](Result<void>&& outcome) {
    replica_.cutDone(outcome);
    return std::move(outcome);
  }));
}

kj::Promise<Result<void>> LinkRole::restartAt(Offset start, storage::Removed removed) {
  replica_.isCutting_ = true;
  return Partition::orStorageError(log().restartAt(start, removed)).then([this, start](Result<void>&& outcome) {
    if (replica_.stopped_) return Result<void>(*replica_.stopped_);
    if (outcome) replica_.highWatermark_ = replica_.durableStart_ = start;
    replica_.cutDone(outcome);
    replica_.asLeader_.written(log().end());
    replica_.watcher_.changed(replica_);
    return std::move(outcome);
  });
}

// --- the leader

kj::Promise<Result<void>> LinkRole::append(MutableBytes batches, std::shared_ptr<void> owner, bool isBacklog) {
  if (Result<void> leads = checkLeads(); !leads) return leads;
  if (!isCopy()) return Result<void>(Error::fencedLeaderEpoch);
  auto count = [this, first = log().end(), bytes = batches.size()](Result<storage::Appended>&& appended) {
    if (!appended) {
      replica_.appendFailed(appended.failure());
      return Result<void>(appended.failure());
    }
    replica_.traffic_.appended({.offsets = {first, appended->offsets.end}}, bytes, std::nullopt, shard_.now());
    replica_.noteActive();
    return Result<void>();
  };
  const storage::AppendRequest request{.bytes = batches,
                                       .origin = storage::Origin::replica,
                                       .leaderEpoch = replica_.leaderEpoch_,
                                       .isBacklog = isBacklog,
                                       .isLinked = true};
  return detached(log().append(request).then(kj::mv(count)).attach(std::move(owner)));
}

// The followers then find their position out of range, and restart their logs too.
kj::Promise<Result<void>> LinkRole::startAt(Offset start) {
  if (Result<void> leads = checkLeads(); !leads || log().end() != Offset(0)) return leads;
  return detached(restartAt(start, storage::Removed::discard));
}

kj::Promise<Result<void>> LinkRole::moveStart(Offset start) {
  if (Result<void> leads = checkLeads(); !leads || isMovingStart_) return leads;
  isMovingStart_ = true;
  const bool isTiered = replica_.settings_.remoteStorage;
  auto moving =
      isTiered ? kj::Promise<Result<Offset>>(replica_.deleteTieredRecords(start)) : log().deleteRecordsTo(start);
  return detached(Partition::orStorageError(kj::mv(moving)).then([this, isTiered](Result<Offset>&& moved) {
    isMovingStart_ = false;
    if (moved && !isTiered) replica_.startStored(*moved);
    return moved ? Result<void>() : Result<void>(moved.failure());
  }));
}

kj::Promise<Result<Buffer>> LinkRole::lastBatchHeader() {
  if (Result<void> leads = checkLeads(); !leads) return Result<Buffer>(leads.failure());
  return log().prepareRead({log().end() - 1, log().end()}, 1).then([this, replica = replica_.shared_from_this()] {
    return readLastBatchHeader();
  });
}

kj::Promise<Result<Buffer>> LinkRole::readLastBatchHeader() {
  if (Result<void> leads = checkLeads(); !leads) return Result<Buffer>(leads.failure());
  if (log().start() == log().end()) return Result<Buffer>(Buffer());
  const Result<storage::LogSlice> slice = log().read(log().end() - 1, 1, log().end(), true);
  if (!slice) return Result<Buffer>(slice.failure());
  if (slice->isPending)
    return Result<Buffer>(Failure(Error::offsetNotAvailable, "the last batch of the copy cannot be read yet"));
  if (!slice->file) return Result<Buffer>(Buffer());
  auto read = [slice = *slice]() -> Result<Buffer> {
    Buffer header(record::Layout::kHeaderBytes);
    if (slice.file->read(slice.position, header) < header.size()) return Error::kafkaStorageError;
    return header;
  };
  constexpr Duration kReadWithin = 10s;  // the jobs of a hung disk never end, and other copies wait for this one
  return Partition::orStorageError(shard_.within(kReadWithin, shard_.run(Pool::read, read, slice->file->disk())));
}

Offset LinkRole::endOfEpoch(LeaderEpoch epoch) const {
  const Offset end = log().epochEnd(epoch).end;
  return end < Offset(0) ? log().end() : end;
}

Co<Result<void>> LinkRole::abortCopiedTransactions() {
  const std::shared_ptr<Partition> replica = replica_.shared_from_this();
  for (;;) {
    if (Result<void> leads = checkLeads(); !leads || linked() == nullptr) co_return leads;
    auto isCopied = [this](const storage::ProducerView& producer) {
      const Offset first = producer.transactionStart;
      if (first < Offset(0)) return false;
      const LeaderEpoch epoch = storage::epochAt(log().epochs(), std::max(first, log().start()));
      return first < linked()->promotedEnd || (epoch != kNoLeaderEpoch && epoch < linked()->firstOwnEpoch);
    };
    const std::vector<storage::ProducerView> producers = log().producers();
    const auto open = std::ranges::find_if(producers, isCopied);
    if (open == producers.end()) co_return Result<void>();
    auto marker = std::make_shared<Buffer>(record::endTxnMarker(record::ControlType::abort, open->id, open->epoch,
                                                                std::max(open->coordinatorEpoch, 0), shard_.wallNow()));
    auto writing = replica->append(*marker, Acks::leader, {.origin = storage::Origin::coordinator});
    auto outcome =
        writing.then([marker](Result<Produced>&& result) { return result ? Result<void>() : result.failure(); });
    if (Result<void> written = co_await detached(kj::mv(outcome)); !written) co_return written;
    shard_.log().warning("link-transaction-aborted",
                         "{}: aborted the source's open transaction of producer {} from offset {}", replica->name_,
                         open->id, open->transactionStart);
  }
}

}  // namespace mq::replica
