// Caller: makes the calls into one plugin, and keeps their statistics.
//
// Each call runs on a thread of its own, and the calling thread waits for it. A thread cannot be stopped from outside,
// so the caller abandons a call that hangs or is cancelled. That is why a call's body must own all that the plugin
// sees, and reaches the caller's data only through Invocation::callBack().
#pragma once
#include <mq/plugin.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "plugin/loader.h"

namespace mq::plugin {

struct Operation {
  std::string_view name;         // a literal, such as "put"
  bool mayRefuse = false;        // `refused` is an answer, and no failure of the plugin
  bool mayBeNotFound = false;    // otherwise `notFound` is a failure, and becomes `refused`
  bool isAtStart = false;        // the caller reports a failure itself, and a crash ends the process with code 1
  bool isTrial = false;          // a failure says nothing about the plugin's health
  bool hasProgress = false;      // progress restarts the time limit
  size_t runningMax = SIZE_MAX;  // further calls of this operation fail at once
  std::string scope = {};        // such as a partition; hung calls of one scope do not block those of another
};

// One running call.
class Invocation : public mq_call {
 public:
  using Clock = std::chrono::steady_clock;

  Invocation(Operation operation, const Call& call);

  // Runs `function`, which may use the caller's data, unless the call is abandoned. Callbacks exclude each other. An
  // exception fails the call, whatever the plugin returns.
  mq_status callBack(const std::function<mq_status()>& function) noexcept;
  // Fails the call with the host's reason. For a body that finds the plugin's output invalid.
  mq_status reject(mq_status status, const std::string& message) { return fail(this, status, message.c_str()); }
  void noteProgress();

 private:
  friend class Caller;

  void restartDeadline();
  Clock::time_point hungAt() const;

  const Operation operation_;
  const Call call_;
  std::atomic<Clock::time_point> deadline_;
  std::atomic<bool> isAbandoned_ = false;

  std::mutex callbackMutex_;
  std::optional<std::string> callbackError_;
  std::mutex messageMutex_;
  std::string message_;

  std::optional<mq_status> result_;  // guarded by the Caller's mutex
  std::condition_variable ended_;
};

class Caller : public std::enable_shared_from_this<Caller> {
 public:
  using Body = std::move_only_function<mq_status(Invocation&)>;

  // `name` stands for the plugin in messages.
  Caller(std::string name, LogFunction log) : name_(std::move(name)), log_(std::move(log)) {}

  // Runs the body under the rules of plugin/call.h. `subject`, such as a key, is for the log.
  Outcome run(const Operation& operation, std::string_view subject, const Call& call, Body body);
  // Starts the body and does not wait for it. It also works after stop().
  void runDetached(Operation operation, Body body);

  // Runs a short body on this thread, so nothing ends it if it hangs. It is not counted in the statistics.
  Outcome runHere(const Operation& operation, const Call& call,
                  const std::function<mq_status(Invocation&)>& body) const;

  // Keeps the secrets of this URL out of all later messages of the plugin.
  void hideSecretsOf(std::string_view url);
  void log(Severity severity, std::string_view message);
  CallStats stats() const;
  // Cancels the running calls, fails later ones, and ends logging.
  void stop();
  // Waits briefly for the running calls. Returns whether they have all ended.
  bool drain();

 private:
  using Clock = Invocation::Clock;
  struct History {                              // of one operation
    std::optional<Clock::time_point> failedAt;  // set if its latest call failed
    Clock::time_point quietUntil;               // no further failure is logged before
    bool isFailureLogged = false;               // so its end is logged too
  };

  std::optional<std::string> start(const std::shared_ptr<Invocation>& invocation, Body body);
  Outcome outcomeOf(Invocation& invocation, mq_status result) const;
  void record(const Operation& operation, std::string_view subject, const Outcome& outcome);
  // These two need the mutex. An empty name or scope matches all.
  size_t countHung(std::string_view name = {}, std::string_view scope = {}) const;
  std::optional<std::string> whyBlocked(const Operation& operation) const;
  std::string masked(std::string text);

  const std::string name_;
  std::mutex logMutex_;
  LogFunction log_;
  std::vector<std::string> urls_;  // guarded by logMutex_

  mutable std::mutex mutex_;
  std::condition_variable idle_;
  std::set<Invocation*> running_;
  std::map<std::string_view, History> histories_;
  CallStats stats_;
  bool isStopped_ = false;
};

// Text from a plugin as one line of bounded length. Null gives an empty string.
std::string lineFromPlugin(const char* text);
std::string thrownByPlugin();  // the message for the exception that is being handled

}  // namespace mq::plugin
