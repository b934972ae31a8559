// Scenarios of admin/plans/. These lines state facts, and replace earlier facts about the same thing:
//
//   broker 2 [down] [stalled] [drained|drain-unknown|cordoned] [voter] [silent]     silent: to the active controller
//   partition t-0 1,2,3 [isr=1,2] [removing=3]                             the first replica leads
//   log t-0 START END [at-time=N] [committed=N] | log t-0 silent|damaged
//   tiered t-0 STATE START END
//   traffic t-0 IN OUT
//
// Every other line runs a workflow.
#include <ranges>

#include "admin/plans/hanging_transactions.h"
#include "admin/plans/hot_leaders.h"
#include "admin/plans/moves.h"
#include "admin/plans/offsets.h"
#include "admin/plans/recall.h"
#include "command.h"
#include "quorum/requests.h"
#include "scenario.h"

namespace mq::admin {
namespace {

using scenario::Command;
using scenario::numberOf;

bool says(const Command& command, std::string_view word) { return std::ranges::count(command.plain, word) > 0; }

TopicPartition nameOf(const std::string& word) {
  return {scenario::topicOf(word).topic, scenario::topicOf(word).partition};
}

Replicas idsOf(const std::string& list) {
  Replicas ids;
  for (const auto id : std::views::split(list, ','))
    ids.push_back(static_cast<int32_t>(numberOf(std::string_view(id))));
  return ids;
}

std::vector<TopicPartition> namesIn(const Command& command) {
  std::vector<TopicPartition> names(command.plain.size());
  std::ranges::transform(command.plain, names.begin(), nameOf);
  return names;
}

std::string textOf(const Assignment& changes) {
  std::string text;
  for (const auto& [name, replicas] : changes) text += fmt::format("{} -> [{}]\n", name, fmt::join(replicas, ","));
  return changes.empty() ? "no moves\n" : text;
}

std::string textOf(const LeaderTransfer& plan) {
  return fmt::format("{}elect [{}]\n{}", textOf(plan.changes), fmt::join(plan.elected, ","),
                     plan.warning.empty() ? "" : plan.warning + "\n");
}

std::string textOf(const Decommission& plan) {
  constexpr const char* kSteps[] = {"move", "stop the process", "unregister"};
  return fmt::format("{}; holds {}; voter: {}\n{}", kSteps[std::to_underlying(plan.step)], plan.held.size(),
                     plan.isVoter, textOf(plan.changes));
}

std::string textOf(const OffsetPlan& plan) {
  std::string text;
  for (const auto& [name, offset] : plan.offsets) text += fmt::format("{} -> {}\n", name, offset);
  for (const std::string& warning : plan.warnings) text += warning + "\n";
  return text;
}

std::string textOf(const Trim& plan) {
  std::string text = plan.isDamaged ? "damaged" : fmt::format("deletes {}", plan.records);
  for (const auto& [index, starts] : plan.partitions)
    text += fmt::format("; partition {}: {} -> {}", index, starts.before, starts.after);
  return text + "\n";
}

template <class Plan>
std::string outcomeOf(const Result<Plan>& plan) {
  if (!plan) return fmt::format("{}: {}\n", plan.errorCode(), plan.failure().message);
  if constexpr (std::is_void_v<Plan>)
    return "allowed\n";
  else
    return textOf(*plan);
}

// Producer 7 has t-0 open from offset 40 with epoch 2, and broker 1 is the only coordinator. Options change the facts.
std::string abortByMarker(Command& command) {
  const OpenProducer open{{"t", 0}, 7, 2, 40};
  const auto number = [&](std::string_view name, const char* otherwise) {
    return idsOf(command.take(name).value_or(otherwise)).at(0);
  };
  TransactionFacts facts{.seesAllIds = !says(command, "ids-hidden"),
                         .haveLeadersAnswered = !says(command, "leader-silent")};
  if (!says(command, "coordinators-unknown")) facts.before.emplace()[0] = {number("coordinator", "1"), 5};
  facts.after = facts.before;
  if (says(command, "coordinator-moved")) ++facts.after->at(0).second;
  if (const auto broker = command.take("silent")) facts.silentBrokers = {idsOf(*broker).at(0)};
  if (const auto tracked = command.take("tracks"))
    facts.known[7] = {.epoch = static_cast<int16_t>(number("epoch", "2")), .partitions = {nameOf(*tracked)}};
  if (facts.haveLeadersAnswered) facts.stillOpen.emplace(open.partition, number("now-open-from", "40"));
  return outcomeOf(checkAbortByMarker(open.partition, fateOf(open, facts), command.take("id").value_or("")));
}

class PlansWorld {
 public:
  std::string step(const std::string& commands) {
    std::string out;
    std::istringstream lines(commands);
    for (std::string line; std::getline(lines, line);) {
      Command command(line);
      if (!learn(command)) out += decide(command);
      MQ_CHECK(command.options.empty(), line);
    }
    return out;
  }

 private:
  void learnBroker(const Command& command) {
    const int32_t id = idsOf(command.word(0)).at(0);
    layout_.brokers[id] = {.isOnline = !says(command, "down"), .isDrained = says(command, "drained")};
    layout_.brokers[id].isCordoned = says(command, "cordoned");
    if (says(command, "drain-unknown")) layout_.brokers[id].isDrained.reset();
    layout_.alive.try_emplace(id);
    if (says(command, "down") || says(command, "stalled")) layout_.alive.erase(id);
    std::erase_if(quorum_.voters, [&](const auto& voter) { return voter.id == NodeId(id); });
    const WallMs heard(says(command, "down") || says(command, "silent") ? -1 : 100'000);
    if (says(command, "voter")) quorum_.voters.push_back({.id = NodeId(id), .lastFetch = heard, .lastCaughtUp = heard});
  }

  bool learn(Command& command) {
    const auto name = [&] { return nameOf(command.word(0)); };
    const auto number = [&](size_t index) { return numberOf(command.word(index)); };
    if (command.verb == "broker") {
      learnBroker(command);
    } else if (command.verb == "partition") {
      const Replicas replicas = idsOf(command.word(1)), removing = idsOf(command.take("removing").value_or(""));
      layout_.add(name(),
                  {replicas, idsOf(command.take("isr").value_or(command.word(1))), replicas.at(0), !removing.empty()},
                  removing);
    } else if (command.verb == "log" && command.plain.size() == 2) {
      logs_[name()] = says(command, "damaged") ? Error::kafkaStorageError : Error::leaderNotAvailable;
    } else if (command.verb == "log") {
      logs_[name()] = LogRange{number(1), number(2), numberOf(command.take("at-time").value_or("-1"))};
      if (const auto offset = command.take("committed")) committed_[name()] = numberOf(*offset);
    } else if (command.verb == "tiered") {
      tiers_.resize(std::max<size_t>(tiers_.size(), name().partition + 1));
      tiers_[name().partition] = {.partition = name().partition,
                                  .leader = says(command, "offline") ? -1 : 1,
                                  .start = number(2),
                                  .tieredEnd = number(3),
                                  .state = command.word(1)};
    } else if (command.verb == "traffic") {
      traffic_.push_back({name(), 1, number(1), number(2)});
    } else {
      return false;
    }
    return true;
  }

  std::string decide(Command& command) {
    const std::string& verb = command.verb;
    const auto ids = [&](std::string_view name) { return idsOf(command.take(name).value_or("")); };
    if (verb == "abort") return abortByMarker(command);
    if (verb == "abort-id") return outcomeOf(checkAbortByCoordinator({.id = "x", .state = command.word(0)}));
    if (verb == "transfer") return outcomeOf(planLeaderTransfer(layout_, namesIn(command), ids("to").at(0)));
    if (verb == "decommission")
      return outcomeOf(
          planDecommission(layout_, quorum_, idsOf(command.word(0)).at(0), says(command, "unseen-replicas")));
    if (verb == "move") return outcomeOf(planMoves(layout_, {{nameOf(command.word(0)), ids("to")}}));
    if (verb == "cancel") return outcomeOf(planCancel(layout_, namesIn(command)));
    if (verb == "balance") return outcomeOf(planBalance(layout_));
    if (verb == "propose") {
      const Replicas to = ids("to");
      return outcomeOf(
          proposeMoves(layout_, {.to = to.empty() ? std::nullopt : std::optional(std::set(to.begin(), to.end()))}));
    }
    if (verb == "import") return importOffset(command);
    if (verb == "reset" || verb == "trim") return moveOffsets(command);
    std::string text;
    if (verb == "recall") {
      const Recall plan = planRecall(tiers_);
      for (const auto& [key, value] : plan.settings) text += fmt::format("{}={}\n", key, value.value_or("(unset)"));
      return text + (plan.progress.empty() ? "complete" : plan.progress) + "\n";
    }
    MQ_CHECK(verb == "hot", verb);
    std::vector<PartitionTraffic> busy = traffic_;
    text = fmt::format("total {}:", keepBusiest(busy, numberOf(command.word(0))));
    for (const PartitionTraffic& one : busy) text += fmt::format(" {}", one.name);
    return text + "\n";
  }

  std::string importOffset(Command& command) {
    const TopicPartition name = nameOf(command.word(0));
    const int64_t offset = numberOf(command.word(1));
    const auto epochAt = [&](size_t index) { return static_cast<int32_t>(numberOf(command.word(index))); };
    const auto warning = importWarning(name, offset, logs_.at(name));
    return fmt::format("epoch {}\n{}", fittingEpoch(epochAt(2), offset, {epochAt(3), numberOf(command.word(4))}),
                       warning ? *warning + "\n" : "");
  }

  // reset|trim PARTITION... KIND=VALUE
  std::string moveOffsets(Command& command) {
    OffsetPoint point;
    for (int kind = 0; const char* name : {"start", "end", "shift", "offset", "from-end", "from-start", "time"}) {
      if (const auto value = command.take(name)) point = {static_cast<OffsetPoint::Kind>(kind), numberOf(*value)};
      ++kind;
    }
    LogRanges ranges;
    for (const TopicPartition& name : namesIn(command)) ranges[name] = logs_.at(name);
    if (command.verb == "trim") return outcomeOf(planTrim(ranges, command.take("policy") == "compact", point));
    return outcomeOf(planOffsetReset({"g", command.take("members").value_or(""), committed_}, ranges, point));
  }

  ClusterLayout layout_;
  quorum::QuorumState quorum_;
  LogRanges logs_;
  std::map<TopicPartition, int64_t> committed_;
  std::vector<wire::TierResponse::TierPartition> tiers_;
  std::vector<PartitionTraffic> traffic_;
};

}  // namespace
}  // namespace mq::admin

int main(int argc, char** argv) {
  return mq::scenario::run(argc, argv, [] {
    auto world = std::make_shared<mq::admin::PlansWorld>();
    return [world](const std::string& commands) { return world->step(commands); };
  });
}
