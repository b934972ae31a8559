#include "tier/chunk_file.h"

#include <doctest/doctest.h>

#include "base/random.h"
#include "record/builder.h"
#include "sim_disk.h"

namespace mq::tier {
namespace {

struct ChunkBatch {
  OffsetRange offsets;
  uint64_t position = 0;
  uint64_t bytes = 0;
};

// Small and large batches, with gaps in the offsets as compaction leaves them.
std::vector<ChunkBatch> randomChunk(Prng& random, Buffer& bytes) {
  std::vector<ChunkBatch> batches;
  record::Workspace workspace;
  Offset next(100);
  for (int i = 0; i < 120; ++i) {
    if (random.chance(1, 5)) next += 3;
    record::BatchBuilder builder({.baseOffset = next});
    const Buffer value(random.chance(1, 10) ? 9000 : random.below(300));
    for (uint64_t left = random.between(1, 3); left > 0; --left) builder.add({.timestamp = WallMs(1), .value = value});
    const Offset end = next + builder.recordCount();
    const Buffer batch = builder.build(workspace);
    batches.push_back({{std::exchange(next, end), end}, bytes.size(), batch.size()});
    bytes.insert(bytes.end(), batch.begin(), batch.end());
  }
  return batches;
}

}  // namespace

TEST_CASE("A read of a cached chunk returns the batches that a walk over all of them finds") {
  Prng random(1);
  Buffer bytes;
  const std::vector<ChunkBatch> batches = randomChunk(random, bytes);
  const Offset end = batches.back().offsets.end;
  sim::SimDisk disk(random.fork());
  const auto files = disk.mount(std::make_shared<const bool>(false), 1);
  const ChunkFile chunk{files->open("/chunk", OpenMode::create),
                        std::make_shared<const ChunkIndex>(indexChunk(bytes, end).value())};
  chunk.file->write(0, Bytes(bytes));

  for (int i = 0; i < 3000; ++i) {
    const Offset from(static_cast<int64_t>(random.between(95, static_cast<uint64_t>(end.value()) - 1)));
    const Offset upTo = from + static_cast<int64_t>(random.between(1, 200));
    const auto bytesMax = static_cast<uint32_t>(random.below(random.chance(1, 2) ? 500 : 100'000));
    const bool atLeastOne = random.chance(1, 2);
    const auto first = std::ranges::find_if(batches, [&](const ChunkBatch& batch) { return batch.offsets.end > from; });
    uint64_t length = 0;
    Offset sliceEnd = first->offsets.first;
    for (auto batch = first; batch != batches.end() && batch->offsets.end <= upTo; ++batch) {
      if (length + batch->bytes > bytesMax && !(atLeastOne && batch == first)) break;
      length += batch->bytes;
      sliceEnd = batch->offsets.end;
    }
    const storage::LogSlice slice = chunk.read(from, bytesMax, upTo, atLeastOne, storage::Disk::await);
    REQUIRE(slice.position == first->position);
    REQUIRE(slice.length == length);
    REQUIRE(OffsetRange{slice.base, slice.end} == OffsetRange{first->offsets.first, sliceEnd});
  }
}

TEST_CASE("A chunk with a torn batch, repeated offsets or another end than its .meta is refused") {
  Prng random(2);
  Buffer bytes;
  const std::vector<ChunkBatch> batches = randomChunk(random, bytes);
  const Offset end = batches.back().offsets.end;
  CHECK(indexChunk(bytes, end));
  CHECK_FALSE(indexChunk(bytes, end + 1));
  CHECK_FALSE(indexChunk(Bytes(bytes).first(bytes.size() - 1), end));
  CHECK_FALSE(indexChunk({}, Offset(0)));
  record::setBaseOffset(MutableBytes(bytes).subspan(batches[5].position), batches[4].offsets.first);
  CHECK_FALSE(indexChunk(bytes, end));
}

}  // namespace mq::tier
