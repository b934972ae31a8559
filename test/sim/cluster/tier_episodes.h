// A run that takes a tiered topic and its local twin through a few episodes: a store that is full, drops objects or
// differs between brokers; uploads that stop; tiering turned off and on; an unclean election; a clone; an adopter.
//
//   tiers-equal     after each episode, read_committed consumers of both topics get the same value for each key
//   tiers-stable    once tiering is off, a change of the leader does not change what the topic serves
//   tiers-reported  both clusters report a clone or an adopter
//   tiers-progress  a full store is emptied, and uploads and deletions resume after each episode
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runTierEpisodes(const RunOptions& options);

}  // namespace mq::sim
