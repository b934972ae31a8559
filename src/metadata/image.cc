#include "metadata/image.h"

#include <algorithm>
#include <set>

#include "base/saturating.h"
#include "metadata/link_records.h"
#include "metadata/record.h"
#include "metadata/security_records.h"

namespace mq::metadata {
namespace {

constexpr size_t kPartitionsPerRecord = 1000;  // in snapshots

std::vector<NodeId> toNodes(const std::vector<int32_t>& numbers) { return {numbers.begin(), numbers.end()}; }

std::vector<int32_t> toNumbers(const std::vector<NodeId>& nodes) {
  std::vector<int32_t> numbers;
  numbers.reserve(nodes.size());
  for (NodeId node : nodes) numbers.push_back(node.value());
  return numbers;
}

PartitionRef toPartition(const PartitionsRecord::Partition& from) {
  auto partition = std::make_shared<Partition>();
  partition->replicas = toNodes(from.replicas);
  partition->isr = toNodes(from.isr);
  partition->leader = NodeId(from.leader);
  partition->leaderEpoch = LeaderEpoch(from.leaderEpoch);
  partition->partitionEpoch = from.partitionEpoch;
  partition->eligibleLeaders = toNodes(from.eligibleLeaders);
  partition->lastKnownEligible = toNodes(from.lastKnownEligible);
  partition->adding = toNodes(from.adding);
  partition->removing = toNodes(from.removing);
  partition->unverified = UnverifiedReplicas(toNodes(from.unverified));
  partition->diverged = toNodes(from.diverged);
  partition->absentDirectories = decodeAbsentDirectories(from.absentDirectories);
  partition->away = toNodes(from.away);
  partition->substitutes = toNodes(from.substitutes);
  partition->restoredEpoch = LeaderEpoch(from.restoredEpoch);
  for (size_t i = 0; i + 1 < from.commits.size(); i += 2)
    partition->commits.push_back({ProducerId(from.commits[i]), Offset(from.commits[i + 1])});
  partition->moveGoal =
      static_cast<MoveGoal>(std::clamp<int8_t>(from.moveGoal, 0, std::to_underlying(MoveGoal::spread)));
  const std::vector<int64_t>& cuts = from.cutHidden;
  for (size_t i = 0; i + 3 <= cuts.size(); i += 3)
    partition->cutHidden.push_back(
        {Offset(cuts[i]), {LeaderEpoch(static_cast<int32_t>(cuts[i + 2])), Offset(cuts[i + 1])}});
  return partition;
}

// Releases up to 0.9.0 have stored only the sentence.
Fencing fencingOf(const BrokerRecord& record) {
  if (record.fencing != 0) return static_cast<Fencing>(record.fencing);
  if (record.whyFenced == "its process has ended") return Fencing::processEnded;
  return record.whyFenced.starts_with("no heartbeat") ? Fencing::noHeartbeat : Fencing::other;
}

BrokerRef toBroker(const BrokerRecord& from) {
  auto broker = std::make_shared<Broker>();
  broker->id = NodeId(from.nodeId);
  broker->incarnation = from.incarnation;
  broker->epoch = from.epoch;
  for (auto& l : from.listeners) broker->listeners.push_back({l.name, l.host, l.port, l.securityProtocol});
  broker->rack = from.rack;
  broker->fenced = from.fenced;
  broker->directories = from.directories;
  broker->peer = {from.peerHost, from.peerPort};
  broker->stopping = from.stopping;
  broker->whyFenced = from.whyFenced;
  broker->fencing = fencingOf(from);
  broker->whyStalled = from.whyStalled;
  broker->hasSeveralDisks = from.hasSeveralDisks;
  broker->isCordoned = from.isCordoned;
  if (from.retentionMs >= -1) broker->retention = {{from.retentionMs, from.retentionBytes}, !from.isDeleteOff};
  return broker;
}

// Indexes whose state differs, those past `before`'s end included.
std::vector<int32_t> changedPartitions(const Topic& before, const Topic& after) {
  std::vector<int32_t> changed;
  for (int32_t i = 0; i < after.partitionCount(); ++i) {
    auto* old = before.partition(i);
    if (old != after.partition(i) && !(old && *old == *after.partition(i))) changed.push_back(i);
  }
  return changed;
}

template <class T>
bool isSameValue(const T* before, const T* after) {
  return before == after || (before && after && *before == *after);
}

bool sameBroker(const Image& a, const Image& b, NodeId id) { return isSameValue(a.broker(id), b.broker(id)); }

// Lists those of the candidates whose state differs.
void listHidden(Delta& delta, const Image& before, const Image& after, const std::set<TopicIdPartition>& partitions,
                const std::set<TopicId>& topics) {
  for (const TopicIdPartition& id : partitions)
    if (after.partition(id) && !isSameValue(before.hidden(id).get(), after.hidden(id).get()))
      delta.hidden.push_back(id);
  for (const TopicId& id : topics)
    if (after.topic(id) && !isSameValue(before.formerRetention(id), after.formerRetention(id)))
      delta.formerRetentions.push_back(id);
}

void listKept(Delta& delta, const Image& before, const Image& after, const std::set<TopicId>& candidates) {
  for (const TopicId& id : candidates)
    if ((before.keptTopic(id) == nullptr) != (after.keptTopic(id) == nullptr)) delta.keptTopics.push_back(id);
}

void addRecordsOf(const Topic& topic, std::vector<Record>& records) {
  records.push_back(TopicRecord{topic.id, topic.name, topic.created.value(), topic.idRefusedUntil.value(),
                                topic.restored.value(), topic.formerNames});
  for (size_t first = 0; first < topic.partitions.size(); first += kPartitionsPerRecord) {
    PartitionsRecord partitions;
    partitions.topicId = topic.id;
    partitions.first = static_cast<int32_t>(first);
    for (size_t i = first; i < std::min(first + kPartitionsPerRecord, topic.partitions.size()); ++i)
      partitions.partitions.push_back(recordOf(*topic.partitions[i]));
    records.push_back(std::move(partitions));
  }
}

}  // namespace

const Listener* Broker::listener(std::string_view name) const {
  for (auto& l : listeners)
    if (l.name == name) return &l;
  return nullptr;
}

TopicRef Image::topic(std::string_view name) const {
  auto found = topics_.find(name);
  return found ? *found : nullptr;
}

TopicRef Image::topic(const TopicId& id) const {
  auto found = topicsById_.find(id);
  return found ? *found : nullptr;
}

TopicRef Image::collidingTopic(std::string_view name) const {
  auto id = topicsByMetricName_.find(metricName(name));
  TopicRef found = id ? topic(*id) : nullptr;
  return found && found->name != name ? found : nullptr;
}

const Partition* Image::partition(const TopicIdPartition& id) const {
  auto found = topicsById_.find(id.topic);
  return found ? (*found)->partition(id.partition) : nullptr;
}

int64_t Image::replicaCount(NodeId node) const {
  auto found = replicaCounts_.find(node);
  return found == replicaCounts_.end() ? 0 : found->second;
}

int64_t Image::preferredCount(NodeId node) const {
  auto found = preferredCounts_.find(node);
  return found == preferredCounts_.end() ? 0 : found->second;
}

ConfigsRef Image::configs(const ConfigResource& resource) const {
  auto found = configs_.find(resource);
  return found ? *found : none_;
}

// An internal topic is compacted even if an older version has stored another policy for it.
ConfigsRef Image::topicConfigs(std::string_view topic) const {
  ConfigsRef stored = configs({ResourceType::topic, std::string(topic)});
  if (!isInternal(topic)) return stored;
  auto enforced = std::make_shared<Configs>(*stored);
  (*enforced)["cleanup.policy"] = "compact";
  return enforced;
}

const Broker* Image::broker(NodeId id) const {
  auto found = brokers_.find(id);
  return found == brokers_.end() ? nullptr : found->second.get();
}

const TierHeadRef& Image::tierHead(const TopicIdPartition& id) const {
  auto found = tierHeads_.find(id);
  return found ? *found : noTierHead_;
}

HiddenRef Image::hidden(const TopicIdPartition& id) const {
  const HiddenRef* found = hidden_.find(id);
  return found ? *found : nullptr;
}

KeptTopicRef Image::keptTopic(const TopicId& id) const {
  const KeptTopicRef* found = keptTopics_.find(id);
  return found ? *found : nullptr;
}

KeptTopic Image::stateOf(const TopicRef& topic) const {
  KeptTopic state;
  state.topic = topic;
  state.configs = configs({ResourceType::topic, topic->name});
  for (int32_t i = 0; i < topic->partitionCount(); ++i) {
    const TopicIdPartition id{topic->id, i};
    if (const TierHeadRef* head = tierHeads_.find(id)) state.tierHeads[i] = *head;
    if (const HiddenRef* found = hidden_.find(id)) state.hidden[i] = *found;
  }
  return state;
}

WallMs KeptTopic::expiry(int64_t windowMs) const {
  return WallMs(saturatingAdd(deleted.value(), retention.ms < 0 ? windowMs : std::min(windowMs, retention.ms)));
}

bool Image::wasDeleted(const TopicId& id) const {
  // Sweeps ask about the topic of each committed offset. Nearly all of those exist, or have just been deleted.
  if (topicsById_.find(id) || keptTopics_.find(id)) return false;
  return std::find(deletedTopics_->rbegin(), deletedTopics_->rend(), id) != deletedTopics_->rend();
}

std::string_view nameOf(MoveGoal goal) {
  constexpr std::string_view kNames[] = {"none", "repair", "disk", "racks", "spread"};
  return kNames[std::to_underlying(goal)];
}

std::string metricName(std::string_view topic) {
  std::string name(topic);
  std::replace(name.begin(), name.end(), '.', '_');
  return name;
}

ImageRef emptyImage() { return std::make_shared<const Image>(); }

// One image in the making. What a record touches is copied once and then changed in place until the end; meanwhile
// nobody else sees it, and `before_` keeps alive whatever is still shared (SortedMap counts on that).
class Applier {
 public:
  Applier(ImageRef before, int64_t offset, int64_t epoch)
      : before_(std::move(before)), now_(std::make_shared<Image>(*before_)) {
    now_->offset_ = offset;
    now_->epoch_ = epoch;
  }

  void operator()(const ClusterRecord& record) {
    now_->clusterId_ = record.clusterId;
    now_->voters_.clear();
    for (auto& voter : record.voters) now_->voters_.push_back({NodeId(voter.nodeId), voter.directoryId});
    now_->observers_.clear();
    for (auto& observer : record.observers) now_->observers_.push_back({NodeId(observer.nodeId), observer.directoryId});
  }

  void operator()(const TopicRecord& record) {
    if (now_->topics_.find(record.name) || now_->topicsById_.find(record.topicId)) return;
    auto topic = std::make_shared<Topic>();
    topic->id = record.topicId;
    topic->name = record.name;
    topic->created = WallMs(record.created);
    topic->restored = WallMs(record.restored);
    topic->formerNames = record.formerNames;
    topic->idRefusedUntil = WallMs(record.idRefusedUntil);
    forgetKept(record.topicId);
    if (std::string name = metricName(record.name); name.find('_') != name.npos)
      now_->topicsByMetricName_.set(std::move(name), record.topicId);
    put(std::move(topic));
  }

  void operator()(const PartitionsRecord& record) {
    Topic* topic = edit(record.topicId);
    if (!topic || record.first < 0 || record.first > topic->partitionCount()) return;
    for (size_t i = 0; i < record.partitions.size(); ++i) {
      size_t index = static_cast<size_t>(record.first) + i;
      PartitionRef next = toPartition(record.partitions[i]);
      if (index == topic->partitions.size()) {
        count(*next, 1);
        topic->partitions.push_back(std::move(next));
        ++now_->partitionCount_;
      } else {
        recount(*topic->partitions[index], *next);
        topic->partitions[index] = std::move(next);
      }
    }
  }

  void operator()(const RemoveTopicRecord& record) {
    remember(record.topicId);
    forgetKept(record.topicId);
    if (const TopicRef topic = now_->topic(record.topicId)) remove(topic);
  }

  void operator()(const KeptTopicRecord& record) {
    std::shared_ptr<KeptTopic> kept;
    if (const TopicRef topic = now_->topic(record.topicId)) {
      kept = std::make_shared<KeptTopic>(now_->stateOf(topic));
      kept->deleted = WallMs(record.deleted);
      kept->retention = {record.retentionMs, record.retentionBytes};
    } else if (const KeptTopicRef before = now_->keptTopic(record.topicId)) {
      kept = std::make_shared<KeptTopic>(*before);
    } else {
      return;
    }
    for (const int64_t producer : record.committers) kept->committers.emplace_back(producer);
    now_->keptTopics_.set(record.topicId, std::move(kept));
    keptTouched_.insert(record.topicId);
    if (const TopicRef topic = now_->topic(record.topicId)) remove(topic);
  }

  void operator()(const ConfigRecord& record) {
    ConfigResource resource{static_cast<ResourceType>(record.resourceType), record.resourceName};
    auto& configs = configsMade_[resource];
    if (!configs) {
      configs = std::make_shared<Configs>(*now_->configs(resource));
      configsTouched_.insert(resource);
    }
    if (record.value)
      (*configs)[record.name] = *record.value;
    else
      configs->erase(record.name);
    if (!configs->empty()) {
      now_->configs_.set(resource, configs);
    } else {
      now_->configs_.erase(resource);
      configsMade_.erase(resource);
    }
  }

  void operator()(const BrokerRecord& record) {
    now_->brokers_[NodeId(record.nodeId)] = toBroker(record);
    brokersTouched_.insert(NodeId(record.nodeId));
  }

  void operator()(const RemoveBrokerRecord& record) {
    if (now_->brokers_.erase(NodeId(record.nodeId)) > 0) brokersTouched_.insert(NodeId(record.nodeId));
  }

  void operator()(const ProducerIdsRecord& record) { now_->nextProducerId_ = record.nextProducerId; }

  void operator()(const FeatureRecord& record) {
    if (record.level == 0)
      now_->features_.erase(record.name);
    else
      now_->features_[record.name] = record.level;
  }

  void operator()(const TierHeadRecord& record) {
    const TopicIdPartition id{record.topicId, record.partition};
    if (!now_->partition(id)) return;
    tierHeadsTouched_.insert(id);
    if (record.sequence < 0) {
      now_->tierHeads_.erase(id);
      return;
    }
    now_->tierHeads_.set(
        id, std::make_shared<const TierHead>(record.sequence, record.manifest, Offset(record.start), Offset(record.end),
                                             LeaderEpoch(record.lastEpoch), record.bytes, WallMs(record.maxTimestamp),
                                             Offset(record.compactedEnd), Offset(record.discardedEnd)));
  }

  void operator()(const TierPurgeRecord& record) {
    if (record.isDone)
      now_->tierPurges_.erase(record.topicId);
    else
      now_->tierPurges_.set(record.topicId, TierPurge{record.name, record.sequences});
  }

  void operator()(const HiddenRecord& record) {
    const TopicIdPartition id{record.topicId, record.partition};
    if (!now_->partition(id)) return;
    hiddenTouched_.insert(id);
    if (HiddenRef hidden = hiddenOf(record))
      now_->hidden_.set(id, std::move(hidden));
    else
      now_->hidden_.erase(id);
  }

  void operator()(const FormerRetentionRecord& record) {
    if (!now_->topic(record.topicId)) return;
    retentionsTouched_.insert(record.topicId);
    if (record.loweredAt < 0)
      now_->formerRetentions_.erase(record.topicId);
    else
      now_->formerRetentions_.set(record.topicId, FormerRetention{{record.ms, record.bytes}, WallMs(record.loweredAt)});
  }

  void operator()(const LinkRecord& record) { applyTo(editLinks(), record); }
  void operator()(const LinkedGroupRecord& record) { applyTo(editLinks(), record); }
  void operator()(const LinkedTopicRecord& record) {
    if (now_->topic(record.topicId)) applyTo(editLinks(), record);
  }

  template <class Kind>
    requires std::invocable<SecurityApplier&, const Kind&>
  void operator()(const Kind& record) {
    security_(record);
  }

  Applied finish() && {
    auto delta = std::make_shared<Delta>();
    for (auto& id : tierHeadsTouched_)
      if (now_->partition(id) && *before_->tierHead(id) != *now_->tierHead(id)) delta->tierHeads.push_back(id);
    for (auto& id : topicsTouched_) {
      TopicRef was = before_->topic(id), is = now_->topic(id);
      if (!was && is) delta->created.push_back(is);
      if (was && !is) delta->deleted.push_back(was);
      if (!was || !is) continue;
      if (auto partitions = changedPartitions(*was, *is); !partitions.empty())
        delta->changed.push_back({was, is, std::move(partitions)});
    }
    auto byName = [](const TopicRef& a, const TopicRef& b) { return a->name < b->name; };
    std::sort(delta->created.begin(), delta->created.end(), byName);
    std::sort(delta->deleted.begin(), delta->deleted.end(), byName);
    std::sort(delta->changed.begin(), delta->changed.end(),
              [](auto& a, auto& b) { return a.after->name < b.after->name; });
    for (auto& resource : configsTouched_)
      if (*before_->configs(resource) != *now_->configs(resource)) delta->configs.push_back(resource);
    for (auto id : brokersTouched_)
      if (!sameBroker(*before_, *now_, id)) delta->brokers.push_back(id);
    delta->features = before_->features_ != now_->features_;
    delta->security = before_->security_ != now_->security_;
    delta->links = linksMade_ != nullptr;
    listHidden(*delta, *before_, *now_, hiddenTouched_, retentionsTouched_);
    listKept(*delta, *before_, *now_, keptTouched_);
    return {std::move(now_), std::move(delta)};
  }

 private:
  // The topic, as a copy of our own from the first change on; null: not there.
  Topic* edit(const TopicId& id) {
    if (auto made = topicsMade_.find(id); made != topicsMade_.end()) return made->second;
    auto found = now_->topicsById_.find(id);
    return found ? put(std::make_shared<Topic>(**found)) : nullptr;
  }
  Topic* put(std::shared_ptr<Topic> topic) {
    Topic* editable = topic.get();
    topicsTouched_.insert(topic->id);
    topicsMade_[topic->id] = editable;
    now_->topicsById_.set(topic->id, topic);
    now_->topics_.set(topic->name, topic);
    return editable;
  }
  void remove(const TopicRef& topic) {
    for (auto& partition : topic->partitions) count(*partition, -1);
    now_->partitionCount_ -= topic->partitionCount();
    for (int32_t i = 0; i < topic->partitionCount() && !now_->tierHeads_.empty(); ++i)
      now_->tierHeads_.erase(TopicIdPartition{topic->id, i});
    for (int32_t i = 0; i < topic->partitionCount() && !now_->hidden_.empty(); ++i)
      now_->hidden_.erase(TopicIdPartition{topic->id, i});
    now_->formerRetentions_.erase(topic->id);
    if (now_->links().topic(topic->id)) editLinks().topics.erase(topic->id);
    now_->topics_.erase(topic->name);
    now_->topicsById_.erase(topic->id);
    std::string name = metricName(topic->name);
    if (auto holder = now_->topicsByMetricName_.find(name); holder && *holder == topic->id)
      now_->topicsByMetricName_.erase(name);
    topicsTouched_.insert(topic->id);
    topicsMade_.erase(topic->id);
    ConfigResource resource{ResourceType::topic, topic->name};
    if (now_->configs_.erase(resource)) {
      configsTouched_.insert(resource);
      configsMade_.erase(resource);
    }
  }
  void forgetKept(const TopicId& id) {
    if (now_->keptTopics_.erase(id)) keptTouched_.insert(id);
  }
  LinkState& editLinks() {
    if (!linksMade_) now_->links_ = linksMade_ = std::make_shared<LinkState>(now_->links());
    return *linksMade_;
  }
  void remember(const TopicId& deleted) {
    if (std::ranges::count(now_->deletedTopics(), deleted) > 0) return;
    if (!deletedMade_) {
      deletedMade_ = std::make_shared<std::vector<TopicId>>(now_->deletedTopics());
      now_->deletedTopics_ = deletedMade_;
    }
    if (deletedMade_->size() == Image::kDeletedTopicsMax) deletedMade_->erase(deletedMade_->begin());
    deletedMade_->push_back(deleted);
  }
  void count(const Partition& partition, int64_t by) {
    for (NodeId node : partition.replicas)
      if ((now_->replicaCounts_[node] += by) == 0) now_->replicaCounts_.erase(node);
    if (!partition.replicas.empty()) now_->preferredCounts_[partition.replicas.front()] += by;
    countState(partition, by);
  }
  void countState(const Partition& partition, int64_t by) {
    if (partition.leader == kNoNode) now_->leaderlessCount_ += by;
  }
  void recount(const Partition& before, const Partition& after) {
    if (before.replicas == after.replicas) {
      countState(after, 1);
      countState(before, -1);
    } else {
      count(after, 1);
      count(before, -1);
    }
  }

  ImageRef before_;
  std::shared_ptr<Image> now_;
  SecurityApplier security_{now_->security_};
  std::set<TopicId> topicsTouched_;
  std::map<TopicId, Topic*> topicsMade_;  // owned by now_
  std::set<ConfigResource> configsTouched_;
  std::map<ConfigResource, std::shared_ptr<Configs>> configsMade_;
  std::set<NodeId> brokersTouched_;
  std::set<TopicIdPartition> tierHeadsTouched_, hiddenTouched_;
  std::set<TopicId> retentionsTouched_, keptTouched_;
  std::shared_ptr<std::vector<TopicId>> deletedMade_;
  std::shared_ptr<LinkState> linksMade_;
};

Applied apply(const ImageRef& image, std::span<const Record> records, int64_t offset, int64_t epoch) {
  Applier applier(image, offset, epoch);
  for (auto& record : records) std::visit(applier, static_cast<const AnyRecord&>(record));
  return std::move(applier).finish();
}

Delta difference(const Image& before, const Image& after) {
  Delta delta;
  auto was = before.topics().begin(), wasEnd = before.topics().end();
  auto is = after.topics().begin(), isEnd = after.topics().end();
  while (was != wasEnd || is != isEnd) {
    if (is == isEnd || (was != wasEnd && was->first < is->first)) {
      delta.deleted.push_back((was++)->second);
    } else if (was == wasEnd || is->first < was->first) {
      delta.created.push_back((is++)->second);
    } else {
      const TopicRef &a = (was++)->second, &b = (is++)->second;
      if (a == b) continue;
      if (a->id != b->id) {
        delta.deleted.push_back(a);
        delta.created.push_back(b);
      } else if (auto partitions = changedPartitions(*a, *b); !partitions.empty()) {
        delta.changed.push_back({a, b, std::move(partitions)});
      }
    }
  }
  std::set<ConfigResource> resources;
  for (auto* image : {&before, &after})
    for (auto& [resource, configs] : image->allConfigs()) resources.insert(resource);
  for (auto& resource : resources)
    if (*before.configs(resource) != *after.configs(resource)) delta.configs.push_back(resource);
  std::set<NodeId> brokers;
  for (auto* image : {&before, &after})
    for (auto& [id, broker] : image->brokers()) brokers.insert(id);
  for (auto id : brokers)
    if (!sameBroker(before, after, id)) delta.brokers.push_back(id);
  delta.features = before.features() != after.features();
  std::set<TopicIdPartition> heads;
  for (auto* image : {&before, &after})
    for (auto& [id, head] : image->tierHeads())
      if (after.partition(id) && *before.tierHead(id) != *after.tierHead(id)) heads.insert(id);
  delta.tierHeads.assign(heads.begin(), heads.end());
  std::set<TopicIdPartition> hiding;
  std::set<TopicId> lowered, kept;
  for (auto* image : {&before, &after}) {
    for (auto& [id, hidden] : image->allHidden()) hiding.insert(id);
    for (auto& [id, former] : image->formerRetentions()) lowered.insert(id);
    for (auto& [id, topic] : image->keptTopics()) kept.insert(id);
  }
  listHidden(delta, before, after, hiding, lowered);
  listKept(delta, before, after, kept);
  delta.security = before.security() != after.security() && recordsOf(before.security()) != recordsOf(after.security());
  delta.links = &before.links() != &after.links() && recordsOf(before.links()) != recordsOf(after.links());
  return delta;
}

PartitionsRecord::Partition recordOf(const Partition& from) {
  PartitionsRecord::Partition record;
  record.replicas = toNumbers(from.replicas);
  record.isr = toNumbers(from.isr);
  record.leader = from.leader.value();
  record.leaderEpoch = from.leaderEpoch.value();
  record.partitionEpoch = from.partitionEpoch;
  record.eligibleLeaders = toNumbers(from.eligibleLeaders);
  record.lastKnownEligible = toNumbers(from.lastKnownEligible);
  record.adding = toNumbers(from.adding);
  record.moveGoal = static_cast<int8_t>(from.moveGoal);
  record.removing = toNumbers(from.removing);
  record.substitutes = toNumbers(from.substitutes);
  record.unverified = toNumbers(from.unverified.stored());
  record.diverged = toNumbers(from.diverged);
  record.absentDirectories = encodeAbsentDirectories(from.absentDirectories);
  record.away = toNumbers(from.away);
  record.restoredEpoch = from.restoredEpoch.value();
  for (const auto& [producer, first] : from.commits)
    record.commits.insert(record.commits.end(), {producer.value(), first.value()});
  for (const auto& [first, records] : from.cutHidden)
    record.cutHidden.insert(record.cutHidden.end(), {first.value(), records.to.value(), records.epoch.value()});
  return record;
}

Record recordOf(const Broker& broker) {
  BrokerRecord record;
  record.nodeId = broker.id.value();
  record.incarnation = broker.incarnation;
  record.epoch = broker.epoch;
  for (auto& l : broker.listeners) record.listeners.push_back({l.name, l.host, l.port, l.securityProtocol, {}});
  record.rack = broker.rack;
  record.fenced = broker.fenced;
  record.directories = broker.directories;
  record.peerHost = broker.peer.host;
  record.peerPort = broker.peer.port;
  record.stopping = broker.stopping;
  record.whyFenced = broker.whyFenced;
  record.fencing = static_cast<int8_t>(broker.fencing);
  record.whyStalled = broker.whyStalled;
  record.hasSeveralDisks = broker.hasSeveralDisks;
  record.isCordoned = broker.isCordoned;
  if (broker.retention) {
    record.retentionMs = broker.retention->limits.ms;
    record.retentionBytes = broker.retention->limits.bytes;
    record.isDeleteOff = !broker.retention->deletes;
  }
  return record;
}

Record recordOf(const TopicIdPartition& id, const TierHead& head) {
  TierHeadRecord record;
  record.topicId = id.topic;
  record.partition = id.partition;
  record.sequence = head.sequence;
  record.manifest = head.manifest;
  record.start = head.start.value();
  record.end = head.end.value();
  record.lastEpoch = head.lastEpoch.value();
  record.bytes = head.bytes;
  record.maxTimestamp = head.maxTimestamp.value();
  record.compactedEnd = head.compactedEnd.value();
  record.discardedEnd = head.discardedEnd.value();
  return record;
}

std::vector<Record> recordsCreating(const KeptTopic& kept) {
  std::vector<Record> records;
  const Topic& topic = *kept.topic;
  addRecordsOf(topic, records);
  for (auto& [name, value] : *kept.configs)
    records.push_back(ConfigRecord{static_cast<int8_t>(ResourceType::topic), topic.name, name, value, {}});
  for (auto& [index, head] : kept.tierHeads) records.push_back(recordOf({topic.id, index}, *head));
  for (auto& [index, hidden] : kept.hidden) records.push_back(recordOf({topic.id, index}, hidden.get()));
  return records;
}

std::vector<Record> recordsOf(const Image& image) {
  std::vector<Record> records;
  if (!image.clusterId().isZero() || !image.voters().empty()) {
    ClusterRecord cluster;
    cluster.clusterId = image.clusterId();
    for (auto& voter : image.voters()) cluster.voters.push_back({voter.id.value(), voter.directory, {}});
    for (auto& observer : image.observers()) cluster.observers.push_back({observer.id.value(), observer.directory, {}});
    records.push_back(std::move(cluster));
  }
  for (auto& [name, level] : image.features()) records.push_back(FeatureRecord{name, level, {}});
  if (image.nextProducerId() != 0) records.push_back(ProducerIdsRecord{image.nextProducerId(), {}});
  for (auto& [id, broker] : image.brokers()) records.push_back(recordOf(*broker));
  for (auto& id : image.deletedTopics()) records.push_back(RemoveTopicRecord{id, {}});
  // Before the live topics, which may have their names.
  for (auto& [id, kept] : image.keptTopics()) {
    std::ranges::move(recordsCreating(*kept), std::back_inserter(records));
    KeptTopicRecord deletion{id, kept->deleted.value(), kept->retention.ms, kept->retention.bytes, {}};
    for (const ProducerId producer : kept->committers) deletion.committers.push_back(producer.value());
    records.emplace_back(std::move(deletion));
  }
  for (auto& [name, topic] : image.topics()) addRecordsOf(*topic, records);
  for (auto& [resource, configs] : image.allConfigs())
    for (auto& [name, value] : *configs)
      records.push_back(ConfigRecord{static_cast<int8_t>(resource.type), resource.name, name, value, {}});
  std::ranges::move(recordsOf(image.security()), std::back_inserter(records));
  for (auto& [id, head] : image.tierHeads()) records.push_back(recordOf(id, *head));
  for (auto& [id, purge] : image.tierPurges())
    records.push_back(TierPurgeRecord{id, purge.name, false, purge.sequences, {}});
  for (auto& [id, hidden] : image.allHidden()) records.push_back(recordOf(id, hidden.get()));
  for (auto& [id, former] : image.formerRetentions()) records.push_back(recordOf(id, &former));
  std::ranges::move(recordsOf(image.links()), std::back_inserter(records));
  return records;
}

}  // namespace mq::metadata
