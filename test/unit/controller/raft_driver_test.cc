// A quorum of whole replicas in the simulated world: RaftDriver over RaftLog on a disk that loses what was not synced,
// and over the links of peer/.
#include "quorum/raft_driver.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <map>

#include "../seeds.h"
#include "peer/raft_links.h"
#include "peer/server.h"
#include "raft/membership.h"
#include "sim_world.h"

using namespace mq;
using namespace mq::quorum;

namespace {

constexpr uint16_t kPort = 9095;

Uuid directoryOf(uint32_t node) { return Uuid::fromHalves(7, node); }
raft::Replica replicaOf(uint32_t node) { return {NodeId(static_cast<int32_t>(node)), directoryOf(node)}; }

raft::Membership votersUpTo(uint32_t count) {
  raft::Membership members;
  for (uint32_t node = 1; node <= count; ++node) members.members.push_back({replicaOf(node), true});
  return members;
}

// A list of texts, and what each replica was told.
class List final : public StateMachine {
 public:
  void apply(std::span<const raft::Entry> entries) override {
    for (const raft::Entry& entry : entries) {
      REQUIRE(entry.index == index + 1);
      index = entry.index;
      if (entry.type == raft::EntryType::records) texts.emplace_back(asText(entry.data));
    }
  }
  Encode snapshot(const raft::Membership& members) override {
    return [members, taken = texts] { return encode(members, taken); };
  }
  static Buffer encode(const raft::Membership& members, const std::vector<std::string>& texts) {
    Buffer bytes;
    ByteWriter writer(bytes);
    Buffer encoded = raft::encodeMembership(members);
    writer.int32(static_cast<int32_t>(encoded.size()));
    writer.bytes(encoded);
    writer.int32(static_cast<int32_t>(texts.size()));
    for (const std::string& text : texts) {
      writer.int32(static_cast<int32_t>(text.size()));
      writer.bytes(asBytes(text));
    }
    return bytes;
  }
  raft::Membership membersIn(Bytes snapshot) override {
    ByteReader reader(snapshot);
    return raft::decodeMembership(reader.bytes(static_cast<size_t>(reader.int32()))).value();
  }
  void install(raft::SnapshotId id, Bytes snapshot) override {
    ByteReader reader(snapshot);
    reader.bytes(static_cast<size_t>(reader.int32()));
    texts.clear();
    for (int32_t left = reader.int32(); left > 0; --left)
      texts.emplace_back(asText(reader.bytes(static_cast<size_t>(reader.int32()))));
    REQUIRE(reader.ok());
    index = id.index;
    ++installed;
  }
  void leads(int64_t term) override {
    REQUIRE(leadsIn == 0);
    leadsIn = term;
  }
  void follows() override {
    REQUIRE(leadsIn != 0);
    leadsIn = 0;
  }

  std::vector<std::string> texts;
  int64_t index = 0;
  int64_t leadsIn = 0;
  size_t installed = 0;
};

struct Replica {
  sim::SimNode* node = nullptr;
  std::unique_ptr<List> list;
  RaftDriver* driver = nullptr;
  uint64_t lives = 0;
};

// `voters` replicas, the same ones again after every crash.
class Quorum {
 public:
  Quorum(uint64_t seed, uint32_t voters, uint64_t snapshotBytes = 1_MiB)
      : world({.seed = seed}), snapshotBytes_(snapshotBytes), voters_(voters), replicas(voters) {
    for (Replica& replica : replicas) replica.node = &world.addNode();
  }

  void start(uint32_t number) {
    Replica& replica = at(number);
    replica.list = std::make_unique<List>();
    ++replica.lives;
    replica.node->start(1, [this, number](Shard& shard) { return life(number, shard); });
  }
  void startAll() {
    for (uint32_t number = 1; number <= replicas.size(); ++number)
      if (!at(number).node->running()) start(number);
  }
  void end(uint32_t number, bool isPower) {
    Replica& replica = at(number);
    replica.driver = nullptr;
    isPower ? replica.node->crash() : replica.node->kill();
  }
  Replica& at(uint32_t number) { return replicas[number - 1]; }

  // The one that leads and has applied all before, if there is one.
  Replica* leader() {
    Replica* found = nullptr;
    for (Replica& replica : replicas) {
      if (replica.driver == nullptr || replica.list->leadsIn == 0) continue;
      if (found == nullptr || replica.list->leadsIn > found->list->leadsIn) found = &replica;
    }
    return found;
  }
  Co<void> until(std::function<bool()> condition, Duration limit = 30s) {
    Instant end = world.now() + limit;
    while (!condition()) {
      REQUIRE(world.now() < end);
      co_await world.sleep(1ms);
    }
  }
  Co<void> settle() {
    co_await until([this] { return leader() != nullptr; });
    co_await until([this] {
      for (Replica& replica : replicas)
        if (replica.driver == nullptr || replica.list->index != replicas[0].list->index) return false;
      return true;
    });
  }
  // True: committed.
  Co<bool> propose(Replica& replica, std::string text) {
    auto answer = co_await replica.driver->propose(Buffer(text.begin(), text.end()));
    if (answer) acknowledged.push_back(std::move(text));
    co_return answer.has_value();
  }
  // All replicas hold the same list, without repetitions, and in it what was acknowledged.
  void check() {
    for (Replica& replica : replicas) REQUIRE(replica.list->texts == replicas[0].list->texts);
    std::map<std::string, int> times;
    for (const std::string& text : replicas[0].list->texts) ++times[text];
    for (const auto& [text, count] : times) REQUIRE(count == 1);
    for (const std::string& text : acknowledged) {
      INFO("acknowledged: ", text);
      REQUIRE(times.contains(text));
    }
  }

  sim::SimWorld world;

 private:
  Co<void> life(uint32_t number, Shard& shard) {
    Replica& replica = at(number);
    std::shared_ptr<RaftLog> log = RaftLog::load(shard.files(), shard.log(),
                                                 {.directory = "/data/metadata",
                                                  .node = replicaOf(number).id,
                                                  .newDirectoryId = directoryOf(number),
                                                  .segmentBytes = 8_KiB});
    if (log->lastIndex() == 0 && number <= voters_) {
      raft::Entry first = raft::bootstrapEntry(votersUpTo(voters_));
      log->saveHardState({first.term, kNoNode});
      log->append(std::span(&first, 1));
    }
    peer::Identity identity{.cluster = Uuid::fromHalves(1, 1),
                            .node = replicaOf(number).id,
                            .directory = directoryOf(number),
                            .incarnation = Uuid::fromHalves(number, replica.lives),
                            .version = "1"};
    peer::RaftLinks links(shard, identity, {});
    std::map<NodeId, Address> peers;
    for (uint32_t other = 1; other <= replicas.size(); ++other)
      peers[replicaOf(other).id] = {sim::SimNetwork::hostName(other), kPort};
    links.setPeers(peers);
    RaftDriver driver(shard, log, *replica.list, [&](const raft::Message& message) { links.send(message); },
                      {.raft = {}, .members = {}, .snapshotBytes = snapshotBytes_});
    peer::Server server(shard, shard.network().listen({"0.0.0.0", kPort}), identity,
                        {.raft = [&](raft::Message message) { driver.receive(std::move(message)); }}, {});
    replica.driver = &driver;
    kj::Exception reason = co_await driver.failed();
    replica.driver = nullptr;
    failures.push_back(describe(reason));
  }
  static std::string describe(const kj::Exception& reason) { return reason.getDescription().cStr(); }

  uint64_t snapshotBytes_;
  uint32_t voters_;

 public:
  std::vector<std::string> acknowledged;
  std::vector<std::string> failures;
  std::vector<Replica> replicas;
};

}  // namespace

TEST_CASE("RaftDriver: one voter leads at once, and what it acknowledged survives power cuts") {
  Quorum quorum(1, 1);
  quorum.world.run([&]() -> Co<void> {
    for (int life = 0; life < 5; ++life) {
      Instant begin = quorum.world.now();
      quorum.startAll();
      co_await quorum.settle();
      CHECK(quorum.world.now() - begin < 200ms);
      quorum.check();
      for (int i = 0; i < 20; ++i) REQUIRE(co_await quorum.propose(quorum.at(1), fmt::format("{}/{}", life, i)));
      REQUIRE((co_await quorum.at(1).driver->read()).has_value());
      quorum.end(1, true);
    }
    CHECK(quorum.acknowledged.size() == 100);
  });
}

TEST_CASE("RaftDriver: what waits and what comes after stop() is answered") {
  Quorum quorum(8, 1);
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.settle();
    RaftDriver& driver = *quorum.at(1).driver;
    auto waiting = driver.propose(Buffer(3));
    co_await driver.stop();
    CHECK((co_await waiting).errorCode() == Error::requestTimedOut);
    CHECK((co_await driver.propose(Buffer(3))).errorCode() == Error::notController);
    CHECK((co_await driver.read()).errorCode() == Error::notController);
    CHECK(driver.transfer(NodeId(2)).errorCode() == Error::notController);
  });
}

TEST_CASE("RaftDriver: proposals of one turn are one write") {
  Quorum quorum(1, 1);
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.settle();
    size_t syncs = 0;
    quorum.at(1).node->disk().setFault([&](sim::DiskOperation operation, const std::string&) {
      syncs += operation == sim::DiskOperation::sync;
      return 0;
    });
    std::vector<kj::Promise<bool>> all;
    for (int i = 0; i < 50; ++i) all.push_back(quorum.propose(quorum.at(1), fmt::format("{}", i)));
    for (auto& one : all) REQUIRE(co_await one);
    CHECK(syncs == 1);
  });
}

TEST_CASE("RaftDriver: a follower refuses, a leader that is cut off answers what waits") {
  Quorum quorum(3, 3);
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.settle();
    Replica* leader = quorum.leader();
    for (Replica& replica : quorum.replicas) {
      if (&replica == leader) continue;
      auto answer = co_await replica.driver->propose(Buffer(3));
      CHECK(answer.errorCode() == Error::notController);
      CHECK((co_await replica.driver->read()).errorCode() == Error::notController);
    }
    quorum.world.network().isolate(leader->node->id());
    auto lost = quorum.propose(*leader, "lost");
    auto read = leader->driver->read();
    CHECK_FALSE(co_await lost);
    CHECK_FALSE((co_await read).has_value());
    CHECK(leader->list->leadsIn == 0);
    co_await quorum.until([&] { return quorum.leader() != nullptr; });
    CHECK(co_await quorum.propose(*quorum.leader(), "kept"));
    quorum.world.network().heal();
    co_await quorum.settle();
    quorum.check();
    CHECK(quorum.replicas[0].list->texts == std::vector<std::string>{"kept"});
  });
}

TEST_CASE("RaftDriver: a replica that was away for long gets the snapshot") {
  Quorum quorum(5, 3, 20'000);
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.settle();
    quorum.end(quorum.leader() == &quorum.at(3) ? 2 : 3, true);
    uint32_t away = quorum.at(3).driver == nullptr ? 3 : 2;
    for (int i = 0; i < 400; ++i)
      REQUIRE(co_await quorum.propose(*quorum.leader(), fmt::format("{} {}", i, std::string(500, 'x'))));
    REQUIRE(quorum.leader()->driver->core().log().start().index > 1);
    quorum.start(away);
    co_await quorum.settle();
    CHECK(quorum.at(away).list->installed == 1);
    quorum.check();
    // And all of them start from their snapshots.
    for (uint32_t number = 1; number <= 3; ++number) quorum.end(number, true);
    quorum.startAll();
    co_await quorum.settle();
    quorum.check();
    for (Replica& replica : quorum.replicas) CHECK(replica.list->installed == 1);
  });
}

TEST_CASE("RaftDriver: a voter comes by way of an observer; a leader hands over, and goes") {
  Quorum quorum(6, 3);
  quorum.replicas.resize(4);
  quorum.at(4).node = &quorum.world.addNode();
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.until([&] { return quorum.leader() != nullptr; });
    for (int i = 0; i < 50; ++i) REQUIRE(co_await quorum.propose(*quorum.leader(), fmt::format("{}", i)));
    Replica& leader = *quorum.leader();
    CHECK(leader.driver->setMember({replicaOf(4), true}).errorCode() == Error::ineligibleReplica);
    REQUIRE(leader.driver->setMember({replicaOf(4), false}).has_value());
    co_await quorum.settle();
    REQUIRE(leader.driver->setMember({replicaOf(4), true}).has_value());
    co_await quorum.settle();
    CHECK(leader.driver->core().membership().voterCount() == 4);
    auto first = leader.node->id();
    REQUIRE(leader.driver->transfer(NodeId(4)).has_value());
    co_await quorum.until([&] { return quorum.at(4).list->leadsIn != 0; });
    REQUIRE(quorum.at(4).driver->removeMember(replicaOf(first).id).has_value());
    CHECK(co_await quorum.propose(quorum.at(4), "without"));
    CHECK(quorum.at(4).driver->core().membership().voterCount() == 3);
    // The new voter counts: with it and one more of the others there is a majority.
    quorum.end(first, true);
    quorum.end(first == 1 ? 2 : 1, true);
    co_await quorum.until([&] { return quorum.leader() != nullptr; });
    CHECK(co_await quorum.propose(*quorum.leader(), "with two"));
  });
}

TEST_CASE("RaftDriver: a full disk refuses and recovers; an I/O error ends the replica, not the quorum") {
  Quorum quorum(7, 3);
  quorum.world.run([&]() -> Co<void> {
    quorum.startAll();
    co_await quorum.settle();
    Replica* follower = &quorum.at(1) == quorum.leader() ? &quorum.at(2) : &quorum.at(1);
    follower->node->disk().setCapacity(follower->node->disk().used());
    for (int i = 0; i < 100; ++i)
      REQUIRE(co_await quorum.propose(*quorum.leader(), fmt::format("{} {}", i, std::string(10'000, 'y'))));
    follower->node->disk().setCapacity(UINT64_MAX);
    co_await quorum.settle();
    quorum.check();
    CHECK(quorum.failures.empty());
    Replica* leader = quorum.leader();
    leader->node->disk().setFault([](sim::DiskOperation operation, const std::string&) {
      return operation == sim::DiskOperation::sync ? EIO : 0;
    });
    CHECK_FALSE(co_await quorum.propose(*leader, "broken"));
    co_await quorum.until([&] { return !quorum.failures.empty(); });
    CHECK(leader->list->leadsIn == 0);
    co_await quorum.until([&] { return quorum.leader() != nullptr && quorum.leader() != leader; });
    CHECK(co_await quorum.propose(*quorum.leader(), "on"));
  });
}

TEST_CASE("RaftDriver: quorums under kill, power cuts and cut networks keep what they acknowledged") {
  const char* only = std::getenv("MQ_SEED");
  size_t acknowledged = 0, installed = 0;
  const uint64_t first = only == nullptr ? 1 : std::strtoull(only, nullptr, 10);
  const uint64_t seeds = seedsToRun(25);
  for (uint64_t seed = first; seed <= (only == nullptr ? seeds : first); ++seed) {
    INFO("repeat with MQ_SEED=", seed);
    Prng random(seed);
    Quorum quorum(seed, random.chance(1, 3) ? 5 : 3, random.chance(1, 2) ? 3'000 : 1_MiB);
    auto count = static_cast<uint32_t>(quorum.replicas.size());
    bool isEnding = false;
    quorum.world.run([&]() -> Co<void> {
      quorum.startAll();
      // Clients that follow the leader, and give up on an answer that does not come.
      int sent = 0;
      std::vector<kj::Promise<void>> clients;
      for (int client = 0; client < 4; ++client) {
        clients.push_back(
            kj::evalLater([&, client]() -> kj::Promise<void> {
              return [](Quorum& q, int& number, bool& ending, Prng& chance, int who) -> Co<void> {
                while (!ending) {
                  co_await q.world.sleep(Duration(chance.between(1, 20) * 1'000'000));
                  if (Replica* leader = q.leader()) {
                    co_await q
                        .propose(*leader, fmt::format("{}-{} {}", who, ++number, std::string(chance.below(300), 'z')))
                        .ignoreResult()
                        .catch_([](kj::Exception&&) {})
                        .exclusiveJoin(q.world.sleep(2s));
                  }
                }
              }(quorum, sent, isEnding, random, client);
            }).eagerlyEvaluate(nullptr));
      }
      for (int round = 0; round < 12; ++round) {
        co_await quorum.world.sleep(Duration(random.between(100, 1500) * 1'000'000));
        auto number = static_cast<uint32_t>(random.between(1, count));
        switch (random.below(6)) {
          case 0:
          case 1:
            if (quorum.at(number).node->running()) quorum.end(number, random.chance(1, 2));
            break;
          case 2:
            for (uint32_t each = 1; each <= count; ++each)
              if (quorum.at(each).node->running()) quorum.end(each, true);
            break;
          case 3: quorum.world.network().isolate(number); break;
          case 4: quorum.world.network().heal(); break;
          case 5: quorum.world.network().cutOneWay(number, number % count + 1); break;
        }
        if (random.chance(2, 3)) quorum.startAll();
      }
      quorum.world.network().heal();
      quorum.startAll();
      isEnding = true;
      for (auto& client : clients) co_await client;
      co_await quorum.until([&] { return quorum.leader() != nullptr; });
      REQUIRE(co_await quorum.propose(*quorum.leader(), "last"));
      co_await quorum.settle();
      quorum.check();
      for (const std::string& failure : quorum.failures) FAIL(failure);
      for (Replica& replica : quorum.replicas) installed += replica.list->installed;
    });
    acknowledged += quorum.acknowledged.size();
  }
  if (only != nullptr || !kRunsAllSeeds) return;
  CHECK(acknowledged > 40 * seeds);
  CHECK(installed > seeds * 2 / 5);
}
