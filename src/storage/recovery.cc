#include "storage/recovery.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/wording.h"
#include "record/batch.h"
#include "runtime/coro.h"
#include "runtime/shortage.h"
#include "runtime/tasks.h"
#include "storage/append_time.h"
#include "storage/batch_walk.h"
#include "storage/checksums.h"
#include "storage/clean_job.h"
#include "storage/epoch_check.h"
#include "storage/file_names.h"
#include "storage/partition_metadata.h"
#include "storage/producer_replay.h"
#include "storage/replacements.h"
#include "storage/resumed_scan.h"
#include "storage/segment_check.h"
#include "storage/uncached_file.h"

namespace mq::storage {
namespace {

using record::BatchView;

constexpr size_t kEpochFileBytesMax = 16_MiB;
constexpr size_t kMetadataBytesMax = 64_KiB;

// What the directory holds, as names.
struct Found {
  std::vector<Offset> bases;  // of .log files, growing
  std::vector<Offset> snapshots;
  std::vector<std::string> orphans;  // derived files without a log
};

class Recovery {
 public:
  Recovery(FileSystem& files, const std::string& directory, const RecoverySettings& settings,
           RecoveryProgress* progress)
      : files_(files), directory_(directory), settings_(settings), progress_(progress) {}

  RecoveredLog run() {
    log_.exists = files_.exists(directory_);
    log_.start = log_.end = settings_.start;
    if (!log_.exists) return std::move(log_);
    checkMetadata();
    if (log_.damage) return std::move(log_);
    checksums_ = readChecksums(files_, directory_);
    loadGaps();
    log_.gapsEnd = gapsBelow_;
    log_.scrub = checksums_.scrub;
    log_.epochsFall = checksums_.epochsFall;
    log_.damagedBefore = checksums_.damaged;
    std::vector<DirectoryEntry> entries = files_.list(directory_);
    changedNames_ |= finishReplacements(files_, directory_, entries, log_.notes);
    if (changedNames_) entries = files_.list(directory_);
    Found found = survey(entries);
    entries_ = std::move(entries);
    dropBelowStart(found);

    if (!found.bases.empty() && found.bases.front() > settings_.start && settings_.mark > settings_.start) {
      damage(
          "{}: the log starts at offset {}, but its first segment is {}: the records in between are missing. "
          "If no replica has them, trim the partition before offset {}; see: mq help recovery",
          directory_, settings_.start, fileName(found.bases.front(), kLogSuffix), found.bases.front());
    }
    size_t first = firstToScan(found.bases);
    const bool clean = settings_.clean && !found.bases.empty() && found.bases.back() <= settings_.mark;
    size_t trusted = clean ? found.bases.size() - 1 : first;
    loadEpochs(std::span(found.bases).first(clean ? found.bases.size() : first));
    for (size_t i = 0; i < trusted && !log_.damage; ++i) inspect(found.bases[i], found.bases[i + 1]);
    assignEpochs();
    if (!log_.damage && !found.bases.empty() && !(clean && resumeClean(found.bases.back()))) {
      log_.segments.resize(std::min(first, log_.segments.size()));
      log_.end = log_.segments.empty() ? settings_.start : log_.segments.back().facts.end;
      scanFrom(found.bases, first);
      assignEpochs();
    }
    if (const auto& noted = checksums_.unconfirmed; noted && noted->offsets.end == log_.end) {
      log_.lastBatch = log_.lastBatch.value_or(*noted);
      log_.doubtsLastEpoch = true;
    }
    if (!log_.damage) settleEnd();
    if (log_.damage) return std::move(log_);
    for (const std::string& name : found.orphans) {  // not before: they may be what shows the damage
      note("{}/{} has no log and is removed", directory_, name);
      removeFile(name);
    }
    checkTransactions();
    for (const RecoveredSegment& segment : log_.segments) checkKnownDamage(segment.facts);
    if (log_.wasClean) noteFinalSnapshot();
    // A log that began anew may have been given the producers of the records before its start.
    if (found.bases.empty())
      log_.producers = rebuildProducers(files_, directory_, {}, log_.end, settings_.now, lastDamaged_);
    removeUselessSnapshots(found);
    dateActiveSegment();
    finishEpochs();
    finishChecksums();
    if (!log_.wasClean) syncLastChanges();
    if (changedNames_) files_.syncDirectory(directory_);
    return std::move(log_);
  }

 private:
  template <class... Args>
  void note(fmt::format_string<Args...> format, Args&&... args) {
    log_.notes.push_back(fmt::format(format, std::forward<Args>(args)...));
  }
  template <class... Args>
  void damage(fmt::format_string<Args...> format, Args&&... args) {
    if (!log_.damage) log_.damage = fmt::format(format, std::forward<Args>(args)...);
  }
  std::string pathOf(Offset base, std::string_view suffix) const { return filePath(directory_, base, suffix); }
  void removeFile(const std::string& name) {
    files_.remove(directory_ + "/" + name);
    changedNames_ = true;
  }
  void renameFile(const std::string& from, const std::string& to) {
    files_.rename(directory_ + "/" + from, directory_ + "/" + to);
    changedNames_ = true;
  }

  void checkMetadata() {
    if (!settings_.topic) return;
    std::string path = directory_ + "/" + std::string(kPartitionMetadataFile);
    std::string problem = "is missing";
    if (files_.exists(path)) {
      const std::string text = files_.readFile(path, kMetadataBytesMax);
      auto topic = decodePartitionMetadata(text);
      if (topic && *topic == *settings_.topic) return;
      if (namesOtherTopic(text, *settings_.topic))
        return damage("{} belongs to topic id {}, not to {}", directory_, *topic, *settings_.topic);
      problem = "is damaged (" + (topic ? "one character of the topic id" : topic.failure().message) + ")";
    }
    unlessFull([&] { files_.replaceFile(path, encodePartitionMetadata(*settings_.topic)); });
    note("{} {} and was rebuilt", path, problem);
  }

  Found survey(const std::vector<DirectoryEntry>& entries) {
    Found found;
    std::vector<std::string> derived;
    for (const DirectoryEntry& entry : entries) {
      if (entry.isDirectory) continue;
      auto name = parseFileName(entry.name);
      if (!name) continue;
      if (name->suffix == kLogSuffix) {
        found.bases.push_back(name->base);
        modified_[name->base] = modifiedTimeOf(entry, settings_.now);
      } else if (name->suffix == kSnapshotSuffix) {
        found.snapshots.push_back(name->base);
      } else if (name->suffix == kOffsetIndexSuffix || name->suffix == kTimeIndexSuffix ||
                 name->suffix == kTransactionIndexSuffix) {
        derived.push_back(entry.name);
      }
    }
    for (const std::string& name : derived) {
      const Offset base = parseFileName(name)->base;
      if (std::ranges::binary_search(found.bases, base)) continue;
      found.orphans.push_back(name);
      if (name.ends_with(kTransactionIndexSuffix)) lostBases_.push_back(base);
    }
    return found;
  }

  // What a stop left over of segments that the stored start had passed.
  void dropBelowStart(Found& found) {
    while (found.bases.size() > 1 && found.bases[1] <= settings_.start) {
      note("{} lies below the log start {} and is removed", pathOf(found.bases.front(), kLogSuffix), settings_.start);
      removeFiles(files_, directory_, found.bases.front(), "");
      changedNames_ = true;
      found.bases.erase(found.bases.begin());
    }
  }

  // The offset in the file `compacted` only grows.
  void loadGaps() {
    gapsBelow_ = settings_.gapsAllowed ? Offset(INT64_MAX) : gapsBelow(files_, directory_);
    if (gapsBelow_ >= checksums_.gapsEnd) return;
    gapsBelow_ = checksums_.gapsEnd;
    const std::string path = directory_ + "/" + std::string(kCompactedFile);
    unlessFull([&] { files_.replaceFile(path, fmt::format("{}\n", gapsBelow_)); });
    note("{} was missing or out of date, and was rebuilt", path);
  }

  // `trusted`: the segments whose epochs come from the file.
  void loadEpochs(std::span<const Offset> trusted) {
    std::string path = directory_ + "/" + std::string(kLeaderEpochFile);
    if (!files_.exists(path)) {
      epochsLost_ = true;
      return;
    }
    const std::string text = files_.readFile(path, kEpochFileBytesMax);
    const uint32_t sum = crc32c(asBytes(text));
    auto decoded = LeaderEpochs::decode(text);
    if (decoded && checksums_.epochs.value_or(sum) != sum &&
        !epochsAgree(files_, directory_, decoded->entries(), trusted, settings_.start))
      decoded = Failure(Error::corruptMessage, "the batches have other epochs");
    if (decoded) {
      log_.epochsSum = sum;
      log_.epochs = std::move(*decoded);
      epochsOnDisk_ = log_.epochs.entries();
      epochsLost_ = log_.epochs.entries().empty();
    } else {
      note("{} is damaged ({}) and is rebuilt", path, decoded.failure().message);
      removeFile(std::string(kLeaderEpochFile));
      epochsLost_ = true;
    }
  }

  // The segment that holds what is just below the mark: what lies before it was sealed and is safe whole, with its
  // indexes.
  size_t firstToScan(const std::vector<Offset>& bases) const {
    auto behind = std::ranges::lower_bound(bases, settings_.mark);
    return behind == bases.begin() ? 0 : static_cast<size_t>(behind - bases.begin()) - 1;
  }

  void add(const SegmentFacts& facts) {
    const WallMs lastAppend = appendTimeOf(facts.maxTimestamp, modified_.at(facts.base));
    log_.segments.push_back({.facts = facts, .firstAppend = lastAppend, .lastAppend = lastAppend});
    log_.end = facts.end;
  }

  // From its first batch, or else from its file. The time decides when the segment is rolled.
  void dateActiveSegment() {
    if (log_.segments.empty()) return;
    RecoveredSegment& active = log_.segments.back();
    if (active.facts.size == 0) {
      active.firstAppend = kNoTimestamp;
      return;
    }
    const FileRef file = files_.open(pathOf(active.facts.base, kLogSuffix), OpenMode::read);
    HeaderWalk walk(*file, 0, active.facts.size);
    const auto first = walk.current();
    const bool isTrue = first && first->maxTimestamp() >= kCredibleFrom && first->maxTimestamp() <= active.lastAppend;
    active.firstAppend = appendTimeOf(isTrue ? first->maxTimestamp() : file->created(), active.lastAppend);
  }

  // Those above the log end, and those inside a segment at which no recovery will begin.
  void removeUselessSnapshots(const Found& found) {
    const auto above = std::ranges::upper_bound(found.snapshots, log_.end);
    for (auto at = found.snapshots.begin(); at != found.snapshots.end(); ++at) {
      const bool isSuperseded = !log_.snapshots.empty() && *at != log_.snapshots.back().segment.facts.end &&
                                *at > std::max(log_.start, gapsBelow_) && !std::ranges::binary_search(found.bases, *at);
      if (at >= above) removeFile(fileName(*at, kSnapshotSuffix));
      if (at < above && isSuperseded) files_.remove(pathOf(*at, kSnapshotSuffix));  // a crash may bring it back
    }
  }

  // As it was before any repair.
  const DirectoryEntry* entryOf(Offset base, std::string_view suffix) const {
    const std::string name = fileName(base, suffix);
    const auto at = std::ranges::lower_bound(entries_, name, {}, &DirectoryEntry::name);
    return at != entries_.end() && at->name == name ? &*at : nullptr;
  }

  bool hasSize(Offset base, std::string_view suffix, uint64_t size) const {
    const DirectoryEntry* entry = entryOf(base, suffix);
    return entry != nullptr && entry->size == size;
  }

  // What `checksums` says of the segment. Null if its file has been written since, unless it has known damage:
  // checkKnownDamage() reads it then.
  const SegmentSummary* unchanged(Offset base) const {
    const DirectoryEntry& file = *entryOf(base, kLogSuffix);
    const SegmentSummary* noted = checksums_.find(base, file.size);
    if (noted != nullptr && file.modified > WallMs(0) && noted->facts.modified == file.modified) return noted;
    return notedIfDamaged(files_, directory_, checksums_, base, file.size);
  }

  // Takes the counts of a sealed segment's index entries from `checksums`, if its files have those sizes.
  void adoptNoted(RecoveredSegment& segment) const {
    const Offset base = segment.facts.base;
    const SegmentSummary* noted = unchanged(base);
    if (noted == nullptr || !hasSize(base, kTransactionIndexSuffix, noted->aborted * AbortedTransaction::kBytes))
      return;
    segment.isVerified = false;
    segment.aborted = noted->aborted;
    segment.abortedSum = noted->abortedSum;
    if (noted->indexes && hasSize(base, kOffsetIndexSuffix, noted->indexes->offsetEntries * OffsetIndexEntry::kBytes) &&
        hasSize(base, kTimeIndexSuffix, noted->indexes->timeEntries * TimeIndexEntry::kBytes))
      segment.indexes = noted->indexes;
  }

  // The largest timestamp comes from the time index, and retention deletes by it.
  SegmentFacts factsOf(Offset base, std::string* problem, ScanStop* stop = nullptr) {
    if (const SegmentSummary* noted = unchanged(base)) return noted->facts;
    SegmentFacts facts = inspectSegment(files_, directory_, base, problem, stop);
    const SegmentSummary* noted = checksums_.find(base, facts.size);
    if (noted == nullptr || noted->facts.maxTimestamp == facts.maxTimestamp) return facts;
    const std::string index = pathOf(base, kTimeIndexSuffix);
    if (!files_.exists(index)) return facts;
    note("{} does not match its checksum, and is rebuilt", index);
    removeFile(fileName(base, kTimeIndexSuffix));
    return inspectSegment(files_, directory_, base, problem, stop);
  }

  // A sealed segment whose last batches fail their checksum can be repaired, and its other batches served. Without a
  // note in `checksums`, its end and its largest timestamp are taken to be as high as they can be.
  SegmentFacts factsDespiteDamage(SegmentFacts good, Offset next) {
    checksums_.damaged.push_back(good.base);
    if (const SegmentSummary* noted = unchanged(good.base)) return noted->facts;
    good.end = next;
    good.size = entryOf(good.base, kLogSuffix)->size;
    good.maxTimestamp = std::max(good.maxTimestamp, modified_.at(good.base));
    return good;
  }

  // Among the gaps of compaction, the next segment does not show that. A compaction would have rewritten the indexes.
  bool hasLostItsEnd(const SegmentFacts& facts) {
    const auto noted = checksums_.segments.find(facts.base);
    if (noted == checksums_.segments.end() || noted->second.facts.size <= facts.size ||
        !indexesReachFurther(files_, directory_, facts))
      return false;
    damage("{} has only {} of its {} bytes", pathOf(facts.base, kLogSuffix), facts.size, noted->second.facts.size);
    return true;
  }

  void damageByOverlap(Offset end, Offset next) {
    damage(
        "{} overlaps the segment before it, which ends at offset {}. If this directory is a copy, make it again "
        "without the files of an earlier copy, as rsync --delete does",
        pathOf(next, kLogSuffix), end);
  }

  // A sealed segment below the mark: its batches have to lead to its end, and its end to the next segment.
  void inspect(Offset base, Offset next) {
    std::string problem;
    ScanStop stop = ScanStop::end;
    SegmentFacts facts = factsOf(base, &problem, &stop);
    if (stop == ScanStop::badCrc) {
      facts = factsDespiteDamage(facts, next);
    } else if (!problem.empty()) {
      return damage("{} is damaged below the recovery point {}, after offset {}: {}", pathOf(base, kLogSuffix),
                    settings_.mark, facts.end, problem);
    }
    if (facts.end > next) return damageByOverlap(facts.end, next);
    if (!joins(facts.end, next)) {
      return damage("{} ends at offset {}, but the next segment is {}: {} missing", pathOf(base, kLogSuffix), facts.end,
                    fileName(next, kLogSuffix), counted(next - facts.end, "record is", "records are"));
    }
    if (facts.end < next && hasLostItsEnd(facts)) return;
    if (epochsLost_) {
      FileRef log = files_.open(pathOf(base, kLogSuffix), OpenMode::read);
      const auto take = [&](const BatchView& batch, uint64_t) { scannedEpochs_.add(batch, batch.baseOffset()); };
      if (!checkPiece(files_, directory_, *log, facts, {0, base}, facts.size, {base >= gapsBelow_}, take)
               .damage.empty())
        checksums_.damaged.push_back(base);
    }
    add(facts);
    adoptNoted(log_.segments.back());
  }

  std::vector<SegmentFacts> factsBelow(Offset base) const {
    std::vector<SegmentFacts> facts;
    for (const RecoveredSegment& segment : log_.segments) {
      if (segment.facts.base < base) facts.push_back(segment.facts);
    }
    return facts;
  }

  // After a clean stop: the active segment's batches from its last index entry on, and the
  // snapshot at its end. False: something is not as a clean stop leaves it, and the segment is scanned.
  bool resumeClean(Offset base) {
    if (epochsLost_ && settings_.mark > settings_.start) return false;
    std::string problem;
    SegmentFacts facts = factsOf(base, &problem);
    if (!problem.empty() || facts.end != settings_.mark) return false;
    const bool hasKnownDamage = std::ranges::any_of(checksums_.damaged, [&](Offset at) { return at >= base; });
    if (!hasKnownDamage && !lastBatchGood(facts)) return false;
    if (log_.segments.empty() ? false : !joins(log_.segments.back().facts.end, base)) return false;
    std::string snapshot = pathOf(facts.end, kSnapshotSuffix);
    if (facts.end.value() > 0) {
      if (!files_.exists(snapshot)) return false;
      const std::string bytes = readSnapshotFile(files_, snapshot);
      if (!log_.producers.decodeSnapshot(asBytes(bytes))) return false;
      finalSnapshotSum_ = crc32c(asBytes(bytes));
    }
    add(facts);
    if (facts.size > 0) unlessFull([&] { checkActiveIndexes(log_.segments.back()); });
    log_.wasClean = true;
    return true;
  }

  void checkActiveIndexes(RecoveredSegment& active) {
    const SegmentSummary* noted = unchanged(active.facts.base);
    const IndexCounts counts =
        checkSegment(files_, {directory_, noted != nullptr ? *noted : active.summary(), settings_.indexIntervalBytes})
            .indexes;
    if (!counts.mended.empty())
      note("the indexes of {} were rebuilt: {}", pathOf(active.facts.base, kLogSuffix), counts.mended);
    if (counts.maxTimestamp > active.facts.maxTimestamp) {
      active.facts.maxTimestamp = counts.maxTimestamp;
      active.facts.maxTimestampOffset = counts.maxTimestampOffset;
    }
    active.indexes = counts;
  }

  void noteFinalSnapshot() {
    for (const RecoveredSegment& segment : log_.segments)
      if (segment.facts.size > 0 && segment.facts.end == log_.end && segment.abortedUnwritten.empty())
        log_.snapshots.push_back({finalSnapshotSum_, segment.summary()});
  }

  // After a clean stop, a scan means that something is wrong, so it reads the whole segment.
  std::optional<ResumedScan> resumeIn(Offset base) {
    if (settings_.clean || epochsLost_ || checksums_.epochs != log_.epochsSum) return std::nullopt;
    for (const Checksums::OfSnapshot& snapshot : std::views::reverse(checksums_.snapshots)) {
      if (snapshot.segment.facts.base != base || snapshot.segment.facts.end > settings_.mark) continue;
      if (auto resumed = resumeScan(files_, directory_, snapshot, epochsOnDisk_)) return resumed;
    }
    return std::nullopt;
  }

  // Compaction leaves gaps, but in none of them the transaction index that every sealed segment has.
  bool joins(Offset end, Offset next) const {
    if (end >= next || next > gapsBelow_) return end == next;
    return std::ranges::none_of(lostBases_, [&](Offset base) { return base >= end && base < next; });
  }

  bool lastBatchGood(const SegmentFacts& facts) {
    if (facts.size == 0) return true;
    FileRef log = files_.open(pathOf(facts.base, kLogSuffix), OpenMode::read);
    uint64_t from = 0;
    std::string indexPath = pathOf(facts.base, kOffsetIndexSuffix);
    if (files_.exists(indexPath)) {
      FileRef index = files_.open(indexPath, OpenMode::read);
      size_t entries = index->size() / OffsetIndexEntry::kBytes;
      // The last entry's batch is at most one interval before the end, or the last itself.
      if (entries > 0) from = FileEntries<OffsetIndexEntry>(index.get(), entries, facts.base).at(entries - 1).position;
      if (from >= facts.size) return false;
    }
    ScanResult scan = scanSegment(*log, facts.base, {.from = from, .nextOffset = facts.base, .sizeMax = facts.size});
    return scan.stop == ScanStop::end && scan.nextOffset == facts.end;
  }

  // From the segment that holds the mark on.
  void scanFrom(const std::vector<Offset>& bases, size_t first) {
    if (bases.empty()) return;
    std::optional<ResumedScan> resumed = resumeIn(bases[first]);
    if (resumed) log_.snapshots.push_back(resumed->snapshot);
    log_.producers = resumed ? std::move(resumed->producers)
                             : rebuildProducers(files_, directory_, factsBelow(bases[first]), bases[first],
                                                settings_.now, lastDamaged_);
    log_.epochs.truncateFromEnd(resumed ? resumed->snapshot.segment.facts.end : bases[first]);
    for (size_t i = first; i < bases.size(); ++i) {
      Offset base = bases[i];
      if (i > 0 && !joins(log_.end, base)) {
        if (log_.end > base && base < settings_.mark) return damageByOverlap(log_.end, base);
        if (log_.end < settings_.mark) {
          return damage(
              "{} begins at offset {}, but the log before it ends at {}: {} missing below the recovery point {}",
              pathOf(base, kLogSuffix), base, log_.end, counted(base - log_.end, "record is", "records are"),
              settings_.mark);
        }
        note("{}: records [{}, {}) are missing above the recovery point {}", directory_, log_.end, base,
             settings_.mark);
        return setAside(bases, i);
      }
      if (i > first && base >= settings_.mark) restoreSnapshot(base);
      if (!scanOne(base, i + 1 == bases.size(), std::exchange(resumed, std::nullopt)))
        return log_.damage ? void() : setAside(bases, i + 1);
    }
  }

  // A crash may have come before the snapshot of a roll was durable. Once the segments before it are deleted, only that
  // snapshot knows their producers.
  void restoreSnapshot(Offset base) {
    const std::string path = pathOf(base, kSnapshotSuffix);
    const bool isSound = files_.exists(path) && ProducerState().decodeSnapshot(asBytes(readSnapshotFile(files_, path)));
    unlessFull([&] {
      const FileRef file = files_.open(path, OpenMode::create);
      if (!isSound) {
        file->truncate(0);
        file->write(0, Bytes(log_.producers.encodeSnapshot()));
      }
      file->sync();
    });
    changedNames_ = true;
  }

  void assignEpochs() {
    std::vector<EpochStart> noted = epochsOnDisk_;
    const bool matchesChecksum = log_.epochsSum == checksums_.epochs;
    if (const std::vector<EpochStart>& active = checksums_.activeEpochs; matchesChecksum && !active.empty()) {
      std::erase_if(noted, [&](const EpochStart& entry) { return entry.start >= active.front().start; });
      noted.insert(noted.end(), active.begin(), active.end());
    }
    std::ranges::copy(scannedEpochs_.assignTo(log_.epochs, {noted, matchesChecksum}, log_.epochsFall),
                      std::back_inserter(checksums_.damaged));
    if (const auto& last = log_.lastBatch; last && log_.epochs.latest()) {
      const LeaderEpoch expected = epochAt(noted, last->offsets.first);
      log_.doubtsLastEpoch = log_.epochs.entries().back().start >= last->offsets.first ||
                             log_.epochs.latest() != last->epoch || expected > last->epoch;
    }
  }

  // No state may come from such a batch, or readers could take aborted records for committed ones.
  bool hasReplayedDamage() {
    if (lastDamaged_ < log_.start) return false;
    damage("the batch at offset {} of {} is damaged, so the state of its producers and transactions is unknown",
           *lastDamaged_, directory_);
    return true;
  }

  // Damage among the trimmed records is passed over. So is one batch outside any transaction, for the sake of a sole
  // replica. The log then counts as unreadable, so that another replica also replaces the state of that producer.
  void scanToMark(const File& log, SegmentFacts& facts, const BatchVisitor& take) {
    const auto takeBelowMark = [&](const BatchView& batch, uint64_t position) {
      if (batch.nextOffset() <= settings_.mark) take(batch, position);
    };
    while (facts.end < settings_.mark) {
      const ScanResult scan = scanSegment(log, facts.base,
                                          {.from = facts.size,
                                           .nextOffset = facts.end,
                                           .withRecords = false,
                                           .dense = facts.base >= gapsBelow_,
                                           .untilOffset = settings_.mark},
                                          takeBelowMark);
      if (facts.end >= settings_.mark || scan.stop == ScanStop::end) return;
      const SegmentFacts whole{.base = facts.base, .end = Offset(INT64_MAX), .size = scan.fileSize};
      SegmentPlace next = behindDamage(files_, directory_, log, whole, {scan.validEnd, scan.nextOffset});
      if (next.position == scan.fileSize) next.offset = settings_.mark;
      const bool isTrimmed = next.position < scan.fileSize && next.offset <= settings_.start;
      const auto plainEnd = scan.stop == ScanStop::badCrc && !isTrimmed && !settings_.clean
                                ? endOfPlainBatch(log, scan.validEnd)
                                : std::nullopt;
      if (plainEnd && plainEnd->position == next.position && plainEnd->offset == next.offset) {
        log_.unreadable = {facts.base, fmt::format("{} is damaged {}", log.path(), scan.problem)};
        facts.maxTimestamp = std::max(facts.maxTimestamp, modified_.at(facts.base));
        log_.lastBatch.reset();
      } else if (!isTrimmed) {
        return damage("{} is damaged below the recovery point {}, at byte {}, after offset {}: {}",
                      pathOf(facts.base, kLogSuffix), settings_.mark, scan.validEnd, facts.end, scan.problem);
      }
      checksums_.damaged.push_back(facts.end);
      facts.size = next.position;
      facts.end = next.offset;
    }
  }

  // False: the log ends in this segment, whatever follows.
  bool scanOne(Offset base, bool isLast, const std::optional<ResumedScan>& resumed) {
    FileRef log = files_.open(pathOf(base, kLogSuffix), OpenMode::readWrite);
    SegmentFacts facts = resumed ? resumed->snapshot.segment.facts : SegmentFacts{.base = base, .end = base};
    const uint64_t from = facts.size;
    ProducerReplay replay(log_.producers, modified_.at(base));
    std::vector<AbortedTransaction> aborted;
    if (resumed) aborted = resumed->aborted;
    auto take = [&](const BatchView& batch, uint64_t position) {
      if (auto entry = replay.add(batch)) aborted.push_back(*entry);
      scannedEpochs_.add(batch, facts.size > 0 ? facts.end : log_.end);
      log_.lastBatch = {{batch.baseOffset(), batch.nextOffset()}, batch.leaderEpoch(), batch.crc()};
      facts.end = batch.nextOffset();
      facts.size = position + batch.sizeBytes();
      if (batch.maxTimestamp() > facts.maxTimestamp) {
        facts.maxTimestamp = batch.maxTimestamp();
        facts.maxTimestampOffset = batch.lastOffset();
      }
    };
    const bool dense = base >= gapsBelow_;
    scanToMark(*log, facts, take);
    if (log_.damage || hasReplayedDamage()) {
      add(facts);
      return false;
    }
    // Up to the mark all was synced, first the names, then the bytes.
    if (const uint64_t size = log->size(); size > facts.size) {
      log->sync();
      const ReplayedTail& replayed = settings_.replayed;
      const uint64_t until = base == replayed.segment ? replayed.position : size;
      if (settings_.readsDisk && facts.size < until) log->evict(facts.size - facts.size % kLargestPageBytes, until);
    }
    const ScanResult scan = scanSegment(
        *log, base, {.from = facts.size, .nextOffset = facts.end, .withRecords = false, .dense = dense}, take);
    log_.scannedBytes += scan.validEnd - from;
    if (progress_ != nullptr) *progress_ += scan.fileSize;

    if (!isLast && !dense && facts.end < settings_.mark && hasLostItsEnd(facts)) return false;
    bool cut = scan.stop != ScanStop::end;
    if (cut) {
      uint64_t size = scan.fileSize;
      std::string kept = keepCutTail(files_, directory_, base, facts.size, facts.end);
      note("{} was truncated from {} to {} bytes, and the log ends at offset {}: {}. {}", pathOf(base, kLogSuffix),
           size, facts.size, facts.end, scan.problem,
           kept.empty() ? "The removed bytes were all zeros." : "The removed bytes are kept in " + kept);
      log_.cutBytes += size - facts.size;
      log->truncate(facts.size);
      log->sync();
      changedNames_ = true;
    }
    if (base >= settings_.mark) changedNames_ = true;
    facts.modified = log->modified();
    add(facts);
    RecoveredSegment& segment = log_.segments.back();
    // That nothing was aborted is written down when a segment is sealed, not before.
    if (isLast && aborted.empty() && entryOf(base, kTransactionIndexSuffix) == nullptr) {
      segment.aborted = 0;
    } else {
      writeAborted(segment, std::move(aborted));
    }
    unlessFull([&] {
      segment.indexes = resumed ? extendIndexes(files_, directory_, *resumed, facts, settings_.indexIntervalBytes)
                                : checkIndexes(files_, directory_, facts, settings_.indexIntervalBytes);
    });
    return !cut;
  }

  // False: the disk is full. What is derived must not keep a log from coming up.
  template <class Write>
  bool unlessFull(Write write) {
    try {
      write();
      return true;
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!isNoSpace(reason) || isShortage(reason)) kj::throwFatalException(kj::mv(reason));
      note("some index or checkpoint files of {} could not be written: {}", directory_, describe(reason));
      return false;
    }
  }

  // An empty index says that nothing was aborted, so an unfinished one must never be found: whole or not at all.
  void writeAborted(RecoveredSegment& segment, std::vector<AbortedTransaction> aborted) {
    std::string path = pathOf(segment.facts.base, kTransactionIndexSuffix);
    segment.aborted = aborted.size();
    segment.abortedSum = sumOf(aborted);
    bool written = unlessFull([&] {
      if (aborted.empty()) {
        FileRef file = files_.open(path, OpenMode::create);
        if (file->size() == 0) return;
        file->truncate(0);
        file->sync();
      } else {
        files_.replaceFile(path, asText(encodeIndex(aborted)));
      }
    });
    if (written) return;
    if (files_.exists(path)) files_.remove(path);
    segment.aborted = segment.abortedSum = 0;
    segment.abortedUnwritten = std::move(aborted);
  }

  // Each segment that was sealed or stopped cleanly has a transaction index, if only an empty one: where it is missing
  // or damaged it is made anew, since without it readers would take aborted records for committed ones.
  void checkTransactions() {
    for (RecoveredSegment& segment : log_.segments) {
      if (segment.aborted || segment.facts.size == 0) continue;
      const Offset base = segment.facts.base;
      const DirectoryEntry* index = entryOf(base, kTransactionIndexSuffix);
      if (index != nullptr) {
        segment.aborted =
            index->size == 0 ? 0 : checkTransactionIndex(files_, directory_, segment.facts, &segment.abortedSum);
        const SegmentSummary* noted = checksums_.find(base, segment.facts.size);
        if (segment.aborted && (noted == nullptr || noted->abortedSum == segment.abortedSum)) continue;
      }
      std::vector<AbortedTransaction> aborted =
          findAborted(files_, directory_, factsBelow(base), segment.facts, settings_.now, lastDamaged_);
      if (hasReplayedDamage()) return;
      bool missing = index == nullptr;
      if (!missing || !aborted.empty()) {
        note("{} {} and was rebuilt: {} aborted transactions", pathOf(base, kTransactionIndexSuffix),
             missing ? "is missing" : "is damaged", aborted.size());
      }
      writeAborted(segment, std::move(aborted));
    }
  }

  // The operator may have put a sound copy of the segment back.
  void checkKnownDamage(const SegmentFacts& facts) {
    if (std::ranges::none_of(checksums_.damaged, [&](Offset at) { return at >= facts.base && at < facts.end; })) return;
    try {
      const FileRef file = files_.open(pathOf(facts.base, kLogSuffix), OpenMode::read);
      const BatchRules rules{facts.base >= gapsBelow_,
                             log_.epochsFall ? std::vector<EpochStart>() : log_.epochs.entries()};
      const CheckedPiece checked =
          checkPiece(files_, directory_, UncachedFile(file, 0), facts, {0, facts.base}, facts.size, rules);
      std::ranges::copy(checked.damage, std::back_inserter(log_.damagedBatches));
      log_.epochsFall |= checked.epochsFall;
      if (progress_ != nullptr) *progress_ += facts.size;
    } catch (const kj::Exception& reason) {
      if (isShortage(reason)) throw;
      log_.unreadable = {facts.base, describe(reason)};
    }
  }

  void setAside(const std::vector<Offset>& bases, size_t from) {
    // Highest first: a crash on the way leaves no hole.
    for (size_t i = bases.size(); i-- > from;) {
      uint64_t size = files_.open(pathOf(bases[i], kLogSuffix), OpenMode::read)->size();
      std::string name = fileName(bases[i], kLogSuffix);
      std::string kept = name + std::string(kCutSuffix);
      for (int n = 1; files_.exists(directory_ + "/" + kept); ++n) kept = fmt::format("{}-{}{}", name, n, kCutSuffix);
      renameFile(name, kept);
      removeFiles(files_, directory_, bases[i], "");
      log_.cutBytes += size;
      note("{} lies after the end of the log at offset {}: its {} bytes are kept in {}", pathOf(bases[i], kLogSuffix),
           log_.end, size, kept);
    }
  }

  // The log start and the durable mark have to lie within what was found.
  void settleEnd() {
    if (!log_.segments.empty()) log_.start = std::max(log_.start, log_.segments.front().facts.base);
    if (log_.end >= log_.start && log_.end >= settings_.mark) return;
    if (log_.end < settings_.mark && settings_.mark > log_.start) {
      return damage("{} ends at offset {}, below its recovery point {}: {} missing", directory_, log_.end,
                    settings_.mark,
                    counted(settings_.mark - std::max(log_.end, log_.start), "record is", "records are"));
    }
    if (log_.end >= log_.start) return;
    note("{} ends at offset {}, below its log start offset {}: the log continues at its start offset", directory_,
         log_.end, log_.start);
    for (const RecoveredSegment& segment : log_.segments) removeFiles(files_, directory_, segment.facts.base, "");
    log_.segments.clear();
    log_.end = log_.start;
    log_.producers.clear();
    log_.snapshots.clear();
    changedNames_ = true;
  }

  // A killed process may have left a truncation, or the note of a gap, only in the page cache. The journal restores
  // neither, so they are synced before it acknowledges more records.
  void syncLastChanges() {
    if (!log_.segments.empty())
      files_.open(pathOf(log_.segments.back().facts.base, kLogSuffix), OpenMode::readWrite)->sync();
    const std::string gaps = directory_ + "/" + std::string(kCompactedFile);
    if (files_.exists(gaps)) files_.open(gaps, OpenMode::read)->sync();
    changedNames_ = true;
  }

  // The next start believes the file for all but the last segment.
  void finishEpochs() {
    log_.epochs.truncateFromEnd(log_.end);
    log_.epochsChanged = log_.epochs.entries() != epochsOnDisk_;
    if (log_.segments.size() < 2) return;
    auto sealed =
        std::views::take_while([&](const EpochStart& entry) { return entry.start < log_.segments.back().facts.base; });
    if (std::ranges::equal(log_.epochs.entries() | sealed, epochsOnDisk_ | sealed)) return;
    const std::string path = directory_ + "/" + std::string(kLeaderEpochFile);
    log_.epochsChanged = !unlessFull([&] { files_.replaceFile(path, log_.epochs.encode()); });
    if (log_.epochsChanged && files_.exists(path)) removeFile(std::string(kLeaderEpochFile));
    log_.epochsSum = crc32c(asBytes(log_.epochs.encode()));
  }

  // A log without sealed segments gets the file at its next clean stop.
  void finishChecksums() {
    Checksums now{.gapsEnd = gapsBelow_,
                  .epochs = log_.epochsSum,
                  .activeEpochs = checksums_.activeEpochs,
                  .unconfirmed = checksums_.unconfirmed,
                  .epochsFall = log_.epochsFall,
                  .scrub = log_.scrub,
                  .snapshots = log_.snapshots};
    for (const Damage& found : log_.damagedBatches) now.damaged.push_back(found.offsets.first);
    if (log_.unreadable) now.damaged.push_back(log_.unreadable->first);
    for (const RecoveredSegment& segment : log_.segments)
      if (segment.abortedUnwritten.empty()) now.add(segment.summary());
    if (now.encode() != checksums_.encode() && (log_.wasClean || log_.segments.size() > 1))
      writeChecksums(files_, directory_, now);
  }

  FileSystem& files_;
  const std::string& directory_;
  const RecoverySettings& settings_;
  RecoveryProgress* progress_;
  Offset gapsBelow_{0};
  Checksums checksums_;  // as they were found
  RecoveredLog log_;
  std::map<Offset, WallMs> modified_;  // of .log files, by base: when they were last appended to
  std::vector<DirectoryEntry> entries_;
  std::vector<Offset> lostBases_;  // of .txnindex files without a log
  uint32_t finalSnapshotSum_ = 0;
  LastDamaged lastDamaged_;
  ScannedEpochs scannedEpochs_;
  std::vector<EpochStart> epochsOnDisk_;
  bool epochsLost_ = false;
  bool changedNames_ = false;
};

}  // namespace

RecoveredLog recoverLog(FileSystem& files, const std::string& directory, const RecoverySettings& settings,
                        RecoveryProgress* progress) {
  return Recovery(files, directory, settings, progress).run();
}

}  // namespace mq::storage
