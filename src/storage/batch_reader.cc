#include "storage/batch_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/wording.h"
#include "storage/batch_verdict.h"

namespace mq::storage {

using record::BatchView;
using record::Layout;

namespace {

constexpr size_t kFirstPieceBytes = 16_KiB;
constexpr size_t kWholePieceBytes = 256_KiB;
constexpr size_t kStreamedPieceBytes = 128_KiB;  // it stays in the processor's cache between the copy and the checksum

constexpr std::array<std::string_view, 11> kStopNames = {
    "end",        "torn-tail",         "zeros",      "bad-length",          "bad-magic", "bad-crc",
    "bad-header", "offsets-backwards", "offset-gap", "offset-out-of-range", "bad-epoch"};

bool allZero(Bytes bytes) {
  return std::ranges::all_of(bytes, [](uint8_t byte) { return byte == 0; });
}

}  // namespace

Verdict judgeStart(Bytes header, uint64_t left) {
  if (allZero(header))
    return {ScanStop::zeros, fmt::format("zeros instead of a batch, {} to the end", counted(left, "byte"))};
  auto next = record::peekBatch(header);
  switch (next.kind) {
    case record::NextBatch::Kind::whole:
      if (next.sizeBytes <= left) return {};
      return {ScanStop::tornTail,
              fmt::format("a batch of {} bytes, of which only {} are present", next.sizeBytes, left)};
    case record::NextBatch::Kind::torn:
    case record::NextBatch::Kind::end:
      return {ScanStop::tornTail, fmt::format("{} less than a batch header", counted(left, "byte is", "bytes are"))};
    case record::NextBatch::Kind::bad: break;
  }
  bool badMagic = header.size() > Layout::kMagic && static_cast<int8_t>(header[Layout::kMagic]) != record::kMagic;
  return {badMagic ? ScanStop::badMagic : ScanStop::badLength, std::string(next.reason)};
}

Verdict judgeHeader(const BatchView& batch, Offset base, Offset nextOffset, bool dense) {
  int32_t delta = batch.lastOffsetDelta();
  int32_t count = batch.recordCount();
  if (delta < 0 || count < 0 || count > int64_t{delta} + 1) {
    return {ScanStop::badHeader,
            fmt::format("{} records in offsets {} to {}", count, batch.baseOffset(), batch.lastOffset())};
  }
  if (!isKnown(batch.codec()))
    return {ScanStop::badHeader, fmt::format("unknown codec {}", static_cast<int>(batch.codec()))};
  if (batch.baseOffset().value() < 0 || batch.lastOffset() < batch.baseOffset()) {
    return {ScanStop::offsetOutOfRange, fmt::format("offsets {} to {}", batch.baseOffset(), batch.lastOffset())};
  }
  if (batch.baseOffset() < nextOffset) {
    return {ScanStop::offsetsBackwards, fmt::format("found offset {}, expected {}", batch.baseOffset(), nextOffset)};
  }
  if (batch.lastOffset() - base > INT32_MAX) {
    return {ScanStop::offsetOutOfRange, fmt::format("offset {} in the segment of {}", batch.lastOffset(), base)};
  }
  if (dense && batch.baseOffset() != nextOffset)
    return {ScanStop::offsetGap, fmt::format("found offset {}, expected {}", batch.baseOffset(), nextOffset)};
  return {};
}

std::string_view nameOf(ScanStop stop) { return kStopNames[static_cast<size_t>(stop)]; }

SegmentPlace placeAt(const File& log, Offset base, uint64_t position) {
  if (position == 0) return {0, base};
  HeaderWalk walk(log, position, log.size());
  const auto header = walk.current();
  return {position, header ? std::max(header->baseOffset(), base) : base};
}

// The first entry may begin at a log start inside the batch.
LeaderEpoch expectedEpoch(const BatchView& batch, std::span<const EpochStart> epochs) {
  if (epochs.empty() || batch.lastOffset() < epochs.front().start) return kNoLeaderEpoch;
  return std::prev(
             std::ranges::upper_bound(epochs.begin() + 1, epochs.end(), batch.baseOffset(), {}, &EpochStart::start))
      ->epoch;
}

// Kafka gives the epoch -1 to batches that it has converted from an older format.
bool hasExpectedEpoch(const BatchView& batch, std::span<const EpochStart> epochs) {
  const LeaderEpoch expected = expectedEpoch(batch, epochs);
  return expected == kNoLeaderEpoch || batch.leaderEpoch() == kNoLeaderEpoch || batch.leaderEpoch() == expected;
}

BatchReader::BatchReader(const File& log, Offset base, const ScanOptions& options, size_t pieceBytes)
    : log_(log),
      base_(base),
      options_(options),
      result_{.validEnd = options.from, .nextOffset = options.nextOffset, .fileSize = log.size()},
      end_(std::min(result_.fileSize, options.sizeMax)),
      window_(log,
              pieceBytes > 0        ? pieceBytes
              : options.withRecords ? kWholePieceBytes
                                    : kStreamedPieceBytes,
              pieceBytes > 0 ? 0 : std::min(end_, options.until)) {}

// Reads grow with the scan, because a search often needs only one batch.
size_t BatchReader::bytesAhead(uint64_t position, uint64_t wantedEnd) const {
  const uint64_t limit = std::max(wantedEnd, std::min(end_, options_.until));
  return std::min(limit - position, std::max({wantedEnd - position, position - options_.from, kFirstPieceBytes}));
}

// What the caller gets of the batch at validEnd. nullopt: its checksum is wrong.
std::optional<Bytes> BatchReader::load(Bytes header) {
  const BatchView batch(header);
  const uint64_t position = result_.validEnd, size = batch.sizeBytes(), end = position + size;
  if (options_.withRecords && size > window_.capacity())
    return loadBatch(log_, position, size, large_) ? std::optional(Bytes(large_)) : std::nullopt;
  if ((options_.withRecords || batch.isControl()) && size <= window_.capacity()) {
    const Bytes whole = window_.at(position, size, bytesAhead(position, end));
    return whole.size() == size && BatchView(whole).crcOk() ? std::optional(whole) : std::nullopt;
  }
  std::ranges::copy(header, header_.begin());
  uint32_t crc = 0;
  for (uint64_t at = position + Layout::kCrcFrom; at < end;) {
    const Bytes piece = window_.upTo(at, end - at, bytesAhead(at, end));
    if (piece.empty()) return std::nullopt;
    crc = crc32c(piece, crc);
    at += piece.size();
  }
  return crc == BatchView(header_).crc() ? std::optional(Bytes(header_)) : std::nullopt;
}

std::optional<BatchView> BatchReader::next() {
  const uint64_t position = result_.validEnd;
  if (result_.stop != ScanStop::end || position >= std::min(end_, options_.until) ||
      result_.nextOffset >= options_.untilOffset)
    return std::nullopt;
  const auto stop = [&](const Verdict& verdict) {
    result_.stop = verdict.stop;
    result_.problem = fmt::format("at {}: {}", position, verdict.problem);
    return std::nullopt;
  };
  const uint64_t headerBytes = std::min<uint64_t>(Layout::kHeaderBytes, end_ - position);
  const Bytes header = window_.at(position, headerBytes, bytesAhead(position, position + headerBytes));
  if (const Verdict verdict = judgeStart(header, end_ - position); !verdict) return stop(verdict);
  const std::optional<Bytes> bytes = load(header);
  if (!bytes) return stop({ScanStop::badCrc, "the checksum is wrong"});
  const BatchView batch(*bytes);
  if (const Verdict verdict = judgeHeader(batch, base_, result_.nextOffset, options_.dense); !verdict)
    return stop(verdict);
  if (!hasExpectedEpoch(batch, options_.epochs)) {
    return stop({ScanStop::badEpoch, fmt::format("found leader epoch {}, expected {}", batch.leaderEpoch(),
                                                 expectedEpoch(batch, options_.epochs))});
  }
  ++result_.batches;
  if (batch.maxTimestamp() > result_.maxTimestamp) {
    result_.maxTimestamp = batch.maxTimestamp();
    result_.maxTimestampOffset = batch.lastOffset();
  }
  position_ = position;
  result_.nextOffset = batch.nextOffset();
  result_.validEnd = position + batch.sizeBytes();
  return batch;
}

bool BatchReader::overlapsNext(Offset segmentEnd) const {
  if (result_.nextOffset > segmentEnd) return true;
  if (options_.dense) return false;
  HeaderWalk walk(log_, result_.validEnd, end_);
  const auto following = walk.current();
  return following && following->baseOffset() < result_.nextOffset;
}

ScanResult scanSegment(const File& log, Offset base, const ScanOptions& options, const BatchVisitor& visit) {
  BatchReader reader(log, base, options);
  while (const auto batch = reader.next())
    if (visit) visit(*batch, reader.position());
  return reader.result();
}

}  // namespace mq::storage
