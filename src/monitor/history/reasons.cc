#include "monitor/history/reasons.h"

#include <algorithm>
#include <ranges>

#include "base/wording.h"

namespace mq::monitor {
namespace {

struct ReasonWords {
  std::string_view reason;
  std::string_view words;  // {} is the broker that left the ISR or led before
};

constexpr ReasonWords kReasonWords[] = {
    {"died", "the process of broker {} ended without a shutdown"},
    {"stalled", "broker {} was stalled and handed its partitions over"},
    {"unresponsive", "broker {} sent no heartbeats to the controller"},
    {"stopped", "broker {} was shut down"},
    {"restarted", "broker {} restarted"},
    {"lagging", "broker {} stayed behind the leader (it exceeded replica.lag.time.max.ms, or could not write)"},
    {"withdrawn", "broker {} gave up a replica that was damaged, or whose disk was full or had failed"},
    {"reassigned", "a reassignment took the replica from broker {}"},
    {"drained", "broker {} is drained"},
    {"preferred", "leadership moved from broker {} to the preferred replica"},
    {"moved", "an administrator or the load balancer moved leadership from broker {}"},
    {"election", "the new leader could not count on broker {}"},
    {"was-offline", "the partition had no leader"},
};

std::string becauseOf(const Event& event, NodeId broker) {
  const auto* found = std::ranges::find(kReasonWords, reasonIn(event), &ReasonWords::reason);
  return found == std::end(kReasonWords) ? "" : " because " + fmt::format(fmt::runtime(found->words), broker);
}

}  // namespace

std::vector<std::string> kindsIn(std::string_view choices) {
  std::vector<std::string> kinds;
  for (const auto kind : std::views::split(choices, '|')) kinds.emplace_back(kind.begin(), kind.end());
  return kinds;
}

NodeId nodeIn(const Event& event, std::string_view name) {
  const auto found = event.details.find(name);
  return found != event.details.end() && found->is_number_integer() ? NodeId(found->get<int32_t>()) : kNoNode;
}

std::string reasonIn(const Event& event) {
  const auto found = event.details.find("reason");
  return found != event.details.end() && found->is_string() ? found->get<std::string>() : "";
}

std::string sentenceOf(const Event& event) {
  const NodeId broker = nodeIn(event, "broker");
  const NodeId previous = nodeIn(event, "previous_leader");
  if (event.kind == "isr-expanded")
    return fmt::format("Broker {} joined the ISR{}.", broker, reasonIn(event).empty() ? "" : " with a new replica");
  if (event.kind == "isr-shrunk") return fmt::format("Broker {} left the ISR{}.", broker, becauseOf(event, broker));
  if (event.kind == "leader-moved")
    return fmt::format("Broker {} became the leader{}.", broker, becauseOf(event, previous));
  if (event.kind == "leader-lost")
    return previous == kNoNode ? "No replica could lead."
                               : fmt::format("The leader was lost{}.", becauseOf(event, previous));
  if (event.kind == "unclean-election")
    return fmt::format("Broker {} became the leader by an unclean election, and may lack acknowledged records.",
                       broker);
  std::string sentence = event.summary + ".";  // of a broker's event: "broker 2 is online"
  if (sentence.starts_with("broker ")) sentence.front() = 'B';
  return sentence;
}

std::string datedSentenceOf(const Event& event, WallMs now) {
  const int64_t ageMs = std::max<int64_t>(now - event.time, 1000) / 1000 * 1000;
  return fmt::format("{} ago: {}", humanDuration(static_cast<uint64_t>(ageMs)), sentenceOf(event));
}

std::string partitionList(std::string_view topic, const std::vector<int32_t>& partitions) {
  constexpr size_t kNamed = 4;
  std::string list;
  for (const int32_t index : partitions | std::views::take(kNamed))
    list += fmt::format("{}{}:{}", list.empty() ? "" : ", ", topic, index);
  if (partitions.size() > kNamed) list += fmt::format(" and {} more", partitions.size() - kNamed);
  return list;
}

}  // namespace mq::monitor
