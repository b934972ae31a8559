#include "link/cutover/last_values.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>

#include <doctest/doctest.h>

#include "base/random.h"
#include "sim_disk.h"

namespace mq::link {
namespace {

// LastValues with little memory, beside a map that has all keys.
class KeysOnDisk {
 public:
  explicit KeysOnDisk(size_t keysMax, uint64_t freeBytesMin = 0)
      : keys(*files, {.directory = "/data", .fileName = "keys", .freeBytesMin = freeBytesMin, .keysMax = keysMax}) {
    files->makeDirectory("/data");
  }

  void add(bool isLocal, uint64_t key, Offset value) {
    keys.add(isLocal, std::to_string(key), value);
    if (keys.isFull()) keys.makeRoom();
    auto& [local, source] = model_.try_emplace(key, LastValues::kNoValue, LastValues::kNoValue).first->second;
    (isLocal ? local : source) = value;
  }

  void checkComparison(Offset start) {
    std::set<Offset> expected;
    for (const auto& [key, last] : model_)
      if (last.first != last.second && std::max(last.first, last.second) >= start)
        expected.insert(std::max(last.first, last.second));
    size_t compared = 0;
    bool isDifferent = false;
    while (!keys.isEmpty()) {
      const LastValues::Comparison next = keys.compareNext(start);
      compared += next.keys;
      isDifferent |= next.difference.has_value();
      if (next.difference) CHECK(expected.contains(*next.difference));
    }
    CHECK(isDifferent == !expected.empty());
    CHECK(compared == model_.size());
  }

  sim::SimDisk disk{Prng(1)};
  std::unique_ptr<FileSystem> files = disk.mount(std::make_shared<const bool>(false), 1);
  LastValues keys;

 private:
  std::map<uint64_t, std::pair<Offset, Offset>> model_;
};

TEST_CASE("LastValues finds a single lost value or tombstone, however many runs the keys take") {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    Prng random(seed);
    KeysOnDisk both(random.between(2, 100));
    const uint64_t keyCount = random.between(1, 200);
    std::vector<uint64_t> records(300);
    std::map<uint64_t, size_t> lastOf;
    for (size_t i = 0; i < records.size(); ++i) lastOf[records[i] = random.below(keyCount)] = i;
    const size_t lost = lastOf[records[random.below(records.size())]];
    for (size_t i = 0; i < records.size(); ++i) {
      const Offset value = random.below(4) == 0 ? LastValues::kNoValue : Offset(static_cast<int64_t>(i));
      for (const bool isLocal : {true, false}) {
        const bool mayLack = lastOf[records[i]] != i || i == lost;
        if (!mayLack || random.below(2) == 0) both.add(isLocal, records[i], value);
      }
    }
    both.checkComparison(Offset(static_cast<int64_t>(random.below(150))));
    CHECK(both.files->list("/data").empty());
  }
}

TEST_CASE("LastValues needs no disk for few keys, and reports keys for which the disk has no room") {
  KeysOnDisk both(100, 1_MiB);
  both.disk.setCapacity(1_MiB);
  for (int64_t offset = 0; offset < 1000; ++offset) both.add(true, static_cast<uint64_t>(offset) % 50, Offset(offset));
  CHECK(!both.keys.hasLostKeys());
  for (uint64_t key = 0; key < 200; ++key) both.add(true, key, Offset(1000));
  CHECK(both.keys.hasLostKeys());
}

TEST_CASE("LastValues takes an exceeded quota for a lack of room, and throws an I/O error") {
  KeysOnDisk both(100);
  const auto addKeysWhileWritesFail = [&](int error) {
    both.disk.setFault([error](sim::DiskOperation operation, const std::string&) {
      return operation == sim::DiskOperation::write ? error : 0;
    });
    for (uint64_t key = 0; key < 200; ++key) both.add(true, key, Offset(0));
  };
  CHECK_THROWS(addKeysWhileWritesFail(EIO));
  CHECK(!both.keys.hasLostKeys());
  addKeysWhileWritesFail(EDQUOT);
  CHECK(both.keys.hasLostKeys());
}

}  // namespace
}  // namespace mq::link
