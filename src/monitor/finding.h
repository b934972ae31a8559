// Finding: one answer of `mq explain`.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace mq::monitor {

enum class Severity : uint8_t {
  problem,  // something fails or stands still
  warning,  // something works, but badly or not for long
  info,     // the answer to a question that a healthy cluster has too, such as who leads
};

struct Finding {
  std::string cause;  // an id that scripts may rely on, such as "consumer-hung"; mq-explain(7) lists all
  Severity severity = Severity::problem;
  std::string summary;                // one sentence
  std::vector<std::string> evidence;  // what was observed, with its figures; one fact each
  std::string next;                   // a command for a shell; names go through shellWord()
};

// A topic, or one of its partitions.
struct TopicScope {
  std::string topic;
  std::optional<int32_t> partition;
};

// Names as the last words of a command. "--" precedes them if one could pass for a flag.
std::string operandWords(const std::vector<std::string>& names);

}  // namespace mq::monitor
