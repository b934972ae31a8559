// LogWatch: notices two failures of a shard's logs that no I/O error reports. Belongs to its shard.
//
// - A sync does not return.
// - Another program has removed a log's files. Writes to the open segment would still succeed, so the log goes offline.
#pragma once
#include <map>
#include <string>

#include "base/types.h"
#include "runtime/coro.h"
#include "runtime/tasks.h"

namespace mq::storage {

class LogParts;
class ShardLogs;

class LogWatch {
 public:
  explicit LogWatch(ShardLogs& logs);

  // Returns for how many calls in a row one of these logs has waited at the same durable end. Also starts a look for
  // the files of some of the shard's logs.
  int check(const std::map<TopicPartition, LogParts*>& written);

 private:
  using Paths = std::map<TopicPartition, std::string>;
  struct Wait {
    Offset durableEnd;
    int checks = 0;
  };

  Paths nextPaths(const std::map<TopicPartition, LogParts*>& written);
  Co<void> lookFor(Paths paths);

  ShardLogs& logs_;
  std::map<TopicPartition, Wait> waits_;
  TopicPartition lastOfAll_, lastWritten_;  // where the next look continues
  Paths missing_;                           // at the last look
  Tasks tasks_;
};

}  // namespace mq::storage
