#include "tier/restore/source.h"

#include "tier/actions.h"
#include "tier/in_parallel.h"

namespace mq::tier {
namespace {

template <class T>
struct FirstDecoded {
  std::optional<T> value;
  std::string key;
  std::optional<Failure> defect;  // of the first key, if that was skipped
};

// Only a failure of the store is a failure; missing and damaged objects are skipped.
template <class T>
Co<Result<FirstDecoded<T>>> decodeFirstOf(StoreClient& store, std::vector<std::string> keys,
                                          Result<T> (*decode)(Bytes)) {
  FirstDecoded<T> first;
  for (const std::string& key : keys) {
    const Result<Buffer> bytes = co_await store.getWhole(key);
    if (bytes.errorCode() == Error::kafkaStorageError) co_return bytes.failure();
    Result<T> value = bytes ? decode(*bytes) : bytes.failure();
    if (value) {
      first.value = std::move(*value);
      first.key = key;
      break;
    }
    if (!first.defect) first.defect = bytes ? store.damaged(key, value.failure().message) : bytes.failure();
  }
  co_return first;
}

// Removes the topic defaults on which the brokers did not agree, so that they count as unknown.
Co<Result<void>> dropDisputedDefaults(StoreClient& store, Uuid cluster, MetadataCopy& copy) {
  const auto listing = co_await store.list(defaultsCopyPrefix(cluster));
  if (!listing) co_return listing.failure();
  const std::vector<std::string> keys = copiesByAge(*listing);
  std::set<std::string> brokers;
  for (const std::string& key : keys) {
    if (!brokers.insert(key.substr(0, key.rfind('/'))).second) continue;
    const auto other = co_await decodeFirstOf(store, std::vector(1, key), decodeMetadataCopy);
    if (!other) co_return other.failure();
    std::erase_if(copy.topicDefaults, [&](const MetadataCopy::CopiedSetting& own) {
      const auto isSame = [&](const auto& setting) { return setting.name == own.name && setting.value == own.value; };
      return !other->value || std::ranges::none_of(other->value->topicDefaults, isSame);
    });
  }
  co_return Result<void>();
}

}  // namespace

struct RestoreSource::Listed {  // of one cluster
  WallMs modified = kNoTimestamp;
  std::set<TopicId> deleted, withRecords;
  std::map<TopicId, std::vector<std::string>> manifests;  // newest first within a partition
};

Co<Result<SourceMetadata>> RestoreSource::metadataOf(Uuid cluster) {
  const auto listing = co_await store_.list(clusterCopyPrefix(cluster));
  if (!listing) co_return listing.failure();
  std::vector<std::string> keys = copiesByAge(*listing);
  if (!keys.empty() && keys.front() == cachedKey_) co_return SourceMetadata{cached_};
  auto first = co_await decodeFirstOf(store_, std::move(keys), decodeMetadataCopy);
  if (!first) co_return first.failure();
  if (!first->value) co_return SourceMetadata{nullptr, first->defect};
  const Result<void> compared = co_await dropDisputedDefaults(store_, cluster, *first->value);
  if (!compared) co_return compared.failure();
  cachedKey_ = first->key;
  cached_ = std::make_shared<const MetadataCopy>(std::move(*first->value));
  co_return SourceMetadata{cached_, first->defect};
}

Co<Result<ManifestRef>> RestoreSource::firstReadable(std::vector<std::string> keys) {
  auto first = co_await decodeFirstOf(store_, std::move(keys), decodeManifest);
  if (!first) co_return first.failure();
  co_return first->value ? std::make_shared<const Manifest>(std::move(*first->value)) : nullptr;
}

std::map<Uuid, RestoreSource::Listed> RestoreSource::byCluster(const std::vector<plugin::ObjectInfo>& listing) {
  std::map<Uuid, Listed> clusters;
  for (auto object = listing.rbegin(); object != listing.rend(); ++object) {
    const std::optional<ParsedKey> key = parseKey(object->key);
    if (!key) continue;
    Listed& listed = clusters[key->folder.cluster];
    listed.modified = std::max(listed.modified, object->modified);
    if (key->kind == KeyKind::deleted) listed.deleted.insert(key->folder.topic);
    if (key->kind == KeyKind::manifest) listed.manifests[key->folder.topic].push_back(object->key);
    if (key->kind == KeyKind::log) listed.withRecords.insert(key->folder.topic);
  }
  return clusters;
}

Co<Result<wire::TierResponse>> RestoreSource::survey(metadata::ImageRef image, Uuid only) {
  const std::string prefix = only.isZero() ? std::string() : clusterPrefix(only);
  auto listing = co_await store_.list(prefix);
  if (!listing) co_return listing.failure();
  auto group = [all = std::move(*listing)] { return byCluster(all); };
  const std::map<Uuid, Listed> clusters = co_await store_.shard().run(Pool::compute, std::move(group));
  wire::TierResponse response;
  for (const auto& cluster : clusters) {
    std::set<TopicId> nameless;
    auto source = co_await surveyCluster(cluster.first, cluster.second, nameless);
    if (!source) co_return source.failure();
    const bool isOwn = cluster.first == image->clusterId();
    for (const TopicId& id : nameless) {
      if (isOwn && image->knowsId(id)) continue;
      const std::string key = topicPrefix(cluster.first, id);
      response.objects.push_back(
          {.key = key,
           .state = std::string(kObjectMissing),
           .problem = fmt::format("the topic below {} is left out, because it has no readable manifest", key)});
    }
    std::erase_if(source->topics, [&](const auto& topic) {
      // An interrupted restore leaves manifests of a topic that was never created. They are no second source.
      const bool isLeftOver = clusters.size() > 1 && !cluster.second.withRecords.contains(topic.topicId);
      return isOwn && (isLeftOver || image->knowsId(topic.topicId));
    });
    if (!isOwn || !source->topics.empty()) response.sources.push_back(std::move(*source));
  }
  co_return response;
}

Co<Result<wire::TierResponse::TierSource>> RestoreSource::surveyCluster(Uuid cluster, const Listed& listed,
                                                                        std::set<TopicId>& nameless) {
  const Result<SourceMetadata> metadata = co_await metadataOf(cluster);
  if (!metadata) co_return metadata.failure();
  const MetadataCopy none;
  const MetadataCopy& copy = metadata->copy ? *metadata->copy : none;
  struct Named {
    TopicId id;
    int64_t seen = 0;  // when the name belonged to the id
  };
  std::map<std::string, Named> topics;
  std::set<TopicId> known(copy.deletedTopics.begin(), copy.deletedTopics.end());
  known.insert(listed.deleted.begin(), listed.deleted.end());
  for (const MetadataCopy::CopiedTopic& topic : copy.topics) {
    if (known.insert(topic.topicId).second) topics[topic.name] = {topic.topicId, copy.written};
  }
  // Topics that were created after the copy. Their manifests have their names.
  for (const TopicId& id : listed.withRecords)
    if (!known.contains(id) && !listed.manifests.contains(id)) nameless.insert(id);
  for (const auto& stored : listed.manifests) {
    if (known.contains(stored.first)) continue;
    const Result<ManifestRef> manifest = co_await firstReadable(stored.second);
    if (!manifest) co_return manifest.failure();
    if (*manifest == nullptr) {
      nameless.insert(stored.first);
      continue;
    }
    const Named named{stored.first, (*manifest)->written.value()};
    Named& holder = topics.try_emplace((*manifest)->topicName, named).first->second;
    if (named.seen > holder.seen) holder = named;
  }
  wire::TierResponse::TierSource source{.clusterId = cluster, .written = listed.modified.value()};
  for (const auto& [name, named] : topics) {
    source.topics.push_back({.name = name, .topicId = named.id});
    source.written = std::max(source.written, named.seen);  // a store need not know the times of its objects
  }
  if (metadata->copy) source.written = std::max(source.written, copy.written);
  co_return source;
}

Co<Result<wire::TierResponse>> RestoreSource::groupOffsetsOf(Uuid cluster) {
  const auto listing = co_await store_.list(offsetsCopyPrefix(cluster));
  if (!listing) co_return listing.failure();
  std::map<int32_t, std::vector<std::string>> byPartition;
  for (std::string& key : copiesByAge(*listing)) {
    const int32_t partition = parseKey(key).value_or(ParsedKey()).folder.partition;
    byPartition[partition].push_back(std::move(key));
  }
  const std::vector<std::pair<int32_t, std::vector<std::string>>> partitions(byPartition.begin(), byPartition.end());
  wire::TierResponse response;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  auto load = [&](size_t i) -> Co<Result<void>> {
    const auto first = co_await decodeFirstOf(store_, partitions[i].second, decodeOffsetsCopy);
    if (!first) co_return first.failure();
    if (first->defect) {
      response.notes.push_back(fmt::format("the offsets of some groups are {}: {}", first->value ? "older" : "lost",
                                           first->defect->message));
    }
    if (!first->value) co_return Result<void>();
    for (const OffsetsCopy::CopiedGroup& group : first->value->groups) {
      for (const OffsetsCopy::CopiedOffset& start : group.shareStarts)
        response.shareStarts.push_back({group.name, start.topicId, start.partition, start.offset});
      for (const OffsetsCopy::CopiedOffset& offset : group.offsets) {
        response.offsets.push_back({.group = group.name,
                                    .topicId = offset.topicId,
                                    .partition = offset.partition,
                                    .offset = offset.offset,
                                    .leaderEpoch = offset.leaderEpoch,
                                    .metadata = offset.metadata});
      }
    }
    co_return Result<void>();
  };
  const Result<void> loaded = co_await inParallel(partitions.size(), load);
  if (!loaded) co_return loaded.failure();
  co_return response;
}

}  // namespace mq::tier
