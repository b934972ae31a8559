// WriteTxnMarkers: ends producers' transactions on partitions of this node. Sent by a transaction's coordinator on
// another node, and by tools that end what no coordinator knows of (KIP-664).
#include "admin/transactions.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/write_txn_markers_request.h"
#include "wire/write_txn_markers_response.h"

namespace mq::kafka {

Co<wire::WriteTxnMarkersResponse> writeTxnMarkers(Request& request, wire::WriteTxnMarkersRequest asked) {
  return admin::writeMarkers(request.server, request.session.principal, std::move(asked));
}

}  // namespace mq::kafka
