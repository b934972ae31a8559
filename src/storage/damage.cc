#include "storage/damage.h"

#include <algorithm>

#include "record/batch.h"
#include "storage/batch_walk.h"
#include "storage/file_names.h"
#include "storage/offset_index.h"

namespace mq::storage {
namespace {

// The base offset of the batch at that position, if it is whole and its checksum is right.
std::optional<Offset> goodBatchAt(const File& log, const SegmentFacts& facts, uint64_t position) {
  HeaderWalk walk(log, position, facts.size);
  auto header = walk.current();
  if (!header) return std::nullopt;
  ScanOptions one{.from = position, .nextOffset = facts.base, .sizeMax = position + header->sizeBytes()};
  if (scanSegment(log, facts.base, one).stop != ScanStop::end) return std::nullopt;
  return header->baseOffset();
}

// Any field of a bad batch may be wrong: its length counts only if it leads to a good batch, and that tells the offset.
SegmentPlace behindDamage(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                          SegmentPlace bad) {
  HeaderWalk walk(log, bad.position, facts.size);
  while (auto header = walk.current()) {
    walk.next(*header);
    auto base = goodBatchAt(log, facts, walk.position());
    if (base && *base > bad.offset && *base < facts.end) return {walk.position(), *base};
  }
  const std::string path = filePath(directory, facts.base, kOffsetIndexSuffix);
  const std::string index = files.exists(path) ? files.readFile(path, 1024_MiB) : "";
  for (const OffsetIndexEntry& entry : decodeOffsetIndex(asBytes(index), facts.base, facts.end, facts.size).entries) {
    const uint64_t position = entry.position;
    const auto base = position > bad.position ? goodBatchAt(log, facts, position) : std::nullopt;
    if (base && *base > bad.offset && *base < facts.end) return {position, *base};
  }
  return {facts.size, facts.end};
}

}  // namespace

CheckedPiece checkPiece(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                        SegmentPlace from, uint64_t bytes, bool dense) {
  CheckedPiece piece{.next = from};
  const uint64_t stop = std::min(facts.size, from.position + bytes);
  while (piece.next.position < stop) {
    ScanResult scan = scanSegment(log, facts.base,
                                  {.from = piece.next.position,
                                   .nextOffset = piece.next.offset,
                                   .sizeMax = facts.size,
                                   .dense = dense,
                                   .until = stop});
    piece.next = {scan.validEnd, scan.nextOffset};
    if (scan.validEnd >= stop) break;
    if (scan.stop == ScanStop::end)
      scan.problem = fmt::format("the file has {} of {} bytes", scan.fileSize, facts.size);
    piece.next = behindDamage(files, directory, log, facts, piece.next);
    piece.damage.push_back({scan.validEnd,
                            {scan.nextOffset, piece.next.offset},
                            fmt::format("at byte {}, offset {}: {}", scan.validEnd, scan.nextOffset, scan.problem),
                            piece.next.position});
  }
  return piece;
}

std::optional<Patch> fitPatch(const File& log, const SegmentFacts& facts, const Damage& damage, Bytes copy) {
  Patch patch{.end = damage.offsets.first};
  for (;;) {
    record::NextBatch next = record::nextBatch(copy.subspan(patch.bytes));
    if (next.kind != record::NextBatch::Kind::whole) return std::nullopt;
    record::BatchView batch(next.batch);
    // The checksum does not cover the base offset: only one that follows from ours is believed.
    if (!batch.crcOk() || batch.baseOffset() != patch.end) return std::nullopt;
    patch = {patch.bytes + next.sizeBytes, batch.nextOffset()};
    const uint64_t behind = damage.position + patch.bytes;
    if (behind > facts.size) return std::nullopt;
    if ((behind == facts.size ? facts.end : goodBatchAt(log, facts, behind)) == patch.end) return patch;
  }
}

}  // namespace mq::storage
