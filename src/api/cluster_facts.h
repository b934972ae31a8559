// Gathers the facts behind /health, /doctor and /explain, as far as the principal may see them.
#pragma once
#include "api/broker_survey.h"

namespace mq::api {

struct ClusterFacts {
  admin::Facts facts;
  std::vector<NodeId> unavailableBrokers;
};

Co<ClusterFacts> gatherClusterFacts(Call& call, SurveyParts parts);

}  // namespace mq::api
