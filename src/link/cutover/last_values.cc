#include "link/cutover/last_values.h"

#include <algorithm>
#include <utility>

#include <kj/debug.h>

#include "runtime/shortage.h"

namespace mq::link {

void LastValues::add(bool isLocal, std::string_view key, Offset value) {
  const uint64_t hash = std::hash<std::string_view>()(key);
  if (keys_.empty() || keys_.back().hash != hash) keys_.push_back({.hash = hash});
  (isLocal ? keys_.back().local : keys_.back().source) = value;
}

void LastValues::makeRoom() {
  sortAndCombine();
  if (keys_.size() > options_.keysMax / 2) writeRun();
}

LastValues::Comparison LastValues::compareNext(Offset start) {
  if (!runs_.empty() && !keys_.empty()) {
    sortAndCombine();
    writeRun();
  }
  if (!runs_.empty()) readLowestHashes();
  sortAndCombine();
  Comparison compared{.keys = keys_.size()};
  for (const Key& key : keys_) {
    const Offset later = std::max(key.local, key.source);
    if (key.local == key.source || later < start) continue;
    compared.difference = later;
    break;
  }
  keys_.clear();
  return compared;
}

void LastValues::clear() {
  keys_.clear();
  runs_.clear();
  file_ = nullptr;
}

void LastValues::sortAndCombine() {
  std::ranges::stable_sort(keys_, [](const Key& a, const Key& b) { return a.hash < b.hash; });
  size_t count = 0;
  for (const Key key : keys_) {
    if (count == 0 || keys_[count - 1].hash != key.hash) keys_[count++] = {.hash = key.hash};
    if (key.local != kNoRecord) keys_[count - 1].local = key.local;
    if (key.source != kNoRecord) keys_[count - 1].source = key.source;
  }
  keys_.resize(count);
}

void LastValues::writeRun() {
  const Bytes bytes(reinterpret_cast<const uint8_t*>(keys_.data()), keys_.size() * sizeof(Key));
  hasLostKeys_ |= files_.space(options_.directory).available < options_.freeBytesMin + bytes.size();
  if (hasLostKeys_) return clear();
  const uint64_t first = runs_.empty() ? 0 : runs_.back().end;
  try {
    if (file_ == nullptr) {
      file_ = files_.open(options_.directory + "/" + options_.fileName, OpenMode::create);
      files_.remove(file_->path());
    }
    file_->write(first * sizeof(Key), bytes);
  } catch (const kj::Exception& error) {
    if (!isNoSpace(error) || isShortage(error)) throw;
    hasLostKeys_ = true;  // the free space shows neither a user's quota nor a lack of inodes
    return clear();
  }
  runs_.push_back({first, first + keys_.size()});
  keys_.clear();
}

// Reads a block of each run, and keeps the hashes of which no run has a further entry.
void LastValues::readLowestHashes() {
  const uint64_t blockKeys = std::max<uint64_t>(options_.keysMax / runs_.size(), 1);
  const auto blockOf = [&](const Run& run) { return std::min(blockKeys, run.end - run.next); };
  uint64_t lastHash = UINT64_MAX;
  for (const Run& run : runs_) {
    const size_t first = keys_.size();
    keys_.resize(first + blockOf(run));
    const MutableBytes into(reinterpret_cast<uint8_t*>(&keys_[first]), blockOf(run) * sizeof(Key));
    KJ_REQUIRE(file_->read(run.next * sizeof(Key), into) == into.size(), "the file ends early", file_->path().c_str());
    if (run.next + blockOf(run) < run.end) lastHash = std::min(lastHash, keys_.back().hash);
  }
  auto block = keys_.begin();
  for (Run& run : runs_) {
    const auto first = std::exchange(block, block + static_cast<ptrdiff_t>(blockOf(run)));
    run.next += static_cast<uint64_t>(std::ranges::upper_bound(first, block, lastHash, {}, &Key::hash) - first);
  }
  std::erase_if(keys_, [&](const Key& key) { return key.hash > lastHash; });
  std::erase_if(runs_, [](const Run& run) { return run.next == run.end; });
}

}  // namespace mq::link
