// The shares of a budget, and which connection a new one displaces.
#include <doctest/doctest.h>

#include <deque>

#include "api/budget.h"
#include "http/connection_table.h"

using namespace mq;
using api::Budget;

TEST_CASE("budget: a user gets half of what is left, and an address three quarters") {
  Budget budget(64, "streams");
  std::deque<Budget::Share> shares;
  const auto takeAll = [&](const char* user, const char* host) {
    Budget::Share& share = shares.emplace_back(budget, security::Principal{user, host});
    while (share.take(1)) continue;
    return share.amount();
  };
  CHECK(takeAll("User:a", "10.0.0.1") == 32);
  CHECK(takeAll("User:a", "10.0.0.2") == 0);
  CHECK(takeAll("User:b", "10.0.0.1") == 16);
  CHECK(takeAll("User:c", "10.0.0.1") == 1);
  CHECK(takeAll("User:ANONYMOUS", "10.0.0.2") == 8);
  CHECK(takeAll("User:ANONYMOUS", "10.0.0.3") == 4);
  CHECK(takeAll("User:d", "10.0.0.1") == 0);
  shares.clear();
  CHECK(takeAll("User:c", "10.0.0.1") == 32);
}

TEST_CASE("budget: the user with the shortest queue goes first, and then a response before a stream") {
  kj::EventLoop loop;
  const kj::WaitScope scope(loop);
  Budget budget(10, "bytes");
  const security::Principal busy{"User:busy", "10.0.0.1"}, calm{"User:calm", "10.0.0.1"};
  Budget::Share holder(budget, busy), stream(budget, busy), page(budget, busy), other(budget, calm);
  holder.resize(10);
  CHECK_FALSE(holder.isWanted());
  const kj::Promise<void> waits[] = {stream.reserve(10, Budget::Urgency::stream), page.reserve(10),
                                     other.reserve(10, Budget::Urgency::stream)};
  CHECK(holder.isWanted());
  holder.resize(0);
  CHECK(other.amount() == 10);
  other.resize(1);
  CHECK(page.amount() == 10);
  CHECK_FALSE(other.isWanted());
  page.resize(0);
  CHECK(stream.amount() == 10);
}

TEST_CASE("connection table: the address with the most idle connections loses its oldest") {
  kj::EventLoop loop;
  kj::WaitScope scope(loop);
  http::ConnectionTable table(4);
  using Entry = http::ConnectionTable::Entry;
  Entry probe(table, "10.0.0.1"), calling(table, "10.0.0.2");
  calling.renew(true);
  Entry older(table, "10.0.0.2"), newer(table, "10.0.0.2"), arrived(table, "10.0.0.3");
  for (Entry* entry : {&probe, &calling, &older, &newer, &arrived})
    CHECK(entry->whenDisplaced().poll(scope) == (entry == &older));
}
