#include "cli/pipes/share_consume.h"

#include <algorithm>

#include <kj/common.h>

#include "base/wording.h"
#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/pipe_reader.h"
#include "cli/pipes/share_jobs.h"
#include "cli/pipes/share_member.h"

namespace mq::cli {
namespace {

class ShareWorker {
 public:
  ShareWorker(const Arguments& arguments, const std::set<std::string>& topics, Reading& reading)
      : reading_(reading),
        runsCommands_(arguments.has("exec")),
        isUnbuffered_(arguments.has("unbuffered")),
        isBounded_(arguments.has("exit") || arguments.has("number") || arguments.has("idle-timeout") ||
                   arguments.has("timeout")),
        jobs_(arguments),
        member_(arguments, topics, [this] { return room(); }) {
    out_.whileBlocked([this] {
      if (Interrupts::any()) throw CommandError{Interrupts::exitCode(), ""};
      reader_.noteBlocked();
      acceptWritten();
      member_.serve();
    });
  }

  // Whatever ends the reading, running commands finish and their verdicts are sent.
  void run() {
    Interrupts interrupts;
    keepFirstError([&] { member_.fixStarts(); });
    while (!error_) {
      readAndDrain();
      if (error_ || !jobs_.holdsAny() || !reading_.wantsMoreOf(member_)) break;
      member_.resumeFetching();  // a held job does not count for -n
    }
    keepFirstError([&] {
      KJ_DEFER(acceptWritten());
      reader_.drainBeforeExit([&] {
        acceptWritten();
        if (!error_) member_.serve();
      });
    });
    keepFirstError([&] { jobs_.settleHeld(); });
    keepFirstError([&] {
      if (!member_.leave()) fail(exitFailed, "the last records were not acknowledged and may be delivered again");
    });
    jobs_.review();
    jobs_.reportTotal();
    if (error_) throw CommandError(*error_);
  }

 private:
  void readAndDrain() {
    keepFirstError([&] { reading_.run(member_, [&](const Record&) { take(); }, [&] { idle(); }); });
    keepFirstError([&] { flush(); });
    for (bool hasStopped = false; !jobs_.empty();) {
      const bool mayGoOn = jobs_.holdsAny() && !error_ && !Interrupts::any();  // joining again takes time
      if (!mayGoOn && !std::exchange(hasStopped, true)) keepFirstError([&] { stopFetching(); });
      if (Interrupts::any() && !std::exchange(hasSaidThatItWaits_, true))
        printNote("waiting for {}; a second signal ends the worker at once", counted(jobs_.size(), "running job"));
      keepFirstError([&] { serveJobs(kShortWait); });
    }
  }

  void keepFirstError(const std::function<void()>& step) {
    try {
      step();
    } catch (const CommandError& error) {
      if (!error_) error_ = error;
    }
  }

  ShareMember::Room room() const {
    constexpr size_t kPrintedAtOnce = 500;
    return {std::min<uint64_t>(reading_.wantedAtOnce(), runsCommands_ ? jobs_.room() : kPrintedAtOnce), !jobs_.empty()};
  }

  void take() {
    const LeaseRef lease = member_.lease();
    if (runsCommands_ && jobs_.resume(lease)) return;
    const uint64_t skipped = reading_.skipped();
    std::string text;
    if (!format(lease, text)) {
      lease->verdict = reading_.skipped() > skipped ? AckType::reject : AckType::accept;
    } else if (runsCommands_) {
      // Only a leader without mq's tagged fields sends a suspect to a busy worker.
      while (!jobs_.mayStart(*lease) && !Interrupts::any()) serveJobs(kShortWait);
      if (lease->isLost || !jobs_.mayStart(*lease)) return reading_.takeBack(1);
      jobs_.start(lease, text);
      waitForRoom();
    } else {
      unwritten_.emplace_back(written_ += text.size(), lease);
      out_.write(text);
      if (isUnbuffered_) flush();
    }
  }

  bool format(const LeaseRef& lease, std::string& text) try {
    return reading_.take(lease->record, text);
  } catch (CommandError& error) {
    if (reading_.hasRefused()) error.message += "; " + jobs_.releaseRefused(lease);
    throw;
  }

  void idle() {
    // Another worker may be idle, so it gets that long to take the suspects.
    constexpr std::chrono::seconds kSuspectsWaitMax{1};
    flush();
    if (isBounded_) reader_.noteWaiting();
    reader_.drain(kNoWait, [] {});  // a quick reader's records are accepted with the next fetch
    acceptWritten();
    if (!unwritten_.empty()) reading_.restartTimeouts();  // their locks may keep the broker from sending more
    if (reader_.hasStalled()) reading_.stop();
    if (!runsCommands_) endIfPipeIsClosed();
    serveJobs(kNoWait);
    if (jobs_.empty() && member_.findsNothing()) jobs_.settleHeld();
    if (member_.suspectsWaitFor() >= kSuspectsWaitMax) {
      jobs_.pauseForSuspects();
      member_.restartSuspectsWait();
    }
    waitForRoom();
  }

  void waitForRoom() {
    while (jobs_.room() == 0 && reading_.wantsMoreOf(member_)) serveJobs(kShortWait);
  }

  void serveJobs(std::chrono::milliseconds wait) {
    jobs_.reap(wait);
    reading_.takeBack(jobs_.takeNewlyHeld());
    member_.serve();
    jobs_.review();
  }

  // Other workers get the partitions, and the records that have no command, while the last commands run.
  void stopFetching() {
    if (const LeaseRef& last = member_.lease(); !last->verdict && !jobs_.has(last)) last->handBack();
    member_.stopFetching();
  }

  void flush() {
    KJ_DEFER(acceptWritten());
    out_.flush();
  }

  void acceptWritten() {
    for (const uint64_t taken = reader_.taken(); !unwritten_.empty() && unwritten_.front().first <= taken;
         unwritten_.pop_front())
      unwritten_.front().second->verdict = AckType::accept;
  }

  Reading& reading_;
  const bool runsCommands_, isUnbuffered_, isBounded_;
  ShareJobs jobs_;
  ShareMember member_;
  bool hasSaidThatItWaits_ = false;
  Output out_;
  PipeReader reader_{out_};
  uint64_t written_ = 0;                                 // bytes given to out_
  std::deque<std::pair<uint64_t, LeaseRef>> unwritten_;  // each with the end of its bytes
  std::optional<CommandError> error_;
};

}  // namespace

bool settleShareFlags(Arguments& arguments) {
  for (std::string_view flag : {"group", "protocol"}) atMostOneOf(arguments, {"share", flag});
  const bool isShared = arguments.has("share") || arguments.text("protocol") == "share";
  if (arguments.has("jobs") && !(isShared && arguments.has("exec"))) fail(exitUsage, "--jobs needs --share and --exec");
  if (!isShared) return false;
  if (arguments.text("share") == "") fail(exitUsage, "--share needs a group id that is not empty");
  if (arguments.has("exec") && arguments.text("exec")->find_first_not_of(" \t\n") == std::string::npos)
    fail(exitUsage, "--exec needs a command; an empty one would accept every record");
  if (arguments.has("share")) arguments.set("group", arguments.all("share"));
  auto refuse = [&](std::initializer_list<std::string_view> flags, std::string_view why) {
    for (std::string_view flag : flags)
      if (arguments.has(flag)) fail(exitUsage, "--{} does not apply to a share group, because {}", flag, why);
  };
  refuse({"offset", "partition", "tail", "order", "per-partition", "control"}, "the broker chooses the records");
  refuse({"commit", "no-commit", "count", "batch"}, "a worker acknowledges each record that it gets");
  refuse({"isolation", "read-uncommitted"}, "the group's setting share.isolation.level decides");
  refuse({"instance"}, "it has no static members");
  refuse({"sample"}, "no worker would get the other records");
  if (!std::ranges::all_of(arguments.all("property"), isThinClientProperty) && !arguments.has("quiet"))
    complain("a share group does not use librdkafka, so its properties have no effect");
  return true;
}

void consumeInShareGroup(const Arguments& arguments, const std::set<std::string>& topics, Reading& reading) {
  ShareWorker(arguments, topics, reading).run();
}

}  // namespace mq::cli
