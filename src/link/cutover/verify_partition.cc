// Compares a partition with its source, over the offsets that both still have.
#include <algorithm>

#include "link/cutover/last_values.h"
#include "link/cutover/log_reader.h"
#include "link/cutover/pending.h"
#include "storage/disks.h"

namespace mq::link {
namespace {

constexpr Duration kKeyWorkWithin = 60s;  // the jobs of a hung disk never end

// Twice the minimum, so that the file of keys stops no producer.
uint64_t freeBytesToLeave(admin::Context& context) {
  for (const storage::DiskStatus& disk : context.disks().status())
    if (disk.isHome) return 2 * disk.floorBytes;
  return static_cast<uint64_t>(context.settings().diskFloorBytes);  // the data directory has only the metadata
}

// One pass over both logs. Without `keys` it compares batches, and each must be on both sides.
class LogComparison {
 public:
  LogComparison(CutoverJob& job, std::shared_ptr<LastValues> keys)
      : job_(job),
        keys_(std::move(keys)),
        local_(job, LogReader::Side::local, unit(), job.request.from),
        source_(job, LogReader::Side::source, unit(), job.request.from) {}

  Co<Result<void>> run() {
    Result<void> equal = co_await compareLogs();
    if (keys_ != nullptr) {
      if (equal) equal = co_await compareLastValues();
      co_await onPool([](LastValues& keys) { keys.clear(); });
    }
    if (equal) job_.progress.reached = position();
    co_return equal;
  }

 private:
  Offset start() const { return std::max(local_.start(), source_.start()); }
  Offset position() const { return std::min(local_.next(), source_.next()); }

  template <class Work>
  kj::Promise<std::invoke_result_t<Work, LastValues&>> onPool(Work work) {
    Shard& shard = job_.context.shard();
    return shard.within(kKeyWorkWithin, shard.run(Pool::read, [keys = keys_, work] { return work(*keys); }));
  }

  Co<Result<void>> compareLogs() {
    if (auto read = co_await local_.fill(); !read) co_return read;
    target_ = local_.end();
    while (position() < target_) {
      LogReader& behind = source_.next() <= local_.next() ? source_ : local_;
      if (auto read = co_await behind.fill(); !read) co_return read;
      if (auto equal = compareFetched(); !equal) co_return equal;
      job_.progress.offsetsLeft = std::max<int64_t>(0, target_ - position());
      if (keys_ == nullptr)
        job_.progress.reached = position();
      else if (keys_->isFull())
        co_await onPool([](LastValues& keys) { keys.makeRoom(); });
    }
    co_return Result<void>();
  }

  Co<Result<void>> compareLastValues() {
    if (local_.start() < source_.start() && job_.context.settings().cleanupPaused)
      co_return failure(kDifferent,
                        "{} keeps keys below offset {} that the source has deleted. End log.cleanup.paused first.",
                        job_.name(), start());
    if (wasIdentical_) co_return Result<void>();
    while (!keys_->hasLostKeys()) {
      if (keys_->isEmpty()) co_return Result<void>();
      if (job_.context.shard().now() >= job_.expiresAt) co_return Failure(kPending, "The job has expired.");
      const auto compared = co_await onPool([from = start()](LastValues& keys) { return keys.compareNext(from); });
      if (compared.difference)
        co_return failure(kDifferent, "{} differs from the source in the last value of the key at offset {}.",
                          job_.name(), *compared.difference);
      job_.progress.offsetsRead += static_cast<int64_t>(compared.keys);
    }
    co_return failure(kRefused,
                      "Broker {} has no room in {} to compare the keys of {}. It needs 24 bytes for each record, "
                      "beyond twice its minimum of free space.",
                      job_.context.node(), job_.context.logDirectory(), job_.name());
  }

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
    if (keys_ != nullptr && entry.key)  // compaction drops records without a key
      keys_->add(side == LogReader::Side::local, *entry.key, entry.value ? entry.offset : LastValues::kNoValue);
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
  const std::shared_ptr<LastValues> keys_;
  LogReader local_, source_;
  Offset target_{0};
  bool wasIdentical_ = true;
};

}  // namespace

Co<Result<void>> verifyPartition(CutoverJob& job) {
  admin::Context& context = job.context;
  std::shared_ptr<LastValues> keys;
  if (effectiveSettings(context, job.request.topic).cleanup.compacts) {
    const LastValues::Options options{.directory = context.logDirectory(),
                                      .fileName = fmt::format("link-verify-{}.tmp", context.nextUniqueId()),
                                      .freeBytesMin = freeBytesToLeave(context)};
    keys = std::make_shared<LastValues>(context.shard().files(), options);
  }
  LogComparison comparison(job, std::move(keys));
  co_return co_await comparison.run();
}

}  // namespace mq::link
