#include "storage/checksums.h"

#include "runtime/shortage.h"
#include "storage/clean_job.h"
#include "storage/file_names.h"
#include "storage/text_lines.h"

namespace mq::storage {

void Checksums::add(const SegmentFacts& facts, uint32_t abortedSum) {
  if (facts.size > 0) segments[facts.base] = {facts.size, facts.maxTimestamp, abortedSum};
}

const Checksums::OfSegment* Checksums::find(const SegmentFacts& facts) const {
  const auto found = segments.find(facts.base);
  return found != segments.end() && found->second.bytes == facts.size ? &found->second : nullptr;
}

Checksums readChecksums(FileSystem& files, const std::string& directory) {
  const std::string path = fmt::format("{}/{}", directory, kChecksumsFile);
  Checksums found;
  if (!files.exists(path)) return found;
  forEachCheckedLine(files.readFile(path, 1_GiB), [&](std::string_view line) {
    const auto number = [&] { return parseNumber(takeWord(line), INT64_MAX).value_or(-1); };
    const std::string_view kind = takeWord(line);
    const int64_t first = number();
    if (kind == "gaps") found.gapsEnd = Offset(first);
    if (kind == "epochs") found.epochs = static_cast<uint32_t>(first);
    if (kind == "segment")
      found.segments[Offset(first)] = {static_cast<uint64_t>(number()), WallMs(number()),
                                       static_cast<uint32_t>(number())};
    return true;
  });
  return found;
}

void writeChecksums(FileSystem& files, const std::string& directory, const Checksums& checksums) try {
  const Offset gapsEnd = gapsBelow(files, directory);  // the largest offset if that file is being written
  std::string text = fmt::format("gaps {}\n", gapsEnd == Offset(INT64_MAX) ? Offset(0) : gapsEnd);
  if (checksums.epochs) text += fmt::format("epochs {}\n", *checksums.epochs);
  for (const auto& [base, segment] : checksums.segments)
    text += fmt::format("segment {} {} {} {}\n", base, segment.bytes, segment.maxTimestamp, segment.aborted);
  text += crcLine(text);
  const FileRef file = files.open(fmt::format("{}/{}", directory, kChecksumsFile), OpenMode::create);
  file->write(0, asBytes(text));
  if (file->size() > text.size()) file->truncate(text.size());
} catch (const kj::Exception& reason) {
  if (!isNoSpace(reason)) throw;
}

}  // namespace mq::storage
