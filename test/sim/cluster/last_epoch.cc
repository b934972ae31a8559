#include "last_epoch.h"

#include "answers.h"
#include "record/records.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"

namespace mq::sim {
namespace {

constexpr size_t kEpochInValue = 10;  // Kafka's TransactionLogValue: version int16, producer id int64, epoch int16

Co<std::optional<bool>> initialise(ClusterClient& client, std::string transactionalId) {
  wire::InitProducerIdRequest request{.transactionalId = std::move(transactionalId), .transactionTimeoutMs = 3000};
  const Error error = errorOf((co_await client.call(std::move(request), 4, kPatience)).message);
  co_return error == Error::none ? std::optional(true) : std::nullopt;
}

void overwriteEpochs(File& segment, int16_t epoch) {
  Buffer bytes(segment.size());
  segment.read(0, bytes);
  record::Workspace workspace;
  for (size_t at = 0; at < bytes.size();) {
    const record::NextBatch next = record::nextBatch(Bytes(bytes).subspan(at));
    const record::BatchView batch(next.batch);
    auto records = record::openRecords(batch, workspace);
    if (!records || batch.isCompressed()) violated("the transaction log cannot be changed in place");
    for (record::RecordView record; records->next(record);)
      if (record.value) storeBigEndian(bytes.data() + (record.value->data() - bytes.data()) + kEpochInValue, epoch);
    storeBigEndian(bytes.data() + at + record::Layout::kCrc, batch.computeCrc());
    at += next.sizeBytes;
  }
  segment.write(0, Bytes(bytes));
  segment.sync();
}

void overwriteEpochs(SimDisk& disk, int16_t epoch) {
  auto files = disk.mount(std::make_shared<bool>(false), 0);
  for (const DirectoryEntry& partition : files->list("/data")) {
    if (!partition.name.starts_with("__transaction_state-")) continue;
    const std::string directory = "/data/" + partition.name;
    for (const DirectoryEntry& entry : files->list(directory))
      if (entry.name.ends_with(".log"))
        overwriteEpochs(*files->open(directory + "/" + entry.name, OpenMode::readWrite), epoch);
  }
}

}  // namespace

Co<void> startNearLastEpoch(Fleet& fleet, Workload& workload, std::vector<std::string> transactionalIds) {
  ClusterClient client(workload.shard, workload.brokers);
  for (const std::string& id : transactionalIds)
    co_await patiently<bool>(workload.shard, "InitProducerId", [&] { return initialise(client, id); });
  if (!co_await fleet.settle()) co_return;
  const auto epoch = static_cast<int16_t>(INT16_MAX - fleet.random.between(1, fleet.random.chance(1, 2) ? 4 : 30));
  for (auto& broker : fleet.brokers) overwriteEpochs(broker->node.disk(), epoch);
  for (auto& broker : fleet.brokers) {
    co_await fleet.stop(*broker);
    co_await fleet.ensureServing();
  }
}

}  // namespace mq::sim
