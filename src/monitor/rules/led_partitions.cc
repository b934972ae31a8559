#include "monitor/rules/led_partitions.h"

#include "admin/context.h"
#include "base/wording.h"
#include "monitor/history/reasons.h"
#include "monitor/rules/topics.h"

namespace mq::monitor {
namespace {

constexpr Duration kProduceStalledAfter = 3s;

// One partition's view of a follower outside the ISR.
struct FollowerLag {
  int32_t partition = 0;
  replica::Followers::Row row;
  Offset leaderEnd;
  Duration behindFor{0};
};

struct ProduceStall {
  TopicPartition partition;
  NodeId awaited = kNoNode;  // a follower, or the leader if its own sync is missing
  Duration since{0};
};

struct LedPartitionsView {
  std::vector<FollowerLag> lags;
  std::vector<ProduceStall> stalls;
};

LedPartitionsView viewOfLed(replica::Partitions& partitions, const std::vector<TopicIdPartition>& ids, Instant now) {
  LedPartitionsView view;
  for (const TopicIdPartition& id : ids) {
    const replica::Partition* partition = partitions.find(id);
    if (partition == nullptr || !partition->isLeader()) continue;
    NodeId awaited = partition->self();
    for (const replica::Followers::Row& row : partition->followers().rows()) {
      if (!row.isInSync)
        view.lags.push_back({id.partition, row, partition->logEnd(), now - row.behindSince.value_or(now)});
      if (partition->followers().counts(row.node) && row.durable <= partition->highWatermark()) awaited = row.node;
    }
    if (partition->followers().hasEligibleToDrop(partition->inSyncNeeded())) awaited = kNoNode;
    // Below min.insync.replicas the high watermark stands still by design, which is another finding.
    const bool mayAdvance = partition->followers().inSync().size() >= partition->inSyncNeeded();
    if (mayAdvance && partition->stalledFor() >= kProduceStalledAfter)
      view.stalls.push_back({partition->name(), awaited, partition->stalledFor()});
  }
  return view;
}

std::string lagSentence(const std::string& topic, NodeId leader, const FollowerLag& lag) {
  const replica::Followers::Row& row = lag.row;
  if (!row.isConnected)
    return fmt::format("It has no replication session with broker {}, which leads {}:{}.", leader, topic,
                       lag.partition);
  return fmt::format("In {}:{} it has {} left to fetch and {} left to sync, and has been behind for {}.", topic,
                     lag.partition, counted(static_cast<uint64_t>(lag.leaderEnd - row.position), "record"),
                     row.position - row.durable, humanDuration(static_cast<uint64_t>(lag.behindFor / 1ms)));
}

void addStalls(NodeId leader, const std::vector<ProduceStall>& stalls, std::vector<Finding>& findings) {
  std::map<std::pair<NodeId, std::string>, std::pair<std::vector<int32_t>, Duration>> byAwaited;
  for (const ProduceStall& stall : stalls) {
    auto& [partitions, longest] = byAwaited[{stall.awaited, stall.partition.topic}];
    partitions.push_back(stall.partition.partition);
    longest = std::max(longest, stall.since);
  }
  for (const auto& [key, stalled] : byAwaited) {
    const auto& [node, topic] = key;
    const NodeId awaited = node == kNoNode ? leader : node;
    const std::string what = node == kNoNode  ? "the controller to confirm its in-sync replicas"
                             : node == leader ? "its own disk"
                                              : fmt::format("follower {}", awaited);
    findings.push_back({.cause = "produce-stalled",
                        .summary = fmt::format("Producers get no answer because broker {} waits for {}.", leader, what),
                        .evidence = {fmt::format("The high watermark of {} has stood still for {} s.",
                                                 partitionList(topic, stalled.first), stalled.second / 1s)},
                        .next = fmt::format("mq explain broker {}", awaited),
                        .subject = Subject::broker(awaited)});
  }
}

}  // namespace

Co<LeaderReport> judgeLedPartitions(admin::Context& context, Sampler& sampler, std::optional<TopicScope> scope) {
  std::map<uint32_t, std::vector<TopicIdPartition>> byShard;
  for (const auto& [name, topic] : context.image().topics()) {
    if (scope && scope->topic != name) continue;
    const std::vector<int32_t> indexes = partitionsIn(*topic, scope.value_or(TopicScope()));
    for (const int32_t index : indexes) byShard[context.shardOf({topic->id, index})].push_back({topic->id, index});
  }
  LedPartitionsView all;
  for (auto& owned : byShard) {
    auto look = [&partitions = context.partitionsOf(owned.first), ids = std::move(owned.second)](Shard& there) {
      return viewOfLed(partitions, ids, there.now());
    };
    const LedPartitionsView view = co_await context.shard().call(owned.first, std::move(look));
    all.lags.insert(all.lags.end(), view.lags.begin(), view.lags.end());
    all.stalls.insert(all.stalls.end(), view.stalls.begin(), view.stalls.end());
  }
  std::vector<Finding> findings = co_await explainOwnProduce(context, sampler, scope);
  if (!all.stalls.empty()) std::erase_if(findings, [](const Finding& each) { return each.severity == Severity::info; });
  addStalls(context.node(), all.stalls, findings);
  LeaderReport result{std::move(findings)};
  if (!scope) co_return std::move(result);
  std::vector<FollowerLine>& lines = result.followers.emplace();  // the worst partition of each follower
  std::ranges::stable_sort(all.lags, std::greater(), &FollowerLag::behindFor);
  for (const FollowerLag& lag : all.lags)
    if (std::ranges::count(lines, lag.row.node, &FollowerLine::broker) == 0)
      lines.push_back({lag.row.node, lagSentence(scope->topic, context.node(), lag)});
  co_return std::move(result);
}

}  // namespace mq::monitor
