#include "restores.h"

#include "answers.h"
#include "cluster_client.h"
#include "fleet.h"
#include "half_done.h"
#include "record/builder.h"
#include "run_to_end.h"
#include "sim_store.h"
#include "tier/actions.h"
#include "tier/keys.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/tier_request.h"
#include "wire/tier_response.h"

namespace mq::sim {
namespace {

class RestoreRun {
 public:
  explicit RestoreRun(const RunOptions& options)
      : world({.seed = options.seed}),
        random_(options.seed ^ 0xA0761D6478BD642FU),
        store_(world, random_.fork(), marks) {
    if (options.trace) world.trace().setSink(options.trace);
    store_.faults.failOneIn = random_.between(10, 100);
    store_.faults.loseResponseOneIn = random_.between(10, 100);
    store_.onRemove = [this](uint32_t, const std::string& key) {
      if (!mayDeleteOld_ && oldKeys_.contains(key)) store_.violation = "restore-owner: a node deletes " + key;
    };
  }

  kj::Promise<void> run() {
    SimNode& clients = world.addNode();
    clients.start(1, [this](Shard& shard) -> kj::Promise<void> { return live(shard); });
    return clients.ended();
  }

  Marks marks;
  SimWorld world;

 private:
  static constexpr const char* kTiered = "restored";
  static constexpr const char* kLocal = "local";
  static constexpr int64_t kRecordAgeMs = 30LL * 24 * 3'600'000;

  struct Reported {
    int64_t start = 0, end = 0;
    friend bool operator==(const Reported&, const Reported&) = default;
  };

  Fleet& fleet() { return *fleets_.back(); }
  const metadata::Image& image() { return fleet().metadata.latest(); }
  metadata::TierHead head() { return *image().tierHead({image().topic(kTiered)->id, 0}); }

  Co<void> live(Shard& shard) {
    shard_ = &shard;
    KJ_DEFER(client_.reset());
    co_await startCluster();
    co_await create(kTiered);
    bool ownsAll = true;
    for (uint64_t losses = random_.between(2, 3); losses > 0; --losses) {
      co_await write();
      const wire::TierRequest request{.action = std::to_underlying(tier::Action::restoreTopic),
                                      .topic = kTiered,
                                      .sourceCluster = image().clusterId(),
                                      .sourceTopic = image().topic(kTiered)->id};
      const int64_t tieredEnd = head().end.value();
      loseCluster();
      co_await startCluster();
      co_await restore(request, tieredEnd);
      ownsAll = ownsAll && mayDeleteOld_;
      co_await compareWithTwin();
    }
    co_await deleteTopic(ownsAll);
    co_await checkNothingHalfDone(shard, fleet());
    if (!store_.violation.empty()) violated("{}", store_.violation);
  }

  config::StartInput drawSettings() {
    static constexpr std::pair<const char*, const char*> kDeleting[] = {
        {"log.retention.hours", "168"}, {"log.retention.bytes", "1"}, {"log.cleanup.policy", "compact"}};
    config::StartInput input;
    auto set = [&](std::string name, std::string value) {
      input.flags.push_back({std::move(name), std::move(value), "sim"});
    };
    const auto& [name, value] = kDeleting[random_.below(std::size(kDeleting))];
    fleets_.size() == 1 ? set("log.retention.ms", "-1") : set(name, value);
    set("remote.log.storage.url", SimStore::kUrl);
    set("remote.log.manager.task.interval.ms", "200");
    set("remote.log.manager.task.retry.backoff.max.ms", "1000");
    set("remote.log.metadata.backup.interval.ms", std::to_string(random_.between(500, 20'000)));
    set("internal.remote.log.page.objects", std::to_string(random_.between(1, 8)));
    set("log.restore.window.ms", "2000");
    set("disk.reserve.bytes", "0");
    set("log.journal.bytes", "65536");
    return input;
  }

  Co<void> startCluster() {
    fleets_.push_back(std::make_unique<Fleet>(world, random_, marks));
    fleet().pluginsOf = [this](const Broker& broker) { return store_.pluginsFor(broker.node.id()); };
    std::vector<Address> addresses;
    std::string controllers;
    for (int count = random_.chance(1, 2) ? 1 : 3; count > 0; --count) {
      SimNode& node = world.addNode();
      fleet().brokers.push_back(std::make_unique<Broker>(Broker{.node = node, .input = drawSettings()}));
      addresses.push_back({node.host(), 9092});
      controllers += fmt::format("{}{}@{}:9093", controllers.empty() ? "" : ",", node.id(), node.host());
    }
    for (const auto& broker : fleet().brokers) {
      auto& flags = broker->input.flags;
      flags.push_back({"node.id", std::to_string(broker->node.id()), "sim"});
      flags.push_back({"listeners", broker->node.host() + ":9092", "sim"});
      flags.push_back({"advertised.listeners", broker->node.host() + ":9092", "sim"});
      if (!fleet().isAlone()) flags.push_back({"controllers", controllers, "sim"});
    }
    client_.emplace(*shard_, std::move(addresses));
    co_await fleet().ensureServing();
  }

  void loseCluster() {
    for (const auto& broker : fleet().brokers) fleet().takeDown(*broker, true);
    for (const auto& [key, object] : store_.objects())
      if (tier::parseKey(key)) oldKeys_.insert(key);
    mayDeleteOld_ = false;
  }

  // Repeats the request until it succeeds.
  template <class Request>
  Co<Answer<typename Request::Response>> ask(Request request, int16_t version) {
    using Reply = Answer<typename Request::Response>;
    auto attempt = [&] {
      return client_->call(request, version).then([](Reply&& reply) -> std::optional<Reply> {
        const Error error = errorOf(reply.message);
        if (error == Error::none) return std::move(reply);
        if (!isPassing(error))
          violated("restore-keeps: a request of API {} fails with {}", static_cast<int>(Request::kApiKey), error);
        return std::nullopt;
      });
    };
    co_return co_await patiently<Reply>(*shard_, "restores", attempt);
  }

  Co<void> waitUntil(const char* violation, std::function<bool()> holds) {
    for (const Instant limit = world.now() + kAnsweredWithin; !holds();) {
      if (world.now() > limit) violated("{}", violation);
      co_await shard_->after(50ms);
    }
  }

  Co<void> create(std::string name) {
    wire::CreateTopicsRequest request;
    request.topics = {{.name = name, .numPartitions = 1, .replicationFactor = -1}};
    auto& configs = request.topics[0].configs;
    if (name == kTiered) {
      configs = {{"remote.storage.enable", "true"}, {"local.retention.bytes", "0"}, {"internal.segment.bytes", "2000"}};
    } else {
      configs = {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
    }
    co_await ask(std::move(request), 7);
  }

  Co<void> produce(std::string topic, int64_t offset) {
    wire::ProduceRequest request{.acks = -1, .timeoutMs = 20'000};
    request.topicData = {{.name = topic, .partitionData = {{.index = 0, .records = wire::Blob(batches_.at(offset))}}}};
    const auto reply = co_await ask(std::move(request), 9);
    const int64_t base = reply.message.responses.at(0).partitionResponses.at(0).baseOffset;
    if (base != offset) violated("restore-exact: {} continues at offset {} instead of {}", topic, base, offset);
  }

  Co<void> trim(std::string topic) {
    wire::DeleteRecordsRequest request{.timeoutMs = 20'000};
    request.topics = {{.name = std::move(topic), .partitions = {{.partitionIndex = 0, .offset = start_}}}};
    co_await ask(std::move(request), 2);
  }

  // Ends while uploads and deletions are under way.
  Co<void> write() {
    const Offset before(end_);
    for (uint64_t left = random_.between(20, 60); left > 0; --left) {
      record::BatchBuilder builder;
      for (uint64_t count = random_.between(1, 4); count > 0; --count) {
        std::string value;
        while (value.size() < 200) value += std::to_string(random_.next());
        builder.add({.timestamp = anyTime(), .key = asBytes("key"), .value = asBytes(value)});
      }
      const int64_t offset = std::exchange(end_, end_ + builder.recordCount());
      record::Workspace workspace;
      batches_[offset] = builder.build(workspace);
      co_await produce(kTiered, offset);
      if (random_.chance(1, 20)) {
        start_ += static_cast<int64_t>(random_.between(0, std::max<int64_t>(head().end.value() - start_, 0) / 2));
        co_await trim(kTiered);
      }
      co_await shard_->after(random_.between(1, 100) * 1ms);
    }
    co_await waitUntil("restore-keeps: nothing is uploaded", [&] { return head().end > before; });
  }

  WallMs anyTime() { return shard_->wallNow() - kRecordAgeMs - static_cast<int64_t>(random_.below(30'000)); }

  Co<Reported> reportOf(wire::TierRequest request) {
    mayDeleteOld_ = mayDeleteOld_ || (request.adopt && !request.validateOnly);
    const auto reply = co_await ask(std::move(request), 0);
    const auto& partition = reply.message.partitions.at(0);
    co_return Reported{partition.start, partition.tieredEnd};
  }

  // A restore refuses to leave out an upload that the loss has interrupted.
  Co<bool> needsSkipMissing(const wire::TierRequest& request, int64_t tieredEnd) {
    const auto attempt = [&] {
      return client_->call(request, 0).then([](auto&& reply) {
        const Error error = errorOf(reply.message);
        return error != Error::none && isPassing(error) ? std::nullopt : std::optional(error);
      });
    };
    if (co_await patiently<Error>(*shard_, "restores", attempt) != Error::resourceNotFound) co_return false;
    const auto isLater = [&](const std::string& key) {
      return key.ends_with(".log") && tier::parseKey(key).value_or(tier::ParsedKey()).offset >= Offset(tieredEnd);
    };
    if (std::ranges::none_of(oldKeys_, isLater)) violated("restore-keeps: a complete store is refused");
    co_return true;
  }

  Co<void> restore(wire::TierRequest request, int64_t tieredEnd) {
    request.adopt = random_.chance(1, 2);
    request.validateOnly = true;
    request.skipMissing = co_await needsSkipMissing(request, tieredEnd);
    const Reported promised = co_await reportOf(request);
    if (promised.start > start_ || promised.end < tieredEnd)
      violated("restore-keeps: the store had [{}, {}), and [{}, {}) comes back", start_, tieredEnd, promised.start,
               promised.end);
    marks["restore-lost-tail"] += promised.end < end_;
    start_ = promised.start;
    end_ = promised.end;
    batches_.erase(batches_.lower_bound(end_), batches_.end());

    request.validateOnly = false;
    if (random_.chance(1, 3)) {
      co_await reportOf(request).ignoreResult().exclusiveJoin(shard_->after(random_.between(1, 400) * 1ms));
      client_->close("the restore is interrupted");
      for (const auto& broker : fleet().brokers) fleet().takeDown(*broker, false);
      ++marks["restore-interrupted"];
    }
    for (int round = 0; round < 2; ++round) {
      co_await fleet().settle();
      const bool adoptsLater = round > 0 && !request.adopt && random_.chance(2, 3);
      marks["restore-adopted-later"] += adoptsLater;
      request.adopt = request.adopt || adoptsLater;
      const Reported done = co_await reportOf(request);
      if (done != promised)
        violated("restore-exact: [{}, {}) is restored instead of [{}, {})", done.start, done.end, start_, end_);
      co_await shard_->after(random_.between(1, 3000) * 1ms);
    }
  }

  Co<std::string> describeTopic(std::string topic, WallMs time) {
    std::string text;
    const std::array<int64_t, 4> searches = {-2, -1, -3, time.value()};
    for (const int64_t search : searches) {
      wire::ListOffsetsRequest request{.replicaId = -1};
      request.topics = {{.name = topic, .partitions = {{.partitionIndex = 0, .timestamp = search}}}};
      const auto reply = co_await ask(std::move(request), 7);
      text += fmt::format("time {}: offset {}; ", search, reply.message.topics.at(0).partitions.at(0).offset);
    }
    const Instant limit = world.now() + kAnsweredWithin * 5;
    for (int64_t offset = start_; offset < end_ && world.now() < limit;) {
      wire::FetchRequest request{.maxWaitMs = 2000, .minBytes = 1, .maxBytes = 1};
      request.topics = {{.topic = topic, .partitions = {{.fetchOffset = offset, .partitionMaxBytes = 1}}}};
      const auto reply = co_await ask(std::move(request), 12);
      const auto& records = reply.message.responses.at(0).partitions.at(0).records;
      const record::NextBatch next = record::nextBatch(records ? records->view() : Bytes());
      if (next.kind != record::NextBatch::Kind::whole) continue;
      const record::BatchView batch(next.batch);
      text += fmt::format("{}:{:x}{} ", batch.baseOffset(), batch.crc(), batch.crcOk() ? "" : "!");
      offset = batch.nextOffset().value();
    }
    co_return text;
  }

  Co<void> compareWithTwin() {
    co_await create(kLocal);
    for (const auto& batch : batches_) co_await produce(kLocal, batch.first);
    co_await trim(kLocal);
    const WallMs time = anyTime();
    const std::string tiered = co_await describeTopic(kTiered, time);
    const std::string local = co_await describeTopic(kLocal, time);
    if (tiered != local) violated("restore-twin: the restored topic has {}, but the local one has {}", tiered, local);
    ++marks["restore-twin"];
  }

  Co<void> deleteTopic(bool ownsAll) {
    wire::DeleteTopicsRequest request{.topicNames = {kTiered}, .timeoutMs = 20'000};
    co_await ask(std::move(request), 5);
    co_await waitUntil("restore-adopted: the topic is not purged", [&] {
      return !image().topic(kTiered) && image().keptTopics().empty() && image().tierPurges().empty();
    });
    if (!ownsAll) co_return;
    for (const auto& [key, object] : store_.objects())
      if (key.ends_with(".log")) violated("restore-adopted: {} is left", key);
    ++marks["restore-purged"];
  }

  Prng random_;
  SimStore store_;
  std::vector<std::unique_ptr<Fleet>> fleets_;
  Shard* shard_ = nullptr;
  std::optional<ClusterClient> client_;
  std::map<int64_t, Buffer> batches_;  // by first offset
  int64_t start_ = 0, end_ = 0;
  std::set<std::string> oldKeys_;  // of the lost clusters
  bool mayDeleteOld_ = false;
};

}  // namespace

RunResult runRestores(const RunOptions& options) { return runToEnd<RestoreRun>(options); }

}  // namespace mq::sim
