#include "ledger.h"

#include "answers.h"
#include "record/builder.h"
#include "storage/set_aside.h"
#include "storage/text_lines.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

// Values are not compressed, so a search finds them in a segment, a journal or a response.
constexpr std::string_view kNumberPrefix = "ledger#";
constexpr size_t kNumberDigits = 8;

void findNumbers(std::string_view bytes, std::vector<uint64_t>& into) {
  for (size_t at = bytes.find(kNumberPrefix); at != std::string_view::npos; at = bytes.find(kNumberPrefix, at + 1)) {
    if (const auto number = storage::parseNumber(bytes.substr(at + kNumberPrefix.size(), kNumberDigits), INT64_MAX))
      into.push_back(static_cast<uint64_t>(*number));
  }
}

std::vector<uint64_t> numbersBelow(Broker& broker, const std::string& directory, std::string_view suffix = ".log") {
  std::vector<uint64_t> numbers;
  for (const auto& [path, content] : readTree(*mountDiskOf(broker), directory))
    if (path.ends_with(suffix)) findNumbers(content, numbers);
  return numbers;
}

}  // namespace

std::unique_ptr<FileSystem> mountDiskOf(Broker& broker) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0);
}

std::map<std::string, std::string> readTree(FileSystem& files, const std::string& directory) {
  std::map<std::string, std::string> tree;
  if (!files.exists(directory)) return tree;
  for (const DirectoryEntry& entry : files.list(directory)) {
    const std::string path = directory + "/" + entry.name;
    if (entry.isDirectory)
      tree.merge(readTree(files, path));
    else
      tree[path] = files.readFile(path, 1_GiB);
  }
  return tree;
}

Co<void> Ledger::createTopics() {
  wire::CreateTopicsRequest request;
  request.topics = {{.name = kReplicated, .numPartitions = kPartitions, .replicationFactor = 3},
                    {.name = kSingle, .numPartitions = kPartitions, .replicationFactor = 1}};
  for (auto& topic : request.topics) {
    topic.configs = {{.name = "compression.type", .value = "uncompressed"},
                     {.name = "retention.ms", .value = "3600000"},
                     {.name = "message.timestamp.after.max.ms", .value = "864000000"},
                     {.name = "min.insync.replicas", .value = std::to_string(fleet_.random.between(1, 2))}};
  }
  ClusterClient client(shard_, brokers_);
  const auto created = co_await client.call(std::move(request), 7, kPatience);
  if (errorOf(created.message) != Error::none) unexpected("CreateTopics", errorOf(created.message));
}

Co<void> Ledger::produceForever() {
  for (;;) {
    ClusterClient client(shard_, brokers_);
    if (!isPaused_) co_await attempted(produceAsNewProducer(client));
    co_await shard_.after(200ms);
  }
}

Co<void> Ledger::produceAsNewProducer(ClusterClient& client) {
  const wire::InitProducerIdRequest init{.transactionalId = std::nullopt};
  const auto granted = co_await client.call(init, 4, 1s);
  if (granted.message.errorCode != Error::none) co_return;
  if (!producerIds_.insert(granted.message.producerId).second)
    violated("producer-id-once: {}", granted.message.producerId);
  const TopicPartition to{fleet_.random.chance(1, 3) ? kSingle : kReplicated,
                          static_cast<int32_t>(fleet_.random.below(kPartitions))};
  record::Workspace workspace;
  for (int32_t sequence = 0; sequence < 3; ++sequence) {
    const uint64_t number = ++sent_;
    record::BatchBuilder builder({.producerId = ProducerId(granted.message.producerId),
                                  .producerEpoch = granted.message.producerEpoch,
                                  .baseSequence = sequence});
    builder.add({.timestamp = shard_.wallNow(),
                 .value = asBytes(fmt::format("{}{:0{}}", kNumberPrefix, number, kNumberDigits))});
    const Buffer batch = builder.build(workspace);
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 1000};
    request.topicData = {{.name = to.topic, .partitionData = {{.index = to.partition, .records = wire::Blob(batch)}}}};
    const auto produced = co_await client.call(std::move(request), 9, 1s);
    if (errorOf(produced.message) != Error::none) co_return;
    expected_[number] = to;
    ++acknowledged_;
  }
}

// A copy of the topic kSingle on another disk does not count: a reassignment may have taken it from that broker.
void Ledger::writeOff(Broker& broker) {
  std::set<uint64_t> elsewhere;
  for (auto& other : fleet_.brokers) {
    if (other.get() == &broker) continue;
    for (uint64_t number : numbersBelow(*other, "/data")) elsewhere.insert(number);
  }
  for (uint64_t number : numbersBelow(broker, "/data", "")) {
    const auto found = expected_.find(number);
    if (found == expected_.end() || (found->second.topic == kReplicated && elsewhere.contains(number))) continue;
    expected_.erase(found);
    ++fleet_.marks["records-destroyed"];
  }
}

bool Ledger::holdsRecords(Broker& broker, const TopicPartition& partition) const {
  return !numbersBelow(broker, fmt::format("/data/{}", partition)).empty();
}

Co<void> Ledger::read(TopicPartition partition, std::set<uint64_t>& into) {
  ClusterClient client(shard_, brokers_);
  for (int64_t next = 0;;) {
    wire::FetchRequest request{.maxWaitMs = 0, .minBytes = 1, .maxBytes = 1 << 20};
    request.topics = {
        {.topic = partition.topic,
         .partitions = {{.partition = partition.partition, .fetchOffset = next, .partitionMaxBytes = 1 << 20}}}};
    const auto fetched = co_await client.call(std::move(request), 12, kPatience);
    if (errorOf(fetched.message) != Error::none) co_return;
    std::vector<uint64_t> numbers;
    if (const auto& records = fetched.message.responses.at(0).partitions.at(0).records)
      findNumbers(asText(records->view()), numbers);
    if (numbers.empty()) co_return;
    into.insert(numbers.begin(), numbers.end());
    next += std::ssize(numbers);
  }
}

Co<std::string> Ledger::findProblem() {
  std::set<uint64_t> found;
  for (int32_t index = 0; index < kPartitions; ++index) {
    const TopicPartition replicated{kReplicated, index}, single{kSingle, index};
    co_await attempted(read(replicated, found));
    co_await attempted(read(single, found));
    std::set<std::vector<uint64_t>> logs;
    for (size_t i = 0; i < brokers_.size(); ++i)
      logs.insert(numbersBelow(*fleet_.brokers[i], fmt::format("/data/{}", replicated)));
    if (logs.size() > 1) co_return fmt::format("replicas-equal: {}", replicated);
  }
  const size_t readable = found.size();
  for (auto& broker : fleet_.brokers) {
    for (const storage::QuarantineEntry& entry : storage::listQuarantine(*mountDiskOf(*broker), "/data")) {
      if (entry.kind == storage::QuarantineEntry::Kind::other) continue;
      for (uint64_t number : numbersBelow(*broker, "/data/quarantine/" + entry.name)) found.insert(number);
    }
  }
  fleet_.marks["records-set-aside"] = found.size() - readable;
  for (const auto& [number, partition] : expected_)
    if (!found.contains(number)) co_return fmt::format("accounted-for: record {} of {} is gone", number, partition);
  co_return std::string();
}

Co<void> Ledger::check() {
  isPaused_ = true;
  for (const Instant limit = shard_.now() + 30s;;) {
    co_await shard_.after(500ms);
    const std::string problem = co_await findProblem();
    if (problem.empty()) break;
    if (shard_.now() > limit) violated("{}", problem);
  }
  isPaused_ = false;
}

}  // namespace mq::sim
