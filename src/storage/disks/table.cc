#include "storage/disks/table.h"

#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr uint64_t kTableBytesMin = 64_KiB;
constexpr uint64_t kTableBytesPerReplica = 256;  // a few lines

std::string idWord(const Uuid& id) { return id.isZero() ? "-" : id.toString(); }

std::optional<Uuid> takeId(std::string_view& line) {
  const std::string_view word = takeWord(line);
  if (word == "-") return Uuid();
  return Uuid::parse(word);
}

std::string diskLine(const Uuid& id, const DiskRecord& record) {
  return fmt::format("disk {} {} {}\n", id, int{record.flags}, record.path);
}

std::string replicaLine(const TopicIdPartition& id, const ReplicaRecord& record) {
  return fmt::format("replica {} {} {} {} {}\n", id.topic, id.partition, idWord(record.disk), idWord(record.target),
                     idWord(record.spare));
}

}  // namespace

Result<DiskTable> DiskTable::decode(std::string_view text) {
  DiskTable table;
  const std::optional<size_t> damage =
      forEachCheckedLine(text, [&](std::string_view line) { return table.apply(line); });
  if (damage || table.disks_.empty())
    return failure(Error::corruptMessage, "it is damaged before byte {}", damage.value_or(text.size()));
  table.pending_ = {};
  return table;
}

bool DiskTable::apply(std::string_view line) {
  const std::string_view kind = takeWord(line);
  const std::optional<Uuid> id = takeId(line);
  const std::optional<int64_t> number = parseNumber(takeWord(line), kind == "disk" ? UINT8_MAX : INT32_MAX);
  if (!id || !number) return false;
  if (kind == "disk") {
    setDisk(*id, {std::string(line), static_cast<uint8_t>(*number)});
    return !id->isZero() && !line.empty();
  }
  const std::optional<Uuid> disk = takeId(line), target = takeId(line), spare = takeId(line);
  if (kind != "replica" || !disk || !target || !spare || !line.empty()) return false;
  const TopicIdPartition replica{*id, static_cast<int32_t>(*number)};
  setReplica(replica, {*disk, *target, *spare});
  if (disk->isZero() && !target->isZero()) setIntended(replica, *target);
  return disk->isZero() || disks_.contains(*disk);
}

std::string DiskTable::encode() const {
  std::string text;
  for (const auto& [id, record] : disks_) text += diskLine(id, record);
  for (const auto& [id, record] : replicas_) text += replicaLine(id, record);
  for (const auto& [id, disk] : intentions_) text += replicaLine(id, {.target = disk});
  return text + crcLine(text);
}

ReplicaRecord DiskTable::replica(const TopicIdPartition& id) const {
  const auto at = replicas_.find(id);
  return at == replicas_.end() ? ReplicaRecord() : at->second;
}

size_t DiskTable::countOn(const Uuid& disk) const {
  size_t count = 0;
  for (auto at = counts_.lower_bound({disk, TopicId()}); at != counts_.end() && at->first.first == disk; ++at)
    count += at->second;
  return count;
}

size_t DiskTable::countOn(const Uuid& disk, const TopicId& topic) const {
  const auto placed = counts_.find({disk, topic}), intended = intendedCounts_.find({disk, topic});
  return (placed == counts_.end() ? 0 : placed->second) + (intended == intendedCounts_.end() ? 0 : intended->second);
}

Uuid DiskTable::intended(const TopicIdPartition& id) const {
  const auto at = intentions_.find(id);
  return at == intentions_.end() ? Uuid() : at->second;
}

void DiskTable::setIntended(const TopicIdPartition& id, const Uuid& disk) {
  if (intended(id) == disk) return;
  dropIntention(id);
  intentions_[id] = disk;
  ++intendedCounts_[{disk, id.topic}];
  pending_ += replicaLine(id, {.target = disk});
}

bool DiskTable::dropIntention(const TopicIdPartition& id) {
  const auto dropped = intentions_.extract(id);
  if (!dropped) return false;
  if (--intendedCounts_[{dropped.mapped(), id.topic}] == 0) intendedCounts_.erase({dropped.mapped(), id.topic});
  return true;
}

void DiskTable::setDisk(const Uuid& id, const DiskRecord& record) {
  if (std::exchange(disks_[id], record) != record) pending_ += diskLine(id, record);
}

void DiskTable::setFlag(const Uuid& id, DiskRecord::Flag flag, bool isSet) {
  DiskRecord record = disks_.at(id);
  record.flags = static_cast<uint8_t>(isSet ? record.flags | flag : record.flags & ~flag);
  setDisk(id, record);
}

void DiskTable::eraseDisk(const Uuid& id) {
  disks_.erase(id);
  fileBytes_ = 0;
}

void DiskTable::setReplica(const TopicIdPartition& id, const ReplicaRecord& record) {
  const ReplicaRecord before = replica(id);
  if (!dropIntention(id) && before == record) return;
  pending_ += replicaLine(id, record);
  if (!before.disk.isZero() && --counts_[{before.disk, id.topic}] == 0) counts_.erase({before.disk, id.topic});
  if (record.disk.isZero()) {
    replicas_.erase(id);
  } else {
    replicas_[id] = record;
    ++counts_[{record.disk, id.topic}];
  }
}

DiskTable::Write DiskTable::beginWrite() {
  Write write{fileBytes_, std::exchange(pending_, {})};
  if (fileBytes_ == 0 ||
      fileBytes_ > kTableBytesMin + (replicas_.size() + intentions_.size()) * kTableBytesPerReplica) {
    write = {0, encode()};
  } else if (!write.text.empty()) {
    write.text += crcLine(write.text);
  }
  fileBytes_ = write.position + write.text.size();
  return write;
}

void DiskTable::Write::run(FileSystem& files, const std::string& path) const {
  if (position == 0) return files.replaceFile(path, text);
  if (text.empty()) return;
  const FileRef file = files.open(path, OpenMode::readWrite);
  file->write(position, asBytes(text));
  file->sync();
}

}  // namespace mq::storage
