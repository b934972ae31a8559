// UnregisterController: forgets a stopped controller-only node that is not a voter.
#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/unregister_controller_request.h"
#include "wire/unregister_controller_response.h"

namespace mq::kafka {

Co<wire::UnregisterControllerResponse> unregisterController(Request& request, wire::UnregisterControllerRequest asked) {
  auto done =
      co_await admin::unregisterController(request.server, request.session.principal, NodeId(asked.controllerId));
  wire::UnregisterControllerResponse response;
  response.errorCode = done.errorCode();
  response.errorMessage = messageOf(done);
  co_return response;
}

}  // namespace mq::kafka
