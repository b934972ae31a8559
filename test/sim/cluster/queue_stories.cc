#include "queue_stories.h"

#include <source_location>

#include "answers.h"
#include "fleet.h"
#include "half_done.h"
#include "runtime/tasks.h"
#include "share_clients.h"
#include "sim_store.h"
#include "wire/create_partitions_request.h"
#include "wire/create_partitions_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/end_txn_request.h"
#include "wire/end_txn_response.h"
#include "wire/init_producer_id_request.h"
#include "wire/init_producer_id_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "workload.h"

namespace mq::sim {
namespace {

using Line = std::source_location;

constexpr const char* kFirstSegment = "/data/jobs-0/00000000000000000000.log";

void same(const std::string& got, std::string_view wanted, Line line = Line::current()) {
  if (got != wanted) violated("line {}: got [{}], expected [{}]", line.line(), got, wanted);
}
void holds(bool condition, Line line = Line::current()) { same(condition ? "true" : "false", "true", line); }
kj::Promise<void> gives(Co<ShareReply> reply, std::string wanted, Line line = Line::current()) {
  return reply.then([wanted = std::move(wanted), line](const ShareReply& got) { same(got.text(), wanted, line); });
}

// Three brokers and a controller. The group's coordinator has no replica of the jobs.
class QueueStory {
 public:
  explicit QueueStory(const RunOptions& options)
      : seed_(options.seed),
        random_(seed_),
        world_({.seed = seed_}),
        fleet_(world_, random_, result_.marks),
        store_(world_, random_.fork(), result_.marks) {
    if (options.trace) world_.trace().setSink(options.trace);
    fleet_.pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    for (uint32_t id = 1; id <= 4; ++id) {
      fleet_.brokers.push_back(std::make_unique<Broker>(Broker{.node = world_.addNode()}));
      if (id < 4) addresses_.push_back({SimNetwork::hostName(id), 9092});
      const std::map<std::string, std::string> settings = {
          {"node.id", std::to_string(id)},
          {"roles", id < 4 ? "broker" : "controller"},
          {"listeners", SimNetwork::hostName(id) + ":9092"},
          {"controllers", fmt::format("4@{}:9093", SimNetwork::hostName(4))},
          {"disk.reserve.bytes", "0"},
          {"disk.free.min.bytes", "2000000"},
          {"disk.free.min.percent", "50"},
          {"log.journal.bytes", "262144"},
          {"log.cleaner.dedupe.buffer.size", "1048576"},
          {"log.cleaner.backoff.ms", "1000"},
          {"log.retention.check.interval.ms", "1000"},
          {"log.scrub.bytes.per.second", "0"},
          {"remote.log.storage.url", SimStore::kUrl},
          {"remote.log.manager.task.interval.ms", "1000"},
          {"broker.session.timeout.ms", "3000"},
          {"replica.lag.time.max.ms", "3000"},
          {"auto.leader.rebalance.enable", "false"},
          {"offsets.topic.num.partitions", "1"},
          {"offsets.commit.timeout.ms", "1000"},
          {"transaction.state.log.num.partitions", "1"},
          {"group.share.min.record.lock.duration.ms", "1000"},
          {"group.share.max.share.sessions", "200"}};
      for (const auto& [name, value] : settings) fleet_.brokers.back()->input.flags.push_back({name, value, "sim"});
    }
  }

  RunResult run() {
    SimNode& clients = world_.addNode();
    try {
      world_.run([&] {
        clients.start(1, [this](Shard& shard) { return tell(shard); });
        return clients.ended();
      });
    } catch (...) {
      result_.violation = describe(caughtException());
    }
    result_.traceHash = world_.traceHash();
    return result_;
  }

 private:
  Co<void> tell(Shard& shard) {
    using S = QueueStory;
    constexpr std::array kStories = {&S::badSessions,
                                     &S::badAcknowledgements,
                                     &S::leaderDies,
                                     &S::leaderIsCutOff,
                                     &S::coordinatorCannotWrite,
                                     &S::storeIsLate,
                                     &S::groupIsReset,
                                     &S::allAtOneInstant,
                                     &S::waiters,
                                     &S::logStartPasses,
                                     &S::compactionPasses,
                                     &S::uncleanElection,
                                     &S::transactions,
                                     &S::lettersWait,
                                     &S::lettersSurviveCrashes,
                                     &S::storeIsDown,
                                     &S::batchIsDamaged,
                                     &S::manyMembers,
                                     &S::settingsChange,
                                     &S::decompressionStops,
                                     &S::firstLogReturns,
                                     &S::cleanElectionsRepeatNothing,
                                     &S::allDisksFill,
                                     &S::coordinatorLags};
    ShareAdmin admin(shard, addresses_);
    shard_ = &shard;
    admin_ = &admin;
    co_await fleet_.ensureServing();
    co_await fleet_.settle();
    while (fleet_.metadata.coordinatorOf(kShareGroup) == kNoNode) co_await attempted(admin.starts().ignoreResult());
    const auto first = static_cast<size_t>(fleet_.metadata.coordinatorOf(kShareGroup).value() - 1);
    coordinator_ = fleet_.brokers[first].get();
    leader_ = fleet_.brokers[(first + 1) % 3].get();
    follower_ = fleet_.brokers[(first + 2) % 3].get();
    co_await createTopic(kJobTopic, 2, *leader_, follower_);
    co_await admin.reset(kJobTopic, 2, 0);
    co_await (this->*kStories[seed_ % kStories.size()])();
    co_await checkNothingHalfDone(shard, fleet_);
  }

  // --- steps

  Co<void> createTopic(std::string name, int32_t partitions, Broker& leader, Broker* follower = nullptr) {
    wire::CreateTopicsRequest request{{{.name = std::move(name), .numPartitions = -1, .replicationFactor = -1}}};
    std::vector<int32_t> replicas(1, leader.id().value());
    if (follower != nullptr) replicas.push_back(follower->id().value());
    for (int32_t i = 0; i < partitions; ++i) request.topics[0].assignments.push_back({i, replicas});
    co_await send(std::move(request), 7);
    co_await fleet_.settle();
  }

  template <class Request>
  Co<void> send(Request request, int16_t version, typename Request::Response* response = nullptr) {
    return untilDone(*shard_, Request::kDescriptor.name, [=, this] {
      return admin_->client.call(request, version, kPatience).then([response](auto&& answer) {
        if (response != nullptr) *response = answer.message;
        return errorOf(answer.message);
      });
    });
  }

  Co<void> alter(const char* topic, const char* name, const char* value) {
    co_await untilDone(*shard_, name,
                       [&] { return alterTopic(admin_->client, topic, name, value).then([] { return Error::none; }); });
    co_await world_.sleep(1s);
  }

  // One batch. Each letter is a record, which repeats it `size` times.
  Co<void> produce(std::string letters, int32_t partition = 0, size_t size = 1) {
    std::vector<std::string> values;
    for (const char letter : letters) values.emplace_back(size, letter);
    const Buffer batch = batchOfJobs(values, shard_->wallNow());
    co_await patiently<int64_t>(*shard_, "Produce", [&] { return admin_->tryProduce(partition, batch); });
  }

  Co<void> deleteRecords(int64_t before) {
    return send(wire::DeleteRecordsRequest{{{kJobTopic, {{0, before}}}}, 5000}, 2);
  }

  // By default, at the present leader of partition 0.
  ShareSession session(const Broker* at = nullptr, const char* topicName = kJobTopic) {
    const metadata::TopicRef topic = fleet_.metadata.latest().topic(topicName);
    const NodeId node = at != nullptr ? at->id() : topic->partition(0)->leader;
    return {*shard_, addresses_.at(node.value() - 1), topic->id, std::to_string(++members_)};
  }

  // The first fetch that brings records.
  Co<ShareReply> records(ShareSession& session) {
    for (const Instant limit = world_.now() + 20s;;) {
      ShareReply reply = co_await session.fetch();
      if (!reply.jobs.empty() || world_.now() > limit) co_return reply;
      co_await world_.sleep(100ms);
    }
  }

  Co<void> startReaches(int64_t wanted, Line line = Line::current()) {
    int64_t start = -1;
    for (const Instant limit = world_.now() + 20s; start != wanted && world_.now() < limit;) {
      co_await world_.sleep(100ms);
      const auto starts = co_await patiently<std::vector<int64_t>>(*shard_, "starts", [&] { return admin_->starts(); });
      start = starts.at(0);
    }
    same(std::to_string(start), std::to_string(wanted), line);
  }

  Co<void> lettersAre(std::string wanted, Line line = Line::current()) {
    const auto letters = co_await admin_->letters();
    std::string got;
    for (const auto& [id, value] : letters) got += fmt::format("{}={};", id.second, value);
    same(got, wanted, line);
  }

  Co<void> nameLetterTopic() {
    co_await admin_->configure("errors.deadletterqueue.topic.name", kLetterTopic);
    co_await admin_->configure("errors.deadletterqueue.copy.record.enable", "true");
  }

  void cutOff(const Broker& broker) {
    for (const auto& other : fleet_.brokers)
      if (other.get() != &broker) world_.network().cut(broker.node.id(), other->node.id());
  }

  kj::Promise<void> moment() { return world_.sleep(random_.between(0, 25'000) * 1us); }

  Co<void> crashSoon() {
    co_await moment();
    const bool isPowerLoss = random_.chance(1, 2);
    for (const auto& broker : fleet_.brokers)
      if (isPowerLoss || broker.get() == leader_) fleet_.takeDown(*broker, isPowerLoss);
    co_await world_.sleep(1s);
    co_await fleet_.settle();
  }

  // --- stories

  Co<void> badSessions() {
    using Request = wire::ShareFetchRequest;
    constexpr void (*kMistakes[])(Request&) = {
        [](Request& r) { r.groupId.reset(); },      [](Request& r) { r.groupId = ""; },
        [](Request& r) { r.memberId.reset(); },     [](Request& r) { r.memberId = ""; },
        [](Request& r) { r.memberId->resize(37); }, [](Request& r) { r.shareAcquireMode = 2; },
        [](Request& r) { r.maxBytes = -1; },        [](Request& r) { r.isRenewAck = true; }};
    for (const auto mistake : kMistakes) {
      ShareSession bad = session();
      mistake(bad.next);
      co_await gives(bad.fetch(), "INVALID_REQUEST");
    }
    co_await produce("ab");
    ShareSession a = session(), stranger = session(), astray = session(follower_);
    co_await gives(a.fetch(std::vector<ShareAck>(1)), "INVALID_REQUEST");
    co_await gives(a.acknowledge(0, 0, kAccept), "INVALID_SHARE_SESSION_EPOCH");
    co_await gives(a.fetch(), "0-1x1");
    a.next.shareSessionEpoch = 2;
    co_await gives(a.fetch(), "INVALID_SHARE_SESSION_EPOCH");
    a.next.shareSessionEpoch = 0;
    co_await gives(a.fetch(), "");
    a.next.shareSessionEpoch = -1;
    co_await gives(a.fetch(std::vector<ShareAck>(1)), "ack:NONE");
    a.next.shareSessionEpoch = 1;
    co_await gives(a.fetch(), "SHARE_SESSION_NOT_FOUND");
    a.next.shareSessionEpoch = 0;
    co_await gives(a.fetch(), "1x2");

    stranger.next.groupId = "unknown";
    co_await gives(stranger.fetch(), "fetch:UNKNOWN_TOPIC_OR_PARTITION");
    co_await gives(stranger.acknowledge(0, 0, kAccept), "ack:UNKNOWN_TOPIC_OR_PARTITION");
    const ShareReply referral = co_await astray.fetch();
    same(referral.text(), "fetch:NOT_LEADER_OR_FOLLOWER");
    holds(NodeId(referral.leader) == leader_->id());
  }

  Co<void> badAcknowledgements() {
    co_await produce("abcd");
    ShareSession a = session(), b = session();
    co_await gives(a.fetch(), "0-3x1");
    const std::vector<std::vector<ShareAck>> malformed = {{{2, 1}},
                                                          {{2, 2}, {1, 1}},
                                                          {{0, 2}, {2, 3}},
                                                          {{-1, 0}},
                                                          {{0, 4}},
                                                          {{0, INT64_MAX}},
                                                          {{0, INT64_MAX - 1}},
                                                          {{0, 3, kAccept, 0, 0}},
                                                          {{0, 3, kAccept, 0, 2}},
                                                          {{0, 0, 5}},
                                                          {{0, 0, -1}},
                                                          {{0, 0, kRenew}}};
    for (a.version = 1; a.version <= 2; ++a.version)
      for (const auto& acks : malformed) co_await gives(a.acknowledge(acks), "ack:INVALID_REQUEST");
    a.version = 2;
    co_await gives(b.fetch(), "");
    co_await gives(b.acknowledge(0, 0, kAccept), "ack:INVALID_RECORD_STATE");
    co_await gives(a.acknowledge(3, 3, kGap), "ack:NONE");
    co_await gives(a.acknowledge(0, 3, kAccept), "ack:INVALID_RECORD_STATE");
    co_await admin_->configure("share.renew.acknowledge.enable", "false");
    a.next.isRenewAck = true;
    co_await gives(a.acknowledge(0, 0, kRenew), "ack:INVALID_RECORD_STATE");
    co_await gives(a.acknowledge(0, 2, kRelease), "ack:NONE");
    co_await gives(b.fetch(), "0-2x2");
  }

  Co<void> leaderDies() {
    co_await produce("abcd");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-3x1");
    co_await gives(a.acknowledge(1, 1, kAccept), "ack:NONE");
    std::string told;
    auto accepting =
        attempted(a.acknowledge(0, 0, kAccept).then([&](const ShareReply& reply) { told = reply.text(); }));
    co_await crashSoon();
    co_await accepting;
    ShareSession b = session();
    ShareReply again = co_await records(b);
    if (told != "ack:NONE") again.jobs.erase({0, 0});
    same(again.text(), "2-3x1");
  }

  Co<void> leaderIsCutOff() {
    co_await produce("ab");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-1x1");
    const bool coordinatorMoves = random_.chance(1, 2);
    world_.network().cut(leader_->node.id(), 4);
    if (coordinatorMoves) cutOff(*leader_);
    co_await world_.sleep(coordinatorMoves ? 4s : 6s);  // the stop must end before the leader knows that it is cut off
    if (coordinatorMoves) co_await fleet_.stop(*coordinator_);
    fleet_.startAll();
    ShareSession b = session(follower_);
    co_await gives(records(b), "0-1x1");
    co_await gives(a.acknowledge(0, 1, kAccept),
                   coordinatorMoves ? "ack:REQUEST_TIMED_OUT" : "ack:NOT_LEADER_OR_FOLLOWER");
    co_await fleet_.settle();
    co_await gives(b.acknowledge(0, 0, kAccept), "ack:NONE");
    co_await startReaches(1);
  }

  Co<void> coordinatorCannotWrite() {
    co_await admin_->configure("share.partition.max.record.locks", "100");
    co_await alter("__consumer_offsets", "min.insync.replicas", "3");
    for (int i = 0; i < 3; ++i) co_await produce(std::string(50, 'a'));
    co_await produce("a", 1);
    ShareSession a = session(), late = session();
    a.next.maxRecords = 50;
    late.partitions = {1};
    co_await gives(a.fetch(), "0-49x1");
    fleet_.takeDown(random_.chance(1, 2) ? *coordinator_ : *follower_, false);
    co_await gives(a.acknowledge(0, 49, kAccept), "ack:REQUEST_TIMED_OUT");
    co_await gives(a.acknowledge(0, 49, kAccept), "ack:REQUEST_TIMED_OUT");
    co_await gives(a.fetch(), "50-99x1");
    co_await gives(a.acknowledge(50, 99, kAccept), "ack:REQUEST_TIMED_OUT");
    co_await gives(a.fetch(), "");
    co_await gives(late.fetch(), "");
    co_await fleet_.settle();
    co_await gives(records(a), "100-149x1");
    co_await gives(records(late), "p1:0x1");
  }

  Co<void> storeIsLate() {
    co_await produce("abcd");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-3x1");
    world_.network().slow(leader_->node.id(), coordinator_->node.id(), random_.between(600, 4000) * 1ms);
    for (int64_t offset = 0; offset < 3; ++offset) {
      co_await gives(a.acknowledge(offset, offset, kAccept), "ack:REQUEST_TIMED_OUT");
      co_await fleet_.sleepMs(0, 2000);
    }
    a.disconnect();
    world_.network().slow(leader_->node.id(), coordinator_->node.id(), 0ms);
    co_await world_.sleep(15s);
    co_await startReaches(3);
    co_await gives(records(a), "3x2");
  }

  Co<void> groupIsReset() {
    co_await produce("abcd");
    ShareSession a = session(), b = session(), c = session();
    co_await gives(a.fetch(), "0-3x1");
    world_.network().slow(leader_->node.id(), coordinator_->node.id(), random_.between(0, 30) * 1ms);
    auto accepting = a.acknowledge(0, 2, kAccept);
    if (random_.chance(1, 2)) co_await admin_->deleteGroup();
    co_await admin_->reset(kJobTopic, 1, 1);
    co_await accepting;
    co_await gives(b.fetch(), "1-3x1");
    co_await gives(a.acknowledge(3, 3, kAccept), "ack:INVALID_RECORD_STATE");
    co_await startReaches(1);

    // The start that `latest` has chosen survives the leader.
    co_await admin_->reset(kJobTopic, 1, -1);
    c.next.maxWaitMs = 0;
    co_await gives(c.fetch(), "");
    co_await crashSoon();
    co_await produce("e");
    ShareSession d = session();
    co_await gives(records(d), "4x1");
  }

  Co<void> allAtOneInstant() {
    co_await admin_->configure("share.record.lock.duration.ms", "1000");
    for (int64_t offset = 0; offset < 8; ++offset) {
      co_await produce("a");
      ShareSession a = session(), b = session();
      co_await gives(a.fetch(), fmt::format("{}x1", offset));
      co_await world_.sleep(1s - random_.between(0, 2000) * 1us);
      a.next.isRenewAck = true;
      auto answering = attempted(a.acknowledge(offset, offset, offset % 2 == 0 ? kRenew : kRelease).ignoreResult());
      co_await world_.sleep(1us);
      a.disconnect();
      co_await answering;
      co_await gives(b.fetch(), fmt::format("{}x2", offset));
      co_await gives(b.acknowledge(offset, offset, kAccept), "ack:NONE");
    }
  }

  Co<void> waiters() {
    co_await admin_->configure("share.record.lock.duration.ms", "2000");
    ShareSession all[] = {session(), session(), session(), session(), session(), session(), session()};
    all[1].next.minBytes = 100'000;
    std::vector<Co<ShareReply>> waiting;
    for (ShareSession& each : all) {
      each.partitions = {0, 1};
      each.next.maxWaitMs = 10'000;
      each.next.maxRecords = 1;
      each.next.shareAcquireMode = 1;
      waiting.push_back(each.fetch());
      co_await world_.sleep(100ms);
    }
    const Instant began = world_.now();
    all[0].disconnect();
    co_await world_.sleep(100ms);
    co_await produce("ab");
    co_await gives(kj::mv(waiting[2]), "0x1");
    co_await gives(kj::mv(waiting[3]), "1x1");
    co_await gives(all[3].acknowledge(1, 1, kRelease), "ack:NONE");
    co_await gives(kj::mv(waiting[4]), "1x2");
    all[4].disconnect();
    co_await gives(kj::mv(waiting[5]), "1x3");
    holds(world_.now() - began < 1s);
    co_await gives(kj::mv(waiting[6]), "0x2");
    holds(world_.now() - began < 3s);
  }

  Co<void> logStartPasses() {
    co_await nameLetterTopic();
    co_await produce("abcde");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-4x1");
    co_await gives(a.acknowledge(0, 0, kReject), "ack:NONE");
    co_await gives(a.acknowledge(2, 4, kRelease), "ack:NONE");
    co_await deleteRecords(3);
    co_await gives(a.acknowledge(1, 1, kRelease), "ack:NONE");
    co_await gives(a.fetch(), "3-4x2");
    co_await createTopic(kLetterTopic, 1, *follower_);
    co_await alter(kLetterTopic, "errors.deadletterqueue.group.enable", "true");
    co_await startReaches(3);
    co_await lettersAre("0=null;");
    co_await produce("fg");
    co_await deleteRecords(7);
    co_await startReaches(7);
  }

  Co<void> compactionPasses() {
    co_await nameLetterTopic();
    co_await alter(kJobTopic, "segment.ms", "1000");
    co_await alter(kJobTopic, "min.cleanable.dirty.ratio", "0");
    co_await produce("abc");
    co_await produce("de");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-4x1");
    co_await gives(a.acknowledge(0, 0, kReject), "ack:NONE");
    co_await gives(a.acknowledge(2, 4, kRelease), "ack:NONE");
    co_await produce("abcd");
    co_await alter(kJobTopic, "cleanup.policy", "compact");
    co_await produce("z");
    co_await createTopic(kLetterTopic, 1, *follower_);
    co_await world_.sleep(5s);
    co_await alter(kLetterTopic, "errors.deadletterqueue.group.enable", "true");
    co_await gives(a.acknowledge(1, 1, kRelease), "ack:NONE");
    a.next.maxRecords = 1;
    for (const char* batch : {"3x2? 4x2", "5-8x1", "9x1"}) co_await gives(a.fetch(), batch);
    co_await gives(a.acknowledge(3, 9, kAccept), "ack:NONE");
    co_await startReaches(10);
    co_await lettersAre("0=null;");
  }

  Co<void> uncleanElection() {
    co_await alter(kJobTopic, "unclean.leader.election.enable", "true");
    co_await produce("ab");
    co_await fleet_.stop(*follower_);
    co_await produce("cd");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-3x1");
    co_await gives(a.acknowledge(1, 3, kAccept), "ack:NONE");
    fleet_.takeDown(*leader_, false);
    fleet_.start(*follower_);
    co_await produce("xyz");
    ShareSession b = session();
    co_await gives(records(b), "0x1 2-4x1");
  }

  Co<void> firstLogReturns() {
    co_await alter(kJobTopic, "unclean.leader.election.enable", "true");
    const int64_t common = random_.chance(1, 3) ? 0 : 2;
    if (common > 0) co_await produce("ab");
    co_await fleet_.stop(*follower_);
    co_await produce("cde");
    fleet_.takeDown(*leader_, false);
    fleet_.start(*follower_);
    co_await produce("x");
    if (random_.chance(1, 2)) {
      co_await fleet_.stop(*follower_);
      fleet_.start(*follower_);
    }
    co_await produce("y");
    ShareSession a = session();
    co_await gives(records(a), fmt::format("0-{}x1", common + 1));
    co_await gives(a.acknowledge(0, common + 1, kAccept), "ack:NONE");
    fleet_.takeDown(*follower_, false);
    fleet_.start(*leader_);
    co_await produce("f");
    ShareSession b = session();
    co_await gives(records(b), fmt::format("{}-{}x1", common, common + 3));
  }

  // A start can be stored in a leader epoch that leaves no record in the log.
  Co<void> cleanElectionsRepeatNothing() {
    co_await produce("ab");
    co_await crashSoon();
    co_await admin_->reset(kJobTopic, 1, 2);
    for (int64_t round = 0, end = 2; round < 4; ++round) {
      ShareSession a = session();
      co_await gives(a.fetch(), "");
      if (round == 3 || random_.chance(1, 3)) {
        co_await produce("c");
        co_await gives(records(a), fmt::format("{}x1", end));
        co_await gives(a.acknowledge(end, end, kAccept), "ack:NONE");
        ++end;
      }
      co_await fleet_.stop(round % 2 == 0 ? *follower_ : *leader_);
      co_await fleet_.settle();
    }
  }

  Co<void> transactions() {
    co_await admin_->configure("share.isolation.level", "read_committed");
    co_await admin_->configure("share.partition.max.record.locks", "100");
    wire::InitProducerIdResponse producer;
    const wire::InitProducerIdRequest init{.transactionalId = "t", .transactionTimeoutMs = 60'000};
    co_await send(init, 4, &producer);
    ShareSession a = session();
    a.next.maxBytes = 1;
    int64_t end = 0;
    for (const bool commits : {false, true, false}) {
      record::BatchOptions options{.producerId = ProducerId(producer.producerId),
                                   .producerEpoch = producer.producerEpoch,
                                   .isTransactional = true};
      const int32_t count = commits ? 50 : 4000;
      for (options.baseSequence = 0; options.baseSequence < count; options.baseSequence += 50) {
        std::vector<std::string> values(50);
        for (std::string& value : values) value = std::to_string(random_.next());
        const Buffer batch = batchOfJobs(values, shard_->wallNow(), options);
        co_await patiently<int64_t>(*shard_, "Produce", [&] { return admin_->tryProduce(0, batch, "t"); });
      }
      co_await produce("a");
      co_await gives(a.fetch(), "");
      wire::EndTxnResponse ended;
      const wire::EndTxnRequest ending{"t", producer.producerId, producer.producerEpoch, commits};
      co_await send(ending, 5, &ended);
      producer.producerEpoch = ended.producerEpoch;
      co_await world_.sleep(500ms);
      if (commits) co_await gives(a.fetch(), fmt::format("{}-{}x1", end, end + count - 1));
      co_await gives(a.fetch(), fmt::format("{}x1", end + count));
      co_await gives(a.acknowledge(end, end + count, kAccept), "ack:NONE");
      co_await gives(a.fetch(), "");
      co_await startReaches(end += count + 2);
    }
  }

  // Below the floor producers are refused, and the queue still drains.
  Co<void> allDisksFill() {
    co_await produce("abcd");
    for (Broker* broker : {coordinator_, leader_, follower_}) {
      SimDisk& disk = broker->node.disk();
      disk.mount(std::make_shared<bool>(false), 0)->open("/other", OpenMode::create)->truncate(4'000'000);
      disk.setCapacity(disk.used() + random_.between(1'000'000, 1'900'000));
    }
    co_await world_.sleep(12s);
    holds(!co_await admin_->tryProduce(0, batchOfJobs({"e"}, shard_->wallNow())));
    ShareSession a = session();
    co_await gives(records(a), "0-3x1");
    co_await gives(a.acknowledge(0, 3, kAccept), "ack:NONE");
    co_await startReaches(4);
    co_await deleteRecords(4);
  }

  // A transaction commits in a partition of which its coordinator may not have heard: an added one, one of a new topic,
  // or one of a topic that has replaced another of its name.
  Co<void> coordinatorLags() {
    wire::InitProducerIdResponse producer;
    co_await send(wire::InitProducerIdRequest{.transactionalId = "t", .transactionTimeoutMs = 60'000}, 4, &producer);
    co_await fleet_.settle();
    const int32_t lagging = fleet_.metadata.latest().topic("__transaction_state")->partition(0)->leader.value();
    const int32_t other = lagging % 3 + 1;
    const wire::DeleteTopicsRequest deletion{.topicNames = {kJobTopic}, .timeoutMs = 5000};
    enum Kind : uint8_t { grown, made, replaced };
    const uint64_t kind = random_.below(3);
    if (kind == made) co_await send(deletion, 5);
    co_await world_.sleep(1s);

    world_.network().cutOneWay(4, static_cast<uint32_t>(lagging));
    auto healing = world_.sleep(random_.between(500, 1500) * 1ms)
                       .then([this] { world_.network().heal(); })
                       .eagerlyEvaluate(nullptr);
    ShareAdmin current(*shard_, {addresses_.at(static_cast<size_t>(other - 1))});
    if (kind == replaced) co_await current.client.call(deletion, 5);
    const int32_t partition = kind == grown ? 2 : 0;
    if (kind == grown) {
      wire::CreatePartitionsRequest request{{{.name = kJobTopic, .count = 3}}, 5000};
      request.topics[0].assignments->push_back({.brokerIds = {other, other % 3 + 1}});
      co_await current.client.call(std::move(request), 3);
    } else {
      wire::CreateTopicsRequest request{{{.name = kJobTopic, .numPartitions = -1, .replicationFactor = -1}}};
      request.topics[0].assignments.push_back({0, {other}});
      co_await current.client.call(std::move(request), 7);
    }
    const Buffer batch = batchOfJobs({"a"}, shard_->wallNow(),
                                     {.producerId = ProducerId(producer.producerId),
                                      .producerEpoch = producer.producerEpoch,
                                      .baseSequence = 0,
                                      .isTransactional = true});
    co_await patiently<int64_t>(*shard_, "Produce", [&] { return current.tryProduce(partition, batch, "t"); });
    co_await send(wire::EndTxnRequest{"t", producer.producerId, producer.producerEpoch, true}, 5);
    co_await healing;
    co_await world_.sleep(5s);

    wire::ListOffsetsRequest stable{.replicaId = -1, .isolationLevel = 1};
    stable.topics = {{.name = kJobTopic, .partitions = {{.partitionIndex = partition, .timestamp = -1}}}};
    const auto answer = co_await current.client.call(std::move(stable), 7);
    same(std::to_string(answer.message.topics.at(0).partitions.at(0).offset), "2");  // the record and its marker
  }

  // The topic is missing, does not accept letters, has no leader or no space, and at last is read by the same group.
  Co<void> lettersWait() {
    co_await nameLetterTopic();
    co_await produce("a");
    co_await produce("b", 0, 2000);
    co_await produce("c");
    ShareSession a = session();
    co_await gives(a.fetch(), "0-2x1");
    co_await gives(a.acknowledge(0, 1, kReject), "ack:NONE");
    co_await createTopic(kLetterTopic, 1, *follower_);
    co_await alter(kLetterTopic, "max.message.bytes", "1000");
    co_await lettersAre("");
    co_await alter(kLetterTopic, "errors.deadletterqueue.group.enable", "true");
    co_await startReaches(2);
    random_.chance(1, 2) ? fleet_.takeDown(*follower_, false) : follower_->node.disk().setCapacity(0);
    co_await world_.sleep(6s);
    co_await a.acknowledge(2, 2, kReject);
    a.disconnect();
    co_await world_.sleep(6s);
    co_await startReaches(2);
    follower_->node.disk().setCapacity(UINT64_MAX);
    co_await fleet_.settle();
    co_await startReaches(3);

    co_await admin_->reset(kLetterTopic, 1, 0);
    ShareSession reader = session(nullptr, kLetterTopic);
    co_await records(reader);
    co_await gives(reader.acknowledge(0, 1, kReject), "ack:NONE");
    co_await world_.sleep(1s);
    co_await lettersAre("0=a;1=" + std::string(2000, 'b') + ";2=c;");  // it fits when compressed
  }

  Co<void> lettersSurviveCrashes() {
    for (const auto& broker : fleet_.brokers) {
      broker->input.flags.push_back({"errors.deadletterqueue.auto.create.topics.enable", "true", "sim"});
      fleet_.takeDown(*broker, false);
    }
    co_await fleet_.settle();
    co_await nameLetterTopic();
    for (int64_t offset = 0; offset < 2; ++offset) {
      co_await produce("a");
      ShareSession a = session();
      co_await records(a);
      auto rejecting = attempted(a.acknowledge(offset, offset, kReject).ignoreResult());
      co_await moment();
      co_await crashSoon();
      ShareSession b = session();
      b.next.maxWaitMs = 3000;
      const ShareReply again = co_await b.fetch();
      if (!again.jobs.empty()) co_await b.acknowledge(offset, offset, kReject);
      co_await startReaches(offset + 1);
    }
    co_await lettersAre("0=a;1=a;");
  }

  Co<void> storeIsDown() {
    co_await admin_->reset(kJobTopic, 1, 3);  // otherwise the sampling of the lag brings the records into the cache
    co_await alter(kJobTopic, "segment.ms", "1000");
    co_await alter(kJobTopic, "remote.storage.enable", "true");
    co_await produce("ab");
    co_await alter(kJobTopic, "local.retention.ms", "1000");
    co_await produce("c");
    const auto files = leader_->node.disk().mount(std::make_shared<bool>(false), 0);
    for (const Instant limit = world_.now() + 10min; files->exists(kFirstSegment);) {
      holds(world_.now() < limit);
      co_await world_.sleep(1s);
    }
    store_.faults.cutOffNodes = {1, 2, 3};
    co_await admin_->reset(kJobTopic, 1, 0);
    co_await produce("x", 1);
    ShareSession a = session();
    a.partitions = {0, 1};
    a.next.maxRecords = 2;
    co_await onlyPartitionOneGoesOn(a);
    store_.faults = {};
    co_await gives(records(a), "0-1x1");
  }

  Co<void> onlyPartitionOneGoesOn(ShareSession& session) {
    ShareReply all;
    for (int i = 0; i < 10; ++i) {
      ShareReply reply = co_await session.fetch();
      all.jobs.merge(reply.jobs);
      co_await moment();
    }
    same(all.text(), "p1:0x1");
  }

  Co<void> batchIsDamaged() {
    co_await produce("ab");
    co_await produce("c");
    co_await produce("x", 1);
    world_.network().cut(leader_->node.id(), follower_->node.id());
    leader_->node.disk().flipBit(kFirstSegment, random_.between(21, 75), 5);
    ShareSession a = session();
    a.partitions = {0, 1};
    co_await onlyPartitionOneGoesOn(a);
    world_.network().heal();
    co_await gives(records(a), "0-2x1");
  }

  Co<void> manyMembers() {
    std::vector<std::unique_ptr<ShareSession>> members;
    while (members.size() < 200) {
      members.emplace_back(new ShareSession(session()));  // a session cannot be moved
      members.back()->next.maxWaitMs = 0;
      members.back()->next.shareAcquireMode = 1;
      co_await gives(members.back()->fetch(), "");
    }
    ShareSession extra = session();
    const Instant asked = world_.now();
    co_await gives(extra.fetch(), "SHARE_SESSION_LIMIT_REACHED");
    holds(world_.now() - asked >= 300ms);
    for (int i = 0; i < 21; ++i) co_await produce(std::string(100, 'a'));
    for (size_t i = 0; i < members.size(); ++i)
      co_await gives(members[i]->fetch(), fmt::format("{}-{}x1", i * 10, i * 10 + 9));
    members[1]->next.maxWaitMs = 60'000;
    auto waiting = members[1]->fetch();
    co_await world_.sleep(100ms);
    members[0]->next.shareSessionEpoch = -1;
    co_await gives(members[0]->acknowledge(0, 9, kAccept), "ack:NONE");
    co_await gives(kj::mv(waiting), "2000-2009x1");
    co_await gives(extra.fetch(), "");
  }

  Co<void> settingsChange() {
    co_await produce(std::string(300, 'a'));
    ShareSession a = session();
    a.next.shareAcquireMode = 1;
    a.next.maxRecords = 150;
    co_await gives(a.fetch(), "0-149x1");
    co_await admin_->configure("share.partition.max.record.locks", "100");
    co_await admin_->configure("share.retry.backoff.ms", "2000");
    co_await gives(a.acknowledge(0, 0, kRelease), "ack:NONE");
    co_await gives(a.fetch(), "");
    a.next.maxWaitMs = 60'000;
    co_await gives(a.fetch(), "0x2");
    co_await admin_->configure("share.delivery.count.limit", "2");
    co_await gives(a.acknowledge(0, 0, kRelease), "ack:NONE");
    co_await startReaches(1);
  }

  // The broker stores these batches in lz4. All fit into one response as they are stored, but not when decompressed.
  Co<void> decompressionStops() {
    for (int i = 0; i < 3; ++i) co_await produce("ab", 0, 5000);
    ShareSession a = session();
    a.next.maxBytes = 10'000;
    for (const char* batch : {"0-1x1", "2-3x1", "4-5x1"}) co_await gives(a.fetch(), batch);
  }

  const uint64_t seed_;
  RunResult result_;
  Prng random_;
  SimWorld world_;
  Fleet fleet_;
  SimStore store_;
  std::vector<Address> addresses_;
  Shard* shard_ = nullptr;
  ShareAdmin* admin_ = nullptr;
  Broker *coordinator_ = nullptr, *leader_ = nullptr, *follower_ = nullptr;  // at the beginning
  int members_ = 0;
};

}  // namespace

RunResult runQueueStory(const RunOptions& options) { return QueueStory(options).run(); }

}  // namespace mq::sim
