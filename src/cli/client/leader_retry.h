// Requests to partition leaders, repeated while a failover is under way.
#pragma once
#include <chrono>
#include <thread>

#include "cli/client/client.h"
#include "cli/client/kafka_client.h"

namespace mq::cli {

// An error that new metadata may cure: a partition has no leader, its leader is unreachable, or its leader changed.
struct LeaderError : CommandError {};

// Calls `attempt` until it throws no LeaderError. The last error ends the command after the request timeout. Each
// attempt must look up the leaders again and must be safe to repeat.
template <class Attempt>
auto retryOnLeaderError(const Client& client, Attempt attempt) {
  constexpr std::chrono::milliseconds kPause{50};
  const auto deadline = std::chrono::steady_clock::now() + client.timeout();
  for (;; std::this_thread::sleep_for(kPause)) {
    try {
      return attempt();
    } catch (const LeaderError&) {
      if (std::chrono::steady_clock::now() >= deadline || Interrupts::any()) throw;
    }
  }
}

// As Client::call(). A leader that cannot be reached is a LeaderError.
template <class Request>
typename Request::Response callLeader(Client& client, const Request& request, int32_t leader) {
  try {
    return client.call(request, leader);
  } catch (const CommandError& error) {
    if (error.exitCode == exitDenied) throw;
    throw LeaderError{error};
  }
}

// Ends the attempt or the command with "WHAT: " and the error that a leader returned for a partition.
[[noreturn]] inline void failOnLeader(std::string_view what, Error error) {
  CommandError failure{exitCodeOf(error), fmt::format("{}: {}", what, describeError(error, std::nullopt))};
  switch (error) {
    case Error::notLeaderOrFollower:
    case Error::leaderNotAvailable:
    case Error::offsetNotAvailable:
    case Error::unknownTopicOrPartition: throw LeaderError{std::move(failure)};  // its metadata may be behind
    default: throw CommandError(std::move(failure));
  }
}

}  // namespace mq::cli
