// A record on its way through a command, and where such records come from.
#pragma once
#include <chrono>

#include "cli/formats/json_record.h"

namespace mq::cli {

// Views: the bytes belong to whoever hands the record out.
struct Record : PrintedRecord {
  // Of its batch and its partition. Only a Fetcher knows them.
  int16_t attributes = 0;
  int64_t producerId = -1;
  int16_t producerEpoch = -1;
  int64_t logStart = -1;
  int64_t lastStable = -1;
  int64_t highWatermark = -1;
};

class RecordSource {
 public:
  virtual ~RecordSource() = default;
  // Valid until the next call to this source. Null: none now. With a wait of 0 only what has arrived is handed out.
  // What will not get better ends the command (CommandError).
  virtual const Record* next(std::chrono::milliseconds wait) = 0;
  // Every partition has an upper bound and was read up to it.
  virtual bool isDone() const = 0;
  // False: the brokers have not been asked for records yet, so no timeout for records runs.
  virtual bool hasBegun() const { return true; }
  // The start of a partition is not resolved yet, so the timeouts for records begin again.
  virtual bool awaitsLeader() const { return false; }
};

inline constexpr std::chrono::milliseconds kNoWait{0};
inline constexpr std::chrono::milliseconds kShortWait{100};  // then signals and time-outs are looked at

}  // namespace mq::cli
