// `mq cluster recover`: rebuilds the quorum from one stopped node.
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <random>
#include <tuple>

#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "quorum/metadata_position.h"
#include "quorum/quorum_recovery.h"
#include "runtime/tasks.h"
#include "runtime/uv/file_system.h"
#include "runtime/uv/log.h"

namespace mq::cli {
namespace {

constexpr size_t kRecoveryNamesMax = 20;

// Users' partitions come first.
std::string somePartitionsOf(std::vector<mq::TopicPartition> partitions) {
  std::ranges::sort(partitions, {}, [](const mq::TopicPartition& one) {
    return std::tuple(one.topic.starts_with("__"), std::string_view(one.topic), one.partition);
  });
  const size_t named = std::min(partitions.size(), kRecoveryNamesMax);
  const std::string names = fmt::format("{}", fmt::join(std::span(partitions).first(named), ", "));
  return named == partitions.size() ? names : fmt::format("{} and {} more", names, partitions.size() - named);
}

void printRecovery(const quorum::QuorumRecovery& recovery, NodeId node) {
  printLine(fmt::format("Node {} becomes the only voter of cluster {}. It knows {}.", node, recovery.cluster,
                        counted(recovery.topics, "topic")));
  printLine(fmt::format("Metadata changes after entry {} (term {}) are lost: topics, settings and reassignments.",
                        recovery.last.index, recovery.last.term));
  printLine("If this node was restored from a backup, prefer one that was not, whatever their terms are.");
  printLine("If a partition's ISR changed after that entry, the partition may lose the records written since.");
  printLine(
      "Retention and compaction are paused. Repeat the lost changes of settings, then "
      "unset log.cleanup.paused for all brokers.");
  if (!recovery.formerVoters.empty())
    printLine(fmt::format("These nodes lose their vote: {}.", fmt::join(recovery.formerVoters, ", ")));
  if (!recovery.wasVoter)
    printLine(fmt::format("Node {} is not a voter now. Add it to the setting controllers of the other nodes.", node));
  if (!recovery.atRisk.empty())
    printLine(fmt::format("{} any record that only those nodes hold: {}.",
                          counted(recovery.atRisk.size(), "partition loses", "partitions lose"),
                          somePartitionsOf(recovery.atRisk)));
  if (!recovery.offline.empty())
    printLine(fmt::format("{} offline until one of those nodes returns or you elect an unclean leader: {}.",
                          counted(recovery.offline.size(), "partition stays", "partitions stay"),
                          somePartitionsOf(recovery.offline)));
}

NodeId ownerOfMetadata(FileSystem& files, const std::string& directory) {
  const std::string state = files.readFile(directory + "/state", 1_MiB);
  for (size_t at : {size_t{0}, size_t{quorum::log_format::kStateSecondCopyAt}})
    if (auto copy = quorum::log_format::decodeState(asBytes(state).subspan(std::min(at, state.size()))))
      return copy->node;
  fail(exitFailed, "{}/state is damaged; choose another survivor", directory);
}

int runClusterRecover(const Arguments& arguments) {
  const std::string data = arguments.positionals().front(), directory = data + "/metadata";
  const auto files = realFileSystem();
  const auto logger = stderrLogger(LogLevel::warning);
  try {
    if (!files->exists(directory + "/state"))
      fail(exitNotFound, "{} has no metadata log; pass the data directory of a surviving node", data);
    int64_t holder = 0;
    const auto lock = files->lock(data + "/.lock", &holder);
    if (!lock) fail(exitConflict, "{} is in use by process {}; stop that node first", data, holder);
    const NodeId node = ownerOfMetadata(*files, directory);
    const auto log = quorum::RaftLog::load(*files, *logger, {.directory = directory, .node = node, .mustExist = true});
    const int64_t seenTerm =
        quorum::readMetadataPosition(*files, *logger, data).value_or(quorum::MetadataPosition()).term;
    Prng random(std::random_device{}());
    const quorum::QuorumRecovery recovery = quorum::planQuorumRecovery(*log, seenTerm, random);
    printRecovery(recovery, node);
    if (raft::generationOf(seenTerm) > raft::generationOf(recovery.last.term))
      printLine(
          fmt::format("This node has served under a later recovery. Compare it with the others by term {}.", seenTerm));
    if (arguments.has("dry-run")) return exitDone;
    confirm(arguments, fmt::format("rebuild the quorum from node {}?", node));
    const std::string copy = fmt::format("{}/quarantine/metadata.before-term{}", data, recovery.snapshot.id.term);
    std::filesystem::create_directories(copy);
    std::filesystem::copy(directory, copy,
                          std::filesystem::copy_options::recursive | std::filesystem::copy_options::overwrite_existing);
    quorum::applyQuorumRecovery(*log, recovery);
    complain(fmt::format("the quorum is rebuilt, and the old log is in {}. Start node {} first, then the others", copy,
                         node));
  } catch (const kj::Exception& error) {
    fail(exitFailed, "{}", describe(error));
  } catch (const std::filesystem::filesystem_error& error) {
    fail(exitFailed, "{}", error.what());
  }
  return exitDone;
}

}  // namespace

Command recoverCommand() {
  return {
      .path = "cluster recover",
      .summary = "Rebuild the quorum from one stopped node after most controllers are lost or restored",
      .details =
          "The node becomes the only voter. Metadata changes that it has not received are lost, so choose the "
          "survivor whose --dry-run shows the highest term, and then the highest entry. Choose a node that was "
          "restored from a backup only if no other node has kept its metadata log. Stop all nodes first. Run the "
          "command as "
          "the user who owns the directory, on one node only.\n\nA former voter that reaches the rebuilt "
          "quorum moves its metadata log to quarantine/ and joins as an observer. `mq help recovery` has all steps.",
      .positionals = {{.name = "DIR", .help = "the data directory of the survivor"}},
      .flags = {kYes, kDryRun},
      .run = runClusterRecover};
}

}  // namespace mq::cli
