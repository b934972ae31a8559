// The reasons of the changes of leaders and ISRs, in words.
#pragma once
#include <string>
#include <string_view>

#include "monitor/history/event.h"

namespace mq::monitor {

// The events that make the timeline of a partition.
inline constexpr std::string_view kTimelineKinds = "leader-moved|leader-lost|unclean-election|isr-shrunk|isr-expanded";

std::vector<std::string> kindsIn(std::string_view choices);  // "a|b"

// The details of an event come from a file. A field that is missing or has another type is -1, empty or kNoNode.
int64_t storedNumber(const Json& details, std::string_view name);
std::string storedString(const Json& details, std::string_view name);
NodeId nodeIn(const Event& event, std::string_view name);
inline std::string reasonIn(const Event& event) { return storedString(event.details, "reason"); }

// "Broker 2 left the ISR because its process ended." It names no topic.
std::string sentenceOf(const Event& event);
// The same with its time, for a finding's evidence: "5 min ago: Broker 2 ..."
std::string datedSentenceOf(const Event& event, WallMs now);

// "orders:0, orders:3 and 5 more"
std::string partitionList(std::string_view topic, const std::vector<int32_t>& partitions);

}  // namespace mq::monitor
