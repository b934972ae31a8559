#include "storage/journal/shard_journal.h"

#include <algorithm>

#include "runtime/synced_writer.h"
#include "storage/journal/log_journal.h"
#include "storage/shard_logs.h"

namespace mq::storage {

ShardJournal::ShardJournal(ShardLogs& logs, std::shared_ptr<Journal> journal, std::function<void()> alarm)
    : logs_(logs),
      journal_(std::move(journal)),
      alarm_(std::move(alarm)),
      self_(std::make_shared<ShardJournal*>(this)),
      resumeLater_([home = logs.shard.index(), self = std::weak_ptr(self_)](Shard& here) {
        here.post(home, [self] {
          if (const auto alive = self.lock()) (*alive)->resume();
        });
      }),
      turnEnd_(logs.shard, [this] { endTurn(); }),
      tasks_(logs.shard.log(), "journal-failed") {}

std::optional<uint64_t> ShardJournal::add(LogJournal& log, const JournalEntry& entry) {
  const bool isAppend = entry.kind == JournalEntry::Kind::append;
  if (isAppend && unsynced_.size() >= logs_.options.journaledLogsMax && !unsynced_.contains(log.key()))
    return std::nullopt;
  const std::optional<uint64_t> frame = journal_->add(entry);
  added_ = frame.value_or(added_);
  if (frame && isAppend) unsynced_.try_emplace(log.key(), &log);
  if (frame || !isAppend) waiting_.try_emplace(log.key(), &log);
  turnEnd_.request();
  return frame;
}

// At the end of the turn, so that its appends share a frame. The job is queued even while another frame is in flight:
// the journal's thread then goes on without waiting for this shard.
void ShardJournal::endTurn() {
  if (requested_ != added_ && !isHeldBack_) return write();
  if (journal_->takeAlarm()) alarm_();
}

void ShardJournal::write() {
  requested_ = added_;
  Shard& shard = logs_.shard;
  SyncedWriter* writer = shard.syncedWriter();
  auto claim = journal_->claim(added_, writer != nullptr, resumeLater_);
  if (std::holds_alternative<Journal::Written>(claim)) return advance();
  if (auto* forThread = std::get_if<Journal::ThreadClaim>(&claim)) {
    auto job = [journal = journal_, frame = added_, held = std::move(*forThread)] { journal->writeThrough(frame); };
    return tasks_.add(
        shard.run(Pool::journal, std::move(job))
            .then([this] { advance(); },
                  [this](const kj::Exception& reason) { logs_.diskFailed("writing the journal", reason); }));
  }
  isHeldBack_ = true;
  if (auto* frame = std::get_if<Journal::ShardWrite>(&claim)) {
    auto timer = std::make_unique<DiskTimer>(logs_.scheduler, DiskWork::journal,
                                             DiskCost{.bytes = frame->bytes.size(), .syncs = true});
    // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): only a shard with a writer gets a ShardWrite
    writer->write(std::move(frame->file), frame->position, frame->bytes,
                  [journal = journal_, &shard, resumeLater = resumeLater_,
                   timer = std::move(timer)](std::optional<kj::Exception> failure) mutable {
                    timer = nullptr;
                    journal->finishShardWrite(shard, std::move(failure));
                    resumeLater(shard);
                  });
  }
}

void ShardJournal::resume() {
  isHeldBack_ = false;
  advance();
  requested_ = std::min(added_, progress_.written);
  if (requested_ != added_ && !logs_.offline) turnEnd_.request();
}

void ShardJournal::advance() {
  if (logs_.offline) return;
  progress_ = journal_->status().progress;
  if (journal_->takeAlarm()) alarm_();
  // Observers of a log may add entries of any log. That leaves the iterator valid.
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    at->second->advance();
    at = at->second->isWaiting() ? std::next(at) : waiting_.erase(at);
  }
}

Co<bool> ShardJournal::syncLogs(bool isUrgent) {
  std::vector<std::pair<uint64_t, uint64_t>> owed;  // each log's key and its number of entries
  owed.reserve(unsynced_.size());
  for (const auto& [key, log] : unsynced_) owed.emplace_back(key, log->entries());
  auto owing = [this](const std::pair<uint64_t, uint64_t>& debt) {
    const auto at = unsynced_.find(debt.first);
    return at != unsynced_.end() && at->second->syncedEntries() < debt.second ? at->second : nullptr;
  };
  for (const auto& [key, log] : unsynced_) log->requestSync(isUrgent);
  for (const auto& debt : owed) {
    while (const LogJournal* log = owing(debt)) {
      if (log->hasFailed()) co_return false;
      co_await logChanges_.wait();
    }
  }
  co_return !hasLostLog_ && !logs_.offline;
}

void ShardJournal::noteSynced(const LogJournal& log) { unsynced_.erase(log.key()); }

void ShardJournal::forget(const LogJournal& log) {
  waiting_.erase(log.key());
  hasLostLog_ |= unsynced_.erase(log.key()) > 0;
  noteLogChanged();
}

}  // namespace mq::storage
