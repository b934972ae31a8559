// What is wrong with a link, and the command that helps. Health, `mq explain` and `mq link status` share these rules.
#pragma once
#include "admin/conditions.h"
#include "link/status.h"
#include "metadata/links.h"

namespace mq::link {

struct SyncStatus;

struct Concern {
  admin::ConditionId id = admin::ConditionId::unknown;
  std::string reason = {};
  std::string next = {};  // empty: the cure is not a command of mq

  std::string toString() const { return next.empty() ? reason : reason + "; next: " + next; }
  friend auto operator<=>(const Concern&, const Concern&) = default;  // the most serious first
};

std::string commandOnTopic(std::string_view command, const std::string& topic);
std::string lacksSourceRecords(const std::string& topic, OffsetRange offsets);  // a clause, with the remedy

std::optional<Concern> concernOf(const std::string& name, const metadata::LinkedTopic& topic,
                                 const metadata::LinkState& links);
std::optional<Concern> concernOf(const PartitionStatus& status, const metadata::LinkedTopic& topic);
std::vector<Concern> concernsOf(const SyncStatus& status, const metadata::LinkState& links);

}  // namespace mq::link
