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
#include "cli/flag_values.h"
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
  const auto each =
      timeFlag(arguments, "round-ms", {.max = std::chrono::minutes(1)}).value_or(std::chrono::milliseconds(500));
  struct statfs system{};
  if (::statfs(directory.c_str(), &system) != 0)
    fail(errno == EACCES ? exitDenied : exitNotFound, "{}: {}", directory, strerror(errno));
  if (const uint64_t free = system.f_bavail * system.f_bsize; free < 2 * kRoomBytes)
    fail(exitFailed, "{} has only {} free; the probe needs {}", directory, humanBytes(free),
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
    complain(directory + " is an in-memory file system: its data does not survive a reboot");
  else
    complain(fmt::format("suggested for this disk: log.sync.threads = {}", bestFiles));
  return exitDone;
}

}  // namespace

std::vector<Command> diskCommands() {
  return {
      {.path = "disk", .summary = "List, drain, replace and measure disks"},
      {.path = "disk probe",
       .summary = "Measure the latency and throughput of appends with fsync",
       .details = "The first row is the lowest latency of a durable acknowledgement. The last row is the throughput of "
                  "one partition. The rows between sync several files in parallel. The command suggests for "
                  "log.sync.threads the largest number of files that still gained 20%.\n\nThe probe uses at most 64 "
                  "MiB and leaves no files behind. It slows down a broker on the same disk while it runs.",
       .positionals = {{.name = "DIR",
                        .help = "a directory on the disk to measure (default: the current directory)",
                        .required = false}},
       .flags = withTableFlags({{.name = "round-ms",
                                 .value = "TIME",
                                 .help = "how long to measure each row; a bare number is milliseconds (default 500)"}}),
       .examples = {{"mq disk probe . --round-ms 100", "measure the current directory's disk quickly"}},
       .run = runProbe},
  };
}

}  // namespace mq::cli
