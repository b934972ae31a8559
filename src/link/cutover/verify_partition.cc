// Compares a partition with its source, over the offsets that both still have.
#include <algorithm>

#include "link/cutover/log_reader.h"
#include "link/cutover/pending.h"

namespace mq::link {
namespace {

// The offset of each key's last value on both sides. It keeps a range of key hashes, which it halves when it is full.
class LastValues {
 public:
  explicit LastValues(uint64_t firstHash) : firstHash_(firstHash) {}
  uint64_t lastHash() const { return lastHash_; }

  void add(LogReader::Side side, const LogEntry& entry) {
    if (!entry.key) return;  // compaction drops such records
    const uint64_t hash = std::hash<std::string>()(*entry.key);
    if (hash < firstHash_ || hash > lastHash_) return;
    Offsets& last = byHash_[hash];
    (side == LogReader::Side::local ? last.local : last.source) = entry.value ? entry.offset : Offset(-1);
    if (byHash_.size() <= kKeysMax) return;
    lastHash_ = firstHash_ + (lastHash_ - firstHash_) / 2;
    byHash_.erase(byHash_.upper_bound(lastHash_), byHash_.end());
  }

  std::optional<Offset> differenceFrom(Offset start) const {
    for (const auto& [hash, last] : byHash_)
      if (const Offset later = std::max(last.local, last.source); last.local != last.source && later >= start)
        return later;
    return std::nullopt;
  }

 private:
  static constexpr size_t kKeysMax = 500'000;  // 32 MB
  struct Offsets {
    Offset local{-1}, source{-1};
  };
  uint64_t firstHash_, lastHash_ = UINT64_MAX;
  std::map<uint64_t, Offsets> byHash_;
};

// One pass over both logs. Without `keys` it compares batches, and each must be on both sides.
class LogComparison {
 public:
  LogComparison(CutoverJob& job, LastValues* keys)
      : job_(job),
        keys_(keys),
        local_(job, LogReader::Side::local, unit(), job.request.from),
        source_(job, LogReader::Side::source, unit(), job.request.from) {}

  Offset start() const { return std::max(local_.start(), source_.start()); }
  Offset position() const { return std::min(local_.next(), source_.next()); }
  bool startsBeforeSource() const { return local_.start() < source_.start(); }
  bool wasIdentical() const { return wasIdentical_; }

  Co<Result<void>> run() {
    if (auto read = co_await local_.fill(); !read) co_return read;
    target_ = local_.end();
    while (position() < target_) {
      LogReader& behind = source_.next() <= local_.next() ? source_ : local_;
      if (auto read = co_await behind.fill(); !read) co_return read;
      if (auto equal = compareFetched(); !equal) co_return equal;
      if (keys_ == nullptr) job_.progress.reached = position();
      job_.progress.offsetsLeft = std::max<int64_t>(0, target_ - position());
    }
    co_return Result<void>();
  }

 private:
  LogReader::Unit unit() const {
    return keys_ != nullptr ? LogReader::Unit::committedRecords : LogReader::Unit::batches;
  }
  Offset firstOffset(LogReader& reader) const {
    return reader.entries().empty() ? position() : reader.entries().front().offset;
  }

  std::optional<LogEntry> take(LogReader::Side side, Offset offset) {
    LogReader& reader = side == LogReader::Side::local ? local_ : source_;
    if (firstOffset(reader) != offset) return std::nullopt;
    LogEntry entry = std::move(reader.entries().front());
    reader.entries().pop_front();
    if (keys_ != nullptr) keys_->add(side, entry);
    return entry;
  }

  Result<void> compareFetched() {
    while (true) {
      const Offset offset = std::min(firstOffset(local_), firstOffset(source_));
      if (offset >= position()) return {};
      const auto here = take(LogReader::Side::local, offset), there = take(LogReader::Side::source, offset);
      if (offset < start() || (here && there && here->hasContentOf(*there) && here->timestamp == there->timestamp))
        continue;
      if (keys_ == nullptr || (here && there))
        return failure(kDifferent, "{} differs from the source in the batch with offset {}.", job_.name(), offset);
      // Compaction has removed the record on one side. The record that replaces it may be anywhere below that end.
      wasIdentical_ = false;
      target_ = std::max(target_, here ? source_.end() : local_.end());
    }
  }

  CutoverJob& job_;
  LastValues* keys_;
  LogReader local_, source_;
  Offset target_{0};
  bool wasIdentical_ = true;
};

}  // namespace

Co<Result<void>> verifyPartition(CutoverJob& job) {
  const bool isCompacted = effectiveSettings(job.context, job.request.topic).cleanup.compacts;
  Offset reached(INT64_MAX);
  for (uint64_t firstHash = 0;;) {
    LastValues keys(firstHash);
    LogComparison pass(job, isCompacted ? &keys : nullptr);
    if (auto equal = co_await pass.run(); !equal) co_return equal;
    if (isCompacted && pass.startsBeforeSource() && job.context.settings().cleanupPaused)
      co_return failure(kDifferent,
                        "{} keeps keys below offset {} that the source has deleted. End log.cleanup.paused first.",
                        job.name(), pass.start());
    if (const std::optional<Offset> offset = keys.differenceFrom(pass.start()))
      co_return failure(kDifferent, "{} differs from the source in the last value of the key at offset {}.", job.name(),
                        *offset);
    reached = std::min(reached, pass.position());
    if (pass.wasIdentical() || keys.lastHash() == UINT64_MAX) break;
    firstHash = keys.lastHash() + 1;
  }
  job.progress.reached = reached;
  co_return Result<void>();
}

}  // namespace mq::link
