#include "cli/dev_command.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <climits>
#include <csignal>
#include <cstring>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/output.h"
#include "cli/process_tree.h"

namespace mq::cli {
namespace {

std::atomic<pid_t> runningDevCommand = 0;

void forwardToDevCommand(int number, siginfo_t* info, void*) {
  const bool isCtrlC = number == SIGINT && info->si_code == SI_KERNEL;  // the terminal sends it to the command too
  if (const pid_t pid = runningDevCommand; pid != 0 && !isCtrlC) ::kill(pid, number);
}

[[noreturn]] void execWithAddress(int addressPipe, std::vector<std::string>& words) {
  constexpr int kNotExecutable = 126, kNoSuchCommand = 127;
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  std::signal(SIGPIPE, SIG_DFL);
  char address[PIPE_BUF] = {};
  if (::read(addressPipe, address, sizeof address - 1) <= 0) ::_exit(exitFailed);  // the node did not start
  for (const char* name : {"MQ_BROKERS", "KAFKA_BOOTSTRAP_SERVERS"}) ::setenv(name, address, 1);
  std::vector<char*> pointers(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i) pointers[i] = words[i].data();
  ::execvp(words[0].c_str(), pointers.data());
  const int error = errno;
  complain(fmt::format("cannot run {}: {}", quoteShort(words[0]), strerror(error)));
  ::_exit(error == ENOENT ? kNoSuchCommand : kNotExecutable);
}

[[noreturn]] void superviseCommand(kj::AutoCloseFd addressPipe, std::vector<std::string>& words, pid_t node,
                                   const sigset_t& mask) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t command = ::fork();
  if (command < 0) {
    complain(fmt::format("cannot start {}: {}", quoteShort(words[0]), strerror(errno)));
    ::_exit(exitFailed);
  }
  if (command == 0) {
    ::sigprocmask(SIG_SETMASK, &mask, nullptr);
    execWithAddress(addressPipe.get(), words);
  }
  addressPipe = nullptr;
  ::prctl(PR_SET_NAME, "mq-supervisor");
  ::_exit(superviseTree(command, node));
}

}  // namespace

DevCommand::DevCommand(std::vector<std::string> words) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) fail(exitFailed, "cannot create a pipe: {}", strerror(errno));
  kj::AutoCloseFd reading(ends[0]);
  addressPipe_ = kj::AutoCloseFd(ends[1]);
  std::signal(SIGCHLD, SIG_DFL);  // while it is ignored, Linux discards exit codes
  const pid_t node = ::getpid();
  const sigset_t blocked = supervisorSignals();
  sigset_t mask;
  ::sigprocmask(SIG_BLOCK, &blocked, &mask);
  pid_ = ::fork();
  if (pid_ == 0) {
    addressPipe_ = nullptr;
    superviseCommand(kj::mv(reading), words, node, mask);
  }
  ::sigprocmask(SIG_SETMASK, &mask, nullptr);
  if (pid_ < 0) fail(exitFailed, "cannot start {}: {}", quoteShort(words[0]), strerror(errno));
}

DevCommand::~DevCommand() {
  addressPipe_ = nullptr;
  if (!exitCode()) ::kill(pid_, kEndTreeSignal);
  for (int waitedMs = 0; waitedMs < kTreeEndsWithinMs && !exitCode(); waitedMs += 10) ::usleep(10'000);
}

void DevCommand::start(const std::string& address) {
  runningDevCommand = pid_;
  struct sigaction forward{};
  forward.sa_sigaction = forwardToDevCommand;
  forward.sa_flags = SA_SIGINFO | SA_RESTART;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, &forward, nullptr);
  if (::write(addressPipe_.get(), address.data(), address.size()) < 0)
    complain(fmt::format("cannot start the command: {}", strerror(errno)));
  addressPipe_ = nullptr;
}

std::optional<int> DevCommand::exitCode() {
  if (int status = 0; !exitCode_ && ::waitpid(pid_, &status, WNOHANG) == pid_) {
    runningDevCommand = 0;
    exitCode_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }
  return exitCode_;
}

}  // namespace mq::cli
