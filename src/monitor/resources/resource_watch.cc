#include "monitor/resources/resource_watch.h"

#include <cmath>
#include <ranges>

#include "admin/disk_layout.h"
#include "admin/group_status.h"
#include "base/escape.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/transaction_coordinator.h"
#include "monitor/rules/topics.h"
#include "runtime/pace.h"
#include "runtime/socket.h"
#include "runtime/ticks.h"
#include "share/service.h"

namespace mq::monitor {
namespace {

constexpr Duration kMeasureEvery = 10s, kMeasureEveryMax = 5min;
constexpr int kPausePerMeasuring = 200;  // so that measuring takes at most 0.5 % of the time
constexpr Duration kTableFreshFor = 500ms, kTableAwaitedFor = 1s, kTableStaleAfter = 10s;
constexpr size_t kLogsPerTurn = 500, kConcernedTopicsMax = 100;
constexpr uint64_t kFilesPerSegment = 3;  // the records and two indexes
constexpr Duration kPauseMin = 2s, kPauseTick = 1s, kPausesKeptFor = 2min;
constexpr uint64_t kNamedFrom = 100;  // fewer groups or transactional ids are not worth a look at their names

// The lowest file descriptor that a client's connection may not keep.
uint64_t clientDescriptorsEnd(const Network& network, uint64_t descriptorsMax) {
  const auto all = std::views::iota(0, static_cast<int>(std::min<uint64_t>(descriptorsMax, INT32_MAX)));
  return std::ranges::partition_point(all, [&](int one) { return !network.isReserved(one, Port::kafka); }) -
         all.begin();
}

uint64_t lessOrZero(uint64_t from, uint64_t amount) { return from - std::min(from, amount); }

std::optional<uint64_t> limitOfSetting(int32_t value) {
  return value == INT32_MAX ? std::nullopt : std::optional<uint64_t>(value);
}

// Entries differ in size, so only a table that has nearly filled the memory tells how many fit.
void estimateLimit(ResourceUse& use, const ClientMemory& memory) {
  constexpr Resource kByTable[] = {Resource::groups, Resource::transactionalIds, Resource::producerIds};
  const double filled = static_cast<double>(memory.level().used) / static_cast<double>(memory.level().fullAt());
  if (!(filled >= 0.8) || use.resource != kByTable[std::to_underlying(memory.largestTable())]) return;
  use.limit = static_cast<uint64_t>(std::ceil(static_cast<double>(use.used) / filled));
  use.notes.push_back("The limit follows from client.state.max.bytes.");
}

struct LogSample {
  uint64_t producers = 0, segments = 0;
  std::vector<Finding> concerns;
};

std::vector<LogSample> sampleLogs(replica::Partitions& partitions, const std::vector<TopicIdPartition>& ids,
                                  std::string_view cleanerOff, WallMs now) {
  std::vector<LogSample> samples;
  for (const TopicIdPartition& id : ids) {
    LogSample& sample = samples.emplace_back();
    replica::Partition* partition = partitions.find(id);
    storage::Log* log = partition != nullptr ? partition->tieredLog() : nullptr;
    if (log == nullptr) continue;
    sample.producers = log->producers().size();
    sample.segments = log->segmentCount();
    if (partition->isLeader())
      sample.concerns =
          lastRunConcerns(partition->name().topic, runsOf(id.partition, storage::lastRunsOf(*log), cleanerOff, now),
                          partition->settings());
  }
  return samples;
}

// Of the group that is nearest to its limit.
ResourceUse groupMemberRow(const std::vector<coordinator::GroupSize>& groups, const config::BrokerSettings& settings) {
  ResourceUse fullest{Resource::groupMembers};
  for (const coordinator::GroupSize& group : groups) {
    const int32_t limit = group.type == GroupType::share      ? settings.shareSizeMax
                          : group.type == GroupType::streams  ? settings.streamsSizeMax
                          : group.type == GroupType::consumer ? settings.consumerSizeMax
                                                              : settings.groupSizeMax;
    const ResourceUse use{Resource::groupMembers, group.members, limitOfSetting(limit)};
    if (std::pair(use.share(), use.used) <= std::pair(fullest.share(), fullest.used)) continue;
    fullest = use;
    fullest.holders = {{"group " + quoteShort(group.id), group.members, Subject{Subject::Kind::group, group.id}}};
  }
  return fullest;
}

std::vector<Holder> transactionalIdHolders(const ClientMemory& memory) {
  HolderTally tally("the id");
  for (const auto& [pattern, ids] : memory.holdingsByPattern(ClientMemory::Table::transactionalIds))
    tally.add(pattern, ids);
  return tally.largest();
}

}  // namespace

struct ResourceWatch::Counts {
  PortUse port;
  ResourceUse requestTime{Resource::requestTime, 0, 1000};  // of the busiest shard
  uint64_t replicas = 0, producerIds = 0;
  uint64_t groups = 0, offsets = 0, transactionalIds = 0;
  HolderTally replicaHolders{"topic", Subject::Kind::topic};
  std::map<std::string, uint64_t> bytesByTopic;
  std::vector<Holder> producerHolders;
  HolderTally fileHolders{"topic", Subject::Kind::topic};
  LogConcerns logConcerns;
  bool isLoading = false;  // a coordinator
};

ResourceWatch::ResourceWatch(admin::Context& context, Sampler& sampler, ResourceProbes probes)
    : context_(context), sampler_(sampler), probes_(std::move(probes)), tasks_(context.shard().log(), "api-failed") {
  tasks_.add(run());
  tasks_.add(watchPauses());
}

kj::Promise<void> ResourceWatch::refresh() {
  Shard& shard = context_.shard();
  if (!table_.empty() && shard.now() - measuredAt_ < kTableFreshFor) return kj::READY_NOW;
  wake_.notify();
  return waiting_.wait().exclusiveJoin(shard.after(kTableAwaitedFor));
}

bool ResourceWatch::isStale() const {
  return table_.empty() || (pendingSince_ && context_.shard().now() - *pendingSince_ > kTableStaleAfter);
}

Co<void> ResourceWatch::run() {
  Shard& shard = context_.shard();
  while (true) {
    const Instant began = shard.now();
    if (!pendingSince_) pendingSince_ = began;
    try {
      co_await measure();
      pendingSince_.reset();
    } catch (...) {
      shard.log().warning("resources-not-measured", "{}", describe(caughtException()));
    }
    waiting_.notify();
    // A slow measurement of a small broker has only waited for a busy machine.
    const bool isLarge = std::ranges::any_of(
        table_, [](const ResourceUse& use) { return !rowOf(use.resource).isBytes && use.used > 10 * kLogsPerTurn; });
    const Duration pause = isLarge ? kPausePerMeasuring * (shard.now() - began) : kMeasureEvery;
    co_await wake_.wait().exclusiveJoin(nextTick(shard, std::clamp(pause, kMeasureEvery, kMeasureEveryMax)));
  }
}

Co<void> ResourceWatch::countReplicas(uint32_t shard, Counts& counts) {
  replica::Partitions* partitions = &context_.partitionsOf(shard);
  const auto replicas = co_await context_.shard().call(shard, [partitions] { return partitions->usage(); });
  counts.replicas += replicas.size();
  for (size_t first = 0; first < replicas.size(); first += kLogsPerTurn) {
    if (first > 0) co_await context_.shard().after(0ms);  // lets the loop read its sockets
    std::vector<TopicIdPartition> ids;
    for (size_t i = first; i < std::min(first + kLogsPerTurn, replicas.size()); ++i) ids.push_back(replicas[i].id);
    auto count = [partitions, ids = std::move(ids), cleanerOff = whyCleanerIsOff(context_.settings())](Shard& there) {
      return sampleLogs(*partitions, ids, cleanerOff, there.wallNow());
    };
    const std::vector<LogSample> logs = co_await context_.shard().call(shard, std::move(count));
    for (size_t i = 0; i < logs.size(); ++i) {
      const replica::Partitions::Usage& replica = replicas[first + i];
      counts.producerIds += logs[i].producers;
      counts.replicaHolders.add(replica.name.topic, 1);
      counts.fileHolders.add(replica.name.topic, kFilesPerSegment * logs[i].segments);
      if (!logs[i].concerns.empty() && counts.logConcerns.size() < kConcernedTopicsMax)
        counts.logConcerns.try_emplace(replica.name.topic, logs[i].concerns);
      if (replica.bytes > 0) counts.bytesByTopic[replica.name.topic] += replica.bytes;
      std::vector<Holder>& holders = counts.producerHolders;
      if (logs[i].producers <= (holders.size() < HolderTally::kShown ? 0 : holders.back().amount)) continue;
      holders.push_back({fmt::format("partition {}:{}", replica.name.topic, replica.name.partition), logs[i].producers,
                         Subject{Subject::Kind::topic, replica.name.topic}});
      keepLargest(holders);
    }
  }
}

std::vector<ResourceUse> ResourceWatch::connectionRows(const PortUse& port, const ProcessUsage& process) const {
  const config::BrokerSettings& settings = context_.settings();
  ResourceUse all{Resource::connections, port.connections, limitOfSetting(settings.connectionsMax),
                  port.clients.largest()};
  ResourceUse busiest{Resource::addressConnections, 0, limitOfSetting(settings.connectionsPerAddressMax)};
  uint64_t anonymous = port.connections;
  for (const auto& [address, count] : port.byAddress) {
    anonymous = lessOrZero(anonymous, count);
    if (count > std::exchange(busiest.used, std::max(busiest.used, count)))
      busiest.holders = {{"address " + address, count, Subject{Subject::Kind::client, address}}};
  }
  all.holders.push_back({"the queue of logins", anonymous});
  keepLargest(all.holders);
  if (all.limit) all.notes = {"The limit is max.connections."};
  if (process.openDescriptors == 0 || process.maxDescriptors == 0) return {all, busiest};

  const uint64_t others = lessOrZero(process.openDescriptors, port.connections);
  const uint64_t end = clientDescriptorsEnd(context_.shard().network(), process.maxDescriptors);
  if (const uint64_t limit = std::max(lessOrZero(end, others), port.connections); !all.limit || limit < *all.limit) {
    all.limit = limit;
    all.notes = {fmt::format("The limit is what logs and peers leave of {} file descriptors (ulimit -Hn, LimitNOFILE).",
                             process.maxDescriptors)};
  }
  if (probes_.clientMemory->connectionsMax() < *all.limit) {
    all.limit = probes_.clientMemory->connectionsMax();
    all.notes = {"The limit follows from client.state.max.bytes."};
  }
  return {all, busiest, {Resource::descriptors, others, lessOrZero(process.maxDescriptors, port.connections)}};
}

Co<std::vector<ResourceUse>> ResourceWatch::coordinatorRows(const Counts& counts) {
  HolderTally abandoned("the empty group", Subject::Kind::group), offsets("group", Subject::Kind::group);
  const admin::GroupSizes all = co_await admin::groupSizes(context_);
  if (counts.groups >= kNamedFrom) {
    Pace pace(context_.shard());
    for (const coordinator::GroupSize& group : all.groups) {
      if (!group.hasMembers) abandoned.add(group.id, 1);
      offsets.add(group.id, group.offsets);
      if (pace.isDue()) co_await pace.pause();
    }
  }
  std::vector<ResourceUse> rows;
  rows.push_back({Resource::groups, counts.groups, std::nullopt, abandoned.largest()});
  rows.push_back(groupMemberRow(all.groups, context_.settings()));
  rows.push_back({Resource::committedOffsets, counts.offsets, std::nullopt, offsets.largest()});
  rows.push_back({Resource::transactionalIds, counts.transactionalIds});
  if (counts.transactionalIds >= kNamedFrom) rows.back().holders = transactionalIdHolders(*probes_.clientMemory);
  co_return std::move(rows);
}

// A timer is late by the time for which the process, or this shard, did not run.
Co<void> ResourceWatch::watchPauses() {
  Shard& shard = context_.shard();
  while (true) {
    const Instant due = shard.now() + kPauseTick;
    co_await nextTick(shard, kPauseTick);
    if (shard.now() - due >= kPauseMin) pauses_.emplace_back(shard.now(), shard.now() - due);
    while (!pauses_.empty() && shard.now() - pauses_.front().first > kPausesKeptFor) pauses_.pop_front();
  }
}

ResourceUse ResourceWatch::pauseRow() {
  ResourceUse use{Resource::pauses, pauses_.size()};
  if (!pauses_.empty())
    use.notes = {fmt::format("The last one took at least {}, and ended {} ago.", spanText(pauses_.back().second),
                             spanText(context_.shard().now() - pauses_.back().first))};
  return use;
}

// Of the disk that uses the largest share. It has no limit if no disk tells.
Co<ResourceUse> ResourceWatch::inodeRow() {
  using Inodes = std::pair<uint64_t, uint64_t>;
  Shard& shard = context_.shard();
  const bool isSeveral = context_.disks().isSeveral();
  const std::vector<storage::DiskStatus> disks = admin::disksThatCanFill(context_.disks());
  ResourceUse fullest{Resource::inodes};
  for (const storage::DiskStatus& disk : disks) {
    if (!probes_.inodes || disk.state != storage::DiskState::online) continue;
    auto count = [probe = probes_.inodes, path = disk.path] { return probe(path); };
    kj::Promise<Inodes> counting = shard.run(isSeveral ? Pool::read : Pool::compute, std::move(count), disk.index);
    // A disk that hangs gets a condition, and must not hide the other rows.
    if (isSeveral) counting = counting.exclusiveJoin(shard.after(kTableAwaitedFor).then([] { return Inodes(); }));
    const Inodes inodes = co_await counting;
    ResourceUse use{Resource::inodes, inodes.first, inodes.second};
    if (isSeveral) use.path = disk.path;
    if (inodes.second > 0 && use.share() >= fullest.share()) fullest = use;
  }
  if (std::exchange(inodePath_, fullest.path) != fullest.path) trends_.erase(Resource::inodes);
  co_return std::move(fullest);
}

// What a coordinator loads after a restart or a failover is no growth. A new internal topic has only the epoch 0.
void ResourceWatch::forgetTrendsAfterTakeover(bool isLoading) {
  int64_t epochs = 0;
  bool isRestart = false;  // a single node keeps its epochs
  for (const std::string_view name : {coordinator::kOffsetsTopic, coordinator::kTransactionsTopic}) {
    const metadata::TopicRef topic = context_.image().topic(name);
    isRestart |= topic != nullptr && table_.empty();
    for (int32_t index = 0; topic != nullptr && index < topic->partitionCount(); ++index)
      if (topic->partition(index)->leader == context_.node()) epochs += topic->partition(index)->leaderEpoch.value();
  }
  const bool isTakingOver =
      std::exchange(coordinatorEpochs_, epochs) != epochs || isRestart || (isLoading && wasTakingOver_);
  if (!std::exchange(wasTakingOver_, isTakingOver) && !isTakingOver) return;
  for (const Resource resource : {Resource::groups, Resource::committedOffsets, Resource::transactionalIds})
    trends_.erase(resource);
}

Co<void> ResourceWatch::measure() {
  Shard& shard = context_.shard();
  Counts counts;
  for (uint32_t i = 0; i < shard.count(); ++i) {
    auto look = [probe = probes_.port, i, &groups = context_.coordinatorOf(i),
                 &transactions = context_.transactionsOf(i)] {
      return std::tuple(probe(i), groups.figures(), transactions.figures());
    };
    const auto part = co_await shard.call(i, std::move(look));
    const auto& [port, groups, transactions] = part;
    counts.port.connections += port.connections;
    counts.port.clients.merge(port.clients);
    for (const auto& [address, count] : port.byAddress) counts.port.byAddress[address] += count;
    counts.port.requestBytes += port.requestBytes;
    counts.port.fetchSessions += port.fetchSessions;
    newProducers_.merge(port.newProducers);
    if (port.requestTime / 1000 > counts.requestTime.used) {
      counts.requestTime.used = std::min<uint64_t>(port.requestTime / 1000, 999);
      counts.requestTime.holders = port.busyClients.largest();
    }
    counts.groups += groups.groups;
    counts.offsets += groups.offsets;
    counts.transactionalIds += transactions.ids;
    counts.isLoading |= groups.loading + transactions.loading > 0;
  }
  ProcessUsage process;
  if (probes_.process) process = co_await shard.run(Pool::compute, [probe = probes_.process] { return probe(); });
  ResourceUse inodes = co_await inodeRow();
  for (uint32_t i = 0; i < shard.count(); ++i) co_await countReplicas(i, counts);
  const std::vector<ResourceUse> ofCoordinators = co_await coordinatorRows(counts);

  const config::BrokerSettings& settings = context_.settings();
  std::vector<ResourceUse> table = connectionRows(counts.port, process);
  if (process.residentBytes > 0 && probes_.memoryBytesMax > 0)
    table.push_back({Resource::memory, process.residentBytes, probes_.memoryBytesMax});
  table.push_back({Resource::requestMemory, counts.port.requestBytes, settings.requestMemoryBytes});
  table.push_back({Resource::replicas, counts.replicas, settings.partitionsMax, counts.replicaHolders.largest()});
  table.push_back({Resource::fetchSessions, counts.port.fetchSessions, settings.fetchSessionsMax});
  table.push_back(
      {Resource::shareSessions, context_.sharesOf(shard.index()).sessionCount(), settings.shareSessionsMax});
  table.insert(table.end(), ofCoordinators.begin(), ofCoordinators.end());
  table.push_back({Resource::producerIds, counts.producerIds, std::nullopt, counts.producerHolders});
  for (const Holder& client : newProducers_.largest())
    if (client.amount >= kNamedFrom)
      table.back().notes.push_back(
          fmt::format("Since the broker started, {} has asked for {} ids.", client.label, client.amount));
  for (Holder& client : counts.requestTime.holders) client.amount /= 1000;
  keepLargest(counts.requestTime.holders);
  table.push_back(counts.requestTime);
  table.push_back(pauseRow());
  if (inodes.path.empty()) inodes.holders = counts.fileHolders.largest();
  if (inodes.limit) table.push_back(inodes);
  for (ResourceUse& use : table) estimateLimit(use, *probes_.clientMemory);
  forgetTrendsAfterTakeover(counts.isLoading);
  for (ResourceUse& use : table) trends_[use.resource].apply(shard.now(), use);

  disks_ = co_await diskWatch_.measure(std::move(counts.bytesByTopic));
  table.insert(table.begin(), disks_.front().use);
  table_ = std::move(table);
  logConcerns_ = std::move(counts.logConcerns);
  measuredAt_ = shard.now();
}

Co<std::vector<Finding>> ResourceWatch::findings() {
  co_await sampler_.refresh();
  co_await refresh();
  const NodeId broker = context_.node();
  std::vector<Finding> findings;
  if (!table_.empty()) {
    std::vector<ResourceUse> rows = table_;
    for (size_t i = 1; i < disks_.size(); ++i) rows.push_back(disks_[i].use);
    findings = judgeResources(broker, rows);
    if (severityOf(table_.front()) == Severity::info)
      findings.push_back(diskSpaceFinding(broker, disks_.front().forecast));
  }
  const Duration age = context_.shard().now() - measuredAt_;
  for (Finding& finding : findings)
    if (age > 2 * kTableAwaitedFor) finding.evidence.push_back(fmt::format("These figures are {} old.", spanText(age)));
  if (isStale() || age > kMeasureEvery + kTableStaleAfter) {
    findings.push_back(
        {.cause = "evidence-missing",
         .summary = fmt::format("Broker {} cannot measure its disk, connections and memory now.", broker),
         .evidence = {"The measurement has not ended."},
         .next = "mq doctor",
         .subject = Subject::broker(broker)});
  }
  co_return std::move(findings);
}

std::vector<metrics::ResourceSeries> ResourceWatch::series() const {
  std::vector<metrics::ResourceSeries> series;
  if (isStale()) return series;
  for (const ResourceUse& use : table_) {
    series.push_back({.resource = rowOf(use.resource).name,
                      .used = use.used,
                      .limit = use.limit,
                      .leftMs = use.fullInMs,
                      .severity = static_cast<int>(Severity::info) - static_cast<int>(severityOf(use))});
  }
  return series;
}

}  // namespace mq::monitor
