// WorkContext: what the parts of tiered storage on one shard share.
#pragma once
#include "base/saturating.h"
#include "config/broker_settings.h"
#include "runtime/slots.h"
#include "storage/age_clock.h"
#include "tier/era.h"
#include "tier/head_proposer.h"
#include "tier/ownership.h"

namespace mq::tier {

struct WorkContext {
  StoreClient& store;
  HeadProposer& proposer;
  config::BrokerSettings settings;  // with the dynamic values
  metadata::ImageRef image;
  Era era = Era::of(*image);
  storage::AgeClock wall{store.shard()};  // for ages, so that a wrong clock deletes nothing
  Slots transfers{4};                     // uploads and recalls
  Slots compactions{1};
  Slots sweeps{3};
  Slots proofs{4};          // a partition takes at most two
  Instant lastPatrol = {};  // the latest turn that a leader has reserved
  Adoptions adoptions{store, settings};

  Backoff backoff() const {
    const Duration limit = durationOfMs(settings.remoteBackoffMaxMs);
    return Backoff(std::min(durationOfMs(settings.remoteBackoffMs), limit), limit);
  }
};

}  // namespace mq::tier
