// ListTransactions: of all partitions of __transaction_state that this node leads.
#include "admin/transactions.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/list_transactions_request.h"
#include "wire/list_transactions_response.h"

namespace mq::kafka {

Co<wire::ListTransactionsResponse> listTransactions(Request& request, wire::ListTransactionsRequest asked) {
  return admin::listTransactions(request.server, request.session.principal, std::move(asked));
}

}  // namespace mq::kafka
