// Supervises a command together with every process that it starts. A process group would not do: test runners make
// their own groups, and the command must stay in the terminal's foreground group.
#pragma once
#include <sys/types.h>

#include <csignal>

namespace mq::cli {

inline constexpr int kEndTreeSignal = SIGUSR1;
inline constexpr int kTreeEndsWithinMs = 8000;  // after kEndTreeSignal

sigset_t supervisorSignals();  // the supervisor must have these blocked from its start

// Runs in a subreaper whose child is `command`. Passes SIGINT, SIGTERM and SIGHUP on to all descendants. They get
// SIGTERM, and SIGKILL after 5 s, when the command or `parent` has ended or on kEndTreeSignal. Returns the command's
// exit code, as a shell reports it, once none is left.
int superviseTree(pid_t command, pid_t parent);

}  // namespace mq::cli
