// One broker's evidence about its clients. A principal without Describe on the cluster sees only its own.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "api/service.h"
#include "monitor/history/client_history.h"
#include "monitor/rules/clients.h"

namespace mq::api {

bool seesAllClients(Call& call);
bool isOfDamagedBatch(const security::Incident& incident);

Co<std::vector<ClientConnection>> allConnections(Call& call);  // checks no access
Co<std::vector<ClientConnection>> visibleConnections(Call& call);

Json argumentsOf(const monitor::IncidentFilter& filter);

// The handler of the internal route "clients.evidence", which takes those arguments.
//
// The result has `incidents`, `connections` and `last_dropped_ms`. Each incident also has `cure`: the command that ends
// it. That is null if the ACLs or quotas have ended it already.
Reply clientEvidence(Call& call);

}  // namespace mq::api
