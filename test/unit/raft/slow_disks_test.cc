// Elections among voters whose disks need longer for a write than any timeout allows.
#include <doctest/doctest.h>

#include <deque>

#include "raft/core.h"

using namespace mq;
using namespace mq::raft;

namespace {

struct SlowVoter {
  SlowVoter(const Start& start, uint64_t seed, Duration perWrite)
      : core({.electionTimeout = 400ms, .leaderTimeout = 2s}, start, seed, Instant()), writeTime(perWrite) {}

  Core core;
  Duration writeTime;
  uint64_t write = 0;
  Instant writtenAt = Instant::max();

  void run(Instant now, std::vector<Message>& sent) {
    core.tick(now);
    if (now >= writtenAt) {
      writtenAt = Instant::max();
      core.persisted(write);
    }
    for (Ready ready = core.take(); !ready.isEmpty(); ready = core.take()) {
      sent.insert(sent.end(), ready.messages.begin(), ready.messages.end());
      if (!ready.write) continue;
      write = ready.write->number;
      writtenAt = now + writeTime;
    }
  }
};

// The voters without a write time are down.
bool commitsOnSlowDisks(int voterCount, const std::vector<Duration>& writeTimes, uint64_t seed) {
  Membership members;
  for (int id = 0; id < voterCount; ++id) members.members.push_back({{NodeId(id), {}}, true});
  std::deque<SlowVoter> voters;
  for (const Duration writeTime : writeTimes) {
    const Start start{.self = members.members[voters.size()].replica,
                      .hardState = {},
                      .snapshot = {.members = members},
                      .logStart = {}};
    voters.emplace_back(start, 10 * seed + voters.size(), writeTime);
  }
  std::vector<Message> sent;
  for (Instant now; now < Instant() + 12 * std::ranges::max(writeTimes); now += 10ms) {
    for (Message& message : std::exchange(sent, {}))
      if (const int to = message.to.id.value(); to < std::ssize(voters)) voters[to].core.step(std::move(message));
    for (SlowVoter& voter : voters) voter.run(now, sent);
    if (voters.front().core.commitIndex() > 0) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("Core: slow disks delay an election, and do not prevent it") {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    CHECK(commitsOnSlowDisks(3, {3s, 3s}, seed));
    CHECK(commitsOnSlowDisks(3, {1ms, 5s}, seed));
    CHECK(commitsOnSlowDisks(3, {30s, 30s, 30s}, seed));
    CHECK(commitsOnSlowDisks(5, {1ms, 1ms, 10s}, seed));
    CHECK(commitsOnSlowDisks(5, {1s, 6s, 20s}, seed));
  }
}
