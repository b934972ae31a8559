#include "hiding.h"

#include <fmt/ranges.h>

#include "fleet.h"
#include "keyed_writer.h"
#include "remains.h"
#include "run_to_end.h"
#include "sim_store.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"

namespace mq::sim {
namespace {

// Node 1 is the controller and the coordinator. Two of the nodes 2, 3 and 4 have the partition.
class HidingRun {
 public:
  explicit HidingRun(const RunOptions& options)
      : world({.seed = options.seed}),
        random_(~options.seed),
        isTiered_(options.seed % 3 == 0),
        isCompacted_(options.seed % 4 == 0),
        store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    fleet_.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    for (uint32_t id = 1; id <= 4; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      broker.input.flags = {{"node.id", std::to_string(id), "sim"},
                            {"controllers", fmt::format("1@{}:9093", SimNetwork::hostName(1)), "sim"},
                            {"roles", id == 1 ? "broker,controller" : "broker", "sim"},
                            {"listeners", broker.node.host() + ":9092", "sim"},
                            {"log.retention.check.interval.ms", random_.chance(1, 2) ? "200" : "3000", "sim"},
                            {"remote.log.manager.task.interval.ms", "200", "sim"},
                            {"remote.log.storage.url", SimStore::kUrl, "sim"},
                            {"auto.leader.rebalance.enable", "false", "sim"},
                            {"log.cleaner.backoff.ms", "500", "sim"},
                            {"log.cleaner.dedupe.buffer.size", "1048576", "sim"},
                            {"disk.reserve.bytes", "0", "sim"},
                            {"log.journal.bytes", "65536", "sim"}};
    }
  }

  kj::Promise<void> run() {
    SimNode& operatorHost = world.addNode();
    operatorHost.start(1, [this](Shard& shard) -> kj::Promise<void> { return operate(shard); });
    return operatorHost.ended();
  }

  SimWorld world;
  Marks marks;

 private:
  static constexpr const char* kTopic = "hiding";
  static constexpr int64_t kSegmentBytes = 2000;
  static constexpr size_t kTrimsPromised = 16;

  struct Moment {  // just before a deletion
    WallMs time;
    int64_t start;
  };
  struct Trim {
    int64_t first, end;
  };

  TopicIdPartition id(std::string_view topic = kTopic) const { return {fleet_.metadata.latest().topic(topic)->id, 0}; }
  const metadata::Partition& assignment() const { return *fleet_.metadata.latest().partition(id()); }
  metadata::HiddenRef hidden() const { return fleet_.metadata.latest().hidden(id()); }
  Broker& brokerOf(NodeId node) { return *fleet_.brokers.at(static_cast<size_t>(node.value()) - 1); }
  NodeId follower() const { return assignment().replicas[assignment().replicas[0] == assignment().leader]; }

  // --- requests

  Co<void> await(const char* check, const char* what, std::function<bool()> holds) {
    const Instant limit = world.now() + kAnsweredWithin;
    while (!holds()) {
      if (world.now() > limit) violated("{}: expected {}", check, what);
      co_await world.sleep(50ms);
    }
  }

  Co<void> healAll() {
    const bool isSettled = co_await fleet_.settle();
    if (!isSettled) violated("in-sync-again: the replicas of {} are not in sync", kTopic);
  }

  Co<void> createTopic(std::string name, std::vector<int32_t> replicas, metadata::Configs configs) {
    wire::CreateTopicsRequest request{
        .topics = {{.name = std::move(name), .numPartitions = -1, .replicationFactor = -1}}};
    request.topics[0].assignments.push_back({.brokerIds = std::move(replicas)});
    configs.insert({{"internal.segment.bytes", std::to_string(kSegmentBytes)},
                    {"compression.type", "producer"},
                    {"min.insync.replicas", "1"}});
    for (const auto& [key, value] : configs) request.topics[0].configs.push_back({key, value});
    co_await insist(*shard_, *client_, request, 7);
    co_await healAll();
  }

  // A name that begins with "log." is set for all brokers.
  Co<void> configure(std::string name, std::string value) {
    const bool isOfBrokers = name.starts_with("log.");
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resourceType =
        std::to_underlying(isOfBrokers ? metadata::ResourceType::broker : metadata::ResourceType::topic);
    resource.resourceName = isOfBrokers ? "" : kTopic;
    resource.configs.push_back({.name = std::move(name), .value = std::move(value)});
    const Error error = (co_await insist(*shard_, *client_, request, 1)).message.responses.at(0).errorCode;
    if (error != Error::none) unexpected("IncrementalAlterConfigs", error);
  }

  Co<void> place(NodeId first, NodeId second) {
    wire::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = kTopic, .partitions = {{.replicas = std::vector{first.value(), second.value()}}}});
    co_await insist(*shard_, *client_, request, 0);
    co_await await("in-sync-again", "the end of a move",
                   [&] { return assignment().replicas == std::vector{first, second}; });
  }

  Co<void> makeLeader(NodeId node, bool isUnclean) {
    wire::ElectLeadersRequest request{.electionType = static_cast<int8_t>(isUnclean), .timeoutMs = 5000};
    request.topicPartitions.emplace().push_back({.topic = kTopic, .partitions = {0}});
    for (const Instant limit = world.now() + kAnsweredWithin; assignment().leader != node;
         co_await world.sleep(250ms)) {
      if (world.now() > limit) violated("in-sync-again: node {} is not elected", node);
      co_await insist(*shard_, *client_, request, 2);
    }
  }

  // As `mq topic restore` and `mq topic erase-deleted` ask. Returns the refusal.
  Co<Result<void>> callRoute(std::string route, std::string moreArguments) {
    const std::string arguments = fmt::format(R"({{"topic":"{}"{}}})", kTopic, moreArguments);
    const Broker& any = fleet_.anyBroker();
    KafkaClient client(*shard_, {(any.isServing() ? any : *fleet_.brokers[0]).node.host(), 9092});
    const auto reply =
        co_await client.call(wire::ExplainRequest{.subject = route, .arguments = asBytes(arguments)}, 0, 70s);
    world.tell("{} {}: {}", route, arguments, reply.message.errorMessage.value_or("done"));
    if (reply.message.errorCode == Error::none) co_return Result<void>();
    co_return Failure(reply.message.errorCode, reply.message.errorMessage.value_or(""));
  }

  Co<void> noteMoment() {
    co_await world.sleep(5ms);
    moments_.push_back({shard_->wallNow(), start_});
    co_await world.sleep(5ms);
  }

  void noteTrim(int64_t offset) {
    if (offset <= start_) return;
    std::erase_if(keptTrims_, [this](const Trim& trim) { return trim.end <= gone_; });
    keptTrims_.push_back({std::exchange(start_, offset), offset});
    if (keptTrims_.size() <= kTrimsPromised) return;
    gone_ = keptTrims_.front().end;
    ++marks["oldest-trim-removed"];
  }

  void lowerStart(int64_t offset) {
    start_ = offset;
    std::erase_if(keptTrims_, [offset](const Trim& trim) { return trim.first >= offset; });
    for (Trim& trim : keptTrims_) trim.end = std::min(trim.end, offset);
  }

  Co<void> deleteBelow(int64_t offset) {
    wire::DeleteRecordsRequest request{.topics = {{.name = kTopic, .partitions = {{.offset = offset}}}},
                                       .timeoutMs = 20'000};
    noteTrim(offset);
    const auto reply = co_await insist(*shard_, *client_, request, 2);
    if (const int64_t told = reply.message.topics.at(0).partitions.at(0).lowWatermark; told != start_)
      violated("start-kept: a trim to {} reports the start {}", start_, told);
  }

  // --- checks

  Co<void> checkReplicaHides(NodeId node) {
    if (start_ == 0 || std::ranges::count(assignment().isr, node) == 0 || !brokerOf(node).isServing()) co_return;
    const auto below = static_cast<int64_t>(random_.chance(1, 2) ? start_ - 1 : random_.below(start_));
    wire::FetchRequest request{.replicaId = -2, .maxWaitMs = 500, .minBytes = 1, .maxBytes = 10'000};
    request.topics.push_back({.topic = kTopic, .partitions = {{.fetchOffset = below, .partitionMaxBytes = 10'000}}});
    KafkaClient client(*shard_, {brokerOf(node).node.host(), 9092});
    const auto reply = co_await client.call(std::move(request), 12);
    const auto& served = reply.message.responses.at(0).partitions.at(0).records;
    if (served && !served->view().empty())
      violated("hidden-unread: node {} serves offset {}, and the start is {}", node, below, start_);
  }

  Co<void> checkRecords(const char* check) {
    co_await healAll();
    for (const NodeId node : std::vector(assignment().replicas)) co_await checkReplicaHides(node);
    const int64_t earliest = co_await reader_->offsetAt(kTopic, -2);
    if (earliest != start_) violated("{}: the start is {} instead of {}", check, earliest, start_);
    for (const int64_t timestamp : {0, -3}) {
      const int64_t found = co_await reader_->offsetAt(kTopic, timestamp);
      if (found >= 0 && found < start_)
        violated("hidden-unread: a search by time finds offset {} below {}", found, start_);
    }
    const TwinTables::Values values = co_await reader_->read(kTopic);
    if (values != writer_->valuesFrom(start_)) violated("{}: the records from offset {} on differ", check, start_);
  }

  std::vector<DirectoryEntry> filesOf(NodeId replica) {
    const auto files = brokerOf(replica).node.disk().mount(std::make_shared<bool>(false), 0);
    return files->list(fmt::format("/data/{}-0", kTopic));
  }

  // Whether a replica has a file, renamed for its deletion or not, with only records below the offset.
  bool hasSegmentBelow(int64_t offset) {
    const bool countsRenamed = !isTiered_ && !isCompacted_;  // local retention and compaction rename files too
    return std::ranges::any_of(assignment().replicas, [&](NodeId node) {
      return std::ranges::count_if(filesOf(node), [&](const DirectoryEntry& entry) {
               const bool isLog =
                   entry.name.ends_with(".log") || (countsRenamed && entry.name.ends_with(".log.deleted"));
               return isLog && std::stoll(entry.name) <= offset;
             }) > 1;
    });
  }

  Co<void> checkRemoved(int64_t offset) {
    gone_ = std::max(gone_, offset);
    co_await await("erased-gone", "no segment below the start", [&] { return !hasSegmentBelow(offset); });
    if (isTiered_)
      co_await await("erased-gone", "no tiered record below the start",
                     [&] { return fleet_.metadata.latest().tierHead(id())->start.value() >= offset; });
  }

  // --- what the operator does, and what happens to the brokers

  int64_t anyOffset() { return static_cast<int64_t>(random_.between(start_, std::max(start_, writer_->end()))); }

  Co<void> write() {
    writer_->noteRemovalBelow(gone_);
    co_await writer_->churn(random_.between(1, 12));
    co_await writer_->pad(random_.between(1, 20));
  }

  Co<void> trim() {
    co_await noteMoment();
    co_await deleteBelow(random_.chance(1, 4) ? writer_->end() : anyOffset());
  }

  Co<void> trimOften() {
    for (uint64_t left = random_.between(kTrimsPromised - 2, kTrimsPromised + 4); left > 0; --left) {
      co_await writer_->pad(random_.between(1, 3));
      co_await noteMoment();
      co_await deleteBelow(static_cast<int64_t>(random_.between(start_ + 1, writer_->end())));
    }
    co_await checkRemoved(gone_);
    // The oldest trim that is kept, or the one before it.
    if (moments_.size() > kTrimsPromised) co_await restoreTo(moments_.size() - kTrimsPromised - random_.below(2));
  }

  Co<void> trimOpenTransaction() {
    co_await writer_->transact("open");
    co_await writer_->pad(random_.between(1, 12));
    co_await trim();
    co_await writer_->transact("still-open");
    co_await writer_->endTransaction(random_.chance(1, 2));
  }

  Co<void> trimWithStaleFollower() {
    const NodeId stale = follower();
    world.network().cut(1, brokerOf(stale).node.id());
    co_await trim();
    co_await checkReplicaHides(stale);
  }

  Co<void> trimDuringCrash() {
    Broker& victim = brokerOf(random_.chance(2, 3) ? assignment().leader : follower());
    kj::Promise<void> trimmed = kj::Promise<void>(trim()).eagerlyEvaluate(nullptr);
    co_await fleet_.sleepMs(10, 120);
    fleet_.takeDown(victim, random_.chance(1, 2));
    co_await world.sleep(fleet_.downTime());
    fleet_.start(victim);
    co_await trimmed;
  }

  // The trim is not kept. Only a leader that goes on can report that.
  Co<void> trimWithoutController() {
    if (isTiered_) co_return;  // that has always needed the controller
    const int64_t before = start_;
    fleet_.takeDown(*fleet_.brokers[0], false);
    co_await trim();
    if (start_ > before) gone_ = start_;
    Broker& leader = brokerOf(assignment().leader);
    const NodeId successor = follower();
    const uint64_t crashes = random_.below(3);
    if (crashes > 0) fleet_.takeDown(leader, random_.chance(1, 2));
    if (crashes > 1) fleet_.takeDown(brokerOf(successor), random_.chance(1, 2));
    // After a short outage, the proposal to hide the records still arrives.
    co_await world.sleep(random_.chance(1, 2) ? Duration(100ms) : 40s);
    fleet_.start(*fleet_.brokers[0]);
    if (crashes == 1 && std::ranges::count(assignment().isr, successor) > 0)
      co_await await("in-sync-again", "a new leader", [&] { return assignment().leader == successor; });
    co_await healAll();
    const bool isReported = start_ > before && crashes == 0;
    if (start_ > before && !isReported) unnamed_ = {hidden() ? hidden()->start.value() : 0, start_};
    if (random_.chance(1, 2)) co_await restore();
    co_await await("loss-named", "that the metadata shows the trim",
                   [&] { return !isReported || (hidden() && hidden()->removeBelow.value() >= start_); });
  }

  Co<void> lowerRetention() {
    const bool isByTime = random_.chance(2, 3);
    const char* name = isByTime ? "retention.ms" : "log.retention.bytes";
    co_await writer_->pad(30);
    co_await noteMoment();
    co_await configure(name, isByTime ? "1" : std::to_string(kSegmentBytes));
    co_await await("start-kept", "that retention moves the start",
                   [&] { return hidden() && hidden()->start.value() > start_; });
    if (random_.chance(1, 3)) co_await crash();
    if (random_.chance(1, 3)) co_await deleteAndRestoreTopic();
    co_await configure(name, "-1");
    co_await healAll();
    co_await world.sleep(2s);  // for a proposal that is under way
    start_ = hidden()->start.value();
  }

  // What was hidden stays so, and no retention that was lowered removes it.
  Co<void> deleteAndRestoreTopic() {
    const TopicId topic = id().topic;
    co_await healAll();
    co_await insist(*shard_, *client_, wire::DeleteTopicsRequest{.topicNames = {kTopic}, .timeoutMs = 5000}, 5);
    co_await healAll();
    Result<void> restored = co_await callRoute("deleted.restore", fmt::format(R"(,"id":"{}")", topic));
    if (restored.errorCode() == Error::replicaNotAvailable) {  // the command repeats it too
      co_await world.sleep(1s);
      restored = co_await callRoute("deleted.restore", fmt::format(R"(,"id":"{}")", topic));
    }
    if (!restored) violated("restore-complete: the whole topic: {}", restored.failure().message);
    co_await healAll();
    co_await world.sleep(4s);  // for a check of the retention
    ++marks["topic-restored"];
  }

  Co<void> restore() {
    if (!moments_.empty()) co_await restoreTo(random_.below(moments_.size()));
  }

  Co<void> restoreTo(size_t index) {
    const Moment moment = moments_[index];
    if (moment.start >= start_) co_return;
    const std::string since = fmt::format(R"(,"since_ms":{})", moment.time.value());
    const Result<void> restored = co_await callRoute("deleted.restore", since);
    const bool missesCut = cuts_.upper_bound(moment.start) != cuts_.end();
    if (moment.start < gone_ || missesCut) {
      if (restored && (missesCut || moment.start < unnamed_.first || gone_ > unnamed_.end))
        violated("loss-named: a restore to {} succeeds, although records are gone", moment.start);
      ++marks[restored ? "loss-unnamed" : "restore-refused"];
      Result<void> partial;
      if (!restored) partial = co_await callRoute("deleted.restore", since + R"(,"partial":true)");
      if (partial.has_value() != (gone_ < start_))
        violated("erased-gone: the offsets [{}, {}) are kept, and a partial restore says: {}", gone_, start_,
                 partial ? "done" : partial.failure().message);
      lowerStart(std::min(start_, std::max(gone_, moment.start)));
      cuts_.erase(cuts_.upper_bound(start_), cuts_.end());
      std::erase_if(moments_, [this](const Moment& later) { return later.start >= start_; });
      co_return co_await checkRecords("erased-gone");
    }
    if (!restored) violated("restore-complete: to offset {}: {}", moment.start, restored.failure().message);
    ++marks["restored"];
    lowerStart(moment.start);
    moments_.resize(index);
    co_await checkRecords("restore-complete");
  }

  Co<Result<void>> askErasure() {
    const Result<void> erased = co_await callRoute("deleted.erase", "");
    if (!erased) co_return erased;
    Tags tags = writer_->tagsOf(0, start_);
    tags.insert(cutTags_.begin(), cutTags_.end());
    if (const auto places = placesWith(tags, fleet_, store_); !places.empty())
      violated("erased-bytes: the erasure below {} succeeds, but {}", start_, fmt::join(places, "; "));
    ++marks["bytes-gone"];
    co_return erased;
  }

  // Returns the offset of the trim that the refusal names, if the erased records share a file with later ones.
  Co<std::optional<int64_t>> eraseWholeFiles() {
    static constexpr std::string_view kTrimAdvice = "mq topic trim --before ";
    // A broker that has just restarted may not be reached yet.
    for (int attempt = 1;; ++attempt) {
      const Result<void> erased = co_await askErasure();
      const std::string refusal = erased ? "" : erased.failure().message;
      const size_t advice = refusal.find(kTrimAdvice);
      if (erased || advice != std::string::npos) {
        co_await checkRemoved(start_);
        co_return erased ? std::nullopt : std::optional(std::stoll(refusal.substr(advice + kTrimAdvice.size())));
      }
      if (attempt == 10) violated("erased-gone: {}", refusal);
      deleteNamedFiles(refusal, fleet_);
      co_await world.sleep(1s);
    }
  }

  Co<void> erase() {
    const bool followsAdvice = random_.chance(2, 3);
    for (std::optional<int64_t> advised; (advised = co_await eraseWholeFiles()) && followsAdvice;) {
      if (*advised <= start_) violated("erased-bytes: the erasure below {} advises a trim to {}", start_, *advised);
      ++marks["trim-advised"];
      co_await noteMoment();
      co_await deleteBelow(*advised);
    }
  }

  // The highest offset at which both replicas begin a segment.
  int64_t lastCommonSegment() {
    std::map<int64_t, size_t> counts;
    for (const NodeId node : assignment().replicas)
      for (const DirectoryEntry& entry : filesOf(node))
        if (entry.name.ends_with(".log")) ++counts[std::stoll(entry.name)];
    std::erase_if(counts, [](const auto& row) { return row.second < 2; });
    return counts.empty() ? 0 : counts.rbegin()->first;
  }

  // Compaction and uploads come after the trim, and must not put its records into one file with later ones.
  Co<void> eraseAfterJobs() {
    co_await configure("min.compaction.lag.ms", "86400000");
    co_await healAll();
    store_.faults.isFull = true;
    writer_->noteRemovalBelow(gone_);
    const int64_t before = writer_->end();
    co_await writer_->churn(30);
    const int64_t offset = isTiered_ ? writer_->end() - 1 : lastCommonSegment();
    co_await writer_->churn(30);
    if (offset <= before) violated("erased-bytes: the replicas share no segment above offset {}", before);
    co_await noteMoment();
    co_await deleteBelow(offset);
    if (isTiered_) co_await world.sleep(2s);  // an upload that began before the trim fails
    store_.faults.isFull = false;
    co_await configure("min.compaction.lag.ms", "0");
    if (isTiered_) co_await configure("local.retention.bytes", "1");
    for (int round = 0; round < 3; ++round) {  // a compaction joins what an earlier one has made small
      co_await writer_->churn(15);
      co_await world.sleep(2s);
    }
    const auto hasLocalCopy = [&](NodeId node) {
      return std::ranges::any_of(filesOf(node), [&](const DirectoryEntry& entry) {
        return entry.name.ends_with(".log") && std::stoll(entry.name) < offset;
      });
    };
    if (isTiered_) {
      co_await await("erased-bytes", "an upload",
                     [&] { return std::ranges::none_of(assignment().replicas, hasLocalCopy); });
      co_await configure("local.retention.bytes", "-2");
    }
    if (const std::optional<int64_t> advised = co_await eraseWholeFiles())
      violated("erased-bytes: a file was made that has the offsets {} to {}", offset - 1, *advised - 1);
  }

  Co<void> endWindow() {
    co_await configure("log.restore.window.ms", "3000");
    co_await await("erased-gone", "that the metadata forgets the hidden records",
                   [&] { return !hidden() && fleet_.metadata.latest().formerRetentions().empty(); });
    co_await checkRemoved(start_);
    co_await configure("log.restore.window.ms", "86400000");
    moments_.clear();
  }

  // Another program takes so much of a follower's disk that it is between its floor and twice that.
  Co<void> needSpace() {
    if (isTiered_) co_return;  // its local copies go without a loss
    co_await write();
    co_await noteMoment();
    co_await deleteBelow(co_await reader_->offsetAt(kTopic, -1));
    SimDisk& disk = brokerOf(follower()).node.disk();
    const auto files = disk.mount(std::make_shared<bool>(false), 0);
    files->open("/other", OpenMode::create)->truncate(20'000'000);
    disk.setCapacity(disk.used() / 92 * 100);
    co_await checkRemoved(start_);
    files->remove("/other");
    files->syncDirectory("/");  // or a power loss brings it back
    co_await world.sleep(3s);
  }

  Co<void> crash() {
    Broker& victim = fleet_.anyBroker();
    fleet_.takeDown(victim, random_.chance(1, 2));
    co_await world.sleep(fleet_.downTime());
    co_await healAll();
  }

  Co<void> moveReplica() {
    const NodeId staying = assignment().replicas[random_.below(2)];
    const NodeId next(2 + 3 + 4 - assignment().replicas[0].value() - assignment().replicas[1].value());
    co_await place(next, staying);
    co_await makeLeader(next, false);
  }

  // The new leader gives hidden offsets to new records, perhaps after their removal was ordered.
  Co<void> electUncleanly() {
    if (isTiered_) co_return;     // the store has the records that the new leader lacks
    if (isCompacted_) co_return;  // the lost records may have replaced older values
    const NodeId loser = assignment().leader, winner = follower();
    const int64_t common = co_await reader_->offsetAt(kTopic, -1);
    co_await fleet_.stop(brokerOf(winner));
    co_await writer_->pad(random_.between(3, 30));
    co_await noteMoment();
    co_await deleteBelow(writer_->end());
    if (random_.chance(1, 2)) {
      std::ignore = co_await askErasure();  // it names the silent broker
      gone_ = common;
    }
    co_await fleet_.stop(brokerOf(loser));
    fleet_.start(brokerOf(winner));
    co_await makeLeader(winner, true);
    cutTags_.merge(writer_->tagsOf(common, INT64_MAX));
    writer_->loseFrom(common);
    lowerStart(common);
    cuts_.insert(common);
    co_await writer_->pad(random_.between(1, 40));
    co_await healAll();
    const auto files = brokerOf(loser).node.disk().mount(std::make_shared<bool>(false), 0);
    if (files->exists("/data/quarantine/truncated"))
      violated("erased-gone: node {} has set hidden records aside", loser);
  }

  Co<void> checkOrdinaryRetention() {
    metadata::Configs configs{{"retention.ms", "2000"}, {"remote.storage.enable", isTiered_ ? "true" : "false"}};
    co_await createTopic("ordinary", {2, 3}, std::move(configs));
    KeyedWriter writer(*shard_, *client_, random_.fork(), "ordinary");
    co_await writer.pad(25);
    const Instant limit = world.now() + kAnsweredWithin;
    for (int64_t start = 0; start < writer.end(); start = co_await reader_->offsetAt("ordinary", -2)) {
      if (world.now() > limit) violated("nothing-kept: expired records stay");
      co_await world.sleep(200ms);
    }
    co_await healAll();
    if (fleet_.metadata.latest().hidden(id("ordinary"))) violated("nothing-kept: ordinary retention hides records");
  }

  struct Action {
    const char* name;
    Co<void> (HidingRun::*play)();
  };
  static constexpr Action kDeletions[] = {{"trim", &HidingRun::trim},
                                          {"trim-open", &HidingRun::trimOpenTransaction},
                                          {"trim-stale", &HidingRun::trimWithStaleFollower},
                                          {"trim-crash", &HidingRun::trimDuringCrash},
                                          {"trim-often", &HidingRun::trimOften},
                                          {"lowered", &HidingRun::lowerRetention}};
  static constexpr Action kTroubles[] = {{"crash", &HidingRun::crash},
                                         {"move", &HidingRun::moveReplica},
                                         {"unclean", &HidingRun::electUncleanly},
                                         {"no-controller", &HidingRun::trimWithoutController},
                                         {"erase", &HidingRun::erase},
                                         {"erase-after-jobs", &HidingRun::eraseAfterJobs},
                                         {"topic-deleted", &HidingRun::deleteAndRestoreTopic},
                                         {"window", &HidingRun::endWindow},
                                         {"space", &HidingRun::needSpace}};

  Co<void> play(std::span<const Action> choices) {
    const Action& action = choices[random_.below(choices.size())];
    world.tell("action {} at the start {}", action.name, start_);
    ++marks[action.name];
    co_await (this->*action.play)();
    co_await checkRecords("start-kept");
  }

  Co<void> operate(Shard& shard) {
    ClusterClient client(shard, {{fleet_.brokers[0]->node.host(), 9092}, {fleet_.brokers[1]->node.host(), 9092}});
    KeyedWriter writer(shard, client, random_.fork(), kTopic);
    TwinTables reader(shard, client, random_.fork());
    shard_ = &shard;
    client_ = &client;
    writer_ = &writer;
    reader_ = &reader;
    co_await healAll();
    co_await createTopic("__transaction_state", {1}, {{"cleanup.policy", "compact"}});
    metadata::Configs configs{{"remote.storage.enable", isTiered_ ? "true" : "false"}};
    if (isCompacted_) configs.insert({{"cleanup.policy", "compact,delete"}, {"min.cleanable.dirty.ratio", "0"}});
    co_await createTopic(kTopic, {2, 3}, std::move(configs));
    for (int round = 0; round < 8; ++round) {
      co_await write();
      co_await play(kDeletions);
      if (random_.chance(2, 3)) co_await play(kTroubles);
      if (random_.chance(1, 2)) co_await restore();
    }
    co_await restore();
    co_await checkOrdinaryRetention();
    for (const std::string& violation : {store_.violation, fleet_.metadata.violation})
      if (!violation.empty()) violated("{}", violation);
  }

  Prng random_;
  const bool isTiered_, isCompacted_;
  SimStore store_;
  Fleet fleet_{world, random_, marks};
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  KeyedWriter* writer_ = nullptr;
  TwinTables* reader_ = nullptr;

  int64_t start_ = 0;       // as clients must see it
  int64_t gone_ = 0;        // no restore returns the records below it
  Trim unnamed_{};          // the metadata may not know that these records were deleted
  std::set<int64_t> cuts_;  // where unclean elections have cut off hidden records
  Tags cutTags_;            // of those records
  std::vector<Trim> keptTrims_;
  std::vector<Moment> moments_;
};

}  // namespace

RunResult runHiding(const RunOptions& options) { return runToEnd<HidingRun>(options); }

}  // namespace mq::sim
