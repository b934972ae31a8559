#include "cli/pipes/ack_watch.h"

#include <doctest/doctest.h>

TEST_CASE("AckWatch: only the oldest records end a silence") {
  using std::chrono::seconds;
  mq::cli::AckWatch watch;
  const auto silenceAt = [&](int second) {
    return watch.silence(mq::cli::AckWatch::Clock::time_point(seconds(second))) / seconds(1);
  };
  CHECK(silenceAt(100) == 0);
  CHECK(silenceAt(200) == 0);  // nothing waits
  watch.sent(1);
  watch.sent(2);
  CHECK(silenceAt(300) == 0);
  CHECK(silenceAt(320) == 20);
  watch.ended(2);
  CHECK(silenceAt(325) == 0);
  watch.sent(3);
  watch.ended(3);
  watch.sent(4);
  CHECK(silenceAt(360) == 35);
  watch.ended(1);
  CHECK(silenceAt(361) == 0);
  CHECK(silenceAt(371) == 10);
}
