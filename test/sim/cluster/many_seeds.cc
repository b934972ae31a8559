#include "many_seeds.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <iomanip>
#include <sstream>

#include "base/check.h"

namespace mq::sim {
namespace {

struct SeedProcess {
  uint64_t seed;
  std::FILE* result;
};

[[noreturn]] void exitWith(const RunResult& result, std::FILE* file) {
  std::ostringstream text;
  text << std::quoted(result.violation) << ' ' << result.acknowledged;
  for (const auto& [mark, count] : result.marks) text << ' ' << std::quoted(mark) << ' ' << count;
  const std::string bytes = text.str();
  std::exit(std::fwrite(bytes.data(), bytes.size(), 1, file) == 1 && std::fflush(file) == 0 ? 0 : 1);
}

RunResult resultOf(int status, std::FILE* file) {
  if (WIFSIGNALED(status)) return {.violation = fmt::format("the process has died: {}", strsignal(WTERMSIG(status)))};
  if (status != 0) return {.violation = fmt::format("the process has exited with {}", WEXITSTATUS(status))};
  std::string bytes(static_cast<size_t>(lseek(fileno(file), 0, SEEK_END)), '\0');
  MQ_CHECK(pread(fileno(file), bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  std::istringstream text(bytes);
  RunResult result;
  text >> std::quoted(result.violation) >> result.acknowledged;
  for (std::string mark; text >> std::quoted(mark);) text >> result.marks[mark];
  return result;
}

uint64_t usableCores() {
  cpu_set_t cores;
  return sched_getaffinity(0, sizeof cores, &cores) == 0 ? static_cast<uint64_t>(CPU_COUNT(&cores)) : 1;
}

}  // namespace

void runSeeds(const std::vector<uint64_t>& seeds, uint64_t jobs, const std::function<RunResult(uint64_t)>& run,
              const std::function<bool(uint64_t, const RunResult&)>& take) {
  constexpr auto kProgressEvery = 15s;
  const auto began = std::chrono::steady_clock::now();
  auto toldAt = began;
  std::map<pid_t, SeedProcess> running;
  if (jobs == 0) jobs = usableCores();
  for (size_t started = 0, ended = 0, wanted = seeds.size(); ended < wanted;) {
    for (; started < wanted && running.size() < jobs; ++started) {
      const SeedProcess child{seeds[started], std::tmpfile()};
      std::fflush(stdout);
      const pid_t pid = child.result != nullptr ? fork() : -1;
      MQ_CHECK(pid >= 0, std::strerror(errno));
      if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        exitWith(run(child.seed), child.result);
      }
      running.emplace(pid, child);
    }
    int status = 0;
    const auto child = running.extract(wait(&status));
    if (child.empty()) continue;
    if (!take(child.mapped().seed, resultOf(status, child.mapped().result))) wanted = started;
    std::fclose(child.mapped().result);
    ++ended;
    if (const auto now = std::chrono::steady_clock::now(); now - toldAt >= kProgressEvery) {
      fmt::print(stderr, "{} of {} seeds after {} s\n", ended, seeds.size(), (now - began) / 1s);
      toldAt = now;
    }
  }
}

}  // namespace mq::sim
