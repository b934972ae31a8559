// ListGroups: of all partitions of __consumer_offsets that this node leads.
#include "admin/groups.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"

namespace mq::kafka {

Co<wire::ListGroupsResponse> listGroups(Request& request, wire::ListGroupsRequest asked) {
  return admin::listGroups(request.server, request.session.principal, std::move(asked));
}

}  // namespace mq::kafka
