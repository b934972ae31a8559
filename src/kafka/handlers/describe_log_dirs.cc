// DescribeLogDirs: the log directory, its space, and the bytes of each replica in it.
#include <set>

#include "admin/cluster.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"

namespace mq::kafka {

Co<wire::DescribeLogDirsResponse> describeLogDirs(Request& request, wire::DescribeLogDirsRequest asked) {
  const auto directory = co_await admin::describeLogDirectory(request.server, request.session.principal);
  wire::DescribeLogDirsResponse response;
  response.errorCode = directory.errorCode();
  if (!directory) co_return response;

  std::set<TopicPartition> wanted;
  if (asked.topics) {
    for (const auto& topic : *asked.topics) {
      for (int32_t partition : topic.partitions) wanted.insert({topic.topic, partition});
    }
  }
  auto& result = response.results.emplace_back();
  result.logDir = directory->path;
  result.totalBytes = static_cast<int64_t>(directory->totalBytes);
  result.usableBytes = static_cast<int64_t>(directory->usableBytes);
  for (const replica::Partitions::Usage& usage : directory->replicas) {
    if (asked.topics && !wanted.contains(usage.name)) continue;
    if (result.topics.empty() || result.topics.back().name != usage.name.topic)
      result.topics.emplace_back().name = usage.name.topic;
    result.topics.back().partitions.push_back({.partitionIndex = usage.name.partition,
                                               .partitionSize = static_cast<int64_t>(usage.bytes),
                                               .bytesInPerSecond = asked.includeRates ? usage.bytesIn : -1,
                                               .bytesOutPerSecond = asked.includeRates ? usage.bytesOut : -1});
  }
  co_return response;
}

}  // namespace mq::kafka
