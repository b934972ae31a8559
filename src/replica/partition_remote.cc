// Partition: the reads of clients that reach below the local start, into tiered storage.
#include <algorithm>

#include "replica/partition.h"
#include "replica/remote_reader.h"
#include "runtime/coro.h"

namespace mq::replica {
namespace {

using storage::TimestampedOffset;

// The earliest offset is known without the store, but its leader epoch is not.
constexpr Duration kEarliestEpochWithin = 1s;
// A search by time is repeated when a start offset has moved during it.
constexpr int kTimeSearchesMax = 20;
constexpr Duration kTimeSearchPause = 20ms;

Failure noSegmentStore(const Partition& partition) {
  return failure(Error::kafkaStorageError, "{} is tiered, but node {} has no remote.log.storage.url", partition.name(),
                 partition.self());
}

Co<LeaderEpoch> tieredEpochAt(RemoteReader& remote, std::shared_ptr<Partition> partition, Offset offset) {
  while (!partition->isStopped()) {
    const auto epochs = remote.epochs(*partition);
    if (!epochs) break;
    if (*epochs) co_return storage::epochAt(**epochs, offset);
    co_await remote.whenDownloaded(*partition);
  }
  co_return kNoLeaderEpoch;
}

}  // namespace

// False: compaction has left no record between the fetch offset and the local start.
bool Partition::fetchRemote(const Fetch& request, Offset upTo, Fetched& fetched) {
  const RemoteRead read{
      {request.from, upTo}, request.bytesMax, request.firstBatchWhole, coldReads_.diskFor(request.from, request.disk)};
  Result<std::optional<RemoteSlice>> found = remote_ ? remote_->read(*this, read) : noSegmentStore(*this);
  fetched.error = found.errorCode();
  if (found && !*found) fetched.pending = Pending::download;
  if (!found || !*found) return true;
  RemoteSlice& remote = **found;
  storage::LogSlice& slice = remote.slice;
  if (takePending(request, slice, fetched)) return true;
  if (slice.length == 0 && slice.end >= localStart()) return false;
  if (request.isolation == Isolation::readCommitted) {
    for (const storage::AbortedTransaction& each : remote.aborted)
      fetched.aborted.push_back({each.producer, each.first});
  }
  if (request.isCounted) traffic_.sentFromTier(slice.length, shard_.now());
  noteActive();
  fetched.file = std::move(slice.file);
  fetched.position = slice.position;
  fetched.length = slice.length;
  fetched.hasMore = slice.end < upTo;
  return true;
}

// As boundaryOf(), including the epochs of tiered records. nullopt: they are being downloaded.
Result<std::optional<Partition::EpochEnd>> Partition::tieredBoundaryOf(LeaderEpoch epoch) {
  const std::vector<storage::EpochStart>& local = log_->epochs();
  if (epoch >= leaderEpoch_ || epoch == kNoLeaderEpoch || tierHead()->sequence == 0) return boundaryOf(epoch);
  std::vector<storage::EpochStart> older;
  if (storedStart() < localStart() && (local.empty() || epoch < local.front().epoch)) {
    if (epoch >= tierHead()->lastEpoch) {
      older = {{tierHead()->lastEpoch, storedStart()}};  // only its end matters
    } else {
      if (remote_ == nullptr) return noSegmentStore(*this);
      auto tiered = remote_->epochs(*this);
      if (!tiered) return tiered.failure();
      if (!*tiered) return std::nullopt;
      older = std::move(**tiered);
    }
  }
  storage::LeaderEpochs all;
  for (const storage::EpochStart& entry : local) all.assign(entry.epoch, entry.start);
  all.extendBackwards(older, storedStart());
  const auto end = all.endOffsetFor(std::min(epoch, all.latest().value_or(epoch)), log_->end());
  return end ? EpochEnd{end->epoch, end->end} : EpochEnd{};
}

kj::Promise<Result<Partition::EpochEnd>> Partition::findEpochEnd(LeaderEpoch epoch, LeaderEpoch currentLeaderEpoch) {
  if (Error error = unserved(currentLeaderEpoch); error != Error::none) return Result<EpochEnd>(error);
  // Only the source knows where these epochs end. The log end would look like a truncation to a reader ahead of it.
  if (asLink_.mayContinue(epoch)) return Result<EpochEnd>(EpochEnd{epoch, Offset(INT64_MAX)});
  const Result<std::optional<EpochEnd>> end = tieredBoundaryOf(epoch);
  if (!end) return Result<EpochEnd>(end.failure());
  // A log whose records were all deleted may have no epoch left. A reader at its end has not lost anything.
  if (*end && (*end)->end < Offset(0) && log_->epochs().empty() && epoch != kNoLeaderEpoch && epoch < leaderEpoch_)
    return Result<EpochEnd>(EpochEnd{epoch, log_->end()});
  // A real deletion would have taken the epochs of the hidden records with it.
  if (*end && (*end)->end >= Offset(0) && (*end)->end < hidden_.end())
    return Result<EpochEnd>(EpochEnd{epoch, logStart()});
  if (*end) return Result<EpochEnd>(**end);
  return remote_->whenDownloaded(*this).then(
      [self = shared_from_this(), epoch, currentLeaderEpoch] { return self->findEpochEnd(epoch, currentLeaderEpoch); });
}

// As storage::Log::offsetForTime(), over the tiered and the local records. The caller keeps the partition alive.
kj::Promise<Result<TimestampedOffset>> Partition::offsetForTime(int64_t timestamp) {
  if (timestamp == storage::kEarliestTimestamp && tier_ != nullptr) {
    const Offset lost = std::max({tierHead()->start, hidden_.end(), tier_->lostStart(*this).value_or(kNothingLost)});
    if (lost < logStart()) return Result<TimestampedOffset>(TimestampedOffset{.offset = lost});
  }
  if (!settings_.remoteStorage && storedStart() == localStart()) return log_->offsetForTime(timestamp, logStart());
  const metadata::TierHead& head = *tierHead();
  const auto atOffset = [this](Offset offset) -> kj::Promise<Result<TimestampedOffset>> {
    const auto found = [offset](LeaderEpoch epoch) -> Result<TimestampedOffset> {
      return TimestampedOffset{.offset = offset, .epoch = epoch};
    };
    if (offset >= localStart() || remote_ == nullptr) return found(storage::epochAt(log_->epochs(), offset));
    return shard_.after(kEarliestEpochWithin)
        .then([] { return kNoLeaderEpoch; })
        .exclusiveJoin(tieredEpochAt(*remote_, shared_from_this(), offset))
        .then([found](LeaderEpoch epoch) { return found(epoch); });
  };
  switch (timestamp) {
    case storage::kEarliestTimestamp: return atOffset(logStart());
    case storage::kEarliestLocalTimestamp: return atOffset(std::max(logStart(), localStart()));
    case storage::kEarliestPendingUploadTimestamp: return atOffset(std::max(logStart(), head.end));
    case storage::kLatestTieredTimestamp:
      return Result<TimestampedOffset>(head.end <= std::max(head.start, hidden_.end())
                                           ? TimestampedOffset{}
                                           : TimestampedOffset{.offset = head.end - 1, .epoch = head.lastEpoch});
    default: break;
  }

  auto search = [](Partition& self, int64_t timestamp) -> Co<Result<TimestampedOffset>> {
    for (int attempt = 0; attempt < kTimeSearchesMax; ++attempt) {
      if (attempt > 0) co_await self.shard_.after(kTimeSearchPause);
      if (self.stopped_) co_return *self.stopped_;
      const OffsetRange tiered{self.logStart(), self.localStart()};
      Result<TimestampedOffset> found;
      if (tiered.first < tiered.end) {
        if (self.remote_ == nullptr) co_return noSegmentStore(self);
        found = co_await self.remote_->offsetForTime(self, timestamp, tiered);
        if (self.stopped_) co_return *self.stopped_;
        if (!found) co_return found;
      }
      if (found->offset.value() < 0 || timestamp == storage::kMaxTimestamp) {
        const Result<TimestampedOffset> local = co_await self.log_->offsetForTime(timestamp, tiered.first);
        if (self.stopped_) co_return *self.stopped_;
        if (!local) co_return local;
        if (self.localStart() > tiered.end) continue;  // neither search has seen what was deleted locally meanwhile
        if (found->offset.value() < 0 || local->timestamp > found->timestamp) found = local;
      }
      if (found->offset.value() < 0 || found->offset >= self.logStart()) co_return found;
    }
    co_return failure(Error::offsetNotAvailable, "the start of {} keeps moving", self.name_);
  };
  return search(*this, timestamp);
}

}  // namespace mq::replica
