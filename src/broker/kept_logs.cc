#include "broker/kept_logs.h"

#include <algorithm>
#include <set>

#include "base/wording.h"
#include "elections/elections.h"
#include "replica/removal.h"
#include "runtime/tasks.h"
#include "runtime/ticks.h"

namespace mq::broker {
namespace {

constexpr Duration kInspectedWithin = 40s;  // with the request to the controller, less than a log is spared for
constexpr Duration kKeptLogsSweptEvery = 1s;

bool canReport(const NodeParts& node, NodeId broker) {
  return elections::mayLead(*node.controller->image(), broker) != elections::MayLead::no;
}

Co<Result<planner::KeptReport>> whenBrokerIsDown(NodeParts& node, NodeId broker) {
  while (canReport(node, broker)) co_await node.first.after(100ms);
  co_return Error::brokerNotAvailable;
}

// A restored replica takes its folder back when its log opens.
bool isStillNeeded(const metadata::Image& image, NodeId self, const TopicIdPartition& id) {
  const metadata::Partition* partition = image.partition(id);
  return partition != nullptr ? std::ranges::count(partition->replicas, self) > 0
                              : image.keptTopic(id.topic) != nullptr;
}

void reportEvictedLogs(NodeParts& node) {
  planner::Event event{.time = node.first.wallNow(), .kind = "kept-evicted", .text = {}, .broker = node.id};
  for (const TopicIdPartition& id : node.disks->takeEvicted()) {
    const metadata::KeptTopicRef kept = node.controller->image()->keptTopic(id.topic);
    if (!kept) continue;
    event.topics[kept->topic->name].push_back(id.partition);
    ++event.count;
  }
  if (event.count == 0) return;
  event.text = fmt::format("broker {} lacks disk space, and has given up its copies of {}", node.id,
                           counted(event.count, "deleted partition"));
  node.first.log().warning("kept-evicted", "{}, of {}{}", event.text, event.topics.begin()->first,
                           event.topics.size() > 1 ? " and other topics" : "");
  if (node.recordEvent) node.recordEvent(event);
}

}  // namespace

Co<Result<planner::KeptReport>> inspectOwnKeptLogs(NodeParts& node, peer::KeptInspection inspection) {
  // A start moves the logs of topics that were deleted meanwhile only at its end.
  const Instant deadline = node.first.now() + 5s;
  while (node.phase < Phase::serving && node.first.now() < deadline) co_await node.first.after(20ms);
  const metadata::Broker* self = node.phase == Phase::serving ? node.controller->image()->broker(node.id) : nullptr;
  if (self == nullptr || self->incarnation != node.incarnation)
    co_return failure(Error::brokerNotAvailable, "Broker {} is starting or stopping.", node.id);
  planner::KeptReport report{.broker = node.id, .brokerEpoch = self->epoch};
  report.copies = co_await node.disks->inspectKept(inspection.topic, inspection.spares);
  co_return report;
}

Co<std::vector<planner::KeptReport>> inspectKeptLogs(NodeParts& node, peer::KeptInspection inspection) {
  std::set<NodeId> holders;
  if (const metadata::KeptTopicRef kept = node.controller->image()->keptTopic(inspection.topic))
    for (const metadata::PartitionRef& partition : kept->topic->partitions)
      holders.insert(partition->replicas.begin(), partition->replicas.end());
  std::vector<kj::Promise<Result<planner::KeptReport>>> calls;
  for (const NodeId broker : holders) {
    if (!canReport(node, broker) || (broker != node.id && !node.neighbours)) continue;
    kj::Promise<Result<planner::KeptReport>> call =
        broker == node.id ? inspectOwnKeptLogs(node, inspection)
                          : node.neighbours->call(peer::kInspectKept, broker, inspection, kInspectedWithin);
    auto overdue =
        node.first.after(kInspectedWithin).then([] { return Result<planner::KeptReport>(Error::requestTimedOut); });
    calls.push_back(
        call.exclusiveJoin(whenBrokerIsDown(node, broker)).exclusiveJoin(kj::mv(overdue)).eagerlyEvaluate(nullptr));
  }
  std::vector<planner::KeptReport> reports;
  for (auto& call : calls)
    if (Result<planner::KeptReport> report = co_await call) reports.push_back(std::move(*report));
  std::erase_if(reports, [&](const planner::KeptReport& report) { return !canReport(node, report.broker); });
  co_return reports;
}

Co<void> sweepKeptLogs(NodeParts& node) {
  for (Tasks discards(node.first.log(), "disks-task-failed");;) {
    const metadata::ImageRef image = node.controller->image();
    for (const storage::KeptLogInfo& log : node.disks->keptLogs()) {
      if (log.isLeaving || isStillNeeded(*image, node.id, log.id)) continue;
      // A partial restore may have lacked this copy.
      const metadata::TopicRef live = image->topic(log.id.topic);
      const auto how = live ? replica::removalOf(*image, node.id, log.id, true) : storage::Removal::topicDeleted;
      discards.add(node.disks->discardKept(log.disk, log.id, how, live ? live->name : ""));
    }
    reportEvictedLogs(node);
    co_await nextTick(node.first, kKeptLogsSweptEvery);
  }
}

}  // namespace mq::broker
