#include "links.h"

#include <fmt/ranges.h>

#include "base/crc32c.h"
#include "fleet.h"
#include "half_done.h"
#include "link_owners.h"
#include "record/builder.h"
#include "run_to_end.h"
#include "sim_store.h"
#include "twin_tables.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

class LinkRun {
 public:
  explicit LinkRun(const RunOptions& options)
      : world({.seed = options.seed}),
        random_(options.seed ^ 0xE7037ED1A0B428DBU),
        store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    world.watchLog([this](uint32_t, std::string_view event, std::string_view) {
      if (event.starts_with("link-")) ++marks[std::string(event)];
    });
  }

  kj::Promise<void> run() {
    SimNode& clients = world.addNode();
    clients.start(1, [this](Shard& shard) -> kj::Promise<void> { return live(shard); });
    return clients.ended();
  }

  Marks marks;
  SimWorld world;

 private:
  // The first two get the same keys and transactions. The source may lose and delete records of the third.
  static constexpr const char* kLog = TwinTables::kLocal;
  static constexpr const char* kTable = TwinTables::kTiered;
  static constexpr const char* kLossy = "lossy";
  static constexpr const char* kScratch = "scratch";  // it is promoted early, and deleted
  static constexpr int32_t kLossyPartitions = 3;
  static constexpr Duration kCuredWithin = 120s;

  struct Side {
    Fleet fleet;
    std::vector<Address> addresses = {};
    std::optional<ClusterClient> client = {};
    std::optional<TwinTables> tables = {};

    const metadata::Image& image() const { return fleet.metadata.latest(); }
    metadata::Partition partition(const TopicPartition& name) const {
      return *image().topic(name.topic)->partition(name.partition);
    }
    Broker& broker(NodeId id) { return *fleet.brokers.at(static_cast<size_t>(id - fleet.brokers.front()->id())); }
  };

  Co<void> live(Shard& shard) {
    shard_ = &shard;
    KJ_DEFER(source_.client.reset(); target_.client.reset());
    addBrokers(source_);
    addBrokers(target_);
    co_await start(source_, target_);
    co_await start(target_, source_);
    co_await createTopics();
    co_await write(source_);
    co_await command("create", R"("topics":[".*"])");
    co_await waitUntil("link-equal: the topics are not created",
                       [this] { return target_.image().links().topics.size() == 4; });
    if (random_.chance(1, 3)) co_await enableTiering();
    LinkOwners owners(shard, *source_.client, *target_.client, kLog);
    co_await owners.prepare();
    if (random_.chance(1, 2)) {
      hasReader_ = true;
      for (int32_t index = 0; index < kLossyPartitions; ++index)
        co_await owners.commit(*target_.client, "reader", {kLossy, index}, 0);
    }
    for (uint64_t left = random_.between(2, 4); left > 0; --left) {
      if (left == 2) co_await deleteScratch();
      if (left == 1) co_await owners.change().exclusiveJoin(disturb());
      co_await heal();
      co_await episode().exclusiveJoin(cureStops());
      co_await heal();
      co_await compare(source_, target_).exclusiveJoin(cureStops());
    }
    co_await owners.check();
    co_await checkRefusals();
    co_await (random_.chance(1, 3) ? promoteByForce() : promote());
    const bool givesUpReturn = random_.chance(1, 2);
    if (givesUpReturn) co_await keepTombstones();
    co_await write(target_);
    co_await target_.tables->compare("the promotion");
    co_await heal();
    if (givesUpReturn) co_await giveUp("return", R"("all":true,"force":true)");
    co_await cutOver("return", R"("all":true,"force":true)").exclusiveJoin(disturb());
    co_await heal();
    if (target_.image().topic(kScratch) != nullptr) violated("link-owner: a promoted topic is copied again");
    co_await compare(target_, source_);
    if (!store_.violation.empty()) violated("{}", store_.violation);
    // A forced promotion may have left a transaction open, whose timeout is ten minutes. Its producer starts again.
    const wire::InitProducerIdRequest restart{.transactionalId = kTwinWriter, .transactionTimeoutMs = 1000};
    co_await insist(shard, *source_.client, restart, 4);
    for (Fleet* fleet : {&source_.fleet, &target_.fleet}) co_await checkNothingHalfDone(shard, *fleet);
  }

  // --- the clusters

  void addBrokers(Side& side) {
    for (int count = random_.chance(1, 4) ? 1 : 3; count > 0; --count) {
      SimNode& node = world.addNode();
      side.fleet.brokers.push_back(std::make_unique<Broker>(Broker{.node = node}));
      side.addresses.push_back({node.host(), 9092});
      if (&side == &source_ || random_.chance(1, 2)) continue;
      side.fleet.brokers.back()->logDirs = {"/disk1", "/disk2"};
      for (const std::string& path : side.fleet.brokers.back()->logDirs)
        node.disk().attach(path, node.disk().addDisk());
    }
    side.fleet.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    side.tables.emplace(*shard_, side.client.emplace(*shard_, side.addresses), random_.fork());
  }

  Co<void> start(Side& side, const Side& other) {
    std::vector<std::string> controllers, servers;
    for (const auto& broker : side.fleet.brokers)
      controllers.push_back(fmt::format("{}@{}:9093", broker->id(), broker->node.host()));
    for (const Address& address : other.addresses) servers.push_back(address.toString());
    for (const auto& broker : side.fleet.brokers) {
      auto set = [&](std::string name, std::string value) {
        broker->input.flags.push_back({std::move(name), std::move(value), "sim"});
      };
      set("node.id", std::to_string(broker->node.id()));
      set("listeners", broker->node.host() + ":9092");
      set("advertised.listeners", broker->node.host() + ":9092");
      if (!side.fleet.isAlone()) set("controllers", fmt::format("{}", fmt::join(controllers, ",")));
      set("link.other.bootstrap.servers", fmt::format("{}", fmt::join(servers, ",")));
      set("link.sync.interval.ms", "2000");
      set("link.offsets.interval.ms", "2000");
      set("authorizer.class.name", "StandardAuthorizer");
      set("allow.everyone.if.no.acl.found", "true");
      if (&side == &target_) set("remote.log.storage.url", SimStore::kUrl);
      if (random_.chance(1, 5)) set("max.incremental.fetch.session.cache.slots", "0");
      set("remote.log.manager.task.interval.ms", "500");
      set("offsets.topic.num.partitions", "1");
      set("transaction.state.log.num.partitions", "1");
      set("log.cleaner.backoff.ms", "500");
      set("log.cleaner.dedupe.buffer.size", "1048576");
      set("metadata.log.max.record.bytes.between.snapshots", std::to_string(random_.between(2000, 20000)));
      set("disk.reserve.bytes", "0");
      set("log.journal.bytes", "65536");
    }
    co_await side.fleet.settle();
  }

  Co<void> createTopics() {
    wire::CreateTopicsRequest request;
    const int16_t lossyReplicas = source_.fleet.isAlone() ? 1 : 2;
    request.topics = {{.name = kLog, .numPartitions = 1, .replicationFactor = -1},
                      {.name = kTable, .numPartitions = 1, .replicationFactor = -1},
                      {.name = kLossy, .numPartitions = kLossyPartitions, .replicationFactor = lossyReplicas},
                      {.name = kScratch, .numPartitions = 1, .replicationFactor = -1}};
    request.topics[1].configs = {
        {"cleanup.policy", "compact"}, {"delete.retention.ms", "4000"}, {"min.cleanable.dirty.ratio", "0.01"}};
    request.topics[2].configs = {{"unclean.leader.election.enable", "true"}, {"min.insync.replicas", "1"}};
    for (auto& topic : request.topics) topic.configs.push_back({"segment.ms", "500"});
    co_await insist(*shard_, *source_.client, std::move(request), 7);
  }

  Co<void> enableTiering() {
    wire::IncrementalAlterConfigsRequest request;
    for (const char* topic : {kLog, kTable}) {
      request.resources.push_back({.resourceType = std::to_underlying(metadata::ResourceType::topic),
                                   .resourceName = topic,
                                   .configs = {{.name = "remote.storage.enable", .value = "true"},
                                               {.name = "local.retention.bytes", .value = "0"}}});
    }
    co_await insist(*shard_, *target_.client, std::move(request), 1);
  }

  // A forced return accepts that tombstones have expired, and one that gives up first takes long enough for that.
  Co<void> keepTombstones() {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resourceType = std::to_underlying(metadata::ResourceType::topic),
                                 .resourceName = kTable,
                                 .configs = {{.name = "delete.retention.ms", .value = "3600000"}}});
    co_await insist(*shard_, *target_.client, std::move(request), 1);
  }

  Co<void> waitUntil(const char* violation, std::function<bool()> holds) {
    for (const Instant limit = world.now() + kCuredWithin; !holds(); co_await shard_->after(100ms))
      if (world.now() > limit) violated("{}", violation);
  }

  // --- load

  Co<wire::ProduceResponse> produce(Side& side, int32_t partition) {
    record::BatchBuilder builder;
    for (uint64_t count = random_.between(1, 4); count > 0; --count)
      builder.add({.timestamp = shard_->wallNow(), .value = asBytes(std::to_string(random_.next()))});
    record::Workspace workspace;
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 2000};
    request.topicData = {
        {.name = kLossy,
         .partitionData = {{.index = partition, .records = wire::Blob::owning(builder.build(workspace))}}}};
    co_return (co_await side.client->call(std::move(request), 9, 3s)).message;
  }

  Co<void> produceAndTrim(Side& side, int32_t partition) {
    const wire::ProduceResponse produced = co_await produce(side, partition);
    if (errorOf(produced) != Error::none || &side == &target_ || !random_.chance(1, 8)) co_return;
    const int64_t base = produced.responses.at(0).partitionResponses.at(0).baseOffset;
    const int64_t start = std::max<int64_t>(base + 1 - static_cast<int64_t>(random_.below(12)), 0);
    wire::DeleteRecordsRequest request{.timeoutMs = 2000};
    request.topics = {{.name = kLossy, .partitions = {{.partitionIndex = partition, .offset = start}}}};
    // A deletion that a new leader forgets would leave the copy with a later start.
    for (Error error = Error::requestTimedOut; isPassing(error); co_await shard_->after(50ms))
      co_await attempted(
          side.client->call(request, 2, 3s).then([&error](auto&& reply) { error = errorOf(reply.message); }));
  }

  Co<void> write(Side& side) {
    co_await side.tables->write();
    for (int left = 12; left > 0; --left) {
      co_await attempted(produceAndTrim(side, static_cast<int32_t>(random_.below(kLossyPartitions))));
      co_await side.fleet.sleepMs(1, 150);
    }
  }

  Co<void> writeFor(Duration time) {
    for (const Instant end = world.now() + time; world.now() < end;) co_await write(source_);
  }

  // --- faults

  Co<void> separateFor(kj::Promise<void> meanwhile) {
    for (const auto& from : target_.fleet.brokers)
      for (const auto& to : source_.fleet.brokers) world.network().cut(from->node.id(), to->node.id());
    co_await meanwhile;
    world.network().heal();
  }

  Co<void> episode() {
    const uint64_t kind = random_.below(5);
    if (kind == 0) {
      co_await separateFor(writeFor(12s));
    } else if (kind == 1 && !source_.fleet.isAlone()) {
      co_await loseTail();
    } else if (kind == 2 && !target_.fleet.isAlone()) {
      co_await reassign();
    }
    co_await writeFor(5s).exclusiveJoin(disturb());
  }

  // Never resolves, but the faults end, so that whatever runs meanwhile can finish.
  Co<void> disturb() {
    for (uint64_t left = random_.below(5); left > 0; --left) {
      Fleet& fleet = random_.chance(1, 3) ? source_.fleet : target_.fleet;
      co_await fleet.sleepMs(0, 1500);
      Broker& broker = fleet.anyBroker();
      switch (random_.below(4)) {
        case 0: world.network().isolate(broker.node.id()); break;
        case 1: world.network().reset(source_.fleet.anyBroker().node.id(), target_.fleet.anyBroker().node.id()); break;
        default: fleet.takeDown(broker, random_.chance(1, 2));
      }
      co_await world.sleep(fleet.downTime());
      world.network().heal();
      fleet.startAll();
    }
    co_await kj::Promise<void>(kj::NEVER_DONE);
  }

  Co<void> heal() {
    target_.fleet.startAll();
    co_await source_.fleet.settle();
    co_await target_.fleet.settle();
  }

  // An unclean election at the source. A replica of the copy may be down until after the rewind.
  Co<void> loseTail() {
    const TopicPartition name{kLossy, 0};
    const metadata::Partition before = source_.partition(name);
    Broker& behind = source_.broker(before.replicas[before.replicas[0] == before.leader ? 1 : 0]);
    co_await source_.fleet.stop(behind);
    for (int left = 3; left > 0; --left) co_await attempted(produce(source_, 0).ignoreResult());
    co_await source_.fleet.sleepMs(500, 3000);
    if (random_.chance(1, 2)) target_.fleet.takeDown(target_.fleet.anyBroker(), true);
    source_.fleet.takeDown(source_.broker(before.leader), false);
    source_.fleet.start(behind);
    co_await waitUntil("the source elects no leader", [&] { return source_.partition(name).leader == behind.id(); });
    source_.fleet.startAll();
  }

  Co<void> reassign() {
    std::vector<int32_t> replicas;
    for (const Broker* broker : target_.fleet.shuffled()) replicas.push_back(broker->id().value());
    replicas.resize(random_.between(2, 3));
    wire::AlterPartitionReassignmentsRequest request;
    for (const char* topic : {kLog, kTable, kLossy})
      request.topics.push_back({.name = topic, .partitions = {{.replicas = replicas}}});
    co_await insist(*shard_, *target_.client, std::move(request), 0);
    ++marks["link-reassigned"];
  }

  // --- the operator

  // Calls a route as `mq link` does, and returns its JSON or its error.
  Co<Result<std::string>> call(std::string route, std::string arguments) {
    KafkaClient client(*shard_, target_.addresses[random_.below(target_.addresses.size())]);
    wire::ExplainRequest request{.subject = "links." + route};
    request.arguments = wire::Blob::copyOf(std::string_view(fmt::format(R"({{"link":"other",{}}})", arguments)));
    Result<std::string> result = Error::networkException;
    co_await attempted(client.call(std::move(request), 0, 20s).then([&result](auto&& reply) {
      const wire::ExplainResponse& response = reply.message;
      result = std::string(asText(response.json.view()));
      if (response.errorCode != Error::none) result = Failure(response.errorCode, response.errorMessage.value_or(""));
    }));
    world.tell("mq link {}: {}", route, result ? *result : result.failure().message);
    co_return result;
  }

  Co<void> command(std::string route, std::string arguments) {
    if (const auto done = co_await call(route, arguments); !done)
      unexpected(route.c_str(), done.errorCode(), done.failure().message);
  }

  Co<void> cureStops() {
    using metadata::StopReason;
    for (;; co_await target_.fleet.sleepMs(100, 1500)) {
      for (const std::string topic : {kLog, kTable, kLossy}) {
        const metadata::LinkedTopicRef linked = target_.image().links().topic(target_.image().topic(topic)->id);
        if (linked->state != metadata::LinkedState::stopped) continue;
        if (topic != kLossy ||
            (linked->reason != StopReason::diverged && (linked->reason != StopReason::gap || !hasReader_)))
          violated("link-stops: {}", linked->detail);
        ++marks[fmt::format("link-{}", toString(linked->reason))];
        std::ignore =
            co_await call(linked->reason == StopReason::gap ? "copy-anew" : "rewind", R"("topics":["lossy"])");
      }
    }
  }

  // Repeats the request until it is done, or until the operator stops it.
  Co<void> cutOver(std::string route, std::string flags, std::function<bool()> stops = nullptr) {
    constexpr std::string_view kCursor = R"("cursor":)";
    int64_t cursor = 0;
    for (const Instant limit = world.now() + kCuredWithin; !stops || !stops(); co_await shard_->after(200ms)) {
      const auto report = co_await call(route, fmt::format("{},{}{}", flags, kCursor, cursor));
      if (report && report->contains(R"("done":true)")) co_return;
      if (world.now() > limit)
        violated("link-cutover: {} does not end: {}", route, report ? *report : report.failure().message);
      cursor = report ? std::stoll(report->substr(report->find(kCursor) + kCursor.size())) : 0;
    }
  }

  Co<void> deleteScratch() {
    co_await cutOver("promote", R"("topics":["scratch"])").exclusiveJoin(disturb());
    co_await heal();
    wire::DeleteTopicsRequest request{.timeoutMs = 5000};
    request.topics = {{.name = kScratch}};
    co_await insist(*shard_, *target_.client, std::move(request), 6);
  }

  Co<void> writeUntilDropped(Side& side) {
    for (;; co_await side.fleet.sleepMs(1, 20)) co_await attempted(produce(side, 1).ignoreResult());
  }

  Co<bool> takesWrites(Side& side) {
    for (int left = 20; left > 0; --left) {
      Error error = Error::requestTimedOut;
      co_await attempted(produce(side, 1).then([&error](auto&& response) { error = errorOf(response); }));
      if (error == Error::none) co_return true;
      co_await shard_->after(250ms);
    }
    co_return false;
  }

  // Never resolves.
  Co<void> separateInCutover() {
    while (!isCuttingOver()) co_await shard_->after(5ms);
    co_await target_.fleet.sleepMs(0, 60);
    co_await separateFor(target_.fleet.sleepMs(1000, 25'000));
    co_await disturb();
  }

  metadata::LinkedTopicRef lossyLink() const {
    return target_.image().links().topic(target_.image().topic(kLossy)->id);
  }

  bool isCuttingOver() const {
    const metadata::LinkedTopicRef linked = lossyLink();
    return linked->state == metadata::LinkedState::returning ||
           (linked->isCopy() && linked->fence != metadata::SourceFence::none);
  }

  // As `mq link` does after a timeout or an interruption.
  Co<void> beginAndGiveUp(std::string route, std::string flags) {
    co_await cutOver(route, flags, [this] { return isCuttingOver(); });
    marks["link-gave-up-" + route] += isCuttingOver() ? 1 : 0;
    co_await cutOver(route, flags + R"(,"give_up":true)");
  }

  Co<void> giveUp(std::string route, std::string flags) {
    Side& written = route == "promote" ? source_ : target_;
    co_await beginAndGiveUp(route, flags).exclusiveJoin(separateInCutover()).exclusiveJoin(writeUntilDropped(written));
    co_await heal();
    if (!lossyLink()->isWritable()) {
      if (!co_await takesWrites(source_)) violated("link-gives-up: both clusters refuse writes after {}", route);
    } else if (route == "promote") {
      if (co_await takesWrites(source_)) violated("link-gives-up: both clusters take writes");
    } else if (!co_await takesWrites(target_)) {
      violated("link-gives-up: the target refuses writes");
    }
  }

  Co<void> promote() {
    co_await source_.tables->write();
    const bool isFenced = random_.chance(3, 4);
    if (isFenced && random_.chance(2, 3)) co_await giveUp("promote", R"("all":true)").exclusiveJoin(cureStops());
    const std::string flags = fmt::format(R"("all":true,"unfenced":{})", !isFenced);
    co_await cutOver("promote", flags).exclusiveJoin(disturb()).exclusiveJoin(cureStops());
    co_await heal();
    co_await compare(source_, target_);
    ++marks["link-promoted"];
  }

  // The source is lost within a transaction, and may have records that the copy lacks.
  Co<void> promoteByForce() {
    const TwinTables::Values committed = co_await source_.tables->read(kLog);
    co_await source_.tables->transact(true, 1000).exclusiveJoin(source_.fleet.sleepMs(20, 300));
    source_.client->close("the source is lost");
    for (const auto& broker : source_.fleet.brokers) source_.fleet.takeDown(*broker, true);
    co_await cutOver("promote", R"("all":true,"force":true)").exclusiveJoin(disturb());
    co_await heal();
    if (const auto kept = co_await target_.tables->read(kLog); kept != committed)
      violated("link-cutover: a forced promotion leaves {} instead of {}", kept, committed);
    ++marks["link-forced"];
  }

  // --- checks

  static wire::FetchRequest fetchFrom(const TopicPartition& name, int64_t offset) {
    wire::FetchRequest request{.maxWaitMs = 100, .minBytes = 1};
    request.topics = {
        {.topic = name.topic,
         .partitions = {{.partition = name.partition, .fetchOffset = offset, .partitionMaxBytes = 1 << 20}}}};
    return request;
  }

  Co<void> checkRefusals() {
    auto expect = [](const char* what, Error error) {
      if (!isPassing(error)) violated("link-refuses: {} gets {}", what, error);
    };
    co_await attempted(produce(target_, 0).then([&](auto&& response) { expect("a producer", errorOf(response)); }));
    co_await attempted(target_.client->call(fetchFrom({kLog, 0}, 1'000'000), 12).then([&](auto&& reply) {
      expect("a reader ahead of the copy", errorOf(reply.message));
    }));
  }

  // The log start, each batch's offset and checksum, and the end; or what keeps the replica from serving them.
  Co<void> describeReplica(Broker& broker, TopicPartition name, int64_t offset, std::string& text) {
    KafkaClient client(*shard_, {broker.node.host(), 9092});
    for (const Instant limit = world.now() + 20s; world.now() < limit;) {
      const auto reply = co_await client.call(fetchFrom(name, offset), 12, kPatience);
      const auto& part = reply.message.responses.at(0).partitions.at(0);
      if (part.errorCode != Error::none) text += fmt::format("{} on node {}", part.errorCode, broker.id());
      if (part.errorCode != Error::none) co_return;
      Bytes left = part.records ? part.records->view() : Bytes();
      for (record::NextBatch next; (next = record::nextBatch(left)).kind == record::NextBatch::Kind::whole;) {
        left = left.subspan(next.sizeBytes);
        offset = record::BatchView(next.batch).nextOffset().value();
        text += fmt::format("{}:{:x} ", offset, crc32c(next.batch));
      }
      if (offset < part.highWatermark) continue;
      text += fmt::format("[{}, {}) stable to {}", part.logStartOffset, part.highWatermark, part.lastStableOffset);
      co_return;
    }
  }

  Co<int64_t> startOf(Side& side, TopicPartition name) {
    wire::ListOffsetsRequest request{.replicaId = -1};
    request.topics = {{.name = name.topic, .partitions = {{.partitionIndex = name.partition, .timestamp = -2}}}};
    co_return (co_await insist(*shard_, *side.client, request, 7)).message.topics.at(0).partitions.at(0).offset;
  }

  Co<std::string> differenceIn(Side& original, Side& copy, TopicPartition name) {
    const int64_t start = co_await startOf(original, name);
    const NodeId leader = original.partition(name).leader;
    std::string wanted;
    if (leader == kNoNode || !co_await attempted(describeReplica(original.broker(leader), name, start, wanted)))
      co_return fmt::format("{} has no leader", name);
    const std::vector<NodeId> replicas = copy.partition(name).replicas;
    for (const NodeId node : replicas) {
      std::string held;
      co_await attempted(describeReplica(copy.broker(node), name, start, held));
      if (held != wanted) co_return fmt::format("node {} has {} as {} instead of {}", node, name, held, wanted);
    }
    co_return std::string();
  }

  Co<std::string> difference(Side& original, Side& copy) {
    std::string found = co_await differenceIn(original, copy, {kLog, 0});
    for (int32_t index = 0; index < kLossyPartitions && found.empty(); ++index)
      found = co_await differenceIn(original, copy, {kLossy, index});
    if (!found.empty()) co_return found;
    const int64_t end = co_await original.tables->offsetAt(kTable, -1);
    if (end != co_await copy.tables->offsetAt(kTable, -1)) co_return fmt::format("the table does not end at {}", end);
    const TwinTables::Values wanted = co_await original.tables->read(kTable);
    const TwinTables::Values held = co_await copy.tables->read(kTable);
    co_return held == wanted ? "" : fmt::format("the table has {} instead of {}", held, wanted);
  }

  Co<void> compare(Side& original, Side& copy) {
    for (const Instant limit = world.now() + kCuredWithin;; co_await shard_->after(2s)) {
      const std::string found = co_await difference(original, copy);
      if (found.empty()) break;
      if (world.now() > limit) violated("link-equal: {}", found);
    }
    marks["link-tiered"] += copy.image().tierHeads().size();
  }

  bool hasReader_ = false;  // a group reads kLossy in the target
  Prng random_;
  SimStore store_;
  Shard* shard_ = nullptr;
  Side source_{{world, random_, marks}}, target_{{world, random_, marks}};
};

}  // namespace

RunResult runLinks(const RunOptions& options) { return runToEnd<LinkRun>(options); }

}  // namespace mq::sim
