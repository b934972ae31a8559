// The table of all routes. Each file of routes/ has the rows and the handlers of one subject.
#include <algorithm>
#include <vector>

#include "api/explain/shares.h"
#include "api/route.h"
#include "api/routes/tables.h"

namespace mq::api {

std::span<const Route* const> routes() {
  static const std::vector<const Route*> kAll = [] {
    const std::vector<std::span<const Route>> tables = {
        // The cluster.
        clusterRoutes(),
        healthRoutes(),
        nameRoutes(),
        brokerRoutes(),
        diskRoutes(),
        leaderRoutes(),
        reassignmentRoutes(),
        tierRoutes(),
        linkStatusRoutes(),
        linkChangeRoutes(),
        linkSurveyRoutes(),
        linkCutoverRoutes(),
        pluginRoutes(),
        brokerSurveyRoutes(),
        controllerSurveyRoutes(),
        metadataChangeRoutes(),

        // Topics.
        topicRoutes(),
        partitionRoutes(),
        settingsRoutes(),
        partitionOffsetRoutes(),
        deletedRoutes(),
        restoreRoutes(),
        keptSurveyRoutes(),
        keptCopyRoutes(),
        replacedCopyRoutes(),
        erasureRoutes(),

        // Records.
        produceRoutes(),
        recordRoutes(),
        searchRoutes(),
        scanRoutes(),
        keyRoutes(),
        segmentRoutes(),

        // Groups and transactions.
        groupRoutes(),
        groupChangeRoutes(),
        shareRoutes(),
        transactionRoutes(),
        openTransactionRoutes(),
        recordTimeRoutes(),
        explainGroupRoutes(),

        // Security.
        sessionRoutes(),
        userRoutes(),
        aclRoutes(),
        quotaRoutes(),
        clientRoutes(),
        telemetryRoutes(),

        // Monitoring and explanations.
        explainRoutes(),
        silenceRoutes(),
        eventRoutes(),
        sampleRoutes(),
        resourceRoutes(),
        heatMapRoutes(),
        brokerRuleRoutes(),
        leaderReportRoutes(),
        linkRoutes(),
        throttleRoutes(),
    };
    std::vector<const Route*> all;
    for (std::span<const Route> table : tables)
      for (const Route& route : table) all.push_back(&route);
    return all;
  }();
  return kAll;
}

const Route* findRoute(std::string_view name) {
  const auto all = routes();
  const auto found = std::ranges::find(all, name, &Route::name);
  return found == all.end() ? nullptr : *found;
}

}  // namespace mq::api
