// Operations on the transactions that this node coordinates, and on the partitions that it leads.
#pragma once
#include <string>
#include <vector>

#include "admin/context.h"
#include "wire/describe_transactions_response.h"
#include "wire/list_transactions_request.h"
#include "wire/list_transactions_response.h"
#include "wire/write_txn_markers_request.h"
#include "wire/write_txn_markers_response.h"

namespace mq::admin {

// The transactional ids that the principal may describe.
Co<wire::ListTransactionsResponse> listTransactions(Context& context, const Principal& principal,
                                                    wire::ListTransactionsRequest filter);

using TransactionDescription = wire::DescribeTransactionsResponse::TransactionState;
// Needs Describe on the transactional id. Lists only the topics that the principal may describe.
Co<Result<TransactionDescription>> describeTransaction(Context& context, const Principal& principal, std::string id);

// Ends transactions on partitions, for example one that its coordinator has forgotten (KIP-664). Needs Alter or
// ClusterAction on the cluster.
Co<wire::WriteTxnMarkersResponse> writeMarkers(Context& context, const Principal& principal,
                                               wire::WriteTxnMarkersRequest request);

}  // namespace mq::admin
