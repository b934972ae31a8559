// Restoring and erasing the deleted topics that the cluster keeps. Both need Alter on the cluster.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "admin/context.h"
#include "planner/kept_topics.h"

namespace mq::admin {

struct TopicRestore {
  TopicId id;
  std::string name = {};  // empty: the one that it had
  bool keepsAll = false;
  bool acceptsLoss = false;
  bool replaces = false;  // the topic that has the name; that needs Delete on it too
  bool isDryRun = false;
  // Sees the plan that will be committed, and may refuse it. May be null.
  std::function<Result<void>(const planner::RestorePlan&)> approve = nullptr;
};

// Has the brokers inspect their logs, and resolves once the topic exists again. A dry run does not fail for missing
// records; its plan names them. Errors are those of planner::planTopicRestore() and checkComplete(), and
// REPLICA_NOT_AVAILABLE while a running broker has yet to report a copy that is needed.
Co<Result<planner::RestorePlan>> restoreDeletedTopic(Context& context, const Principal& principal,
                                                     TopicRestore restore);

// Resolves once the erasure is committed. Each broker deletes its files when it learns of that.
Co<Result<void>> eraseDeletedTopics(Context& context, const Principal& principal, std::vector<TopicId> topics);

}  // namespace mq::admin
