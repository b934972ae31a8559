// Holds requests at each reason of kafka/waits.h, and batches at each of their stages, in a simulated cluster of two.
// A node that ends with a loan or a buffer outstanding fails its own checks.
#include "kafka/waits.h"

#include <doctest/doctest.h>
#include <kj/debug.h>

#include "../cluster/kafka_client.h"
#include "broker/node.h"
#include "record/builder.h"
#include "sim_world.h"
#include "wire/alter_client_quotas_request.h"
#include "wire/alter_client_quotas_response.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/metadata_request.h"
#include "wire/metadata_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_authenticate_response.h"
#include "wire/sasl_handshake_request.h"
#include "wire/sasl_handshake_response.h"

namespace mq::sim {
namespace {

using kafka::Wait;

constexpr uint16_t kClientPort = 9092;
constexpr Duration kAnsweredWithin = 2min;

enum class Ending : uint8_t { freed, closed, stopped, killed, deleted, deposed, timedOut };

class Cluster {
 public:
  Cluster(uint64_t seed, uint32_t shards) : world({.seed = seed}), shards_(shards) {
    Buffer value(20'000);
    for (uint8_t& byte : value) byte = static_cast<uint8_t>(world.random().next());
    record::Workspace workspace;
    record::BatchBuilder builder({});
    builder.add({.timestamp = leader.wallNow(), .value = Bytes(value)});
    batch_ = builder.build(workspace);
  }

  void run(const std::function<Co<void>()>& test) {
    KJ_DEFER(for (SimNode* each : {&users, &leader, &follower}) if (each->running()) each->kill());
    world.run([&] {
      for (SimNode* each : {&leader, &follower})
        each->start(shards_, [this, each](Shard& first) { return serve(*each, first); });
      users.start(1, [&](Shard&) { return prepareAndRun(test); });
      return users.ended();
    });
  }

  Co<KafkaClient*> connect() {
    KafkaClient& client = clients_.emplace_back(users.shard(0), Address{leader.host(), kClientPort});
    co_await client.connect(10s);
    co_return &client;
  }
  void send(KafkaClient* client, auto request, int16_t version) {
    calls.push_back(client->call(std::move(request), version, kAnsweredWithin).ignoreResult());
  }
  Co<void> burst(int clients, int each, auto request, int16_t version) {
    std::vector<KafkaClient*> all(clients);
    for (KafkaClient*& client : all) client = co_await connect();
    co_await world.sleep(10ms);
    for (KafkaClient* client : all)
      for (int i = 0; i < each; ++i) send(client, request, version);
  }
  wire::ProduceRequest produce(int16_t acks, int32_t partitions = 1) const {
    wire::ProduceRequest request{.acks = acks, .timeoutMs = 500, .topicData = {{.name = "t"}}};
    for (int32_t index = 0; index < partitions; ++index)
      request.topicData[0].partitionData.push_back({.index = index, .records = wire::Blob(Bytes(batch_))});
    return request;
  }

  Co<void> end(Ending ending) {
    if (ending == Ending::killed) co_return leader.kill();
    if (ending == Ending::closed) {
      calls.clear();
      for (KafkaClient& client : clients_) client.close("the test closes it");
      co_await world.sleep(10ms);
    }
    kj::Promise<void> stopped = ending == Ending::stopped ? leader.ended() : kj::Promise<void>(kj::READY_NOW);
    if (ending == Ending::stopped) stop_.notify();
    leader.hangDisk(false);
    leader.options() = {};
    world.network().heal();
    if (ending == Ending::stopped) co_return co_await stopped;
    for (kj::Promise<void>& call : calls) co_await call;
    co_await world.sleep(ending == Ending::closed ? 30s : 5s);  // a simulated close shows only when it is read
    CHECK(node->metrics().shard.requestMemory.value == 0);
    if (ending == Ending::closed) CHECK(node->metrics().shard.connectionsOpen.value == 0);
  }
  uint64_t waited(Wait reason) const {
    return node->metrics().waits().at({std::string(kafka::kWaits[std::to_underlying(reason)].name)}).time.value;
  }

  SimWorld world;
  SimNode &leader = world.addNode(), &follower = world.addNode(), &users = world.addNode();
  broker::Node* node = nullptr;  // of the leader
  bool hasLogins = false;        // then each node is alone, since peers would need TLS
  uint64_t requestBytes = 1_MiB;
  KafkaClient* admin = nullptr;
  std::vector<kj::Promise<void>> calls;

 private:
  Co<void> serve(SimNode& machine, Shard& first) {
    config::StartInput input;
    const auto set = [&](const char* name, const std::string& value) { input.flags.push_back({name, value, "test"}); };
    const std::string address = fmt::format("{}:{}", machine.host(), kClientPort);
    for (const char* name : {"listeners", "advertised.listeners"})
      set(name, (hasLogins ? "SASL_PLAINTEXT=" : "") + address);
    if (hasLogins) {
      set("sasl.enabled.mechanisms", "PLAIN");
    } else {
      set("node.id", std::to_string(machine.id()));
      set("peer.listen", machine.host() + ":9093");
      set("controllers", fmt::format("1@{}:9093", leader.host()));
      if (&machine == &follower) set("roles", "broker");
    }
    set("disk.free.min.bytes", "0");
    set("disk.reserve.bytes", "0");
    set("log.journal.bytes", "4194304");
    set("log.cleaner.dedupe.buffer.size", "1048576");
    set("queued.max.request.bytes", std::to_string(requestBytes));
    auto config = config::BrokerConfig::load(input);
    KJ_REQUIRE(config.has_value(), config.error().front().toString().c_str());
    broker::Node own(first, {.config = std::move(*config), .dataDirectory = "/data"});
    co_await own.start([](broker::RecoveryProgress) {});
    if (&machine == &follower) co_await world.sleep(10h);
    node = &own;
    co_await stop_.next();
    co_await own.stop();
  }

  Co<void> prepareAndRun(const std::function<Co<void>()>& test) {
    KJ_DEFER(calls.clear(); clients_.clear());
    co_await leader.ended().exclusiveJoin(follower.ended()).exclusiveJoin(world.sleep(8s));
    if (hasLogins) co_return co_await test();
    admin = co_await connect();
    wire::CreateTopicsRequest create{.topics = {{.name = "t", .numPartitions = -1, .replicationFactor = -1}}};
    for (const int32_t index : {0, 1})
      create.topics[0].assignments.push_back({.partitionIndex = index, .brokerIds = {1, 2}});
    const auto created = co_await admin->call(create, 7);
    KJ_REQUIRE(created.message.topics.at(0).errorCode == Error::none);
    co_await world.sleep(1s);
    co_await test();
  }

  const uint32_t shards_;
  Buffer batch_;
  Signal stop_;
  std::deque<KafkaClient> clients_;
};

Co<void> hold(Cluster& c, Wait reason) {
  const wire::MetadataRequest small;
  switch (reason) {
    case Wait::login: {
      KafkaClient* client = co_await c.connect();
      const wire::SaslHandshakeRequest handshake{.mechanism = "PLAIN"};
      co_await client->call(handshake, 1);
      c.leader.options().compute = {1s, 1s};
      co_return c.send(client, wire::SaslAuthenticateRequest{.authBytes = wire::Blob(asBytes({"\0a\0b", 4}))}, 1);
    }
    case Wait::earlierRequests: {
      const wire::FetchRequest poll{
          .maxWaitMs = 1000, .minBytes = 1, .topics = {{.topic = "t", .partitions = {{.partitionMaxBytes = 1000}}}}};
      co_return co_await c.burst(1, 2, poll, 12);
    }
    case Wait::unreadResponses:
    case Wait::listing: {
      wire::DescribeConfigsRequest describe{.resources = {{.resourceType = 4, .resourceName = "1"}},
                                            .includeDocumentation = true};
      describe.resources[0].configurationKeys.reset();
      co_await c.burst(reason == Wait::listing ? 4 : 1, 20, describe, 4);
      co_return c.world.network().cutOneWay(c.leader.id(), c.users.id());
    }
    case Wait::largeRequest: {
      wire::MetadataRequest large{.allowAutoTopicCreation = false};
      for (int i = 0; i < 200; ++i) large.topics->push_back({.name = fmt::format("{:0200}", i)});
      co_await c.burst(12, 10, large, 9);
      co_return c.world.network().cutOneWay(c.leader.id(), c.users.id());
    }
    case Wait::resuming: c.world.pauseAll(20s); co_return c.send(c.admin, small, 9);
    case Wait::quota: {
      const wire::AlterClientQuotasRequest quota{
          .entries = {{.entity = {{.entityType = "client-id", .entityName = "sim"}},
                       .ops = {{.key = "producer_byte_rate", .value = 2000}}}}};
      co_await c.admin->call(quota, 1);
      co_return co_await c.burst(1, 3, c.produce(1), 9);
    }
    case Wait::disk:
    case Wait::memory:
      co_await c.burst(reason == Wait::disk ? 1 : 40, reason == Wait::disk ? 40 : 1, c.produce(1), 9);
      co_return c.leader.hangDisk(true);
    case Wait::turn:
      co_await c.burst(20, 3, small, 9);
      c.leader.options().turn = {2 * kafka::kTurnMax, 2 * kafka::kTurnMax};
      for (int step = 0; step < 500; ++step) {  // otherwise the turns would take no time
        co_await c.world.sleep(0s);
        c.world.pauseAll(10us);
      }
  }
}

TEST_CASE("Waits: a request that is held for each reason is counted, and gives everything back however it ends") {
  uint64_t seed = 0;
  for (size_t row = 0; row < kafka::kWaits.size(); ++row) {
    for (const Ending ending : {Ending::freed, Ending::closed, Ending::stopped, Ending::killed}) {
      INFO(std::string(kafka::kWaits[row].name), " ending ", static_cast<int>(ending));
      const auto reason = static_cast<Wait>(row);
      Cluster c(++seed, 1);
      c.hasLogins = reason == Wait::login;
      if (reason == Wait::unreadResponses)
        c.requestBytes = 4_MiB;  // or the spare capacity of responses may spend it first
      // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
      const auto test = [&]() -> Co<void> {
        const uint64_t before = c.waited(reason);
        co_await hold(c, reason);
        co_await c.world.sleep(500ms);
        co_await c.end(ending);
        if (ending == Ending::freed || ending == Ending::closed) CHECK(c.waited(reason) > before);
      };
      CHECK_NOTHROW(c.run(test));
    }
  }
}

Co<void> disturbBatches(Cluster& c, Ending ending) {
  c.leader.options().mailbox = {100us, 2ms};
  for (const int16_t acks : {int16_t{1}, int16_t{-1}}) co_await c.burst(2, 10, c.produce(acks, 2), 9);
  co_await c.world.sleep(Latency{0ms, 20ms}.draw(c.world.random()));
  if (ending == Ending::deleted) c.send(c.admin, wire::DeleteTopicsRequest{.topicNames = {"t"}, .timeoutMs = 5000}, 5);
  if (ending == Ending::deposed) {
    const std::vector<int32_t> other{2};
    c.send(c.admin,
           wire::AlterPartitionReassignmentsRequest{.topics = {{.name = "t", .partitions = {{.replicas = other}}}}}, 0);
  }
  if (ending == Ending::timedOut) {
    c.follower.hangDisk(true);
    co_await c.world.sleep(100ms);
    const auto late = co_await c.admin->call(c.produce(-1), 9, 2s);
    CHECK(late.message.responses.at(0).partitionResponses.at(0).errorCode == Error::requestTimedOut);
    c.follower.hangDisk(false);
  }
  co_await c.end(ending);
}

TEST_CASE("Batches: each is answered and its frame is freed, at whichever stage its client, partition or node goes") {
  for (uint64_t seed = 1; seed <= 70; ++seed) {
    INFO("seed ", seed);
    Cluster c(seed, static_cast<uint32_t>(1 + seed % 3));
    CHECK_NOTHROW(c.run([&] { return disturbBatches(c, static_cast<Ending>(seed % 7)); }));
  }
}

Co<void> deleteUnderWaitingBatch(Cluster& c) {
  c.follower.hangDisk(true);
  wire::ProduceRequest patient = c.produce(-1);
  patient.timeoutMs = 60'000;
  KafkaClient* client = co_await c.connect();
  auto waiting = client->call(patient, 9, 2s);
  co_await c.world.sleep(100ms);
  c.send(c.admin, wire::DeleteTopicsRequest{.topicNames = {"t"}, .timeoutMs = 5000}, 5);
  const auto answered = co_await waiting;
  CHECK(answered.message.responses.at(0).partitionResponses.at(0).errorCode != Error::none);
  c.follower.hangDisk(false);
  co_await c.end(Ending::deleted);
}

TEST_CASE("Batches: one that waits for a follower is refused at once when its topic is deleted") {
  Cluster c(1, 2);
  c.run([&] { return deleteUnderWaitingBatch(c); });
}

TEST_CASE("Batches: a request times out although its leader cannot write") {
  Cluster c(1, 2);
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  c.run([&]() -> Co<void> {
    c.leader.options().mailbox = {15s, 15s};
    const auto late = co_await c.admin->call(c.produce(-1, 2), 9, 13s);
    CHECK(std::ranges::any_of(late.message.responses.at(0).partitionResponses,
                              [](const auto& each) { return each.errorCode == Error::requestTimedOut; }));
  });
}

}  // namespace
}  // namespace mq::sim
