#include "storage/checksums.h"

#include "runtime/shortage.h"
#include "storage/clean_job.h"
#include "storage/file_names.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

template <class Number = int64_t>
Number takeNumber(std::string_view& line) {
  return static_cast<Number>(parseNumber(takeWord(line), INT64_MAX).value_or(-1));
}

std::string encodeSummary(const SegmentSummary& segment) {
  const SegmentFacts& facts = segment.facts;
  std::string text = fmt::format("{} {} {} {} {} {} {} {}", facts.base, facts.end, facts.size, facts.maxTimestamp,
                                 facts.maxTimestampOffset, facts.modified, segment.aborted, segment.abortedSum);
  if (const auto& indexes = segment.indexes)
    text += fmt::format(" {} {} {}", indexes->offsetEntries, indexes->timeEntries, indexes->sum);
  return text;
}

std::optional<SegmentSummary> decodeSummary(std::string_view line) {
  const SegmentFacts facts{takeNumber<Offset>(line), takeNumber<Offset>(line), takeNumber<uint64_t>(line),
                           takeNumber<WallMs>(line), takeNumber<Offset>(line), takeNumber<WallMs>(line)};
  if (line.empty() || facts.base < Offset(0) || facts.end <= facts.base) return std::nullopt;
  SegmentSummary segment{facts, takeNumber<uint32_t>(line), takeNumber<uint32_t>(line)};
  if (line.empty()) return segment;
  segment.indexes = IndexCounts{.offsetEntries = takeNumber<uint32_t>(line),
                                .timeEntries = takeNumber<uint32_t>(line),
                                .maxTimestamp = facts.maxTimestamp,
                                .maxTimestampOffset = facts.maxTimestampOffset,
                                .sum = takeNumber<uint32_t>(line)};
  return segment;
}

}  // namespace

void Checksums::add(const SegmentSummary& segment) {
  if (segment.facts.size > 0) segments.insert_or_assign(segments.end(), segment.facts.base, segment);
}

const SegmentSummary* Checksums::find(Offset base, uint64_t size) const {
  const auto found = segments.find(base);
  return found != segments.end() && found->second.facts.size == size ? &found->second : nullptr;
}

std::string Checksums::encode() const {
  std::string text = fmt::format("gaps {}\n", gapsEnd == Offset(INT64_MAX) ? Offset(0) : gapsEnd);
  if (epochs) text += fmt::format("epochs {}\n", *epochs);
  for (const auto& [epoch, start] : activeEpochs) text += fmt::format("epoch {} {}\n", epoch, start);
  if (const auto& last = unconfirmed) {
    text += fmt::format("unconfirmed {} {} {} {}\n", last->offsets.first, last->offsets.end,
                        static_cast<uint32_t>(last->epoch.value()), last->crc);
  }
  if (epochsFall) text += "epochs-fall\n";
  if (scrub.number > 0) text += fmt::format("scrub {} {}\n", scrub.number, scrub.after);
  for (const Offset offset : damaged) text += fmt::format("damaged {}\n", offset);
  for (const auto& [base, segment] : segments) text += fmt::format("segment {}\n", encodeSummary(segment));
  for (const auto& [sum, segment] : snapshots) text += fmt::format("snapshot {} {}\n", sum, encodeSummary(segment));
  return text + crcLine(text);
}

Checksums Checksums::decode(std::string_view text) {
  Checksums found;
  forEachCheckedLine(text, [&](std::string_view line) {
    const std::string_view kind = takeWord(line);
    if (kind == "gaps") {
      found.gapsEnd = takeNumber<Offset>(line);
    } else if (kind == "epochs") {
      found.epochs = takeNumber<uint32_t>(line);
    } else if (kind == "epoch") {
      found.activeEpochs.push_back({LeaderEpoch(takeNumber<int32_t>(line)), takeNumber<Offset>(line)});
    } else if (kind == "unconfirmed") {
      found.unconfirmed = LastBatch{{takeNumber<Offset>(line), takeNumber<Offset>(line)},
                                    LeaderEpoch(takeNumber<int32_t>(line)),
                                    takeNumber<uint32_t>(line)};
    } else if (kind == "epochs-fall") {
      found.epochsFall = true;
    } else if (kind == "scrub") {
      found.scrub = {takeNumber(line), takeNumber<Offset>(line)};
    } else if (kind == "damaged") {
      found.damaged.push_back(takeNumber<Offset>(line));
    } else if (kind == "segment") {
      if (const auto segment = decodeSummary(line)) found.add(*segment);
    } else if (kind == "snapshot") {
      const auto sum = takeNumber<uint32_t>(line);
      if (const auto segment = decodeSummary(line)) found.snapshots.push_back({sum, *segment});
    }
    return true;
  });
  return found;
}

Checksums readChecksums(FileSystem& files, const std::string& directory) {
  const std::string path = fmt::format("{}/{}", directory, kChecksumsFile);
  return files.exists(path) ? Checksums::decode(files.readFile(path, 1_GiB)) : Checksums();
}

void writeChecksums(FileSystem& files, const std::string& directory, Checksums checksums) try {
  checksums.gapsEnd = gapsBelow(files, directory);  // the largest offset if that file is being written
  const std::string text = checksums.encode();
  const std::string path = fmt::format("{}/{}", directory, kChecksumsFile);
  try {
    if (!checksums.damaged.empty()) return files.replaceFile(path, text);
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;  // the file's own blocks may be enough
  }
  const FileRef file = files.open(path, OpenMode::create);
  file->write(0, asBytes(text));
  if (file->size() > text.size()) file->truncate(text.size());
} catch (const kj::Exception& reason) {
  if (!isNoSpace(reason)) throw;
}

}  // namespace mq::storage
