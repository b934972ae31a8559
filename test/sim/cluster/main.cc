// mq_sim: runs simulated clusters from seeds.
//
//   mq_sim SEED [--trace] [--until SECONDS]     one run, with every line of its processes
//   mq_sim --runs N [--from SEED]               N seeds in a row; the first violation ends it, unless --keep-going
//   mq_sim --fresh N                            N seeds that nobody has seen
//   mq_sim --suite                              for the tests: fixed seeds, some of them twice
//
// --runs and --fresh use all cores, or --jobs N of them.
// Each of these with --nodes N: so many brokers, whatever the seeds say; above 5 with 500 partitions for each.
// With --fault KIND, which may be repeated: these kinds of fault_kinds.h instead of the drawn ones; `none` for none.
// With --availability, except --suite: the runs of availability.h instead. Likewise --queues, --recovery, --restores,
// --bad-bytes, --balance, --cascades, --hiding, --links, --removals, --racks and --tiers.
//
// Prints a line per run; exit 1 when a promise was broken, with the command that repeats it.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <numeric>
#include <random>
#include <string>
#include <vector>

#include "availability.h"
#include "bad_bytes.h"
#include "balancing.h"
#include "cascades.h"
#include "hiding.h"
#include "kept_topics.h"
#include "links.h"
#include "many_seeds.h"
#include "queue_stories.h"
#include "racks.h"
#include "recoveries.h"
#include "removals.h"
#include "restores.h"
#include "run.h"
#include "tier_episodes.h"

using namespace mq;
using namespace mq::sim;

namespace {

constexpr uint64_t kFixedSeeds = 40;
constexpr uint64_t kFixedSeedsMax = 300;  // while a mark is missing: any change makes other runs of the same seeds
constexpr uint64_t kTwiceOneIn = 5;

std::optional<uint32_t> nodes;    // of every run; none: as the seed says
std::optional<FaultKinds> kinds;  // likewise
RunResult (*runKind)(const RunOptions&) = runCluster;
uint64_t jobs = 0;
std::string runFlag;  // that has chosen runKind

RunResult runOf(uint64_t seed) {
  return runKind({.seed = seed, .until = std::nullopt, .trace = nullptr, .nodes = nodes, .kinds = kinds});
}

void repeatWith(uint64_t seed) {
  std::string flags = nodes ? fmt::format(" --nodes {}", *nodes) : "";
  if (kinds && kinds->empty()) flags += " --fault none";
  for (const FaultKindInfo& info : kFaultKinds)
    if (kinds && kinds->contains(info.kind)) flags += fmt::format(" --fault {}", info.name);
  fmt::print("repeat with: ./dev sim {} --trace{}{}\n", seed, flags, runFlag);
}

bool report(uint64_t seed, const RunResult& result) {
  if (result.violation.empty()) return true;
  fmt::print("seed {}: BROKEN: {}\n", seed, result.violation);
  repeatWith(seed);
  std::fflush(stdout);
  return false;
}

void add(std::map<std::string, uint64_t>& sum, const RunResult& result) {
  for (const auto& [mark, count] : result.marks) sum[mark] += count;
  sum["acknowledged"] += result.acknowledged;
}

void print(const std::map<std::string, uint64_t>& marks) {
  for (const auto& [mark, count] : marks) fmt::print("  {:<30}{}\n", mark, count);
}

int one(uint64_t seed, bool trace, std::optional<Duration> until) {
  RunOptions options{.seed = seed, .until = until, .trace = nullptr, .nodes = nodes, .kinds = kinds};
  if (trace) options.trace = [](const std::string& line) { fmt::print("{}\n", line); };
  RunResult result = runKind(options);
  if (!report(seed, result)) return 1;
  fmt::print("seed {}: good, {} records acknowledged, trace {:016x}\n", seed, result.acknowledged, result.traceHash);
  print(result.marks);
  return 0;
}

int many(uint64_t from, uint64_t runs, bool keepsGoing) {
  std::vector<uint64_t> seeds(runs);
  std::iota(seeds.begin(), seeds.end(), from);
  std::map<std::string, uint64_t> sum;
  uint64_t failed = 0;
  // A large cluster takes gigabytes.
  runSeeds(seeds, jobs == 0 && nodes > 5U ? 1 : jobs, runOf, [&](uint64_t seed, const RunResult& result) {
    failed += !report(seed, result);
    add(sum, result);
    return failed == 0 || keepsGoing;
  });
  if (failed > 0 && !keepsGoing) return 1;
  fmt::print("{} runs from seed {}{}\n", runs, from, failed == 0 ? " are good" : fmt::format(": {} failed", failed));
  print(sum);
  return failed == 0 ? 0 : 1;
}

int fresh(uint64_t runs) {
  const uint64_t from = std::random_device()();
  fmt::print("seeds from {}\n", from);
  return many(from, runs, true);
}

// The rare things that a suite has to come by: a run without them proves nothing.
constexpr const char* kMarks[] = {"acknowledged",
                                  "seen",
                                  "retries",
                                  "power-cut",
                                  "kill",
                                  "recovery",
                                  "full-disk",
                                  "io-error",
                                  "sync-failed",
                                  "clean-stop",
                                  "clean-start",
                                  "cut",
                                  "trims",
                                  "topics-deleted",
                                  "down-while-starting",
                                  "commits",
                                  "assignments",
                                  "txn-committed",
                                  "txn-aborted",
                                  "txn-unknown",
                                  "leader-change",
                                  "isr-shrink",
                                  "isr-expand",
                                  "truncated",
                                  "controller-change",
                                  "broker-fenced",
                                  "snapshot-installed",
                                  "below-min-in-sync",
                                  "down-together",
                                  "isolated",
                                  "one-way-cut",
                                  "unclean-election",
                                  "incarnation-fenced",
                                  "replica-withdrawn",
                                  "reassigned",
                                  "broker-moved",
                                  "batch-overtook",
                                  "voter-added",
                                  "voter-removed",
                                  "reassignment-cancelled",
                                  "sent-to-rack",
                                  "quiet",
                                  "compacted",
                                  "emptied",
                                  "journal-replayed",
                                  "cold-pages",
                                  "read-stalled",
                                  "read-failed"};

std::vector<const char*> wantedMarks() {
  std::vector<const char*> wanted(std::begin(kMarks), std::end(kMarks));
  for (const FaultKindInfo& info : kFaultKinds)
    if (!kinds || kinds->contains(info.kind)) wanted.insert(wanted.end(), info.marks.begin(), info.marks.end());
  std::erase(wanted, nullptr);
  return wanted;
}

// The kinds of which no run has reached some mark yet; nullopt: there are none.
std::optional<FaultKinds> kindsLackingMarks(std::map<std::string, uint64_t>& sum) {
  FaultKinds lacking;
  for (const FaultKindInfo& info : kFaultKinds)
    if (std::ranges::any_of(info.marks, [&](const char* mark) { return mark != nullptr && sum[mark] == 0; }))
      lacking.insert(info.kind);
  if (lacking.contains(FaultKind::rollback)) lacking.erase(FaultKind::damage);  // one run cannot have both
  return lacking.empty() ? std::nullopt : std::optional(lacking);
}

int suite() {
  const std::optional<FaultKinds> forced = kinds;
  const std::vector<const char*> wanted = wantedMarks();
  std::map<std::string, uint64_t> sum;
  int failed = 0;
  auto lacksMark = [&] { return std::ranges::any_of(wanted, [&](const char* mark) { return sum[mark] == 0; }); };
  for (uint64_t seed = 1; seed <= (lacksMark() ? kFixedSeedsMax : kFixedSeeds); ++seed) {
    if (seed > kFixedSeeds && !forced) kinds = kindsLackingMarks(sum);
    RunResult result = runOf(seed);
    if (!report(seed, result)) ++failed;
    if (seed <= kFixedSeeds && seed % kTwiceOneIn == 0) {
      RunResult again = runOf(seed);
      if (result.traceHash != again.traceHash) {
        fmt::print("seed {}: two runs of one seed differ: {:016x}, {:016x}\n", seed, result.traceHash, again.traceHash);
        ++failed;
      }
    }
    add(sum, result);
  }
  print(sum);
  uint64_t found = 0;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    RunOptions planted{
        .seed = seed, .until = std::nullopt, .trace = nullptr, .nodes = 1, .kinds = FaultKinds(), .lyingDisk = true};
    if (!runCluster(planted).violation.empty()) ++found;
  }
  if (found == 0) {
    fmt::print("power cuts without syncs went unnoticed: the checks see nothing\n");
    ++failed;
  }
  for (const char* mark : wanted) {
    if (sum[mark] == 0) {
      fmt::print("nothing of this happened in any run: {}\n", mark);
      ++failed;
    }
  }
  return failed == 0 ? 0 : 1;
}

int usage() {
  std::string names;
  for (const FaultKindInfo& info : kFaultKinds) names += fmt::format("{}, ", info.name);
  fmt::print(stderr,
             "usage: mq_sim SEED [--trace] [--until SECONDS] | --runs N [--from SEED] [--keep-going] | --fresh N |"
             " --suite\n       each with [--jobs N] [--nodes N] [--fault KIND]..., or with --availability, --queues, "
             "--recovery, "
             "--restores, --bad-bytes, --balance, --cascades, --hiding, --links, --removals, --racks "
             "or --tiers\n"
             "KIND is one of: {}none\n",
             names);
  return 2;
}

// False: there is no kind of that name.
bool force(std::string_view name) {
  if (!kinds) kinds.emplace();
  const auto* info = std::ranges::find(kFaultKinds, name, &FaultKindInfo::name);
  if (info == std::end(kFaultKinds)) return name == "none";
  kinds->insert(info->kind);
  return true;
}

bool readNumber(const char* text, uint64_t* into) {
  char* end = nullptr;
  *into = std::strtoull(text, &end, 10);
  return end != text && *end == '\0';
}

}  // namespace

int main(int count, char** arguments) {
  std::optional<uint64_t> seed, runs, freshRuns;
  uint64_t from = 1, until = 0;
  bool trace = false, isSuite = false, keepsGoing = false;
  for (int i = 1; i < count; ++i) {
    std::string_view word = arguments[i];
    uint64_t number = 0;
    auto value = [&] { return ++i < count && readNumber(arguments[i], &number); };
    if (word == "--trace") {
      trace = true;
    } else if (word == "--tiers") {
      runKind = runTierEpisodes;
      runFlag = " --tiers";
    } else if (word == "--racks") {
      runKind = runRacks;
      runFlag = " --racks";
    } else if (word == "--balance") {
      runKind = runBalancing;
      runFlag = " --balance";
    } else if (word == "--hiding") {
      runKind = runHiding;
      runFlag = " --hiding";
    } else if (word == "--kept") {
      runKind = runKeptTopics;
      runFlag = " --kept";
    } else if (word == "--removals") {
      runKind = runRemovals;
      runFlag = " --removals";
    } else if (word == "--bad-bytes") {
      runKind = runBadBytes;
      runFlag = " --bad-bytes";
    } else if (word == "--cascades") {
      runKind = runCascades;
      runFlag = " --cascades";
    } else if (word == "--links") {
      runKind = runLinks;
      runFlag = " --links";
    } else if (word == "--queues") {
      runKind = runQueueStory;
      runFlag = " --queues";
    } else if (word == "--suite") {
      isSuite = true;
    } else if (word == "--availability") {
      runKind = runAvailability;
      runFlag = " --availability";
    } else if (word == "--recovery") {
      runKind = runRecoveries;
      runFlag = " --recovery";
    } else if (word == "--keep-going") {
      keepsGoing = true;
    } else if (word == "--fault") {
      if (++i == count || !force(arguments[i])) return usage();
    } else if (word == "--restores") {
      runKind = runRestores;
      runFlag = " --restores";
    } else if (word == "--fresh") {
      if (!value()) return usage();
      freshRuns = number;
    } else if (word == "--runs") {
      if (!value()) return usage();
      runs = number;
    } else if (word == "--nodes") {
      if (!value() || number == 0 || number > 60) return usage();
      nodes = static_cast<uint32_t>(number);
    } else if (word == "--jobs") {
      if (!value()) return usage();
      jobs = number;
    } else if (word == "--from") {
      if (!value()) return usage();
      from = number;
    } else if (word == "--until") {
      if (!value()) return usage();
      until = number;
    } else if (readNumber(arguments[i], &number)) {
      seed = number;
    } else {
      return usage();
    }
  }
  if (isSuite) return suite();
  if (freshRuns) return fresh(*freshRuns);
  if (runs) return many(from, *runs, keepsGoing);
  if (!seed) return usage();
  return one(*seed, trace, until == 0 ? std::nullopt : std::optional<Duration>(std::chrono::seconds(until)));
}
