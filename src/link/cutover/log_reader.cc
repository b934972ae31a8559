#include "link/cutover/log_reader.h"

#include <algorithm>

#include "admin/fetch_slice.h"
#include "link/cutover/pending.h"
#include "link/cutover/source_requests.h"
#include "record/aborted_filter.h"
#include "record/records.h"
#include "security/crypto.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"

namespace mq::link {

struct LogSlice {
  replica::Fetched fetched;  // from the source: only the offsets and the aborted transactions
  wire::Blob bytes = {};     // from the source
};

namespace {

constexpr size_t kDecodedBytesMax = 8_MiB;  // the last batch may exceed it
constexpr int kEmptyFetchesMax = 30;
constexpr Duration kDecodeWithin = 60s;  // the jobs of a hung disk never end
constexpr CallOptions kFetchByName{.versionMax = 12};

struct DecodedSlice {
  Offset next;
  std::deque<LogEntry> entries = {};
  size_t bytes = 0, storedBytes = 0;
};

std::optional<std::string> ownedText(const std::optional<Bytes>& bytes) {
  return bytes ? std::optional(std::string(asText(*bytes))) : std::nullopt;
}

Result<void> decodeRecords(record::BatchView batch, record::Workspace& workspace, DecodedSlice& into) {
  if (batch.recordCount() == 0) return {};
  Result<record::RecordReader> records = record::openRecords(batch, workspace);
  if (!records) return records.failure();
  for (record::RecordView stored; records->next(stored);) {
    if (stored.offset < into.next) continue;
    into.entries.push_back({stored.offset, stored.timestamp, ownedText(stored.key), ownedText(stored.value),
                            std::string(asText(stored.headers.encoded())), stored.headers.size(), batch.codec(),
                            batch.isControl(), batch.producerId()});
    if (batch.baseSequence() >= 0 && stored.offsetDelta >= 0)
      into.entries.back().sequence = record::sequenceAfter(batch.baseSequence(), stored.offsetDelta);
    into.bytes += into.entries.back().sizeBytes();
  }
  return records->ok() ? Result<void>() : Result<void>(Failure(kDifferent, std::string(records->problem())));
}

Result<DecodedSlice> decodeSlice(LogSlice slice, LogReader::Unit unit, Offset from) {
  replica::Fetched& fetched = slice.fetched;
  Buffer stored(fetched.length);
  if (fetched.file) stored.resize(fetched.file->read(fetched.position, stored));
  record::AbortedFilter filter;
  for (const auto& aborted : fetched.aborted) filter.add(aborted.producer, aborted.first);
  record::Workspace workspace;
  DecodedSlice decoded{from};
  for (Bytes rest = fetched.file ? Bytes(stored) : slice.bytes.view(); decoded.bytes < kDecodedBytesMax;) {
    using Kind = record::NextBatch::Kind;
    const record::NextBatch next = record::nextBatch(rest);
    if (next.kind == Kind::end || next.kind == Kind::torn) break;
    if (next.kind == Kind::bad || !record::BatchView(next.batch).crcOk())
      return failure(kDifferent, "the batch at offset {} is damaged", decoded.next);
    rest = rest.subspan(next.sizeBytes);
    decoded.storedBytes += next.sizeBytes;
    const record::BatchView batch(next.batch);
    const Result<bool> isAborted = filter.isAborted(batch);
    if (!isAborted) return isAborted.failure();
    if (unit == LogReader::Unit::batches) {
      decoded.entries.push_back(
          {.offset = batch.lastOffset(), .value = security::hash(security::Digest::sha256, asText(next.batch))});
    } else if (unit == LogReader::Unit::allRecords || !(*isAborted || batch.isControl())) {
      if (const auto read = decodeRecords(batch, workspace, decoded); !read)
        return failure(kDifferent, "the batch at offset {} is invalid: {}", decoded.next, read.failure().message);
    }
    decoded.next = std::max(decoded.next, batch.nextOffset());
  }
  return decoded;
}

}  // namespace

Co<Result<void>> LogReader::fill() {
  Shard& shard = job_.context.shard();
  if (shard.now() >= job_.expiresAt) co_return Failure(kPending, "The job has expired.");
  if (!entries_.empty()) co_return Result<void>();
  if (emptyFetches_ >= kEmptyFetchesMax)
    co_return failure(kPending, "{} cannot be read beyond offset {} {}.", job_.name(), next_, where());
  if (emptyFetches_ > 0) co_await shard.after(100ms);
  Result<LogSlice> slice;
  do {
    next_ = std::max(next_, start_);
    Co<Result<LogSlice>> fetching = side_ == Side::local ? fetchLocal() : fetchSource();
    slice = co_await fetching;
    if (!slice) co_return slice.failure();
    start_ = std::max(start_, slice->fetched.logStart);
  } while (next_ < start_);
  end_ = unit_ == Unit::committedRecords ? slice->fetched.lastStableOffset : slice->fetched.highWatermark;

  const DiskIndex disk = slice->fetched.file ? slice->fetched.file->disk() : kHomeDisk;
  auto decode = [read = std::move(*slice), unit = unit_, from = next_]() mutable {
    return decodeSlice(std::move(read), unit, from);
  };
  auto decoding = shard.within(kDecodeWithin, shard.run(Pool::read, std::move(decode), disk));
  Result<DecodedSlice> decoded = co_await decoding;
  if (!decoded && side_ == Side::local)
    admin::reportDamage(job_.context, {job_.topicId, job_.request.partition}, next_);
  if (!decoded)
    co_return failure(kDifferent, "{} cannot be read {}: {}.", job_.name(), where(), decoded.failure().message);
  emptyFetches_ = decoded->next == next_ ? emptyFetches_ + 1 : 0;
  job_.progress.offsetsRead += decoded->next - next_;
  // Batches beyond kDecodedBytesMax would be fetched again, so the next fetch stays a little below that.
  if (decoded->bytes > 0) {
    const size_t fitting = decoded->storedBytes * (kDecodedBytesMax / 4 * 3) / decoded->bytes;
    fetchBytes_ = static_cast<int32_t>(std::clamp<size_t>(fitting, kFetchBytesMin, kFetchBytesMax));
  }
  next_ = decoded->next;
  entries_ = std::move(decoded->entries);
  co_return Result<void>();
}

Co<Result<LogSlice>> LogReader::fetchLocal() {
  const replica::Fetch request{.from = next_,
                               .bytesMax = static_cast<uint32_t>(fetchBytes_),
                               .firstBatchWhole = true,
                               .isolation = unit_ == Unit::committedRecords ? replica::Isolation::readCommitted
                                                                            : replica::Isolation::readUncommitted,
                               .currentLeaderEpoch = job_.request.leaderEpoch};
  const TopicIdPartition id{job_.topicId, job_.request.partition};
  const Instant deadline = job_.context.shard().now() + 10s;  // for a download
  replica::Fetched fetched = co_await admin::fetchSlice(job_.context, id, request, deadline);
  if (fetched.error == Error::none || (fetched.error == Error::offsetOutOfRange && fetched.logStart > next_))
    co_return LogSlice{std::move(fetched)};
  co_return failure(fetched.error, "{} cannot be read at offset {} {}: {}.", job_.name(), next_, where(),
                    meaningOf(fetched.error));
}

Co<Result<LogSlice>> LogReader::fetchSource() {
  wire::FetchRequest request;
  request.maxWaitMs = 5000;
  request.minBytes = next_ < end_ ? 1 : 0;
  request.isolationLevel = unit_ == Unit::committedRecords ? 1 : 0;
  request.topics.emplace_back().topic = job_.request.topic;
  request.topics.back().partitions.push_back(
      {.partition = job_.request.partition, .fetchOffset = next_.value(), .partitionMaxBytes = fetchBytes_});
  const auto response = co_await job_.source->call(std::move(request), job_.request.sourceLeader, kFetchByName);
  if (!response) co_return response.failure();
  if (response->throttleTimeMs > 0)
    co_await job_.context.shard().after(std::min<Duration>(response->throttleTimeMs * 1ms, 30s));
  LogSlice slice;
  if (response->responses.empty() || response->responses.front().partitions.empty())
    co_return std::move(slice);  // throttled
  const auto& partition = response->responses.front().partitions.front();
  if (partition.errorCode == Error::offsetOutOfRange) co_return co_await findSourceStart();
  if (partition.errorCode != Error::none)
    co_return sourceFailure(fmt::format("read {}", job_.name()), partition.errorCode);
  slice.fetched.highWatermark = Offset(partition.highWatermark);
  slice.fetched.lastStableOffset = Offset(partition.lastStableOffset);
  slice.fetched.logStart = Offset(partition.logStartOffset);
  if (partition.abortedTransactions)
    for (const auto& aborted : *partition.abortedTransactions)
      slice.fetched.aborted.push_back({ProducerId(aborted.producerId), Offset(aborted.firstOffset)});
  if (partition.records) slice.bytes = wire::Blob(partition.records->view(), response->frame);
  co_return std::move(slice);
}

Co<Result<LogSlice>> LogReader::findSourceStart() {
  SourceLeaders leader;
  leader[job_.name()].broker = job_.request.sourceLeader;
  const auto starts = co_await listSourceOffsets(*job_.source, std::move(leader), LogEdge::start);
  if (!starts) co_return starts.failure();
  LogSlice slice;
  slice.fetched.logStart = starts->at(job_.name());
  if (slice.fetched.logStart <= next_)
    co_return failure(kDifferent, "{} ends before offset {} at the source.", job_.name(), next_);
  co_return std::move(slice);
}

}  // namespace mq::link
