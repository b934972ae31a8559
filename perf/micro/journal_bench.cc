// The two ceilings of a node's journal: its lock and its writer.
//
//   journal_bench [DIRECTORY]
//
// Journal::add() holds the lock for almost all of its time. One thread adds and writes in turns, so the figures leave
// out the contention between cores.
#include <cstdio>
#include <filesystem>

#include "base/check.h"
#include "runtime/disk_scheduler.h"
#include "runtime/uv/file_system.h"
#include "storage/journal/journal.h"

namespace {

using namespace mq;
using Clock = std::chrono::steady_clock;

class StderrLogger final : public Logger {
 public:
  bool enabled(LogLevel) const override { return true; }
  void write(LogLevel, std::string_view event, std::string_view text) override {
    fmt::print(stderr, "{}: {}\n", event, text);
  }
};

void measure(storage::Journal& journal, size_t entryBytes, size_t frameBytes) {
  constexpr size_t kBytes = 256_MiB;
  const Buffer data(entryBytes, 'x');
  const Bytes pieces[] = {data};
  storage::JournalEntry entry;
  entry.data = pieces;
  std::chrono::duration<double> adding{0}, writing{0};
  for (size_t total = 0; total < kBytes; total += frameBytes) {
    const Clock::time_point began = Clock::now();
    for (size_t bytes = 0; bytes < frameBytes; bytes += entryBytes) {
      const bool isAdded = journal.add(entry).has_value();
      MQ_CHECK(isAdded, total);
    }
    const Clock::time_point added = Clock::now();
    journal.writeThrough(UINT64_MAX);
    adding += added - began;
    writing += Clock::now() - added;
  }
  journal.finishCheckpoint(journal.beginCheckpoint());
  const double megabytes = kBytes / 1e6;
  fmt::print("entries of {:5} bytes, frames of {:4} KiB: lock {:4.0f} ns each, {:5.0f} MB/s; writer {:4.0f} MB/s\n",
             entryBytes, frameBytes / 1_KiB, adding.count() * 1e9 * static_cast<double>(entryBytes) / kBytes,
             megabytes / adding.count(), megabytes / writing.count());
}

}  // namespace

int main(int argc, char** argv) {
  const std::string path = std::string(argc > 1 && argv[1][0] != '-' ? argv[1] : ".") + "/journal-bench";
  if (!std::filesystem::create_directory(path)) {
    fmt::print(stderr, "{} exists; remove it first\n", path);
    return 1;
  }
  StderrLogger log;
  const auto files = realFileSystem();
  const Uuid id = Prng(1).uuid();
  const auto identity = std::make_shared<storage::IdentityFile>(*files, path);
  identity->create({.clusterId = id, .node = 1, .directoryId = id, .journalId = {}});
  DiskScheduler scheduler([] { return Instant(Clock::now().time_since_epoch()); });
  storage::Journal journal(*files, scheduler, log, identity, path, id, 1_GiB);
  journal.setSpareSpace(1_GiB);
  for (int round = 0; round < 3; ++round) {
    measure(journal, 256, 256_KiB);
    measure(journal, 16_KiB, 256_KiB);
    measure(journal, 16_KiB, 2_MiB);
  }
  std::filesystem::remove_all(path);
}
