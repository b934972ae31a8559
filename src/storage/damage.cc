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

// What the batch before that position may reach: the base offset of a good batch there, or the segment's end.
Offset limitAt(const File& log, const SegmentFacts& facts, uint64_t position) {
  return std::min(goodBatchAt(log, facts, position).value_or(facts.end), facts.end);
}

// The last batch that a scan has accepted.
struct Accepted {
  SegmentPlace place;
  int64_t offsets = 0;
  SegmentPlace end;
};

// No checksum covers the base offset, and one that is too high looks like a gap. It shows where the batch overlaps
// what follows, and would fit before it.
bool mayLieTooHigh(const File& log, const SegmentFacts& facts, const Accepted& last) {
  const Offset earliestEnd = last.place.offset + last.offsets;
  if (last.end.offset <= earliestEnd) return false;
  const Offset limit = limitAt(log, facts, last.end.position);
  return last.end.offset > limit && earliestEnd <= limit;
}

// The next batch would fit behind the last one, so either may have the wrong base offset.
bool nextMayLieTooLow(const File& log, const SegmentFacts& facts, const Accepted& last) {
  HeaderWalk walk(log, last.end.position, facts.size);
  const auto next = walk.current();
  return next && last.end.offset + (next->nextOffset() - next->baseOffset()) <=
                     limitAt(log, facts, last.end.position + next->sizeBytes());
}

bool beginsFallenEpochs(const File& log, const SegmentFacts& facts, uint64_t position,
                        std::span<const EpochStart> epochs) {
  HeaderWalk walk(log, position, facts.size);
  for (int count = 0; count < 2; ++count) {
    const auto header = walk.current();
    if (!header || header->leaderEpoch() >= expectedEpoch(*header, epochs)) return false;
    walk.next(*header);
  }
  return true;
}

}  // namespace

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

CheckedPiece checkPiece(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                        SegmentPlace from, uint64_t bytes, const BatchRules& rules, const BatchVisitor& visit) {
  CheckedPiece piece{.next = from};
  const uint64_t stop = std::min(facts.size, from.position + bytes);
  while (piece.next.position < stop) {
    Accepted last{.place = piece.next, .end = piece.next};
    const auto accept = [&](const record::BatchView& batch, uint64_t position) {
      last = {last.end, batch.nextOffset() - batch.baseOffset(), {position + batch.sizeBytes(), batch.nextOffset()}};
      if (visit) visit(batch, position);
    };
    const auto epochs = piece.epochsFall ? std::span<const EpochStart>() : std::span(rules.epochs);
    ScanResult scan = scanSegment(log, facts.base,
                                  {.from = piece.next.position,
                                   .nextOffset = piece.next.offset,
                                   .sizeMax = facts.size,
                                   .withRecords = false,
                                   .dense = rules.dense,
                                   .until = stop,
                                   .epochs = epochs},
                                  accept);
    SegmentPlace bad = piece.next = {scan.validEnd, scan.nextOffset};
    if (mayLieTooHigh(log, facts, last)) {
      bad = last.place;
      piece.next = {nextMayLieTooLow(log, facts, last) ? last.end.position : bad.position, bad.offset};
      scan.problem = "the batch overlaps the offsets that follow it";
    } else if (scan.validEnd >= stop) {
      break;
    } else if (scan.stop == ScanStop::badEpoch && beginsFallenEpochs(log, facts, scan.validEnd, epochs)) {
      piece.epochsFall = true;
      continue;
    } else if (scan.stop == ScanStop::end) {
      scan.problem = fmt::format("the file has {} of {} bytes", scan.fileSize, facts.size);
    }
    piece.next = behindDamage(files, directory, log, facts, piece.next);
    piece.damage.push_back({bad.position,
                            {bad.offset, piece.next.offset},
                            fmt::format("at byte {}, offset {}: {}", bad.position, bad.offset, scan.problem),
                            piece.next.position});
  }
  return piece;
}

std::optional<SegmentPlace> endOfPlainBatch(const File& log, uint64_t position) {
  constexpr size_t kBatchBytesMax = 64_MiB;
  HeaderWalk walk(log, position, log.size());
  const auto header = walk.current();
  if (!header || header->isTransactional() || header->isControl() || header->sizeBytes() > kBatchBytesMax ||
      header->recordCount() <= 0 || header->recordCount() - 1 > header->lastOffsetDelta())
    return std::nullopt;
  Buffer flagged(header->sizeBytes());
  if (log.read(position, flagged) < flagged.size()) return std::nullopt;
  flagged[record::Layout::kAttributes + 1] |= record::Attributes::kTransactional;
  if (record::BatchView(flagged).crcOk()) return std::nullopt;
  return SegmentPlace{position + flagged.size(), header->nextOffset()};
}

std::optional<Patch> fitPatch(const File& log, const SegmentFacts& facts, const Damage& damage, Bytes copy,
                              std::span<const EpochStart> epochs) {
  Patch patch{.end = damage.offsets.first};
  for (;;) {
    record::NextBatch next = record::nextBatch(copy.subspan(patch.bytes));
    if (next.kind != record::NextBatch::Kind::whole) return std::nullopt;
    record::BatchView batch(next.batch);
    // The checksum does not cover the base offset: only one that follows from ours is believed.
    if (!batch.crcOk() || batch.baseOffset() != patch.end || !hasExpectedEpoch(batch, epochs)) return std::nullopt;
    patch = {patch.bytes + next.sizeBytes, batch.nextOffset()};
    const uint64_t behind = damage.position + patch.bytes;
    if (behind > facts.size) return std::nullopt;
    if ((behind == facts.size ? facts.end : goodBatchAt(log, facts, behind)) == patch.end) return patch;
  }
}

}  // namespace mq::storage
