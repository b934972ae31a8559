#include "kafka/send_slices.h"

#include <kj/debug.h>

#include "kafka/plain_batches.h"

namespace mq::kafka {
namespace {

constexpr size_t kCopiedSliceBytesMax = 32 << 10;  // less is cheaper to read and write with the head than to sendfile

void appendSlice(const FileSlice& slice, Buffer& into) {
  if (slice.plain) {
    for (const Bytes piece : slice.plain->pieces) into.insert(into.end(), piece.begin(), piece.end());
    return;
  }
  into.resize(into.size() + slice.length);
  const size_t read = slice.file->read(slice.position, MutableBytes(into).last(slice.length));
  KJ_REQUIRE(read == slice.length, "a log file is shorter than its index says", slice.file->path().c_str(),
             slice.position, slice.length, read);
}

}  // namespace

Co<void> sendWithSlices(Stream& stream, BufferPool& pool, Response& response) {
  size_t smallBytes = response.bytes.size();
  bool hasLarge = false;
  for (const FileSlice& slice : response.slices) {
    hasLarge |= slice.length > kCopiedSliceBytesMax;
    if (slice.length <= kCopiedSliceBytesMax) smallBytes += slice.length;
  }
  const size_t gatheredMax = std::min(smallBytes, pool.spent() ? kCopiedSliceBytesMax : kGatherBytesMax);
  pool.count(gatheredMax);
  KJ_DEFER(pool.uncount(gatheredMax));
  Buffer gathered;
  gathered.reserve(gatheredMax);
  if (hasLarge) stream.cork(true);
  size_t from = 0;
  const auto gatherHeadUpTo = [&](size_t end) {
    gathered.insert(gathered.end(), response.bytes.data() + from, response.bytes.data() + end);
    from = end;
  };
  for (size_t i = 0; i < response.slices.size(); ++i) {
    gatherHeadUpTo(response.splices[i].at);
    FileSlice& slice = response.slices[i];
    const bool isSmall = slice.length <= kCopiedSliceBytesMax;
    if (!isSmall || gathered.size() + slice.length > gatheredMax) {
      std::vector<kj::ArrayPtr<const kj::byte>> pieces{kj::arrayPtr(gathered.data(), gathered.size())};
      if (!isSmall && slice.plain)
        for (const Bytes piece : slice.plain->pieces) pieces.emplace_back(piece.data(), piece.size());
      co_await stream.write(kj::arrayPtr(pieces.data(), pieces.size()));
      gathered.clear();
    }
    if (isSmall)
      appendSlice(slice, gathered);
    else if (!slice.plain)
      co_await stream.sendFile(*slice.file, slice.position, slice.length);
    slice.file.reset();
  }
  gatherHeadUpTo(response.bytes.size());
  if (!gathered.empty()) co_await stream.write(gathered.data(), gathered.size());
  if (hasLarge) stream.cork(false);
}

}  // namespace mq::kafka
