#include <algorithm>

#include "admin/groups.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/delete_groups_request.h"
#include "wire/delete_groups_response.h"

namespace mq::kafka {

Co<wire::DeleteGroupsResponse> deleteGroups(Request& request, wire::DeleteGroupsRequest asked) {
  std::sort(asked.groupsNames.begin(), asked.groupsNames.end());
  asked.groupsNames.erase(std::unique(asked.groupsNames.begin(), asked.groupsNames.end()), asked.groupsNames.end());
  std::vector<Co<Result<void>>> deletions;
  for (const auto& id : asked.groupsNames)
    deletions.push_back(admin::deleteGroup(request.server, request.session.principal, id));
  wire::DeleteGroupsResponse response;
  for (size_t i = 0; i < deletions.size(); ++i)
    response.results.push_back({.groupId = asked.groupsNames[i], .errorCode = (co_await deletions[i]).errorCode()});
  co_return response;
}

}  // namespace mq::kafka
