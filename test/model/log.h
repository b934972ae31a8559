// The log of a replica. Epochs count from 1, and 0 means none.
#pragma once
#include <algorithm>
#include <array>

#include "set.h"

namespace mq::model {

struct Record {
  uint8_t name : 2 = 0;  // each write has its own
  uint8_t epoch : 6 = 0;
  bool operator==(const Record&) const = default;
};
using Records = std::array<Record, 3>;  // by offset

struct Log {
  Records records = {};
  uint8_t start = 0, end = 0, highWatermark = 0, synced = 0;
  uint8_t deletedEpoch = 0;  // of the last record of a log that was emptied; a restart forgets it

  static Log emptyAt(uint8_t offset) { return {{}, offset, offset, offset, offset}; }
  bool isEmpty() const { return start == end; }
  uint8_t lastEpoch() const { return isEmpty() ? deletedEpoch : records[end - 1].epoch; }
  uint8_t lastEpochStart() const {
    uint8_t offset = end;
    while (offset > start && records[offset - 1].epoch == lastEpoch()) --offset;
    return offset;
  }
  Set namesFrom(uint8_t from) const {
    Set names;
    for (int offset = std::max(from, start); offset < end; ++offset) names.put(records[offset].name);
    return names;
  }
  Set namesBelow(uint8_t to) const { return namesFrom(0) - namesFrom(to); }

  struct EpochEnd {
    uint8_t epoch = 0, end = 0;
  };
  EpochEnd endOf(uint8_t epoch) const {  // as LeaderEpochs::endOffsetFor()
    if (epoch > lastEpoch()) return {};
    EpochEnd found{epoch, start};
    while (found.end < end && records[found.end].epoch <= epoch) found.epoch = records[found.end++].epoch;
    return found;
  }

  void append(Record record) {
    records.at(end++) = record;
    deletedEpoch = 0;
  }
  void truncateTo(uint8_t offset) {
    std::fill(records.begin() + offset, records.end(), Record());
    end = offset;
    highWatermark = std::min(highWatermark, end);
    synced = std::min(synced, end);
    deletedEpoch = 0;
  }
  void deleteTo(uint8_t offset) {
    deletedEpoch = offset == end ? lastEpoch() : 0;
    std::fill_n(records.begin(), offset, Record());
    start = offset;
    synced = std::max(synced, start);
  }
};

}  // namespace mq::model
