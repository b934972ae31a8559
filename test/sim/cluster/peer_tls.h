// PeerTlsSteps: mutual TLS between the nodes. With each start, a node may take a step of the migration from plaintext,
// forwards or backwards, as long as no two nodes are more than one step apart.
//
// Keys and ciphertext are random, but every message has the same length in each run, so a seed still repeats.
#pragma once
#include <vector>

#include "fleet.h"
#include "security/authority.h"

namespace mq::sim {

class PeerTlsSteps {
 public:
  // Adds its settings to each start of the fleet's brokers.
  PeerTlsSteps(Prng random, Fleet& fleet);
  KJ_DISALLOW_COPY(PeerTlsSteps);

 private:
  config::PeerTls takeStep(size_t node);
  void configure(const Broker& broker, config::StartInput& input);

  Prng random_;
  Fleet& fleet_;
  security::KeyPair authority_;
  std::vector<int> steps_;
};

}  // namespace mq::sim
