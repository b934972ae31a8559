// Finding: one answer of `mq explain` or `mq doctor`.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.h"
#include "base/wording.h"

namespace mq::monitor {

enum class Severity : uint8_t {
  problem,  // something fails or stands still, now or within minutes
  warning,  // something works, but badly or not for long
  info,     // the answer to a question that a healthy cluster has too, such as who leads
};
inline constexpr std::array<std::string_view, 3> kSeverityNames = {"problem", "warning", "info"};

// As in causes.def. A cause that can have several is a problem, unless its rule says otherwise.
Severity severityOfCause(std::string_view cause);

// What a finding is about.
struct Subject {
  enum class Kind : uint8_t { cluster, broker, topic, group, client };  // a cause tends to come before its effects
  static constexpr std::array<std::string_view, 5> kKindNames = {"cluster", "broker", "topic", "group", "client"};

  Kind kind = Kind::cluster;
  std::string name = {};

  static Subject broker(NodeId id);
  static std::optional<Kind> kindNamed(std::string_view name);
  std::string_view kindName() const { return kKindNames.at(static_cast<size_t>(kind)); }
  std::string toString() const;                                             // "group billing"
  std::string key() const { return std::string(kindName()) + ":" + name; }  // as events name it
  std::string explainCommand() const;
  friend auto operator<=>(const Subject&, const Subject&) = default;
};

struct Finding {
  std::string cause;  // an id that scripts may rely on, such as "consumer-hung"; causes.def lists all
  Severity severity = severityOfCause(cause);
  std::string summary;                            // one sentence
  std::vector<std::string> evidence;              // what was observed, with its figures; one fact each
  std::string next;                               // a command for a shell; names go through shellWord()
  std::optional<Subject> subject = std::nullopt;  // nullopt: that of the question
  int64_t weight = 0;  // the records or requests that are affected; ranks findings that are otherwise equal
  // What to do, in words. The findings of `mq doctor` have it; their summary is a clause, and their evidence is uncut.
  std::string advice = {}, adviceCommand = {};
  bool failsHealth = false;    // a node or a replica is not doing its work now, so no other node may stop
  std::string condition = {};  // its name in `mq cluster health`; empty: it is not listed there
  std::optional<int64_t> harmInMs = std::nullopt;  // how long it takes until a limit is reached
  std::optional<Subject> culprit = std::nullopt;   // the topic, group or client that uses up a resource
  std::vector<Subject> involves = {};              // where its cause lies, if that is not the subject (ranking.h)
  std::string symptomOf = {};                      // the cause of another finding that explains this one

  std::string like = {};  // what it has in common with several others: "group cache-*"
  size_t similar = 0;     // findings like it that were left out

  // The administrative change of its basis, and the command that takes it back (recent_changes.h).
  std::string change = {}, undo = {};
  // These three relate it to changes and to other findings. No answer has them.
  std::vector<std::string> resources = {};  // further subjects as KIND:NAME, and a client's error as error:NAME
  std::vector<std::string> affects = {};    // in that form; a symptom has one of each kind that is listed here
  // What the broker was seen to act on: a setting, NAME=VALUE, the operation of ACLs, or the kind of an event.
  std::vector<std::string> basis = {};

  std::vector<std::string> keys() const;  // of all of its subjects and resources
  std::string todo() const { return adviceCommand.empty() ? advice : advice + ": " + adviceCommand; }
  bool isProblem() const { return severity == Severity::problem; }
  bool isConcern() const { return severity != Severity::info; }
};

// A topic, or one of its partitions.
struct TopicScope {
  std::string topic;
  std::optional<int32_t> partition;
};

inline std::string spanText(int64_t ms) { return humanDuration(static_cast<uint64_t>(std::max<int64_t>(ms, 0))); }
inline std::string spanText(Duration span) { return spanText(span / std::chrono::milliseconds(1)); }

std::string partitionName(const TopicPartition& one);  // "orders:3"
std::string someOf(std::vector<std::string> names);    // "a, b, c, d, e and 3 more"
void cutEvidence(std::vector<std::string>& evidence, size_t linesMax);

// Names as the last words of a command. "--" precedes them if one could pass for a flag.
std::string operandWords(const std::vector<std::string>& names);

}  // namespace mq::monitor
