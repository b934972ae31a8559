// Collects Facts from a running cluster, for `mq doctor` and `mq cluster health`. Works with any Kafka broker: a fact
// that a broker does not report stays unknown.
#pragma once
#include "admin/diagnosis.h"
#include "cli/client/client.h"

namespace mq::cli {

using admin::Facts;
using admin::NodeFacts;
using admin::PartitionFacts;
using admin::QuorumFacts;
using admin::TopicFacts;

enum class SurveyDepth : uint8_t {
  address,  // only whether the broker responds
  conditions,
  everything,  // also versions, disks and the drained flag
};

// Asks all of facts.nodes in parallel, so that a frozen broker does not delay the others.
void surveyBrokers(const ClientOptions& options, SurveyDepth depth, Facts& facts);

// Sets facts.quorum or facts.noQuorum, or neither if the brokers do not serve DescribeQuorum. Call it after
// surveyBrokers(). Throws CommandError with exitDenied if the user may not describe the quorum.
void surveyQuorum(const ClientOptions& options, Facts& facts);

// Users' topics come first, so that a shortened list shows them.
std::vector<TopicFacts> topicFactsOf(const wire::MetadataResponse& metadata);

// Adds min.insync.replicas to facts.topics, and the eligible leader replicas to their offline partitions.
void surveyTopicDetails(Client& client, Facts& facts);

}  // namespace mq::cli
