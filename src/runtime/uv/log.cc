#include "runtime/uv/log.h"

#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <mutex>

#include <nlohmann/json.hpp>

#include "base/escape.h"
#include "base/wording.h"
#include "runtime/uv/systemd.h"

namespace mq {

namespace {

constexpr uint32_t kLinesPerSecond = 10;

spdlog::level::level_enum spdlogLevel(LogLevel level) {
  switch (level) {
    case LogLevel::debug: return spdlog::level::debug;
    case LogLevel::info: return spdlog::level::info;
    case LogLevel::warning: return spdlog::level::warn;
    case LogLevel::error: return spdlog::level::err;
  }
  return spdlog::level::err;
}

class StderrLogger final : public Logger {
 public:
  StderrLogger(LogLevel threshold, bool json, bool journal)
      : threshold_(threshold), json_(json), journal_(journal), limit_(kLinesPerSecond) {
    std::shared_ptr<spdlog::sinks::sink> sink;
    const char* noColor = std::getenv("NO_COLOR");
    if (json || (noColor && *noColor)) {
      sink = std::make_shared<spdlog::sinks::stderr_sink_mt>();
    } else {
      sink = std::make_shared<spdlog::sinks::stderr_color_sink_mt>();
    }
    sink->set_pattern(json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l",%v})" : "%H:%M:%S.%e %^%-7l%$ %v");
    out_ = std::make_unique<spdlog::logger>("mq", std::move(sink));
    out_->set_level(spdlog::level::trace);
    out_->flush_on(spdlog::level::trace);
  }
  ~StderrLogger() override { reportLeftOut(INT64_MAX); }

  bool enabled(LogLevel level) const override { return level >= threshold_.load(std::memory_order_relaxed); }
  void setLevel(LogLevel level) override { threshold_.store(level, std::memory_order_relaxed); }

  void write(LogLevel level, std::string_view event, std::string_view text) override {
    if (!enabled(level)) return;
    int64_t second =
        std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch()).count();
    std::lock_guard lock(mutex_);
    reportLeftOut(second);
    if (limit_.admit(event, second)) print(level, event, text);
  }

  void writeFields(LogLevel level, std::string_view event, std::span<const LogField> fields) override {
    std::lock_guard lock(mutex_);
    print(level, event, printFields(fields), fields);
  }

 private:
  void reportLeftOut(int64_t second) {
    while (auto leftOut = limit_.overdue(second)) {
      print(LogLevel::warning, leftOut->event,
            fmt::format("the rate limit suppressed {} of this event", counted(leftOut->lines, "line")));
    }
  }
  void print(LogLevel level, std::string_view event, std::string_view text, std::span<const LogField> fields = {}) {
    if (journal_ && systemd::writeJournal(level, event, escapeText(text))) return;
    if (json_) {
      std::string members;
      for (const LogField& field : fields) members += fmt::format(",\"{}\":{}", field.name, jsonString(field.value));
      out_->log(spdlogLevel(level), "\"event\":{},\"text\":{}{}", jsonString(event), jsonString(text), members);
    } else {
      out_->log(spdlogLevel(level), "{}: {}", event, escapeText(text));
    }
  }

  std::atomic<LogLevel> threshold_;
  const bool json_;
  const bool journal_;
  std::mutex mutex_;
  RateLimit limit_;  // under mutex_
  std::unique_ptr<spdlog::logger> out_;
};

}  // namespace

std::unique_ptr<Logger> stderrLogger(LogLevel threshold, LogStyle style) {
  bool json = style == LogStyle::json || (style == LogStyle::byTerminal && ::isatty(STDERR_FILENO) == 0);
  return std::make_unique<StderrLogger>(threshold, json, style == LogStyle::byTerminal && systemd::stderrIsJournal());
}

bool RateLimit::admit(std::string_view event, int64_t second) {
  auto found = windows_.find(event);
  if (found == windows_.end()) found = windows_.emplace(std::string(event), Window{}).first;
  Window& window = found->second;
  if (window.second != second) {
    window.second = second;
    window.printed = 0;
  }
  if (window.printed < linesPerSecond_) {
    ++window.printed;
    return true;
  }
  if (window.leftOut++ == 0) ++limited_;
  return false;
}

std::optional<RateLimit::LeftOut> RateLimit::overdue(int64_t second) {
  if (limited_ == 0) return std::nullopt;
  for (auto& [event, window] : windows_) {
    if (window.leftOut == 0 || window.second >= second) continue;
    --limited_;
    return LeftOut{event, std::exchange(window.leftOut, 0)};
  }
  return std::nullopt;
}

std::string jsonString(std::string_view text) {
  // JSON lets DEL and C1 controls through, and people read this log on terminals too.
  const bool escapesNonAscii = escapeText(text, LineBreaks::keep) != text;
  return nlohmann::json(text).dump(-1, ' ', escapesNonAscii, nlohmann::json::error_handler_t::replace);
}

}  // namespace mq
