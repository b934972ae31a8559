#include "tier/restore_partition.h"

#include "storage/producer_state.h"

namespace mq::tier {
namespace {

struct CheckedManifest {
  PartitionPlan plan;
  std::optional<Failure> defect;  // the first one
};

// Finds the objects of the manifest that are missing or have the wrong size.
Co<Result<CheckedManifest>> checkManifest(StoreClient& store, TopicListings& listings, ManifestRef manifest,
                                          Offset knownStart) {
  CheckedManifest checked;
  PartitionPlan& plan = checked.plan;
  const Offset start = std::max(knownStart, manifest->start);
  plan.offsets = {start, std::max(start, manifest->end())};
  if (plan.offsets.first == plan.offsets.end) co_return checked;
  plan.manifest = manifest;
  for (const ObjectEntry& object : manifest->objects) {
    if (object.offsets.end <= start) continue;
    const auto sizes = co_await listings.of(object.folder.cluster, object.folder.topic);
    if (!sizes) co_return sizes.failure();
    const auto log = (*sizes)->find(object.logKey());
    const bool hasLog = object.bytes == 0 || (log != (*sizes)->end() && log->second == object.bytes);
    if (hasLog && (*sizes)->contains(object.metaKey())) continue;
    plan.lostObjects.insert(object.offsets.first);
    const std::string what = fmt::format("object {} in {} is missing or has the wrong size",
                                         hasLog ? object.metaKey() : object.logKey(), store.url());
    plan.notes.push_back(
        fmt::format("offsets {} to {} are lost: {}", object.offsets.first, object.offsets.end - 1, what));
    if (!checked.defect) checked.defect = Failure(Error::resourceNotFound, what);
  }
  Result<Snapshot> snapshot = co_await loadSnapshot(store, manifest);
  if (snapshot.errorCode() == Error::kafkaStorageError) co_return snapshot.failure();
  if (snapshot) {
    plan.snapshot = std::move(*snapshot);
  } else {
    plan.notes.push_back(fmt::format("open transactions get no marker: {}", snapshot.failure().message));
    if (!checked.defect) checked.defect = snapshot.failure();
  }
  co_return checked;
}

// The new cluster may have given the old producers' ids to new producers, whose batches must not count as duplicates.
// So only open transactions are kept, for the first leader to end, and with a sequence that 0 continues.
Buffer keepOpenTransactions(Bytes producers) {
  storage::ProducerState before, after;
  if (!before.decodeSnapshot(producers)) return after.encodeSnapshot();
  for (const auto& [id, producer] : before.producers()) {
    if (!producer.inTransaction()) continue;
    after.apply(storage::ProducerBatch{.producer = id,
                                       .epoch = producer.epoch,
                                       .firstSequence = INT32_MAX,
                                       .lastSequence = INT32_MAX,
                                       .firstOffset = producer.transactionFirst,
                                       .lastOffset = producer.transactionFirst,
                                       .timestamp = producer.timestamp,
                                       .transactional = true});
  }
  return after.encodeSnapshot();
}

void noteCutTransactions(PartitionPlan& plan) {
  storage::ProducerState state;
  if (!plan.snapshot || !state.decodeSnapshot(plan.snapshot->producers)) return;
  for (const auto& [id, producer] : state.producers()) {
    const bool isAborted = std::ranges::count(plan.snapshot->aborted, id, &storage::AbortedTransaction::producer) > 0;
    if (!producer.inTransaction() || isAborted) continue;
    plan.notes.push_back(
        fmt::format("the committed transaction of producer {} from offset {} may lack its last records", id,
                    producer.transactionFirst));
  }
}

bool isKeptByRestore(const PartitionPlan& plan, const ObjectEntry& object) {
  return object.offsets.end > plan.offsets.first && !plan.lostObjects.contains(object.offsets.first);
}

}  // namespace

Co<Result<const TopicListings::Sizes*>> TopicListings::of(Uuid cluster, TopicId topic) {
  const std::string prefix = topicPrefix(cluster, topic);
  if (!byPrefix_.contains(prefix)) {
    const auto listing = co_await store_.list(prefix, timeout_);
    if (!listing) co_return listing.failure();
    Sizes sizes;
    for (const plugin::ObjectInfo& object : *listing) sizes.emplace(object.key, object.size);
    byPrefix_.emplace(prefix, std::move(sizes));
  }
  co_return &byPrefix_.at(prefix);
}

std::vector<std::string> manifestsByAge(const TopicListings::Sizes& listing, const Folder& folder) {
  const std::string prefix = folderPrefix(folder) + "manifest/";
  std::vector<std::string> keys;
  for (auto at = listing.lower_bound(prefix); at != listing.end() && at->first.starts_with(prefix); ++at) {
    if (parseKey(at->first)) keys.push_back(at->first);
  }
  std::ranges::reverse(keys);
  return keys;
}

Co<Result<PartitionPlan>> planPartition(StoreClient& store, TopicListings& listings, PartitionSource source) {
  const auto listing = co_await listings.of(source.folder.cluster, source.folder.topic);
  if (!listing) co_return listing.failure();
  const Offset knownStart(source.copied.start);
  const bool wasEmpty = source.copied.start >= source.copied.end;
  std::optional<PartitionPlan> chosen;
  std::optional<Failure> defect;
  LeaderEpoch highestEpoch(source.copied.leaderEpoch);
  ProducerId nextProducerId{0};

  const std::vector<std::string> keys = manifestsByAge(**listing, source.folder);
  for (const std::string& key : keys) {
    const Attempt attempt = parseKey(key).value_or(ParsedKey()).attempt;
    highestEpoch = std::max(highestEpoch, attempt.epoch);
    // An older manifest than an empty head lists deleted records.
    if (chosen || (wasEmpty && attempt.sequence <= source.copied.sequence)) continue;
    const Result<ManifestRef> manifest = co_await loadManifest(store, key);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (!manifest) {
      defect = defect.value_or(manifest.failure());
      continue;
    }
    nextProducerId = std::max(nextProducerId, (*manifest)->nextProducerId);
    Result<CheckedManifest> checked = co_await checkManifest(store, listings, *manifest, knownStart);
    if (!checked) co_return checked.failure();
    if (!checked->defect || source.skipMissing) {
      chosen = std::move(checked->plan);
    } else if (!defect) {
      defect = checked->defect;
    }
  }

  if (!chosen && !defect && !wasEmpty) {
    defect = failure(Error::resourceNotFound, "offsets {} to {} were tiered, but {} has no manifest below {}",
                     knownStart, source.copied.end - 1, store.url(), folderPrefix(source.folder));
  }
  if (!chosen && defect && !source.skipMissing) {
    co_return failure(defect->error, "{}. To restore the other records, add --skip-missing", defect->message);
  }
  const Offset knownEnd(std::max(source.copied.start, source.copied.end));
  PartitionPlan plan = chosen.value_or(PartitionPlan{.offsets = {knownEnd, knownEnd}});
  if (defect) plan.notes.push_back(fmt::format("the newest manifest was not usable: {}", defect->message));
  noteCutTransactions(plan);
  plan.highestEpoch = highestEpoch;
  plan.nextProducerId = nextProducerId;
  co_return plan;
}

metadata::TierHead headOf(const PartitionPlan& plan) {
  metadata::TierHead head{
      .sequence = plan.offsets.end > Offset(0) ? 1 : 0, .start = plan.offsets.first, .end = plan.offsets.end};
  if (plan.manifest == nullptr) return head;
  head.sequence = plan.manifest->attempt.sequence + 1;
  head.compactedEnd = plan.manifest->compactedEnd;
  for (const storage::EpochStart& epoch : plan.manifest->epochs) {
    if (epoch.start < head.end) head.lastEpoch = epoch.epoch;
  }
  for (const ObjectEntry& object : plan.manifest->objects) {
    if (!isKeptByRestore(plan, object)) continue;
    head.bytes += static_cast<int64_t>(object.bytes);
    head.maxTimestamp = std::max(head.maxTimestamp, object.maxTimestamp);
  }
  return head;
}

Co<Result<metadata::TierHead>> writePartition(StoreClient& store, const PartitionPlan& plan, PartitionTarget target) {
  metadata::TierHead head = headOf(plan);
  if (plan.manifest == nullptr) co_return head;
  Manifest manifest = *plan.manifest;
  manifest.adopted.push_back(manifest.folder);
  if (!target.adopts) manifest.adopted.clear();
  manifest.folder = manifest.snapshotFolder = target.folder;
  manifest.attempt = manifest.snapshotAttempt = {head.sequence, target.leaderEpoch, store.shard().random().next()};
  manifest.topicName = target.topicName;
  manifest.partitionCount = target.partitionCount;
  manifest.written = store.shard().wallNow();
  manifest.nextProducerId = target.nextProducerId;
  manifest.start = head.start;
  manifest.pages.clear();
  std::erase_if(manifest.objects, [&](const ObjectEntry& object) { return object.offsets.end <= head.start; });

  // A lost object becomes an empty one, whose offsets readers skip.
  for (ObjectEntry& object : manifest.objects) {
    if (isKeptByRestore(plan, object)) continue;
    object = {target.folder, manifest.attempt, object.offsets, 0, kNoTimestamp, object.ageFrom};
    const Buffer meta = encodeMeta({.offsets = object.offsets});
    const Result<void> stored = co_await store.put(object.metaKey(), meta);
    if (!stored) co_return stored.failure();
  }
  Snapshot snapshot = plan.snapshot.value_or(Snapshot{.end = head.end});
  snapshot.producers = keepOpenTransactions(snapshot.producers);
  const Result<void> stored = co_await store.put(manifest.snapshotKey(), encodeSnapshot(snapshot));
  if (!stored) co_return stored.failure();
  const Result<ManifestRef> written = co_await putManifest(store, std::move(manifest));
  if (!written) co_return written.failure();
  head.manifest = (*written)->key();
  co_return head;
}

}  // namespace mq::tier
