#include "cli/pipes/reading.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/escape.h"
#include "base/wording.h"
#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {
// Whoever reads a pipe may be printing to our terminal, and a progress line would get between its lines.
bool leavesTerminalAlone(const Arguments& arguments) {
  struct stat status{};
  return arguments.has("count") || (::fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode));
}
}  // namespace

Reading::Reading(const Arguments& arguments)
    : filter_(arguments),
      progress_(arguments, "shown", leavesTerminalAlone(arguments)),
      decoding_(arguments),
      directory_(arguments.text("dump")),
      rate_(rateFlag(arguments, "rate")),
      limit_(arguments.number("number", 1, INT64_MAX).value_or(INT64_MAX)),
      isCounting_(arguments.has("count")),
      isSkipping_(choiceFlag(arguments, "on-error", {"stop", "skip"}) == "skip"),
      isQuiet_(arguments.has("quiet")),
      timeout_{timeFlag(arguments, "timeout")},
      idleTimeout_{timeFlag(arguments, "idle-timeout")} {
  atMostOneOf(arguments, {"count", "dump", "exec"});
  style_ = recordStyle(arguments, directory_ == "-" ? std::string(1, '\0') : directory_ ? "" : "\n");
  if (directory_ == "-") directory_.reset();
  if (directory_ == "") fail(exitUsage, "--dump takes a directory, or - for stdout");
  if (directory_ || arguments.has("exec")) style_.escape = false;
  if (arguments.has("uniq-keys")) keysSeen_.emplace();
  if (auto sample = arguments.text("sample")) {
    auto number = sample->starts_with("1/") ? integerOf(sample->substr(2)) : std::nullopt;
    if (number.value_or(0) < 1) fail(exitUsage, "--sample takes 1/N, such as 1/100, not {}", quoteShort(*sample));
    oneOf_ = *number;
  }
}

bool Reading::matches(const Record& record) {
  auto decoded = decoding_.decode(record);
  return !decoded || filter_.matches(**decoded);  // take() reports it
}

bool Reading::take(const Record& given, std::string& into) {
  if (++read_ % 1024 == 0) lookAtClock();
  bytes_ += given.value ? given.value->size() : 0;
  auto decoded = decoding_.decode(given);
  if (!decoded) return refuse(given, decoded.failure());
  const Record& record = **decoded;
  if (!decoding_.problem().empty()) {
    progress_.clear();
    complain(fmt::format("{} is not decoded: {}", whereIs(record), decoding_.problem()));
    ++undecoded_;
  }
  if (!filter_.matches(record)) return false;
  if (keysSeen_ && !isFirstOfItsKey(record)) return false;
  if (oneOf_ > 1 && matched_++ % oneOf_ != 0) return false;
  if (!isCounting_) {
    size_t before = into.size();
    if (auto done = appendRecord(into, record, style_, shown_ + 1); !done) return refuse(record, done.failure());
    if (directory_) {
      dump(record, std::string_view(into).substr(before));
      into.resize(before);
    }
  }
  ++shown_;
  if (rate_) pace_.spend(std::chrono::duration<double>(1 / *rate_));
  return true;
}

// Also when a rebalance brings it a second time: it may not have been handed over.
bool Reading::isFirstOfItsKey(const Record& record) {
  const Place place{std::hash<std::string_view>()(record.topic), record.partition, record.offset};
  std::string key = record.key ? std::string("=").append(asText(*record.key)) : "";  // null apart from empty
  return keysSeen_->try_emplace(std::move(key), place).first->second == place;
}

bool Reading::refuse(const Record& record, const Failure& why) {
  progress_.clear();
  hasRefused_ = !isSkipping_;
  if (hasRefused_)
    fail(exitFailed, "{} cannot be decoded: {}; pass --on-error skip to continue", whereIs(record), why.message);
  complain(fmt::format("skipped {}: {}", whereIs(record), why.message));
  ++skipped_;
  return false;
}

void Reading::dump(const Record& record, std::string_view text) const {
  namespace fs = std::filesystem;
  // filename(): what a broker calls a topic must not lead out of the directory.
  fs::path path =
      *directory_ / fs::path(fmt::format("{}-{}-{:020}", record.topic, record.partition, record.offset)).filename();
  fs::path partial = fmt::format("{}/.partial-{}", *directory_, ::getpid());  // a file that has its name is whole
  std::error_code error, ignored;
  if (shown_ == 0) fs::create_directories(*directory_, error);
  if (!error) {
    std::ofstream file(partial, std::ios::binary);
    file << text;
    file.close();
    file ? fs::rename(partial, path, error) : error.assign(errno, std::generic_category());
  }
  if (!error) return;
  fs::remove(partial, ignored);
  fail(exitFailed, "cannot write {}: {}", path.string(), error.message());
}

void Reading::Patience::look(uint64_t now) {
  if (!time) return;
  if (std::exchange(count, now) != now) since = Clock::now();
  isOver = Clock::now() - since >= *time;
}

void Reading::lookAtClock() {
  timeout_.look(shown_ + restarts_);
  idleTimeout_.look(read_ + restarts_);
  progress_.show(read_, shown_, bytes_);
}

bool Reading::wantsMoreOf(const RecordSource& source) const {
  return shown_ < limit_ && !timeout_.isOver && !idleTimeout_.isOver && !Interrupts::any() && !source.isDone();
}

void Reading::run(RecordSource& source, const std::function<void(const Record&)>& each,
                  const std::function<void()>& idle) {
  auto meanwhile = [&] {
    idle();
    progress_.show(read_, shown_, bytes_);
    return true;
  };
  for (auto wait = kNoWait; wantsMoreOf(source);) {
    if (rate_ && !pace_.wait(meanwhile)) break;
    const Record* record = source.next(wait);
    record ? each(*record) : idle();
    // Only after the source has had its chance: a slow reader of ours is no silence of the broker.
    if (wait != kNoWait && source.awaitsLeader())
      restartTimeouts();
    else if (wait != kNoWait && source.hasBegun() && !source.isDone())
      lookAtClock();
    wait = record ? kNoWait : kShortWait;
  }
}

int Reading::end() {
  progress_.clear();
  if (Interrupts::any()) return Interrupts::exitCode();
  if (isCounting_) fmt::print("{}\n", shown_);
  if (skipped_ > 0) fail(exitFailed, "{} skipped", counted(skipped_, "record was", "records were"));
  if (undecoded_ > 0) fail(exitFailed, "{} could not be decoded", counted(undecoded_, "record"));
  if (!timeout_.isOver && (shown_ > 0 || filter_.isEmpty())) return exitDone;
  if (isQuiet_) return exitNothing;
  if (timeout_.isOver)
    fail(exitNothing, "no record within {} ms (--timeout); records shown so far: {}", timeout_.time->count(), shown_);
  fail(exitNothing, "no record matched the filters; records read: {}", read_);
}

}  // namespace mq::cli
