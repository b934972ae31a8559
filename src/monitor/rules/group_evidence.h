// What the rules about a group look at. The rules are pure functions of it.
#pragma once
#include <string>
#include <vector>

#include "base/escape.h"
#include "monitor/client_activity.h"
#include "monitor/finding.h"
#include "monitor/groups/group_habit.h"
#include "monitor/groups/group_history.h"
#include "monitor/groups/group_view.h"
#include "monitor/groups/lag_curve.h"

namespace mq::monitor {

struct GroupEvidence {
  GroupView view;
  GroupHistory history;
  LagCurve curve;
  GroupProgress progress;
  const ClientActivity& activity;
  std::set<TopicPartition> stalledTransactions = {};  // whose oldest open transaction is a concern

  const coordinator::GroupStatus& status() const { return view.status; }
  std::string name() const { return quoteShort(status().id); }  // for a sentence
  std::string command(const std::string& words) const { return words + " " + operandWords({status().id}); }
  int64_t ageOf(WallMs time) const { return status().now.value() - time.value(); }
  std::set<std::string> topics() const;  // that it has offsets for or subscribes to
};

std::vector<Finding> findingsOf(const GroupEvidence& group);
void explainRebalances(const GroupEvidence& group, std::vector<Finding>& into);  // group_rebalances.cc
bool isPollTimeout(const coordinator::Departure& departure);                     // reported or inferred

using Departures = std::vector<const coordinator::Departure*>;  // newest first
// Whether some of the members that left had joined after another one had left. A shutdown has no such members.
bool hasTurnover(const Departures& departures);
std::string departureText(const GroupEvidence& group, const coordinator::Departure& departure);

std::string kickCommand(const GroupEvidence& group, const coordinator::MemberStatus& member);

}  // namespace mq::monitor
