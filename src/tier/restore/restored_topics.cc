#include "tier/restore/restored_topics.h"

#include "tier/era.h"
#include "tier/in_parallel.h"
#include "tier/lost_commit.h"

namespace mq::tier {
namespace {

constexpr int kAdoptionAttemptsMax = 8;

// The leader deletes a manifest as soon as the next one is committed.
Co<Result<ManifestRef>> manifestOfHead(RestoreContext& context, TopicIdPartition id) {
  for (;;) {
    const std::string key = context.feed.image()->tierHead(id)->manifest;
    if (key.empty()) co_return ManifestRef();
    Result<ManifestRef> manifest = co_await loadManifest(context.store, key);
    if (manifest || context.feed.image()->tierHead(id)->manifest == key) co_return manifest;
  }
}

Co<Result<void>> proposeAdoption(RestoreContext& context, TopicIdPartition id, const std::vector<Folder>& folders) {
  const metadata::ImageRef image = context.feed.image();
  const metadata::Partition* partition = image->partition(id);
  metadata::TierHead head = *image->tierHead(id);
  if (partition == nullptr || partition->leader != NodeId(context.settings.nodeId) || head.manifest.empty())
    co_return failure(Error::leaderNotAvailable, "its leader has changed, or it is not tiered any more");
  const Result<ManifestRef> present = co_await loadManifest(context.store, head.manifest);
  if (!present) co_return present.failure();
  Manifest next = **present;
  for (const Folder& folder : folders)
    if (std::ranges::count(next.adopted, folder) == 0) next.adopted.push_back(folder);
  if (next.adopted == (*present)->adopted) co_return Result<void>();
  // The next sequence would turn a lost commit into garbage.
  const auto lost = co_await findLostCommits(context.store, image, next.folder, head);
  if (!lost) co_return lost.failure();
  if (!lost->empty()) co_return lostCommitFailure(context.store, head, *lost->back());

  next.attempt = {++head.sequence, partition->leaderEpoch,
                  Era::of(*image).stamp(context.store.shard().random().next())};
  head.manifest = next.key();
  const Result<ManifestRef> stored = co_await putManifest(context.store, std::move(next));
  if (!stored) co_return stored.failure();
  planner::AlterTierRequest request{.broker = partition->leader, .partitions = {{id, partition->leaderEpoch, head}}};
  const auto response = co_await context.controller.alterTier(std::move(request));
  co_return response ? response->partitions.at(0).result : Result<void>(response.failure());
}

}  // namespace

Co<Result<std::vector<ManifestRef>>> manifestsOf(RestoreContext& context, metadata::TopicRef topic) {
  std::vector<ManifestRef> manifests(topic->partitions.size());
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  auto load = [&](size_t i) -> Co<Result<void>> {
    const Result<ManifestRef> manifest = co_await manifestOfHead(context, {topic->id, static_cast<int32_t>(i)});
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (manifest) manifests[i] = *manifest;
    co_return Result<void>();
  };
  const Result<void> loaded = co_await inParallel(manifests.size(), load);
  if (!loaded) co_return loaded.failure();
  co_return manifests;
}

void ObjectUse::add(const Manifest& manifest) {
  for (const ObjectEntry& object : manifest.objects) reads.insert(object.folder.topic);
  for (const Folder& folder : manifest.adopted) deletes.insert(folder.topic);
}

Co<Result<std::map<std::string, ObjectUse>>> objectUses(RestoreContext& context, const MetadataCopy& copy,
                                                        TopicId source) {
  // The source cluster has already kept its topics apart. Without this, a restore of n topics would need n * n reads.
  std::set<uint64_t> siblings;
  for (const MetadataCopy::CopiedTopic& topic : copy.topics)
    if (topic.topicId != source) siblings.insert(halfOfId(topic.topicId, 0));
  const metadata::ImageRef image = context.feed.image();
  std::map<std::string, ObjectUse> uses;
  for (const auto& entry : image->topics()) {
    const metadata::TopicRef& topic = entry.second;
    const bool mayBeRestored =
        !topic->partitions.empty() && topic->partitions[0]->leaderEpoch >= LeaderEpoch(kRestoreEpochMargin);
    if (!mayBeRestored || siblings.contains(sourceHalfOf(topic->id))) continue;
    const Result<std::vector<ManifestRef>> manifests = co_await manifestsOf(context, topic);
    if (!manifests) co_return manifests.failure();
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      if (const ManifestRef& manifest = (*manifests)[index]) {
        uses[topic->name].add(*manifest);
      } else if (isRestoredFrom(topic->id, source) && !image->tierHead({topic->id, index})->isEmpty()) {
        uses[topic->name].reads.insert(source);  // its lost manifest may come back
      }
    }
  }
  for (const auto& entry : image->keptTopics()) {
    const metadata::KeptTopic& kept = *entry.second;
    if (kept.topic->partitions[0]->leaderEpoch < LeaderEpoch(kRestoreEpochMargin) ||
        siblings.contains(sourceHalfOf(entry.first)))
      continue;
    const std::string name = fmt::format("{0} (deleted, but kept until: mq topic erase-deleted {0})", kept.topic->name);
    for (const auto& head : kept.tierHeads) {
      if (head.second->manifest.empty()) continue;
      const Result<ManifestRef> manifest = co_await loadManifest(context.store, head.second->manifest);
      if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
      if (manifest) uses[name].add(**manifest);
    }
  }
  co_return uses;
}

Result<void> checkNotShared(const ObjectUse& use, const std::map<std::string, ObjectUse>& others) {
  const auto deletesFrom = [](const ObjectUse& deleter, const ObjectUse& reader) {
    return std::ranges::any_of(deleter.deletes, [&](const TopicId& id) { return reader.reads.contains(id); });
  };
  for (const auto& [name, other] : others) {
    if (!deletesFrom(use, other) && !deletesFrom(other, use)) continue;
    return failure(Error::topicAlreadyExists,
                   "topic {} was restored from the same objects, and --adopt lets one topic delete them", name);
  }
  return {};
}

metadata::TierHead restoredPart(const metadata::TierHead& head, const Manifest* manifest, LeaderEpoch sourceEpoch) {
  metadata::TierHead restored{.start = head.start, .end = head.start};
  if (manifest == nullptr) return restored;
  // Compaction moves restored records into the partition's own folder, but they keep their leader epochs.
  const auto ownEpoch = std::ranges::find_if(manifest->epochs, [&](const storage::EpochStart& epoch) {
    return int64_t{epoch.epoch.value()} - sourceEpoch.value() >= kRestoreEpochMargin;
  });
  restored.end = std::max(head.start, ownEpoch == manifest->epochs.end() ? manifest->end() : ownEpoch->start);
  for (const ObjectEntry& object : manifest->objects) {
    if (object.folder != manifest->folder) restored.end = std::max(restored.end, object.offsets.end);
    if (object.offsets.end <= head.start || object.offsets.first >= restored.end) continue;
    restored.bytes += static_cast<int64_t>(object.bytes);
    restored.maxTimestamp = std::max(restored.maxTimestamp, object.maxTimestamp);
  }
  return restored;
}

Result<void> checkAdoptable(const Manifest* own, OffsetRange restored, const PartitionPlan& source) {
  const auto refuse = [&](std::string_view reason) {
    return failure(
        Error::policyViolation,
        "partition {} cannot adopt the old objects: {}. Leave out --adopt; to read them, restore with --as NAME",
        source.manifest->folder.partition, reason);
  };
  if (own == nullptr) return refuse("it does not use them");
  if (source.offsets.end > restored.end) return refuse("the old cluster has uploaded more records since the restore");
  for (const ObjectEntry& object : own->objects) {
    if (object.folder == own->folder || object.offsets.end <= std::max(restored.first, source.offsets.first)) continue;
    const ObjectEntry* present = source.manifest->objectAt(object.offsets.first);
    if (present == nullptr || present->metaKey() != object.metaKey())
      return refuse("the old cluster has compacted them since the restore");
  }
  return {};
}

Co<Result<void>> adoptFolders(RestoreContext& context, TopicIdPartition id, std::vector<Folder> folders) {
  Shard& shard = context.store.shard();
  Backoff backoff(50ms, 2s);
  for (int attempt = 1;; ++attempt) {
    const Result<void> adopted = co_await proposeAdoption(context, id, folders);
    if (adopted) co_return adopted;
    if (attempt == kAdoptionAttemptsMax || adopted.errorCode() == Error::kafkaStorageError) {
      co_return failure(adopted.errorCode(), "partition {} cannot adopt its objects: {}. Repeat the command",
                        id.partition, adopted.failure().message);
    }
    co_await shard.after(backoff.next(shard.random()));
  }
}

}  // namespace mq::tier
