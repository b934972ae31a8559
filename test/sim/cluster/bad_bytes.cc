#include "bad_bytes.h"

#include "fleet.h"
#include "keyed_writer.h"
#include "record/builder.h"
#include "record/records.h"
#include "run_to_end.h"
#include "storage/checked_bytes.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::sim {
namespace {

// Node 1 is a voter and the coordinator, and node 2 has the faults. Each episode has a topic of its own.
class BadBytesRun {
 public:
  explicit BadBytesRun(const RunOptions& options) : world({.seed = options.seed}), random_(~options.seed) {
    if (options.trace) world.trace().setSink(options.trace);
    const bool scrubs = random_.chance(1, 2);
    hasJournal_ = random_.chance(1, 2);
    voters_ = random_.chance(1, 2) ? 3 : 1;
    std::vector<std::string> controllers;
    for (uint32_t id = 1; id <= voters_; ++id)
      controllers.push_back(fmt::format("{}@{}:9093", id, SimNetwork::hostName(id)));
    for (uint32_t id = 1; id <= 4; ++id) {
      Broker& broker = *fleet_.brokers.emplace_back(std::make_unique<Broker>(Broker{.node = world.addNode()}));
      const metadata::Configs settings = {
          {"node.id", std::to_string(id)},
          {"roles", id <= voters_ ? "broker,controller" : "broker"},
          {"controllers", fmt::to_string(fmt::join(controllers, ","))},
          {"metadata.log.max.record.bytes.between.snapshots", scrubs ? "4096" : "1000000"},
          {"listeners", broker.node.host() + ":9092"},
          {"auto.leader.rebalance.enable", "false"},
          {"log.scrub.bytes.per.second", scrubs ? "4000000" : "0"},
          {"log.retention.check.interval.ms", "2000"},
          {"log.cleaner.backoff.ms", "2000"},
          {"log.cleaner.dedupe.buffer.size", "1048576"},
          {"log.journal.bytes", hasJournal_ ? "65536" : "0"},
          {"disk.reserve.bytes", "0"}};
      for (const auto& [name, value] : settings) broker.input.flags.push_back({name, value, "sim"});
    }
    world.watchLog([this](uint32_t node, std::string_view event, std::string_view text) {
      for (const std::string_view mark :
           {"batch-mended", "replica-refilled", "index-mended", "truncated", "checkpoint-damaged"})
        if (event == mark) ++marks[std::string(mark)];
      if (node != kFaulty && (event == "batch-damaged" || event == "committed-records-lost" || event == "log-damaged"))
        complaint_ = fmt::format("node {}: {}", node, text);
    });
  }

  kj::Promise<void> run() {
    SimNode& clients = world.addNode();
    clients.start(1, [this](Shard& shard) -> kj::Promise<void> { return live(shard); });
    return clients.ended();
  }

  SimWorld world;
  Marks marks;

 private:
  static constexpr uint32_t kFaulty = 2;
  struct Seen {
    int32_t epoch = -1;
    int64_t timestamp = -1;
    std::string keyAndValue;
    bool isAborted = false;
    friend bool operator==(const Seen&, const Seen&) = default;
  };
  using Records = std::map<int64_t, Seen>;

  Broker& faulty() { return *fleet_.brokers.at(kFaulty - 1); }
  SimDisk& disk() { return faulty().node.disk(); }
  const std::string& topic() const { return writer_->topic(); }
  const metadata::Partition& partition() const { return *fleet_.metadata.latest().topic(topic())->partition(0); }
  bool leads() { return partition().leader == faulty().id(); }

  Co<void> settle() {
    if (!co_await fleet_.settle()) violated("heals: all brokers run, and a replica is out of sync");
  }

  Co<void> create(std::string name, std::vector<int32_t> replicas) {
    wire::CreateTopicsRequest request;
    request.topics = {{.name = std::move(name), .numPartitions = -1, .replicationFactor = -1}};
    request.topics[0].configs = {{"cleanup.policy", isCompacted_ ? "compact" : "delete"},
                                 {"internal.segment.bytes", random_.chance(1, 2) ? "3000" : "1000000"},
                                 {"index.interval.bytes", "600"},
                                 {"min.cleanable.dirty.ratio", "0"},
                                 {"compression.type", "producer"},
                                 {"min.insync.replicas", replicas.size() > 1 ? "2" : "1"}};
    request.topics[0].assignments = {{.partitionIndex = 0, .brokerIds = std::move(replicas)}};
    co_await insist(*shard_, *client_, request, 7);
    co_await settle();
  }

  Co<void> electFaulty() {
    wire::ElectLeadersRequest request{.electionType = 0, .timeoutMs = 5000};
    request.topicPartitions.emplace().push_back({.topic = topic(), .partitions = {0}});
    for (const Instant limit = world.now() + kAnsweredWithin; !leads(); co_await world.sleep(200ms)) {
      if (world.now() > limit) violated("heals: node {} does not lead again", kFaulty);
      fleet_.startAll();
      co_await insist(*shard_, *client_, request, 2);
    }
  }

  // --- the consumer

  Co<Records> read(int64_t from) {
    const int64_t end = co_await reader_->offsetAt(topic(), -1);
    const auto bytesMax = static_cast<int32_t>(random_.chance(1, 2) ? 700 : 1'000'000);
    Records records;
    record::Workspace workspace;
    for (const Instant limit = world.now() + 2 * kAnsweredWithin; from < end;) {
      if (world.now() > limit) violated("all-records: a consumer stays at offset {} of {}", from, end);
      wire::FetchRequest request{.maxWaitMs = 1000, .minBytes = 1, .maxBytes = bytesMax, .isolationLevel = 1};
      request.topics = {{.topic = topic(), .partitions = {{.fetchOffset = from, .partitionMaxBytes = bytesMax}}}};
      const auto reply = co_await insist(*shard_, *client_, request, 12);
      const auto& part = reply.message.responses.at(0).partitions.at(0);
      std::multimap<int64_t, int64_t> aborts;  // the producers, by the first offsets of their transactions
      if (part.abortedTransactions)
        for (const auto& aborted : *part.abortedTransactions) aborts.emplace(aborted.firstOffset, aborted.producerId);
      std::set<int64_t> aborting;
      for (Bytes left = part.records ? part.records->view() : Bytes(); !left.empty();) {
        const record::NextBatch next = record::nextBatch(left);
        if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk())
          violated("right-records: a damaged batch at offset {}", from);
        left = left.subspan(next.sizeBytes);
        const record::BatchView batch(next.batch);
        if (!isCompacted_ && batch.baseOffset().value() > from) violated("all-records: offset {} is skipped", from);
        from = std::max(from, batch.nextOffset().value());
        for (; !aborts.empty() && aborts.begin()->first < batch.nextOffset().value(); aborts.erase(aborts.begin()))
          aborting.insert(aborts.begin()->second);
        if (batch.isControl()) aborting.erase(batch.producerId().value());
        auto opened = record::openRecords(batch, workspace);
        for (record::RecordView one; opened->next(one);) {
          records[one.offset.value()] = {
              batch.leaderEpoch().value(), one.timestamp.value(),
              fmt::format("{}={}", asText(one.key.value_or(Bytes())), asText(one.value.value_or(Bytes()))),
              aborting.contains(batch.producerId().value())};
        }
      }
    }
    co_return records;
  }

  Co<void> check(const Records& before) {
    const auto any = std::next(before.begin(), static_cast<ptrdiff_t>(random_.below(before.size())));
    for (const int64_t from : {any->first, int64_t{0}}) {
      for (const auto& [offset, seen] : co_await read(from)) {
        if (before.contains(offset) && before.at(offset) != seen)
          violated("right-records: offset {} has changed", offset);
        if (seen.epoch > partition().leaderEpoch.value())
          violated("right-records: offset {} has a later epoch", offset);
      }
    }
    if (co_await reader_->read(topic()) != writer_->valuesFrom(0)) violated("all-records: {} differs", topic());
    if (!isCompacted_) {
      const int64_t time = any->second.timestamp;
      const auto first = std::ranges::find_if(before, [&](const auto& row) { return row.second.timestamp >= time; });
      if (const int64_t found = co_await reader_->offsetAt(topic(), time); found != first->first)
        violated("right-search: offset {} instead of {}", found, first->first);
    }
    if (!complaint_.empty()) violated("sound-replicas: {}", complaint_);
  }

  // --- the faults

  // Half of the positions in a segment lie in a header, and many in the last one. A base offset that moves within a gap
  // of compaction cannot be detected.
  uint64_t anyPosition(const std::string& path, const std::string& bytes, bool isOneBit) {
    if (hitsNode_) return random_.below(std::min(bytes.find_last_not_of('\0'), bytes.size() - 1) + 1);
    if (!path.ends_with(".log") || !isOneBit) return random_.below(bytes.size());
    std::vector<std::pair<uint64_t, uint64_t>> batches;
    for (uint64_t at = 0; at < bytes.size(); at += batches.back().second) {
      const record::NextBatch next = record::nextBatch(asBytes(bytes).subspan(at));
      batches.emplace_back(at, next.kind == record::NextBatch::Kind::whole ? next.sizeBytes : bytes.size() - at);
    }
    const auto [first, size] = random_.chance(1, 3) ? batches.back() : batches[random_.below(batches.size())];
    uint64_t within = random_.below(random_.chance(1, 2) ? record::Layout::kHeaderBytes : size);
    if (random_.chance(1, 4)) within = record::Layout::kLeaderEpoch + 3;
    if (isCompacted_ && within == 7) within = 5;
    return first + std::min(within, size - 1);
  }

  std::vector<std::string> filesBelow(FileSystem& files, const std::string& directory) {
    std::vector<std::string> paths;
    if (!files.exists(directory)) return paths;
    for (const DirectoryEntry& entry : files.list(directory))
      if (!entry.isDirectory && entry.size > 0) paths.push_back(directory + "/" + entry.name);
    return paths;
  }

  std::string lastSegment(FileSystem& files) {
    std::vector<std::string> paths = filesBelow(files, fmt::format("/data/{}-0", topic()));
    std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".log"); });
    return paths.back();
  }

  std::string anyFile(FileSystem& files) {
    if (hitsNode_) {
      const char* const kDirectories[] = {"/data", "/data", "/data/metadata", "/data/journal"};
      const std::vector<std::string> paths = filesBelow(files, kDirectories[random_.below(std::size(kDirectories))]);
      return paths.empty() ? "" : paths[random_.below(paths.size())];
    }
    std::vector<std::string> paths = filesBelow(files, fmt::format("/data/{}-0", topic()));
    // Few partitions have a transaction index with entries, and it is one file among many.
    const bool hasAborts = std::ranges::any_of(paths, [](const auto& path) { return path.ends_with(".txnindex"); });
    const char* const suffix = hasAborts && random_.chance(1, 3) ? ".txnindex" : random_.chance(2, 3) ? ".log" : "";
    std::erase_if(paths, [&](const std::string& path) { return !path.ends_with(suffix); });
    if (paths.empty()) return {};
    return random_.chance(1, 3) ? paths.back() : paths[random_.below(paths.size())];
  }

  // A disk changes only what has reached it, and that shows once the pages have left the cache. The last page
  // of a segment stays there while a node appends to it.
  void damage(bool isAppending = false) {
    const auto files = disk().mount(std::make_shared<bool>(false), 0);
    const std::string path = anyFile(*files);
    if (path.empty()) return;
    const FileRef file = files->open(path, OpenMode::readWrite);
    file->sync();
    const std::string bytes = files->readFile(path, 1_GiB);
    const uint64_t kind = random_.below(10), position = anyPosition(path, bytes, kind >= 4);
    if (isAppending && !hitsNode_ && kind >= 2 && path.ends_with(".log") && path == lastSegment(*files) &&
        (kind == 2 || position / SimDisk::kPageBytes == (bytes.size() - 1) / SimDisk::kPageBytes))
      return;
    const char* const kNames[] = {"file-lost", "reads-fail", "end-lost", "zeros", "bit-flipped"};
    const char* name = kNames[std::min<uint64_t>(kind, 4)];
    ++marks[name];
    marks["node-file"] += hitsNode_;
    world.tell("{}: {} at byte {} of {}", path, name, position, bytes.size());
    if (kind == 0) {
      files->remove(path);
    } else if (kind == 1) {
      failReads(path);
    } else if (kind == 2) {
      file->truncate(position);
      file->sync();
    } else if (kind <= 3) {
      for (uint64_t at = position - position % SimDisk::kSectorBytes, left = SimDisk::kSectorBytes;
           left > 0 && at < bytes.size(); ++at, --left) {
        for (unsigned bit = 0; bit < 8; ++bit)
          if ((static_cast<uint8_t>(bytes[at]) >> bit & 1) != 0) disk().flipBit(path, at, bit);
      }
    } else {
      disk().flipBit(path, position, static_cast<unsigned>(random_.below(random_.chance(1, 2) ? 2 : 8)));
    }
    file->evict(0, UINT64_MAX / 2);
  }

  // Until the file is removed or replaced.
  void failReads(const std::string& path) {
    disk().setFault([path, isBad = true](DiskOperation operation, const std::string& other) mutable {
      if (operation == DiskOperation::remove || operation == DiskOperation::rename)
        isBad &= other != path && other != path + ".tmp" && !path.starts_with(other + "/");
      return isBad && operation == DiskOperation::read && other == path ? EIO : 0;
    });
  }

  Co<void> strandRecords() {
    ++marks["stranded"];
    for (const uint32_t follower : {3U, 4U}) world.network().cut(kFaulty, follower);
    for (uint64_t left = random_.between(1, 3); left > 0; --left) {
      record::BatchBuilder builder({});
      builder.add({.timestamp = shard_->wallNow(), .key = asBytes("stranded"), .value = std::nullopt});
      record::Workspace workspace;
      const Buffer batch = builder.build(workspace);
      wire::ProduceRequest request{.acks = 1, .timeoutMs = 20'000};
      request.topicData = {{.name = topic(), .partitionData = {{.index = 0, .records = wire::Blob(batch)}}}};
      co_await insist(*shard_, *client_, request, 9);
    }
  }

  // Most files of the node are read only by a start.
  Co<void> restart() {
    if (random_.chance(1, 3))
      co_await fleet_.stop(faulty());
    else
      fleet_.takeDown(faulty(), random_.chance(1, 2));
    co_await fleet_.ensureServing();
  }

  Co<void> strikeDuringWrites(bool crashes) {
    ++marks["during-writes"];
    auto writing = kj::Promise<void>(writer_->churn(random_.between(5, 30))).eagerlyEvaluate(nullptr);
    co_await world.sleep(std::chrono::microseconds(random_.below(100'000)));
    if (crashes) fleet_.takeDown(faulty(), random_.chance(1, 2));
    damage(!crashes);
    if (hitsNode_ && !crashes) {
      co_await fleet_.sleepMs(0, 100);
      co_await restart();
    }
    co_await fleet_.ensureServing();
    co_await writing;
  }

  Co<void> strike(const Records& before) {
    const uint64_t moment = random_.below(7);
    hitsNode_ = random_.chance(1, 3);
    if (moment >= 5) co_return co_await strikeDuringWrites(moment == 6);
    // A node believes its recent bytes unless it finds them evicted, in a fetch or before it appends to an idle log.
    if (moment <= 1) {
      ++marks[moment == 0 ? "recent-bytes" : "old-bytes"];
      if (moment == 0)
        co_await electFaulty();
      else
        co_await world.sleep(storage::CheckedBytes::kBelievedFor);
      const bool appendsFirst = moment == 0 && !hasJournal_ && random_.chance(1, 2);
      if (appendsFirst) co_await world.sleep(2s);
      damage();
      if (appendsFirst) co_await writer_->pad(1);
      if (moment == 0) co_await check(before);
      if (hitsNode_) co_await restart();
      co_return;
    }
    if (moment == 2) {
      co_await fleet_.stop(faulty());
    } else {
      if (leads() && random_.chance(1, 2)) co_await strandRecords();
      fleet_.takeDown(faulty(), moment == 4);
    }
    damage();
    if (random_.chance(2, 3)) {
      while (leads()) co_await world.sleep(100ms);
      co_await writer_->pad(random_.between(1, 5));
    }
    if (voters_ == 1 && random_.chance(1, 4)) {
      ++marks["second-start"];
      for (const uint32_t other : {3U, 4U}) world.network().cut(kFaulty, other);
      co_await fleet_.ensureServing();
      co_await fleet_.stop(faulty());
    }
    world.network().heal();
    co_await fleet_.ensureServing();
  }

  Co<void> episode() {
    co_await create(topic(), {2, 3, 4});
    for (uint64_t epochs = random_.between(1, 3); epochs > 0; --epochs) {
      co_await writer_->churn(random_.between(1, 20));
      if (epochs == 1) break;
      if (leads())
        co_await fleet_.stop(faulty());
      else
        co_await electFaulty();
      co_await settle();
    }
    if (random_.chance(1, 2)) co_await electFaulty();
    co_await writer_->pad(1);
    co_await fleet_.sleepMs(300, random_.chance(1, 4) ? 70'000 : 7000);
    const Records before = co_await read(0);
    co_await strike(before);
    for (int round = 0; round < 2; ++round) {
      if (round == 0 && random_.chance(1, 2)) co_await check(before);
      co_await writer_->churn(random_.between(0, 5));
      co_await settle();
      co_await electFaulty();
      co_await world.sleep(500ms);  // for the last marker
      co_await check(before);
      co_await fleet_.sleepMs(0, 12'000);
    }
    disk().setFault(nullptr);
  }

  Co<void> live(Shard& shard) {
    ClusterClient client(shard, {{SimNetwork::hostName(1), 9092}});
    TwinTables reader(shard, client, random_.fork());
    shard_ = &shard;
    client_ = &client;
    reader_ = &reader;
    co_await settle();
    co_await create("__transaction_state", {1});
    for (int number = 0; number < 4; ++number) {
      KeyedWriter writer(shard, client, random_.fork(), fmt::format("topic{}", number));
      writer_ = &writer;
      isCompacted_ = random_.chance(1, 4);
      co_await episode();
    }
  }

  Prng random_;
  Fleet fleet_{world, random_, marks};
  Shard* shard_ = nullptr;
  ClusterClient* client_ = nullptr;
  KeyedWriter* writer_ = nullptr;
  TwinTables* reader_ = nullptr;
  uint32_t voters_ = 1;
  bool hasJournal_ = false, isCompacted_ = true;
  bool hitsNode_ = false;  // a file outside the partition's directory
  std::string complaint_;
};

}  // namespace

RunResult runBadBytes(const RunOptions& options) { return runToEnd<BadBytesRun>(options); }

}  // namespace mq::sim
