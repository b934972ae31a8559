#include "tiering.h"

#include <charconv>

#include "answers.h"

namespace mq::sim {
namespace {

constexpr Duration kTierCheckInterval = 100ms;
constexpr Duration kTierAtRestWithin = 120s;

// The base offsets of a replica's segments, ascending. Empty if they cannot be listed now.
std::vector<int64_t> segmentBases(Broker& broker, const TopicPartition& partition) {
  std::vector<int64_t> bases;
  try {
    const auto files = broker.node.disk().mount(std::make_shared<bool>(false), 0);
    std::vector<std::string> copies;
    for (const std::string& disk : broker.directories())
      if (std::string path = fmt::format("{}/{}", disk, partition); files->exists(path)) copies.push_back(path);
    if (copies.size() != 1) return {};
    for (const DirectoryEntry& entry : files->list(copies[0])) {
      if (!entry.name.ends_with(".log")) continue;
      std::from_chars(entry.name.data(), entry.name.data() + entry.name.size(), bases.emplace_back());
    }
  } catch (const kj::Exception&) {
    return {};  // a fault of the disk has hit the check
  }
  return bases;
}

}  // namespace

Tiering::Tiering(Fleet& fleet, const History& history)
    : fleet_(fleet), history_(history), random_(fleet.random.fork()), store_(fleet.world, random_.fork(), fleet.marks) {
  store_.onRemove = [this](uint32_t node, const std::string& key) { checkRemove(node, key); };
  fleet_.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
  auto sometimes = [&] { return random_.chance(1, 2) ? 0 : random_.between(5, 100); };
  store_.faults = {.failOneIn = sometimes(),
                   .loseResponseOneIn = sometimes(),
                   .delayEffectOneIn = sometimes(),
                   .damageReadOneIn = sometimes()};
}

void Tiering::configure(const std::function<void(std::string name, std::string value)>& set) {
  auto draw = [&](std::string name, uint64_t low, uint64_t high) {
    set(std::move(name), std::to_string(random_.between(low, high)));
  };
  set("remote.log.storage.url", SimStore::kUrl);
  set("remote.log.cache.bytes", "1048576");
  draw("remote.log.manager.task.interval.ms", 100, 1000);
  draw("remote.log.manager.task.retry.backoff.ms", 10, 500);
  draw("remote.log.manager.task.retry.backoff.max.ms", 500, 3000);
  draw("remote.log.sweep.interval.ms", 2000, 10'000);
  draw("remote.log.metadata.backup.interval.ms", 2000, 10'000);
  draw("remote.list.offsets.request.timeout.ms", 500, 5000);
  draw("remote.log.chunk.bytes", 1000, 50'000);
  draw("internal.remote.log.page.objects", 1, 8);
  draw("log.retention.check.interval.ms", 200, 2000);
  if (random_.chance(1, 2)) draw("remote.log.object.bytes", 4000, 100'000);
}

Co<void> Tiering::strike() {
  static constexpr const char* kOutages[] = {"store-away", "store-away-for-one", "store-full", "store-slow"};
  const std::string_view outage = kOutages[random_.below(std::size(kOutages))];
  fleet_.world.tell("{}", outage);
  ++fleet_.marks[std::string(outage)];
  endOutage();
  store_.faults.isFull = outage == "store-full";
  if (outage == "store-away-for-one") store_.faults.cutOffNodes = {fleet_.anyBroker().node.id()};
  for (const auto& broker : fleet_.brokers) {
    if (outage == "store-away") store_.faults.cutOffNodes.insert(broker->node.id());
    if (outage == "store-slow") broker->node.options().store = {200ms, 4s};
  }
  // The outage ends by itself, so that it can overlap the faults that follow.
  outageEnd_ = fleet_.world.now() + random_.between(100, 12'000) * 1ms;
  co_await fleet_.sleepMs(0, 2000);
}

void Tiering::endOutage() {
  store_.faults.isFull = false;
  store_.faults.cutOffNodes.clear();
  for (const auto& broker : fleet_.brokers) broker->node.options().store = NodeOptions().store;
}

void Tiering::heal() {
  endOutage();
  store_.faults = {};
}

bool Tiering::hasConfig(const metadata::Topic& topic, std::string_view name) const {
  const metadata::ConfigsRef configs = fleet_.metadata.latest().topicConfigs(topic.name);
  const auto found = configs->find(name);
  return found != configs->end() && found->second == "true";
}

// Null if the object is missing.
const Buffer* Tiering::require(const std::string& key) {
  const auto found = store_.objects().find(key);
  if (found != store_.objects().end()) return &found->second.bytes;
  if (!unjudged_.contains(key)) violation_ = fmt::format("tier-committed: a head needs {}, which is missing", key);
  return nullptr;
}

std::optional<tier::Manifest> Tiering::readManifest(const std::string& key) {
  const Buffer* bytes = require(key);
  if (bytes == nullptr) return std::nullopt;
  Result<tier::Manifest> manifest = tier::decodeManifest(*bytes);
  MQ_CHECK(manifest.has_value(), key);
  std::vector<tier::ObjectEntry> objects;
  for (const tier::Page& page : manifest->pages) {
    bytes = require(tier::pageKey(manifest->folder, page.attempt, page.offsets.first));
    if (bytes == nullptr) return std::nullopt;
    const auto listed = tier::decodePage(*bytes);
    MQ_CHECK(listed.has_value(), key);
    objects.insert(objects.end(), listed->begin(), listed->end());
  }
  manifest->objects.insert(manifest->objects.begin(), objects.begin(), objects.end());
  return std::move(*manifest);
}

// By the newest head that any node has applied. A changed head is checked against the store.
const Tiering::Needs& Tiering::needsOf(const TopicIdPartition& id) {
  const metadata::KeptTopicRef kept = fleet_.metadata.latest().keptTopic(id.topic);
  const metadata::TierHead& head = kept && kept->tierHeads.contains(id.partition)
                                       ? *kept->tierHeads.at(id.partition)
                                       : *fleet_.metadata.latest().tierHead(id);
  Needs& needs = needs_[id];
  if (needs.head == head) return needs;
  needs = {.head = head};
  if (head.isEmpty()) return needs;
  const std::optional<tier::Manifest> manifest = readManifest(head.manifest);
  if (!manifest) return needs;
  ++fleet_.marks["tier-head"];
  fleet_.marks["tier-paged"] += !manifest->pages.empty();
  fleet_.marks["tier-compacted"] += head.compactedEnd > head.start;
  needs.keys = manifest->keys();
  for (const tier::ObjectEntry& object : manifest->objects) {
    if (object.offsets.end > head.start) break;
    needs.keys.erase(object.logKey());
    needs.keys.erase(object.metaKey());
  }
  for (const std::string& key : needs.keys) require(key);
  if (manifest->end() != head.end || manifest->objectAt(head.start) == nullptr)
    violation_ = fmt::format("tier-committed: {} does not cover [{}, {})", head.manifest, head.start, head.end);
  return needs;
}

void Tiering::checkRemove(uint32_t node, const std::string& key) {
  if (tier::parseMark(key)) return;
  const std::optional<tier::ParsedKey> parsed = tier::parseKey(key);
  MQ_CHECK(parsed.has_value(), key);
  if (!fleet_.brokers.at(node - 1)->ready) {
    unjudged_.insert(key);
  } else if (needsOf({parsed->folder.topic, parsed->folder.partition}).keys.contains(key)) {
    violation_ = fmt::format("tier-committed: node {} deletes {}, which the head needs", node, key);
  }
}

void Tiering::checkLocalLogs(const metadata::Topic& topic) {
  for (int32_t index = 0; index < topic.partitionCount(); ++index) {
    const TopicPartition name{topic.name, index};
    const metadata::TierHead& head = needsOf({topic.id, index}).head;
    for (const NodeId node : topic.partition(index)->isr) {
      if (topic.partition(index)->unverified.contains(node)) continue;  // may be an old copy of the disk
      Broker& broker = *fleet_.brokers.at(static_cast<size_t>(node.value()) - 1);
      const std::vector<int64_t> bases = broker.isServing() ? segmentBases(broker, name) : std::vector<int64_t>();
      if (bases.empty() || bases.front() == 0 || history_.mayBeTrimmed(name, bases.front() - 1)) continue;
      if (head.isEmpty() || bases.front() > head.end.value())
        violated("tier-local-kept: the log of {} on node {} begins at {}, and the store has [{}, {})", name, node,
                 bases.front(), head.start, head.end);
      fleet_.marks["tier-local-deleted"] = 1;
    }
  }
}

Co<void> Tiering::watch() {
  for (;;) {
    co_await fleet_.world.sleep(kTierCheckInterval);
    if (fleet_.world.now() >= outageEnd_) endOutage();
    store_.applyDelayed();
    const bool mayLackSegment = fleet_.marks["segment-lost"] > 0;
    for (const auto& [id, head] : fleet_.metadata.latest().tierHeads()) needsOf(id);
    for (const auto& [name, topic] : fleet_.metadata.latest().topics())
      if (!mayLackSegment && hasConfig(*topic, "remote.storage.enable")) checkLocalLogs(*topic);
    for (const std::string& violation : {violation_, store_.violation})
      if (!violation.empty()) violated("{}", violation);
  }
}

std::string Tiering::findBacklog() const {
  const metadata::Image& image = fleet_.metadata.latest();
  for (const auto& [id, purge] : image.tierPurges())
    return fmt::format("the deleted topic {} is not purged", purge.name);
  for (const auto& [name, topic] : image.topics()) {
    if (!hasConfig(*topic, "remote.storage.enable")) continue;
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::TierHead& head = *image.tierHead({topic->id, index});
      const TopicPartition partition{topic->name, index};
      if (hasConfig(*topic, "remote.log.recall")) {
        if (!head.isEmpty()) return fmt::format("{} is not recalled", partition);
        fleet_.marks["tier-recalled"] |= head.sequence > 0;
        continue;
      }
      const NodeId leader = topic->partition(index)->leader;
      if (leader == kNoNode) return fmt::format("{} has no leader", partition);
      const auto bases = segmentBases(*fleet_.brokers.at(static_cast<size_t>(leader.value()) - 1), partition);
      if (bases.size() > 1 && bases.back() > std::max(head.start, head.end).value())
        return fmt::format("{} is sealed up to {} and uploaded up to {}", partition, bases.back(), head.end);
    }
  }
  return {};
}

std::string Tiering::findOrphan() {
  for (const auto& [key, object] : store_.objects()) {
    const std::optional<tier::ParsedKey> parsed = tier::parseKey(key);
    if (tier::parseMark(key)) continue;
    if (!parsed) return key;
    if (parsed->kind == tier::KeyKind::clusterCopy || parsed->kind == tier::KeyKind::offsetsCopy) continue;
    if (fleet_.metadata.latest().keptTopic(parsed->folder.topic)) continue;  // no leader sweeps its folder
    // A put may arrive after its topic was purged. Only `mq tier gc` finds such an object.
    const auto marker = store_.objects().find(tier::deletedKey(parsed->folder.cluster, parsed->folder.topic));
    if (marker != store_.objects().end() && object.written >= marker->second.written) {
      fleet_.marks["tier-purged"] = 1;
    } else if (const Needs& needs = needsOf({parsed->folder.topic, parsed->folder.partition});
               !needs.keys.contains(key) && key != needs.head.manifest) {  // an empty head may still name a manifest
      return key;
    }
  }
  return {};
}

Co<void> Tiering::checkAtRest() {
  const Instant limit = fleet_.world.now() + kTierAtRestWithin;
  for (;;) {
    const bool isBusy = store_.applyDelayed();
    const std::string backlog = findBacklog(), orphan = findOrphan();
    if (!isBusy && backlog.empty() && orphan.empty()) co_return;
    if (fleet_.world.now() > limit && !backlog.empty()) violated("tier-progress: {}", backlog);
    if (fleet_.world.now() > limit) violated("tier-no-orphan: no head needs {}", orphan);
    co_await fleet_.world.sleep(500ms);
  }
}

Co<void> Tiering::reconfigureUntilStopped(Workload& w) {
  static constexpr std::pair<const char*, const char*> kChanges[] = {{"remote.storage.enable", "true"},
                                                                     {"local.retention.bytes", "0"},
                                                                     {"remote.log.recall", "true"},
                                                                     {"remote.log.recall", "false"}};
  Prng random = w.random.fork();
  ClusterClient client(w.shard, w.brokers);
  while (!w.stopping) {
    co_await w.shard.after(random.between(500, 6000) * 1ms);
    const std::vector<std::string> topics = w.history.livingTopics();
    const auto& [name, value] = kChanges[random.below(std::size(kChanges))];
    if (!topics.empty()) co_await attempted(alterTopic(client, topics[random.below(topics.size())], name, value));
  }
}

void addTierConfigs(wire::CreateTopicsRequest::CreatableTopic& topic, Prng& random) {
  topic.configs.push_back({.name = "remote.storage.enable", .value = "true"});
  if (random.chance(2, 3))
    topic.configs.push_back({.name = "local.retention.bytes", .value = std::to_string(random.between(0, 30'000))});
  if (random.chance(1, 2))
    topic.configs.push_back({.name = "local.retention.ms", .value = std::to_string(random.between(500, 4000))});
}

}  // namespace mq::sim
