// Partition: what is wrong with it, and what it gives to others with which something is.
#include <algorithm>

#include "record/batch.h"
#include "replica/partition.h"

namespace mq::replica {
namespace {

constexpr uint32_t kCopyBytes = 1_MiB;
constexpr Duration kCopyReadWithin = 30s;  // the jobs of a hung disk never end

// Of the whole batches with good checksums at the beginning.
size_t goodBytes(Bytes batches) {
  for (size_t good = 0;;) {
    record::NextBatch next = record::nextBatch(batches.subspan(good));
    if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk()) return good;
    good += next.sizeBytes;
  }
}

}  // namespace

bool Partition::ails() const {
  return repair_.isHeldBack() ||
         (replicas_.size() > 1 && (offlineReason() || isUnreadable() || repair_.lacksSpace() || !damage().empty()));
}

bool Partition::isWithdrawing() const {
  if (stopped_ || !isInSync_ || inSyncCount_ < 2) return false;
  return offlineReason() || (log_->lacksSpace() && repair_.mayWithdraw(isLeader(), shard_.now()));
}

// Many clients do not retry KAFKA_STORAGE_ERROR, so they get it only if no other broker will serve them.
Error Partition::storageError() const {
  return !isLeader() || isWithdrawing() ? Error::notLeaderOrFollower : Error::kafkaStorageError;
}

void Partition::callHealer() {
  if (!stopped_ && ails()) watcher_.ails(*this);
}

void Partition::suspect(Offset offset) {
  if (log_) log_->suspect(offset);
}

kj::Promise<storage::Mended> Partition::mend(Offset first, Buffer copy) {
  if (!log_) return storage::Mended::later;
  return log_->mend(first, std::move(copy));
}

void Partition::holdBack(bool held) {
  if (repair_.holdBack(held) && !stopped_) watcher_.followAnew(*this);
}

void Partition::appendFailed(const Failure& why) {
  if (why.error == Error::kafkaStorageError && !stopped_ && log_->lacksSpace()) noteLackOfSpace();
}

bool Partition::checkSpaceForCoordinator() {
  if (stopped_) return false;
  if (log_->shortage() != DiskShortage::exhausted) return true;
  noteLackOfSpace();
  return false;
}

void Partition::noteLackOfSpace() {
  if (isInSync_ && repair_.noteLackOfSpace(isLeader(), shard_.now())) callHealer();
}

bool Partition::judgeContact(bool isQuorumSilent, bool reachesLeader) {
  const bool follows = reachesLeader && asFollower_.isCaughtUp();
  const bool isCutOff = isQuorumSilent && !stopped_ && (isLeader() ? asLeader_.mayHaveBeenReplaced() : !follows);
  if (std::exchange(isCutOff_, isCutOff) != isCutOff) {
    limitRemovals();
    if (isCutOff) watcher_.changed(*this);
  }
  return isCutOff && isLeader();
}

// A trim may have given up damaged records, of which another log has the last copy.
std::optional<Offset> Partition::startIfWholeFrom(Offset from) const {
  if (!isLeader() || stopped_ || offlineReason() || isDamaged()) return std::nullopt;
  // A policy deletes what was consumed here, which may differ from what the other log has at those offsets.
  if (storedStart() > from && !(hidden_.status().isStartByRetention && settings_.retentionPolicy.empty()))
    return std::nullopt;
  return storedStart();
}

kj::Promise<Result<Buffer>> Partition::copy(const CopyRequest& request) {
  if (stopped_ || isCutting_) return Result<Buffer>(Error::notLeaderOrFollower);
  const Offset end = request.includesUncommitted ? log_->end() : highWatermark_;
  return log_->prepareRead({request.from, end}, kCopyBytes).then([self = shared_from_this(), request] {
    return self->readCopy(request);
  });
}

kj::Promise<Result<Buffer>> Partition::readCopy(const CopyRequest& request) {
  if (stopped_ || isCutting_) return Result<Buffer>(Error::notLeaderOrFollower);
  if (request.from > log_->end()) return Result<Buffer>(Buffer());  // not yet
  const Offset end = request.includesUncommitted ? log_->end() : highWatermark_;
  Result<storage::LogSlice> slice = log_->read(request.from, kCopyBytes, end, true);
  if (!slice) return Result<Buffer>(slice.failure());
  if (!slice->file) return Result<Buffer>(Buffer());
  auto read = [slice = *slice] {
    Buffer bytes(slice.length);
    bytes.resize(slice.file->read(slice.position, bytes));
    bytes.resize(goodBytes(bytes));
    return bytes;
  };
  return shard_.within(kCopyReadWithin, shard_.run(Pool::read, read, slice->file->disk()))
      .then([self = shared_from_this(), from = request.from](Buffer&& bytes) -> Result<Buffer> {
        if (!bytes.empty()) return std::move(bytes);
        self->suspect(from);
        return Error::corruptMessage;
      });
}

}  // namespace mq::replica
