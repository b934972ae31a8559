// The objects of tiered storage, and their encodings. Pure.
//
// A .log object holds plain record batches. Every other object is an envelope, big endian:
//
//   @0 magic, 4 bytes   @4 int16 version   @6 uint32 CRC-32C of the body   @10 body
//
// Decoders accept any bytes. They fail with corruptMessage, or with unsupportedVersion for a later format.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "storage/leader_epochs.h"
#include "storage/transaction_index.h"
#include "tier/keys.h"

namespace mq::tier {

// An object or a chunk is larger than its limit only if it consists of one batch.
inline constexpr uint64_t kObjectBytesMax = 128_MiB;
inline constexpr uint32_t kChunkBytesMax = 4_MiB;

Buffer sealEnvelope(std::string_view magic, Bytes body);
Result<Bytes> openEnvelope(std::string_view magic, Bytes object);

// --- manifest

// A .log object with its .meta. Compaction may leave gaps within `offsets`, and even no bytes; then no .log exists.
struct ObjectEntry {
  Folder folder;
  Attempt attempt;
  OffsetRange offsets;
  uint64_t bytes = 0;
  WallMs maxTimestamp = kNoTimestamp;
  WallMs ageFrom = kNoTimestamp;  // retention.ms counts from this time

  std::string logKey() const { return tier::logKey(folder, attempt, offsets.first); }
  std::string metaKey() const { return tier::metaKey(folder, attempt, offsets.first); }
  friend bool operator==(const ObjectEntry&, const ObjectEntry&) = default;
};

// A run of a manifest's objects that is stored apart, in the manifest's folder, and shared by later manifests.
struct Page {
  Attempt attempt;
  OffsetRange offsets;
  uint32_t crc = 0;  // of the whole page object
  friend bool operator==(const Page&, const Page&) = default;
};

// What one partition has in the store. A manifest never changes; the partition's head names the current one.
struct Manifest {
  Folder folder;
  Attempt attempt;
  std::string topicName;
  int32_t partitionCount = 0;
  WallMs written = kNoTimestamp;
  ProducerId nextProducerId{0};  // of the cluster, when the manifest was written
  Offset start{0};               // the log start then; it may lie inside the first object
  Offset hiddenEnd{0};           // clients saw no record below it then; 0: the partition hid nothing
  Offset compactedEnd{0};
  std::vector<ObjectEntry> objects;         // ascending, without gap or overlap
  std::vector<Page> pages;                  // the stored form of the oldest objects; putManifest() maintains it
  std::vector<storage::EpochStart> epochs;  // of [start, end())
  Folder snapshotFolder;                    // of the snapshot at end()
  Attempt snapshotAttempt;
  // Folders of an earlier cluster or topic that this partition owns: the sweep also deletes their unused objects.
  std::vector<Folder> adopted;

  Offset end() const { return objects.empty() ? start : objects.back().offsets.end; }
  uint64_t bytes() const;
  const ObjectEntry* objectAt(Offset offset) const;  // null: outside the objects
  std::string key() const { return manifestKey(folder, attempt); }
  std::string snapshotKey() const { return tier::snapshotKey(snapshotFolder, snapshotAttempt, end()); }
  std::set<std::string> keys() const;  // all that it needs, its own included
  friend bool operator==(const Manifest&, const Manifest&) = default;
};

// The encoded manifest leaves out the objects that its pages hold, so a decoded one lacks them. See objects.h.
Buffer encodeManifest(const Manifest& manifest);
Result<Manifest> decodeManifest(Bytes object);
Buffer encodePage(std::span<const ObjectEntry> objects);
Result<std::vector<ObjectEntry>> decodePage(Bytes object);

struct NewPage {
  std::string key;
  Buffer bytes;
};
// Makes manifest.pages fit manifest.objects. Unchanged pages stay. The result must be stored before the manifest.
std::vector<NewPage> repage(Manifest& manifest, size_t pageObjects = 256);

// --- .meta

// Whole batches of an object: the unit of downloads and of the cache.
struct Chunk {
  Offset end;  // after its last record
  uint64_t position = 0;
  uint32_t bytes = 0;
  WallMs maxTimestamp = kNoTimestamp;
  uint32_t crc = 0;  // CRC-32C of all bytes, so it also covers offsets and epochs, which a batch's CRC does not
  friend bool operator==(const Chunk&, const Chunk&) = default;
};

struct ObjectMeta {
  OffsetRange offsets;
  std::vector<Chunk> chunks;
  std::vector<storage::AbortedTransaction> aborted;  // all that overlap `offsets`, also those with a later marker

  // Adds the object's next batch, which is whole and which the caller has validated. It does not change `offsets`.
  void addBatch(Bytes batch, uint32_t chunkBytesMax = kChunkBytesMax);
  uint64_t bytes() const { return chunks.empty() ? 0 : chunks.back().position + chunks.back().bytes; }
  WallMs maxTimestamp() const;
  friend bool operator==(const ObjectMeta&, const ObjectMeta&) = default;
};

Buffer encodeMeta(const ObjectMeta& meta);
Result<ObjectMeta> decodeMeta(Bytes object);

// --- .snapshot

struct Snapshot {
  Offset end;
  Buffer producers;  // as storage::ProducerState encodes them
  // The transactions that are open at `end` and were aborted later. All other open ones were committed.
  std::vector<storage::AbortedTransaction> aborted;
  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

Buffer encodeSnapshot(const Snapshot& snapshot);
Result<Snapshot> decodeSnapshot(Bytes object);

}  // namespace mq::tier
