// What the leader of a linked partition knows about its copy. A value that is not known is nullopt, never 0.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/types.h"

namespace mq::link {

// Why a partition makes no progress. Unlike a metadata::StopReason, it ends with its cause.
enum class Problem : uint8_t {
  none,
  notConfigured,  // this broker's file has no [link.NAME]
  unreachable,
  loginFailed,
  notAuthorized,
  sourceError,  // the source has no leader for the partition, or responds with another error
  localError,   // this broker cannot append, or its high watermark stands still
};

struct OpenTransaction {
  ProducerId producer = kNoProducer;
  int16_t epoch = -1;
  Offset first{-1};
};

struct PartitionStatus {
  std::string link = {};
  TopicIdPartition id = {};
  TopicPartition name = {};
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // every change of the topic's state raises it
  Offset logStart{-1}, highWatermark{-1}, logEnd{-1};
  std::optional<Offset> sourceEnd = {};       // its high watermark at the last contact, however old that is
  std::optional<Duration> sinceContact = {};  // nullopt: this leader has had none
  // These two are set only while the topic is following and the source responds.
  std::optional<int64_t> lagRecords = {};  // sourceEnd - highWatermark
  std::optional<Duration> lagTime = {};
  int64_t bytesPerSecond = 0, recordsPerSecond = 0;  // copied lately
  int64_t sourceRecordsPerSecond = 0;                // the growth of sourceEnd
  std::vector<OpenTransaction> openTransactions = {};
  std::optional<OffsetRange> lateWrites = {};  // promoted: what the source has beyond the promoted end
  Problem problem = Problem::none;
  std::string detail = {};  // of the problem, for people
};

}  // namespace mq::link
