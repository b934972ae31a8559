// `mq disk probe`: what a disk gives to a log, measured the way a broker writes: append, then fdatasync.
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <future>
#include <random>

#include <kj/io.h>

#include "cli/commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr size_t kSmallBytes = 4096, kLargeBytes = 1 << 20;
constexpr size_t kRoomBytes = 64 << 20;  // of all files of a round together

struct Round {
  size_t appendBytes;
  size_t files;
};
constexpr Round kRounds[] = {{kSmallBytes, 1}, {kSmallBytes, 2},  {kSmallBytes, 4},
                             {kSmallBytes, 8}, {kSmallBytes, 16}, {kLargeBytes, 1}};

// The seconds that each synced append took; at least one.
std::vector<double> appendUntil(const std::string& directory, std::string_view block, size_t bytesMax,
                                Clock::time_point deadline) {
  auto require = [&](bool isDone) {
    if (!isDone) fail(errno == EACCES ? exitDenied : exitFailed, "cannot write in {}: {}", directory, strerror(errno));
  };
  std::string path = directory + "/.mq-probe-XXXXXX";
  kj::AutoCloseFd file(mkstemp(path.data()));
  require(file.get() >= 0);
  ::unlink(path.c_str());  // so no signal leaves it behind
  std::vector<double> times;
  do {
    const auto begin = Clock::now();
    for (std::string_view left = block; !left.empty();) {
      ssize_t written = ::write(file, left.data(), left.size());
      require(written > 0);
      left.remove_prefix(static_cast<size_t>(written));
    }
    require(::fdatasync(file) == 0);
    times.push_back(Seconds(Clock::now() - begin).count());
  } while (Clock::now() < deadline && times.size() * block.size() < bytesMax);
  return times;
}

int runProbe(const Arguments& arguments) {
  const std::string directory = arguments.positional(0).value_or(".");
  const std::chrono::milliseconds each(arguments.number("round-ms", 1, 60'000).value_or(500));
  struct statfs system{};
  if (::statfs(directory.c_str(), &system) != 0)
    fail(errno == EACCES ? exitDenied : exitNotFound, "{}: {}", directory, strerror(errno));
  if (const uint64_t free = system.f_bavail * system.f_bsize; free < 2 * kRoomBytes)
    fail(exitFailed, "{} has {} free; the probe wants {} so as not to fill it", directory, humanBytes(free),
         humanBytes(2 * kRoomBytes));
  std::string noise(kLargeBytes, 0);  // zeros would flatter a file system that compresses
  std::ranges::generate(noise, std::minstd_rand());

  Table table({"APPEND BYTES", "FILES", "SYNCS PER S", "MB PER S", "P50 MS", "P99 MS", "MAX MS"}, std::vector(7, true));
  double bestRate = 0;
  size_t bestFiles = 1;
  for (const Round& round : kRounds) {
    const auto begin = Clock::now();
    std::vector<std::future<std::vector<double>>> writers;
    for (size_t i = 0; i < round.files; ++i)
      writers.push_back(std::async(std::launch::async, appendUntil, directory,
                                   std::string_view(noise).substr(0, round.appendBytes), kRoomBytes / round.files,
                                   begin + each));
    std::vector<double> times;
    for (auto& writer : writers) std::ranges::copy(writer.get(), std::back_inserter(times));
    const double rate = times.size() / Seconds(Clock::now() - begin).count();
    std::ranges::sort(times);
    auto ms = [&](size_t percent) { return fmt::format("{:.2f}", times[(times.size() - 1) * percent / 100] * 1000); };
    table.row({std::to_string(round.appendBytes), std::to_string(round.files), fmt::format("{:.0f}", rate),
               fmt::format("{:.1f}", rate * round.appendBytes / 1e6), ms(50), ms(99), ms(100)});
    if (round.appendBytes == kSmallBytes && rate > bestRate * 1.2) {
      bestRate = rate;
      bestFiles = round.files;
    }
  }
  printTable(table, arguments);
  if (system.f_type == TMPFS_MAGIC || system.f_type == RAMFS_MAGIC)
    complain(directory + " is in memory: nothing there survives a power cut");
  else
    complain(fmt::format("for this disk: log.sync.threads = {}", bestFiles));
  return exitDone;
}

}  // namespace

std::vector<Command> diskCommands() {
  return {
      {.path = "disk", .summary = "Measure a disk"},
      {.path = "disk probe",
       .summary = "Measure synced appends in a directory",
       .details = "The first row is the least that a durable acknowledgement takes, the last the bandwidth of one "
                  "partition. Those between sync several files at once; the last number of files that gains a fifth is "
                  "suggested for log.sync.threads.\n\nIt holds at most 64 MiB and leaves nothing behind. A broker on "
                  "the same disk is slower meanwhile.",
       .positionals = {{.name = "DIR", .help = "where the data is to lie (default: here)", .required = false}},
       .flags = withTableFlags(
           {{.name = "round-ms", .value = "MS", .help = "the longest that a row is measured (default 500)"}}),
       .examples = {{"mq disk probe . --round-ms 100", "a quick look"}},
       .run = runProbe},
  };
}

}  // namespace mq::cli
