// The COMMAND of `mq serve --dev -- COMMAND...`.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include <kj/io.h>

namespace mq::cli {

class DevCommand {
 public:
  // Forks a process that waits for start(). Construct it before any thread starts, and before the node changes limits
  // and signal handlers, which the command would inherit.
  explicit DevCommand(std::vector<std::string> words);
  ~DevCommand();  // what still runs gets SIGTERM, and SIGKILL after 5 s
  DevCommand(const DevCommand&) = delete;
  DevCommand& operator=(const DevCommand&) = delete;

  // From now on SIGINT, SIGTERM and SIGHUP go to the command and to all that it has started, which can still use the
  // node while they end.
  void start(const std::string& address);
  std::optional<int> exitCode();  // as a shell reports it; none while any of those runs

 private:
  pid_t pid_ = 0;  // of the command's supervisor
  kj::AutoCloseFd addressPipe_;
  std::optional<int> exitCode_;
};

}  // namespace mq::cli
