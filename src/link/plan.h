// Compares a link's source with this cluster, and plans the copy of topics, settings, ACLs and quotas. The periodic
// copy carries the plan out, and `mq link create --dry-run` prints it. A plan deletes no topic.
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
  std::optional<int64_t> bytes = {};           // of one replica on the source's disks; only previewLink() asks
};

struct NotCopied {
  std::string kind;  // "topic", "setting", "acl", "quota", "user", "group"
  std::string name;
  std::string reason;
  bool isIntended = false;  // it needs no operator
};

// A difference in access that the plan does not remove.
struct AccessDifference {
  std::string text;
  bool isRisk = false;    // a copy gives more access than its source, or both clusters take writes
  std::string next = {};  // the command that helps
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
  std::vector<metadata::Acl> acls = {}, removedAcls = {};
  std::vector<planner::AlterSecurityRequest::Quota> quotas = {};
  std::vector<metadata::LinkItemChange> items = {};
  std::vector<std::string> groups = {};  // whose offsets are copied; only previewLink() lists them

  std::vector<NotCopied> notCopied = {};
  std::vector<AccessDifference> differences = {};  // the risks first
  std::vector<std::string> limits = {};            // of this source; only previewLink() lists them
  std::vector<MissingRight> missingRights = {};
  std::vector<std::string> missingUsers = {};  // they have SCRAM credentials only at the source
  std::vector<std::string> refusals = {};      // while there is one, no link, topic or ACL may be created
};

// These fail as Source does, or with INVALID_REGULAR_EXPRESSION. The caller authorizes.
Co<Result<Plan>> planLink(admin::Context& context, Source& source, metadata::Link link);
Co<Result<Plan>> planLinkAccess(admin::Context& context, Source& source, metadata::Link link);  // without topics
// Only the settings and partitions of these copies.
Co<Result<Plan>> planLinkSettings(admin::Context& context, Source& source, metadata::Link link,
                                  std::vector<std::string> topics);
// For a link that need not exist. `link.sourceCluster` may be empty.
Co<Result<Plan>> previewLink(admin::Context& context, metadata::Link link);
// It goes on after a failure where it can, and returns the first one.
Co<Result<void>> applyPlan(admin::Context& context, std::string link, const Plan& plan);

std::string toString(const planner::AlterSecurityRequest::Quota& quota);  // "user=ann: producer_byte_rate=1000"
// The texts of the differences. The last one counts the rest if there are many.
std::vector<std::string> differenceLines(const Plan& plan);

inline std::string reasonOf(const Failure& cause) {
  return cause.message.empty() ? std::string(meaningOf(cause.error)) : cause.message;
}

}  // namespace mq::link
