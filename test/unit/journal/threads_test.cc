// The journal with real threads, for TSan. The shards share its open frame, its checkpoints and its figures.
#include <doctest/doctest.h>

#include "../storage/log_fixture.h"

namespace mq::storage {
namespace {

constexpr uint32_t kShards = 3;
constexpr int kLogsPerShard = 4;
constexpr int kRecords = 60;

Co<void> writeLog(Life life, int32_t partition) {
  config::TopicSettings settings = plainSettings();
  settings.retentionMs = -1;
  settings.segmentBytes = 20'000;
  Log* log = co_await life.open("t", settings, partition);
  for (int value = 0; value < kRecords + 1; ++value) {
    const Appended appended = co_await put(*log, makeBatch({.valueBytes = 1000, .value = value}));
    co_await log->whenDurable(appended.offsets.end);
    CHECK(life.directory.journalFigures().liveBytes <= life.directory.options().journalBytes);
  }
  const bool isTruncated = (co_await log->truncateTo(Offset(kRecords))).has_value();
  CHECK(isTruncated);
  CHECK(readAll(*log, Offset(0)).offsets == range(0, kRecords));
}

Co<void> writeOnShard(Shard& shard, Disks& disks, std::optional<LogShard>& logs) {
  logs.emplace(shard, disks);
  shard.atEnd([&logs] { logs.reset(); });
  auto writers = kj::heapArrayBuilder<kj::Promise<void>>(kLogsPerShard);
  for (int log = 0; log < kLogsPerShard; ++log)
    writers.add(writeLog({shard, disks.home(), *logs}, static_cast<int32_t>(shard.index()) * kLogsPerShard + log));
  co_await kj::joinPromises(writers.finish());
}

struct Parts {
  std::optional<Disks> disks;
  std::array<std::optional<LogShard>, kShards> logs;
};

Co<void> writeOnAllShards(Shard& first, Options options, Parts& parts) {
  Disks& disks = parts.disks.emplace(first, DisksOptions{.home = options}, DirectoryOwner{.node = NodeId(1)});
  first.atEnd([&parts] { parts.disks.reset(); });
  auto shards = kj::heapArrayBuilder<kj::Promise<void>>(kShards);
  for (uint32_t index = 0; index < kShards; ++index)
    shards.add(first.call(index, [&](Shard& own) { return writeOnShard(own, disks, parts.logs[own.index()]); }));
  co_await kj::joinPromises(shards.finish());
  CHECK(disks.home().journalFigures().checkpoints > 0);
  for (uint32_t index = 0; index < kShards; ++index)
    co_await first.call(index, [&parts, index] { return parts.logs[index]->close(); });
  co_await disks.close();
}

TEST_CASE("journal: several threads append, roll, truncate and checkpoint at once") {
  for (const bool usesIoUring : {false, true}) {
    const TestDirectory scratch;
    Options options;
    options.path = scratch.path();
    options.tuning.freeBytesMin = 0;
    options.reserveBytes = 0;
    options.journalBytes = 256_KiB;
    KeptLog lines;
    Parts parts;
    UvNode node({.shards = kShards, .usesIoUring = usesIoUring}, lines);
    node.run([&](Shard& first) { return writeOnAllShards(first, options, parts); });
  }
}

}  // namespace
}  // namespace mq::storage
