#include "quorum/quorum_recovery.h"

#include <kj/debug.h>

#include <algorithm>
#include <set>

#include "elections/elections.h"
#include "elections/safety_settings.h"
#include "metadata/record.h"
#include "planner/planner.h"
#include "quorum/members.h"
#include "quorum/quorum.h"
#include "raft/membership.h"

namespace mq::quorum {
namespace {

// The lost voters may have handed out numbers that the survivor has not seen. Each generation skips this many.
constexpr int64_t kSkippedEntries = 1'000'000;  // broker epochs are log indexes
constexpr int64_t kSkippedProducerIds = 100'000'000;
constexpr size_t kReplayBytes = 4_MiB;

constexpr int64_t kGenerationsPerRound = 4096;
constexpr int64_t kRoundsMax = 255;  // Raft refuses terms from 2^60 on
constexpr int64_t kRecoveryTermStep = int64_t{1} << 32;
static_assert((kRoundsMax + 1) * kGenerationsPerRound * planner::kSkippedEpochs < INT32_MAX / 2);

int64_t recoveryRoundOf(int64_t term) { return raft::generationOf(term) / kGenerationsPerRound; }

// Tags fill half of a round, which keeps rounds far apart. Nearby node ids never draw the same tag. If one node draws
// a tag twice, the random term within the generation still shows its brokers that the metadata is another one.
int64_t drawRecoveryTerm(int64_t round, NodeId survivor, Prng& random) {
  constexpr int64_t kNodeTags = 16;
  auto below = [&](int64_t limit) { return static_cast<int64_t>(random.below(static_cast<uint64_t>(limit))); };
  const int64_t tag = below(kGenerationsPerRound / 2 / kNodeTags) * kNodeTags + survivor.value() % kNodeTags;
  return (round * kGenerationsPerRound + tag) * raft::kTermsPerGeneration +
         below(raft::kTermsPerGeneration / kRecoveryTermStep) * kRecoveryTermStep;
}

[[noreturn]] void cannotRecover(const std::string& why) {
  kj::throwFatalException(kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(why.c_str())));
}

// Every broker must register again, so no partition has a leader. Former voters stop being candidates wherever another
// replica is one: the operator has said that they are lost.
std::vector<metadata::Record> withoutLeaders(const metadata::Image& image, int32_t skippedEpochs,
                                             QuorumRecovery& recovery) {
  auto isFormer = [&](NodeId node) { return std::ranges::count(recovery.formerVoters, node) > 0; };
  std::vector<metadata::Record> records;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      metadata::Partition next = *topic->partition(index);
      if (std::ranges::all_of(candidatesOf(next), isFormer)) {
        recovery.offline.push_back({name, index});
      } else if (std::ranges::any_of(next.replicas, isFormer)) {
        recovery.atRisk.push_back({name, index});
        for (auto* nodes : {&next.isr, &next.eligibleLeaders}) std::erase_if(*nodes, isFormer);
      }
      // The survivor's ISR may be outdated, so even a replica that stopped cleanly must be compared.
      const std::vector<NodeId> candidates = candidatesOf(next);
      next.unverified =
          candidates.size() > 1 ? metadata::UnverifiedReplicas(candidates) : metadata::UnverifiedReplicas();
      next.leader = kNoNode;
      markDiverged(next);
      if (std::max(next.leaderEpoch.value(), next.partitionEpoch) > INT32_MAX - skippedEpochs)
        cannotRecover(fmt::format("the epochs of {}-{} are used up", name, index));
      next.leaderEpoch = next.leaderEpoch + skippedEpochs;
      next.partitionEpoch += skippedEpochs;
      records.emplace_back(metadata::PartitionsRecord{topic->id, index, {metadata::recordOf(next)}, {}});
    }
  }
  for (const auto& [id, broker] : image.brokers()) {
    metadata::Broker fenced = *broker;
    fenced.fenced = true;
    fenced.fencing = metadata::Fencing::other;
    fenced.whyFenced = "the quorum was rebuilt";
    records.push_back(metadata::recordOf(fenced));
  }
  return records;
}

// The files of lost nodes cannot be changed any more. A node that returns records its safety settings again.
void forgetOtherSettings(const metadata::Image& image, NodeId survivor, std::vector<metadata::Record>& records) {
  for (NodeId node : elections::nodesWithRecordedSettings(image)) {
    if (node == survivor) continue;
    const metadata::ConfigResource file = elections::nodeFileOf(node);
    const metadata::ConfigsRef values = image.configs(file);
    for (const auto& [name, value] : *values)
      records.emplace_back(metadata::ConfigRecord{static_cast<int8_t>(file.type), file.name, name, std::nullopt, {}});
  }
}

}  // namespace

void forEachStoredEntry(const RaftLog& log, const std::function<void(const LogEntry&)>& visit) {
  if (auto snapshot = log.readSnapshot())
    visit({.index = snapshot->id.index,
           .term = snapshot->id.term,
           .type = raft::EntryType::records,
           .data = std::move(snapshot->data)});
  for (int64_t next = log.snapshot().index + 1; next <= log.lastIndex();) {
    for (const LogEntry& entry : log.read(next, log.lastIndex() + 1, kReplayBytes)) {
      next = entry.index + 1;
      visit(entry);
    }
  }
}

std::vector<metadata::Record> storedRecordsOf(const LogEntry& entry) {
  auto records = metadata::decodeRecords(entry.data);
  if (!records)
    cannotRecover(fmt::format("metadata entry {} cannot be read: {}", entry.index, records.failure().message));
  return std::move(*records);
}

metadata::ImageRef imageOfWholeLog(const RaftLog& log) {
  metadata::ImageRef image = metadata::emptyImage();
  forEachStoredEntry(log, [&](const LogEntry& entry) {
    if (entry.type == raft::EntryType::records)
      image = metadata::apply(image, storedRecordsOf(entry), entry.index, entry.term).image;
    auto members = entry.type == raft::EntryType::membership ? raft::decodeMembership(entry.data) : std::nullopt;
    if (!members) return;
    const std::vector<metadata::Record> cluster = {clusterRecord(image->clusterId(), *members)};
    image = metadata::apply(image, cluster, entry.index, entry.term).image;
  });
  return image;
}

bool isRecoveryTerm(int64_t term) { return term > 0 && term % kRecoveryTermStep == 0; }

bool isRivalRecovery(int64_t own, int64_t other) { return recoveryRoundOf(other) >= recoveryRoundOf(own); }

QuorumRecovery planQuorumRecovery(const RaftLog& log, int64_t seenTerm, Prng& random) {
  const metadata::ImageRef image = imageOfWholeLog(log);
  if (image->clusterId().isZero()) cannotRecover("this node has never joined a cluster; choose another survivor");
  QuorumRecovery recovery;
  recovery.cluster = image->clusterId();
  recovery.last = {log.lastIndex(), log.lastTerm()};
  recovery.topics = image->topics().size();
  for (const metadata::Voter& voter : image->voters())
    if (voter.id != log.node()) recovery.formerVoters.push_back(voter.id);
  recovery.wasVoter = recovery.formerVoters.size() < image->voters().size();

  const int64_t round = recoveryRoundOf(std::max(log.hardState().term, seenTerm)) + 1;
  if (round > kRoundsMax) cannotRecover(fmt::format("a quorum cannot be rebuilt more than {} times", kRoundsMax));
  // A second run repeats the first. A new round would outrank a recovery on another node that serves by now.
  const bool isRepeated = isRecoveryTerm(log.hardState().term) && seenTerm < log.hardState().term;
  const int64_t term = isRepeated ? log.hardState().term : drawRecoveryTerm(round, log.node(), random);
  const auto generations = static_cast<int32_t>(raft::generationOf(term) - raft::generationOf(log.lastTerm()));
  std::vector<metadata::Record> changes = withoutLeaders(*image, generations * planner::kSkippedEpochs, recovery);
  forgetOtherSettings(*image, log.node(), changes);
  // A lost change may have raised a retention.
  changes.emplace_back(metadata::ConfigRecord{
      static_cast<int8_t>(metadata::ResourceType::broker), "", "log.cleanup.paused", "true", {}});
  // It may also have moved replicas, and the brokers that are gone must not be replaced before an operator has looked.
  if (image->level(metadata::kClusterVersion) >= metadata::kClusterVersionBalance)
    changes.emplace_back(
        metadata::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::broker), "", "balance.mode", "off", {}});
  // The former voters regain their votes when they return. A single one would only make a quorum of two.
  if (recovery.formerVoters.size() > 1)
    for (NodeId voter : recovery.formerVoters)
      std::ranges::move(lostVoteRecords(voter, true), std::back_inserter(changes));
  const raft::Member survivor{{log.node(), log.directoryId()}, true};
  changes.emplace_back(clusterRecord(image->clusterId(), raft::Membership{{survivor}}));
  changes.emplace_back(metadata::ProducerIdsRecord{image->nextProducerId() + generations * kSkippedProducerIds, {}});
  const SnapshotId id{log.lastIndex() + 1 + generations * kSkippedEntries, term};
  const metadata::ImageRef rebuilt = metadata::apply(image, changes, id.index, id.term).image;
  recovery.snapshot = {id, metadata::encodeRecords(metadata::recordsOf(*rebuilt))};
  return recovery;
}

void applyQuorumRecovery(RaftLog& log, const QuorumRecovery& recovery) {
  log.saveHardState({recovery.snapshot.id.term, kNoNode});
  if (!log.install(recovery.snapshot.id, recovery.snapshot.data))
    cannotRecover("there is no disk space for the new metadata; free some and run the command again");
  log.close();
}

std::string quarantineMetadata(FileSystem& files, const std::string& directory, std::string_view suffix) {
  const size_t slash = directory.rfind('/');
  const std::string parent = slash == std::string::npos ? "." : directory.substr(0, slash);
  files.makeDirectory(parent + "/quarantine");
  files.syncDirectory(parent);
  std::string target = fmt::format("{}/quarantine/metadata.{}", parent, suffix);
  while (files.exists(target)) target += "+";
  files.rename(directory, target);
  files.syncDirectory(parent + "/quarantine");
  files.syncDirectory(parent);
  return target;
}

}  // namespace mq::quorum
