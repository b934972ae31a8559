#include "monitor/history/reasons.h"

#include <algorithm>
#include <ranges>

#include "monitor/finding.h"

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

int64_t storedNumber(const Json& details, std::string_view name) {
  const auto found = details.find(name);
  return found != details.end() && found->is_number_integer() ? std::max<int64_t>(found->get<int64_t>(), -1) : -1;
}

std::string storedString(const Json& details, std::string_view name) {
  const auto found = details.find(name);
  return found != details.end() && found->is_string() ? found->get<std::string>() : "";
}

NodeId nodeIn(const Event& event, std::string_view name) {
  return NodeId(static_cast<int32_t>(storedNumber(event.details, name)));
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
  std::vector<std::string> names(partitions.size());
  std::ranges::transform(partitions, names.begin(), [&](int32_t index) { return fmt::format("{}:{}", topic, index); });
  return someOf(std::move(names));
}

}  // namespace mq::monitor
