// WorkContext: what the parts of tiered storage on one shard share.
#pragma once
#include "base/saturating.h"
#include "config/broker_settings.h"
#include "storage/age_clock.h"
#include "tier/era.h"
#include "tier/head_proposer.h"
#include "tier/node_budgets.h"
#include "tier/ownership.h"

namespace mq::tier {

struct WorkContext {
  StoreClient& store;
  HeadProposer& proposer;
  config::BrokerSettings settings;  // with the dynamic values
  metadata::ImageRef image;
  NodeBudgets& budgets;
  Era era = Era::of(*image);
  storage::AgeClock wall{store.shard()};  // for ages, so that a wrong clock deletes nothing
  Account transfers{budgets.transfers, &store.shard()};
  Account compactions{budgets.compactions, &store.shard()};
  Account sweeps{budgets.sweeps, &store.shard()};
  Account proofs{budgets.proofs, &store.shard()};
  Account verifications{budgets.verifications, &store.shard()};
  Instant lastPatrol = {};  // the latest turn that a leader has reserved
  Adoptions adoptions{store, settings};

  Backoff backoff() const {
    const Duration limit = durationOfMs(settings.remoteBackoffMaxMs);
    return Backoff(std::min(durationOfMs(settings.remoteBackoffMs), limit), limit);
  }
};

}  // namespace mq::tier
