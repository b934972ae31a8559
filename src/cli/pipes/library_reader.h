// Partitions read through librdkafka, for `mq bench`.
#pragma once
#include "cli/client/kafka_client.h"
#include "cli/pipes/fetcher.h"

namespace mq::cli {

Properties consumerProperties(const Arguments& arguments, Read read);  // alone and in a group
std::unique_ptr<PartitionSource> libraryReader(const Arguments& arguments, const Spans& spans, Read read);

}  // namespace mq::cli
