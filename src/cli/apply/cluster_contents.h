// Reads topics, users, ACLs, quotas and limits with Kafka requests. What cannot be read ends the command.
#pragma once
#include "admin/plans/apply.h"
#include "base/types.h"
#include "cli/client/client.h"
#include "metadata/image.h"

namespace mq::cli {

inline constexpr int8_t kLimitResource = std::to_underlying(metadata::ResourceType::limit);

struct ContentsRead {
  admin::ClusterContents contents;
  std::map<std::string, TopicId> topicIds;
  config::Overrides brokerDefaults;      // what topics inherit from settings that the brokers were given
  std::vector<std::string_view> denied;  // the kinds that could not be read, although they may have drifted
};

// Reads only what is declared or in the scope, so that a user needs no rights on the rest.
ContentsRead readContents(Client& client, const admin::Declarations& declared, const admin::PruneScope& scope);

}  // namespace mq::cli
