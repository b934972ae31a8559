#include "cli/admin/diagnosis.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/output.h"

namespace mq::cli {
namespace {

constexpr int64_t kSilentMs = 5000;      // a voter that the leader has not heard of
constexpr int64_t kClockApartMs = 5000;  // beyond what asking took
constexpr int64_t kLagEntries = 10'000;  // of a voter
constexpr int kNearFullPercent = 10, kFullPercent = 3;
constexpr size_t kInternalReplicas = 3;

bool has(const std::vector<int32_t>& nodes, int32_t node) { return std::ranges::find(nodes, node) != nodes.end(); }
std::string list(const std::vector<int32_t>& nodes) { return fmt::format("{}", fmt::join(nodes, ",")); }

class Doctor {
 public:
  explicit Doctor(const Facts& facts) : facts_(facts) {
    for (const NodeFacts& node : facts.nodes)
      if (!node.isFenced) live_.insert(node.id);
  }

  std::vector<Finding> examine() {
    quorum();
    nodes();
    versions();
    directories();
    partitions();
    topics();
    std::ranges::move(warnings_, std::back_inserter(problems_));
    return std::move(problems_);
  }

 private:
  void problem(std::string check, std::string what, std::vector<std::string> items, std::string todo) {
    problems_.push_back({true, std::move(check), std::move(what), std::move(items), std::move(todo)});
  }
  void warning(std::string check, std::string what, std::vector<std::string> items, std::string todo) {
    warnings_.push_back({false, std::move(check), std::move(what), std::move(items), std::move(todo)});
  }
  std::string suggest(std::string_view words) const { return fmt::format("mq {} {}", words, facts_.flags); }

  // --- the quorum

  void quorum() {
    if (!facts_.quorum) {
      return problem("quorum-lost", fmt::format("no controller answers: {}", facts_.noQuorum), {},
                     "nothing can be created, moved or elected until most of the nodes with the role controller run: "
                     "start them");
    }
    const QuorumFacts& quorum = *facts_.quorum;
    std::vector<std::string> away;
    std::string leave;
    for (const QuorumFacts::Voter& voter : quorum.voters) {
      if (voter.id == quorum.leader) continue;
      if (voter.heardAt < 0 || quorum.leaderNow - voter.heardAt > kSilentMs) {
        leave = fmt::format("start them; if node {} is gone for good: {}", voter.id,
                            suggest(fmt::format("cluster leave {}", voter.id)));
        away.push_back(voter.heardAt < 0
                           ? fmt::format("node {}: never heard of by node {}, which leads", voter.id, quorum.leader)
                           : fmt::format("node {}: silent for {}", voter.id,
                                         humanDuration(static_cast<uint64_t>(quorum.leaderNow - voter.heardAt))));
      } else if (quorum.highWatermark - voter.logEnd > kLagEntries) {
        warning("voter-behind",
                fmt::format("voter {} lacks {} entries of the metadata", voter.id, quorum.highWatermark - voter.logEnd),
                {}, "it is catching up, or its disk is slow: " + suggest("cluster quorum"));
      }
    }
    const size_t voters = quorum.voters.size(), needed = voters / 2 + 1, present = voters - away.size();
    if (!away.empty()) {
      std::string what = fmt::format("{} of {} voters of the quorum are away", away.size(), voters);
      if (present <= needed) {
        problem("voters-away", what + "; if one more goes, nothing can be created, moved or elected", std::move(away),
                leave);
      } else {
        warning("voters-away", what, std::move(away), leave);
      }
    }
    if (voters == 1 && facts_.nodes.size() > 1) {
      warning("voter-alone",
              fmt::format("node {} is the only voter: when it stops, nothing can be created, moved or elected",
                          quorum.leader),
              {}, "let two more vote; see: mq help cluster join");
    } else if (voters > 1 && voters % 2 == 0) {
      warning("voters-even", fmt::format("{} voters survive the loss of no more nodes than {} do", voters, voters - 1),
              {}, "let one more join, or one leave; see: mq help cluster");
    }
    if (quorum.leaderNow >= 0) {
      int64_t apart = quorum.leaderNow < quorum.asked      ? quorum.asked - quorum.leaderNow
                      : quorum.leaderNow > quorum.answered ? quorum.leaderNow - quorum.answered
                                                           : 0;
      if (apart > kClockApartMs)
        warning("clocks-apart",
                fmt::format("the clock of node {} is {} {} that of this machine", quorum.leader,
                            humanDuration(static_cast<uint64_t>(apart)),
                            quorum.leaderNow < quorum.asked ? "behind" : "ahead of"),
                {}, "look-ups by time and the times of records are off by as much: synchronise both (timedatectl)");
    }
  }

  // --- nodes

  void nodes() {
    for (const NodeFacts& node : facts_.nodes) {
      if (node.isFenced) {
        problem("broker-fenced",
                fmt::format("broker {} ({}) is fenced: {}", node.id, node.address,
                            node.unreachable
                                ? fmt::format("it is registered and does not run, or not there ({})", *node.unreachable)
                                : "it answers from here, but has no session with the controller: it is starting, or "
                                  "cannot reach it"),
                {},
                node.unreachable ? "start it, or look at its log"
                                 : "look at its log for peer-unreachable and not-registered-yet");
      } else if (node.unreachable) {
        problem("broker-unreachable",
                fmt::format("clients are told {} for broker {}, which cannot be reached from here: {}", node.address,
                            node.id, *node.unreachable),
                {},
                "if that is not where clients find it, set its advertised.listeners; else look for a firewall between");
      }
      if (node.isDrained)
        warning("broker-drained", fmt::format("broker {} is drained: it leads nothing that another can lead", node.id),
                {}, "when its work is done: " + suggest(fmt::format("broker resume {}", node.id)));
    }
  }

  void versions() {
    std::vector<std::string> items;
    const NodeFacts* first = nullptr;
    for (const NodeFacts& node : facts_.nodes) {
      if (node.apis.empty()) continue;
      if (first == nullptr) first = &node;
      if (node.apis != first->apis || node.features != first->features)
        items.push_back(fmt::format("broker {} serves other versions of requests, or other features, than broker {}",
                                    node.id, first->id));
    }
    if (!items.empty())
      warning("versions-mixed", "brokers run different versions of mq", std::move(items),
              "finish the upgrade; what each supports: " + suggest("cluster features"));
  }

  void directories() {
    for (const NodeFacts& node : facts_.nodes) {
      for (const NodeFacts::Directory& directory : node.directories) {
        if (directory.error != Error::none) {
          problem("directory-offline",
                  fmt::format("broker {}: its log directory {} is offline", node.id, directory.path), {},
                  "look at its log and its disk, then restart it");
        } else if (directory.totalBytes > 0 && directory.usableBytes >= 0 &&
                   directory.usableBytes < directory.totalBytes / 100 * kNearFullPercent) {
          bool isFull = directory.usableBytes < directory.totalBytes / 100 * kFullPercent;
          std::string what = fmt::format("broker {}: {} has {} of {} left", node.id, directory.path,
                                         humanBytes(static_cast<uint64_t>(directory.usableBytes)),
                                         humanBytes(static_cast<uint64_t>(directory.totalBytes)));
          std::string todo = "add space, move partitions, or keep less (retention.ms); see: mq help topic alter";
          isFull ? problem("disk-full", std::move(what), {}, std::move(todo))
                 : warning("disk-full", std::move(what), {}, std::move(todo));
        }
      }
    }
  }

  // --- partitions

  static size_t needed(const TopicFacts& topic, size_t replicas) {
    size_t wanted = topic.minInSync > 0 ? static_cast<size_t>(topic.minInSync) : replicas >= 3 ? 2 : 1;
    return std::min(wanted, replicas);
  }
  std::vector<int32_t> deadOf(const std::vector<int32_t>& nodes) const {
    std::vector<int32_t> dead;
    for (int32_t node : nodes)
      if (!live_.contains(node)) dead.push_back(node);
    return dead;
  }

  void partitions() {
    std::vector<std::string> offline, refusing, lacking, away;
    std::set<int32_t> wanted;  // brokers that offline partitions wait for
    std::string anyOffline;
    for (const TopicFacts& topic : facts_.topics) {
      for (const PartitionFacts& partition : topic.partitions) {
        std::string name = fmt::format("{}-{}", topic.name, partition.index);
        const size_t replicas = partition.replicas.size(), inSync = partition.inSync.size();
        if (partition.leader < 0) {
          std::vector<int32_t> able = partition.inSync;
          for (int32_t node : partition.eligible)
            if (!has(able, node)) able.push_back(node);
          for (int32_t node : deadOf(able)) wanted.insert(node);
          if (anyOffline.empty()) anyOffline = fmt::format("{}:{}", topic.name, partition.index);
          offline.push_back(able.empty()
                                ? fmt::format("{}: no replica is known to hold all acknowledged records; replicas {}",
                                              name, list(partition.replicas))
                                : fmt::format("{}: all acknowledged records are at broker {} only, which {} not alive",
                                              name, list(able), able.size() == 1 ? "is" : "are"));
          continue;
        }
        if (inSync < needed(topic, replicas)) {
          refusing.push_back(fmt::format("{}: {} of {} replicas are in sync ({}), {} needed", name, inSync, replicas,
                                         list(partition.inSync), needed(topic, replicas)));
        } else if (inSync < replicas) {
          std::vector<int32_t> out;
          for (int32_t node : partition.replicas)
            if (!has(partition.inSync, node)) out.push_back(node);
          std::vector<int32_t> dead = deadOf(out);
          lacking.push_back(fmt::format("{}: {} is not in sync, {}", name, list(out),
                                        dead == out    ? "not alive"
                                        : dead.empty() ? "alive and behind"
                                                       : fmt::format("{} not alive", list(dead))));
        }
        if (partition.leader != partition.replicas.front())
          away.push_back(
              fmt::format("{}: led by {} instead of {}", name, partition.leader, partition.replicas.front()));
      }
    }
    if (!offline.empty())
      problem(
          "partitions-offline", fmt::format("{} partitions have no leader: they take and give nothing", offline.size()),
          std::move(offline),
          (wanted.empty() ? "" : fmt::format("start broker {}; if it is gone for good, ", fmt::join(wanted, " or "))) +
              "only with the loss of what the elected one lacks: " +
              suggest(fmt::format("leader elect {} --unclean", anyOffline)));
    if (!refusing.empty())
      problem("partitions-under-min-isr",
              fmt::format("{} partitions refuse acks=all: fewer replicas than min.insync.replicas are in sync",
                          refusing.size()),
              std::move(refusing), "start the brokers that are away: " + suggest("cluster health --wait 60"));
    if (!lacking.empty())
      warning(
          "partitions-under-replicated", fmt::format("{} partitions lack replicas", lacking.size()), std::move(lacking),
          "start the brokers that are away; those that are behind catch up: " + suggest("cluster health --wait 60"));
    if (!away.empty())
      warning("leaders-not-preferred",
              fmt::format("{} partitions are led by another broker than they should be", away.size()), std::move(away),
              "it is put right every few minutes, or now: " + suggest("leader balance"));
  }

  // --- topics

  void topics() {
    std::vector<std::string> single, strict, internal;
    std::string internalNames, loosen;
    const size_t brokers = facts_.nodes.size();
    for (const TopicFacts& topic : facts_.topics) {
      if (topic.partitions.empty()) continue;
      const size_t replicas = topic.partitions.front().replicas.size();
      if (topic.isInternal) {
        if (replicas < std::min(brokers, kInternalReplicas)) {
          internal.push_back(fmt::format("{}: {} replicas of {} brokers", topic.name, replicas, brokers));
          internalNames += " " + topic.name;
        }
        continue;
      }
      if (replicas == 1 && brokers > 1) {
        single.push_back(topic.name);
      } else if (replicas > 1 && needed(topic, replicas) == replicas) {
        if (strict.empty()) loosen = fmt::format("topic alter {} -c min.insync.replicas={}", topic.name, replicas - 1);
        strict.push_back(
            fmt::format("{}: min.insync.replicas {}, and {} replicas", topic.name, topic.minInSync, replicas));
      }
    }
    auto widen = [&](const std::string& names) {
      return suggest(fmt::format("reassign plan{} --replicas {}", names, std::min(brokers, kInternalReplicas))) +
             " | " + suggest("reassign apply");
    };
    if (!internal.empty())
      warning("internal-replicas", "groups or transactions would be lost, or stand still, with a broker",
              std::move(internal), "give them more: " + widen(internalNames));
    if (!single.empty())
      warning(
          "single-replica",
          fmt::format("{} topics have one replica: what a broker holds of them is gone with its disk", single.size()),
          single, "give them more; the first: " + widen(" " + single.front()));
    if (!strict.empty())
      warning("min-isr-is-all", fmt::format("{} topics refuse acks=all as soon as one broker is away", strict.size()),
              std::move(strict), "ask for less than there are; the first: " + suggest(loosen));
  }

  const Facts& facts_;
  std::set<int32_t> live_;
  std::vector<Finding> problems_, warnings_;
};

}  // namespace

std::vector<Finding> findingsOf(const Facts& facts) { return Doctor(facts).examine(); }

}  // namespace mq::cli
