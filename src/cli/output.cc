#include "cli/output.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>
#include <kj/common.h>

#include "cli/client/kafka_client.h"
#include "cli/command.h"
#include "cli/formats/json_record.h"

namespace mq::cli {

int terminalWidth() {
  for (int descriptor : {STDERR_FILENO, STDOUT_FILENO}) {
    winsize size{};
    if (isatty(descriptor) && ioctl(descriptor, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
      return std::clamp<int>(size.ws_col, 20, 200);
    }
  }
  return 80;
}

bool stderrIsTerminal() { return isatty(STDERR_FILENO) == 1; }
bool stdoutIsTerminal() { return isatty(STDOUT_FILENO) == 1; }

Output::Output() : terminal_(stdoutIsTerminal()) {}

// Only reached with bytes left when the command failed: its own error is the news, so this one attempt must not throw.
Output::~Output() {
  if (!buffer_.empty()) [[maybe_unused]]
    ssize_t written = ::write(STDOUT_FILENO, buffer_.data(), buffer_.size());
}

void Output::write(std::string_view text) {
  buffer_ += text;
  if (buffer_.size() >= (256 << 10) || (terminal_ && text.ends_with('\n'))) flush();
}

void Output::flush() {
  KJ_DEFER(buffer_.clear());  // also when it cannot be written: nothing is written twice
  std::string_view left = buffer_;
  while (!left.empty()) {
    // After a signal, a reader that takes nothing for a second is given up.
    const bool mustNotBlock = whileBlocked_ || Interrupts::any();
    const size_t piece = mustNotBlock ? PIPE_BUF : 256 << 10;  // a pipe that is ready takes PIPE_BUF at once
    if (mustNotBlock) {
      pollfd item{STDOUT_FILENO, POLLOUT, 0};
      if (::poll(&item, 1, whileBlocked_ ? 100 : 1000) <= 0) {
        if (!whileBlocked_) throw CommandError{Interrupts::exitCode(), ""};
        whileBlocked_();
        continue;
      }
    }
    ssize_t written = ::write(STDOUT_FILENO, left.data(), std::min(left.size(), piece));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) {  // whoever shares our stdout has made it non-blocking
      pollfd item{STDOUT_FILENO, POLLOUT, 0};
      ::poll(&item, 1, 100);
      continue;
    }
    if (written < 0) {
      int error = errno;
      if (error == EPIPE) throw CommandError{exitPipe, ""};
      fail(exitFailed, "cannot write to stdout: {}", strerror(error));
    }
    accepted_ += static_cast<uint64_t>(written);
    left.remove_prefix(static_cast<size_t>(written));
  }
}

int printLine(std::string_view text) {
  Output out;
  out.line("{}", text);
  out.flush();
  return exitDone;
}

void complain(std::string_view message) {
  constexpr size_t kBytesMax = 4000, kKeptBytes = 400;
  std::string line = message.size() <= kBytesMax
                         ? std::string(message)
                         : fmt::format("{}... ({} bytes left out) ...{}", message.substr(0, kKeptBytes),
                                       message.size() - 2 * kKeptBytes, message.substr(message.size() - kKeptBytes));
  std::fputs(fmt::format("mq: {}\n", oneLine(line)).c_str(), stderr);
}

std::string shortList(const std::vector<std::string>& items, size_t indent) {
  constexpr size_t kItemsMax = 10;
  const std::string lead(indent, ' ');
  std::string text;
  for (size_t i = 0; i < std::min(items.size(), kItemsMax); ++i) text += lead + oneLine(items[i]) + '\n';
  if (items.size() > kItemsMax)
    text += fmt::format("{}... and {} more (-J lists all)\n", lead, items.size() - kItemsMax);
  return text;
}

std::string oneLine(std::string_view text) { return escapeText(text); }

std::string jsonText(std::string_view text) {
  std::string json;
  appendJsonBytes(json, asBytes(text));
  return json;
}

int64_t wallClockMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::string isoTime(int64_t milliseconds) {
  if (milliseconds == -1) return "none";
  // Years of four digits; beyond, the bare number says more than a date that no reader parses.
  constexpr int64_t kFirst = -62135596800000, kEnd = 253402300800000;
  if (milliseconds < kFirst || milliseconds >= kEnd) return fmt::format("{} ms", milliseconds);
  std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(milliseconds)};
  auto day = std::chrono::floor<std::chrono::days>(time);
  std::chrono::year_month_day date(day);
  std::chrono::hh_mm_ss clock(time - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
}

std::string absolutePath(const std::string& path) {
  std::error_code error;
  std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (error) fail(exitFailed, "{}: {}", path, error.message());
  std::string text = absolute.lexically_normal().string();
  while (text.size() > 1 && text.ends_with('/')) text.pop_back();
  return text;
}

void warnOfInvisibleEdge(std::string_view subject, std::string_view text) {
  if (const std::string edge = invisibleEdge(text); !edge.empty()) printNote("warning: {} {}", subject, edge);
}

}  // namespace mq::cli
