// Child: one run of a shell command. It gets bytes on stdin and our stdout, stderr and environment.
//
// All the bytes are in place before it starts, so it cannot read a part of them and an end of file if we are killed.
// Its stdin is a pipe if one can hold them, and otherwise a file in memory.
#pragma once
#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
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
  // Returns when one of them has ended, or after the time. Without pidfd_open it returns early.
  static void waitForAny(const std::vector<const Child*>& children, std::chrono::milliseconds atMost);

  // Ends the command (CommandError) where no process can be started.
  Child(const std::string& command, const Environment& environment, std::string_view input);
  ~Child();  // one that still runs is left alone
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Waits at most so long. The exit code once it has ended, 128 + N where signal N ended it. A command that
  // ends without reading all of its stdin is as good as one that does.
  std::optional<int> wait(std::chrono::milliseconds atMost);

 private:
  kj::AutoCloseFd process_;  // readable once it has ended; none before Linux 5.3
  pid_t pid_ = -1;
  std::optional<int> code_;
};

}  // namespace mq::cli
