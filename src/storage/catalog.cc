#include "storage/catalog.h"

#include <algorithm>

#include "runtime/stored_file.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr std::array<std::string_view, Catalog::kColumns> kColumnFiles = {
    "cleaner-offset-checkpoint", "log-start-offset-checkpoint",     "recovery-point-offset-checkpoint",
    "high-watermark-checkpoint", "compacted-everywhere-checkpoint", "unreported-trim-checkpoint"};
constexpr std::string_view kListFile = "partitions";
constexpr std::string_view kOffsetsFile = "offsets";
constexpr uint32_t kAllColumns = (1U << Catalog::kColumns) - 1;
constexpr size_t kListKind = Catalog::kColumns;
constexpr uint64_t kJournalBytesMin = 64_KiB;
constexpr uint64_t kJournalBytesPerPartition = 512;  // a few times what a partition takes in all files together

// Takes "NAME PARTITION" from the front of the line.
std::optional<TopicPartition> takeKey(std::string_view& line) {
  const std::string_view name = takeWord(line);
  const auto partition = parseNumber(takeWord(line), INT32_MAX);
  if (name.empty() || !partition) return std::nullopt;
  return TopicPartition{std::string(name), static_cast<int32_t>(*partition)};
}

// "1\n" COUNT "\n", then COUNT lines "TOPIC PARTITION TOPIC_ID\n", then "crc HEX\n" over all of that.
std::string encodeList(const Catalog::List& listed) {
  std::string text = fmt::format("1\n{}\n", listed.size());
  for (const auto& [name, topic] : listed) text += fmt::format("{} {} {}\n", name.topic, name.partition, topic);
  return text + crcLine(text);
}

Catalog::List decodeList(std::string_view text, const std::string& path, const Catalog::SetAside& setAside) {
  const size_t tail = text.rfind("crc ");
  std::string_view body = text.substr(0, tail == std::string_view::npos ? 0 : tail);
  if (tail == std::string_view::npos || text.substr(tail) != crcLine(body)) {
    if (setAside(kListFile, false)) return {};
    refuseDirectory("{}, the list of partitions, is damaged; the next start of the node rebuilds it", path);
  }
  const auto version = takeLine(body);
  if (version != "1" || !takeLine(body)) {
    refuseDirectory("{} has version {}, which this mq does not support", path, version.value_or(""));
  }
  Catalog::List listed;
  while (auto line = takeLine(body)) {
    std::string_view rest = *line;
    auto name = takeKey(rest);
    auto topic = Uuid::parse(rest);
    if (!name || !topic) refuseDirectory("{} is damaged in the line \"{}\"", path, *line);
    listed[std::move(*name)] = *topic;
  }
  return listed;
}

std::string encodeMarked(const Checkpoint& offsets) { return encodeCheckpoint(offsets).insert(2, "0"); }

bool isOfOlderRelease(std::string_view text) {
  const Result<Checkpoint> offsets = decodeCheckpoint(text);
  return offsets && text.starts_with(fmt::format("0\n{}\n", offsets->size()));
}

}  // namespace

void Catalog::load(FileSystem& files, Logger& log, bool mayHaveJournal, const SetAside& setAside) {
  if (const auto list = readStoredFile(files, log, path(kListFile)))
    listed_ = decodeList(*list, path(kListFile), setAside);
  loadOffsets(files, log, setAside);
  if (!mayHaveJournal && files.exists(path(kCatalogJournalFile))) {
    log.warning("stale-file", "{} is older than the last clean stop and is removed", path(kCatalogJournalFile));
    files.remove(path(kCatalogJournalFile));
  }
  const auto journal = readStoredFile(files, log, path(kCatalogJournalFile));
  hasJournal_ = journal && replay(*journal, log, setAside);
  lostList_ = listed_.empty() && !columns_[recoveryPoint].empty() && !files.exists(path(kListFile));
}

void Catalog::loadOffsets(FileSystem& files, Logger& log, const SetAside& setAside) {
  std::map<size_t, std::string> texts;
  for (size_t column = 0; column < kColumns; ++column)
    if (auto text = readStoredFile(files, log, path(kColumnFiles[column]))) texts[column] = std::move(*text);
  const bool hasOlder = std::ranges::any_of(texts, [](const auto& file) { return isOfOlderRelease(file.second); });
  hasCheckedOffsets_ = !hasOlder && loadCheckedOffsets(files, log);
  staleFiles_ = 0;
  for (size_t column = 0; column < kColumns; ++column) {
    const std::string file = path(kColumnFiles[column]);
    if (!texts.contains(column) && columns_[column].empty()) continue;
    if (hasCheckedOffsets_ && texts[column] == encodeMarked(columns_[column])) continue;
    staleFiles_ |= 1U << column;
    needsRewrite_ = true;
    if (hasCheckedOffsets_) {
      log.warning("stale-file", "{} is out of date or damaged, and is rebuilt from {}", file, path(kOffsetsFile));
      continue;
    }
    auto decoded = decodeCheckpoint(texts[column]);
    if (decoded) {
      columns_[column] = std::move(*decoded);
      continue;
    }
    log.error("checkpoint-damaged", "{} is damaged: {}", file, decoded.failure().message);
    // Every other column can be found again. Without the log starts, deleted records would come back.
    if (column == logStart && !setAside(kColumnFiles[column], true)) {
      refuseDirectory(
          "{} is damaged. It holds the log start offsets after DeleteRecords and retention. Remove only this file. "
          "Deleted records may then reappear, and a log whose first segments were deleted counts as damaged; see: mq "
          "help recovery",
          file);
    }
    lostRecoveryPoints_ |= column == recoveryPoint;
  }
}

bool Catalog::loadCheckedOffsets(FileSystem& files, Logger& log) {
  const auto text = readStoredFile(files, log, path(kOffsetsFile));
  if (!text) return false;
  forEachCheckedLine(*text, [this](std::string_view line) { return apply(line); });
  if (encodeCheckedOffsets() == text) return true;
  columns_ = {};
  log.warning("checkpoint-damaged", "{} is damaged, and is rebuilt from the checkpoint files", path(kOffsetsFile));
  return false;
}

std::string Catalog::encodeCheckedOffsets() const {
  std::string text;
  for (size_t column = 0; column < kColumns; ++column)
    for (const auto& [key, offset] : columns_[column])
      text += fmt::format("{} {} {} {}\n", column, key.topic, key.partition, offset);
  return text + crcLine(text);
}

std::string Catalog::fingerprint() const {
  return crcLine(encodeList(listed_) + encodeCheckpoint(columns_[logStart]) +
                 encodeCheckpoint(columns_[recoveryPoint]));
}

// The last process may not have synced what is read here. So the lines become pending again, and the first write
// replaces the journal. False: it was damaged, and is gone.
bool Catalog::replay(std::string_view journal, Logger& log, const SetAside& setAside) {
  Catalog replayed = *this;
  size_t goodBytes = 0;
  const std::optional<size_t> damage = forEachCheckedLine(journal, [&](std::string_view change) {
    goodBytes = static_cast<size_t>(change.data() - journal.data()) + change.size() + 1 + crcLine({}).size();
    replayed.pending_.append(change) += '\n';
    return replayed.apply(change);
  });
  if (!damage && goodBytes > 0) {  // the first block arrives by a rename, so no crash tears it
    if (goodBytes < journal.size())
      log.warning("stale-file", "{} ends in an incomplete or damaged change at byte {}, which is ignored",
                  path(kCatalogJournalFile), goodBytes);
    *this = std::move(replayed);
    return true;
  }
  if (setAside(kCatalogJournalFile, true)) return false;
  refuseDirectory(
      "{} is damaged before byte {}. Remove only this file. Deleted records may then reappear, and a log "
      "whose first segments were deleted counts as damaged; see: mq help recovery",
      path(kCatalogJournalFile), damage.value_or(journal.size()));
}

bool Catalog::apply(std::string_view line) {
  const std::string_view kind = takeWord(line);
  const auto key = takeKey(line);
  if (!key) return false;
  if (kind == "p") {
    staleFiles_ |= 1U << kListKind;
    listed_.erase(*key);
    const auto topic = Uuid::parse(line);
    if (topic) listed_[*key] = *topic;
    return topic || line == "-";
  }
  const auto column = parseNumber(kind, kColumns - 1);
  if (!column) return false;
  staleFiles_ |= 1U << *column;
  Checkpoint& offsets = columns_[static_cast<size_t>(*column)];
  offsets.erase(*key);
  const auto offset = parseNumber(line, INT64_MAX);
  if (offset) offsets[*key] = Offset(*offset);
  if (!offset && *column == logStart) erasedStarts_[*key] = writes_;  // the line may be only in the page cache
  return offset || line == "-";
}

void Catalog::note(size_t kind, const TopicPartition& key, std::string_view value) {
  staleFiles_ |= 1U << kind;
  pending_ +=
      fmt::format("{} {} {} {}\n", kind == kListKind ? "p" : std::to_string(kind), key.topic, key.partition, value);
}

bool Catalog::isListed(const TopicPartition& name, const TopicId& topic) const {
  auto at = listed_.find(name);
  return at != listed_.end() && at->second == topic;
}

void Catalog::list(const TopicPartition& name, const TopicId& topic) {
  listed_[name] = topic;
  note(kListKind, name, fmt::format("{}", topic));
}

void Catalog::copyFrom(const Catalog& other, const TopicPartition& name, const TopicId& topic) {
  for (size_t column = 0; column < kColumns; ++column)
    set(static_cast<Column>(column), name, topic, other.get(static_cast<Column>(column), name, topic));
  list(name, topic);
}

void Catalog::remove(const TopicPartition& name, const TopicId& topic) {
  for (size_t column = 0; column < kColumns; ++column) erase(static_cast<Column>(column), name, topic);
  if (listed_.erase(name) > 0) note(kListKind, name, "-");
}

TopicPartition Catalog::keyOf(Column column, const TopicPartition& name, const TopicId& topic) {
  return column < highWatermark ? name : TopicPartition{fmt::format("{}", topic), name.partition};
}

Offset Catalog::get(Column column, const TopicPartition& name, const TopicId& topic) const {
  auto at = columns_[column].find(keyOf(column, name, topic));
  return at == columns_[column].end() ? Offset(0) : at->second;
}

void Catalog::set(Column column, const TopicPartition& name, const TopicId& topic, Offset offset) {
  if (get(column, name, topic) == offset) return;
  const TopicPartition key = keyOf(column, name, topic);
  columns_[column][key] = offset;
  note(column, key, std::to_string(offset.value()));
}

void Catalog::erase(Column column, const TopicPartition& name, const TopicId& topic) {
  const TopicPartition key = keyOf(column, name, topic);
  if (columns_[column].erase(key) == 0) return;
  note(column, key, "-");
  if (column == logStart) erasedStarts_[name] = writes_;
}

bool Catalog::mayHaveStart(const TopicPartition& name) const {
  return get(logStart, name, {}) > Offset(0) || erasedStarts_.contains(name);
}

Catalog::Write Catalog::beginWrite(bool isLast) {
  Write write;
  ++writes_;
  write.journalPath = path(kCatalogJournalFile);
  write.lines = std::exchange(pending_, {});
  if (hasJournal_ || (listed_.size() >= journalFrom_ && !write.lines.empty())) {
    write.journalAt = journalBytes_;
    hasJournal_ = true;
  }
  const uint64_t bytesMax = std::max<uint64_t>(kJournalBytesMin, listed_.size() * kJournalBytesPerPartition);
  write.rewrites = std::exchange(needsRewrite_, false) || !write.journalAt || isLast || listed_.size() < journalFrom_ ||
                   journalBytes_ + write.lines.size() > bytesMax;
  if (!write.rewrites) return write;
  write.fileBits = std::exchange(staleFiles_, 0);
  if ((write.fileBits & kAllColumns) != 0) write.files.emplace_back(path(kOffsetsFile), encodeCheckedOffsets());
  for (size_t column = 0; column < kColumns; ++column) {
    if ((write.fileBits & (1U << column)) == 0) continue;
    write.files.emplace_back(path(kColumnFiles[column]), encodeMarked(columns_[column]));
  }
  if ((write.fileBits & (1U << kListKind)) != 0) write.files.emplace_back(path(kListFile), encodeList(listed_));
  return write;
}

void Catalog::Write::append(FileSystem& system) const {
  if (!journalAt || lines.empty()) return;
  const std::string block = lines + crcLine(lines);
  if (*journalAt == 0) return system.replaceFile(journalPath, block);
  FileRef file = system.open(journalPath, OpenMode::readWrite);
  if (file->size() > *journalAt) file->truncate(*journalAt);  // the remains of an append that found no space
  file->write(*journalAt, asBytes(block));
  file->sync();
}

// The removal needs no sync: a journal that comes back changes nothing, and the next rename here syncs the directory.
void Catalog::Write::rewrite(FileSystem& system) const {
  if (!rewrites) return;
  for (const auto& [file, content] : files) system.replaceFile(file, content);
  if (journalAt && system.exists(journalPath)) system.remove(journalPath);
}

bool Catalog::finish(const Write& write, bool isAppended, bool isRewritten) {
  if (write.rewrites && isRewritten) {
    hasJournal_ = false;
    journalBytes_ = 0;
  } else {
    staleFiles_ |= write.fileBits;
    if (!write.journalAt || !isAppended) {
      pending_.insert(0, write.lines);
      return false;
    }
    if (!write.lines.empty()) journalBytes_ += write.lines.size() + crcLine({}).size();
  }
  std::erase_if(erasedStarts_, [&](const auto& erased) { return erased.second < writes_; });
  return true;
}

}  // namespace mq::storage
