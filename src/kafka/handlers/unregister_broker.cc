// UnregisterBroker (KIP-631): forgets a broker that will not come back.
#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/unregister_broker_request.h"
#include "wire/unregister_broker_response.h"

namespace mq::kafka {

Co<wire::UnregisterBrokerResponse> unregisterBroker(Request& request, wire::UnregisterBrokerRequest asked) {
  auto done = co_await admin::unregisterBroker(request.server, request.session.principal, NodeId(asked.brokerId));
  wire::UnregisterBrokerResponse response;
  response.errorCode = done.errorCode();
  response.errorMessage = messageOf(done);
  co_return response;
}

}  // namespace mq::kafka
