// The recent administrative changes of an explanation, and which findings rest on them. Pure.
#pragma once
#include <string>
#include <vector>

#include "config/topic_settings.h"
#include "metadata/image.h"
#include "monitor/finding.h"
#include "monitor/history/event.h"

namespace mq::monitor {

inline constexpr int64_t kRecentChangeMs = 86'400'000;

// The subjects whose changes may matter to these findings, or to those that were asked about.
std::vector<std::string> subjectsToSearch(std::vector<std::string> asked, const std::vector<Finding>& findings);

// What applies where a setting is unset, as the broker that explains sees it.
struct SettingsInForce {
  const metadata::Image& image;
  const config::TopicSettings& ofTopics;   // below the settings of a topic
  const config::TopicSettings& ofBrokers;  // below the dynamic settings of brokers
};

// `events` are administrative, and the newest comes first. Each concern gets the latest change that made its basis
// stricter. Returns the events to show, newest first: those, and a few that affect `asked` (empty: anything).
std::vector<Event> relateChanges(std::vector<Event> events, const std::vector<std::string>& asked,
                                 std::vector<Finding>& findings, const SettingsInForce& settings, WallMs now);

// Programs create topics, move offsets forward and let things expire as part of their work.
bool isRoutine(const Event& event);

// "2 min ago, by User:alice at 10.0.0.7: topic orders: ..."
std::string datedChangeOf(const Event& event, WallMs now);

}  // namespace mq::monitor
