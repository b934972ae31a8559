#include "tier/restore/partition.h"

#include <algorithm>

#include "base/wording.h"
#include "record/builder.h"
#include "storage/producer_state.h"
#include "tier/era.h"

namespace mq::tier {
namespace {

struct CheckedManifest {
  PartitionPlan plan;
  std::optional<Failure> defect;  // the first one
};

// The key of the object's first part that is missing or has the wrong size. Empty: none.
std::string missingKeyOf(const ObjectEntry& object, const TopicListings::Sizes& sizes) {
  const auto log = sizes.find(object.logKey());
  if (object.bytes > 0 && (log == sizes.end() || log->second != object.bytes)) return object.logKey();
  return sizes.contains(object.metaKey()) ? "" : object.metaKey();
}

// Finds the objects of the manifest that are missing or have the wrong size.
Co<Result<CheckedManifest>> checkManifest(StoreClient& store, TopicListings& listings, ManifestRef manifest,
                                          Offset knownStart, bool skipMissing) {
  CheckedManifest checked;
  PartitionPlan& plan = checked.plan;
  const Offset start = std::max({knownStart, manifest->start, manifest->hiddenEnd});
  plan.offsets = {start, std::max(start, manifest->end())};
  if (plan.offsets.first == plan.offsets.end) co_return checked;
  plan.manifest = manifest;
  for (const ObjectEntry& object : manifest->objects) {
    if (object.offsets.end <= start) continue;
    const auto sizes = co_await listings.of(object.folder.cluster, object.folder.topic);
    if (!sizes) co_return sizes.failure();
    const std::string missing = missingKeyOf(object, **sizes);
    if (missing.empty()) continue;
    plan.lostObjects.try_emplace(object.offsets.first);
    const std::string what = fmt::format("object {} in {} is missing or has the wrong size", missing, store.url());
    plan.notes.push_back(
        fmt::format("offsets {} to {} are lost: {}", object.offsets.first, object.offsets.end - 1, what));
    if (!checked.defect) checked.defect = Failure(Error::resourceNotFound, what);
  }
  // A listing also shows archived objects, and a lifecycle rule archives the oldest first.
  const auto oldest = std::ranges::find_if(manifest->objects, [&](const ObjectEntry& object) {
    return object.offsets.end > start && object.bytes > 0 && !plan.lostObjects.contains(object.offsets.first);
  });
  if (oldest != manifest->objects.end()) {
    const Result<Buffer> byte = co_await store.get(oldest->logKey(), 0, 1);
    if (!byte && !skipMissing)
      co_return failure(byte.failure().error, "{}. To restore anyway, add --skip-missing", byte.failure().message);
    // It may become readable again, so it gets no gap.
    if (!byte) plan.notes.push_back(fmt::format("an unreadable object stays in the topic: {}", byte.failure().message));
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

// Whether the cluster has found a copy of itself, or the operator has claimed the store since the attempt.
bool suggestsRollback(const std::vector<Mark>& marks, const Attempt& attempt) {
  return std::ranges::any_of(marks, [&](const Mark& mark) {
    const Era era{.takeOver = static_cast<uint64_t>(mark.number / kClaimsPerEra)};
    return mark.kind == MarkKind::copied || (mark.kind == MarkKind::claim && era.isClaimedSince(attempt));
  });
}

bool mayBeLostCommit(const MetadataCopy::CopiedPartition& copied, const Attempt& attempt) {
  constexpr int64_t kRecoveryEpochs = 1'000'000;  // each round of recovery skips more
  return attempt.epoch.value() + kRecoveryEpochs <= copied.leaderEpoch;
}

// An attempt that is older than an empty head has deleted records, unless a rebuilt quorum has lost its commit.
bool hasDeletedRecords(const MetadataCopy::CopiedPartition& copied, const Attempt& attempt) {
  return copied.start >= copied.end && !mayBeLostCommit(copied, attempt) && attempt.sequence <= copied.sequence;
}

// Describes the tiered records that the plan lacks, if any. `sequence` is that of its manifest, if one was usable.
std::string findLeftOut(std::string_view url, const TopicListings::Sizes& listing, const PartitionSource& source,
                        OffsetRange planned, std::optional<int64_t> sequence) {
  const MetadataCopy::CopiedPartition& copied = source.copied;
  const std::string folder = folderPrefix(source.folder);
  if (copied.start < copied.end && (!sequence || (*sequence < copied.sequence && planned.end < Offset(copied.end)))) {
    return fmt::format("offsets {} to {} were tiered, but {} has no manifest for them below {}",
                       sequence ? planned.end : Offset(copied.start), copied.end - 1, url, folder);
  }
  size_t count = 0;
  Offset first(INT64_MAX);
  int64_t newest = 0;
  for (auto at = listing.lower_bound(folder); at != listing.end() && at->first.starts_with(folder); ++at) {
    const std::optional<ParsedKey> key = parseKey(at->first);
    if (!key || hasDeletedRecords(copied, key->attempt)) continue;
    newest = std::max(newest, key->attempt.sequence);
    if (key->kind != KeyKind::log || (sequence && key->attempt.sequence <= *sequence)) continue;
    const bool isNext = sequence && key->attempt.sequence - 1 == *sequence;
    if (isNext && planned.first < planned.end && key->offset < planned.end) continue;  // of a compaction
    ++count;
    first = std::min(first, key->offset);
  }
  // A leader begins an attempt only after the one before it was committed.
  const bool skipsCommit = newest - 1 > sequence.value_or(copied.sequence);
  if (count == 0 && !skipsCommit) return {};
  if (count == 0) {
    return fmt::format(
        "records from offset {} may have been tiered: {} has objects below {} that are newer than "
        "any usable manifest",
        planned.end, url, folder);
  }
  return fmt::format(
      "no usable manifest lists {} with records from offset {} below {} in {}; an upload was "
      "interrupted, or the store was copied while it changed",
      counted(count, "object"), first, folder, url);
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

// `aborted` are the transactions that overlap the object before. Their markers must not be lost with this one.
Placeholder placeholderFor(const ObjectEntry& object, const Manifest& manifest,
                           const std::vector<storage::AbortedTransaction>& aborted) {
  Placeholder placeholder{.meta = {.offsets = object.offsets}};
  std::map<Offset, Buffer> batches;
  for (const storage::AbortedTransaction& transaction : aborted) {
    if (transaction.last < object.offsets.first) continue;
    placeholder.meta.aborted.push_back(transaction);
    if (transaction.last >= object.offsets.end) continue;
    batches[transaction.last] =
        record::endTxnMarker(record::ControlType::abort, transaction.producer, 0, 0, kNoTimestamp, transaction.last);
  }
  // A consumer advances only to the end of a batch, so the log must not end in a gap.
  if (const Offset last = object.offsets.end - 1; object.offsets.end == manifest.end()) {
    record::BatchBuilder empty({.baseOffset = last});
    empty.setLastOffset(last);
    record::Workspace workspace;
    batches.emplace(last, empty.build(workspace));
  }
  for (auto& [offset, batch] : batches) {
    record::setLeaderEpoch(batch, storage::epochAt(manifest.epochs, offset));
    placeholder.meta.addBatch(batch);
    placeholder.batches.insert(placeholder.batches.end(), batch.begin(), batch.end());
  }
  return placeholder;
}

Co<Result<void>> replaceLostObjects(StoreClient& store, PartitionPlan& plan) {
  if (plan.lostObjects.empty()) co_return Result<void>();
  Manifest manifest = *plan.manifest;
  std::vector<storage::AbortedTransaction> aborted;
  const ObjectEntry* before = nullptr;  // if it is not lost
  for (ObjectEntry& object : manifest.objects) {
    const auto lost = plan.lostObjects.find(object.offsets.first);
    if (lost == plan.lostObjects.end()) {
      before = &object;
      continue;
    }
    if (before != nullptr) {
      const Result<ObjectMeta> meta = co_await loadMeta(store, *before);
      if (meta.errorCode() == Error::kafkaStorageError) co_return meta.failure();
      if (meta) aborted = meta->aborted;
      before = nullptr;
    }
    lost->second = placeholderFor(object, manifest, aborted);
    object.bytes = lost->second.batches.size();
    object.maxTimestamp = kNoTimestamp;
  }
  plan.manifest = std::make_shared<const Manifest>(std::move(manifest));
  co_return Result<void>();
}

}  // namespace

Co<Result<const TopicListings::Sizes*>> TopicListings::of(Uuid cluster, TopicId topic) {
  const std::string prefix = topicPrefix(cluster, topic);
  if (!byPrefix_.contains(prefix)) {
    const auto listing = co_await store_.list(prefix);
    if (!listing) co_return listing.failure();
    Sizes sizes;
    for (const plugin::ObjectInfo& object : *listing) sizes.emplace(object.key, object.size);
    byPrefix_.emplace(prefix, std::move(sizes));
  }
  co_return &byPrefix_.at(prefix);
}

Co<std::string> describeLostObjects(StoreClient& store, TopicListings& listings, metadata::TierHead head,
                                    OffsetRange needed) {
  const auto unknown = [&](const Failure& why) {
    return fmt::format("offsets {} to {} may be missing from the tiered store ({})", needed.first, needed.end - 1,
                       why.message);
  };
  const Result<ManifestRef> manifest = co_await loadManifestToRead(store, std::move(head), nullptr);
  if (!manifest) co_return unknown(manifest.failure());
  std::optional<OffsetRange> lost;
  size_t count = 0;
  for (const ObjectEntry& object : (*manifest)->objects) {
    if (object.offsets.end <= needed.first || object.offsets.first >= needed.end) continue;
    const auto sizes = co_await listings.of(object.folder.cluster, object.folder.topic);
    if (!sizes) co_return unknown(sizes.failure());
    if (missingKeyOf(object, **sizes).empty()) continue;
    lost = OffsetRange{lost ? lost->first : object.offsets.first, object.offsets.end};
    ++count;
  }
  if (!lost) co_return std::string();
  co_return fmt::format("the tiered store lacks {} between the offsets {} and {}", counted(count, "object"),
                        lost->first, lost->end - 1);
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
  std::optional<PartitionPlan> chosen;
  std::optional<int64_t> chosenSequence;
  std::optional<Failure> defect;
  LeaderEpoch highestEpoch(source.copied.leaderEpoch);
  ProducerId nextProducerId{0};

  const std::vector<std::string> keys = manifestsByAge(**listing, source.folder);
  for (const std::string& key : keys) {
    const Attempt attempt = parseKey(key).value_or(ParsedKey()).attempt;
    highestEpoch = std::max(highestEpoch, attempt.epoch);
    if (chosen || hasDeletedRecords(source.copied, attempt)) continue;
    const Result<ManifestRef> manifest = co_await loadManifest(store, key);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (!manifest) {
      defect = defect.value_or(manifest.failure());
      continue;
    }
    nextProducerId = std::max(nextProducerId, (*manifest)->nextProducerId);
    // A later manifest has its own start. After a rollback, the copied one may have passed other records.
    Offset start = attempt.sequence > source.copied.sequence ? Offset(0) : knownStart;
    if (attempt.sequence - 1 == source.copied.sequence && !mayBeLostCommit(source.copied, attempt) &&
        std::max((*manifest)->start, (*manifest)->hiddenEnd) < knownStart) {
      const Result<std::vector<Mark>> marks = co_await listMarks(store, markPrefix(source.folder.cluster));
      if (!marks) co_return marks.failure();
      if (!suggestsRollback(*marks, attempt)) start = knownStart;  // a trim has overtaken the upload
    }
    Result<CheckedManifest> checked = co_await checkManifest(store, listings, *manifest, start, source.skipMissing);
    if (!checked) co_return checked.failure();
    if (!checked->defect || source.skipMissing) {
      chosen = std::move(checked->plan);
      chosenSequence = attempt.sequence;
    } else if (!defect) {
      defect = checked->defect;
    }
  }

  const Offset knownEnd(std::max(source.copied.start, source.copied.end));
  PartitionPlan plan = chosen.value_or(PartitionPlan{.offsets = {knownEnd, knownEnd}});
  plan.leftOut = findLeftOut(store.url(), **listing, source, plan.offsets, chosenSequence);
  if (!source.skipMissing && ((!chosen && defect) || !plan.leftOut.empty())) {
    const Failure why = defect ? *defect : Failure(Error::resourceNotFound, plan.leftOut);
    co_return failure(
        why.error, "{}. To restore the other records, add --skip-missing; with --dry-run it lists all that is left out",
        why.message);
  }
  if (defect) plan.notes.push_back(fmt::format("the newest manifest was not usable: {}", defect->message));
  if (!plan.leftOut.empty()) plan.notes.push_back("records are left out: " + plan.leftOut);
  noteCutTransactions(plan);
  const Result<void> replaced = co_await replaceLostObjects(store, plan);
  if (!replaced) co_return replaced.failure();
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
    if (object.offsets.end <= head.start) continue;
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
  manifest.hiddenEnd = Offset(0);
  manifest.pages.clear();
  std::erase_if(manifest.objects, [&](const ObjectEntry& object) { return object.offsets.end <= head.start; });

  for (ObjectEntry& object : manifest.objects) {
    const auto lost = plan.lostObjects.find(object.offsets.first);
    if (lost == plan.lostObjects.end()) continue;
    object.folder = target.folder;
    object.attempt = manifest.attempt;
    Result<void> stored = co_await store.put(object.metaKey(), encodeMeta(lost->second.meta));
    if (stored && object.bytes > 0) stored = co_await store.put(object.logKey(), lost->second.batches);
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
