// Produces a partition's committed records since the promotion to the source, and translates offsets on the way.
//
// Each attempt first matches what the source has beyond the promoted end against those records, and sends the rest.
// All attempts use the same producer id and sequences, so the source refuses a delayed batch of an earlier one, and
// the records of other producers can be told apart.
#include <algorithm>

#include "link/cutover/log_reader.h"
#include "link/cutover/pending.h"
#include "link/cutover/source_requests.h"
#include "link/returning_producer.h"
#include "record/builder.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::link {
namespace {

constexpr CallOptions kProduceByName{.versionMax = 11, .timeout = 20s};

std::optional<Bytes> viewOfText(const std::optional<std::string>& text) {
  return text ? std::optional(asBytes(*text)) : std::nullopt;
}

class PartitionReturn {
 public:
  explicit PartitionReturn(CutoverJob& job)
      : job_(job),
        local_(job, LogReader::Side::local, LogReader::Unit::committedRecords, job.request.from),
        next_(job.request.from),
        sentEnd_(job.request.from) {}

  Co<Result<void>> run() {
    for (const Offset offset : job_.request.offsets)
      if (offset <= next_) job_.progress.translated.push_back(offset);
    if (auto read = co_await readLocal(); !read) co_return read;
    job_.progress.offsetsDeleted = std::max<int64_t>(0, local_.start() - job_.request.from);
    const size_t untranslated = job_.progress.translated.size();
    if (auto matched = co_await matchSource(); !matched) co_return matched;
    if (!isAligned_) {
      if (!job_.request.mayResend)
        co_return failure(kRefused,
                          "{} was partly returned from a log that was compacted or trimmed differently. Make the "
                          "earlier leader lead again, or send all records again with --force.",
                          job_.name());
      local_.seek(job_.request.from);
      job_.progress.translated.resize(untranslated);
    }
    while (job_.request.kind == JobKind::sendBack) {
      if (auto read = co_await readLocal(); !read) co_return read;
      if (local_.entries().empty()) break;
      if (auto sent = co_await sendBatch(); !sent) co_return sent;
    }
    job_.progress.translated.resize(job_.request.offsets.size(), sentEnd_);
    job_.progress.reached = next_;
    co_return Result<void>();
  }

 private:
  // Leaves no entries only at the end of the log.
  Co<Result<void>> readLocal() {
    while (local_.entries().empty() && (local_.end() < Offset(0) || local_.next() < local_.end()))
      if (auto read = co_await local_.fill(); !read) co_return read;
    job_.progress.offsetsLeft = local_.end() - local_.next() + std::ssize(local_.entries());
    co_return Result<void>();
  }

  // The source has the first local record, or had it. A group that would read it next continues after the one before.
  void advance() {
    const std::vector<Offset>& asked = job_.request.offsets;
    std::vector<Offset>& translated = job_.progress.translated;
    while (translated.size() < asked.size() && asked[translated.size()] <= local_.entries().front().offset)
      translated.push_back(sentEnd_);
    local_.entries().pop_front();
    sequence_ = record::sequenceAfter(sequence_, 1);
  }

  void stepOverForeign(Offset end) {
    job_.progress.offsetsForeign = job_.progress.offsetsForeign.value_or(0) + (end - next_);
    next_ = end;
  }

  Co<Result<void>> matchSource() {
    SourceLeaders leader;
    leader[job_.name()].broker = job_.request.sourceLeader;
    const auto ends = co_await listSourceOffsets(*job_.source, std::move(leader), LogEdge::end);
    if (!ends) co_return ends.failure();
    const Offset end = ends->at(job_.name());
    if (end < next_)
      co_return failure(kRefused, "{} was promoted at offset {}, but the source now ends at {}.", job_.name(), next_,
                        end);
    LogReader source(job_, LogReader::Side::source, LogReader::Unit::allRecords, next_);
    while (next_ < end) {
      while (source.entries().empty() && source.next() < end)
        if (auto read = co_await source.fill(); !read) co_return read;
      if (local_.entries().empty())
        if (auto read = co_await readLocal(); !read) co_return read;
      const Offset first = next_;
      matchNext(source.entries(), end);
      // Once the return has lifted the fence, nothing keeps other producers out.
      if (job_.progress.offsetsForeign && job_.request.kind == JobKind::checkReturn && !job_.request.mayResend)
        co_return failure(kRefused,
                          "{} has records at the source that this cluster did not send, between the offsets {} and {}. "
                          "Stop their producer, and return with --force.",
                          job_.name(), first, end - 1);
    }
    if (hasUnknownGap_ && !job_.request.mayResend)
      co_return failure(kRefused,
                        "The source has deleted records of {} that this cluster may have sent. --force goes on.",
                        job_.name());
    co_return Result<void>();
  }

  // The sequence of a returned record tells how many came before it, also if the source has removed those. A marker
  // is the end of a transaction whose first write met the fence.
  void matchNext(std::deque<LogEntry>& source, Offset end) {
    if (source.empty()) {
      hasUnknownGap_ = true;
      next_ = end;
      return;
    }
    const LogEntry& there = source.front();
    if (there.isMarker || there.producer != returningProducer(job_.topicId)) {
      hasUnknownGap_ = hasUnknownGap_ || there.offset > next_;
      next_ = there.offset;
      if (there.isMarker)
        ++next_;
      else
        stepOverForeign(next_ + 1);
      return source.pop_front();
    }
    hasUnknownGap_ = false;
    isAligned_ = isAligned_ && !local_.entries().empty();
    if (isAligned_ && sequence_ != there.sequence) {
      advance();
      sentEnd_ = next_ = std::min(next_ + 1, there.offset);
      return;
    }
    isAligned_ = isAligned_ && there.hasContentOf(local_.entries().front());
    if (isAligned_) advance();
    sequence_ = record::sequenceAfter(std::max(there.sequence, 0), 1);
    sentEnd_ = next_ = there.offset + 1;
    source.pop_front();
  }

  record::BatchBuilder nextBatch() {
    record::BatchBuilder builder({.codec = local_.entries().front().codec,
                                  .producerId = returningProducer(job_.topicId),
                                  .producerEpoch = 0,
                                  .baseSequence = sequence_});
    for (const LogEntry& entry : local_.entries()) {
      if (!builder.empty() && builder.plainSizeBytes() + entry.sizeBytes() > batchBytes_) break;
      builder.addCopy({.offset = Offset(builder.recordCount()),
                       .timestamp = entry.timestamp,
                       .key = viewOfText(entry.key),
                       .value = viewOfText(entry.value),
                       .headers = record::HeadersView(entry.headerCount, asBytes(entry.headers))});
    }
    return builder;
  }

  Co<Result<void>> sendBatch() {
    if (auto isLive = co_await local_.fill(); !isLive) co_return isLive;  // only checks that the job has not expired
    record::BatchBuilder builder = nextBatch();
    const int32_t count = builder.recordCount();
    const size_t plainBytes = builder.plainSizeBytes();
    auto compress = [full = std::move(builder)]() mutable {
      record::Workspace workspace;
      return full.build(workspace);
    };
    Buffer batch = co_await job_.context.shard().run(Pool::compute, std::move(compress));
    const Result<void> produced = co_await produce(std::move(batch));
    const Error error = produced.errorCode();
    if (count > 1 && (error == Error::messageTooLarge || error == Error::recordListTooLarge)) {
      batchBytes_ = plainBytes / 2;
      co_return Result<void>();
    }
    for (int32_t i = 0; produced && i < count; ++i) {
      advance();
      sentEnd_ = ++next_;
    }
    job_.progress.offsetsRead += count;
    co_return produced;
  }

  Co<Result<void>> produce(Buffer batch) {
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 15'000};
    request.topicData.emplace_back().name = job_.request.topic;
    request.topicData.back().partitionData.push_back(
        {.index = job_.request.partition, .records = wire::Blob::owning(std::move(batch))});
    const auto response = co_await job_.source->call(std::move(request), job_.request.sourceLeader, kProduceByName);
    if (!response) co_return response.failure();
    for (const auto& topic : response->responses) {
      for (const auto& partition : topic.partitionResponses) {
        const Error error = partition.errorCode;
        if (error == Error::none && Offset(partition.baseOffset) > next_) stepOverForeign(Offset(partition.baseOffset));
        if (error == Error::none && Offset(partition.baseOffset) == next_) co_return Result<void>();
        if (error != Error::none && error != Error::outOfOrderSequenceNumber && error != Error::duplicateSequenceNumber)
          co_return sourceFailure(fmt::format("append offset {} of {}", local_.entries().front().offset, job_.name()),
                                  error, partition.errorMessage);
      }
    }
    // The next attempt finds out what else was written.
    co_return failure(kPending, "The source did not append to {} at offset {}.", job_.name(), next_);
  }

  CutoverJob& job_;
  LogReader local_;
  Offset next_;     // at the source
  Offset sentEnd_;  // there, after the last record of this cluster
  int32_t sequence_ = 0;
  bool isAligned_ = true;       // what was sent so far is the beginning of the local records
  bool hasUnknownGap_ = false;  // the source has removed records after the last one that is known to be sent
  size_t batchBytes_ = 900_KiB;
};

}  // namespace

Co<Result<void>> returnPartition(CutoverJob& job) {
  PartitionReturn partition(job);
  co_return co_await partition.run();
}

}  // namespace mq::link
