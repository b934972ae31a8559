#include "admin/transactions.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "wire/describe_transactions_request.h"
#include "wire/describe_transactions_response.h"

namespace mq::kafka {

Co<wire::DescribeTransactionsResponse> describeTransactions(Request& request, wire::DescribeTransactionsRequest asked) {
  std::vector<Co<Result<admin::TransactionDescription>>> all;
  dropRepeats(asked.transactionalIds);
  for (const auto& id : asked.transactionalIds)
    all.push_back(admin::describeTransaction(request.server, request.session.principal, id));
  wire::DescribeTransactionsResponse response;
  for (size_t i = 0; i < all.size(); ++i) {
    auto described = co_await all[i];
    if (described)
      response.transactionStates.push_back(std::move(*described));
    else
      response.transactionStates.push_back(
          {.errorCode = described.errorCode(), .transactionalId = asked.transactionalIds[i]});
  }
  co_return response;
}

}  // namespace mq::kafka
