#include "runtime/uv/systemd.h"

#define SD_JOURNAL_SUPPRESS_LOCATION
#include <dlfcn.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#include <cstdlib>

namespace mq::systemd {
namespace {

// Null unless systemd has set the variable and its library is there.
template <class Function>
Function* load(const char* name, const char* variable) {
  void* library = std::getenv(variable) ? dlopen("libsystemd.so.0", RTLD_NOW) : nullptr;
  return library ? reinterpret_cast<Function*>(dlsym(library, name)) : nullptr;
}

int priorityOf(LogLevel level) {
  switch (level) {
    case LogLevel::debug: return LOG_DEBUG;
    case LogLevel::info: return LOG_INFO;
    case LogLevel::warning: return LOG_WARNING;
    case LogLevel::error: return LOG_ERR;
  }
  return LOG_ERR;
}
}  // namespace

void notify(const std::string& state) {
  static auto* const send = load<decltype(sd_notify)>("sd_notify", "NOTIFY_SOCKET");
  if (send) send(0, state.c_str());
}

Co<void> feedWatchdog(Shard& shard) {
  auto* enabled = load<decltype(sd_watchdog_enabled)>("sd_watchdog_enabled", "WATCHDOG_USEC");
  uint64_t limitMicroseconds = 0;
  if (!enabled || enabled(0, &limitMicroseconds) <= 0) co_return;
  for (;;) {
    for (uint32_t other = 0; other < shard.count(); ++other) co_await shard.call(other, [] {});
    notify("WATCHDOG=1");
    co_await shard.after(std::chrono::microseconds(limitMicroseconds / 4));
  }
}

bool stderrIsJournal() {
  // The variable is inherited also where stderr was sent elsewhere.
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  return stream && ::fstat(STDERR_FILENO, &status) == 0 && fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

bool writeJournal(LogLevel level, std::string_view event, std::string_view text) {
  static auto* const send = load<decltype(sd_journal_send)>("sd_journal_send", "JOURNAL_STREAM");
  return send && send("MESSAGE=%s", fmt::format("{}: {}", event, text).c_str(), "PRIORITY=%d", priorityOf(level),
                      "MQ_EVENT=%s", std::string(event).c_str(), nullptr) >= 0;
}

}  // namespace mq::systemd
