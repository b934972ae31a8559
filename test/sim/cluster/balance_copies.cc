#include "balance_copies.h"

#include <deque>

#include "record/batch.h"
#include "storage/set_aside.h"

namespace mq::sim {
namespace {

constexpr std::string_view kQuarantinePath = "/data/quarantine/";

std::unique_ptr<FileSystem> filesOfBroker(Broker& broker) {
  return broker.node.disk().mount(std::make_shared<bool>(false), 0);
}

std::set<QuarantineAudit::Batch> batchesInSegment(FileSystem& files, const std::string& path) {
  std::set<QuarantineAudit::Batch> batches;
  const std::string content = files.readFile(path, 1_GiB);
  for (Bytes rest = asBytes(content);;) {
    const record::NextBatch next = record::nextBatch(rest);
    if (next.kind != record::NextBatch::Kind::whole) return batches;
    if (const record::BatchView batch(next.batch); batch.crcOk())
      batches.emplace(batch.baseOffset().value(), batch.crc());
    rest = rest.subspan(next.sizeBytes);
  }
}

std::set<QuarantineAudit::Batch> batchesInFolder(FileSystem& files, const std::string& folder) {
  std::set<QuarantineAudit::Batch> batches;
  if (!files.exists(folder)) return batches;
  for (const DirectoryEntry& entry : files.list(folder))
    if (entry.name.ends_with(".log")) batches.merge(batchesInSegment(files, folder + "/" + entry.name));
  return batches;
}

std::string topicOfFolder(const std::string& name) { return name.substr(0, name.find('-')); }

}  // namespace

// What retention has passed there does not count.
std::set<QuarantineAudit::Batch> QuarantineAudit::lackedBy(NodeId node, const std::string& topic,
                                                           std::set<Batch> batches) const {
  Broker& broker = *fleet_.brokers.at(static_cast<size_t>(node.value()) - 1);
  const std::set<Batch> held = batchesInFolder(*filesOfBroker(broker), fmt::format("/data/{}-0", topic));
  const int64_t start = withRetention.contains(topic) && !held.empty() ? held.begin()->first : 0;
  std::erase_if(batches, [&](const Batch& batch) { return batch.first < start || held.contains(batch); });
  return batches;
}

// The leader that has answered may be down by now, so any replica will do.
void QuarantineAudit::checkDeletion(Broker& broker, const std::string& segment) {
  const std::string topic = topicOfFolder(segment.substr(kQuarantinePath.size()));
  std::set<Batch> lost = batchesInSegment(*filesOfBroker(broker), segment);
  std::erase_if(lost, [&](const Batch& batch) { return !acknowledged_[topic].contains(batch); });
  for (const NodeId node : fleet_.metadata.latest().topic(topic)->partition(0)->replicas)
    lost = lackedBy(node, topic, std::move(lost));
  ++fleet_.marks["quarantined-segment-deleted"];
  if (!lost.empty())
    complain_(fmt::format("last-copy-kept: node {} deletes {}, and no replica has offset {}", broker.id(), segment,
                          lost.begin()->first));
}

void QuarantineAudit::watch(Broker& broker) {
  broker.node.disk().setFault([this, &broker](DiskOperation operation, const std::string& path) {
    if (operation == DiskOperation::remove && path.starts_with(kQuarantinePath) && path.ends_with(".log"))
      checkDeletion(broker, path);
    return 0;
  });
}

std::vector<QuarantineAudit::Copy> QuarantineAudit::copies() const {
  std::vector<Copy> all;
  for (const auto& broker : fleet_.brokers) {
    const auto files = filesOfBroker(*broker);
    for (const storage::QuarantineEntry& entry : storage::listQuarantine(*files, "/data")) {
      Copy copy{broker->id(), entry.name, topicOfFolder(entry.partition),
                batchesInFolder(*files, fmt::format("{}{}", kQuarantinePath, entry.name))};
      // A folder without records is no copy, unless its mark makes health fail.
      const bool matters = !copy.batches.empty() || entry.kind != storage::QuarantineEntry::Kind::other;
      if (matters && fleet_.metadata.latest().topic(copy.topic)) all.push_back(std::move(copy));
    }
  }
  return all;
}

bool QuarantineAudit::isSetAside(const std::string& topic, Batch batch) const {
  return std::ranges::any_of(copies(),
                             [&](const Copy& copy) { return copy.topic == topic && copy.batches.contains(batch); });
}

std::string QuarantineAudit::needlessCopy() const {
  for (const Copy& copy : copies()) {
    const NodeId leader = fleet_.metadata.latest().topic(copy.topic)->partition(0)->leader;
    if (leader == kNoNode) continue;
    // A truncation sets aside what the cluster has lost. That stays a loss after retention has passed those offsets.
    const std::set<Batch> held =
        batchesInFolder(*filesOfBroker(*fleet_.brokers.at(leader.value() - 1)), fmt::format("/data/{}-0", copy.topic));
    if (copy.name.starts_with("truncated/") ? std::ranges::includes(held, copy.batches)
                                            : lackedBy(leader, copy.topic, copy.batches).empty())
      return fmt::format("node {} keeps quarantine/{} with {} batches", copy.node, copy.name, copy.batches.size());
  }
  return "";
}

DataSnapshot snapshotOf(Broker& broker) {
  DataSnapshot snapshot;
  const auto files = filesOfBroker(broker);
  for (std::deque<std::string> folders{"/data"}; !folders.empty(); folders.pop_front()) {
    snapshot[folders.front()] = std::nullopt;
    for (const DirectoryEntry& entry : files->list(folders.front())) {
      const std::string path = folders.front() + "/" + entry.name;
      if (entry.isDirectory)
        folders.push_back(path);
      else
        snapshot[path] = files->readFile(path, 1_GiB);
    }
  }
  return snapshot;
}

void restoreSnapshot(Broker& broker, const DataSnapshot& snapshot) {
  broker.node.disk().wipe();
  const auto files = filesOfBroker(broker);
  for (const auto& [path, content] : snapshot) {
    if (!content) {
      files->makeDirectory(path);
      continue;
    }
    const FileRef file = files->open(path, OpenMode::createNew);
    file->write(0, asBytes(*content));
    file->sync();
  }
  files->syncDirectory("/");
  for (const auto& [path, content] : snapshot)
    if (!content) files->syncDirectory(path);
}

}  // namespace mq::sim
