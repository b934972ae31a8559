#include "tier/formats.h"

#include <doctest/doctest.h>

#include <map>

#include "base/random.h"

namespace mq::tier {
namespace {

const Folder kSomeFolder{Uuid::fromHalves(1, 0xabc), Uuid::fromHalves(2, 3), 7};
const Attempt kSomeAttempt{12, LeaderEpoch(3), 0xff};

ObjectEntry objectOfTen(int64_t first, int64_t sequence) {
  return {kSomeFolder, {sequence, LeaderEpoch(0), 1}, {Offset(first), Offset(first + 10)}, 100, WallMs(5), WallMs(6)};
}

Manifest manifestOfTwo() {
  return {.folder = kSomeFolder,
          .attempt = kSomeAttempt,
          .topicName = "orders",
          .partitionCount = 8,
          .written = WallMs(99),
          .nextProducerId = ProducerId(1000),
          .start = Offset(3),
          .objects = {objectOfTen(0, 1), objectOfTen(10, 2)},
          .epochs = {{LeaderEpoch(0), Offset(3)}, {LeaderEpoch(2), Offset(15)}},
          .snapshotFolder = kSomeFolder,
          .snapshotAttempt = kSomeAttempt,
          .adopted = {Folder()}};
}

}  // namespace

TEST_CASE("A key is parsed only in the exact form in which mq writes it") {
  const std::string key = logKey(kSomeFolder, kSomeAttempt, Offset(40));
  CHECK(key ==
        "00000000000000010000000000000abc/00000000000000020000000000000003/7/data/"
        "00000000000000000012-0000000003-00000000000000ff/00000000000000000040.log");
  const std::map<KeyKind, std::string> keys = {
      {KeyKind::log, key},
      {KeyKind::meta, metaKey(kSomeFolder, kSomeAttempt, Offset(40))},
      {KeyKind::snapshot, snapshotKey(kSomeFolder, kSomeAttempt, Offset(40))},
      {KeyKind::page, pageKey(kSomeFolder, kSomeAttempt, Offset(40))},
      {KeyKind::manifest, manifestKey(kSomeFolder, kSomeAttempt)},
      {KeyKind::deleted, deletedKey(kSomeFolder.cluster, kSomeFolder.topic)},
      {KeyKind::clusterCopy, clusterCopyKey(kSomeFolder.cluster, kSomeAttempt)},
      {KeyKind::offsetsCopy, offsetsCopyKey(kSomeFolder.cluster, 7, kSomeAttempt)}};
  for (const auto& entry : keys) {
    const std::string& text = entry.second;
    const ParsedKey parsed = parseKey(text).value_or(ParsedKey());
    CHECK(parsed.kind == entry.first);
    CHECK(parsed.folder.cluster == kSomeFolder.cluster);
    for (const std::string& other : {text + ".bak", text + "/x", "x/" + text, text.substr(1), "G" + text.substr(1)})
      CHECK_MESSAGE(!parseKey(other), other);
  }
}

TEST_CASE("A manifest decodes to what was encoded, and not at all with a changed bit or a missing byte") {
  const Buffer bytes = encodeManifest(manifestOfTwo());
  CHECK(decodeManifest(bytes).value() == manifestOfTwo());
  CHECK(decodeMeta(bytes).errorCode() == Error::corruptMessage);
  for (size_t at = 0; at < bytes.size(); ++at) {
    Buffer changed = bytes;
    changed[at] ^= 0x10;
    const bool isVersion = at == 4 || at == 5;
    CHECK(decodeManifest(changed).errorCode() == (isVersion ? Error::unsupportedVersion : Error::corruptMessage));
    CHECK_FALSE(decodeManifest(Bytes(bytes).first(at)));
  }
}

TEST_CASE("A manifest whose objects leave a gap or overlap is refused despite a good checksum") {
  for (const int64_t first : {9, 11}) {
    Manifest manifest = manifestOfTwo();
    manifest.objects[1] = objectOfTen(first, 2);
    CHECK(decodeManifest(encodeManifest(manifest)).errorCode() == Error::corruptMessage);
  }
}

TEST_CASE("A manifest that adopts its own folder is refused, because a sweep would take it for garbage") {
  Manifest manifest = manifestOfTwo();
  manifest.adopted.push_back(manifest.folder);
  CHECK(decodeManifest(encodeManifest(manifest)).errorCode() == Error::corruptMessage);
}

TEST_CASE("Pages and manifest together hold the objects after any appends, deletions and replacements") {
  Prng random(1);
  Manifest manifest{.folder = kSomeFolder};
  std::map<std::string, Buffer> store;
  int64_t end = 0;
  for (int64_t sequence = 1; sequence <= 300; ++sequence) {
    manifest.attempt.sequence = sequence;
    std::vector<ObjectEntry>& objects = manifest.objects;
    objects.push_back(objectOfTen(std::exchange(end, end + 10), sequence));
    if (random.chance(1, 3) && objects.size() > 1) objects.erase(objects.begin());
    if (random.chance(1, 5)) objects[random.below(objects.size())].attempt = manifest.attempt;
    const std::vector<NewPage> added = repage(manifest, 4);
    CHECK(added.size() <= 3);  // one for each change
    for (const NewPage& page : added) CHECK(store.emplace(page.key, page.bytes).second);

    const Manifest stored = decodeManifest(encodeManifest(manifest)).value();
    const auto keys = manifest.keys();
    std::vector<ObjectEntry> all;
    for (const Page& page : stored.pages) {
      const std::string key = pageKey(kSomeFolder, page.attempt, page.offsets.first);
      CHECK(keys.contains(key));
      std::ranges::copy(decodePage(store.at(key)).value(), std::back_inserter(all));
    }
    CHECK(stored.objects.size() < 4);
    std::ranges::copy(stored.objects, std::back_inserter(all));
    REQUIRE(all == objects);
  }
}

}  // namespace mq::tier
