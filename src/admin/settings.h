// Reads and changes the settings of topics, brokers, groups and the logger. A topic or group needs DescribeConfigs or
// AlterConfigs on itself; every other resource needs it on the cluster.
#pragma once
#include <optional>
#include <set>
#include <vector>

#include "admin/context.h"

namespace mq::admin {

// Nullopt for a type that is not part of Kafka's protocol.
std::optional<metadata::ResourceType> configResourceType(int8_t number);

// The longest string that Kafka's clients can read. Older data directories may hold longer names and values.
inline constexpr size_t kConfigTextBytesMax = 32767;

// The effective values with their sources. Secret entries have no values. A broker resource names this node, or is
// empty for the defaults of all brokers.
Result<std::vector<config::Entry>> describeConfigs(Context& context, const Principal& principal,
                                                   const metadata::ConfigResource& resource);
Co<planner::AlterConfigsResponse> alterConfigs(Context& context, const Principal& principal,
                                               planner::AlterConfigsRequest request);
// Refuses a retention.policy that no plugin of this node has. The controller cannot, since it may have no plugins.
Result<void> checkPolicyIsLoaded(Context& context, std::string_view setting, const std::optional<std::string>& value);
// The resources of these types that have or can have settings. Needs DescribeConfigs on the cluster.
Result<std::vector<metadata::ConfigResource>> listConfigResources(Context& context, const Principal& principal,
                                                                  const std::set<metadata::ResourceType>& types);

}  // namespace mq::admin
