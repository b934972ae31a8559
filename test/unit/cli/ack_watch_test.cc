#include "cli/pipes/ack_watch.h"

#include <doctest/doctest.h>

namespace {

using std::chrono::seconds;

struct Watch : mq::cli::AckWatch {
  // It is called each second.
  int64_t silenceAt(int second) {
    while (++now < second) silence(Clock::time_point(seconds(now)));
    return silence(Clock::time_point(seconds(now))) / seconds(1);
  }
  int now = 0;
};

}  // namespace

TEST_CASE("AckWatch: only the oldest records end a silence") {
  Watch watch;
  CHECK(watch.silenceAt(100) == 0);
  CHECK(watch.silenceAt(299) == 0);  // nothing waits
  watch.sent(1);
  watch.sent(2);
  CHECK(watch.silenceAt(300) == 0);
  CHECK(watch.silenceAt(320) == 20);
  watch.ended(2);
  CHECK(watch.silenceAt(321) == 0);
  watch.sent(3);
  watch.ended(3);
  watch.sent(4);
  CHECK(watch.silenceAt(356) == 35);
  watch.ended(1);
  CHECK(watch.silenceAt(357) == 0);
  CHECK(watch.silenceAt(367) == 10);
}

TEST_CASE("AckWatch: a backlog ends a silence, and a pause of the caller counts only in part") {
  Watch watch;
  watch.sent(1);
  CHECK(watch.silenceAt(11) == 10);
  watch.noteDelay(seconds(1));
  CHECK(watch.silenceAt(12) == 11);
  watch.noteDelay(seconds(3));
  CHECK(watch.silenceAt(13) == 0);
  CHECK(watch.silenceAt(14) == 1);
  watch.now = 99;
  watch.noteDelay(seconds(86));
  CHECK(watch.silenceAt(100) == 3);
}
