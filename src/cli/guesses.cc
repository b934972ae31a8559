#include "cli/guesses.h"

#include <algorithm>

namespace mq::cli {
namespace {

struct CommandGuess {
  std::string_view typed, meant;
};
constexpr CommandGuess kCommandGuesses[] = {
    {"status", "cluster health"},
    {"cluster status", "cluster health"},
    {"list", "topic list"},
    {"ls", "topic list"},
    {"describe", "topic describe"},
    {"create", "topic create"},
    {"offsets", "topic offsets"},
    {"topic config", "config list -t TOPIC"},
    {"topic configs", "config list -t TOPIC"},
    {"topic read", "consume"},
    {"topic write", "produce"},
    {"topic lag", "group lag"},
    {"topic purge", "topic empty"},
    {"topic clear", "topic empty"},
    {"topic truncate", "topic trim"},
    {"topic size", "topic list --sort bytes"},
    {"topic sizes", "topic list --sort bytes"},
    {"topic du", "topic list --sort bytes"},
    {"topic info", "topic describe"},
    {"topic show", "topic describe"},
    {"topic add", "topic create"},
    {"topic remove", "topic delete"},
    {"topic rm", "topic delete"},
    {"topic undelete", "topic restore"},
    {"topic recover", "topic restore"},
    {"topic erase", "topic erase-deleted"},
    {"topic update", "topic alter"},
    {"topic add-partitions", "topic partitions add"},
    {"topic groups", "group list --topic TOPIC"},
    {"topic consumers", "group list --topic TOPIC"},
    {"config describe", "config list"},
    {"config show", "config list"},
    {"config alter", "config set"},
    {"config delete", "config unset"},
    {"group rewind", "group reset"},
    {"group status", "group describe"},
    {"group offsets", "group lag"},
    {"group reset-offsets", "group reset"},
    {"group skip", "group seek GROUP TOPIC:N=stored+1"},
    {"broker status", "broker list"},
    {"broker config", "config list --broker ID"},
};

struct FlagGuess {
  std::string_view path;  // empty: every command that talks to brokers
  std::string_view typed, meant;
};
constexpr FlagGuess kFlagGuesses[] = {
    {"consume", "max-messages", "-n"},
    {"consume", "timeout-ms", "--idle-timeout"},
    {"consume", "isolation-level", "--isolation"},
    {"consume", "include", "--regex"},
    {"consume", "from-end", "-o end"},
    {"consume", "since", "-o @TIME, such as -o @-1h"},
    {"consume", "from", "-o POINT, such as -o 100 or -o @-1h"},
    {"consume", "until", "-o :@TIME, such as -o @-2h:@-1h"},
    {"consume", "last", "--tail N"},
    {"consume", "limit", "-n"},
    {"consume", "print-key", "-K SEPARATOR, such as -K :"},
    {"consume", "key-separator", "-K"},
    {"consume", "print-offset", "-f '%o %v\\n' or -J"},
    {"consume", "print-partition", "-f '%p %v\\n' or -J"},
    {"consume", "print-timestamp", "-f '%d %v\\n' or -J"},
    {"consume", "print-headers", "-J"},
    {"produce", "key-separator", "-K"},
    {"produce", "parse-key", "-K SEPARATOR, such as -K :"},
    {"topic alter", "add-config", "-c KEY=VALUE"},
    {"topic alter", "delete-config", "-d KEY"},
    {"topic alter", "retention", "-c retention.ms=TIME, such as 7d"},
    {"topic create", "retention", "-c retention.ms=TIME, such as 7d"},
    {"leader elect", "election-type", "--preferred or --unclean"},
    {"leader elect", "all-topic-partitions", "--all"},
    {"group lag", "all-groups", "--all"},
    {"group reset", "partition", "--topic TOPIC:N"},
    {"topic tail", "max-messages", "-n"},
    {"produce", "max-messages", "-n"},
    {"produce", "compression-codec", "-z"},
    {"group reset", "to-earliest", "--to start"},
    {"group reset", "to-latest", "--to end"},
    {"group reset", "to-offset", "--to N"},
    {"group reset", "to-datetime", "--to @TIME"},
    {"group reset", "to-current", "--to stored"},
    {"group reset", "by-duration", "--to @-DURATION, such as --to @-1h"},
    {"group reset", "shift-by", "--to stored+N or --to stored-N"},
    {"group seek", "to-earliest", "TOPIC=start"},
    {"group seek", "to-latest", "TOPIC=end"},
    {"group seek", "to-offset", "TOPIC=N"},
    {"group seek", "to-datetime", "TOPIC=@TIME"},
    {"group seek", "by-duration", "TOPIC=@-DURATION, such as TOPIC=@-1h"},
    {"group seek", "shift-by", "TOPIC=stored+N or TOPIC=stored-N"},
    {"", "broker-list", "--brokers"},
    {"", "bootstrap-servers", "--brokers"},
    {"", "consumer.config", "--command-config"},
    {"", "producer.config", "--command-config"},
};

// Flags of Kafka's tools whose work another command does.
constexpr std::string_view kOtherReplicas = "reassign plan TOPIC --replicas N";
constexpr FlagGuess kFlagsOfOtherCommands[] = {
    {"topic alter", "replication-factor", kOtherReplicas},
    {"topic alter", "replicas", kOtherReplicas},
    {"topic alter", "r", kOtherReplicas},
    {"topic alter", "replica-assignment", "reassign move"},
    {"topic describe", "topics-with-overrides", "export"},
    {"group describe", "members", "group members"},
    {"group describe", "all-groups", "group lag --all"},
    {"", "under-replicated-partitions", "cluster health"},
    {"", "under-replicated", "cluster health"},
    {"", "under-min-isr-partitions", "cluster health"},
    {"", "unavailable-partitions", "cluster health"},
};

std::string_view guessIn(std::span<const FlagGuess> guesses, const Command& command, std::string_view flag) {
  for (const FlagGuess& guess : guesses) {
    const bool applies = guess.path.empty() ? command.flag("command-config") != nullptr : guess.path == command.path;
    if (applies && guess.typed == flag) return guess.meant;
  }
  return {};
}

}  // namespace

std::string meantCommand(std::string_view path, std::string_view word) {
  const std::string typed = path.empty() ? std::string(word) : fmt::format("{} {}", path, word);
  if (const auto* guess = std::ranges::find(kCommandGuesses, typed, &CommandGuess::typed);
      guess != std::end(kCommandGuesses))
    return std::string(guess->meant);
  // The right word at the wrong level: a noun too many, or the only noun that has this verb is missing.
  if (path == "topic" || path == "group")
    return word == "consume" || word == "produce" ? std::string(word) : std::string();
  std::vector<std::string_view> found;
  for (const Command& command : allCommands())
    if (path.empty() && command.name() == word) found.push_back(command.path);
  return found.size() == 1 ? std::string(found[0]) : std::string();
}

std::string meantFlag(const Command& command, std::string_view flag) {
  if (const std::string_view other = guessIn(kFlagsOfOtherCommands, command, flag); !other.empty())
    return fmt::format("'mq {}' for that", other);
  if (const std::string_view meant = guessIn(kFlagGuesses, command, flag); !meant.empty()) return std::string(meant);
  // Kafka's tools take a topic or a group as a flag.
  const std::string_view operand = flag == "topic" ? "TOPIC" : flag == "group" ? "GROUP" : "";
  const auto isOperand = [&](const Positional& one) { return !operand.empty() && one.name.starts_with(operand); };
  if (std::ranges::any_of(command.positionals, isOperand))
    return fmt::format("the argument {} without a flag", operand);
  return {};
}

std::string_view meantProperty(const Command& command, std::string_view key) {
  if (!key.starts_with("print.") && key != "parse.key" && key != "key.separator") return {};
  std::string flag(key);
  std::ranges::replace(flag, '.', '-');
  return guessIn(kFlagGuesses, command, flag);
}

}  // namespace mq::cli
