// The first step of an append: LogAppender validates the batch, and brings it into its stored form.
#include "base/check.h"
#include "base/wording.h"
#include "record/recompress.h"
#include "storage/log_append.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

// On the loop at most so many bytes are decompressed or compressed.
constexpr size_t kInlineBytesMax = 64_KiB;

record::TimestampType timestampType(const config::TopicSettings& settings) {
  return settings.timestampType == config::TimestampType::logAppendTime ? record::TimestampType::logAppendTime
                                                                        : record::TimestampType::createTime;
}

record::Compression compression(const config::TopicSettings& settings) {
  using Type = config::CompressionType;
  using Kind = record::Compression::Kind;
  switch (settings.compression) {
    case Type::autoLz4: return {.kind = Kind::automatic, .level = {}};
    case Type::producer: return {.kind = Kind::producer, .level = {}};
    case Type::uncompressed: return {.kind = Kind::fixed, .codec = record::Codec::none, .level = {}};
    case Type::gzip: return {.kind = Kind::fixed, .codec = record::Codec::gzip, .level = settings.gzipLevel};
    case Type::snappy: return {.kind = Kind::fixed, .codec = record::Codec::snappy, .level = {}};
    case Type::lz4: return {.kind = Kind::fixed, .codec = record::Codec::lz4, .level = settings.lz4Level};
    case Type::zstd: return {.kind = Kind::fixed, .codec = record::Codec::zstd, .level = settings.zstdLevel};
  }
  MQ_CHECK(false, static_cast<int>(settings.compression));
}

struct CheckRules {
  record::ValidationRules validation;
  record::StoreRules store;
};

CheckRules rulesOf(const config::TopicSettings& settings, Origin origin, WallMs now) {
  CheckRules rules;
  rules.validation.origin = origin == Origin::client ? record::Origin::client : record::Origin::coordinator;
  rules.validation.batchBytesMax = static_cast<size_t>(settings.maxMessageBytes);
  rules.validation.recordBytesMax = static_cast<size_t>(settings.maxDecompressedBytes);
  rules.validation.timestampType = timestampType(settings);
  rules.validation.timestampBeforeMaxMs = settings.timestampBeforeMaxMs;
  rules.validation.timestampAfterMaxMs = settings.timestampAfterMaxMs;
  rules.validation.now = now;
  rules.validation.keyRequired = settings.cleanup.compacts;
  rules.store.compression = compression(settings);
  rules.store.timestampType = timestampType(settings);
  rules.store.batchBytesMax = static_cast<size_t>(settings.maxMessageBytes);
  return rules;
}

// Whether taking in the batch may cost more than kInlineBytesMax of compression or decompression.
bool isHeavy(Bytes bytes, const record::Compression& compression) {
  if (bytes.size() <= kInlineBytesMax) return false;
  if (bytes.size() < record::Layout::kHeaderBytes) return false;
  record::Codec codec = record::BatchView(bytes).codec();
  if (codec != record::Codec::none) return true;
  return compression.kind == record::Compression::Kind::automatic ||
         (compression.kind == record::Compression::Kind::fixed && compression.codec != record::Codec::none);
}

struct Checked {
  std::optional<Failure> refused;
  MutableBytes stored;
  Buffer rewritten;
};

Checked checkBatch(const AppendRequest& request, const CheckRules& rules, record::Workspace& workspace) {
  Checked checked;
  auto facts = record::validateProduceBatch(request.bytes, rules.validation, workspace, request.recordErrors);
  if (!facts) {
    checked.refused = facts.failure();
    return checked;
  }
  auto stored = record::storedForm(request.bytes, *facts, rules.store, workspace, checked.rewritten);
  if (!stored) {
    checked.refused = stored.failure();
    return checked;
  }
  checked.stored = *stored;
  return checked;
}

}  // namespace

Result<void> checkClientBatch(MutableBytes batch, const config::TopicSettings& settings, WallMs now) {
  record::Workspace workspace;
  const Checked checked = checkBatch({.bytes = batch}, rulesOf(settings, Origin::client, now), workspace);
  return checked.refused ? Result<void>(*checked.refused) : Result<void>();
}

void LogAppender::check(AppendEntry& pending) {
  if (pending.request.origin == Origin::replica) return checkCopied(pending);
  CheckRules rules = rulesOf(log_.settings(), pending.request.origin, pending.now);
  rules.store.source = std::hash<TopicId>{}(log_.topic);
  const Instant began = log_.home->shard.now();
  rules.store.isCpuScarce = log_.home->cpu.isScarce(began, Duration(log_.home->shard.turns().lengths.sum()));
  if (!isHeavy(pending.request.bytes, rules.store.compression)) {
    // A small batch may still grow large when it is opened: then it is taken off the loop like a large one.
    CheckRules bounded = rules;
    bounded.validation.plainBytesMax = 4 * kInlineBytesMax;
    Checked checked = checkBatch(pending.request, bounded, log_.home->workspace);
    bool compressed = pending.request.bytes.size() >= record::Layout::kHeaderBytes &&
                      record::BatchView(pending.request.bytes).isCompressed();
    if (!checked.refused || checked.refused->error != Error::messageTooLarge || !compressed) {
      pending.refused = std::move(checked.refused);
      pending.rewritten = std::move(checked.rewritten);
      pending.stored = checked.stored;
      pending.checked = true;
      return;
    }
  }
  struct Job {
    AppendRequest request;
    CheckRules rules;
    std::unique_ptr<record::Workspace> workspace;
    Checked checked;
    std::optional<kj::Exception> failure;
  };
  auto job = std::make_shared<Job>(Job{pending.request, rules, log_.home->takeWorkspace(), {}, std::nullopt});
  log_.home->shard.offload(
      Pool::compute,
      [job] {
        try {
          job->checked = checkBatch(job->request, job->rules, *job->workspace);
        } catch (...) {
          job->failure.emplace(caughtException());
        }
      },
      // The lock keeps the log, and a pending append stays queued until it is checked.
      [this, &pending, job, began, lock = std::make_unique<LogLock>(log_.locks.begin(LogOp::validate))] {
        log_.home->cpu.addJob(log_.home->shard.now() - began);
        log_.home->giveBack(std::move(job->workspace));
        if (pending.refused) {
          // withdrawn meanwhile
        } else if (job->failure) {
          pending.refused = Failure(Error::unknownServerError, describe(*job->failure));
        } else {
          pending.refused = std::move(job->checked.refused);
          pending.rewritten = std::move(job->checked.rewritten);
          pending.stored = job->checked.stored;
        }
        pending.checked = true;
        pump();
      });
}

// From the leader, who validated: whole batches, good checksums, offsets that go on from ours.
void LogAppender::checkCopied(AppendEntry& pending) {
  pending.checked = true;
  MutableBytes left = pending.request.bytes;
  size_t count = 0;
  std::tuple<MutableBytes, size_t, Offset> beforeLast;
  bool isLastDoubtful = false;
  for (;; ++count) {
    record::NextBatch next = record::nextBatch(left);
    if (next.kind == record::NextBatch::Kind::end) break;
    if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk()) {
      pending.refused = failure(Error::corruptMessage, "batch {} of {} from the leader is damaged at byte {}", count,
                                log_.name, left.data() - pending.request.bytes.data());
      return;
    }
    // The base offset lies outside the checksum, and a good checksum says nothing about the sender.
    const record::BatchView batch(next.batch);
    if (batch.lastOffsetDelta() < 0 || batch.recordCount() < 0 || batch.baseOffset().value() < 0 ||
        batch.baseOffset().value() > INT64_MAX - 2 * int64_t{INT32_MAX}) {
      pending.refused =
          failure(Error::corruptMessage, "batch {} of {} from the leader has invalid offsets", count, log_.name);
      return;
    }
    const bool overlaps = count > 0 && batch.baseOffset() < pending.copiedEnd;
    isLastDoubtful = overlaps || (count > 0 && batch.baseOffset() > pending.copiedEnd && !pending.request.isLinked);
    if (overlaps) break;
    beforeLast = {left, count, pending.copiedEnd};
    pending.copiedEnd = batch.nextOffset();
    left = left.subspan(next.sizeBytes);
  }
  // An overlap, or a gap that no next batch confirms, may be a damaged base offset. The leader notices that when a
  // fetch begins there.
  if (isLastDoubtful) std::tie(left, count, pending.copiedEnd) = beforeLast;
  pending.stored = pending.request.bytes.first(pending.request.bytes.size() - left.size());
  if (count == 0)
    pending.refused = failure(Error::corruptMessage, "the leader sent {}",
                              isLastDoubtful ? "batches whose offsets overlap" : "no complete batch");
}

}  // namespace mq::storage
