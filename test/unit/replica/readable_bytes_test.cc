#include "replica/readable_bytes.h"

#include <doctest/doctest.h>

#include "base/random.h"

namespace mq::replica {
namespace {

TEST_CASE("ReadableBytes: no step counts less than it has made readable") {
  Prng random(1);
  ReadableBytes bytes;
  int64_t end = 0, readable = 0;
  for (int round = 0; round < 10'000; ++round) {
    end += 1 + static_cast<int64_t>(random.below(5));
    const int64_t step = 1 + static_cast<int64_t>(random.below(end - readable));
    readable += step;
    const uint64_t counted = bytes.advance(Offset(readable), Offset(end), 100 * end);
    REQUIRE(counted >= 100 * step);
    REQUIRE(counted < 10'000);
  }
}

}  // namespace
}  // namespace mq::replica
