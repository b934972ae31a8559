#include "broker/disk_reports.h"

#include <algorithm>

namespace mq::broker {
namespace {

// It is listed only until its replicas are copied again.
bool isReplaced(const storage::DiskStatus& disk) {
  return disk.state == storage::DiskState::forgotten && !disk.isConfigured;
}

std::string offlineText(const std::string& path, const std::string& reason) {
  return reason.contains(path) ? reason : fmt::format("{}: {}", path, reason);
}

void addDiskConditions(const storage::Disks& disks, ConditionReport& report) {
  if (const auto& reason = disks.offlineReason())
    report.add(ConditionId::directoryFailed, "{}: {}", disks.home().options().path, *reason);
  for (const TopicPartition& name : disks.pausedCopies())
    report.add(ConditionId::diskCopyPaused, name, "its copy would take the disk below disk.free.min.bytes");
  if (!disks.isSeveral()) return;
  for (const storage::DiskStatus& disk : disks.status()) {
    if (disk.isHome || isReplaced(disk)) continue;
    switch (disk.state) {
      case storage::DiskState::online:
        if (disk.isSlow) report.add(ConditionId::diskSlow, "{}", disk.path);
        if (disk.sharesHome) report.add(ConditionId::diskShared, "{}", disk.path);
        break;
      case storage::DiskState::failed:
        report.add(ConditionId::diskFailed, "{}", offlineText(disk.path, disk.reason));
        break;
      case storage::DiskState::hung:
        report.add(ConditionId::diskHung, "{}", offlineText(disk.path, disk.reason));
        break;
      case storage::DiskState::missing:
        report.add(ConditionId::diskMissing, "{}", offlineText(disk.path, disk.reason));
        break;
      case storage::DiskState::forgotten: report.add(ConditionId::diskForgotten, "{}", disk.path); break;
    }
  }
  for (const storage::MoveStatus& move : disks.moves())
    if (move.failure && !disks.directory(move.from).offlineReason())
      report.add(ConditionId::diskMoveFailed, move.name, move.failure->message);
}

void showDiskUse(const DiskFigures& disk, metrics::DirectoryMetrics& shown) {
  auto bytesOf = [&](DiskWork work) { return disk.uses[static_cast<size_t>(work)].bytes; };
  shown.limitedByBytes.set(disk.limit == DiskLimit::bytes);
  shown.limitedByOperations.set(disk.limit == DiskLimit::operations);
  shown.throughputMax.set(gaugeValue(disk.bytesPerSecondMax));
  shown.backlog.set(gaugeValue(disk.backlogBytes));
  shown.busy.value = static_cast<uint64_t>(disk.busy.count());
  shown.operations.value = 0;
  for (const DiskFigures::Use& use : disk.uses) shown.operations.value += use.operations;
  shown.syncBytes.value = bytesOf(DiskWork::sync);
  shown.writeBackBytes.value = bytesOf(DiskWork::writeBack);
  shown.coldReadBytes.value = bytesOf(DiskWork::coldRead);
  shown.copyBytes.value = bytesOf(DiskWork::copy);
  shown.compactionBytes.value = bytesOf(DiskWork::compaction);
  shown.uploadBytes.value = bytesOf(DiskWork::upload);
  shown.scrubBytes.value = bytesOf(DiskWork::scrub);
}

void showDirectory(const storage::LogDirectory& directory, metrics::DirectoryMetrics& shown) {
  const storage::DirectoryUsage usage = directory.usage();
  shown.free.set(gaugeValue(usage.availableBytes));
  shown.total.set(gaugeValue(usage.totalBytes));
  shown.full.set(!directory.writable());
  shown.lastCompaction.set(Duration(std::max<int64_t>(directory.lastClean().value(), 0) * 1ms).count());
  shown.dirtyPercent.set(directory.dirtyPercentMax());
  const storage::JournalFigures journal = directory.journalFigures();
  shown.journalSize.set(gaugeValue(journal.fileBytes));
  shown.tailMemory.set(gaugeValue(directory.tailBytes()));
  shown.journalLive.set(gaugeValue(journal.liveBytes));
  shown.journalSyncs.value = journal.frames;
  shown.journalWritten.value = journal.writtenBytes;
  shown.journalCheckpoints.value = journal.checkpoints;
  shown.journalReplayed.value = journal.replayedBytes;
  showDiskUse(directory.diskFigures(), shown);
}

void showDisks(const storage::Disks& disks, MetricsByDirectory& directories) {
  metrics::DirectoryMetrics& home = directories[disks.home().options().path];
  showDirectory(disks.home(), home);
  home.offline.set(disks.home().offlineReason().has_value());
  const std::vector<storage::MoveStatus> moves = disks.moves();
  for (const storage::DiskStatus& disk : disks.status()) {
    if (isReplaced(disk)) continue;
    metrics::DirectoryMetrics& shown = directories[disk.path];
    if (disk.state != storage::DiskState::online)
      shown.offline.set(1);
    else if (!disk.isHome)
      showDirectory(disks.directory(disk.index), shown);
    shown.cordoned.set(disk.isCordoned);
    shown.kept.value += gaugeValue(disk.keptBytes);
    for (const storage::MoveStatus& move : moves)
      if (move.from == disk.index && !move.failure)
        shown.leaving.value += gaugeValue(move.totalBytes - std::min(move.totalBytes, move.copiedBytes));
  }
}

}  // namespace

void reportDisks(ShardBase& base, const storage::Disks& disks) {
  base.conditions.add([&disks](ConditionReport& report) { addDiskConditions(disks, report); });
  base.gauges.add([&disks](auto&, MetricsByDirectory& directories) { showDisks(disks, directories); });
}

}  // namespace mq::broker
