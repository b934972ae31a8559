// Compares a link's source with this cluster, and plans the copy of topics, settings, ACLs and quotas. The periodic
// copy carries the plan out, and `mq link create --dry-run` prints it. A plan deletes nothing.
#pragma once
#include <string>
#include <vector>

#include "admin/context.h"

namespace mq::link {

class Source;

struct PlannedTopic {
  std::string name = {};
  TopicId sourceId = {};
  std::vector<LeaderEpoch> sourceEpochs = {};  // one for each partition at the source
  int32_t partitionsHere = 0;                  // 0: the topic is new
  config::Overrides settings = {};             // to be set
};

struct NotCopied {
  std::string kind;  // "topic", "setting", "acl", "quota", "user", "group"
  std::string name;
  std::string reason;
};

// A right that the link's login lacks at the source.
struct MissingRight {
  metadata::AclOperation operation;
  metadata::AclResource resource;
  std::string name;
  std::string neededTo;  // "copy its records"

  std::string toString() const;  // "Read on Topic:orders, to copy its records"
};

struct Plan {
  std::string sourceCluster = {};
  std::vector<PlannedTopic> topics = {};  // only those that are new or differ, like the ACLs and quotas
  std::vector<metadata::Acl> acls = {};
  std::vector<controller::AlterSecurityRequest::Quota> quotas = {};
  std::vector<std::string> groups = {};  // whose offsets are copied; only previewLink() lists them

  std::vector<NotCopied> notCopied = {};
  std::vector<MissingRight> missingRights = {};
  std::vector<std::string> missingUsers = {};  // they have SCRAM credentials only at the source
  std::vector<std::string> refusals = {};      // while there is one, no link, topic or ACL may be created
};

// Both fail as Source does, or with INVALID_REGULAR_EXPRESSION. The caller authorizes.
Co<Result<Plan>> planLink(admin::Context& context, Source& source, metadata::Link link);
// For a link that need not exist. `link.sourceCluster` may be empty.
Co<Result<Plan>> previewLink(admin::Context& context, metadata::Link link);
// It goes on after a failure where it can, and returns the first one.
Co<Result<void>> applyPlan(admin::Context& context, std::string link, const Plan& plan);

inline std::string reasonOf(const Failure& cause) {
  return cause.message.empty() ? std::string(meaningOf(cause.error)) : cause.message;
}

}  // namespace mq::link
