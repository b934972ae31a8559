#include "cli/pipes/share_consume.h"

#include <algorithm>
#include <csignal>
#include <list>

#include <kj/common.h>

#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/pipes/child.h"
#include "cli/pipes/share_member.h"

namespace mq::cli {
namespace {

constexpr int64_t kShareJobsMax = 400;  // each takes two of the usual 1,024 file descriptors

class ShareWorker {
 public:
  ShareWorker(const Arguments& arguments, const std::set<std::string>& topics, Reading& reading)
      : reading_(reading),
        command_(arguments.text("exec")),
        jobsMax_(arguments.number("jobs", 1, kShareJobsMax).value_or(1)),
        isUnbuffered_(arguments.has("unbuffered")),
        member_(arguments, topics, [this] { return room(); }) {
    out_.whileBlocked([this] {
      if (Interrupts::any()) throw CommandError{Interrupts::exitCode(), ""};
      acceptWritten();
      member_.serve();
    });
  }

  // Whatever ends the reading, running commands finish and their verdicts are sent.
  void run() {
    Interrupts interrupts;
    keepFirstError([&] {
      member_.fixStarts();
      reading_.run(member_, [&](const Record& record) { take(record); }, [&] { idle(); });
    });
    keepFirstError([&] { flush(); });
    while (!jobs_.empty()) keepFirstError([&] { waitForJobs(); });
    keepFirstError([&] {
      if (!member_.leave()) fail(exitFailed, "the last records were not acknowledged and may be delivered again");
    });
    if (error_) throw CommandError(*error_);
  }

 private:
  struct Job {
    LeaseRef lease;
    std::unique_ptr<Child> child;
  };

  void keepFirstError(const std::function<void()>& step) {
    try {
      step();
    } catch (const CommandError& error) {
      if (!error_) error_ = error;
    }
  }

  size_t room() const {
    constexpr size_t kPrintedAtOnce = 500;
    return std::min<uint64_t>(reading_.wantedAtOnce(), command_ ? jobsMax_ - jobs_.size() : kPrintedAtOnce);
  }

  void take(const Record& record) {
    const LeaseRef lease = member_.lease();
    const uint64_t skipped = reading_.skipped();
    std::string text;
    if (!reading_.take(record, text)) {
      lease->verdict = reading_.skipped() > skipped ? AckType::reject : AckType::accept;
    } else if (command_) {
      Child::Environment variables = Child::variablesOf(record);
      variables.emplace_back("MQ_DELIVERY_COUNT", std::to_string(lease->deliveryCount));
      jobs_.push_back({lease, std::make_unique<Child>(*command_, variables, std::move(text))});
      while (jobs_.size() >= jobsMax_) waitForJobs();
    } else {
      unwritten_.emplace_back(written_ += text.size(), lease);
      out_.write(text);
      if (isUnbuffered_) flush();
    }
  }

  void idle() {
    flush();
    if (!command_) endIfPipeIsClosed();
    // A fetch blocks, so commands with a large input get it first.
    const auto deadline = std::chrono::steady_clock::now() + kShortWait;
    for (reapJobs(); std::chrono::steady_clock::now() < deadline && isFeeding();) waitForJobs();
    member_.serve();
  }

  void flush() {
    KJ_DEFER(acceptWritten());
    out_.flush();
  }

  void acceptWritten() {
    for (; !unwritten_.empty() && unwritten_.front().first <= out_.accepted(); unwritten_.pop_front())
      unwritten_.front().second->verdict = AckType::accept;
  }

  bool isFeeding() const {
    return std::ranges::any_of(jobs_, [](const Job& job) { return job.child->wantsInput(); });
  }

  void waitForJobs() {
    std::vector<const Child*> children;
    children.reserve(jobs_.size());
    for (const Job& job : jobs_) children.push_back(job.child.get());
    Child::waitForAny(children, kShortWait);
    reapJobs();
    member_.serve();
  }

  void reapJobs() {
    for (auto job = jobs_.begin(); job != jobs_.end();) {
      const std::optional<int> code = job->child->wait(kNoWait);
      const LeaseRef lease = job->lease;
      job = code ? jobs_.erase(job) : std::next(job);
      if (code) judge(*lease, *code);
    }
  }

  void judge(Lease& lease, int code) const {
    constexpr int kNotExecutable = 126, kNotFound = 127, kSignalBase = 128;  // as the shell reports them
    lease.verdict = code == 0 ? AckType::accept : AckType::release;
    if (code == 0) return;
    endIfPipeIsClosed();  // every further command would fail too
    const std::string what = fmt::format("{} (delivery {}): {} exited with {}", whereIs(lease.record),
                                         lease.deliveryCount, quoteShort(*command_), code);
    // A misspelt command would otherwise reject the whole queue.
    if (code == kNotExecutable || code == kNotFound)
      fail(exitFailed, "released {}, which means that a program cannot be run; check --exec", what);
    // A command that catches Ctrl-C may exit with any code.
    const bool isRetried =
        code == Child::kAgain || (code > kSignalBase && code < kSignalBase + NSIG) || Interrupts::any();
    if (!isRetried) lease.verdict = AckType::reject;
    printNote("{} {}", isRetried || lease.isLost ? "released" : "rejected", what);
  }

  Reading& reading_;
  const std::optional<std::string> command_;
  const size_t jobsMax_;
  const bool isUnbuffered_;
  ShareMember member_;
  std::list<Job> jobs_;
  Output out_;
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
