#include "cli/client/txn_admin.h"

#include <algorithm>
#include <set>

#include "cli/client/failover.h"
#include "cli/output.h"
#include "wire/describe_acls_request.h"
#include "wire/describe_acls_response.h"
#include "wire/describe_producers_request.h"
#include "wire/describe_transactions_request.h"
#include "wire/describe_transactions_response.h"
#include "wire/list_transactions_response.h"

namespace mq::cli {
namespace {

constexpr int16_t kDurationFrom = 1, kPatternFrom = 2;  // of ListTransactions

std::vector<ListedTransaction> listTransactionsOnce(Client& client, const wire::ListTransactionsRequest& filter) {
  std::vector<ListedTransaction> listed;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    int16_t version = client.versionOf<wire::ListTransactionsRequest>(broker.nodeId);
    if (version < 0) fail(exitFailed, "broker {} does not support ListTransactions", broker.nodeId);
    if ((filter.durationFilter >= 0 && version < kDurationFrom) ||
        (filter.transactionalIdPattern && version < kPatternFrom))
      fail(exitFailed, "broker {} is too old to filter by age or pattern", broker.nodeId);
    auto answer = client.call(filter, broker.nodeId);
    if (answer.errorCode != Error::none)
      failOrRetry(fmt::format("cannot list the transactions of broker {}", broker.nodeId), answer.errorCode);
    if (!answer.unknownStateFilters.empty())
      fail(exitUsage,
           "unknown state {}; the states are Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, "
           "CompleteAbort and Dead",
           quoteShort(answer.unknownStateFilters.front()));
    for (const auto& row : answer.transactionStates)
      listed.push_back({row.transactionalId, row.transactionState, row.producerId, broker.nodeId});
  });
  std::sort(listed.begin(), listed.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return listed;
}

}  // namespace

std::vector<ListedTransaction> listTransactions(Client& client, const wire::ListTransactionsRequest& filter) {
  return retryDuringFailover(client, [&] { return listTransactionsOnce(client, filter); });
}

std::optional<TransactionView> findTransaction(Client& client, const std::string& id) {
  auto response = client.callCoordinator(
      id, wire::DescribeTransactionsRequest{.transactionalIds = {id}},
      [](const auto& answer) {
        return answer.transactionStates.empty() ? Error::none : answer.transactionStates[0].errorCode;
      },
      INT16_MAX, Client::Kind::transaction);
  if (response.transactionStates.empty()) return std::nullopt;
  const auto& told = response.transactionStates[0];
  if (told.errorCode == Error::transactionalIdNotFound) return std::nullopt;
  failOnError("transactional id " + quoteShort(id), told.errorCode);
  return admin::viewOf(told, client.coordinatorOf(id, Client::Kind::transaction));
}

void noSuchTransaction(const Client& client, const std::string& id) {
  fail(exitNotFound, "transactional id {} does not exist; see: {}", quoteShort(id), client.suggest("txn list"));
}

namespace {

using ProducerFailures = std::map<std::string, Failure>;  // by topic or partition

std::vector<ProducerView> listProducersOnce(Client& client, const std::vector<TopicSelection>& selections,
                                            ProducerFailures& failures) {
  failures.clear();
  std::vector<std::string> names;
  for (const TopicSelection& selection : selections) names.push_back(selection.topic);
  auto metadata = client.metadata(selections.empty() ? nullptr : &names);
  std::map<int32_t, wire::DescribeProducersRequest> asked;  // by leader
  for (const auto& topic : metadata.topics) {
    const std::string name = topic.name.value_or("");
    if (topic.errorCode != Error::none) {
      failures.emplace("topic " + quoteShort(name), topic.errorCode);
      continue;
    }
    std::set<int32_t> wanted;
    for (const TopicSelection& selection : selections)
      if (selection.topic == name) wanted.insert(selection.partitions.begin(), selection.partitions.end());
    const bool all = wanted.empty();
    for (const auto& partition : topic.partitions) {
      if (!all && wanted.erase(partition.partitionIndex) == 0) continue;
      if (partition.leaderId < 0) {
        failures.emplace(fmt::to_string(TopicPartition{name, partition.partitionIndex}), Error::leaderNotAvailable);
        continue;
      }
      topicEntry(asked[partition.leaderId].topics, name).partitionIndexes.push_back(partition.partitionIndex);
    }
    if (!wanted.empty())
      fail(exitNotFound, "topic {} has no partition {}; its partition count is {}", quoteShort(name), *wanted.begin(),
           topic.partitions.size());
  }
  std::vector<ProducerView> producers;
  client.forEach(asked, [&](const auto& entry) {
    const auto& [leader, request] = entry;
    for (const auto& topic : client.call(request, leader).topics) {
      for (const auto& partition : topic.partitions) {
        TopicPartition at{topic.name, partition.partitionIndex};
        if (isCausedByFailover(partition.errorCode)) failOrRetry(fmt::to_string(at), partition.errorCode);
        if (partition.errorCode != Error::none)
          failures.try_emplace(fmt::to_string(at), partition.errorCode, partition.errorMessage.value_or(""));
        for (const auto& state : partition.activeProducers) producers.push_back({at, leader, state});
      }
    }
  });
  std::sort(producers.begin(), producers.end(), [](const ProducerView& a, const ProducerView& b) {
    return std::tie(a.at, a.state.producerId) < std::tie(b.at, b.state.producerId);
  });
  return producers;
}

admin::TransactionFacts::Coordinators transactionCoordinators(Client& client) {
  const std::vector<std::string> names = {"__transaction_state"};
  admin::TransactionFacts::Coordinators leaders(std::in_place);
  for (const auto& topic : client.metadata(&names).topics) {
    if (topic.errorCode != Error::none && topic.errorCode != Error::unknownTopicOrPartition) return std::nullopt;
    for (const auto& row : topic.partitions) (*leaders)[row.partitionIndex] = {row.leaderId, row.leaderEpoch};
  }
  return leaders;
}

// ListTransactions silently leaves out the ids that the user may not describe. An ACL that hides an id also hides the
// ACL's own name, and "*" stands for the ids that no other ACL matches. So it is enough to try these names.
bool seesAllTransactionalIds(Client& client) {
  constexpr int8_t kAnyValue = 1, kTransactionalIdType = 5;
  const wire::DescribeAclsRequest filter{.resourceTypeFilter = kTransactionalIdType,
                                         .resourceNameFilter = std::nullopt,
                                         .patternTypeFilter = kAnyValue,
                                         .principalFilter = std::nullopt,
                                         .hostFilter = std::nullopt,
                                         .operation = kAnyValue,
                                         .permissionType = kAnyValue};
  bool seesAll = true;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    const auto acls = client.call(filter, broker.nodeId);
    if (acls.errorCode != Error::none && acls.errorCode != Error::securityDisabled) seesAll = false;
    if (!seesAll) return;
    wire::DescribeTransactionsRequest probe{.transactionalIds = {"*"}};
    for (const auto& resource : acls.resources) probe.transactionalIds.push_back(resource.resourceName);
    for (const auto described = client.call(probe, broker.nodeId); const auto& row : described.transactionStates)
      if (row.errorCode == Error::transactionalIdAuthorizationFailed) seesAll = false;
  });
  return seesAll;
}

admin::TransactionFacts gatherTransactionFacts(Client& client, const std::vector<ProducerView>& open) {
  wire::ListTransactionsRequest filter;
  std::vector<TopicSelection> selections;
  for (const ProducerView& producer : open) {
    filter.producerIdFilters.push_back(producer.state.producerId);
    topicEntry(selections, producer.at.topic).partitions.push_back(producer.at.partition);
  }
  admin::TransactionFacts facts{.before = transactionCoordinators(client)};
  client.forEach(listTransactionsOnce(client, filter), [&](const ListedTransaction& listed) {
    if (auto view = findTransaction(client, listed.id)) facts.known[view->producerId] = *view;
  });
  facts.seesAllIds = seesAllTransactionalIds(client);
  facts.after = transactionCoordinators(client);
  ProducerFailures failures;
  for (const ProducerView& again : listProducersOnce(client, selections, failures))
    facts.stillOpen.emplace(again.at, again.state.currentTxnStartOffset);
  facts.haveLeadersAnswered = failures.empty();
  return facts;
}

}  // namespace

std::vector<ProducerView> listProducers(Client& client, const std::vector<TopicSelection>& selections,
                                        Outcome& outcome) {
  ProducerFailures failures;
  auto producers = retryDuringFailover(client, [&] { return listProducersOnce(client, selections, failures); });
  for (const auto& [what, cause] : failures) outcome.add(what, cause.error, cause.message);
  return producers;
}

std::vector<JudgedTransaction> judgeTransactions(Client& client, const std::vector<ProducerView>& open) {
  if (open.empty()) return {};
  const auto facts = retryDuringFailover(client, [&] { return gatherTransactionFacts(client, open); });
  std::vector<JudgedTransaction> judged;
  for (const ProducerView& one : open) {
    const int64_t id = one.state.producerId;
    judged.push_back({one, admin::fateOf({one.at, id, one.state.producerEpoch, one.state.currentTxnStartOffset}, facts),
                      facts.known.contains(id) ? facts.known.at(id).id : ""});
  }
  return judged;
}

}  // namespace mq::cli
