#include "storage/accept_loss.h"

#include <kj/debug.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/crc32c.h"
#include "record/builder.h"
#include "storage/checksums.h"
#include "storage/clean_job.h"
#include "storage/damage.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/identity_file.h"
#include "storage/leader_epochs.h"
#include "storage/lost_markers.h"
#include "storage/producer_replay.h"
#include "storage/segment_check.h"
#include "storage/set_aside.h"

namespace mq::storage {
namespace {

class DamagedLog {
 public:
  DamagedLog(FileSystem& files, std::string directory) : files_(files), directory_(std::move(directory)) {}

  std::vector<OffsetRange> giveUpDamage() {
    const std::set<Offset> bases = offsetsOfFiles(kLogSuffix);
    for (const Offset base : bases) {
      const auto next = bases.upper_bound(base);
      check(base, next == bases.end() ? std::nullopt : std::optional(*next));
    }
    if (damaged_.empty()) return {};
    const std::optional<ProducerState> latest = stateAfter(damaged_.back().damage.back().offsets.end);
    auto markers = transactions_.find(aborted_, latest ? &*latest : nullptr);
    if (!markers || (transactions_.wasAnyOpen() && !knowsAborted_))
      refuse("a transaction may have ended among the damaged batches, and its outcome is unknown");
    markers_ = std::move(*markers);
    std::vector<OffsetRange> lost;
    for (const DamagedSegment& segment : damaged_) {
      replace(segment);
      for (const Damage& damage : segment.damage) lost.push_back(damage.offsets);
    }
    return lost;
  }

 private:
  struct DamagedSegment {
    SegmentFacts facts;
    std::vector<Damage> damage;
  };
  static constexpr Offset kUnknownEnd{INT64_MAX};

  [[noreturn]] void refuse(const std::string& why) const {
    const std::string text =
        fmt::format("{}: {}. Restore the segment, or trim the partition; see: mq help recovery", directory_, why);
    throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(text.c_str()));
  }

  std::set<Offset> offsetsOfFiles(std::string_view suffix) const {
    std::set<Offset> offsets;
    for (const DirectoryEntry& entry : files_.list(directory_))
      if (const auto name = parseFileName(entry.name); name && name->suffix == suffix) offsets.insert(name->base);
    return offsets;
  }

  std::string readIfThere(const std::string& path) const {
    return files_.exists(path) ? files_.readFile(path, 1024_MiB) : "";
  }

  // The checkpoint may be older than the batches, unless the node has found damage in this segment and has sealed it.
  std::vector<EpochStart> epochsToCheck(const SegmentFacts& facts, bool isSealed) const {
    const std::string text = readIfThere(fmt::format("{}/{}", directory_, kLeaderEpochFile));
    const Result<LeaderEpochs> epochs = LeaderEpochs::decode(text);
    const auto isInside = [&](Offset at) { return at >= facts.base && at < facts.end; };
    const bool isCurrent = isSealed && std::ranges::any_of(checksums_.damaged, isInside) && !checksums_.epochsFall &&
                           checksums_.epochs == crc32c(asBytes(text));
    return epochs && isCurrent ? epochs->entries() : std::vector<EpochStart>();
  }

  CheckedPiece checkWhole(const File& log, const SegmentFacts& facts, const BatchRules& rules) const try {
    return checkPiece(files_, directory_, log, facts, {0, facts.base}, facts.size, rules);
  } catch (const kj::Exception& reason) {
    refuse(describe(reason) + ". For bad sectors, a copy of the file by ddrescue will do");
  }

  void check(Offset base, std::optional<Offset> next) {
    const FileRef log = files_.open(filePath(directory_, base, kLogSuffix), OpenMode::read);
    const SegmentSummary* noted = checksums_.find(base, log->size());
    SegmentFacts facts{.base = base,
                       .end = next.value_or(noted != nullptr ? noted->facts.end : kUnknownEnd),
                       .size = log->size(),
                       .maxTimestampOffset = base};
    const bool isDense = base >= gapsEnd_;
    if (const SegmentSummary* known = notedIfDamaged(files_, directory_, checksums_, base, facts.size);
        known != nullptr && !isDense)
      facts.end = std::min(facts.end, known->facts.end);
    CheckedPiece checked = checkWhole(*log, facts, {isDense, epochsToCheck(facts, next.has_value())});
    const SegmentPlace end = checked.next;
    std::vector<Damage>& damaged = checked.damage;
    if (isDense && next && end.offset < *next) damaged.push_back({facts.size, {end.offset, *next}, "", facts.size});

    SegmentPlace at{0, base};
    const auto walkTo = [&](uint64_t position) {
      scanSegment(*log, base, {.from = at.position, .nextOffset = at.offset, .sizeMax = position, .withRecords = false},
                  [this](const record::BatchView& batch, uint64_t) { transactions_.addBatch(batch); });
    };
    for (const Damage& damage : damaged) {
      if (damage.offsets.end == kUnknownEnd)
        refuse(fmt::format("the end of its last segment is damaged, from offset {} on", damage.offsets.first));
      // Where offsets have gaps, the batch before it may be the one whose offset is wrong.
      const ScanOptions one{.from = damage.position, .nextOffset = damage.offsets.first, .until = damage.position + 1};
      if (damage.offsets.end <= damage.offsets.first ||
          (!isDense && scanSegment(*log, base, one).stop == ScanStop::offsetsBackwards))
        refuse(fmt::format("the offsets of the segment {} are out of order", base));
      walkTo(damage.position);
      transactions_.addDamage(damage.offsets);
      at = {damage.endPosition, damage.offsets.end};
    }
    walkTo(facts.size);
    if (!damaged.empty()) damaged_.push_back({facts, std::move(damaged)});

    const std::string bytes = readIfThere(filePath(directory_, base, kTransactionIndexSuffix));
    const std::vector<AbortedTransaction> entries = decodeTransactionIndex(asBytes(bytes), base, facts.end).entries;
    const auto summary = checksums_.segments.find(base);
    const bool matches = summary != checksums_.segments.end() && summary->second.abortedSum == sumOf(entries);
    knowsAborted_ &= damaged_.empty() || facts.size == 0 || (matches && (next || noted != nullptr));
    // The offsets up to the next segment may belong to one that is missing, whose index this is not.
    if (isDense && next && end.offset < *next) knowsAborted_ &= matches && summary->second.facts.end == *next;
    aborted_.insert(aborted_.end(), entries.begin(), entries.end());
  }

  std::optional<ProducerState> stateAfter(Offset offset) const {
    const std::set<Offset> snapshots = offsetsOfFiles(kSnapshotSuffix);
    for (const Offset at : std::views::reverse(snapshots)) {
      ProducerState state;
      if (at >= offset &&
          state.decodeSnapshot(asBytes(readSnapshotFile(files_, filePath(directory_, at, kSnapshotSuffix)))))
        return state;
    }
    return std::nullopt;
  }

  Buffer batchesInPlaceOf(OffsetRange offsets) const {
    const Result<LeaderEpochs> epochs =
        LeaderEpochs::decode(readIfThere(fmt::format("{}/{}", directory_, kLeaderEpochFile)));
    const auto epochOf = [&](Offset at) { return epochAt(epochs ? epochs->entries() : std::vector<EpochStart>(), at); };
    Buffer all;
    for (Offset at = offsets.first; at < offsets.end;) {
      const auto marker = markers_.lower_bound(at);
      const Offset until = marker == markers_.end() ? offsets.end : std::min(marker->first, offsets.end);
      Buffer batch;
      if (until > at) {
        record::BatchBuilder builder({.baseOffset = at, .leaderEpoch = epochOf(at)});
        builder.setLastOffset(until - 1);
        record::Workspace workspace;
        batch = builder.build(workspace);
      } else {
        const auto& [producer, epoch, commits] = marker->second;
        batch = record::endTxnMarker(commits ? record::ControlType::commit : record::ControlType::abort, producer,
                                     epoch, 0, kNoTimestamp, at);
        storeBigEndian<int32_t>(batch.data() + record::Layout::kLeaderEpoch, epochOf(at).value());
      }
      at = std::max(until, at + 1);
      all.insert(all.end(), batch.begin(), batch.end());
    }
    return all;
  }

  // Writes the segment without its damage into a file that a recovery would remove. Returns that file's path.
  std::string writeWithoutDamage(const DamagedSegment& segment) const {
    const FileRef log = files_.open(filePath(directory_, segment.facts.base, kLogSuffix), OpenMode::read);
    std::string path = log->path() + std::string(kCleanedSuffix);
    removeUnlessGone(files_, path);
    const FileRef copy = files_.open(path, OpenMode::createNew);
    uint64_t from = 0, to = 0;
    const auto copyUpTo = [&](uint64_t end) {
      for (Buffer piece; from < end; from += piece.size(), to += piece.size()) {
        piece.resize(std::min<uint64_t>(end - from, 1_MiB));
        KJ_REQUIRE(log->read(from, piece) == piece.size(), "the file has become shorter", log->path().c_str());
        copy->write(to, Bytes(piece));
      }
    };
    for (const Damage& damage : segment.damage) {
      copyUpTo(damage.position);
      if (damage.endPosition > damage.position)
        copyAside(files_, *log, damage.position, damage.endPosition,
                  filePath(directory_, damage.offsets.first, kCutSuffix));
      const Buffer batches = batchesInPlaceOf(damage.offsets);
      copy->write(to, Bytes(batches));
      from = damage.endPosition;
      to += batches.size();
    }
    copyUpTo(segment.facts.size);
    copy->sync();
    return path;
  }

  void replace(const DamagedSegment& segment) {
    const Offset base = segment.facts.base;
    const std::string rewritten = writeWithoutDamage(segment);
    for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix})
      removeUnlessGone(files_, filePath(directory_, base, suffix));
    files_.syncDirectory(directory_);
    files_.rename(rewritten, filePath(directory_, base, kLogSuffix));
    files_.syncDirectory(directory_);
    // Last, because a second run needs the summary. A start does not trust that of a file which has changed.
    checksums_.segments.erase(base);
    std::erase_if(checksums_.snapshots, [&](const auto& snapshot) { return snapshot.segment.facts.base == base; });
    files_.replaceFile(fmt::format("{}/{}", directory_, kChecksumsFile), checksums_.encode());
  }

  FileSystem& files_;
  const std::string directory_;
  Checksums checksums_ = readChecksums(files_, directory_);
  const Offset gapsEnd_ = gapsBelow(files_, directory_);
  std::vector<DamagedSegment> damaged_;
  LostMarkers transactions_;
  std::vector<AbortedTransaction> aborted_;
  bool knowsAborted_ = true;  // from the first damaged segment on
  std::map<Offset, LostMarkers::Marker> markers_;
};

}  // namespace

std::vector<OffsetRange> acceptLoss(FileSystem& files, const std::string& directory) {
  const IdentityFile identity(files, directory + "/..");
  KJ_REQUIRE(identity.exists(), "this partition is not in a data directory of mq", directory.c_str());
  const std::unique_ptr<FileLock> lock = identity.lockDirectory();
  KJ_REQUIRE(!identity.read().mayHaveJournals(), "the node has crashed; start it and stop it first", directory.c_str());
  return DamagedLog(files, directory).giveUpDamage();
}

}  // namespace mq::storage
