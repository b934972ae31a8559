#include "storage/log.h"

#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

// The jobs of a hung disk never end, and its node goes on.
template <class T>
kj::Promise<Result<T>> unlessAway(LogParts& log, kj::Promise<Result<T>> work) {
  if (log.home->disk == kHomeDisk) return work;
  return log.home->failureSignal.unlessRaised(kj::mv(work)).catch_([](kj::Exception&& reason) {
    return Result<T>(Failure(Error::kafkaStorageError, describe(reason)));
  });
}

}  // namespace

Log::Log(std::unique_ptr<LogParts> parts) : parts_(std::move(parts)) {}
Log::~Log() noexcept(false) = default;

const TopicPartition& Log::name() const { return parts_->name; }
const TopicId& Log::topic() const { return parts_->topic; }
void Log::observe(LogObserver* observer) { parts_->observer = observer; }
const std::optional<std::string>& Log::offlineReason() const { return parts_->offline(); }
DiskShortage Log::shortage() const { return parts_->isPlaced ? parts_->home->shortage : DiskShortage::none; }
bool Log::lacksSpace() const { return !parts_->isPlaced || parts_->home->refusesWrites(); }
bool Log::admitsAppends() { return parts_->durability.admitsAppends(); }
DiskIndex Log::disk() const { return parts_->home->disk; }
bool Log::isMoving() const { return parts_->locks.has(LogOp::move); }
Absence Log::absence() const {
  if (!parts_->home->isAway()) return Absence::none;
  return parts_->home->isForgotten ? Absence::forgotten : Absence::away;
}
void Log::setSettings(const config::TopicSettings& settings) { parts_->setSettings(settings); }
metrics::PartitionMetrics& Log::metrics() { return parts_->metrics; }

Offset Log::start() const { return parts_->start.offset(); }
Offset Log::end() const { return parts_->appender.end(); }
Offset Log::durableEnd() const { return parts_->durability.durableEnd(); }
Offset Log::highWatermark() const { return parts_->offsets.highWatermark(); }
void Log::setHighWatermark(Offset highWatermark) { parts_->offsets.setHighWatermark(highWatermark); }
bool Log::isStalled() const { return parts_->start.isStalled(); }
Offset Log::lastStableOffset(Offset highWatermark) const { return parts_->offsets.lastStable(highWatermark); }
Offset Log::compactedEverywhere() const { return parts_->offsets.compactedEverywhere(); }
void Log::keepMarkers(bool keeps) { parts_->offsets.keepMarkers(keeps); }
void Log::setCompactedEverywhere(Offset offset) { parts_->offsets.setCompactedEverywhere(offset); }

uint64_t Log::sizeBytes() const { return parts_->segments.bytes(); }
uint64_t Log::bytesFrom(Offset from) { return parts_->reads.bytesFrom(from); }
size_t Log::segmentCount() const { return parts_->segments.size(); }
std::vector<SegmentInfo> Log::segments() const { return agedSegments(*parts_); }
Offset Log::sealedEnd() const { return parts_->segments.empty() ? end() : parts_->segments.active().segment->base(); }
Offset Log::segmentBaseOf(Offset offset) const {
  return parts_->segments.empty() ? end() : parts_->segments.holding(offset)->first;
}
const std::vector<EpochStart>& Log::epochs() const { return parts_->appender.epochs().entries(); }
LeaderEpoch Log::lastEpoch() const { return parts_->appender.epochs().latest().value_or(kNoLeaderEpoch); }
EpochBoundary Log::epochEnd(LeaderEpoch epoch) const {
  return parts_->appender.epochs().endOffsetFor(epoch, end()).value_or(EpochBoundary{kNoLeaderEpoch, Offset(-1)});
}

kj::Promise<Result<Appended>> Log::append(AppendRequest request) {
  struct Promised final : AppendEntry {
    ~Promised() noexcept override {}
    void appended(std::shared_ptr<AppendEntry>, Result<Appended> result) override {
      outcome.fulfiller->fulfill(std::move(result));
    }
    kj::PromiseFulfillerPair<Result<Appended>> outcome = kj::newPromiseAndFulfiller<Result<Appended>>();
  };
  const auto entry = std::make_shared<Promised>();
  entry->request = request;
  submit(entry);
  return kj::mv(entry->outcome.promise);
}
void Log::submit(std::shared_ptr<AppendEntry> entry) { parts_->appender.submit(std::move(entry)); }
void Log::withdrawPending(const Failure& why) { parts_->appender.withdrawPending(why); }
kj::Promise<void> Log::whenDurable(Offset end) { return parts_->durability.whenDurable(end); }
Result<void> Log::roll() { return parts_->appender.roll(); }
Result<void> Log::rollIfOlderThan(int64_t ms) { return parts_->appender.rollIfOlderThan(ms); }
uint64_t Log::guardTransaction(ProducerId producer, int16_t epoch) {
  return parts_->appender.guardTransaction(producer, epoch);
}
void Log::dropGuard(ProducerId producer, uint64_t guard) { parts_->appender.dropGuard(producer, guard); }
bool Log::isInTransaction(ProducerId producer, int16_t epoch) const {
  return parts_->appender.isInTransaction(producer, epoch);
}
bool Log::admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const {
  return parts_->appender.admitsTransaction(producer, epoch, guard);
}
Result<void> Log::mayEnd(const ProducerMarker& marker, bool strict) const {
  return parts_->appender.mayEnd(marker, strict);
}

Result<LogSlice> Log::read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk) {
  return parts_->reads.read(from, bytesMax, upTo, atLeastOne, disk);
}
Result<LogSlice> Log::findUnchecked(Offset from, Offset upTo) {
  return parts_->reads.read(from, INT32_MAX, upTo, true, Disk::await, false);
}
Result<std::vector<AbortedTransaction>> Log::abortedTransactions(Offset first, Offset end, LogSlice* missing) {
  return parts_->reads.abortedTransactions(first, end, missing);
}
kj::Promise<void> Log::prepareRead(OffsetRange offsets, uint32_t bytesMax) {
  return detached<void>(parts_->tasks, parts_->reads.prepareRead(offsets, bytesMax)).catch_([](kj::Exception&&) {});
}
kj::Promise<Result<TimestampedOffset>> Log::offsetForTime(int64_t timestamp, Offset from) {
  return unlessAway(*parts_, parts_->reads.offsetForTime(timestamp, from));
}
kj::Promise<Result<Buffer>> Log::producerSnapshotAt(Offset end) {
  return unlessAway(*parts_, parts_->reads.producerSnapshotAt(end));
}

kj::Promise<Result<Offset>> Log::deleteRecordsTo(Offset offset) {
  return unlessAway(*parts_, parts_->start.deleteRecordsTo(offset));
}
void Log::limitRetention(RetentionOwner owner, RetentionLimits limits) { parts_->start.limitRetention(owner, limits); }
void Log::setHiddenEnd(Offset end) { parts_->start.setHiddenEnd(end); }
kj::Promise<void> Log::syncTo(Offset end) { return detached<void>(parts_->tasks, parts_->durability.syncTo(end)); }
void Log::enforceRetention() { parts_->start.enforceRetention(); }
RetentionRules Log::retentionRules() const { return parts_->start.retentionRules(); }
kj::Promise<Result<void>> Log::truncateTo(Offset offset, Removed removed) {
  return unlessAway(*parts_, parts_->truncation.truncateTo(offset, removed));
}
kj::Promise<Result<void>> Log::restartAt(Offset offset, Removed removed) {
  return unlessAway(*parts_, parts_->truncation.restartAt(offset, {}, removed));
}
kj::Promise<Result<void>> Log::restartAt(Offset offset, RestartState state, Removed removed) {
  return unlessAway(*parts_, parts_->truncation.restartAt(offset, std::move(state), removed));
}

kj::Promise<Result<void>> Log::prepend(OlderSegment segment) {
  return unlessAway(*parts_, parts_->truncation.prepend(std::move(segment)));
}
const std::string& Log::directory() const { return parts_->directory; }

void Log::suspect(Offset offset) { parts_->reads.checkAgain(offset); }
std::optional<LastBatch> Log::unconfirmedBatch() const { return parts_->repair.unconfirmedBatch(); }
void Log::confirmLastBatch() { parts_->repair.confirmLastBatch(); }
void Log::limitLastEpoch(LeaderEpoch current) { parts_->repair.limitLastEpoch(current); }
std::vector<EpochStart> Log::epochsToCheck() const { return parts_->repair.epochsOf({Offset(0), end()}); }
std::vector<OffsetRange> Log::damage() const { return parts_->repair.damage(); }
bool Log::isUnreadable() const { return parts_->repair.isUnreadable(); }
kj::Promise<Mended> Log::mend(Offset first, Buffer copy) {
  return parts_->home->failureSignal.unlessRaised(parts_->repair.mend(first, std::move(copy)));
}

std::optional<Offset> Log::unreadableSegment() const { return parts_->repair.unreadableSegment(); }

Offset Log::lastEpochStart() const { return epochs().empty() ? start() : epochs().back().start; }
Offset Log::compactedEnd() const { return std::max(parts_->cleaning.cleanedTo(), start()); }

CompactionLimit Log::compactionDone() const { return parts_->cleaning.done(); }
void Log::limitCompaction(CompactionLimit limit) { parts_->cleaning.setLimit(limit); }
void Log::cancelCompaction() { parts_->cleaning.cancel(); }

bool Log::mayBeCompactedAbove(Offset offset) const try {
  return std::max({compactedEnd(), compactedEverywhere(), parts_->segments.gapsEnd()}) > std::max(offset, start());
} catch (const kj::Exception&) {
  return true;
}

void Log::storeOffsetsSoon() {
  if (parts_->isTouched && !parts_->isClosing()) parts_->home->markMoved();
}

std::vector<ProducerView> Log::producers() const {
  const ProducerState& state = parts_->appender.producers();
  std::vector<ProducerView> views;
  views.reserve(state.size());
  for (const auto& [id, producer] : state.producers()) {
    views.push_back({.id = id,
                     .epoch = producer.epoch,
                     .lastSequence = producer.lastSequence(),
                     .lastTimestamp = producer.timestamp,
                     .coordinatorEpoch = producer.coordinatorEpoch,
                     .transactionStart = producer.transactionFirst});
  }
  return views;
}

void Log::refreshMetrics() {
  metrics().size.set(static_cast<int64_t>(sizeBytes()));
  metrics().segments.set(static_cast<int64_t>(segmentCount()));
}

const LastRuns& lastRunsOf(Log& log) { return log.parts().lastRuns; }
void noteRetention(Log& log, Offset end) { log.parts().lastRuns.retentionEnd = end; }
void noteDeletion(Log& log, const std::optional<DeletionRun>& run) { log.parts().lastRuns.deletion = run; }

}  // namespace mq::storage
