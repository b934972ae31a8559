// The rules of `mq doctor`. A problem does not work, or would not survive a failure that it should survive.
#include "monitor/rules/diagnosis.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/topic_order.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "base/wording.h"
#include "config/security_settings.h"
#include "monitor/rules/brokers.h"
#include "monitor/rules/racks.h"

namespace mq::monitor {
namespace {

constexpr const char* kShowQuorum = "mq cluster quorum";
using admin::ConditionId, admin::conditionIdOf, admin::kSettingsToCompare;
using admin::Facts, admin::NodeFacts, admin::PartitionFacts, admin::QuorumFacts, admin::TopicFacts;

constexpr int64_t kClockApartMs = 5000;  // beyond what asking took
constexpr int64_t kLagEntries = 10'000;  // of a voter
constexpr int kNearFullPercent = 10, kFullPercent = 3;
constexpr size_t kInternalReplicas = 3, kInvolvedTopicsMax = 100;

bool has(const std::vector<int32_t>& nodes, int32_t node) { return std::ranges::find(nodes, node) != nodes.end(); }
std::string list(const std::vector<int32_t>& nodes) { return fmt::format("{}", fmt::join(nodes, ",")); }

std::vector<Subject> brokerSubjects(const std::set<int32_t>& ids) {
  std::vector<Subject> subjects;
  std::ranges::transform(ids, std::back_inserter(subjects), [](int32_t id) { return Subject::broker(NodeId(id)); });
  return subjects;
}

// One spelling for the values that mean the same.
std::string comparableSetting(std::string_view key, std::string_view value) {
  if (key == "authorizer.class.name" && config::isBuiltInAuthorizer(value)) return "StandardAuthorizer";
  if (key == "remote.log.storage.url" && value.ends_with('/')) value.remove_suffix(1);
  if (key != "super.users" && key != "log.cleanup.policy") return std::string(value);
  const std::string_view separator = key == "super.users" ? ";" : ",";
  std::set<std::string_view> items;
  for (const auto item : std::views::split(value, separator)) items.insert(trimBlanks(std::string_view(item)));
  items.erase("");
  return fmt::format("{}", fmt::join(items, separator));
}

// Leaves out the conditions that repeat what Metadata shows.
std::vector<metrics::Condition> mergedConditions(const Facts& facts) {
  std::vector<metrics::Condition> merged;
  std::set<std::pair<std::string_view, std::string_view>> seen;  // every broker repeats the cluster-wide items
  for (const NodeFacts& node : std::array{std::span(facts.nodes), std::span(facts.controllers)} | std::views::join) {
    for (const metrics::Condition& condition : node.conditions) {
      const std::string& name = condition.name;
      if (admin::rowOf(conditionIdOf(condition)).isInMetadata) continue;
      auto into = std::ranges::find(merged, name, &metrics::Condition::name);
      if (into == merged.end()) into = merged.insert(into, {name, condition.isProblem, condition.summary});
      for (const std::string& item : condition.items)
        if (seen.emplace(name, item).second) into->items.push_back(item);
    }
  }
  for (metrics::Condition& condition : merged)
    admin::moveInternalLast(
        condition.items, [](const std::string& item) { return admin::parseConditionItem(item).isOfInternalTopic(); });
  return merged;
}

// The partitions for which a broker reports the condition.
std::map<TopicPartition, std::string> reportedReasons(const Facts& facts, ConditionId id) {
  std::map<TopicPartition, std::string> reasons;
  for (const NodeFacts& node : facts.nodes) {
    const auto reported = std::ranges::find(node.conditions, id, conditionIdOf);
    if (reported == node.conditions.end()) continue;
    for (const std::string& text : reported->items)
      if (const admin::ConditionItem item = admin::parseConditionItem(text); item.partition)
        reasons.emplace(TopicPartition{item.topic, *item.partition}, item.reason);
  }
  return reasons;
}

struct Advice {
  std::string words, command = {};
};

class Doctor {
 public:
  explicit Doctor(const Facts& facts) : facts_(facts), conditions_(mergedConditions(facts)) {
    for (const NodeFacts& node : facts.nodes) {
      if (!node.isFenced && !node.isShutDown) live_.insert(node.id);
      if (node.isDrained) drained_.insert(node.id);
    }
    for (const TopicFacts& topic : facts.topics)
      for (const PartitionFacts& partition : topic.partitions)
        for (const int32_t id : partition.replicas) {
          // A move needs a leader to copy from. Without one, this may be the last copy.
          (has(partition.removing, id) && partition.leader >= 0 ? losingReplicas_ : keepingReplicas_).insert(id);
          if (!live_.contains(id)) result_.brokersDown.insert(id);
        }
  }

  Diagnosis examine() {
    quorum();
    conditions();
    nodes();
    emptyBrokers();
    unreachable();
    controllers();
    versions();
    features();
    settings();
    directories();
    partitions();
    topics();
    std::ranges::move(avoidableRackLosses(facts_), std::back_inserter(findings_));
    std::ranges::stable_sort(findings_, {}, &Finding::severity);
    return std::move(result_);
  }

 private:
  Finding& add(std::string check, std::string what, std::vector<std::string>&& items, Advice todo) {
    return findings_.emplace_back(Finding{.cause = std::move(check),
                                          .summary = std::move(what),
                                          .evidence = std::move(items),
                                          .next = todo.command.empty() ? "mq doctor" : todo.command,
                                          .subject = Subject(),
                                          .advice = std::move(todo.words),
                                          .adviceCommand = todo.command});
  }
  static void listAs(std::string_view condition, Finding& finding, bool failsHealth = true) {
    finding.condition = condition;
    finding.failsHealth = failsHealth;
  }

  // --- the quorum

  void quorum() {
    if (facts_.noQuorum) {
      const auto told = std::ranges::find(conditions_, ConditionId::noQuorum, conditionIdOf);
      Finding& lost =
          add("quorum-lost", "the cluster has no controller quorum",
              told == conditions_.end() ? std::vector{*facts_.noQuorum} : told->items,
              {"a majority of the controllers must run and reach each other; until then no topic can be created and no "
               "leader elected. If a "
               "majority is lost for good, run mq cluster recover offline on a surviving controller; see: mq help "
               "recovery"});
      listAs(admin::rowOf(ConditionId::noQuorum).name, lost);
    }
    if (!facts_.quorum) return;
    const QuorumFacts& quorum = *facts_.quorum;
    std::vector<std::string> away;
    std::set<int32_t> awayIds;
    Advice leave;
    for (const QuorumFacts::Voter& voter : quorum.voters) {
      if (voter.id == quorum.leader) continue;
      if (quorum.leaderNow >= 0 && quorum.isSilent(voter)) {
        // The items have no duration, because `mq cluster health --watch` prints each change of them.
        const std::string silence =
            voter.heardAt < 0 ? "" : fmt::format(" (silent for {})", spanText(quorum.leaderNow - voter.heardAt));
        leave = {fmt::format("start them after any maintenance; if node {}{} is lost for good, remove its vote",
                             voter.id, silence),
                 facts_.suggest(fmt::format("cluster leave {}", voter.id))};
        awayIds.insert(voter.id);
        away.push_back(fmt::format("node {}: has {} the active controller, node {}", voter.id,
                                   voter.heardAt < 0 ? "never contacted" : "lost contact with", quorum.leader));
      } else if (quorum.highWatermark - voter.logEnd > kLagEntries) {
        add("voter-behind",
            fmt::format("voter {} is {} entries behind in the metadata log", voter.id,
                        quorum.highWatermark - voter.logEnd),
            {}, {"watch its lag", facts_.suggest("cluster quorum")});
      }
    }
    const size_t voters = quorum.voters.size(), needed = voters / 2 + 1, present = voters - away.size();
    if (!away.empty()) {
      std::string what =
          fmt::format("{} of {} voters {} unreachable", away.size(), voters, away.size() == 1 ? "is" : "are");
      if (present <= needed) what += "; with one more failure the quorum is lost";
      Finding& finding = add("voters-away", what, std::move(away), leave);
      if (present > needed) finding.severity = Severity::warning;
      listAs(admin::rowOf(ConditionId::voterUnavailable).name, finding);
      finding.involves = brokerSubjects(awayIds);
      finding.next = kShowQuorum;  // the command of the advice is only for a node that is lost
    }
    const bool isReported = std::ranges::count(conditions_, ConditionId::voterAlone, conditionIdOf) > 0;
    if (voters == 1 && facts_.nodes.size() > 1 && !isReported) {
      add("voter-alone",
          fmt::format("node {} is the only voter: while it is down, no topic can be created and no leader elected",
                      quorum.leader),
          {}, {"add two more voters; see: mq help cluster join"});
    } else if (voters > 1 && voters % 2 == 0) {
      const auto spare = proposeVoter(facts_);
      Advice todo = {"add or remove a voter to get an odd number; see: mq help cluster"};
      const bool lacksThird = voters == 2 && spare;  // a cluster of two nodes has none
      if (lacksThird)
        todo = {fmt::format("if node {} is not being removed, make it a voter", spare->id),
                facts_.suggest(fmt::format("cluster join {}", spare->id))};
      add("voters-even",
          voters == 2 ? "two voters cannot tolerate a failure"
                      : fmt::format("{} voters tolerate no more failures than {}", voters, voters - 1),
          {}, todo);
      findings_.back().next = kShowQuorum;  // that node may just have left on purpose
      if (!lacksThird) findings_.back().severity = Severity::warning;
    }
    if (quorum.leaderNow >= 0) {
      const int64_t apart = std::max(quorum.asked - quorum.leaderNow, quorum.leaderNow - quorum.answered);
      if (apart > kClockApartMs)
        add("clocks-apart",
            fmt::format("the clock of node {} is {} {} the clock of this machine", quorum.leader, spanText(apart),
                        quorum.leaderNow < quorum.asked ? "behind" : "ahead of"),
            {},
            {"record timestamps and lookups by time are off by the same amount; synchronize both clocks "
             "(timedatectl)"});
    }
  }

  // Whether a condition of the whole cluster must have an item about this broker, because it is out of service.
  bool causes(const NodeFacts& node, ConditionId id) const {
    if (id == ConditionId::nodeStalled) return node.isSilent;
    return id == ConditionId::voterUnavailable && !live_.contains(node.id) && facts_.quorum &&
           std::ranges::count(facts_.quorum->voters, node.id, &QuorumFacts::Voter::id) > 0;
  }

  // --- what the brokers report

  void conditions() {
    for (metrics::Condition& condition : conditions_) {
      const ConditionId id = conditionIdOf(condition);
      if (id == ConditionId::noQuorum && facts_.noQuorum) continue;  // reported as quorum-lost
      if (const auto even = std::ranges::find(findings_, condition.name, &Finding::cause);
          id == ConditionId::votersEven && even != findings_.end()) {
        even->evidence = condition.items;
        listAs(condition.name, *even, /*failsHealth=*/false);
        continue;
      }
      const auto away = std::ranges::find(findings_, "voters-away", &Finding::cause);
      if (id == ConditionId::voterUnavailable && away != findings_.end() && away->isProblem() &&
          away->evidence.size() >= condition.items.size()) {
        if (away->evidence.size() == condition.items.size()) away->evidence = condition.items;  // they say why
        continue;
      }
      Advice todo = {fmt::format("{}; see: mq help causes", admin::rowOf(id).advice)};
      Finding& finding = add(condition.name, std::move(condition.summary), std::move(condition.items), std::move(todo));
      finding.severity = condition.isProblem ? Severity::problem : Severity::warning;
      listAs(condition.name, finding, condition.isProblem);
      finding.next = admin::rowOf(id).next.empty() ? "mq help causes" : admin::rowOf(id).next;
      if (id == ConditionId::coordinatorNotLoaded)
        finding.resources = {"topic:__consumer_offsets", "topic:__transaction_state"};
      const bool isClusterWide = admin::rowOf(id).isClusterWide;
      for (const NodeFacts& node : facts_.nodes)
        if (isClusterWide ? causes(node, id) : std::ranges::count(node.conditions, id, conditionIdOf) > 0)
          finding.involves.push_back(Subject::broker(NodeId(node.id)));
      if (isClusterWide && finding.involves.size() < finding.evidence.size()) finding.involves.clear();
    }
  }

  // --- nodes

  // A decommission drains a broker and moves all of its replicas. A client cannot see the drain of a stopped broker.
  bool isLeaving(const NodeFacts& node) const {
    const bool isEmptied = !keepingReplicas_.empty() && !keepingReplicas_.contains(node.id);
    return isEmptied && (node.isDrained || (node.isFenced && node.unreachable && !facts_.gatheredBy));
  }

  std::string fencedText(const NodeFacts& node) const {
    if (node.isShutDown) return fmt::format("broker {} was shut down", node.id);
    const std::string lead = fmt::format("broker {} ({}) is fenced: ", node.id, node.address);
    if (!node.unreachable)
      return lead +
             "it responds to this machine but has no session with the controller; it is starting or cannot reach the "
             "controller";
    return lead +
           (facts_.gatheredBy ? *node.unreachable : fmt::format("it is down or unreachable ({})", *node.unreachable));
  }

  std::string adviceIfLost(int32_t broker) const {
    const auto takers = std::ranges::count_if(facts_.nodes, [&](const NodeFacts& node) {
      return live_.contains(node.id) && !node.isDrained && !node.isCordoned;
    });
    for (const TopicFacts& topic : facts_.topics)
      for (const PartitionFacts& partition : topic.partitions)
        if (has(partition.replicas, broker) && takers < std::ssize(partition.replicas) - std::ssize(partition.adding))
          return std::string(kReplaceLostBroker);
    return "see: mq help broker decommission";
  }

  void nodes() {
    for (const NodeFacts& node : facts_.nodes) {
      const auto about = [&](Finding& finding) {
        finding.involves = brokerSubjects({node.id});
        finding.next = finding.involves.front().explainCommand();
        if (!isLeaving(node)) return;
        finding.advice =
            losingReplicas_.contains(node.id) ? "its replicas are being moved away" : "it keeps no replicas";
        finding.advice += "; if it is being removed, finish that; see: mq help broker decommission";
        finding.adviceCommand.clear();
      };
      if (!live_.contains(node.id)) {
        about(add("broker-fenced", fencedText(node), {},
                  {node.isShutDown ? "start the broker when its maintenance is finished"
                   : node.unreachable && !node.isSilent
                       ? "start the broker, or check its log"
                       : "check its log for the events peer-unreachable and not-registered-yet"}));
        findings_.back().failsHealth = result_.brokersDown.contains(node.id);
        if (!node.isShutDown && node.unreachable && !isLeaving(node))
          findings_.back().advice += "; if it is lost for good, " + adviceIfLost(node.id);
      }
      if (node.isDrained)
        about(add(
            "broker-drained",
            fmt::format("broker {} is drained: it leads a partition only if no other replica can", node.id), {},
            {"when its maintenance is finished, resume it", facts_.suggest(fmt::format("broker resume {}", node.id))}));
    }
    for (const int32_t id : result_.brokersDown) {
      if (std::ranges::count(facts_.nodes, id, &NodeFacts::id) > 0) continue;
      add("broker-missing", fmt::format("broker {} has replicas, but clients get no address for it", id), {},
          {"start the broker; if it runs, give it a listener with the same name as on the other brokers"});
      findings_.back().failsHealth = true;
      findings_.back().next = Subject::broker(NodeId(id)).explainCommand();
    }
  }

  // A cluster with few replicas may well have none for some broker.
  void emptyBrokers() {
    size_t replicas = 0;
    for (const TopicFacts& topic : facts_.topics)
      for (const PartitionFacts& partition : topic.partitions) replicas += partition.replicas.size();
    if (replicas < 2 * facts_.nodes.size()) return;
    for (const NodeFacts& node : facts_.nodes) {
      if (!live_.contains(node.id) || node.unreachable || node.isDrained || node.isCordoned ||
          keepingReplicas_.contains(node.id) || losingReplicas_.contains(node.id))
        continue;
      Finding& finding =
          add("broker-empty", fmt::format("broker {} has no replicas, and the others have {}", node.id, replicas), {},
              {"see whether the controller will move replicas to it", facts_.suggest("cluster balance --status")});
      finding.involves = brokerSubjects({node.id});
      finding.next = "mq broker list";
    }
  }

  void unreachable() {
    std::vector<int32_t> ids;
    std::vector<std::string> items;
    for (const NodeFacts& node : facts_.nodes) {
      if (!live_.contains(node.id) || !node.unreachable) continue;
      ids.push_back(node.id);
      items.push_back(
          fmt::format("broker {} at {} cannot be reached from here: {}", node.id, node.address, *node.unreachable));
    }
    if (ids.empty()) return;
    const std::string who = ids.size() == 1 ? "broker " + list(ids) + " does" : "brokers " + list(ids) + " do";
    Finding& finding = add("broker-unreachable", who + " not answer at the advertised address", std::move(items),
                           {"the address comes from the broker's advertised.listeners; read its log"});
    listAs(finding.cause, finding);
    finding.involves = brokerSubjects({ids.begin(), ids.end()});
    if (!facts_.gatheredBy) return;
    finding.summary = fmt::format("{} not answer broker {}", who, *facts_.gatheredBy);
    finding.advice = "brokers ask each other on the peer port; read the logs of both";
    finding.next = Subject::broker(NodeId(ids.front())).explainCommand();
  }

  // The quorum has reported the voters that are down.
  void controllers() {
    if (std::ranges::count(conditions_, ConditionId::voterUnavailable, conditionIdOf) > 0) return;
    std::vector<std::string> items;
    for (const NodeFacts& node : facts_.controllers) {
      const auto isHeard = [&](const auto& voter) { return voter.id == node.id && !facts_.quorum->isSilent(voter); };
      if (node.unreachable && facts_.quorum && std::ranges::any_of(facts_.quorum->voters, isHeard))
        items.push_back(fmt::format("node {}: {}", node.id, *node.unreachable));
    }
    if (!items.empty())
      add("controller-unreachable", "dedicated controllers do not answer a broker, so their state is unknown",
          std::move(items), {"brokers ask them on the peer port; read the logs of these nodes"});
  }

  void versions() {
    std::vector<std::string> items;
    const NodeFacts* first = nullptr;
    for (const NodeFacts& node : facts_.nodes) {
      if (node.apis.empty() && node.version.empty()) continue;
      if (first == nullptr) first = &node;
      if (node.apis != first->apis || node.features != first->features)
        items.push_back(
            fmt::format("broker {} supports different API versions or features than broker {}", node.id, first->id));
      else if (node.version != first->version)
        items.push_back(
            fmt::format("broker {} runs {}, and broker {} runs {}", node.id, node.version, first->id, first->version));
    }
    const std::string who = items.empty() ? "controllers and brokers" : "brokers";
    for (const NodeFacts& node : facts_.controllers)
      if (!node.version.empty())
        items.push_back(fmt::format("controller {} runs {}, unlike the broker that asked it", node.id, node.version));
    if (!items.empty())
      add("versions-mixed", who + " run different versions of mq", std::move(items),
          {"finish the upgrade; compare the supported levels", facts_.suggest("cluster features")});
  }

  // Only an operator's own choice leaves the other features below their highest level.
  void features() {
    constexpr std::pair<const char*, const char*> kRaisedAfterUpgrades[] = {
        {"cluster.version", "whether deleted topics and records can be restored"},
        {"share.version", "share groups and their dead letters"},
        {"streams.version", "streams groups"}};
    std::vector<std::string> items;
    std::string levels;
    for (const auto& [feature, purpose] : kRaisedAfterUpgrades) {
      int16_t supported = facts_.nodes.empty() ? 0 : INT16_MAX, finalized = 0;
      for (const NodeFacts& node : facts_.nodes) {
        if (!node.features.contains("cluster.version")) return;  // not upgraded yet, unreachable, or not mq
        supported = std::min(supported, node.features.contains(feature) ? node.features.at(feature).high : int16_t{0});
        if (node.finalized.contains(feature)) finalized = std::max(finalized, node.finalized.at(feature));
      }
      if (finalized >= supported) continue;
      items.push_back(fmt::format("{} is at level {} of {}: it controls {}", feature, finalized, supported, purpose));
      levels += fmt::format(" {}={}", feature, supported);
    }
    if (items.empty()) return;
    add("upgrade-not-finalized", "every broker supports feature levels that are not finalized", std::move(items),
        {"once the dedicated controllers are upgraded too, and you will not roll back, finalize them",
         facts_.suggest(fmt::format("cluster finalize{}", levels))});
    findings_.back().next = "mq cluster features";  // the command of the advice cannot be undone
  }

  static bool lacksDisk(const NodeFacts& node) {
    return std::ranges::any_of(node.conditions, [](auto& one) { return rowOf(conditionIdOf(one)).isOfOfflineDisk; });
  }

  Advice offlineAdvice(const std::set<int32_t>& wanted, const std::string& partition) {
    const std::string start = wanted.empty() ? "" : fmt::format("start broker {}; ", fmt::join(wanted, " or "));
    if (std::ranges::any_of(facts_.nodes, lacksDisk))
      return {start + "repair or replace the disks that are offline; see: mq help disks"};
    return {start + "only if the data is lost for good, run an unclean election, which loses what the new leader lacks",
            facts_.suggest(fmt::format("leader elect {} --unclean", partition))};
  }

  void checkSpace(const std::string& who, const NodeFacts::Directory& directory, Advice todo, int32_t node) {
    if (directory.totalBytes <= 0 || directory.usableBytes < 0) return;
    if (directory.usableBytes >= directory.totalBytes / 100 * kNearFullPercent && !directory.isBelowFloor) return;
    std::string what = fmt::format("{}: {} has only {} of {} free", who, directory.path,
                                   humanBytes(static_cast<uint64_t>(directory.usableBytes)),
                                   humanBytes(static_cast<uint64_t>(directory.totalBytes)));
    Finding& finding = add("disk-full", std::move(what), {}, std::move(todo));
    finding.involves = brokerSubjects({node});
    if (directory.usableBytes >= directory.totalBytes / 100 * kFullPercent) finding.severity = Severity::warning;
  }

  void directories() {
    for (const NodeFacts& node : facts_.nodes) {
      Advice todo = {"add space, reassign partitions, or delete records by retention.ms; see: mq help topic alter"};
      if (node.directories.size() > 1)
        todo = {"move replicas to the broker's other disks", facts_.suggest(fmt::format("disk balance {}", node.id))};
      for (const NodeFacts::Directory& directory : node.directories) {
        if (directory.error == Error::none)
          checkSpace(fmt::format("broker {}", node.id), directory, todo, node.id);
        else if (!lacksDisk(node))
          add("directory-offline", fmt::format("broker {}: log directory {} is offline", node.id, directory.path), {},
              {"read the broker's log, which names the error"});
      }
    }
    for (const NodeFacts& node : facts_.controllers)
      for (const NodeFacts::Directory& directory : node.directories)
        checkSpace(fmt::format("controller {}", node.id), directory,
                   {"free or add disk space, because the metadata log cannot grow on a full disk"}, node.id);
  }

  // --- partitions

  std::vector<int32_t> deadOf(const std::vector<int32_t>& nodes) const {
    std::vector<int32_t> dead;
    for (int32_t node : nodes)
      if (!live_.contains(node)) dead.push_back(node);
    return dead;
  }

  Finding& addPartitions(std::string check, std::string what, const std::vector<admin::ConditionItem>& items,
                         const std::set<int32_t>& brokers, Advice todo) {
    Finding& finding = add(std::move(check), std::move(what), {}, std::move(todo));
    std::set<std::string> topics;
    for (const admin::ConditionItem& item : items) {
      finding.evidence.push_back(item.toString());
      if (topics.size() < kInvolvedTopicsMax) topics.insert("topic:" + item.topic);
    }
    finding.resources = finding.affects = {topics.begin(), topics.end()};
    finding.involves = brokerSubjects(brokers);
    finding.failsHealth = true;
    finding.next = Subject{Subject::Kind::topic, items.front().topic}.explainCommand();
    return finding;
  }

  // A replica that the controller adds by itself is no problem while it catches up. Scripts do wait for other moves.
  static std::optional<PartitionFacts> withoutOwnMove(const PartitionFacts& partition) {
    if (!partition.isBalancing || partition.adding.empty() || has(partition.inSync, partition.adding.front()))
      return std::nullopt;
    PartitionFacts before = partition;
    std::erase(before.replicas, partition.adding.front());
    before.adding.clear();
    before.removing.clear();
    return before;
  }

  void partitions() {
    std::vector<admin::ConditionItem> offline, refusing, lacking;
    std::vector<std::string> away;
    std::set<int32_t> wanted;  // brokers that offline partitions wait for
    std::set<int32_t> outOfSync, missed, notLeading;
    std::string anyOffline;
    bool isReplicaDown = false, canBalance = false, isOnlyCopying = true;
    const auto reasons = reportedReasons(facts_, ConditionId::partitionsOffline);
    const auto reportedShort = reportedReasons(facts_, ConditionId::underMinInSync);
    std::vector<UnhealthyPartition> rejecting;
    for (const TopicFacts& topic : facts_.topics) {
      for (const PartitionFacts& listed : topic.partitions) {
        const std::optional<PartitionFacts> unmoved = withoutOwnMove(listed);
        const PartitionFacts& partition = unmoved ? *unmoved : listed;
        std::string name = fmt::format("{}-{}", topic.name, partition.index);
        const size_t replicas = partition.replicas.size(), inSync = partition.inSync.size();
        const auto reason = reasons.find({topic.name, partition.index});
        const size_t least = topic.inSyncNeeded(replicas - partition.adding.size());
        if (partition.leader < 0 || inSync < replicas) {
          std::string detail = fmt::format("replicas {}, in sync {}", list(partition.replicas),
                                           inSync == 0 ? "none" : list(partition.inSync));
          if (reason != reasons.end()) detail += "; " + reason->second;
          // A survey that could not read the topics' settings relies on the leaders.
          const bool rejects =
              reportedShort.contains({topic.name, partition.index}) || (topic.minInSync > 0 && inSync < least);
          auto& into = rejects ? rejecting : result_.underReplicated;
          (partition.leader < 0 ? result_.offline : into).push_back({name, std::move(detail)});
        }
        if (partition.leader < 0) {
          std::vector<int32_t> able = partition.inSync;
          for (int32_t node : partition.eligible)
            if (!has(able, node)) able.push_back(node);
          for (int32_t node : deadOf(able)) wanted.insert(node);
          if (anyOffline.empty()) anyOffline = fmt::format("{}:{}", topic.name, partition.index);
          std::string why = able.empty()
                                ? fmt::format("no replica is known to hold all acknowledged records; replicas {}",
                                              list(partition.replicas))
                                : fmt::format("all acknowledged records are on broker {} only", list(able));
          if (reason != reasons.end()) why = reason->second;
          offline.push_back({why, topic.name, partition.index});
          continue;
        }
        if (replicas == 0) continue;
        std::vector<int32_t> out = partition.replicas;
        std::erase_if(out, [&](int32_t node) { return has(partition.inSync, node); });
        for (const int32_t node : out) {
          if (has(partition.removing, node) && inSync >= least) continue;  // nothing waits for it
          isReplicaDown |= !live_.contains(node);
          isOnlyCopying &= live_.contains(node) && has(partition.adding, node);
        }
        if (inSync < least) {
          missed.insert(out.begin(), out.end());
          refusing.push_back({fmt::format("{} of {} replicas are in sync ({}), {} needed", inSync, replicas,
                                          list(partition.inSync), least),
                              topic.name, partition.index});
        } else if (inSync < replicas) {
          outOfSync.insert(out.begin(), out.end());
          std::vector<int32_t> dead = deadOf(out);
          lacking.push_back({fmt::format("out of sync: {} ({})", list(out),
                                         dead == out    ? "down"
                                         : dead.empty() ? "online but lagging"
                                                        : fmt::format("{} down", list(dead))),
                             topic.name, partition.index});
        }
        const int32_t preferred = partition.replicas.front();
        if (partition.leader == preferred || !listed.adding.empty()) continue;
        canBalance |= has(partition.inSync, preferred) && !drained_.contains(preferred);
        notLeading.insert(preferred);
        away.push_back(fmt::format("{}: led by {} instead of {}", name, partition.leader, preferred));
      }
    }
    result_.underMinInSync = rejecting.size();
    result_.underReplicated.insert(result_.underReplicated.begin(), rejecting.begin(), rejecting.end());
    if (!offline.empty())
      addPartitions("partitions-offline",
                    fmt::format("{} no leader and cannot be read or written",
                                counted(offline.size(), "partition has", "partitions have")),
                    offline, wanted, offlineAdvice(wanted, anyOffline));
    const std::string repair = isReplicaDown   ? "start the brokers that are down, after any maintenance"
                               : isOnlyCopying ? "let the reassignment copy its new replicas"
                                               : "all brokers of these partitions run; if this lasts, read their logs";
    if (!refusing.empty())
      addPartitions("partitions-under-min-isr",
                    fmt::format("{} acks=all because fewer than min.insync.replicas replicas are in sync",
                                counted(refusing.size(), "partition rejects", "partitions reject")),
                    refusing, missed,
                    {repair + ", then wait for the replicas", facts_.suggest("cluster health --wait 60")});
    if (!lacking.empty())
      addPartitions(
          "partitions-under-replicated",
          fmt::format("{} under-replicated", counted(lacking.size(), "partition is", "partitions are")), lacking,
          outOfSync,
          {repair + "; a replica catches up once it can fetch and write", facts_.suggest("cluster health --wait 60")});
    if (!lacking.empty() && isOnlyCopying) findings_.back().resources.emplace_back("replicas:adding");
    if (!away.empty())
      add("leaders-not-preferred",
          fmt::format("{} not led by the preferred replica", counted(away.size(), "partition is", "partitions are")),
          std::move(away),
          !canBalance
              ? Advice{"leadership can return when the preferred replicas are in sync and not drained"}
              : Advice{"the controller moves leaders back by itself, unless auto.leader.rebalance.enable is false"})
          .involves = brokerSubjects(notLeading);
  }

  // --- settings

  std::vector<std::string> differencesIn(const auto& keys) const {
    std::vector<std::string> items;
    for (const auto& key : keys) {
      std::map<std::string, std::vector<int32_t>> byValue;
      for (const NodeFacts& node : facts_.nodes)
        if (const auto shown = node.settings.find(key); shown != node.settings.end())
          byValue[comparableSetting(key, shown->second)].push_back(node.id);
      if (byValue.size() < 2) continue;
      for (const auto& [value, brokers] : byValue)
        items.push_back(fmt::format("{} is {} on broker {}", key, value.empty() ? "not set" : quoteShort(value, 200),
                                    list(brokers)));
    }
    return items;
  }

  void settings() {
    if (auto items = differencesIn(admin::cleanupDefaults()); !items.empty())
      add("cleanup-defaults-differ",
          "brokers differ in defaults that delete records, so what a partition keeps changes with its leader",
          std::move(items),
          {"give every broker the same value, in its configuration or as a dynamic setting of all brokers"});
    if (auto items = differencesIn(kSettingsToCompare); !items.empty())
      add("settings-differ",
          "brokers differ in settings that decide who has access, or where tiered records are stored", std::move(items),
          {std::string(admin::rowOf(ConditionId::settingsDisagree).advice)});
  }

  // --- topics

  void topics() {
    std::vector<std::string> single, strict, strictTopics, internal;
    std::string internalNames, loosen;
    const size_t brokers = std::ranges::count_if(facts_.nodes, [&](const auto& node) { return !isLeaving(node); });
    const size_t wanted = std::min(brokers, kInternalReplicas);
    for (const TopicFacts& topic : facts_.topics) {
      const auto isBusy = [](const auto& one) {
        return one.leader < 0 || !one.adding.empty() || !one.removing.empty();
      };
      if (topic.partitions.empty() || std::ranges::any_of(topic.partitions, isBusy)) continue;
      size_t replicas = SIZE_MAX;  // a reassignment can give each partition another number
      for (const PartitionFacts& partition : topic.partitions) replicas = std::min(replicas, partition.replicas.size());
      if (topic.isInternal) {
        if (replicas < wanted) {
          internal.push_back(
              fmt::format("{}: {} in a cluster of {} brokers", topic.name, counted(replicas, "replica"), brokers));
          internalNames += " " + topic.name;
        }
        continue;
      }
      if (replicas == 1 && brokers > 1) {
        single.push_back(topic.name);
      } else if (replicas > 1 && topic.inSyncNeeded(replicas) == replicas) {
        if (strict.empty()) loosen = fmt::format("topic alter {} -c min.insync.replicas={}", topic.name, replicas - 1);
        strictTopics.push_back(topic.name);
        strict.push_back(
            fmt::format("{}: min.insync.replicas is {} with {} replicas", topic.name, topic.minInSync, replicas));
      }
    }
    auto widen = [&](const std::string& advice, const std::string& names) -> Advice {
      if (live_.size() < wanted) return {fmt::format("once {} brokers are running, {}", wanted, advice)};
      return {advice, facts_.suggest(fmt::format("reassign plan{} --replicas {}", names, wanted)) + " | " +
                          facts_.suggest("reassign apply")};
    };
    if (!internal.empty())
      add("internal-replicas",
          "internal topics have too few replicas: losing a broker can block or lose groups and transactions",
          std::move(internal), widen("raise their replication factor", internalNames));
    if (!single.empty())
      add("single-replica",
          fmt::format("{} partitions with only one replica, so a failed disk loses data",
                      counted(single.size(), "topic has", "topics have")),
          std::vector(single), widen("raise their replication factor, starting with the first", " " + single.front()));
    if (strict.empty()) return;
    add("min-isr-is-all",
        fmt::format("{} acks=all as soon as one broker is down",
                    counted(strict.size(), "topic rejects", "topics reject")),
        std::move(strict),
        {"if acknowledged records may have one copy less, lower min.insync.replicas, starting with the first",
         facts_.suggest(loosen)});
    findings_.back().next = Subject{Subject::Kind::topic, strictTopics.front()}.explainCommand();
    for (const std::string& topic : strictTopics | std::views::take(kInvolvedTopicsMax))
      findings_.back().resources.push_back("topic:" + topic);
  }

  const Facts& facts_;
  std::vector<metrics::Condition> conditions_;
  std::set<int32_t> live_, drained_, keepingReplicas_, losingReplicas_;
  Diagnosis result_;
  std::vector<Finding>& findings_ = result_.findings;
};

}  // namespace

Diagnosis diagnose(const Facts& facts) { return Doctor(facts).examine(); }

bool Diagnosis::isHealthy() const { return std::ranges::none_of(findings, &Finding::failsHealth); }

std::vector<metrics::Condition> Diagnosis::conditions() const {
  std::vector<metrics::Condition> listed;
  for (const Finding& one : findings) {
    if (one.condition.empty()) continue;
    auto into = std::ranges::find(listed, one.condition, &metrics::Condition::name);
    if (into == listed.end()) into = listed.insert(into, {one.condition, one.failsHealth, one.summary, {}});
    // DescribeQuorum and the brokers can both name a voter. The longer list stands for both.
    if (one.evidence.size() > into->items.size()) *into = {one.condition, one.failsHealth, one.summary, one.evidence};
  }
  return listed;
}

std::optional<std::string> reportedQuorumLoss(const Facts& facts) {
  std::optional<std::string> reason;
  for (const NodeFacts& node : facts.nodes) {
    if (node.unreachable) continue;
    auto lost = std::ranges::find(node.conditions, ConditionId::noQuorum, conditionIdOf);
    if (lost == node.conditions.end() || lost->items.empty()) return std::nullopt;
    if (!reason) reason = lost->items.front();
  }
  return reason;
}

}  // namespace mq::monitor
