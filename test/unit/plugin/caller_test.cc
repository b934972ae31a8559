#include "plugin/caller.h"

#include <doctest/doctest.h>

#include <future>
#include <latch>
#include <stdexcept>
#include <thread>

namespace mq::plugin {
namespace {

// A call that ignores its deadline until the test releases it, and then tries a callback.
struct StuckCall {
  Caller::Body body() {
    return [this](Invocation& call) {
      entered.count_down();
      released.wait();
      remainingMs = call.remaining_ms(&call);
      lateCallback.set_value(call.callBack([] { return MQ_OK; }));
      return MQ_OK;
    };
  }
  mq_status release() {
    released.count_down();
    return lateCallback.get_future().get();
  }

  std::latch entered{1}, released{1};
  std::promise<mq_status> lateCallback;
  int64_t remainingMs = -1;
};

void waitUntilIdle(Caller& caller) {
  while (!caller.drain()) std::this_thread::sleep_for(1ms);
}

TEST_CASE("caller: a cancelled or stopped call returns without the plugin, which cannot reach the caller afterwards") {
  for (const bool stops : {false, true}) {
    const auto caller = std::make_shared<Caller>("p", nullptr);
    const Call call{1h, std::make_shared<std::atomic<bool>>()};
    StuckCall stuck;
    auto outcome =
        std::async(std::launch::async, [&] { return caller->run({.name = "put"}, "k", call, stuck.body()); });
    stuck.entered.wait();
    stops ? caller->stop() : call.cancel->store(true);
    CHECK(outcome.get().status == Status::tryAgain);
    CHECK(stuck.release() == MQ_TRY_AGAIN);
    CHECK(stuck.remainingMs == 0);
    CHECK(caller->stats().failures == 0);
    waitUntilIdle(*caller);
  }
}

TEST_CASE("caller: hung calls are bounded for each operation, and the operation recovers when they return") {
  const auto caller = std::make_shared<Caller>("p", nullptr);
  std::array<StuckCall, 8> stuck;
  std::vector<std::future<Outcome>> outcomes;
  outcomes.reserve(stuck.size());
  for (StuckCall& each : stuck)
    outcomes.push_back(
        std::async(std::launch::async, [&] { return caller->run({.name = "put"}, "k", {0s}, each.body()); }));
  for (auto& outcome : outcomes) CHECK(outcome.get().message.contains("the call is hung"));
  CHECK(caller->stats().hung == 8);

  const auto works = [](Invocation&) { return MQ_OK; };
  CHECK(caller->run({.name = "put"}, "k", {}, works).message.contains("8 earlier calls are hung"));
  CHECK(caller->run({.name = "get"}, "k", {}, works).ok());
  CHECK(caller->stats().failing);

  for (StuckCall& each : stuck) each.release();
  waitUntilIdle(*caller);
  CHECK(caller->run({.name = "put"}, "k", {}, works).ok());
  const CallStats stats = caller->stats();
  CHECK(stats.hung == 0);
  CHECK(stats.failures == 9);
  CHECK_FALSE(stats.failing);
}

TEST_CASE("caller: an exception fails the call, also if the plugin ignores the callback's result") {
  const auto caller = std::make_shared<Caller>("p", nullptr);
  const Outcome ignored = caller->run({.name = "put"}, "k", {}, [](Invocation& call) {
    call.callBack([]() -> mq_status { throw std::runtime_error("bad sector"); });
    return MQ_OK;
  });
  CHECK(ignored.status == Status::refused);
  CHECK(ignored.message == "bad sector");
  const Outcome thrown =
      caller->run({.name = "get"}, "k", {}, [](Invocation&) -> mq_status { throw std::logic_error("oops"); });
  CHECK(thrown.message == "the plugin threw an exception: oops");
}

TEST_CASE("caller: missing keys and rejected logins are no failures, and a repeated failure is logged once") {
  std::vector<std::string> lines;
  const auto caller = std::make_shared<Caller>(
      "p", [&](Severity, std::string_view, std::string_view line) { lines.emplace_back(line); });
  auto returning = [&](Operation operation, mq_status status) {
    return caller->run(operation, "k", {}, [status](Invocation& call) { return call.fail(&call, status, "why"); })
        .status;
  };
  CHECK(returning({.name = "get", .mayBeNotFound = true}, MQ_NOT_FOUND) == Status::notFound);
  CHECK(returning({.name = "check", .mayRefuse = true}, MQ_REFUSED) == Status::refused);
  CHECK(caller->stats().failures == 0);
  CHECK(returning({.name = "list"}, MQ_NOT_FOUND) == Status::refused);
  CHECK(returning({.name = "list"}, MQ_TRY_AGAIN) == Status::tryAgain);
  CHECK(returning({.name = "list"}, MQ_OK) == Status::ok);
  CHECK(returning({.name = "list"}, MQ_TRY_AGAIN) == Status::tryAgain);
  CHECK(returning({.name = "list"}, MQ_OK) == Status::ok);
  CHECK(lines == std::vector<std::string>{"list of k failed: why", "list works again"});
}

TEST_CASE("caller: the hung calls of one partition block only that partition") {
  const auto caller = std::make_shared<Caller>("p", nullptr);
  const Operation first{.name = "decide", .scope = "t-0"}, second{.name = "decide", .scope = "t-1"};
  std::array<StuckCall, 2> stuck;
  for (StuckCall& each : stuck) CHECK_FALSE(caller->run(first, "", {0s}, each.body()).ok());
  const auto works = [](Invocation&) { return MQ_OK; };
  CHECK(caller->run(first, "", {}, works).message.contains("earlier calls are hung"));
  CHECK(caller->run(second, "", {}, works).ok());
  for (StuckCall& each : stuck) each.release();
  waitUntilIdle(*caller);
}

TEST_CASE("caller: a plugin's messages do not show the secrets of its URL") {
  const auto shown = [](const char* url, const char* message) {
    const auto caller = std::make_shared<Caller>("p", nullptr);
    caller->hideSecretsOf(url);
    return caller->run({.name = "open"}, "", {}, [=](Invocation& call) { return call.reject(MQ_REFUSED, message); })
        .message;
  };
  const std::map<std::string, std::string> urls = {{"x://me:pw@host/a?sig=abcd", "x://(secret)@host/a?(secret)"},
                                                   {"x://me:p/w@d@host/a", "x://(secret)@host/a"},
                                                   {"x://me:p?w@host/a", "x://(secret)"},
                                                   {"x://a/b:pw@host;key=k", "x://(secret)@host;(secret)"},
                                                   {"x://token@host", "x://(secret)@host"},
                                                   {"file:///srv/a@b", "file:///srv/a@b"}};
  for (const auto& [url, masked] : urls) CHECK(shown(url.c_str(), url.c_str()) == masked);
  CHECK(shown("x://me:horse@host?v=1&sig=abcd", "horse and abcd: 1 error") == "(secret) and (secret): 1 error");
  CHECK(shown("x://me:hor%2Fse@host;v=1;sig=abcd", "hor/se and abcd") == "(secret) and (secret)");
}

}  // namespace
}  // namespace mq::plugin
