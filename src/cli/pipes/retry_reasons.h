// Why brokers refuse the batches that librdkafka keeps retrying.
//
// librdkafka retries errors such as KAFKA_STORAGE_ERROR (a full disk) or NOT_ENOUGH_REPLICAS until the record times
// out, and then reports only the timeout. The broker's error appears nowhere but in the debug context "msg" of its
// log, which has one line per batch. This class reads it there.
#pragma once
#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/error.h"

namespace mq::cli {

// Thread-safe: librdkafka logs from its own threads.
class RetryReasons {
 public:
  void readLogLine(std::string_view line);
  void delivered(std::string_view topic, int32_t partition);
  bool any() const { return any_.load(std::memory_order_relaxed); }

  // Why the partition's last batch was refused, if no record was delivered to it since.
  std::optional<std::string> of(std::string_view topic, int32_t partition) const;
  std::optional<std::string> ofAny() const;  // "TOPIC-PARTITION: reason"

 private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, int32_t>, Error> refusals_;
  std::atomic<bool> any_ = false;
};

}  // namespace mq::cli
