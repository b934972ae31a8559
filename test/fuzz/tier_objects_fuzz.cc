// What a segment store returns: keys, chunks and the objects of tier/formats.h. The input is the body of an envelope,
// so that mutations get past the checksum.
#include "base/check.h"
#include "fuzz.h"
#include "record/builder.h"
#include "tier/chunk_file.h"
#include "tier/formats.h"
#include "tier/restore/cluster_copy.h"

namespace mq::fuzz {
namespace {

constexpr size_t kEnvelopeHeaderBytes = 10;

Buffer bodyOf(const Buffer& object) { return {object.begin() + kEnvelopeHeaderBytes, object.end()}; }

}  // namespace

void fuzzOne(Bytes input) {
  using namespace tier;
  if (const auto key = parseKey(asText(input))) MQ_CHECK(asText(input).starts_with(clusterPrefix(key->folder.cluster)));
  if (const auto index = indexChunk(input, Offset(1))) MQ_CHECK(index->bytes == input.size());

  if (auto manifest = decodeManifest(sealEnvelope("MQTM", input))) {
    MQ_CHECK(std::ranges::equal(bodyOf(encodeManifest(*manifest)), input));
    for (const ObjectEntry& object : manifest->objects) MQ_CHECK(manifest->objectAt(object.offsets.first) == &object);
    MQ_CHECK(manifest->keys().contains(manifest->key()));
  }
  if (const auto page = decodePage(sealEnvelope("MQTP", input)))
    MQ_CHECK(std::ranges::equal(bodyOf(encodePage(*page)), input));
  if (const auto meta = decodeMeta(sealEnvelope("MQTI", input)))
    MQ_CHECK(std::ranges::equal(bodyOf(encodeMeta(*meta)), input));
  if (const auto snapshot = decodeSnapshot(sealEnvelope("MQTS", input))) {
    MQ_CHECK(std::ranges::equal(bodyOf(encodeSnapshot(*snapshot)), input));
  }
  if (const auto copy = decodeMetadataCopy(sealEnvelope("MQTC", input)))
    MQ_CHECK(decodeMetadataCopy(encodeCopy(*copy)));
  if (const auto copy = decodeOffsetsCopy(sealEnvelope("MQTO", input))) MQ_CHECK(decodeOffsetsCopy(encodeCopy(*copy)));
}

std::vector<Buffer> fuzzSeeds() {
  using namespace tier;
  record::Workspace workspace;
  record::BatchBuilder builder;
  builder.add({.timestamp = WallMs(1), .value = asBytes("value")});
  const Buffer batch = builder.build(workspace);
  const storage::AbortedTransaction aborted{ProducerId(1), Offset(0), Offset(5), Offset(6)};
  ObjectMeta meta{.offsets = {Offset(0), Offset(1)}, .aborted = {aborted}};
  meta.addBatch(batch);

  Manifest manifest{.topicName = "orders", .epochs = {{LeaderEpoch(1), Offset(0)}}, .adopted = {Folder()}};
  for (int64_t first = 0; first < 3; ++first)
    manifest.objects.push_back({.offsets = {Offset(first), Offset(first + 1)}});
  const std::vector<NewPage> pages = repage(manifest, 2);
  const MetadataCopy metadata{.topics = {{.name = "t", .settings = {{.name = "a", .value = "b"}}, .partitions = {{}}}},
                              .acls = {{.resourceName = "t"}},
                              .quotas = {{.entity = {{.entityType = "user"}}}}};
  const std::string key = manifest.objects[0].logKey();
  return {Buffer(key.begin(), key.end()),
          batch,
          bodyOf(encodeManifest(manifest)),
          bodyOf(pages.at(0).bytes),
          bodyOf(encodeMeta(meta)),
          bodyOf(encodeSnapshot({Offset(1), {1, 2, 3}, {aborted}})),
          bodyOf(encodeCopy(metadata)),
          bodyOf(encodeCopy(OffsetsCopy{.groups = {{.name = "g", .offsets = {{.metadata = "m"}}}}}))};
}

}  // namespace mq::fuzz
