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
  address,  // only whether the right broker responds
  conditions,
  everything,  // also fenced brokers, dedicated controllers, disks and settings
};

// At the depth `everything`, it throws CommandError with exitDenied if the user may not describe the quorum.
Facts surveyCluster(Client& client, const ClientOptions& options, SurveyDepth depth);

// The dedicated controllers, as a broker reaches them. None if the broker cannot tell.
std::vector<NodeFacts> surveyControllers(Client& client);
// False also if the broker does not answer.
bool isKnownDrained(Client& client, int32_t broker);

// The addresses of `options` by the id of their cluster. One that does not answer is left out.
std::map<std::string, std::vector<std::string>> surveyClusterIds(const ClientOptions& options);

// Asks all of facts.nodes in parallel, so that a frozen broker does not delay the others.
void surveyBrokers(const ClientOptions& options, SurveyDepth depth, Facts& facts);

}  // namespace mq::cli
