#include "runtime/uv/log_output.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/types.h"
#include "runtime/uv/systemd.h"

namespace mq {
namespace {

constexpr size_t kQueuedBytesMax = 1_MiB;
constexpr size_t kQueuedAuditBytesMax = 8_MiB;
constexpr Duration kLastLinesWithin = 2s;

bool takesBytes(int timeoutMs) {
  pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  return ::poll(&output, 1, timeoutMs) > 0;  // or has failed, which a write reports at once
}

// False: the bytes are lost, as on a full disk or without a reader.
bool writeToStderr(std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(STDERR_FILENO, text.data(), text.size());
    if (count > 0) {
      text.remove_prefix(static_cast<size_t>(count));
    } else if (errno == EAGAIN) {
      takesBytes(-1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

size_t bytesOf(const LogOutput::Line& line) { return sizeof line + line.text.size() + line.journalText.size(); }

}  // namespace

struct LogOutput::State {
  void run() {
    std::unique_lock lock(mutex);
    for (;;) {
      if (queue.empty()) changed.notify_all();
      changed.wait(lock, [this] { return isClosed || !queue.empty(); });
      if (isClosed) return;
      const Line& line = queue.front();  // it stays queued, so that no later line overtakes it
      lock.unlock();
      const bool isWritten =
          (!line.journalText.empty() && systemd::writeJournal(line.level, line.event, line.journalText)) ||
          writeToStderr(line.text);
      lock.lock();
      finishFirst(isWritten);
    }
  }

  // Needs the mutex. If the system refuses the thread, this one writes what stderr has room for, and the rest waits
  // for the next attempt.
  static void startThread(const std::shared_ptr<State>& state) {
    if (state->hasThread) return;
    sigset_t all, before;
    ::sigfillset(&all);
    ::sigdelset(&all, SIGTTOU);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);  // the thread inherits the mask
    try {
      std::thread([state] { state->run(); }).detach();
      state->hasThread = true;
    } catch (const std::system_error&) {
      while (!state->queue.empty() && state->queue.front().text.size() <= PIPE_BUF && takesBytes(0))
        state->finishFirst(writeToStderr(state->queue.front().text));
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  void finishFirst(bool isWritten) {
    if (!isWritten) drop(queue.front());
    queuedBytes -= bytesOf(queue.front());
    queue.pop_front();
    if (isWritten && queue.empty() && untold > 0) enqueue(takeReport());
  }

  void drop(const Line& line) {
    ++dropped;
    ++untold;
    untoldAudit += line.isAudit;
  }
  Line takeReport() { return report(std::exchange(untold, 0), std::exchange(untoldAudit, 0)); }

  void enqueue(Line line) {
    queuedBytes += bytesOf(line);
    queue.push_back(std::move(line));
  }

  // A pipe or socket that reports room takes PIPE_BUF bytes without waiting, and a file takes all. A terminal may not.
  bool isTakenAtOnce(const Line& line) const {
    if (!queue.empty() || isTerminal || !line.journalText.empty()) return false;
    return isFile || (line.text.size() <= PIPE_BUF && takesBytes(0));
  }

  const Report report;
  const bool isTerminal = ::isatty(STDERR_FILENO) == 1;
  const bool isFile = ::lseek(STDERR_FILENO, 0, SEEK_CUR) >= 0;
  std::mutex mutex = {};  // for all below
  std::condition_variable changed = {};
  std::deque<Line> queue = {};
  size_t queuedBytes = 0;
  uint64_t dropped = 0, untold = 0, untoldAudit = 0;
  bool hasThread = false, isClosed = false;
};

LogOutput::LogOutput(Report report) : state_(new State{.report = std::move(report)}) {}

LogOutput::~LogOutput() {
  std::unique_lock lock(state_->mutex);
  if (!state_->queue.empty()) State::startThread(state_);
  if (!state_->changed.wait_for(lock, kLastLinesWithin, [this] { return state_->queue.empty(); })) {
    if (const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC); nowhere >= 0) {
      ::dup2(nowhere, STDERR_FILENO);
      ::close(nowhere);
    }
  }
  state_->isClosed = true;
  state_->changed.notify_all();
}

void LogOutput::write(Line line) {
  State& state = *state_;
  const std::scoped_lock lock(state.mutex);
  if (state.isTakenAtOnce(line)) {
    if (!writeToStderr(line.text)) return state.drop(line);
    if (state.untold == 0) return;
    line = state.takeReport();
  }
  if (state.queuedBytes >= (line.isAudit ? kQueuedAuditBytesMax : kQueuedBytesMax))
    state.drop(line);
  else
    state.enqueue(std::move(line));
  state.changed.notify_all();
  State::startThread(state_);
}

uint64_t LogOutput::dropped() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->dropped;
}

}  // namespace mq
