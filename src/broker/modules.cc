#include <algorithm>

#include "base/check.h"
#include "broker/module.h"

namespace mq::broker {

std::vector<ModuleRow> modulesFor(const config::BrokerSettings& settings) {
  using Settings = const config::BrokerSettings&;
  constexpr auto broker = [](Settings s) { return s.roles.broker; };
  constexpr auto controller = [](Settings s) { return s.roles.controller; };

  std::vector<ModuleRow> rows = {
      // Before every module that opens a port.
      {"tls", needsTlsModule, {}, makeTlsModule},
      // Early, so that /readyz reports on the whole start and /livez responds during the whole stop.
      {"http", [](Settings s) { return !s.httpListen.empty(); }, {}, makeHttpModule},
      // A voter of the quorum, which plans all changes while it leads.
      {"controller", controller, {}, makeMetadataModule},
      // The same replica of the metadata log as an observer, which only follows.
      {"metadata", [](Settings s) { return !s.roles.controller; }, {}, makeMetadataModule},
      {"logins", [](Settings) { return true; }, {}, makeLoginsModule},
      {"survey", [](Settings s) { return !s.roles.broker; }, {}, makeSurveyModule},
      {"storage", broker, {}, makeStorageModule},
      {"replication", broker, {"storage"}, makeReplicationModule},
      {"coordinator", broker, {"replication"}, makeCoordinatorModule},
      {"tiered-storage",
       [](Settings s) { return s.roles.broker && !s.remoteUrl.empty(); },
       {"replication"},
       makeTierModule},
      {"share", broker, {"coordinator"}, makeShareModule},
      {"link", broker, {"replication"}, makeLinkModule},
      {"kafka", broker, {"logins", "replication", "coordinator", "share", "link"}, makeKafkaModule},
      {"api", broker, {"kafka"}, makeApiModule},
      {"link-sync", broker, {"api"}, makeLinkSyncModule},
      // Last, because it may wait for other brokers.
      {"apply",
       [](Settings s) { return s.roles.broker && !(s.applyFiles.items.empty() && s.createTopics.empty()); },
       {"kafka"},
       makeApplyModule},
  };

  std::erase_if(rows, [&](const ModuleRow& row) { return !row.isSelected(settings); });
  for (auto row = rows.begin(); row != rows.end(); ++row)
    for (std::string_view needed : row->needs)
      MQ_CHECK(std::ranges::find(rows.begin(), row, needed, &ModuleRow::name) != row, row->name, needed);
  return rows;
}

}  // namespace mq::broker
