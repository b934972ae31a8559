#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "cli/client/background.h"
#include "cli/command.h"

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);  // a closed pipe or socket is an error of that write, not of the process
  const int code = mq::cli::runCommandLine(argc, argv);
  if (!mq::cli::hasAbandonedThread) return code;
  std::fflush(nullptr);
  std::_Exit(code);
}
