#include "storage/journal/log_journal.h"

#include <algorithm>
#include <cmath>

#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr uint64_t kCommitsAveraged = 8;
constexpr double kRoundSeconds = 0.02;

}  // namespace

LogJournal::LogJournal(LogParts& log, const RecoveredLog& recovered)
    : log_(log), key_(log.home->journal.newKey()), isNew_(recovered.isNew), coversCreation_(recovered.isAdopted) {}

LogJournal::~LogJournal() { log_.home->journal.forget(*this); }

void LogJournal::changeJournal() {
  key_ = log_.home->journal.newKey();
  last_ = {};
}

// A log's real commits grow as soon as it has left the journal, which would make every choice confirm itself. So on a
// scarce disk it is judged by what it appends in the time of a usual round. Equal logs would all leave at once, and all
// return, so each one counts that up to twice.
uint64_t LogJournal::roundBytesOf(const SegmentWrite& write) {
  DiskScheduler& scheduler = log_.home->scheduler;
  if (!scheduler.isScarce() || log_.durability.isInternal()) return 0;
  const Instant now = log_.home->shard.now();
  const std::chrono::duration<double> elapsed = now - std::exchange(lastWrite_, now);
  recentBytes_ = recentBytes_ * std::exp(-elapsed.count()) + static_cast<double>(write.bytes);
  const uint64_t bytes = std::max(write.bytes, static_cast<uint64_t>(recentBytes_ * kRoundSeconds));
  if (bytes < scheduler.seekBytes()) return 0;
  if (bytes < scheduler.sizes().ownSyncBytesMin) return bytes;
  const uint64_t spread = bytes + bytes * (key_ * 157 % 256) / 256;
  scheduler.noteCommit(spread);
  return spread;
}

DurableBy LogJournal::take(const SegmentWrite& write) {
  const bool isOn = log_.home->journal.isOn(),
             isFirst = std::exchange(isNew_, false) && write.offsets.first == Offset(0);
  commitBytes_ += write.bytes;
  WriteFacts facts{.mustSync = log_.settings().durability == config::Durability::fsync,
                   .isCatchUp = log_.appender.isCold(),
                   .isReplayable = isOn && !isStopped_ && !needsSync_ && !awaitsSync_ &&
                                   (log_.durability.isListed() || coversCreation_ || isFirst),
                   .hasLargeCommits = hasLargeCommits_ && averageCommitBytes_ >= log_.home->scheduler.seekBytes(),
                   .bypassFrom = log_.home->scheduler.bypassFrom()};
  if (durableBy(facts) == DurableBy::journal) facts.roundBytes = roundBytesOf(write);  // only these move the threshold
  DurableBy way = durableBy(facts);
  if (way == DurableBy::journal && !add(write)) way = DurableBy::sync;
  if (isOn && facts.mustSync && way != DurableBy::journal) log_.home->figures.bypassedBytes += write.bytes;
  return way;
}

bool LogJournal::add(const SegmentWrite& write) {
  const bool isListed = log_.durability.isListed();
  const JournalEntry entry{.log = {log_.topic, log_.name.partition},
                           .topic = isListed ? std::string_view() : log_.name.topic,
                           .end = write.offsets.end,
                           .segment = write.segment,
                           .position = static_cast<uint32_t>(write.position),
                           .data = write.pieces};
  const std::optional<uint64_t> frame = log_.home->journal.add(*this, entry);
  if (!frame) return false;
  coversCreation_ |= !isListed;
  if (!liveFrom_) liveFrom_ = write.offsets.first;
  last_ = {write.offsets, *frame};
  pending_.push_back(last_);
  ++entries_;
  return true;
}

Offset LogJournal::extend(Offset syncedEnd) {
  const uint64_t written = log_.home->journal.progress().written;
  Offset end = std::max(journaledEnd_, syncedEnd);
  auto entry = pending_.begin();
  for (; entry != pending_.end(); ++entry) {
    if (entry->offsets.end <= end) continue;
    if (entry->frame > written || entry->offsets.first > end) break;
    end = journaledEnd_ = entry->offsets.end;
  }
  pending_.erase(pending_.begin(), entry);
  return end;
}

void LogJournal::noteCommit() {
  if (commitBytes_ == 0) return;
  const uint64_t bytes = std::exchange(commitBytes_, 0);
  averageCommitBytes_ = (averageCommitBytes_ * (kCommitsAveraged - 1) + bytes) / kCommitsAveraged;
  hasLargeCommits_ = areCommitsLarge(averageCommitBytes_, hasLargeCommits_);
}

void LogJournal::beginSync() {
  awaitsSync_ |= std::exchange(needsSync_, false);
  syncingEntries_ = entries_;
}

void LogJournal::endSync(Offset syncedEnd) {
  // A sync that follows a failed one proves nothing, so the entries stay for the next start.
  if (hasFailed()) return;
  awaitsSync_ = false;
  if (std::exchange(syncedEntries_, syncingEntries_) == syncingEntries_) return;
  ShardJournal& journal = log_.home->journal;
  journal.noteLogChanged();
  if (!hasUnsynced()) {
    journal.noteSynced(*this);
    journaledEnd_ = Offset(0);  // the synced end has caught up, and a truncation may lower it
    pending_.clear();
  }
  const JournalEntry release{
      .kind = JournalEntry::Kind::release, .log = {log_.topic, log_.name.partition}, .end = syncedEnd};
  releases_.push_back({.end = syncedEnd, .frame = journal.add(*this, release), .entriesFrame = last_.frame});
}

void LogJournal::advance() {
  log_.durability.advanceDurable();
  const Journal::Progress progress = log_.home->journal.progress();
  const std::optional<Offset> before = liveFrom_;
  auto release = releases_.begin();
  for (; release != releases_.end(); ++release) {
    if (release->frame ? *release->frame > progress.written : release->entriesFrame >= progress.first) break;
    liveFrom_ = release->end;
  }
  releases_.erase(releases_.begin(), release);
  if (releases_.empty() && !hasUnsynced()) liveFrom_.reset();
  if (liveFrom_ != before) log_.start.dropSegmentsBelowStart();
  log_.locks.notify();
}

bool LogJournal::isWaiting() const { return !releases_.empty() || last_.frame > log_.home->journal.progress().written; }

// A log that is being removed is not told when its directory goes offline.
bool LogJournal::hasFailed() const { return log_.offline() || log_.home->offline; }

void LogJournal::requestSync(bool isUrgent) {
  isUrgent ? log_.durability.requestSync() : log_.durability.requestSyncLater();
}

Co<void> LogJournal::releaseAll() {
  if (hasUnsynced()) log_.durability.requestSync();
  while (liveFrom_ && !hasFailed() && !log_.isClosing())
    co_await log_.home->failureSignal.unlessRaised(log_.locks.changed()).catch_([](kj::Exception&&) {});
}

}  // namespace mq::storage
