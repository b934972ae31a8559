// Child: one run of a shell command. It gets bytes on stdin and our stdout, stderr and environment.
#pragma once
#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <kj/io.h>

#include "cli/formats/record.h"

namespace mq::cli {

class Child {
 public:
  using Environment = std::vector<std::pair<std::string, std::optional<std::string>>>;  // nullopt: not set

  static constexpr int kAgain = 75;  // the exit code that asks for another attempt (EX_TEMPFAIL)

  static Environment variablesOf(const Record& record);  // MQ_TOPIC, MQ_PARTITION, MQ_OFFSET and MQ_KEY
  // Returns when wait() has something to do for one of them, or after the time.
  static void waitForAny(const std::vector<const Child*>& children, std::chrono::milliseconds atMost);

  // Ends the command (CommandError) where no process can be started.
  Child(const std::string& command, const Environment& environment, std::string input);
  ~Child();  // one that still runs is left alone
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Feeds stdin, for at most so long. The exit code once it has ended, 128 + N where signal N ended it. A command that
  // ends without reading all of its stdin is as good as one that does.
  std::optional<int> wait(std::chrono::milliseconds atMost);
  bool wantsInput() const { return stdin_.get() >= 0; }

 private:
  std::string input_;
  size_t fed_ = 0;
  kj::AutoCloseFd stdin_;
  kj::AutoCloseFd process_;  // readable once it has ended
  pid_t pid_ = -1;
  std::optional<int> code_;
};

}  // namespace mq::cli
