// Finds the groups that read copies in this cluster. A group whose offsets the link still copies runs at the source.
#pragma once
#include "admin/context.h"

namespace mq::link {

struct GroupReader {
  std::string group;
  TopicPartition name;
  Offset offset{-1};
};
using GroupReaders = std::vector<GroupReader>;

// For each partition of these topics, the lowest offset among the groups that this broker coordinates.
Co<Result<GroupReaders>> readersOfBroker(admin::Context& context, std::vector<std::string> topics);

}  // namespace mq::link
