#include "cli/pipes/pace.h"

#include <atomic>
#include <csignal>
#include <thread>

#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

std::atomic<bool> isAsked{false};  // by SIGUSR1
}  // namespace

void Pace::spend(std::chrono::duration<double> time) {
  constexpr auto kSlack = 20ms;  // naps that last longer than asked for must not lower the rate
  auto now = Clock::now();
  due_ = std::max(due_.value_or(now), now - kSlack) +
         std::chrono::duration_cast<Clock::duration>(std::min<decltype(time)>(time, 24h));
}

bool Pace::wait(const std::function<bool()>& meanwhile) const {
  while (due_ && Clock::now() < *due_) {
    if (Interrupts::any() || !meanwhile()) return false;
    std::this_thread::sleep_for(std::clamp<Clock::duration>(*due_ - Clock::now(), 1ms, 50ms));
  }
  return true;
}

Progress::Progress(const Arguments& arguments, std::string_view doneName, bool mayDraw) : doneName_(doneName) {
  std::string_view how = choiceFlag(arguments, "progress", {"auto", "never", "json"});
  isJson_ = how == "json";
  isDrawing_ = how == "auto" && mayDraw && stderrIsTerminal() && !arguments.has("quiet");
  std::signal(SIGUSR1, [](int) { isAsked = true; });
}

void Progress::show(uint64_t read, uint64_t done, uint64_t bytes) {
  bool asked = isAsked.exchange(false);
  if (!asked && (!(isJson_ || isDrawing_) || Clock::now() - shown_ < 500ms)) return;
  shown_ = Clock::now();
  double seconds = std::chrono::duration<double>(shown_ - begin_).count();
  if (isJson_) {
    fmt::print(stderr, "{}", jsonLine({{"read", read}, {doneName_, done}, {"bytes", bytes}, {"seconds", seconds}}));
    return;
  }
  std::string line = fmt::format("read {}, {} {}, {}/s", read, doneName_, done,
                                 humanBytes(static_cast<uint64_t>(static_cast<double>(bytes) / seconds)));
  clear();
  // A line that wraps cannot be drawn over.
  fmt::print(stderr, "{}", asked ? line + '\n' : line.substr(0, static_cast<size_t>(terminalWidth() - 1)));
  isDrawn_ = !asked;
}

void Progress::clear() {
  if (std::exchange(isDrawn_, false)) std::fputs("\r\033[K", stderr);
}

}  // namespace mq::cli
