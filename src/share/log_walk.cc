#include "share/log_walk.h"

#include <algorithm>
#include <array>

#include "base/crc32c.h"
#include "record/aborted_filter.h"

namespace mq::share {
namespace {

using record::BatchView;
using record::Layout;

constexpr size_t kWalkedBatchesMax = 10000;

class SliceReader {
 public:
  explicit SliceReader(const replica::Fetched& slice) : file_(*slice.file), end_(slice.position + slice.length) {}

  // The bytes from `position` on: all that are wanted or at least kPieceBytesMin, unless the slice ends.
  Bytes from(uint64_t position, size_t wanted) {
    if (position < start_ || position + std::min(wanted, kPieceBytesMin) > start_ + filled_) {
      start_ = position;
      const auto count = std::min<uint64_t>({wanted + kAheadBytes, buffer_.size(), end_ - position});
      filled_ = file_.read(position, MutableBytes(buffer_).first(count));
    }
    return Bytes(buffer_).first(filled_).subspan(position - start_);
  }

  bool hasChecksum(uint64_t position, const BatchView& header) {
    uint32_t crc = 0;
    for (size_t done = Layout::kCrcFrom; done < header.sizeBytes();) {
      const size_t left = header.sizeBytes() - done;
      const Bytes piece = from(position + done, left);
      if (piece.empty()) return false;
      crc = crc32c(piece.first(std::min(piece.size(), left)), crc);
      done += piece.size();
    }
    return crc == header.crc();
  }

 private:
  static constexpr size_t kPieceBytesMin = 256;  // more than a header, or a whole transaction marker
  static constexpr size_t kAheadBytes = 4_KiB;
  const File& file_;
  const uint64_t end_;
  uint64_t start_ = 0;
  size_t filled_ = 0;
  std::array<uint8_t, 32_KiB> buffer_;
};

// False: it stopped at a damaged batch.
bool walkBatches(replica::Fetched& slice, const WalkLimits& limits, Acquisition& acquisition, BatchId& verified,
                 Walked& walked) {
  SliceReader reader(slice);
  record::AbortedFilter filter;
  for (const auto& aborted : slice.aborted) filter.add(aborted.producer, aborted.first);
  std::array<uint8_t, Layout::kHeaderBytes> header{};
  Offset expected;
  for (size_t count = 0; count < kWalkedBatchesMax && walked.scannedBytes < slice.length; ++count) {
    const uint64_t position = slice.position + walked.scannedBytes;
    if (walked.length == 0) walked.position = position;
    if (acquisition.isOver() || position - (walked.position + walked.length) > kUnusedBytesMax) break;

    const record::NextBatch next = record::peekBatch(reader.from(position, header.size()));
    if (next.kind != record::NextBatch::Kind::whole || next.sizeBytes > slice.length - walked.scannedBytes)
      return false;
    const uint64_t lengthWithIt = position + next.sizeBytes - walked.position;
    if (lengthWithIt > limits.bytesMax && (walked.length > 0 || !limits.mayExceed)) break;

    std::ranges::copy(next.batch.first(header.size()), header.begin());
    const BatchView batch(header);
    const OffsetRange offsets{batch.baseOffset(), batch.nextOffset()};
    // The checksum does not cover the base offset. The log checks that of the first batch of a read.
    if (count > 0 && (offsets.first < expected || (offsets.first > expected && !limits.mayHaveGaps))) break;
    if (offsets.first < Offset(0) || offsets.end <= offsets.first || offsets.end > slice.highWatermark) return false;
    // A client rejects the records of a damaged batch, which would finish them.
    const BatchId identity(offsets.end, batch.crc());
    if (identity != verified && !reader.hasChecksum(position, batch)) return false;
    verified = identity;

    const Bytes needed = batch.isControl() ? reader.from(position, next.sizeBytes) : Bytes(header);
    if (batch.isControl() && needed.size() < next.sizeBytes) return false;
    const Result<bool> isAborted = filter.isAborted(BatchView(needed.first(std::min(needed.size(), next.sizeBytes))));
    if (!isAborted) return false;
    if (*isAborted || batch.isControl() || batch.recordCount() == 0) {
      acquisition.skip(offsets, batch.leaderEpoch());
    } else if (acquisition.take(offsets, batch.leaderEpoch())) {
      if (walked.length == 0) {
        walked.firstBatch = identity;
        walked.firstBatchBytes = static_cast<uint32_t>(next.sizeBytes);
      }
      walked.length = static_cast<uint32_t>(lengthWithIt);
    }
    walked.hasLz4 |= batch.codec() == record::Codec::lz4;
    walked.scannedBytes += next.sizeBytes;
    walked.scannedOffsets += sizeOf(offsets);
    expected = offsets.end;
  }
  return true;
}

}  // namespace

Walked walkSlice(replica::Fetched& slice, const WalkLimits& limits, Acquisition& acquisition, BatchId& verified) {
  Walked walked;
  try {
    if (!walkBatches(slice, limits, acquisition, verified, walked))
      walked.status = Failure(Error::corruptMessage, "the batch is damaged on disk");
  } catch (...) {
    walked.status = Failure(Error::kafkaStorageError, describe(caughtException()));
  }
  return walked;
}

}  // namespace mq::share
