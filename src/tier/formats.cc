#include "tier/formats.h"

#include <algorithm>
#include <map>

#include "base/crc32c.h"
#include "base/wording.h"
#include "record/batch.h"

namespace mq::tier {
namespace {

constexpr int16_t kFormatVersion = 1;
constexpr std::string_view kManifestMagic = "MQTM";
constexpr std::string_view kPageMagic = "MQTP";
constexpr std::string_view kMetaMagic = "MQTI";
constexpr std::string_view kSnapshotMagic = "MQTS";

// Each format lists its fields once, in a fieldsOf() that both FieldWriter and FieldReader run.
template <class T, class U>
concept ViewOf = std::same_as<std::remove_const_t<T>, U>;

void fieldsOf(auto& io, ViewOf<OffsetRange> auto& v) { io(v.first, v.end); }
void fieldsOf(auto& io, ViewOf<Folder> auto& v) { io(v.cluster, v.topic, v.partition); }
void fieldsOf(auto& io, ViewOf<Attempt> auto& v) { io(v.sequence, v.epoch, v.random); }
void fieldsOf(auto& io, ViewOf<storage::EpochStart> auto& v) { io(v.epoch, v.start); }
void fieldsOf(auto& io, ViewOf<storage::AbortedTransaction> auto& v) { io(v.producer, v.first, v.last, v.lastStable); }
void fieldsOf(auto& io, ViewOf<Page> auto& v) { io(v.attempt, v.offsets, v.crc); }
void fieldsOf(auto& io, ViewOf<Chunk> auto& v) { io(v.end, v.position, v.bytes, v.maxTimestamp, v.crc); }
void fieldsOf(auto& io, ViewOf<ObjectMeta> auto& v) { io(v.offsets, v.chunks, v.aborted); }
void fieldsOf(auto& io, ViewOf<Snapshot> auto& v) { io(v.end, v.producers, v.aborted); }
void fieldsOf(auto& io, ViewOf<ObjectEntry> auto& v) {
  io(v.folder, v.attempt, v.offsets, v.bytes, v.maxTimestamp, v.ageFrom);
}
void fieldsOf(auto& io, ViewOf<Manifest> auto& v) {
  io(v.folder, v.attempt, v.topicName, v.partitionCount, v.written, v.nextProducerId, v.start, v.compactedEnd);
  io(v.pages, v.objects, v.epochs, v.snapshotFolder, v.snapshotAttempt, v.adopted);
  io.last(v.hiddenEnd);
}

// Integers have their own width. A list or string is a uint32 count and its items.
struct FieldWriter {
  ByteWriter out;

  void operator()(const auto&... fields) { (write(fields), ...); }
  // A last field that is left out if it is 0. Releases up to 0.9.0 refuse an object that has it.
  void last(Offset field) {
    if (field != Offset(0)) write(field);
  }

  template <class T>
  void write(const T& field) {
    if constexpr (std::is_integral_v<T>) {
      std::array<uint8_t, sizeof(T)> bytes{};
      storeBigEndian(bytes.data(), field);
      out.bytes(bytes);
    } else if constexpr (std::is_same_v<T, Uuid>) {
      out.uuid(field);
    } else if constexpr (requires { field.value(); }) {
      write(field.value());
    } else if constexpr (requires { field.size(); }) {
      out.uint32(static_cast<uint32_t>(field.size()));
      for (const auto& item : field) write(item);
    } else {
      fieldsOf(*this, field);
    }
  }
};

struct FieldReader {
  ByteReader in;

  void operator()(auto&... fields) { (read(fields), ...); }
  void last(Offset& field) {
    if (!in.ok() || in.atEnd()) return;
    read(field);
    if (field <= Offset(0)) in.fail();
  }

  template <class T>
  void read(T& field) {
    if constexpr (std::is_integral_v<T>) {
      const Bytes bytes = in.bytes(sizeof(T));
      field = bytes.empty() ? T() : loadBigEndian<T>(bytes.data());
    } else if constexpr (std::is_same_v<T, Uuid>) {
      field = in.uuid();
    } else if constexpr (requires { field.value(); }) {
      typename T::Value value = 0;
      read(value);
      field = T(value);
    } else if constexpr (requires { field.size(); }) {
      for (uint32_t left = in.uint32(); left > 0 && in.ok(); --left) {
        field.push_back({});
        read(field.back());
      }
    } else {
      fieldsOf(*this, field);
    }
  }
};

Buffer encodeObject(std::string_view magic, const auto& value) {
  Buffer body;
  FieldWriter{ByteWriter(body)}(value);
  return sealEnvelope(magic, body);
}

template <class T>
Result<T> decodeObject(std::string_view magic, Bytes object, bool (*isValid)(const T&)) {
  const Result<Bytes> body = openEnvelope(magic, object);
  if (!body) return body.failure();
  FieldReader reader{ByteReader(*body)};
  T value{};
  reader(value);
  if (!reader.in.ok() || !reader.in.atEnd()) return failure(Error::corruptMessage, "its length is wrong");
  if (!isValid(value)) return failure(Error::corruptMessage, "its offsets or sizes contradict each other");
  return value;
}

bool isAscending(OffsetRange range) { return range.first.value() >= 0 && range.first < range.end; }

// Whether the items continue each other's offsets, beginning at `next` if that is set. Moves `next` to their end.
bool isContiguous(const auto& items, std::optional<Offset>& next) {
  for (const auto& item : items) {
    if (!isAscending(item.offsets) || (next && item.offsets.first != *next)) return false;
    next = item.offsets.end;
  }
  return true;
}

bool isValidPage(const std::vector<ObjectEntry>& objects) {
  std::optional<Offset> next;
  return !objects.empty() && isContiguous(objects, next);
}

bool isValidManifest(const Manifest& manifest) {
  std::optional<Offset> next;
  const auto isOutOfOrder = [](const auto& a, const auto& b) { return a.epoch >= b.epoch || a.start > b.start; };
  return manifest.start.value() >= 0 && isContiguous(manifest.pages, next) && isContiguous(manifest.objects, next) &&
         std::ranges::adjacent_find(manifest.epochs, isOutOfOrder) == manifest.epochs.end() &&
         std::ranges::count(manifest.adopted, manifest.folder) == 0;
}

bool isValidMeta(const ObjectMeta& meta) {
  Offset end = meta.offsets.first;
  uint64_t position = 0;
  for (const Chunk& chunk : meta.chunks) {
    if (chunk.end <= end || chunk.position != position || chunk.bytes < record::Layout::kHeaderBytes) return false;
    end = chunk.end;
    position += chunk.bytes;
  }
  return isAscending(meta.offsets) && end <= meta.offsets.end;
}

bool isValidSnapshot(const Snapshot& snapshot) { return snapshot.end.value() >= 0; }

}  // namespace

Buffer sealEnvelope(std::string_view magic, Bytes body) {
  Buffer object;
  ByteWriter out(object);
  out.text(magic);
  out.int16(kFormatVersion);
  out.uint32(crc32c(body));
  out.bytes(body);
  return object;
}

Result<Bytes> openEnvelope(std::string_view magic, Bytes object) {
  ByteReader in(object);
  const std::string_view found = in.text(magic.size());
  const int16_t version = in.int16();
  const uint32_t crc = in.uint32();
  if (!in.ok()) return failure(Error::corruptMessage, "it has only {}", counted(object.size(), "byte"));
  if (found != magic) return failure(Error::corruptMessage, "it does not begin with {}", magic);
  if (version != kFormatVersion) {
    return failure(Error::unsupportedVersion, "it has format {}, and this mq reads format {}", version, kFormatVersion);
  }
  const Bytes body = in.rest();
  if (crc32c(body) != crc) return failure(Error::corruptMessage, "its checksum is wrong");
  return body;
}

uint64_t Manifest::bytes() const {
  uint64_t sum = 0;
  for (const ObjectEntry& object : objects) sum += object.bytes;
  return sum;
}

const ObjectEntry* Manifest::objectAt(Offset offset) const {
  const auto at = std::ranges::upper_bound(objects, offset, {}, [](const ObjectEntry& o) { return o.offsets.end; });
  return at == objects.end() || at->offsets.first > offset ? nullptr : &*at;
}

std::set<std::string> Manifest::keys() const {
  std::set<std::string> all{key()};
  if (!objects.empty()) all.insert(snapshotKey());
  for (const Page& page : pages) all.insert(pageKey(folder, page.attempt, page.offsets.first));
  for (const ObjectEntry& object : objects) {
    all.insert(object.metaKey());
    if (object.bytes > 0) all.insert(object.logKey());
  }
  return all;
}

Buffer encodeManifest(const Manifest& manifest) {
  if (manifest.pages.empty()) return encodeObject(kManifestMagic, manifest);
  Manifest stored = manifest;
  const Offset pagedEnd = manifest.pages.back().offsets.end;
  std::erase_if(stored.objects, [&](const ObjectEntry& object) { return object.offsets.end <= pagedEnd; });
  return encodeObject(kManifestMagic, stored);
}

Result<Manifest> decodeManifest(Bytes object) { return decodeObject(kManifestMagic, object, isValidManifest); }

Buffer encodePage(std::span<const ObjectEntry> objects) { return encodeObject(kPageMagic, objects); }

Result<std::vector<ObjectEntry>> decodePage(Bytes object) { return decodeObject(kPageMagic, object, isValidPage); }

std::vector<NewPage> repage(Manifest& manifest, size_t pageObjects) {
  std::map<Offset, Page> old;  // by end offset, which stays when retention shortens a page
  for (const Page& page : std::exchange(manifest.pages, {})) old.emplace(page.offsets.end, page);
  std::vector<NewPage> added;
  const std::span<const ObjectEntry> objects = manifest.objects;
  size_t first = 0;
  for (size_t last = 0; last < objects.size(); ++last) {
    const auto before = old.find(objects[last].offsets.end);
    if (before == old.end() && last + 1 - first < pageObjects) continue;
    Buffer bytes = encodePage(objects.subspan(first, last + 1 - first));
    Page page{manifest.attempt, {objects[first].offsets.first, objects[last].offsets.end}, crc32c(bytes)};
    if (before != old.end() && before->second.offsets == page.offsets && before->second.crc == page.crc) {
      page = before->second;
    } else {
      added.push_back({pageKey(manifest.folder, page.attempt, page.offsets.first), std::move(bytes)});
    }
    manifest.pages.push_back(page);
    first = last + 1;
  }
  return added;
}

void ObjectMeta::addBatch(Bytes batch, uint32_t chunkBytesMax) {
  if (chunks.empty() || chunks.back().bytes + batch.size() > chunkBytesMax) chunks.push_back({.position = bytes()});
  const record::BatchView view(batch);
  Chunk& chunk = chunks.back();
  chunk.end = view.nextOffset();
  chunk.bytes += static_cast<uint32_t>(batch.size());
  chunk.maxTimestamp = std::max(chunk.maxTimestamp, view.maxTimestamp());
  chunk.crc = crc32c(batch, chunk.crc);
}

WallMs ObjectMeta::maxTimestamp() const {
  WallMs largest = kNoTimestamp;
  for (const Chunk& chunk : chunks) largest = std::max(largest, chunk.maxTimestamp);
  return largest;
}

Buffer encodeMeta(const ObjectMeta& meta) { return encodeObject(kMetaMagic, meta); }
Result<ObjectMeta> decodeMeta(Bytes object) { return decodeObject(kMetaMagic, object, isValidMeta); }

Buffer encodeSnapshot(const Snapshot& snapshot) { return encodeObject(kSnapshotMagic, snapshot); }
Result<Snapshot> decodeSnapshot(Bytes object) { return decodeObject(kSnapshotMagic, object, isValidSnapshot); }

}  // namespace mq::tier
