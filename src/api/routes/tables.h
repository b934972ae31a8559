// The parts of the table of routes, which routes.cc joins.
#pragma once
#include <span>

#include "api/route.h"

namespace mq::api {

// The cluster.
std::span<const Route> clusterRoutes();
std::span<const Route> healthRoutes();
std::span<const Route> nameRoutes();
std::span<const Route> brokerRoutes();
std::span<const Route> diskRoutes();
std::span<const Route> leaderRoutes();
std::span<const Route> reassignmentRoutes();
std::span<const Route> tierRoutes();
std::span<const Route> linkStatusRoutes();
std::span<const Route> linkChangeRoutes();
std::span<const Route> linkSurveyRoutes();
std::span<const Route> pluginRoutes();
std::span<const Route> brokerSurveyRoutes();
std::span<const Route> controllerSurveyRoutes();
std::span<const Route> metadataChangeRoutes();
std::span<const Route> linkCutoverRoutes();

// Topics.
std::span<const Route> topicRoutes();
std::span<const Route> partitionRoutes();
std::span<const Route> settingsRoutes();
std::span<const Route> partitionOffsetRoutes();
std::span<const Route> deletedRoutes();
std::span<const Route> restoreRoutes();
std::span<const Route> keptSurveyRoutes();
std::span<const Route> keptCopyRoutes();
std::span<const Route> replacedCopyRoutes();
std::span<const Route> erasureRoutes();

// Records.
std::span<const Route> produceRoutes();
std::span<const Route> recordRoutes();
std::span<const Route> searchRoutes();
std::span<const Route> scanRoutes();
std::span<const Route> keyRoutes();
std::span<const Route> segmentRoutes();

// Groups and transactions.
std::span<const Route> groupRoutes();
std::span<const Route> groupChangeRoutes();
std::span<const Route> transactionRoutes();
std::span<const Route> openTransactionRoutes();
std::span<const Route> recordTimeRoutes();
std::span<const Route> explainGroupRoutes();

// Security.
std::span<const Route> sessionRoutes();
std::span<const Route> userRoutes();
std::span<const Route> aclRoutes();
std::span<const Route> quotaRoutes();
std::span<const Route> clientRoutes();
std::span<const Route> telemetryRoutes();

// Monitoring and explanations.
std::span<const Route> eventRoutes();
std::span<const Route> sampleRoutes();
std::span<const Route> heatMapRoutes();
std::span<const Route> brokerRuleRoutes();
std::span<const Route> leaderReportRoutes();
std::span<const Route> linkRoutes();
std::span<const Route> throttleRoutes();
std::span<const Route> explainRoutes();
std::span<const Route> silenceRoutes();
std::span<const Route> resourceRoutes();

}  // namespace mq::api
