// What `mq consume` does with each record, alone or in a group: decode, filter, thin out, make text of it; and how fast
// and for how long.
#pragma once
#include <unordered_map>

#include "cli/formats/record_text.h"
#include "cli/pipes/pace.h"
#include "cli/pipes/record_decoding.h"
#include "cli/pipes/record_filter.h"

namespace mq::cli {

class Reading {
  using Clock = std::chrono::steady_clock;

 public:
  explicit Reading(const Arguments& arguments);  // checks the flags; asks no broker

  bool matches(const Record& record);  // the filters alone; counts nothing

  // Whether the record is shown. Its text is appended, unless --count or --dump has taken it. One that cannot be
  // decoded ends the command, or with --on-error skip is reported.
  bool take(const Record& record, std::string& into);
  void takeBack(size_t records) { shown_ -= records; }  // not handed over after all: they do not count for -n
  void countSkipped(size_t records) { skipped_ += records; }
  uint64_t skipped() const { return skipped_; }
  bool hasRefused() const { return hasRefused_; }  // take() has ended the command, and the record was at fault
  uint64_t wantedAtOnce() const { return rate_ ? 1 : limit_ - shown_; }

  // Until the source is done, -n is reached, or a time-out or a signal comes. `each` gets the records and calls take();
  // `idle` is called before every wait, for records or for --rate.
  void run(RecordSource& source, const std::function<void(const Record&)>& each, const std::function<void()>& idle);
  void restartTimeouts() { ++restarts_; }
  void stop() { limit_ = shown_; }
  bool wantsMoreOf(const RecordSource& source) const;  // run() would go on
  int end();                                           // the exit code, or a CommandError that has it

  bool hasIdledOut() const { return idleTimeout_.isOver; }

 private:
  void lookAtClock();
  bool isFirstOfItsKey(const Record& record);
  bool refuse(const Record& record, const Failure& why);
  void dump(const Record& record, std::string_view text) const;

  RecordStyle style_;
  RecordFilter filter_;
  Progress progress_;
  RecordDecoding decoding_;
  using Place = std::tuple<size_t, int32_t, int64_t>;  // hash of the topic, partition, offset
  std::optional<std::unordered_map<std::string, Place>> keysSeen_;
  std::optional<std::string> directory_;
  std::optional<double> rate_;
  Pace pace_;
  uint64_t limit_, oneOf_ = 1;
  bool isCounting_, isSkipping_, isQuiet_;
  bool hasRefused_ = false;

  uint64_t read_ = 0, matched_ = 0, shown_ = 0, skipped_ = 0, undecoded_ = 0, bytes_ = 0;
  // Runs out when a count has stood still for so long.
  struct Patience {
    std::optional<std::chrono::milliseconds> time;
    std::optional<uint64_t> count;
    Clock::time_point since;
    bool isOver = false;
    void look(uint64_t now);
  } timeout_, idleTimeout_;
  uint64_t restarts_ = 0;
};

}  // namespace mq::cli
