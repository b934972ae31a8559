// KnownOffsets: the offsets that the leaders can tell, for a command that shows the others as unknown.
#pragma once
#include <set>

#include "cli/client/offset_range.h"

namespace mq::cli {

class KnownOffsets {
 public:
  // All calls together wait for a failover no longer than the request timeout.
  explicit KnownOffsets(Client& client)
      : client_(client), deadline_(std::chrono::steady_clock::now() + client.timeout()) {}

  // As listOffsets(), but a partition that fails is left out. Each topic's first failure goes to stderr.
  std::map<int32_t, int64_t> list(const std::string& topic, const std::vector<int32_t>& partitions, int64_t timestamp,
                                  Read read);
  int exitCode() const { return exitCode_; }  // of the first failure

 private:
  using Failures = std::map<int32_t, Error>;  // by partition
  void askLeaders(const std::string& topic, int64_t timestamp, Read read, Failures& missing,
                  std::map<int32_t, int64_t>& offsets);

  Client& client_;
  const std::chrono::steady_clock::time_point deadline_;
  std::set<int32_t> unreachable_;  // brokers that are not asked again
  std::set<std::string> reported_;
  int exitCode_ = exitDone;
};

}  // namespace mq::cli
