// `mq quarantine list|restore|delete`: what a node has set aside (storage/set_aside.h).
#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "cli/admin/log_print.h"
#include "cli/admin/other_disks.h"
#include "cli/client/admin.h"
#include "cli/client/topic_layout.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/batch_writer.h"
#include "record/records.h"
#include "runtime/tasks.h"
#include "runtime/uv/file_system.h"
#include "runtime/uv/log.h"
#include "storage/catalog.h"
#include "storage/directory_files.h"
#include "storage/identity_file.h"
#include "storage/segment_scan.h"
#include "storage/set_aside.h"
#include "storage/text_lines.h"

namespace mq::cli {
namespace {

using storage::QuarantineEntry;

// The segments in one directory, as a read_committed consumer would see them.
class KeptSegments {
 public:
  KeptSegments(FileSystem& files, const std::string& directory) : reader_(files, directory) {
    forEachBatch([this](const record::BatchView& batch) {
      if (!batch.isControl()) return;
      if (const auto marker = storage::markerOf(batch, workspace_))
        isAborted_[{marker->producer, marker->offset}] = marker->aborted;
    });
  }

  struct Summary {
    uint64_t records = 0;
    uint64_t undecided = 0;  // of transactions whose marker is not here
    int64_t first = -1, last = -1;
  };
  // Visits the records from this offset on.
  Summary read(Offset from, const std::function<void(const record::RecordView&)>& visit = nullptr) {
    Summary summary;
    forEachBatch([&](const record::BatchView& batch) {
      if (batch.isControl() || batch.lastOffset() < from) return;
      if (batch.isTransactional()) {
        const auto marker = isAborted_.lower_bound({batch.producerId(), batch.baseOffset()});
        const bool isDecided = marker != isAborted_.end() && marker->first.first == batch.producerId();
        if (!isDecided) summary.undecided += static_cast<uint64_t>(batch.recordCount());
        if (!isDecided || marker->second) return;
      }
      auto records = record::openRecords(batch, workspace_);
      hasUnreadable_ |= !records;
      for (record::RecordView record; records && records->next(record);) {
        if (record.offset < from) continue;
        if (summary.records++ == 0) summary.first = record.offset.value();
        summary.last = record.offset.value();
        if (visit) visit(record);
      }
    });
    return summary;
  }

  bool isDamaged() const { return hasUnreadable_ || !reader_.problems().empty(); }

 private:
  void forEachBatch(const std::function<void(const record::BatchView&)>& visit) {
    for (const storage::LogFileName& file : reader_.files()) {
      if (file.kind != storage::LogFileKind::log) continue;
      reader_.readLog(file, [&](const storage::LogReader::DumpedBatch& dumped) {
        if (dumped.good) visit(dumped.batch);
      });
    }
  }

  storage::LogReader reader_;
  record::Workspace workspace_;
  std::map<std::pair<ProducerId, Offset>, bool> isAborted_;  // by marker
  bool hasUnreadable_ = false;
};

std::filesystem::path keptDirectory(const std::string& given) {
  std::error_code error;
  if (!std::filesystem::is_directory(given, error))
    fail(exitNotFound, "{}: no such directory; see: mq help quarantine list", given);
  const std::filesystem::path path = std::filesystem::absolute(given).lexically_normal();
  return path.has_filename() ? path : path.parent_path();
}

std::optional<QuarantineEntry> quarantineEntryAt(FileSystem& files, const std::filesystem::path& path) {
  for (auto root = path.parent_path(); root.has_relative_path(); root = root.parent_path()) {
    if (root.filename() != storage::kQuarantineDirectory || !storage::IdentityFile(files, root.parent_path()).exists())
      continue;
    for (const QuarantineEntry& entry : storage::listQuarantine(files, root.parent_path()))
      if (root / entry.name == path) return entry;
  }
  return std::nullopt;
}

// The first segment may still hold records that were deleted.
Offset keptLogStart(FileSystem& files, const std::filesystem::path& path) {
  const std::string name = path.filename(), mark = path / storage::kSetAsideFile;
  if (const auto partition = partitionOf(name);
      partition && storage::IdentityFile(files, path.parent_path()).exists()) {
    storage::Catalog catalog(path.parent_path(), SIZE_MAX);
    catalog.load(files, *stderrLogger(LogLevel::error), true);
    return catalog.get(storage::Catalog::logStart, {partition->topic, partition->partition}, {});
  }
  if (path.parent_path().parent_path().filename() == "truncated")
    return Offset(storage::parseNumber(name.substr(0, name.find('-')), INT64_MAX).value_or(0));
  return files.exists(mark) ? storage::readSetAsideMark(files, path).first : Offset(0);
}

uint64_t keptBytes(FileSystem& files, const std::string& directory) {
  uint64_t bytes = 0;
  for (const DirectoryEntry& entry : files.list(directory)) bytes += entry.size;
  return bytes;
}

int listKept(const Arguments& arguments, FileSystem& files) {
  constexpr std::string_view kKindNames[] = {"truncated", "unassigned", "other"};
  const std::string& data = arguments.positionals().front();
  if (!storage::IdentityFile(files, data).exists()) fail(exitNotFound, "{} is not a data directory of mq", data);
  warnOfOtherDisks(files, std::span(&data, 1), true);
  Table table({"PATH", "KIND", "PARTITION", "RECORDS", "FIRST", "LAST", "SIZE"},
              {false, false, false, true, true, true, true});
  for (const QuarantineEntry& entry : storage::listQuarantine(files, data)) {
    const std::string path = std::filesystem::path(data) / storage::kQuarantineDirectory / entry.name;
    const bool isPartition = partitionOf(entry.partition).has_value();
    const auto found =
        isPartition ? KeptSegments(files, path).read(keptLogStart(files, path)) : KeptSegments::Summary();
    const uint64_t bytes = keptBytes(files, path);
    table.row({path, std::string(kKindNames[static_cast<size_t>(entry.kind)]), isPartition ? entry.partition : "-",
               std::to_string(found.records + found.undecided), numberCell(found.first), numberCell(found.last),
               bytesCell(arguments, bytes)});
  }
  return printTable(table, arguments);
}

KeptSegments::Summary produceKept(const Arguments& arguments, KeptSegments& kept, Offset from,
                                  const DirectoryName& target, size_t batchBytesMax) {
  BatchWriter writer(clientOptions(arguments), target.topic, batchBytesMax);
  Record copy;
  copy.partition = target.partition;
  try {
    const KeptSegments::Summary summary = kept.read(from, [&](const record::RecordView& record) {
      copy.offset = record.offset.value();
      copy.timestamp = record.timestamp >= WallMs(0) ? std::optional(record.timestamp.value()) : std::nullopt;
      copy.key = record.key;
      copy.value = record.value;
      copy.headers.clear();
      for (const record::HeaderView header : record.headers)
        copy.headers.emplace_back(asBytes(header.key), header.value);
      writer.add(copy);
    });
    writer.flush();
    return summary;
  } catch (const CommandError& error) {
    fail(error.exitCode, "not all records were restored; continue with --from {}: {}", writer.firstUnwritten(),
         error.message);
  }
}

int restoreKept(const Arguments& arguments, FileSystem& files) {
  const std::filesystem::path path = keptDirectory(arguments.positionals().front());
  const auto entry = quarantineEntryAt(files, path);
  auto target = partitionOf(entry ? entry->partition : path.filename().string());
  if (!target) fail(exitUsage, "{} is not the directory of a partition; see: mq help quarantine list", path.string());
  target->topic = arguments.text("to").value_or(target->topic);
  const Offset from(arguments.number("from", 0, INT64_MAX).value_or(keptLogStart(files, path).value()));
  Client client(clientOptions(arguments));
  std::optional<TopicLayout> layout = findLayout(client, checkedTopicName(target->topic));
  if (!layout) failUnknownTopic(client, target->topic);
  if (target->partition >= layout->partitions)
    fail(exitNotFound, "topic {} has no partition {}; see: mq help topic partitions add", target->topic,
         target->partition);

  KeptSegments kept(files, path);
  const bool isDryRun = arguments.has("dry-run");
  const auto summary =
      isDryRun ? kept.read(from) : produceKept(arguments, kept, from, *target, layout->batchBytesMax());
  printLine(fmt::format("{} {} to {}-{}", isDryRun ? "would append" : "appended", counted(summary.records, "record"),
                        target->topic, target->partition));
  if (summary.undecided > 0)
    complain(fmt::format("left out {} of transactions whose outcome is unknown; see: mq help log dump",
                         counted(summary.undecided, "record")));
  if (kept.isDamaged())
    complain(
        "left out damaged batches, and the rest of a file whose next batch cannot be found; see: mq help log verify");
  return kept.isDamaged() || summary.undecided > 0 ? exitUnhealthy : exitDone;
}

bool isMetadataLogFile(std::string_view name) {
  return name == "state" || name == "committed" || name.ends_with(".log") || name.ends_with(".snapshot");
}

int deleteKept(const Arguments& arguments, FileSystem& files) {
  const std::filesystem::path path = keptDirectory(arguments.positionals().front());
  const auto entry = quarantineEntryAt(files, path);
  if (!entry) fail(exitUsage, "{} was not set aside by mq; see: mq help quarantine list", path.string());
  const std::string what = fmt::format("{} ({})", path.string(), humanBytes(keptBytes(files, path)));
  if (arguments.has("dry-run")) return printLine("would delete " + what);
  confirm(arguments, fmt::format("permanently delete {}?", what));
  storage::IsOwnFile isOwn = storage::isPartitionFile;
  if (entry->partition == "journal") isOwn = storage::isJournalFile;
  if (entry->name.starts_with("metadata.") && !partitionOf(entry->partition)) isOwn = isMetadataLogFile;
  if (!storage::removeOwnDirectory(files, path, isOwn))
    fail(exitConflict, "{} is a link or holds files that mq did not make; mq does not delete those", path.string());
  return printLine("deleted " + what);
}

template <int (*kRun)(const Arguments&, FileSystem&)>
int onLocalFiles(const Arguments& arguments) {
  try {
    return kRun(arguments, *realFileSystem());
  } catch (const kj::Exception& reason) {
    fail(exitFailed, "{}", mq::describe(reason));
  }
}

}  // namespace

std::vector<Command> quarantineCommands() {
  const Positional path = {.name = "PATH", .help = "a directory that 'mq quarantine list' shows"};
  return {
      {.path = "quarantine", .summary = "List, restore and delete the records that a node has set aside"},
      {.path = "quarantine list",
       .summary = "List what a node has set aside",
       .details = "Run it on the node's machine. It only reads, and works while the node runs.\n\nKIND is truncated "
                  "for records that a new leader lacked, and unassigned for a whole replica that was taken from this "
                  "node. Both may be the only copy, so health reports them. KIND is other for a damaged replica that "
                  "was copied again, a damaged journal, a former metadata log, and any partition that an older release "
                  "has moved there. The last may be the only copy too.\n\n'mq log dump -r PATH' prints the records.",
       .positionals = {{.name = "DIR", .help = "a data directory, or one disk of log.dirs"}},
       .flags = withTableFlags({}),
       .run = onLocalFiles<listKept>},
      {.path = "quarantine restore",
       .summary = "Produce the records that were set aside again",
       .details =
           "The records are appended to the partition with the same number, and get new offsets. They keep their "
           "order, key, headers and timestamp. Aborted and unfinished transactions are left out. The files stay. PATH "
           "may also be the directory of a damaged partition. The command exits with 10 if it leaves out damaged "
           "batches or unfinished transactions.\n\nThe command does not detect duplicates, and several replicas may "
           "have set the same records aside. In a compacted topic, a restored record replaces a newer one with the "
           "same key. Retention counts from the old timestamps. Use --to to compare first.",
       .positionals = {path},
       .flags = withBrokerFlags(
           {{.name = "to", .value = "TOPIC", .help = "an existing topic (default: the one that the records came from)"},
            {.name = "from",
             .value = "OFFSET",
             .help = "leave out the records before this offset (default: the log start)"},
            kDryRun}),
       .run = onLocalFiles<restoreKept>},
      {.path = "quarantine delete",
       .summary = "Delete records that were set aside",
       .details = "The deletion cannot be undone. It works while the node runs, and health stops reporting the records "
                  "within seconds.",
       .positionals = {path},
       .flags = {kYes, kDryRun},
       .run = onLocalFiles<deleteKept>},
  };
}

}  // namespace mq::cli
