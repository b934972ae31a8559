// DescribeProducers (KIP-664): the producers a partition remembers.
#include "admin/partitions.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/partition_results.h"
#include "kafka/server.h"
#include "wire/describe_producers_request.h"
#include "wire/describe_producers_response.h"

namespace mq::kafka {

Co<wire::DescribeProducersResponse> describeProducers(Request& request, wire::DescribeProducersRequest asked) {
  // mq's commands mean the leader, and abort transactions by its answer.
  const auto source = request.session.isOwnClient() ? admin::ProducersOf::leader : admin::ProducersOf::anyReplica;
  std::vector<Co<std::vector<Result<admin::Producers>>>> pending;
  for (const auto& topic : asked.topics)
    pending.push_back(admin::describeProducers(request.server, request.session.principal, topic.name,
                                               topic.partitionIndexes, source));
  wire::DescribeProducersResponse response;
  for (size_t t = 0; t < pending.size(); ++t) {
    const auto found = co_await pending[t];
    auto& topic = response.topics.emplace_back();
    topic.name = asked.topics[t].name;
    for (size_t p = 0; p < found.size(); ++p) {
      auto& into = topic.partitions.emplace_back();
      into.partitionIndex = asked.topics[t].partitionIndexes[p];
      into.errorCode = found[p].errorCode();
      into.errorMessage = messageOf(found[p]);
      if (!found[p]) continue;
      for (const auto& producer : *found[p]) {
        into.activeProducers.push_back({.producerId = producer.id.value(),
                                        .producerEpoch = producer.epoch,
                                        .lastSequence = producer.lastSequence,
                                        .lastTimestamp = producer.lastTimestamp.value(),
                                        .coordinatorEpoch = producer.coordinatorEpoch,
                                        .currentTxnStartOffset = producer.transactionStart.value()});
      }
    }
  }
  co_return response;
}

}  // namespace mq::kafka
