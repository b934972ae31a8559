// Repeats a step of a command while a failover is under way.
#pragma once
#include <chrono>
#include <thread>
#include <utility>

#include "cli/client/client.h"
#include "cli/client/kafka_client.h"

namespace mq::cli {

// Calls `attempt` until it throws no TransientError. After the request timeout, the last error ends the command. Each
// attempt must fetch the metadata that it needs and must be safe to repeat.
template <class Attempt>
auto retryDuringFailover(const Client& client, Attempt attempt) {
  constexpr std::chrono::milliseconds kPause{50};
  const auto deadline = std::chrono::steady_clock::now() + client.timeout();
  for (;; client.pause(kPause)) {
    try {
      return attempt();
    } catch (const TransientError&) {
      if (std::chrono::steady_clock::now() >= deadline || Interrupts::any()) throw;
    }
  }
}

// Sends a request that any broker serves and that is safe to repeat.
template <class Request>
auto callDuringFailover(Client& client, const Request& request) {
  return retryDuringFailover(client, [&] { return client.call(request); });
}

// Sends a change to the controller. `isRepeated` tells that an earlier attempt got no response and may have been
// applied.
template <class Request>
auto callController(Client& client, const Request& request, bool& isRepeated) {
  bool wasSent = false;
  client.brokers();  // unreachable bootstrap brokers fail at once
  return retryDuringFailover(client, [&] {
    if (wasSent) client.brokers();  // another one may be the controller now
    try {
      client.versions(Client::kController);  // connects
    } catch (const TransientError&) {
      client.brokers();  // a dead broker is named until it is fenced, but every broker forwards to the controller
    }
    isRepeated = std::exchange(wasSent, true);
    return client.call(request);
  });
}

inline bool isCausedByFailover(Error error) {
  return error == Error::notLeaderOrFollower || error == Error::leaderNotAvailable ||
         error == Error::offsetNotAvailable || error == Error::coordinatorLoadInProgress ||
         error == Error::coordinatorNotAvailable;
}

struct DamagedLog : CommandError {};  // KAFKA_STORAGE_ERROR

// Throws "WHAT: " and a broker's error, as a TransientError if a failover causes that error.
[[noreturn]] inline void failOrRetry(std::string_view what, Error error) {
  CommandError failure{exitCodeOf(error), fmt::format("{}: {}", what, describeError(error, std::nullopt))};
  if (isCausedByFailover(error)) throw TransientError{std::move(failure)};
  if (error == Error::kafkaStorageError) throw DamagedLog{std::move(failure)};
  throw CommandError(std::move(failure));
}

}  // namespace mq::cli
