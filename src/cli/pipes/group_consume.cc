#include "cli/pipes/group_consume.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <set>

#include <kj/common.h>

#include "base/escape.h"
#include "cli/output.h"
#include "cli/pipes/child.h"
#include "cli/pipes/classic_member.h"

namespace mq::cli {
namespace {
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kBlockedQuietly{1000};  // so long a reader of ours may be slow before we stop fetching
constexpr milliseconds kBackOffMax{30'000};    // of --exec
constexpr size_t kBatchBytesMax = 64 << 20;    // of --exec

// Records to stdout. A record is delivered when the reader has taken its last byte. They are written in pieces of one
// partition that a pipe takes whole or not at all, so what waits when its partition goes is left to the next owner.
class Printer {
 public:
  Printer(const Arguments& arguments, Member& member, Reading& reading)
      : member_(member), reading_(reading), isUnbuffered_(arguments.has("unbuffered")) {
    out_.whileBlocked([this] { blocked(); });
    if (arguments.has("no-commit")) return;
    isCommitting_ = true;
    member_.writeTo(&reader_);
    member_.beforeRevoke(
        [this](const std::set<TopicPartition>&) { reader_.drain(kBlockedQuietly, [this] { member_.keepSession(); }); });
  }
  ~Printer() { member_.writeTo(nullptr); }

  // The member may get more partitions while it waits for the reader.
  void printAll() {
    do {
      try {
        printRecords();
      } catch (const CommandError&) {
        if (isCommitting_) reader_.drainBeforeExit([this] { member_.keepSession(); });
        throw;
      }
      if (!isCommitting_) return;
      reader_.drainBeforeExit([this] {
        member_.serve();
        member_.commitSometimes();
      });
    } while (reading_.wantsMoreOf(member_));
  }

 private:
  void printRecords() {
    auto idle = [&] {
      flush();
      endIfPipeIsClosed();
      member_.keepSession();
      member_.commitSometimes();
    };
    do {
      try {
        reading_.run(member_, [&](const Record& record) { print(record); }, idle);
      } catch (const CommandError&) {
        flush();  // the records before one that cannot be read
        throw;
      }
      flush();
    } while (reading_.wantsMoreOf(member_));
  }

  struct Mark {
    int64_t next;  // offset
    size_t end;    // in the piece
  };
  struct Revoked {};  // thrown to give up a write

  void print(const Record& record) {
    // Copies: the record does not outlive a flush.
    TopicPartition at{std::string(record.topic), record.partition};
    const uint64_t serial = member_.serialOf(at);
    const int64_t next = record.offset + 1;
    text_.clear();
    reading_.take(record, text_);
    if (serial != serial_ || piece_.size() + text_.size() > PIPE_BUF) flush();
    at_ = std::move(at);
    serial_ = serial;
    if (!text_.empty()) {
      piece_ += text_;
      marks_.push_back({next, piece_.size()});
    } else if (!marks_.empty()) {
      marks_.back().next = next;  // without bytes it is delivered with the one before it
    } else if (isOurs()) {
      member_.delivered(at_, next);
    }
    if (isUnbuffered_) flush();
    member_.commitSometimes();
  }

  void flush() {
    if (marks_.empty()) return;
    acceptedBefore_ = out_.accepted();
    KJ_DEFER(settle());  // whatever ends this: what was taken is taken
    if (!isOurs()) return;
    try {
      out_.write(piece_);
      out_.flush();
    } catch (Revoked) {
    }
  }

  void settle() {
    auto untaken = std::ranges::upper_bound(marks_, out_.accepted() - acceptedBefore_, {}, &Mark::end);
    if (isOurs())
      for (auto mark = marks_.begin(); mark != untaken; ++mark)
        member_.delivered(at_, mark->next, acceptedBefore_ + mark->end);
    reading_.takeBack(marks_.end() - untaken);
    marks_.clear();
    piece_.clear();
  }

  void blocked() {
    reader_.noteBlocked();
    auto now = Clock::now();
    if (now - lastBlocked_ > kBlockedQuietly) blockedSince_ = now;
    lastBlocked_ = now;
    if (now - blockedSince_ < kBlockedQuietly) return;
    if (Interrupts::any()) throw CommandError{Interrupts::exitCode(), ""};
    member_.serve();
    member_.commitSometimes();
    // A large record that is begun is finished, although it will come again.
    if (!isOurs() && out_.accepted() == acceptedBefore_) throw Revoked();
  }

  bool isOurs() const { return member_.serialOf(at_) == serial_; }

  Member& member_;
  Reading& reading_;
  const bool isUnbuffered_;
  bool isCommitting_ = false;
  Output out_;
  PipeReader reader_{out_};
  std::string text_;
  std::string piece_;
  std::vector<Mark> marks_;  // one for each record of the piece
  TopicPartition at_;
  uint64_t serial_ = 0;
  uint64_t acceptedBefore_ = 0;  // the piece
  Clock::time_point blockedSince_{}, lastBlocked_{};
};

// Records to the command of --exec, in batches of one partition.
class Runner {
 public:
  Runner(const Arguments& arguments, Member& member, Reading& reading)
      : member_(member), reading_(reading), command_(*arguments.text("exec")) {
    batchMax_ = static_cast<size_t>(arguments.number("batch", 1, 1'000'000).value_or(1));
    isSkipping_ = arguments.text("on-error") == "skip";
    member_.beforeRevoke([this](const std::set<TopicPartition>& revoked) {
      // Whoever gets the partition must not begin with what is being done.
      if (child_ && isOurs() && revoked.contains(at_)) {
        for (; !code_; member_.keepSession()) code_ = child_->wait(kShortWait);
        if (*code_ == 0) member_.delivered(at_, next_);
      }
    });
  }

  void runAll() {
    // A batch is as large as what is there: it runs when a wait has brought nothing more.
    int idleTurns = 0;
    auto each = [&](const Record& record) {
      idleTurns = 0;
      add(record);
    };
    auto idle = [&] {
      if (count_ > 0 && ++idleTurns > 1) run();
      member_.keepSession();
      member_.commitSometimes();
    };
    do {
      reading_.run(member_, each, idle);
      if (count_ > 0) run();
    } while (reading_.wantsMoreOf(member_));
  }

 private:
  void add(const Record& record) {
    // Copies: the record does not outlive a run.
    const TopicPartition at{std::string(record.topic), record.partition};
    const uint64_t serial = member_.serialOf(at);
    const int64_t offset = record.offset;
    Child::Environment variables;
    if (count_ == 0 || serial != serial_) variables = Child::variablesOf(record);
    std::string text;
    const bool isShown = reading_.take(record, text);

    if (count_ > 0 && serial != serial_) run();
    // Meanwhile the partition may have gone, or have begun anew with what is committed.
    if (member_.serialOf(at) != serial) return reading_.takeBack(isShown);
    if (count_ == 0) {
      if (!isShown) return member_.delivered(at, offset + 1);
      std::tie(at_, serial_, first_, variables_) = std::tie(at, serial, offset, variables);
    }
    next_ = offset + 1;
    count_ += isShown;
    input_ += text;
    if (count_ >= batchMax_ || input_.size() >= kBatchBytesMax) run();
  }

  // Until the command takes the batch, a signal comes, or the partition goes to another member.
  void run() {
    auto backOff = milliseconds(100);
    int code = Child::kAgain;
    while (isOurs() && !Interrupts::any()) {
      code = runOnce();
      if (!isOurs()) break;
      if (code == 0) {
        member_.delivered(at_, next_);
        break;
      }
      if (Interrupts::any()) {
        complain(fmt::format("{}: {} exited with {}; the batch will be delivered again", text(), quoteShort(command_),
                             code));
        break;
      }
      if (code == Child::kAgain) {
        complain(fmt::format("{}: {} exited with {}; retrying in {}", text(), quoteShort(command_), code,
                             humanDuration(static_cast<uint64_t>(backOff.count()))));
        rest(backOff);
        backOff = std::min(backOff * 2, kBackOffMax);
        continue;
      }
      if (!isSkipping_) {
        fail(exitFailed,
             "{}: {} exited with {}; this batch and later records will be delivered again; pass --on-error skip to "
             "continue",
             text(), quoteShort(command_), code);
      }
      complain(fmt::format("skipped {}: {} exited with {}", text(), quoteShort(command_), code));
      reading_.countSkipped(count_);
      member_.delivered(at_, next_);
      break;
    }
    if (code != 0 && !isOurs()) reading_.takeBack(count_);
    count_ = 0;
    input_.clear();
    if (auto problem = member_.commit())
      complain(fmt::format("{}: the batch was processed, but the commit failed: {}", fmt::to_string(at_), *problem));
  }

  // Otherwise whoever has the partition now has begun with what is committed.
  bool isOurs() const { return member_.serialOf(at_) == serial_; }
  std::string text() const {
    if (count_ == 1) return fmt::format("{} offset {}", fmt::to_string(at_), first_);
    return fmt::format("{} offsets {} to {}", fmt::to_string(at_), first_, next_ - 1);
  }

  int runOnce() {
    child_.emplace(command_, variables_, input_);
    code_.reset();
    for (auto quietUntil = Clock::now() + kBlockedQuietly; !code_;) {
      auto ended = child_->wait(milliseconds(100));
      if (!code_) code_ = ended;
      if (!code_ && Clock::now() >= quietUntil) member_.serve();
    }
    child_.reset();
    return *code_;
  }

  void rest(milliseconds time) {
    for (auto until = Clock::now() + time; Clock::now() < until && !Interrupts::any() && isOurs();) {
      ::poll(nullptr, 0, 50);
      member_.serve();
    }
  }

  Member& member_;
  Reading& reading_;
  std::string command_;
  size_t batchMax_ = 1;
  bool isSkipping_ = false;
  TopicPartition at_;
  uint64_t serial_ = 0;
  size_t count_ = 0;
  int64_t first_ = 0, next_ = 0;  // offsets
  Child::Environment variables_;  // of the first
  std::string input_;
  std::optional<Child> child_;
  std::optional<int> code_;
};

// Runs the work, and leaves the group whatever comes of it. `starts` are those of --offset that the member commits.
template <class Work>
void asMember(Member& member, const std::map<TopicPartition, PartitionBounds>& starts, Work work) {
  try {
    {
      KJ_DEFER(member.warnOfUnread());
      work();
    }
    if (!starts.empty() &&
        std::ranges::none_of(starts, [&](const auto& span) { return member.serialOf(span.first) != 0; }))
      complain("warning: this member ends without a partition, so the start of --offset may not be committed");
  } catch (CommandError& error) {
    const bool movesGroup = std::ranges::any_of(starts, [&](const auto& span) {
      const auto& [at, bounds] = span;
      return member.serialOf(at) != 0 && PartitionProgress(bounds.from, bounds.logEnd, bounds.to).committable() >= 0;
    });
    try {
      member.leave();
      if (movesGroup && !error.message.empty())
        error.message += "; --offset has moved the group, so its next run begins where this one stopped";
    } catch (const CommandError& second) {
      complain(second.message);
    }
    throw;
  }
  member.leave();
}

}  // namespace

void consumeInGroup(const Arguments& arguments, const Subscription& subscription, LateSpans& late, Reading& reading) {
  std::unique_ptr<Member> member = arguments.text("protocol") == "consumer"
                                       ? heartbeatMember(arguments, subscription, late)
                                       : std::make_unique<ClassicMember>(arguments, subscription, late);
  Interrupts interrupts;
  std::map<TopicPartition, PartitionBounds> starts;
  if (subscription.range.from.kind != OffsetPoint::Kind::stored && !arguments.has("no-commit"))
    starts = subscription.spans;
  if (arguments.has("exec")) {
    Runner runner(arguments, *member, reading);
    asMember(*member, starts, [&] { runner.runAll(); });
  } else {
    Printer printer(arguments, *member, reading);
    asMember(*member, starts, [&] { printer.printAll(); });
  }
}

}  // namespace mq::cli
