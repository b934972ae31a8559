#include "cli/pipes/child.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

#include "cli/command.h"

namespace mq::cli {
namespace {

std::vector<std::string> environmentWith(const Child::Environment& own) {
  std::vector<std::string> all;
  for (char** at = environ; *at; ++at) {
    std::string_view entry = *at;
    bool isOurs = std::any_of(own.begin(), own.end(),
                              [&](const auto& variable) { return entry.starts_with(variable.first + "="); });
    if (!isOurs) all.emplace_back(entry);
  }
  for (const auto& [name, value] : own) {
    if (value) all.push_back(fmt::format("{}={}", name, *value));
  }
  return all;
}

bool writeInput(int descriptor, std::string_view input) {
  while (!input.empty()) {
    const ssize_t written = ::write(descriptor, input.data(), input.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) input.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

kj::AutoCloseFd stdinWith(std::string_view input, const std::string& command) {
  constexpr size_t kPipeBytesUsual = 64_KiB, kPipeBytesMax = 1_MiB;
  if (int ends[2]; input.size() <= kPipeBytesMax && ::pipe2(ends, O_CLOEXEC) == 0) {
    kj::AutoCloseFd reading(ends[0]), writing(ends[1]);
    ::fcntl(writing.get(), F_SETFL, O_NONBLOCK);
    if (input.size() > kPipeBytesUsual) ::fcntl(writing.get(), F_SETPIPE_SZ, static_cast<int>(input.size()));
    if (writeInput(writing.get(), input)) return reading;
  }
  kj::AutoCloseFd file(::memfd_create("mq-input", MFD_CLOEXEC));
  if (file.get() < 0 || !writeInput(file.get(), input) || ::lseek(file.get(), 0, SEEK_SET) != 0)
    fail(exitFailed, "cannot pass {} bytes to '{}': {}", input.size(), command, strerror(errno));
  return file;
}

}  // namespace

Child::Child(const std::string& command, const Environment& environment, std::string_view input) {
  const kj::AutoCloseFd theirs = stdinWith(input, command);
  std::signal(SIGCHLD, SIG_DFL);  // if our parent had it ignored, the kernel would discard the exit code

  std::vector<std::string> variables = environmentWith(environment);
  std::vector<char*> pointers;
  for (std::string& variable : variables) pointers.push_back(variable.data());
  pointers.push_back(nullptr);
  std::string shell = "sh", option = "-c", text = command;
  char* words[] = {shell.data(), option.data(), text.data(), nullptr};

  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, theirs.get(), STDIN_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t ordinary;  // we ignore this one, which would be inherited
  sigemptyset(&ordinary);
  sigaddset(&ordinary, SIGPIPE);
  posix_spawnattr_setsigdefault(&attributes, &ordinary);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  int error = posix_spawn(&pid_, "/bin/sh", &actions, &attributes, words, pointers.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) fail(exitFailed, "cannot run '{}': {}", command, strerror(error));
  process_ = kj::AutoCloseFd(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
}

Child::~Child() = default;

Child::Environment Child::variablesOf(const Record& record) {
  constexpr size_t kKeyBytesMax = 100'000;  // Linux refuses a variable of 128 KiB
  std::optional<std::string> key;
  if (record.key && record.key->size() <= kKeyBytesMax && !asText(*record.key).contains('\0'))
    key = asText(*record.key);
  return {{"MQ_TOPIC", std::string(record.topic)},
          {"MQ_PARTITION", std::to_string(record.partition)},
          {"MQ_OFFSET", std::to_string(record.offset)},
          {"MQ_KEY", key}};
}

void Child::waitForAny(const std::vector<const Child*>& children, std::chrono::milliseconds atMost) {
  std::vector<pollfd> items;
  items.reserve(children.size());
  for (const Child* child : children) {
    items.push_back({child->process_.get(), POLLIN, 0});
    if (child->process_.get() < 0) atMost = std::min(atMost, std::chrono::milliseconds(2));
  }
  ::poll(items.data(), items.size(), static_cast<int>(atMost.count()));
}

std::optional<int> Child::wait(std::chrono::milliseconds atMost) {
  if (code_) return code_;
  if (atMost.count() > 0) waitForAny({this}, atMost);
  if (int status = 0; ::waitpid(pid_, &status, WNOHANG) == pid_)
    code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  return code_;
}

}  // namespace mq::cli
