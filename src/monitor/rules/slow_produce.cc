#include "monitor/rules/slow_produce.h"

#include <map>

#include "admin/context.h"
#include "base/wording.h"
#include "monitor/history/sampler.h"
#include "monitor/rules/disk_limit.h"
#include "storage/disks.h"

namespace mq::monitor {
namespace {

using replica::Activity;
using replica::StageTime;

constexpr uint64_t kSlowBatchesMin = 5;  // fewer may have met one hiccup
constexpr uint64_t kMemoryPausesMin = 5;
constexpr Duration kLimitedWaitMin = 10ms;  // for a sync; a disk at its limit may still serve producers well

using ActivityByPartition = std::map<TopicIdPartition, Activity>;

// Takes the newest periods that have enough batches, so that the fast past does not hide a slow present.
ActivityByPartition recentProduces(const Sampler& sampler, const metadata::Topic* topic, std::optional<int32_t> index) {
  ActivityByPartition recent;
  for (const ProducePeriod& period : sampler.periods()) {
    auto at =
        topic != nullptr ? period.partitions.lower_bound({topic->id, index.value_or(0)}) : period.partitions.begin();
    for (; at != period.partitions.end(); ++at) {
      if (topic != nullptr && (at->first.topic != topic->id || (index && at->first.partition != *index))) break;
      Activity& sum = recent[at->first];
      if (sum.queue.batches < 2 * kSlowBatchesMin) sum += at->second;
    }
  }
  return recent;
}

bool isMostlySlow(const StageTime& stage) {
  return stage.slowBatches >= kSlowBatchesMin && 2 * stage.slowBatches >= stage.batches;
}

std::string meanTimeOf(const StageTime& stage) {
  const std::chrono::duration<double, std::milli> total = stage.total;
  return fmt::format("{:.1f} ms", stage.batches == 0 ? 0 : total.count() / static_cast<double>(stage.batches));
}

std::string stagesOf(const Activity& activity) {
  return fmt::format("On average a batch took {} in the queue, {} for the sync and {} for replication.",
                     meanTimeOf(activity.queue), meanTimeOf(activity.sync), meanTimeOf(activity.replication));
}

// The partitions that are slow in one stage.
struct SlowPartitions {
  Activity sum;
  std::vector<TopicIdPartition> ids;
};

// A partition can be slow among fast ones. Many partitions can also be slow together, with few batches each.
SlowPartitions slowIn(const ActivityByPartition& recent, const Activity& all, StageTime Activity::* stage) {
  const bool areAllSlow = isMostlySlow(all.*stage);
  SlowPartitions slow;
  for (const auto& [id, activity] : recent) {
    if (areAllSlow ? (activity.*stage).slowBatches == 0 : !isMostlySlow(activity.*stage)) continue;
    slow.sum += activity;
    slow.ids.push_back(id);
  }
  return slow;
}

std::vector<std::string> slowEvidence(const metadata::Image& image, const SlowPartitions& slow,
                                      const StageTime& stage) {
  std::vector<std::string> names;
  for (const TopicIdPartition& id : slow.ids)
    if (const metadata::TopicRef topic = image.topic(id.topic))
      names.push_back(partitionName({topic->name, id.partition}));
  return {fmt::format("{} of the last {} batches waited {} ms or longer for it.", stage.slowBatches, stage.batches,
                      StageTime::kSlow / 1ms),
          stagesOf(slow.sum), fmt::format("The partitions: {}.", someOf(std::move(names)))};
}

void addSlowFollowers(admin::Context& context, const SlowPartitions& slow, std::vector<Finding>& findings) {
  const StageTime& all = slow.sum.replication;
  for (const auto& [follower, waits] : slow.sum.followers) {
    if (waits.slowBatches == 0 || waits.total < all.total / 4) continue;
    const StageTime share{.batches = all.batches, .slowBatches = waits.slowBatches};
    findings.push_back(
        {.cause = "produce-slow-follower",
         .summary = fmt::format("Produce with acks=all is slow on broker {}, which waits for follower {}.",
                                context.node(), follower),
         .evidence = slowEvidence(context.image(), slow, share),
         .next = fmt::format("mq explain broker {}", follower),
         .subject = Subject::broker(follower)});
  }
}

// Of the busiest disk that is at its limit. Who asks about one topic may not be allowed to know the others.
std::optional<Finding> diskLimitOf(admin::Context& context, const Sampler& sampler, bool namesTopics) {
  const storage::Disks& disks = context.disks();
  std::optional<std::pair<DiskFigures, std::string>> worst;
  for (const storage::DiskStatus& disk : disks.status()) {
    if (disk.state != storage::DiskState::online) continue;
    const DiskFigures figures = disks.directory(disk.index).diskFigures();
    if (figures.limit != DiskLimit::none && (!worst || figures.roundTrip > worst->first.roundTrip))
      worst = {figures, disks.isSeveral() ? disk.path : ""};
  }
  if (!worst) return std::nullopt;
  HolderTally writers("topic", Subject::Kind::topic);
  for (const auto& [id, rate] : sampler.appendRates(true))
    if (const metadata::TopicRef topic = context.image().topic(id.topic); topic && namesTopics && rate >= 1)
      writers.add(topic->name, static_cast<uint64_t>(rate));
  return describeDiskLimit(context.node(), worst->second, worst->first, writers.largest());
}

void addSlowDisk(admin::Context& context, const ActivityByPartition& recent, const Activity& all,
                 const std::optional<Finding>& limit, std::vector<Finding>& findings) {
  const SlowPartitions slow = slowIn(recent, all, &Activity::sync);
  const Duration waited = all.queue.total + all.sync.total;  // appends are held back in the queue
  const bool isLimited =
      limit && all.sync.batches > 0 && waited >= kLimitedWaitMin * static_cast<int64_t>(all.sync.batches);
  if (slow.ids.empty() && !isLimited) return;
  Finding finding{
      .cause = "produce-slow-disk",
      .summary = fmt::format("Produce is slow because the disk of broker {} syncs slowly.", context.node()),
      .evidence = slow.ids.empty() ? std::vector{stagesOf(all)} : slowEvidence(context.image(), slow, slow.sum.sync),
      .next = fmt::format("mq broker drain {} --dry-run", context.node())};
  if (limit) {
    finding.summary = fmt::format("Produce is slow because {}.", limit->summary);
    finding.evidence.insert(finding.evidence.begin(), limit->evidence.begin(), limit->evidence.end());
    finding.next = "mq leader hot";  // a drain would only move the load to the other disks
  }
  findings.push_back(std::move(finding));
}

void addSlowStages(admin::Context& context, const ActivityByPartition& recent, const Activity& all,
                   std::vector<Finding>& findings) {
  addSlowFollowers(context, slowIn(recent, all, &Activity::replication), findings);
  if (const SlowPartitions slow = slowIn(recent, all, &Activity::queue); !slow.ids.empty()) {
    findings.push_back(
        {.cause = "produce-slow-queue",
         .summary = fmt::format("Produce is slow because batches wait before broker {} writes them.", context.node()),
         .evidence = slowEvidence(context.image(), slow, slow.sum.queue),
         .next = "mq leader hot"});
  }
}

void addMemoryPauses(admin::Context& context, Sampler& sampler, std::vector<Finding>& findings) {
  uint64_t pauses = 0;
  for (const ProducePeriod& period : sampler.periods()) pauses += period.memoryPauses;
  if (pauses < kMemoryPausesMin) return;
  const Duration observed = context.shard().now() - sampler.periods().back().start;
  findings.push_back(
      {.cause = "produce-slow-memory",
       .summary = fmt::format("Requests wait because broker {} has no memory left for them.", context.node()),
       .evidence = {fmt::format("It paused reading from a connection {} times in the last {} s.", pauses,
                                observed / 1s + 1),
                    fmt::format("queued.max.request.bytes is {}.",
                                humanBytes(static_cast<uint64_t>(context.settings().requestMemoryBytes)))},
       .next = "mq config explain queued.max.request.bytes"});
}

void addRequestWaits(Sampler& sampler, Finding& finding) {
  std::map<std::string, Duration> waits;
  for (const ProducePeriod& period : sampler.periods())
    for (const auto& [reason, time] : period.waits) waits[reason] += time;
  std::string list;
  for (const auto& [reason, time] : waits)
    if (time >= 100ms) list += fmt::format("{}{} {} ms", list.empty() ? "" : ", ", reason, time / 1ms);
  if (!list.empty()) finding.evidence.push_back(fmt::format("The broker's recent requests waited in total: {}.", list));
}

}  // namespace

Co<std::vector<Finding>> explainOwnProduce(admin::Context& context, Sampler& sampler, std::optional<TopicScope> scope) {
  co_await sampler.refresh();
  std::vector<Finding> findings;
  const metadata::TopicRef topic = scope ? context.image().topic(scope->topic) : nullptr;
  if (scope && topic == nullptr) co_return findings;
  const ActivityByPartition recent = recentProduces(sampler, topic.get(), scope ? scope->partition : std::nullopt);
  if (scope && recent.empty()) co_return findings;

  Activity all;
  for (const auto& row : recent) all += row.second;
  addSlowDisk(context, recent, all, diskLimitOf(context, sampler, !scope), findings);
  addSlowStages(context, recent, all, findings);
  addMemoryPauses(context, sampler, findings);
  if (findings.empty() && all.queue.batches > 0) {
    const uint64_t slow = std::max({all.queue.slowBatches, all.sync.slowBatches, all.replication.slowBatches});
    findings.push_back(
        {.cause = "produce-time",
         .summary = slow > 0 ? fmt::format("{} slow on broker {}, which is too few for a verdict.",
                                           counted(slow, "recent batch was", "recent batches were"), context.node())
                             : fmt::format("No stage of a produce is slow on broker {}.", context.node()),
         .evidence = {stagesOf(all),
                      fmt::format("The figures are of the last {}.", counted(all.queue.batches, "batch", "batches"))},
         .next = "mq leader hot"});
  }
  if (!findings.empty()) addRequestWaits(sampler, findings.back());
  co_return findings;
}

}  // namespace mq::monitor
