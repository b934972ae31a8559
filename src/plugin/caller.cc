#include "plugin/caller.h"

#include <pthread.h>

#include <algorithm>
#include <cstring>
#include <thread>

#include <kj/exception.h>

#include "base/escape.h"
#include "base/url_secrets.h"
#include "plugin/crash_note.h"

namespace mq::plugin {
namespace {

constexpr Duration kHungAfterDeadline = 1s;
constexpr Duration kCancelPollInterval = 20ms;
constexpr size_t kHungCallsMax = 8;  // of one operation; each holds a thread and its buffers
constexpr size_t kHungCallsOfScopeMax = 2;
constexpr size_t kHungCallsOfAllScopesMax = 256;
constexpr Duration kFailureShownFor = 60s;  // without it, an operation that is never repeated would fail forever
constexpr Duration kFailureLogInterval = 60s;

std::string currentExceptionText() {
  try {
    throw;
  } catch (const kj::Exception& exception) {
    return lineFromPlugin(exception.getDescription().cStr());
  } catch (const std::exception& exception) {
    return lineFromPlugin(exception.what());
  } catch (...) {
    return "unknown exception";
  }
}

}  // namespace

std::string lineFromPlugin(const char* text) {
  constexpr size_t kBytesMax = 1000;
  return text == nullptr ? "" : escapeText({text, ::strnlen(text, kBytesMax)});
}

std::string thrownByPlugin() { return "the plugin threw an exception: " + currentExceptionText(); }

Invocation::Invocation(Operation operation, const Call& call)
    : mq_call{.size = sizeof(mq_call)}, operation_(std::move(operation)), call_(call) {
  restartDeadline();
  progress = [](mq_call* base) { static_cast<Invocation*>(base)->noteProgress(); };
  remaining_ms = [](const mq_call* base) -> int64_t {
    const auto& self = *static_cast<const Invocation*>(base);
    if (self.isAbandoned_ || self.call_.cancelled()) return 0;
    return std::max<int64_t>(std::chrono::ceil<std::chrono::milliseconds>(self.deadline_.load() - Clock::now()).count(),
                             0);
  };
  fail = [](mq_call* base, mq_status status, const char* message) {
    auto& self = *static_cast<Invocation*>(base);
    const std::lock_guard lock(self.messageMutex_);
    self.message_ = lineFromPlugin(message);
    return status;
  };
}

void Invocation::restartDeadline() { deadline_ = Clock::now() + std::clamp<Duration>(call_.timeout, 0s, 24h * 365); }

Invocation::Clock::time_point Invocation::hungAt() const { return deadline_.load() + kHungAfterDeadline; }

void Invocation::noteProgress() {
  if (operation_.hasProgress && !isAbandoned_) restartDeadline();
}

mq_status Invocation::callBack(const std::function<mq_status()>& function) noexcept {
  const std::lock_guard lock(callbackMutex_);
  if (isAbandoned_) return MQ_TRY_AGAIN;
  if (callbackError_) return MQ_REFUSED;
  try {
    return function();
  } catch (...) {
    callbackError_ = currentExceptionText();
    return MQ_REFUSED;
  }
}

// Returns why the call could not start. Needs the mutex.
std::optional<std::string> Caller::start(const std::shared_ptr<Invocation>& invocation, Body body) try {
  std::thread([self = shared_from_this(), invocation, body = std::move(body)]() mutable {
    ::pthread_setname_np(::pthread_self(), "mq-plugin-call");
    const Operation& operation = invocation->operation_;
    mq_status result = MQ_REFUSED;
    try {
      const CrashNote note(fmt::format("plugin {}: {}", self->name_, operation.name),
                           operation.isAtStart ? CrashNote::Then::exit : CrashNote::Then::die);
      result = body(*invocation);
    } catch (...) {
      invocation->reject(MQ_REFUSED, thrownByPlugin());
    }
    body = nullptr;  // it may hold the last reference to a store, whose close is another call
    const std::lock_guard lock(self->mutex_);
    invocation->result_ = result;
    self->running_.erase(invocation.get());
    invocation->ended_.notify_all();
    self->idle_.notify_all();
  }).detach();
  running_.insert(invocation.get());
  return std::nullopt;
} catch (const std::system_error& error) {
  return fmt::format("cannot start a thread for the call: {}", error.code().message());
}

Outcome Caller::run(const Operation& operation, std::string_view subject, const Call& call, Body body) {
  Outcome cancelled{Status::tryAgain, "the call was cancelled"};
  const auto invocation = std::make_shared<Invocation>(operation, call);

  std::unique_lock lock(mutex_);
  if (isStopped_ || call.cancelled()) return cancelled;
  ++stats_.calls;
  std::optional<std::string> problem = whyBlocked(operation);
  if (!problem) problem = start(invocation, std::move(body));
  while (!problem && !invocation->result_ && !isStopped_ && !call.cancelled()) {
    const Clock::time_point hungAt = invocation->hungAt();
    if (Clock::now() >= hungAt) {
      problem = fmt::format("the call is hung: it has not returned by its deadline of {} ms", call.timeout / 1ms);
    } else {
      invocation->ended_.wait_until(lock, call.cancel ? std::min(hungAt, Clock::now() + kCancelPollInterval) : hungAt);
    }
  }
  const std::optional<mq_status> result = invocation->result_;
  const bool isCancelled = isStopped_ || call.cancelled();
  lock.unlock();
  {
    const std::lock_guard noCallback(invocation->callbackMutex_);
    invocation->isAbandoned_ = true;
  }

  Outcome outcome = result ? outcomeOf(*invocation, *result) : Outcome{Status::tryAgain, problem.value_or("")};
  if (isCancelled && outcome.status == Status::tryAgain) return cancelled;
  outcome.message = masked(std::move(outcome.message));
  record(operation, subject, outcome);
  return outcome;
}

void Caller::runDetached(Operation operation, Body body) {
  const std::lock_guard lock(mutex_);
  (void)start(std::make_shared<Invocation>(std::move(operation), Call()), std::move(body));
}

Outcome Caller::runHere(const Operation& operation, const Call& call,
                        const std::function<mq_status(Invocation&)>& body) const {
  Invocation invocation(operation, call);
  return outcomeOf(invocation, invocation.callBack([&] { return body(invocation); }));
}

Outcome Caller::outcomeOf(Invocation& invocation, mq_status result) const {
  if (invocation.callbackError_) return {Status::refused, *invocation.callbackError_};
  const std::lock_guard lock(invocation.messageMutex_);
  auto failed = [&](Status status, std::string_view otherwise) {
    return Outcome{status,
                   invocation.message_.empty() ? fmt::format("plugin {} {}", name_, otherwise) : invocation.message_};
  };
  switch (result) {
    case MQ_OK: return {};
    case MQ_NOT_FOUND:
      return failed(invocation.operation_.mayBeNotFound ? Status::notFound : Status::refused, "did not find it");
    case MQ_TRY_AGAIN: return failed(Status::tryAgain, "failed temporarily, and gave no reason");
    case MQ_REFUSED: return failed(Status::refused, "refused, and gave no reason");
    default: return {Status::refused, fmt::format("plugin {} returned {}, which is not an mq_status", name_, result)};
  }
}

void Caller::record(const Operation& operation, std::string_view subject, const Outcome& outcome) {
  if (operation.isAtStart || operation.isTrial) return;
  const Clock::time_point now = Clock::now();
  std::unique_lock lock(mutex_);
  History& history = histories_[operation.name];
  if (outcome.ok() || outcome.status == Status::notFound ||
      (outcome.status == Status::refused && operation.mayRefuse)) {
    history.failedAt.reset();
    if (!std::exchange(history.isFailureLogged, false)) return;
    lock.unlock();
    return log(Severity::info, fmt::format("{} works again", operation.name));
  }
  ++stats_.failures;
  const std::string message = fmt::format("{}{}{} failed: {}", operation.name, subject.empty() ? "" : " of ",
                                          escapeText(subject), outcome.message);
  stats_.lastError = message;
  history.failedAt = now;
  if (now < history.quietUntil) return;
  history.quietUntil = now + kFailureLogInterval;
  history.isFailureLogged = true;
  lock.unlock();
  log(Severity::warning, message);
}

size_t Caller::countHung(std::string_view name, std::string_view scope) const {
  const Clock::time_point now = Clock::now();
  return std::ranges::count_if(running_, [&](const Invocation* invocation) {
    const Operation& operation = invocation->operation_;
    return now >= invocation->hungAt() && (name.empty() || operation.name == name) &&
           (scope.empty() || operation.scope == scope);
  });
}

std::optional<std::string> Caller::whyBlocked(const Operation& operation) const {
  const auto isSame = [&](const Invocation* other) { return other->operation_.name == operation.name; };
  if (std::cmp_greater_equal(std::ranges::count_if(running_, isSame), operation.runningMax))
    return fmt::format("{} earlier calls are still running", operation.runningMax);
  const size_t hung = countHung(operation.name);
  const bool isBlocked =
      operation.scope.empty()
          ? hung >= kHungCallsMax
          : hung >= kHungCallsOfAllScopesMax || countHung(operation.name, operation.scope) >= kHungCallsOfScopeMax;
  if (!isBlocked) return std::nullopt;
  return fmt::format("{} earlier calls are hung; repair or remove the plugin and restart the node", hung);
}

void Caller::hideSecretsOf(std::string_view url) {
  const std::lock_guard lock(logMutex_);
  urls_.push_back(escapeText(url));  // as lineFromPlugin() shows it
}

std::string Caller::masked(std::string text) {
  if (text.empty()) return text;
  const std::lock_guard lock(logMutex_);
  for (const std::string& url : urls_) text = maskUrlSecrets(std::move(text), url);
  return text;
}

void Caller::log(Severity severity, std::string_view message) {
  const std::string line = masked(std::string(message));
  const std::lock_guard lock(logMutex_);
  if (log_) log_(severity, name_, line);
}

CallStats Caller::stats() const {
  const std::lock_guard lock(mutex_);
  CallStats stats = stats_;
  stats.hung = countHung();
  stats.failing = std::ranges::any_of(histories_, [now = Clock::now()](const auto& entry) {
    return entry.second.failedAt && now - *entry.second.failedAt < kFailureShownFor;
  });
  return stats;
}

void Caller::stop() {
  {
    const std::lock_guard lock(logMutex_);
    log_ = nullptr;
  }
  const std::lock_guard lock(mutex_);
  isStopped_ = true;
  for (Invocation* invocation : running_) invocation->ended_.notify_all();
}

bool Caller::drain() {
  std::unique_lock lock(mutex_);
  idle_.wait_for(lock, kHungAfterDeadline, [&] { return running_.size() == countHung(); });
  return running_.empty();
}

}  // namespace mq::plugin
