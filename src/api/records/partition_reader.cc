#include "api/records/partition_reader.h"

#include <algorithm>
#include <atomic>

#include "admin/fetch_slice.h"
#include "api/quota_charge.h"
#include "api/records/plugin_decoding.h"
#include "api/service.h"
#include "record/aborted_filter.h"
#include "security/usage.h"

namespace mq::api {

struct FetchedSlice {
  PartitionRead read;  // a copy, because a job may outlive its call
  replica::Fetched slice;
};

// Turns fetched slices into records. Only `isInterrupted` is shared between the loop and a running job.
struct SliceDecoder {
  std::vector<ReadProgress> decodeInOrder(std::vector<FetchedSlice> slices, uint64_t bytesMax);
  ReadProgress decode(replica::Fetched slice, OffsetRange range, RecordVisitor& visitor);
  Result<bool> visitBatch(record::BatchView batch, OffsetRange range, RecordVisitor& visitor, ReadProgress& progress);
  Result<bool> isHidden(record::BatchView batch, record::AbortedFilter& filter);
  void show(const record::RecordView& stored);

  std::string topic;
  bool withMarkers = false;
  std::atomic<bool> isInterrupted = false;
  std::optional<PluginDecoding> plugins;
  PrintedRecord shown;
  record::Workspace workspace;
};

namespace {

constexpr uint32_t kSliceBytesMax = 1_MiB;
constexpr size_t kSlicesPerJobMax = 64;

Failure unreadableAt(std::string_view topic, int32_t partition, Offset offset, Error error, std::string_view why) {
  return failure(error, "{}:{} cannot be read at offset {}: {}.", topic, partition, offset, why);
}

}  // namespace

Failure notReadyFailure(std::string_view topic, int32_t partition) {
  return failure(Error::requestTimedOut,
                 "The records of {}:{} are still being loaded from disk or tiered storage. Try again.", topic,
                 partition);
}

bool PartitionRead::isDone() const {
  return progress.next >= range.end || progress.failure || progress.isPending || isAtReadableEnd || visitor->isFull();
}

// Returns the progress in the first slices, and at least in one. It stops at a partition that needs another slice.
std::vector<ReadProgress> SliceDecoder::decodeInOrder(std::vector<FetchedSlice> slices, uint64_t bytesMax) {
  std::vector<ReadProgress> steps;
  uint64_t bytes = 0;
  for (auto& [read, slice] : slices) {
    if (read.isDone()) break;
    shown.partition = read.partition;
    try {
      read.progress = decode(std::move(slice), {read.progress.next, read.range.end}, *read.visitor);
    } catch (const kj::Exception& reason) {
      read.progress = {.next = read.progress.next, .failure = Failure(Error::kafkaStorageError, describe(reason))};
    }
    bytes += steps.emplace_back(read.progress).bytes;
    if (!read.isDone() || bytes >= bytesMax || isInterrupted) break;
  }
  return steps;
}

ReadProgress SliceDecoder::decode(replica::Fetched slice, OffsetRange range, RecordVisitor& visitor) {
  ReadProgress progress{.next = range.first};
  Buffer bytes(slice.length);
  bytes.resize(slice.file->read(slice.position, bytes));
  record::AbortedFilter filter;
  for (const auto& aborted : slice.aborted) filter.add(aborted.producer, aborted.first);
  Bytes rest = bytes;
  do {
    const record::NextBatch next = record::nextBatch(rest);
    if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk()) {
      progress.failure =
          unreadableAt(topic, shown.partition, progress.next, Error::corruptMessage, "the batch is damaged");
      break;
    }
    rest = rest.subspan(next.sizeBytes);
    progress.bytes += next.sizeBytes;
    const record::BatchView batch(next.batch);
    Result<bool> isDone = isHidden(batch, filter);
    if (isDone && !*isDone) isDone = visitBatch(batch, range, visitor, progress);
    if (!isDone) {
      const Failure& why = isDone.failure();
      progress.failure = unreadableAt(topic, shown.partition, progress.next, why.error, why.message);
    }
    if (!isDone.value_or(false)) break;
    progress.next = std::clamp(batch.nextOffset(), progress.next, range.end);
  } while (!rest.empty() && progress.next < range.end && !visitor.isFull() && !isInterrupted);
  return progress;
}

Result<bool> SliceDecoder::isHidden(record::BatchView batch, record::AbortedFilter& filter) {
  if (const Result<bool> isAborted = filter.isAborted(batch); !isAborted || *isAborted) return isAborted;
  shown.control = {};
  if (batch.recordCount() == 0) return true;  // compaction leaves such batches
  if (!batch.isControl()) return false;
  const Result<record::ControlRecord> marker = record::readControlRecord(batch, workspace);
  if (!marker) return marker.failure();
  shown.control = marker->type == record::ControlType::abort ? "abort" : "commit";
  return !withMarkers;
}

// Returns whether it has visited the whole batch. It visits at least one record, so that every job makes progress.
Result<bool> SliceDecoder::visitBatch(record::BatchView batch, OffsetRange range, RecordVisitor& visitor,
                                      ReadProgress& progress) {
  Result<record::RecordReader> records = record::openRecords(batch, workspace);
  if (!records) return records.failure();
  shown.logAppendTime = batch.isLogAppendTime();
  shown.leaderEpoch = batch.leaderEpoch().value() < 0 ? std::nullopt : std::optional(batch.leaderEpoch().value());
  for (record::RecordView stored; records->next(stored);) {
    if (stored.offset < range.first) continue;
    if (stored.offset >= range.end) return true;
    if (visitor.isFull() || (isInterrupted && progress.records > 0)) return false;
    show(stored);
    const auto decoded = plugins ? plugins->apply(shown, *records, range.end) : PluginDecoding::State::done;
    if (decoded == PluginDecoding::State::needsWait) return false;
    if (Result<void> visited = visitor.visit(shown, stored); !visited) return visited.failure();
    progress.next = stored.offset + 1;
    ++progress.records;
    if (decoded == PluginDecoding::State::failed) ++progress.undecoded;
  }
  if (!records->ok()) return Failure(Error::corruptMessage, std::string(records->problem()));
  return true;
}

void SliceDecoder::show(const record::RecordView& stored) {
  shown.offset = stored.offset.value();
  shown.timestamp = stored.timestamp.value();
  shown.key = stored.key;
  shown.value = stored.value;
  shown.headers.clear();
  for (const record::HeaderView header : stored.headers) {
    if (shown.headers.size() == kHeadersMax) break;
    shown.headers.emplace_back(asBytes(header.key), header.value);
  }
}

PartitionReader::PartitionReader(Call& call, metadata::TopicRef topic, ReadOptions options)
    : call_(call),
      topic_(std::move(topic)),
      options_(options),
      waitsUntil_(call.context.shard().now() + options.timeMax / 2),
      decoder_(std::make_shared<SliceDecoder>()),
      throttle_(chargeQuota(call, security::QuotaKind::fetch, 0, topic_->name)),
      timer_(call.context.shard()
                 .after(options.timeMax)
                 .then([this] { decoder_->isInterrupted = true; })
                 .eagerlyEvaluate(nullptr)) {
  decoder_->topic = topic_->name;
  decoder_->shown.topic = decoder_->topic;
  decoder_->withMarkers = options.withMarkers;
  if (options.decodes) decoder_->plugins.emplace(call.context.plugins().recordDecoders(), topic_->name);
}

PartitionReader::~PartitionReader() noexcept(false) { decoder_->isInterrupted = true; }

bool PartitionReader::isSpent() const {
  return throttle_ > 0s || bytesRead_ >= options_.bytesMax || decoder_->isInterrupted;
}

// While one slice is enough for each partition, more and more partitions share a job.
Co<void> PartitionReader::read(std::span<PartitionRead> reads) {
  bool hasWaited = false;  // the record that was waited for is visited even if the budget is spent
  for (size_t width = 1; hasWaited || !isSpent();) {
    while (!reads.empty() && reads.front().isDone()) reads = reads.subspan(1);
    if (reads.empty()) break;
    std::vector<PartitionRead*> group;
    for (size_t i = 0; i < reads.size() && group.size() < width; ++i)
      if (!reads[i].isDone()) group.push_back(&reads[i]);
    co_await readSlices(group);
    width = std::clamp<size_t>(4 * std::ranges::count_if(group, &PartitionRead::isDone), 1, kSlicesPerJobMax);
    hasWaited = decoder_->plugins && decoder_->plugins->needsWait() && !(hasWaited && isSpent());
    if (hasWaited) co_await call_.context.shard().run(Pool::plugin, [decoder = decoder_] { decoder->plugins->wait(); });
  }
}

// Fetches a slice of each partition, and decodes them in one job.
Co<void> PartitionReader::readSlices(std::vector<PartitionRead*> reads) {
  const uint64_t room = isSpent() ? 0 : std::min<uint64_t>(options_.bytesMax - bytesRead_, kSliceBytesMax);
  std::vector<kj::Promise<replica::Fetched>> fetches;
  fetches.reserve(reads.size());
  for (const PartitionRead* read : reads) fetches.push_back(fetch(*read));
  std::vector<FetchedSlice> slices;
  for (size_t i = 0; i < reads.size(); ++i) {
    replica::Fetched slice = co_await fetches[i];
    if (slice.length == 0)
      skipEmptySlice(*std::exchange(reads[i], nullptr), slice);
    else
      slices.push_back({*reads[i], std::move(slice)});
  }
  std::erase(reads, nullptr);
  if (reads.empty()) co_return;

  auto job = [decoder = decoder_, slices = std::move(slices), room]() mutable {
    return decoder->decodeInOrder(std::move(slices), room);
  };
  const RequestTime account(call_.context, call_.principal);
  std::vector<ReadProgress> steps = co_await account.run(options_.pool, std::move(job));
  for (size_t i = 0; i < steps.size(); ++i) {
    PartitionRead& read = *reads[i];
    ReadProgress& step = steps[i];
    charge(read.partition, step.bytes);
    if (step.failure) admin::reportDamage(call_.context, {topic_->id, read.partition}, step.next);
    read.progress = {step.next,
                     read.progress.bytes + step.bytes,
                     read.progress.records + step.records,
                     std::move(step.failure),
                     read.progress.undecoded + step.undecoded,
                     read.progress.deleted};
    read.sliceBytes = std::min(4 * read.sliceBytes, kSliceBytesMax);
  }
}

void PartitionReader::skipEmptySlice(PartitionRead& read, const replica::Fetched& slice) const {
  ReadProgress& progress = read.progress;
  if (slice.error == Error::offsetOutOfRange && slice.logStart > progress.next) {
    const Offset next = std::min(slice.logStart, read.range.end);
    progress.deleted += next.value() - progress.next.value();
    progress.next = next;
  } else if (slice.error != Error::none) {
    progress.failure = unreadableAt(topic_->name, read.partition, progress.next, slice.error, meaningOf(slice.error));
  } else if (slice.isPending()) {
    progress.isPending = true;
  } else {  // a gap, up to the readable end
    const Offset end = options_.isCommittedOnly ? slice.lastStableOffset : slice.highWatermark;
    progress.next = std::clamp(end, progress.next, read.range.end);
    read.isAtReadableEnd = true;
  }
}

kj::Promise<replica::Fetched> PartitionReader::fetch(const PartitionRead& read) {
  const replica::Fetch request{
      .from = read.progress.next,
      .bytesMax = read.sliceBytes,
      .firstBatchWhole = true,
      .isolation = options_.isCommittedOnly ? replica::Isolation::readCommitted : replica::Isolation::readUncommitted};
  return admin::fetchSlice(call_.context, {topic_->id, read.partition}, request, waitsUntil_);
}

void PartitionReader::charge(int32_t partition, uint64_t bytes) {
  bytesRead_ += bytes;
  throttle_ = chargeQuota(call_, security::QuotaKind::fetch, bytes, topic_->name);
  // A broker's own calls have no client host.
  if (!call_.principal.host.empty()) call_.context.usage().countOut(call_.principal, topic_->id, bytes);
  metrics::Registry& registry = *call_.service.options().registries.at(0);
  if (options_.pool == Pool::search) {
    registry.shard.searchScannedBytes.add(bytes);
  } else if (call_.context.image().topic(topic_->id) != nullptr) {
    // The registry keeps the counters of a partition when their registration ends.
    metrics::PartitionMetrics counters;
    const metrics::Registration shown = registry.add(counters, {.value = topic_->name, .partition = partition});
    counters.fetchedBytes.add(bytes);
  }
}

}  // namespace mq::api
