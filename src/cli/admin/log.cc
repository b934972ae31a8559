// `mq log dump|grep|stat|verify`: what lies in a data directory, ours or Kafka's, of a running broker or a stopped one.
// They only read, apart from --accept-loss. `mq log replay` completes the segments of a node that crashed.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <thread>

#include <re2/re2.h>

#include "cli/admin/journaled_logs.h"
#include "cli/admin/log_print.h"
#include "cli/admin/other_disks.h"
#include "cli/commands.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "runtime/tasks.h"
#include "runtime/uv/file_system.h"
#include "storage/accept_loss.h"
#include "storage/catalog.h"
#include "storage/journal/replay.h"
#include "storage/partition_directories.h"
#include "storage/partition_metadata.h"

namespace mq::cli {
namespace {

using storage::LogFileKind;
using storage::LogFileName;
using storage::LogProblem;
using storage::LogReader;

// One partition directory to be read, or some of its files.
struct Place {
  std::string directory;
  std::string name;  // its last part
  std::string file;  // only this one; empty: all
};

std::string lastPart(const std::string& path) { return path.substr(path.find_last_of('/') + 1); }

bool holdsLog(FileSystem& files, const std::string& directory) {
  for (const DirectoryEntry& entry : files.list(directory)) {
    LogFileKind kind = storage::kindOf(entry.name);
    if (!entry.isDirectory && kind != LogFileKind::other && kind != LogFileKind::deleted) return true;
  }
  return false;
}

// Every partition that the argument means.
std::vector<Place> placesOf(FileSystem& files, std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  if (!files.exists(path)) fail(exitNotFound, "{}: no such file or directory", path);
  std::vector<DirectoryEntry> entries;
  bool isDirectory = true;
  try {
    entries = files.list(path);
  } catch (const kj::Exception& exception) {
    // A file, or a directory that cannot be read: the next look tells.
    isDirectory = false;
    try {
      files.open(path, OpenMode::read);
    } catch (const kj::Exception&) {
      fail(exitFailed, "{}", mq::describe(exception));
    }
  }
  if (!isDirectory) {
    std::string name = lastPart(path);
    LogFileKind kind = storage::kindOf(name);
    if (kind == LogFileKind::other || kind == LogFileKind::deleted)
      fail(exitUsage, "{}: not a log file; expected a name such as 00000000000000000000.log", path);
    std::string directory =
        name.size() == path.size() ? "." : path.substr(0, std::max<size_t>(path.size() - name.size() - 1, 1));
    return {{directory, lastPart(absolutePath(directory)), name}};
  }
  if (holdsLog(files, path)) return {{path, lastPart(absolutePath(path)), ""}};
  std::vector<Place> places;
  for (const DirectoryEntry& entry : entries) {
    if (entry.isDirectory && partitionOf(entry.name)) places.push_back({path + "/" + entry.name, entry.name, ""});
  }
  return places;
}

// A running node writes a busy segment in chunks, which end inside batches.
bool isBeingWritten(FileSystem& files, const Place& place, const LogProblem& problem) try {
  if (!problem.isTornTail || !hasRunningNode(files, place.directory + "/..")) return false;
  const auto recently = std::chrono::system_clock::now().time_since_epoch() - 3s;
  return std::ranges::any_of(files.list(place.directory), [&](const DirectoryEntry& entry) {
    return entry.name == problem.file && entry.modified.value() > recently / 1ms;
  });
} catch (const kj::Exception&) {
  return false;
}

void warnOfJournals(FileSystem& files, std::span<const Place> places) {
  std::set<std::string> directories;
  for (const Place& place : places)
    directories.insert(std::filesystem::path(absolutePath(place.directory)).parent_path());
  for (const std::string& directory : directories) {
    if (!needsReplay(files, directory)) continue;
    complain(
        fmt::format("warning: {0} was not stopped cleanly, so acknowledged records may be only in its journal. "
                    "To copy them into the segments, start the node or run: mq log replay {0}",
                    directory));
  }
}

std::vector<Place> allPlaces(FileSystem& files, std::span<const std::string> paths) {
  warnOfOtherDisks(files, paths);
  std::vector<Place> all;
  for (const std::string& path : paths) {
    std::vector<Place> places = placesOf(files, path);
    if (places.empty()) fail(exitNothing, "{}: contains no partition directories (such as orders-0)", path);
    all.insert(all.end(), places.begin(), places.end());
  }
  warnOfJournals(files, all);
  return all;
}

std::string pathOf(const Place& place, const LogProblem& problem) { return place.directory + "/" + problem.file; }

// Whether there are any.
bool tellProblems(FileSystem& files, JournaledLogs& journaled, const Place& place, const LogReader& reader) {
  bool hasProblem = false;
  for (const LogProblem& problem : reader.problems()) {
    if (isBeingWritten(files, place, problem) || journaled.completes(place.directory, problem)) continue;
    complain(fmt::format("{} at byte {}: {}", pathOf(place, problem), problem.position, problem.what));
    hasProblem = true;
  }
  return hasProblem;
}

int dump(std::span<const std::string> paths, const LogStyle& style) {
  auto files = realFileSystem();
  Output out;
  JournaledLogs journaled(*files);
  bool damaged = false;
  for (const Place& place : allPlaces(*files, paths)) {
    LogReader reader(*files, place.directory);
    LogPrinter printer(reader, place.name, style, [&out](std::string& lines) {
      out.write(lines);
      lines.clear();
    });
    for (const LogFileName& file : reader.files()) {
      if (place.file.empty() || place.file == file.name) printer.print(file);
    }
    out.flush();
    damaged |= tellProblems(*files, journaled, place, reader);
  }
  return damaged ? exitUnhealthy : exitDone;
}

int runDump(const Arguments& arguments) {
  return dump(arguments.positionals(), {.json = arguments.has("json"), .records = arguments.has("records")});
}

int runGrep(const Arguments& arguments) {
  const RE2 pattern(*arguments.positional(0), RE2::Quiet);
  if (!pattern.ok()) fail(exitUsage, "invalid REGEX: {}", pattern.error());
  bool any = false;
  auto matches = [&](Bytes value) {
    const bool found = RE2::PartialMatch({asText(value).data(), value.size()}, pattern);
    any |= found;
    return found;
  };
  const int code = dump(std::span(arguments.positionals()).subspan(1),
                        {.json = arguments.has("json"), .records = true, .matches = matches});
  return code == exitDone && !any ? exitNothing : code;
}

struct Contents {
  uint64_t segments = 0, batches = 0, records = 0, bytes = 0;
  int64_t start = -1, end = -1, newest = -1;  // -1: there is no batch
  std::set<std::string> codecs;

  void add(const record::BatchView& batch) {
    if (batches++ == 0) start = batch.baseOffset().value();
    end = batch.lastOffset().value() + 1;
    if (batch.isControl()) return;
    records += static_cast<uint64_t>(batch.recordCount());
    newest = std::max(newest, batch.maxTimestamp().value());
    codecs.emplace(nameOf(batch.codec()));
  }
};

int runStat(const Arguments& arguments) {
  auto files = realFileSystem();
  Table table({"PARTITION", "SEGMENTS", "BATCHES", "RECORDS", "SIZE", "START", "END", "NEWEST", "CODECS"},
              {false, true, true, true, true, true, true});
  JournaledLogs journaled(*files);
  bool damaged = false;
  for (const Place& place : allPlaces(*files, arguments.positionals())) {
    LogReader reader(*files, place.directory);
    Contents sum;
    for (const LogFileName& file : reader.files()) {
      if (file.kind != LogFileKind::log || (!place.file.empty() && place.file != file.name)) continue;
      ++sum.segments;
      sum.bytes += file.size;
      reader.readLog(file, [&](const LogReader::DumpedBatch& dumped) {
        if (dumped.good) sum.add(dumped.batch);
      });
    }
    damaged |= tellProblems(*files, journaled, place, reader);
    table.row({place.name, std::to_string(sum.segments), std::to_string(sum.batches), std::to_string(sum.records),
               bytesCell(arguments, sum.bytes), numberCell(sum.start), numberCell(sum.end), isoTime(sum.newest),
               fmt::format("{}", fmt::join(sum.codecs, ","))});
  }
  printTable(table, arguments);
  return damaged ? exitUnhealthy : exitDone;
}

struct Verified {
  std::vector<LogProblem> problems;
  std::map<std::string, LogFileKind> kinds;  // by file
  uint64_t bytes = 0;
  size_t segments = 0;
};

Verified verifyOnce(FileSystem& files, const Place& place) {
  LogReader reader(files, place.directory);
  if (place.file.empty()) {
    reader.verify();
  } else {
    LogPrinter printer(reader, place.name, {}, [](std::string& lines) { lines.clear(); });
    for (const LogFileName& file : reader.files()) {
      if (file.name == place.file) printer.print(file);
    }
  }
  Verified verified{.problems = reader.problems(), .kinds = {}};
  for (const LogFileName& file : reader.files()) {
    if (!place.file.empty() && place.file != file.name) continue;
    verified.kinds[file.name] = file.kind;
    verified.bytes += file.size;
    verified.segments += file.kind == LogFileKind::log;
  }
  return verified;
}

// A broker may be writing, rolling and deleting meanwhile: what is wrong stays wrong, in the same place.
Verified verifyPlace(FileSystem& files, JournaledLogs& journaled, const Place& place) {
  constexpr int kLooks = 3;
  constexpr auto kPause = std::chrono::milliseconds(600);  // a busy segment can end inside a batch for a second
  std::optional<Verified> verified;
  for (int look = 1;; ++look) {
    try {
      Verified seen = verifyOnce(files, place);
      std::erase_if(seen.problems, [&](const LogProblem& one) { return journaled.completes(place.directory, one); });
      if (verified) {
        std::set<std::pair<std::string, uint64_t>> again;
        for (const LogProblem& problem : seen.problems) again.emplace(problem.file, problem.position);
        std::erase_if(verified->problems,
                      [&](const LogProblem& problem) { return !again.contains({problem.file, problem.position}); });
      } else {
        verified = std::move(seen);
      }
      if (verified->problems.empty() || look >= kLooks) return std::move(*verified);
    } catch (const kj::Exception& exception) {
      if (look >= kLooks)
        fail(exitFailed, "{}", mq::describe(exception));  // a file that was deleted under us is gone next time
    }
    std::this_thread::sleep_for(kPause);
  }
}

// Offset 0 if the data directory does not tell.
Offset storedStartOf(FileSystem& files, const Place& place) try {
  const std::string root = place.directory + "/..";
  if (!storage::looksLikePartition(place.name)) return Offset(0);
  const auto topic = storage::decodePartitionMetadata(files.readFile(place.directory + "/partition.metadata", 64_KiB));
  struct : Logger {
    bool enabled(LogLevel) const override { return false; }
    void write(LogLevel, std::string_view, std::string_view) override {}
  } silent;
  storage::Catalog catalog(root, 0);
  catalog.load(files, silent, /*mayHaveJournal=*/true);  // which deletes no file
  const TopicPartition name = storage::partitionNamed(place.name);
  return topic && catalog.isListed(name, *topic) ? catalog.get(storage::Catalog::logStart, name, *topic) : Offset(0);
} catch (const kj::Exception&) {
  return Offset(0);
}

// A trim leaves the batches below the log start in their segment. No reader gets them, but a start checks the last one.
void dropTrimmedDamage(FileSystem& files, const Place& place, std::vector<LogProblem>& problems) {
  if (problems.empty()) return;
  const Offset start = storedStartOf(files, place);
  std::string last;
  for (const DirectoryEntry& entry : files.list(place.directory))
    if (storage::kindOf(entry.name) == LogFileKind::log) last = std::max(last, entry.name);
  const size_t trimmed =
      std::erase_if(problems, [&](const LogProblem& one) { return one.end <= start && one.file != last; });
  if (trimmed > 0)
    printNote(
        "{}: {} below the log start {}", place.name,
        counted(trimmed, "damaged batch is ignored, because it lies", "damaged batches are ignored, because they lie"),
        start);
}

void giveUpDamage(FileSystem& files, const Place& place) try {
  if (struct stat status{}; ::stat(place.directory.c_str(), &status) == 0 && status.st_uid != ::geteuid())
    fail(exitUsage, "{} belongs to the user {}, whose node could not open the new files; run the command as that user",
         place.directory, status.st_uid);
  for (const auto lost : storage::acceptLoss(files, place.directory))
    printNote("{}: gave up the offsets [{}, {})", place.name, lost.first, lost.end);
} catch (const kj::Exception& reason) {
  fail(exitFailed, "{}", mq::describe(reason));
}

int runVerify(const Arguments& arguments) {
  auto files = realFileSystem();
  Output out;
  JournaledLogs journaled(*files);
  size_t partitions = 0, segments = 0, problems = 0;
  uint64_t bytes = 0;
  for (const std::string& path : arguments.positionals())
    if (arguments.has("accept-loss") && !files->exists(path + "/partition.metadata"))
      fail(exitUsage, "--accept-loss needs the directory of one partition, such as mq-data/orders-0, but {} is none",
           path);
  for (const Place& place : allPlaces(*files, arguments.positionals())) {
    if (arguments.has("accept-loss")) giveUpDamage(*files, place);
    Verified verified = verifyPlace(*files, journaled, place);
    dropTrimmedDamage(*files, place, verified.problems);
    ++partitions;
    segments += verified.segments;
    bytes += verified.bytes;
    problems += verified.problems.size();
    for (const LogProblem& problem : verified.problems) {
      std::string_view remedy = remedyFor(verified.kinds[problem.file]);
      if (arguments.has("json")) {
        out.write(jsonLine({{"file", pathOf(place, problem)},
                            {"position", problem.position},
                            {"problem", problem.what},
                            {"remedy", remedy}}));
      } else {
        out.line("{} at byte {}: {}{}{}", pathOf(place, problem), problem.position, problem.what,
                 remedy.empty() ? "" : "; ", remedy);
      }
    }
    out.flush();
  }
  fmt::print(stderr, "{}, {}, {}: {}\n", counted(partitions, "partition"), counted(segments, "segment"),
             humanBytes(bytes), problems == 0 ? "no problems" : counted(problems, "problem"));
  return problems == 0 ? exitDone : exitUnhealthy;
}

class ReplayWarnings final : public Logger {
 public:
  bool enabled(LogLevel level) const override { return level >= LogLevel::warning; }
  void write(LogLevel, std::string_view, std::string_view text) override { complain(std::string(text)); }
};

int runReplay(const Arguments& arguments) {
  auto files = realFileSystem();
  const std::string directory(*arguments.positional(0));
  if (!files->exists(directory)) fail(exitNotFound, "{}: no such directory", directory);
  ReplayWarnings warnings;
  storage::Replayed replayed;
  try {
    replayed = storage::replayDirectory(
        *files, warnings, directory,
        arguments.has("accept-loss") ? storage::JournalDamage::acceptLoss : storage::JournalDamage::refuse);
  } catch (const kj::Exception& reason) {
    fail(exitFailed, "{}", mq::describe(reason));
  }
  if (replayed.damage) {
    complain(fmt::format(
        "warning: the journal was damaged ({}), so acknowledged records may be lost. Any files left of it are "
        "in {}/quarantine",
        *replayed.damage, directory));
  }
  fmt::print(stderr, "replayed {} into {}\n", humanBytes(replayed.bytes), counted(replayed.logs, "partition"));
  warnOfOtherDisks(*files, arguments.positionals());
  return exitDone;
}

constexpr Positional kPath = {
    .name = "PATH", .help = "a data directory, a partition directory, or one file of a partition", .repeats = true};

}  // namespace

std::vector<Command> logCommands() {
  return {
      {.path = "log", .summary = "Inspect the log files in a data directory"},
      {.path = "log dump",
       .summary = "Print the batches, indexes and other files of a log",
       .details =
           "The command only reads. It works while the broker runs, and on data directories of Apache Kafka. A corrupt "
           "batch is marked, and the dump continues after it. Exits with 10 if anything is corrupt.\n\n--records "
           "prints only the records. With -J they have the format of 'mq consume -J', which 'mq produce -J' reads.",
       .positionals = {kPath},
       .flags = {{.name = "json", .shortNames = "J", .help = "print one JSON object per line"},
                 {.name = "records", .shortNames = "r", .help = "print only the records"}},
       .examples = {{"mq log dump mq-data/hello-0", "print every batch and index entry of a partition"},
                    {"mq log dump -r -J mq-data/hello-0 | mq produce -J rescued --create",
                     "copy the intact records into a new topic"}},
       .run = runDump},
      {.path = "log grep",
       .summary = "Search the record values in log files",
       .details =
           "The command needs no running broker. It searches compressed batches too, and finds aborted or deleted "
           "records that are still in a segment; it reads neither the journal nor the cache of tiered records. Exits "
           "with 3 if nothing matches, and with 10 if anything is corrupt.",
       .positionals = {{.name = "REGEX", .help = "a regular expression in RE2 syntax"}, kPath},
       .flags = {{.name = "json", .shortNames = "J", .help = "print records as JSON lines, like 'mq consume -J'"}},
       .examples = {{"mq log grep 'id.:42' mq-data/orders-*", "find the partition and offset of a value"}},
       .run = runGrep},
      {.path = "log replay",
       .summary = "Copy the journal of a crashed node into its segments",
       .details =
           "After a crash, acknowledged records may be only in the journal. A node replays it when it starts. Run this "
           "command instead before you copy partition directories or read them with Kafka's tools. "
           "The node must be stopped. The command changes nothing if there is no journal.\n\n"
           "This command refuses a damaged journal, and so does a node that runs alone. "
           "--accept-loss keeps the records that continue each log without a gap, and moves the journal to "
           "quarantine/. The node then copies the missing records from other replicas. Partitions without another "
           "replica lose them.",
       .positionals = {{.name = "DIR", .help = "a data directory"}},
       .flags = {{.name = "accept-loss",
                  .help = "continue with a damaged journal, and lose the records in its damaged part"}},
       .examples = {{"mq log replay mq-data", "complete the segments after a power cut"}},
       .run = runReplay},
      {.path = "log stat",
       .summary = "Count the segments, batches and records of each partition",
       .details =
           "The command needs no running broker. It reads every segment completely. Aborted and deleted records count "
           "as long as they are on disk. Corrupt batches are not counted and make the command exit with 10.",
       .positionals = {kPath},
       .flags = withTableFlags({}),
       .examples = {{"mq log stat mq-data", "see which partitions use the space and how well producers batch"}},
       .run = runStat},
      {.path = "log verify",
       .summary = "Check every checksum, offset and index of a log",
       .details = "The command works while the broker runs, and on data directories of Apache Kafka. It "
                  "prints each problem with its position and a remedy. Exits with 0 if all is intact, with 10 if "
                  "anything is corrupt, and with 1 if the files cannot be read. A wrong checksum below the log start "
                  "does not count, unless it is in the last segment.\n\n"
                  "--accept-loss is for damage that no replica and no backup can repair. It needs a node that was "
                  "stopped cleanly, and the directory of a partition. "
                  "It replaces each damaged batch by one without records, so that consumers get past it, and keeps "
                  "the damaged bytes in a .cut file. After a damaged header it also gives up the batches before the "
                  "next index entry. All other records keep their offsets.",
       .positionals = {kPath},
       .flags = {{.name = "json", .shortNames = "J", .help = "print one JSON object per problem"},
                 {.name = "accept-loss",
                  .help = "give up the records of damaged batches; without it the command only reads"}},
       .examples = {{"mq log verify mq-data", "check all partitions"}},
       .run = runVerify},
  };
}

}  // namespace mq::cli
