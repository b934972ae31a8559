#include "scarcity.h"

#include <cerrno>

#include "answers.h"
#include "fleet.h"
#include "operator.h"
#include "record/builder.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

constexpr uint64_t kLargestValueBytes = kScarceRequestBytes - 1000;

// True: it was acknowledged. nullopt: the broker answered with an error that passes.
Co<std::optional<bool>> sendLarge(Workload& workload, ClusterClient& client, uint64_t valueBytes, Duration limit) {
  const std::string value(valueBytes, 'x');  // the broker compresses it, so it costs the disks little
  record::BatchBuilder builder({});
  builder.add({.timestamp = workload.shard.wallNow(), .value = asBytes(value)});
  record::Workspace workspace;
  const Buffer batch = builder.build(workspace);
  wire::ProduceRequest request{.acks = -1, .timeoutMs = 2000};
  request.topicData = {{.name = std::string(kBulkTopic), .partitionData = {{.records = wire::Blob(batch)}}}};
  const Error error = errorOf((co_await client.call(std::move(request), 9, limit)).message);
  if (error != Error::none && !isPassing(error)) unexpected("a large Produce", error);
  co_return error == Error::none ? std::optional(true) : std::nullopt;
}

}  // namespace

Co<void> exhaustDescriptors(Fleet& fleet) {
  Broker& broker = fleet.anyBroker();
  if (!broker.isServing()) co_return;  // a start may fail without descriptors
  const uint64_t offline = fleet.marks["directory-offline"];
  const int error = fleet.random.chance(3, 4) ? EMFILE : ENFILE;
  const uint64_t oneIn = fleet.random.chance(1, 2) ? 1 : fleet.random.between(2, 10);
  fleet.world.tell("node {} runs out of descriptors", broker.node.id());
  broker.node.disk().setFault([&fleet, error, oneIn](DiskOperation operation, const std::string& path) {
    const bool needsDescriptor = operation == DiskOperation::open || operation == DiskOperation::list ||
                                 operation == DiskOperation::syncDirectory;
    if (!needsDescriptor || !fleet.random.chance(1, oneIn)) return 0;
    fleet.world.tell("no descriptor for {}", path);
    ++fleet.marks["no-descriptor"];
    return error;
  });
  co_await fleet.sleepMs(100, 5000);
  broker.node.disk().setFault(nullptr);
  co_await fleet.sleepMs(10, 500);
  if (!broker.isServing() || fleet.marks["directory-offline"] != offline)
    violated("no-failed-disk: node {} took a lack of descriptors for a failure", broker.node.id());
}

Co<void> createBulkTopic(Workload& workload) {
  return createTopics(
      workload,
      {.topics = {{.name = std::string(kBulkTopic), .numPartitions = 1, .replicationFactor = workload.replicas}}});
}

Co<void> sendLargeUntilStopped(Workload& workload, Marks& marks) {
  Prng random = workload.random.fork();
  ClusterClient client(workload.shard, workload.brokers);
  while (!workload.stopping) {
    // On a common beat, so that the requests of several senders compete for the budget.
    co_await workload.shard.after(2s - workload.shard.now().time_since_epoch() % 2s);
    if (workload.isQuiet || random.chance(1, 2)) continue;
    const Duration limit = random.chance(1, 4) ? Duration(random.between(100, 10'000) * 1us) : kPatience;
    const bool isAnswered =
        co_await attempted(sendLarge(workload, client, random.between(1, kLargestValueBytes), limit).ignoreResult());
    ++marks[isAnswered ? "large-request" : "large-request-left"];
  }
  co_await patiently<bool>(workload.shard, "the largest Produce",
                           [&] { return sendLarge(workload, client, kLargestValueBytes, kPatience); });
}

}  // namespace mq::sim
