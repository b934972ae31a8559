// What commands ask about transactions: of the coordinators, which know ids and what was decided, and of the leaders of
// partitions, which know what is open there. Works with any broker of Kafka's protocol.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/plans/hanging_transactions.h"
#include "cli/client/group_admin.h"
#include "wire/describe_producers_response.h"
#include "wire/list_transactions_request.h"

namespace mq::cli {

struct ListedTransaction {
  std::string id;
  std::string state;  // as Kafka prints it: "Ongoing", "CompleteCommit"
  int64_t producerId = -1;
  int32_t coordinator = -1;
};
// Of all brokers, sorted by id. An age or a pattern that a broker is too old to look at ends the command.
std::vector<ListedTransaction> listTransactions(Client& client, const wire::ListTransactionsRequest& filter);

using admin::TransactionView;
std::optional<TransactionView> findTransaction(Client& client, const std::string& id);
[[noreturn]] void noSuchTransaction(const Client& client, const std::string& id);

// What the leader of a partition knows of a producer.
struct ProducerView {
  TopicPartition at;
  int32_t leader = -1;
  wire::DescribeProducersResponse::ProducerState state;
  bool isOpen() const { return state.currentTxnStartOffset >= 0; }
};
// Of these topics; empty: of all. In order of partition and producer id.
std::vector<ProducerView> listProducers(Client& client, const std::vector<TopicSelection>& selections,
                                        Outcome& outcome);

struct JudgedTransaction {
  ProducerView producer;
  admin::TransactionFate fate;
  std::string id;  // of the producer, where a coordinator still knows it
};
// Asks the coordinators about these open transactions.
std::vector<JudgedTransaction> judgeTransactions(Client& client, const std::vector<ProducerView>& open);
inline constexpr std::string_view kJudgingNeeds =
    "Every partition of __transaction_state needs a leader, and this user needs Describe on that topic, on the "
    "cluster and on all transactional ids";

}  // namespace mq::cli
