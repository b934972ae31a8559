// What the `mq tier` commands share: the Tier request, and progress on stderr.
#pragma once
#include <chrono>
#include <functional>
#include <span>

#include "cli/client/client.h"
#include "tier/actions.h"
#include "wire/tier_request.h"
#include "wire/tier_response.h"

namespace mq::cli {

// Sends requests for which the broker may have to wait for the store. Unless --request-timeout is given, they may take
// much longer than others.
class TierClient {
 public:
  explicit TierClient(const Arguments& arguments);

  Client& client() { return quick_; }  // for all other requests
  wire::TierResponse send(tier::Action action, wire::TierRequest request, int32_t broker = Client::kAnyBroker);
  // Ends the command with "WHAT: " and the broker's message if the request fails.
  wire::TierResponse require(tier::Action action, wire::TierRequest request, std::string_view what);
  // Lists or verifies the partitions, several at once. `take` gets each response with the index of its partition, and
  // runs for one at a time. A failure ends the command with "cannot VERB TOPIC-PARTITION: ".
  void inspect(tier::Action action, std::span<const wire::TierResponse::TierPartition> partitions,
               std::string_view verb, const std::function<void(size_t, wire::TierResponse)>& take);

 private:
  Client quick_, patient_;
};

// Ends the command unless the broker serves the Tier request.
void requireTierSupport(Client& client, int32_t broker = Client::kAnyBroker);

// One line on stderr that a terminal shows in place. Elsewhere it is repeated every few seconds.
class StepProgress {
 public:
  StepProgress();
  ~StepProgress() { clear(); }
  StepProgress(const StepProgress&) = delete;
  StepProgress& operator=(const StepProgress&) = delete;

  void show(std::string_view text);
  void clear();  // before other output

 private:
  std::chrono::steady_clock::time_point printed_;
  bool isShown_ = false;
};

Command tierRestoreCommand();

}  // namespace mq::cli
