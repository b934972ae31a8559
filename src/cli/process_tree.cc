#include "cli/process_tree.h"

#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <vector>

namespace mq::cli {
namespace {

std::multimap<pid_t, pid_t> childrenByParent() {
  std::multimap<pid_t, pid_t> children;
  std::error_code error;
  // The /proc of another pid namespace has other numbers.
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) return children;
  for (std::filesystem::directory_iterator at("/proc", error), end; at != end; at.increment(error)) {
    std::string stat;  // PID (NAME) STATE PARENT ...
    if (std::isdigit(static_cast<unsigned char>(at->path().filename().string().front())) == 0) continue;
    std::getline(std::ifstream(at->path() / "stat"), stat, '\0');
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    char state = 0;
    if (pid_t parent = 0; fields >> state >> parent) children.emplace(parent, std::stoi(stat));
  }
  return children;
}

// `command` is 0 once it has ended. A terminal signals its foreground group itself.
void signalDescendants(pid_t command, int number, bool isFromTerminal = false) {
  std::multimap<pid_t, pid_t> children = childrenByParent();
  if (children.empty() && command != 0) children.emplace(::getpid(), command);
  for (std::vector<pid_t> parents = {::getpid()}; !parents.empty();) {
    const auto child = children.extract(parents.back());
    if (child.empty()) {
      parents.pop_back();
    } else {
      if (!isFromTerminal || ::getpgid(child.mapped()) != ::getpgrp()) ::kill(child.mapped(), number);
      parents.push_back(child.mapped());
    }
  }
}

}  // namespace

sigset_t supervisorSignals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGCHLD, kEndTreeSignal}) ::sigaddset(&signals, number);
  return signals;
}

int superviseTree(pid_t command, pid_t parent) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kKillsAfter(5), kGivesUpAfter(7);  // a process of another user cannot be killed
  constexpr timespec kPause{.tv_nsec = 100'000'000};
  const sigset_t signals = supervisorSignals();
  int exitCode = 128 + SIGKILL;
  bool isInterrupted = false;
  std::optional<Clock::time_point> endsSince;
  while (!endsSince || Clock::now() < *endsSince + kGivesUpAfter) {
    siginfo_t info{};
    const int number = ::sigtimedwait(&signals, &info, &kPause);
    if (number == SIGINT || number == SIGTERM || number == SIGHUP) {
      isInterrupted = true;
      signalDescendants(command, number, info.si_code == SI_KERNEL);
    }
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) != 0;) {
      if (ended < 0) return exitCode;
      if (ended != command) continue;
      exitCode = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
      command = 0;
    }
    const bool hasLostNode = number == kEndTreeSignal || ::getppid() != parent;
    if (!endsSince && (command == 0 || hasLostNode)) {
      endsSince = Clock::now();
      if (!isInterrupted || hasLostNode)
        signalDescendants(command, SIGTERM);  // a second signal could cut a clean-up short
    }
    if (endsSince && Clock::now() >= *endsSince + kKillsAfter) signalDescendants(command, SIGKILL);
  }
  return exitCode;
}

}  // namespace mq::cli
