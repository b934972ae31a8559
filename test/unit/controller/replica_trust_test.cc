// test/golden/replica_trust is the metadata log of a 0.8.0 controller. Each of its topics has one partition on two
// brokers, of which broker 7 was stopped first. The other broker then went through what the topic's name says.
#include "metadata/replica_trust.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include <doctest/doctest.h>

#include "elections/leaderless.h"
#include "quorum/raft_log.h"
#include "sim_world.h"

namespace mq::quorum {
using namespace elections;
namespace {

class UnreadLog : public Logger {
 public:
  bool enabled(LogLevel) const override { return false; }
  void write(LogLevel, std::string_view, std::string_view) override {}
};

std::vector<LogEntry> entriesOfRelease() {
  sim::SimWorld world({.seed = 1});
  const auto files = world.addNode().disk().mount(std::make_shared<bool>(false), 1000);
  files->makeDirectory("/data/metadata");
  for (const auto& entry : std::filesystem::directory_iterator(MQ_TEST_DATA "/replica_trust")) {
    std::ifstream file(entry.path(), std::ios::binary);
    const std::string content{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    files->open("/data/metadata/" + entry.path().filename().string(), OpenMode::createNew)->write(0, asBytes(content));
  }
  UnreadLog unread;
  const auto log = RaftLog::load(*files, unread, {.directory = "/data/metadata", .node = NodeId(1), .mustExist = true});
  return log->read(1, log->lastIndex() + 1, SIZE_MAX);
}

// Also checks that each partition would be stored again as it was.
metadata::ImageRef imageOfRelease() {
  metadata::ImageRef image = metadata::emptyImage();
  for (const LogEntry& entry : entriesOfRelease()) {
    if (entry.type != EntryType::records) continue;
    const std::vector<metadata::Record> records = *metadata::decodeRecords(entry.data);
    image = metadata::apply(image, records, entry.index, entry.term).image;
    for (const metadata::Record& record : records)
      if (const auto* stored = std::get_if<metadata::PartitionsRecord>(&record))
        CHECK(metadata::recordOf(*image->topic(stored->topicId)->partition(0)) == stored->partitions.front());
  }
  return image;
}

}  // namespace

TEST_CASE("replica trust: the states that 0.8.0 has stored get their names, and a partition says what it waits for") {
  using metadata::Trust;
  const metadata::ImageRef image = imageOfRelease();
  const auto partitionOf = [&](const char* topic, const char* waitsFor) {
    const metadata::Partition& partition = *image->topic(topic)->partition(0);
    REQUIRE(partition.leader == kNoNode);
    const std::string why = WhyLeaderless(*image)(*image->topic(topic), partition);
    CHECK_MESSAGE(why.contains(waitsFor), why);
    return partition;
  };

  const auto older = partitionOf("older-copy", "start broker 7 so that the logs can be compared");
  CHECK(older.unverified.trustOf(NodeId(2)) == Trust::olderCopy);
  CHECK(older.unverified.nodes() == std::vector{NodeId(2)});
  CHECK_FALSE(isSoleCandidateInDoubt(older));

  const auto sole = partitionOf("sole-in-doubt", "waits for the log of broker 7");
  CHECK(isSoleCandidateInDoubt(sole));
  CHECK_FALSE(isBackAfterCrash(sole, NodeId(3)));

  const auto back = partitionOf("back-after-crash", "waits for the log of broker 7");
  CHECK(back.unverified.trustOf(NodeId(4)) == Trust::unverified);
  CHECK(isSoleCandidateInDoubt(back));
  CHECK(isBackAfterCrash(back, NodeId(4)));

  const auto verified = partitionOf("absent-verified", "start it with the former one").absentDirectories;
  REQUIRE(verified.size() == 1);
  CHECK(verified[0].trust == Trust::verified);
  CHECK_FALSE(verified[0].lastIncarnation.isZero());

  const auto absentOlder = partitionOf("absent-older-copy", "start it with the former one").absentDirectories;
  REQUIRE(absentOlder.size() == 1);
  CHECK(absentOlder[0].trust == Trust::olderCopy);
}

TEST_CASE("replica trust: absent directories of all kinds are told apart in one list") {
  using metadata::Trust;
  const auto id = [](uint64_t number) { return Uuid::fromHalves(number, number); };
  const std::vector<Uuid> stored = {id(1), id(2), id(9), id(2), id(3), id(4), id(4), id(4), id(5)};
  const std::vector<metadata::AbsentDirectory> named = {
      {id(1)}, {id(2), Trust::verified, id(9)}, {id(3)}, {id(4), Trust::olderCopy}, {id(5)}};
  CHECK(metadata::decodeAbsentDirectories(stored) == named);
  CHECK(metadata::encodeAbsentDirectories(named) == stored);
}

}  // namespace mq::quorum
