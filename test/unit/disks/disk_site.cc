#include "disk_site.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cerrno>

#include "record/builder.h"

namespace mq::storage::test {
namespace {

constexpr const char* kSitePaths[] = {"/a", "/b", "/c", "/data"};
constexpr Duration kEveryWaitEnds = 20s;
constexpr int64_t kIdempotent = 0, kTransactional = 1, kMarker = 3;

TopicPartition nameOf(int partition) { return {fmt::format("t{}", partition / 10), partition}; }
LeaderEpoch epochOfOffset(int64_t offset) { return LeaderEpoch(static_cast<int32_t>(offset / 10)); }

// The value is the timestamp, which a marker has too.
Buffer batchAt(int64_t offset, int value, size_t bytes) {
  if (offset % 4 == kMarker)
    return record::endTxnMarker(record::ControlType::abort, ProducerId(offset - 2), 0, 0, WallMs(value));
  record::BatchOptions options;
  if (offset % 4 <= kTransactional)
    options = {.producerId = ProducerId(offset),
               .producerEpoch = 0,
               .baseSequence = 0,
               .isTransactional = offset % 4 != kIdempotent};
  record::BatchBuilder builder(options);
  builder.add({.timestamp = WallMs(value), .key = asBytes("key"), .value = asBytes(std::string(bytes, 'v'))});
  record::Workspace workspace;
  return builder.build(workspace);
}

void verifyRecords(Log& log, const Promised& promised, bool mayHaveGaps) {
  for (Offset next = log.start(); next < log.end();) {
    const auto slice = log.read(next, 1, log.end(), true);
    REQUIRE_MESSAGE(slice.has_value(), slice.failure().message);
    REQUIRE(slice->length > 0);
    Buffer bytes(slice->length);
    slice->file->read(slice->position, bytes);
    const record::BatchView batch(bytes);
    const int64_t offset = batch.baseOffset().value();
    REQUIRE(batch.crcOk());
    if (!mayHaveGaps) REQUIRE(offset == next.value());
    REQUIRE(batch.maxTimestamp().value() == promised.values.at(static_cast<size_t>(offset)));
    REQUIRE(epochAt(log.epochs(), Offset(offset)).value() == epochOfOffset(offset).value());
    next = batch.nextOffset();
  }
}

void verifyProducers(Log& log, const Promised& promised) {
  const int64_t end = log.end().value();
  std::string found, expected;
  for (const ProducerView& producer : log.producers())
    if (producer.id.value() >= promised.producersFrom)
      found += fmt::format("{}{} ", producer.id, producer.transactionStart >= Offset(0) ? " open" : "");
  for (int64_t id = promised.producersFrom; id < end; ++id)
    if (id % 4 <= kTransactional)
      expected += fmt::format("{}{} ", id, id % 4 == kTransactional && id + 2 >= end ? " open" : "");
  const auto aborted = log.abortedTransactions(log.start(), log.end());
  REQUIRE(aborted.has_value());
  for (const AbortedTransaction& one : *aborted)
    if (one.first >= log.start()) found += fmt::format("aborted {}-{} ", one.first, one.last);
  for (int64_t first = log.start().value(); first + 2 < end; ++first)
    if (first % 4 == kTransactional) expected += fmt::format("aborted {}-{} ", first, first + 2);
  REQUIRE(found == expected);
}

}  // namespace

DiskSite::DiskSite(uint64_t seed)
    : world({.seed = seed + (uint64_t{doctest::getContextOptions()->rand_seed} << 32)}), node(world.addNode()) {
  node.options().hasSyncedWriter = world.random().chance(1, 2);
  options.paths = {"/a", "/b", "/c"};
  for (const std::string& path : options.paths) {
    node.disk().attach(path, node.disk().addDisk());
    disk(path).setCapacity(100_GiB);
  }
  options.home.path = "/data";
  options.home.tuning = {.freeBytesMin = 0, .scrubBytesPerSecond = 0, .cleanBackoff = 200ms, .cleanMapBytes = 64_KiB};
  options.home.reserveBytes = 0;
  options.home.journalBytes = 64_KiB;
  options.home.tailBytes = 256_KiB;
  options.home.tailFromWritesPerSecond = 1;
  settings.compression = config::CompressionType::producer;
  settings.segmentBytes = 2000;
  settings.retentionMs = -1;
  settings.fileDeleteDelayMs = 0;
}

DiskSite::~DiskSite() {
  if (std::uncaught_exceptions() > 0) fmt::print("{}\n", fmt::join(world.trace().tail(), "\n"));
  node.kill();
}

void DiskSite::wait(kj::Promise<void> promise) {
  bool isLate = false;
  world.run([&] { return promise.exclusiveJoin(world.sleep(kEveryWaitEnds).then([&] { isLate = true; })); });
  REQUIRE(!isLate);
}

void DiskSite::sleep(Duration time) { wait(world.sleep(time)); }

void DiskSite::waitUntil(const std::function<bool()>& isDone) {
  for (const Instant limit = world.now() + kEveryWaitEnds; !isDone(); sleep(5ms))
    if (world.now() > limit) FAIL("the condition is never met");
}

void DiskSite::openDisks() {
  node.start(2, [](Shard&) -> kj::Promise<void> { return kj::NEVER_DONE; });
  node.shard(0).atEnd([this] {
    while (!shards_.empty()) shards_.pop_back();
    disks = nullptr;
  });
  requests_ = 0;
  disks = std::make_unique<Disks>(node.shard(0), options, DirectoryOwner{.node = NodeId(1)});
  wait(disks->open());
}

void DiskSite::start() {
  openDisks();
  for (uint32_t index = 0; index < 2; ++index) shards_.push_back(std::make_unique<LogShard>(node.shard(index), *disks));
  tuning_.directory = options.home.tuning;
  disks->tune(tuning_);
  for (auto& [partition, promised] : model) {
    open(partition);
    if (verifiesAtStart && promised.log->absence() == Absence::none) verify(partition);
  }
  wait(disks->settleUnknown([this](const TopicIdPartition&, bool) { return removalAtStart; }));
}

void DiskSite::stop() {
  for (const auto& shard : shards_) wait(shard->close());
  wait(disks->close());
  node.crash();
}

void DiskSite::restart() {
  node.crash();
  REQUIRE(node.disk().changesAfterCrash() == 0);
  setFault(nullptr);
  start();
}

void DiskSite::open(int partition) {
  Promised& promised = model.try_emplace(partition, Promised{Uuid::fromHalves(7, partition / 10)}).first->second;
  Result<Log*> opened;
  wait(shardOf(partition).open(nameOf(partition), promised.topic, settings).then([&](Result<Log*>&& log) {
    opened = std::move(log);
  }));
  REQUIRE_MESSAGE(opened.has_value(), opened.failure().message);
  promised.log = *opened;
  promised.isAppending = false;
}

void DiskSite::create(int partition, const std::string& path, int records) {
  open(partition);
  REQUIRE(move(partition, path) == Error::none);
  REQUIRE(append(partition, records));
}

Co<bool> DiskSite::appendOne(int partition) {
  Promised& promised = model.at(partition);
  Log& log = *promised.log;
  if (log.offlineReason()) co_return false;
  const int64_t offset = log.end().value();
  promised.values.resize(static_cast<size_t>(offset));
  promised.values.push_back(++values_);
  Buffer batch = batchAt(offset, values_, recordBytes);
  const auto appended =
      co_await log.append({.bytes = batch,
                           .origin = offset % 4 == kMarker ? Origin::coordinator : Origin::client,
                           .leaderEpoch = epochOfOffset(offset),
                           .guard = offset % 4 == kTransactional ? log.guardTransaction(ProducerId(offset), 0) : 0});
  if (!appended) co_return false;
  CHECK(appended->offsets.first.value() == offset);
  const bool isDurable =
      co_await log.whenDurable(appended->offsets.end).then([] { return true; }, [](kj::Exception&&) { return false; });
  if (!isDurable) co_return false;
  promised.durable = offset + 1;
  log.setHighWatermark(appended->offsets.end);
  co_return true;
}

bool DiskSite::append(int partition, int records) {
  bool isAcknowledged = true;
  for (; records > 0 && isAcknowledged; --records)
    wait(appendOne(partition).then([&](bool is) { isAcknowledged = is; }));
  return isAcknowledged;
}

Co<void> DiskSite::appendSlowly(int partition, int records) {
  for (; records > 0 && !endsAppends_; --records) {
    co_await appendOne(partition);
    co_await world.sleep(world.random().below(8000) * 1us);
  }
  model.at(partition).isAppending = false;
}

void DiskSite::appendInBackground(int partition, int records) {
  if (!std::exchange(model.at(partition).isAppending, true)) node.shard(0).spawn(appendSlowly(partition, records));
}

void DiskSite::endAppends() {
  endsAppends_ = true;
  waitUntil([this] { return std::ranges::none_of(model, [](const auto& one) { return one.second.isAppending; }); });
  endsAppends_ = false;
}

void DiskSite::deleteTo(int partition, int64_t start) {
  Promised& promised = model.at(partition);
  promised.startMax = std::max(promised.startMax, start);
  wait(log(partition).deleteRecordsTo(Offset(start)).then([&](Result<Offset>&& result) {
    CHECK((result.has_value() || hasFailed));
    if (result) promised.startMin = std::max(promised.startMin, start);
  }));
}

void DiskSite::truncate(int partition, int64_t end) {
  if (model.at(partition).isAppending) endAppends();
  Promised& promised = model.at(partition);
  promised.durable = std::min(promised.durable, end);
  promised.storedHighWatermark = std::min(promised.storedHighWatermark, end);
  promised.producersFrom = promised.startMax;
  wait(log(partition).truncateTo(Offset(end)).then([&](Result<void>&& result) {
    CHECK((result.has_value() || hasFailed));
    if (result) promised.values.resize(std::min(promised.values.size(), static_cast<size_t>(end)));
  }));
}

void DiskSite::remove(int partition, Removal how) {
  if (model.at(partition).isAppending) endAppends();
  wait(shardOf(partition).remove(nameOf(partition), model.at(partition).topic, how));
  model.erase(partition);
}

Error DiskSite::move(int partition, const std::string& path) {
  Error error = Error::none;
  wait(disks->move({model.at(partition).topic, partition}, path).then([&](Result<void>&& result) {
    error = result.errorCode();
  }));
  return error;
}

void DiskSite::moveInBackground(int partition, const std::string& path) {
  ++requests_;
  node.shard(0).spawn(
      disks->move({model.at(partition).topic, partition}, path).then([this](Result<void>&&) { --requests_; }));
}

bool DiskSite::isMoving() const {
  return requests_ > 0 || std::ranges::any_of(disks->moves(), [](const MoveStatus& move) { return !move.failure; });
}

void DiskSite::finishMoves() {
  waitUntil([this] { return !isMoving(); });
  endAppends();
  sleep(200ms);  // for the removal of the other copy
}

void DiskSite::limitMoves(uint64_t bytesPerSecond) {
  tuning_.moveBytesPerSecond = bytesPerSecond;
  disks->tune(tuning_);
}

void DiskSite::cordon(std::vector<std::string> paths) {
  tuning_.cordoned = std::move(paths);
  disks->tune(tuning_);
}

Error DiskSite::forget(const std::string& path) {
  Error error = Error::none;
  wait(disks->forget(path).then([&](Result<void>&& result) { error = result.errorCode(); }));
  return error;
}

void DiskSite::verify(int partition) {
  CAPTURE(partition);
  const Promised& promised = model.at(partition);
  Log& log = *promised.log;
  REQUIRE(log.offlineReason().value_or("") == "");
  REQUIRE(log.start().value() >= promised.startMin);
  REQUIRE(log.start().value() <= promised.startMax);
  REQUIRE(log.durableEnd().value() >= promised.durable);
  REQUIRE(log.end().value() <= std::ssize(promised.values));
  REQUIRE(log.highWatermark().value() >= promised.storedHighWatermark);
  verifyRecords(log, promised, settings.cleanup.compacts);
  if (!settings.cleanup.compacts) verifyProducers(log, promised);
}

std::string DiskSite::copiesOf(int partition) {
  std::vector<std::string> copies;
  for (const std::string path : kSitePaths) {
    for (const DirectoryEntry& entry : files().list(path)) {
      if (entry.name == fmt::to_string(nameOf(partition))) copies.push_back(path);
      if (entry.name.ends_with(fmt::format("-{}-future", partition))) copies.push_back(path + "-future");
    }
  }
  return fmt::to_string(fmt::join(copies, " "));
}

size_t DiskSite::quarantined() {
  size_t count = 0;
  for (const std::string path : kSitePaths)
    if (files().exists(path + "/quarantine")) count += files().list(path + "/quarantine").size();
  return count;
}

DiskState DiskSite::stateOf(const std::string& path) const {
  std::vector<DiskStatus> all = disks->status();
  std::erase_if(all, [](const DiskStatus& one) { return !one.isConfigured; });
  REQUIRE(std::ranges::count(all, path, &DiskStatus::path) == 1);
  return std::ranges::find(all, path, &DiskStatus::path)->state;
}

void DiskSite::setFault(const sim::SimDisk::Fault& fault) {
  for (const char* path : kSitePaths) disk(path).setFault(fault);
}

void DiskSite::failFrom(int step, const std::string& prefix) {
  hasFailed = false;
  setFault([this, left = std::make_shared<int>(step), prefix](sim::DiskOperation operation, const std::string& path) {
    using Call = sim::DiskOperation;
    if (!path.starts_with(prefix)) return 0;
    if (operation != Call::read && operation != Call::list && operation != Call::open && --*left == 0) {
      world.tell("the calls fail from {} on", path);
      hasFailed = true;
    }
    return hasFailed ? EIO : 0;
  });
}

}  // namespace mq::storage::test
