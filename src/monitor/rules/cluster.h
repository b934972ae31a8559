// The findings about a whole cluster that need the brokers' history, and how they join the diagnosis. Pure.
#pragma once
#include "monitor/history/event.h"
#include "monitor/rules/diagnosis.h"

namespace mq::monitor {

// A broker cannot know this. The command tries the addresses, and then removes the sentence from `unknown`.
inline constexpr std::string_view kAddressesUntried = "Whether clients can reach the advertised addresses.";

// Whether the brokers can sweep the cluster without waiting for one that is silent.
bool canSweep(const admin::Facts& facts);
// Adds a warning for each cause that the diagnosis cannot see. Only the cluster itself decides the exit code of
// `mq doctor`, so that one broken client does not stop an upgrade.
void addSweep(const std::vector<Finding>& sweep, std::string_view flags, std::vector<Finding>& into);

EventQuery electionsQuery(WallMs now);
std::vector<Finding> explainElections(const std::vector<Event>& events);  // the result of that query

EventQuery startsQuery(WallMs now);
std::vector<Finding> explainCrashes(const std::vector<Event>& starts, WallMs now);  // the result of that query

// `violations` are those of planner::TopicLimits.
std::vector<Finding> explainLimits(const Subject& subject, const std::vector<std::string>& violations);

}  // namespace mq::monitor
