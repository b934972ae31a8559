#include "kafka/send_slices.h"

#include <kj/debug.h>

#include "kafka/plain_batches.h"
#include "runtime/io_buffer.h"

namespace mq::kafka {
namespace {

constexpr size_t kCopiedSliceBytesMax = 32 << 10;  // less is cheaper to read and write with the head than to sendfile

// The front of the slice, which is copied or goes by sendfile. The rest is sent from memory.
size_t frontBytes(const FileSlice& slice) {
  constexpr size_t kTinyBytes = 4_KiB;  // a client that does not read must not hold a whole tail for so little
  if (slice.plain) return 0;
  return slice.length <= kTinyBytes ? slice.length : slice.file->frontOf(slice.position, slice.length).onDisk;
}

void requireLength(const FileSlice& slice, size_t found, size_t wanted) {
  KJ_REQUIRE(found == wanted, "a log file is shorter than its index says", slice.file->path().c_str(), slice.position,
             slice.length, found);
}

}  // namespace

Co<void> sendWithSlices(Stream& stream, BufferPool& pool, Response& response) {
  std::vector<FileSlice>& slices = response.slices;
  size_t smallBytes = 0;
  bool hasLarge = false;
  for (const FileSlice& slice : slices) {
    const size_t front = frontBytes(slice);
    hasLarge |= front > kCopiedSliceBytesMax;
    if (front <= kCopiedSliceBytesMax) smallBytes += front;
  }
  const size_t copiedMax = std::min(smallBytes, pool.spent() ? kCopiedSliceBytesMax : kGatherBytesMax);
  pool.count(copiedMax);
  KJ_DEFER(pool.uncount(copiedMax));
  IoBuffer copied;
  if (copiedMax > 0) copied.reserve(copiedMax);
  std::vector<kj::ArrayPtr<const kj::byte>> pieces;
  pieces.reserve(2 * slices.size() + 1);
  const auto add = [&](Bytes piece) {
    if (!piece.empty()) pieces.emplace_back(piece.data(), piece.size());
  };
  if (hasLarge) stream.cork(true);
  size_t headSent = 0, slicesSent = 0;
  for (size_t i = 0; i < slices.size(); ++i) {
    const size_t from = std::exchange(headSent, response.splices[i].at);
    add(Bytes(response.bytes).subspan(from, headSent - from));
    FileSlice& slice = slices[i];
    if (slice.plain) {
      std::ranges::for_each(slice.plain->pieces, add);
      continue;
    }
    const size_t front = frontBytes(slice);
    const bool isLarge = front > kCopiedSliceBytesMax;
    if (isLarge || copied.bytes().size() + front > copiedMax) {
      co_await stream.write(kj::arrayPtr(pieces.data(), pieces.size()));
      pieces.clear();
      copied.clear();
      while (slicesSent < i) slices[slicesSent++].file.reset();
    }
    if (isLarge) {
      co_await stream.sendFile(*slice.file, slice.position, front);
    } else if (front > 0) {
      const MutableBytes into = copied.extend(front);
      requireLength(slice, slice.file->read(slice.position, into), front);
      add(into);
    }
    const Bytes inMemory = slice.file->frontOf(slice.position + front, slice.length - front).inMemory;
    requireLength(slice, front + inMemory.size(), slice.length);
    add(inMemory);
    if (inMemory.empty()) slice.file.reset();
  }
  add(Bytes(response.bytes).subspan(headSent));
  if (!pieces.empty()) co_await stream.write(kj::arrayPtr(pieces.data(), pieces.size()));
  if (hasLarge) stream.cork(false);
}

}  // namespace mq::kafka
