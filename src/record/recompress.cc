#include "record/recompress.h"

#include <algorithm>

#include "base/check.h"
#include "base/crc32c.h"
#include "record/lz4_speeds.h"
#include "record/records.h"

namespace mq::record {
namespace {

void setCodec(MutableBytes batch, Codec codec) {
  int attributes = (BatchView(batch).attributes() & ~Attributes::kCodecMask) | static_cast<int>(codec);
  storeBigEndian(batch.data() + Layout::kAttributes, static_cast<int16_t>(attributes));
}

// Header copied, codec set, nothing sealed yet.
void appendHeaderWith(BatchView batch, Codec codec, Buffer& out) {
  size_t start = out.size();
  Bytes header = batch.whole().first(Layout::kHeaderBytes);
  out.insert(out.end(), header.begin(), header.end());
  setCodec(MutableBytes(out).subspan(start), codec);
}

Failure tooLargeToStore(size_t sizeBytes, Codec codec, const StoreRules& rules) {
  return failure(Error::messageTooLarge, "the batch has {} bytes with the topic's codec {}; max.message.bytes is {}",
                 sizeBytes, nameOf(codec), rules.batchBytesMax);
}

}  // namespace

std::optional<Compression> Compression::named(std::string_view name) {
  if (name == "producer") return Compression{.kind = Kind::producer};
  if (name == "auto") return Compression{.kind = Kind::automatic};
  if (name == "uncompressed") return Compression{.kind = Kind::fixed, .codec = Codec::none};
  std::optional<Codec> codec = codecNamed(name);
  if (!codec || *codec == Codec::none) return std::nullopt;
  return Compression{.kind = Kind::fixed, .codec = *codec};
}

Result<MutableBytes> storedForm(MutableBytes batch, const BatchFacts& facts, const StoreRules& rules,
                                Workspace& workspace, Buffer& rewritten) {
  batch = batch.first(facts.sizeBytes);
  BatchView view(batch);
  const Compression& wanted = rules.compression;
  bool tryLz4 =
      wanted.kind == Compression::Kind::automatic && !view.isCompressed() && facts.plainRecords.size() >= kAutoBytesMin;
  bool change = wanted.kind == Compression::Kind::fixed && view.codec() != wanted.codec;
  if ((tryLz4 || change) && !view.isControl()) {
    Codec codec = tryLz4 ? Codec::lz4 : wanted.codec;
    size_t plainSize = Layout::kHeaderBytes + facts.plainRecords.size();
    if (codec == Codec::none && plainSize > rules.batchBytesMax) return tooLargeToStore(plainSize, codec, rules);
    rewritten.clear();
    appendHeaderWith(view, codec, rewritten);
    if (tryLz4)
      workspace.compressor.compressLz4Quickly(rules.source, rules.isCpuScarce, facts.plainRecords, rewritten);
    else
      workspace.compressor.compress(codec, wanted.level, facts.plainRecords, rewritten);
    if (change && rewritten.size() > rules.batchBytesMax) return tooLargeToStore(rewritten.size(), codec, rules);
    const size_t compressedBytes = rewritten.size() - Layout::kHeaderBytes;  // 0 if lz4 was not tried
    if (change || (compressedBytes > 0 && isWorthStoring(facts.plainRecords.size(), compressedBytes))) {
      setTimestampsUnsealed(rewritten, rules.timestampType, facts.maxTimestamp);
      setLengthAndCrc(rewritten);
      return MutableBytes(rewritten);
    }
  }
  if (facts.timestampsDiffer) setTimestamps(batch, rules.timestampType, facts.maxTimestamp);
  return batch;
}

void rebuild(BatchView batch, Bytes plain, Codec codec, Level level, Workspace& workspace, Buffer& out) {
  size_t start = out.size();
  appendHeaderWith(batch, codec, out);
  workspace.compressor.compress(codec, level, plain, out);
  setLengthAndCrc(MutableBytes(out).subspan(start));
}

void emptied(BatchView batch, Buffer& out) {
  size_t start = out.size();
  Bytes header = batch.whole().first(Layout::kHeaderBytes);
  out.insert(out.end(), header.begin(), header.end());
  MutableBytes copy = MutableBytes(out).subspan(start);
  int attributes = batch.attributes() & ~(Attributes::kCodecMask | Attributes::kDeleteHorizon);
  storeBigEndian(copy.data() + Layout::kAttributes, static_cast<int16_t>(attributes));
  storeBigEndian(copy.data() + Layout::kBaseTimestamp, kNoTimestamp.value());
  storeBigEndian(copy.data() + Layout::kRecordCount, int32_t{0});
  setLengthAndCrc(copy);
}

Result<void> decompressed(BatchView batch, Workspace& workspace, Buffer& out, size_t plainBytesMax) {
  Result<Bytes> plain = plainRecords(batch, workspace, plainBytesMax);
  if (!plain) return plain.failure();
  rebuild(batch, *plain, Codec::none, {}, workspace, out);
  return {};
}

Result<void> decompressedApart(BatchView batch, Decompressor& decompressor, MutableBytes header, Scratch& records) {
  const Bytes compressed = batch.whole().subspan(Layout::kHeaderBytes);
  if (auto done = decompressor.decompress(batch.codec(), compressed, kPlainBytesMax, records); !done) return done;
  records.shrinkToFit();
  std::ranges::copy(batch.whole().first(Layout::kHeaderBytes), header.begin());
  setCodec(header, Codec::none);
  storeBigEndian(header.data() + Layout::kBatchLength, static_cast<int32_t>(Layout::kBatchLengthMin + records.size()));
  storeBigEndian(header.data() + Layout::kCrc, crc32c(records.bytes(), crc32c(header.subspan(Layout::kCrcFrom))));
  return {};
}

}  // namespace mq::record
