#include "storage/accept_loss.h"

#include <kj/debug.h>

#include <algorithm>

#include "record/builder.h"
#include "storage/checksums.h"
#include "storage/clean_job.h"
#include "storage/damage.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/identity_file.h"
#include "storage/leader_epochs.h"
#include "storage/set_aside.h"

namespace mq::storage {
namespace {

std::vector<EpochStart> readEpochs(FileSystem& files, const std::string& directory) {
  const std::string path = fmt::format("{}/{}", directory, kLeaderEpochFile);
  const Result<LeaderEpochs> epochs = LeaderEpochs::decode(files.exists(path) ? files.readFile(path, 16_MiB) : "");
  return epochs ? epochs->entries() : std::vector<EpochStart>();
}

Buffer emptyBatch(OffsetRange offsets, LeaderEpoch epoch) {
  if (offsets.end <= offsets.first) return {};
  record::BatchBuilder builder({.baseOffset = offsets.first, .leaderEpoch = epoch});
  builder.setLastOffset(offsets.end - 1);
  record::Workspace workspace;
  return builder.build(workspace);
}

// Writes the segment without its damage into a file that a recovery would remove. Returns that file's path.
std::string writeWithoutDamage(FileSystem& files, const std::string& directory, const File& log,
                               const SegmentFacts& facts, const std::vector<Damage>& damaged) {
  const std::vector<EpochStart> epochs = readEpochs(files, directory);
  std::string path = filePath(directory, facts.base, kLogSuffix) + std::string(kCleanedSuffix);
  removeUnlessGone(files, path);
  const FileRef copy = files.open(path, OpenMode::createNew);
  uint64_t from = 0, to = 0;
  const auto copyUpTo = [&](uint64_t end) {
    for (Buffer piece; from < end; from += piece.size(), to += piece.size()) {
      piece.resize(std::min<uint64_t>(end - from, 1_MiB));
      KJ_REQUIRE(log.read(from, piece) == piece.size(), "the file has become shorter", log.path().c_str());
      copy->write(to, Bytes(piece));
    }
  };
  for (const Damage& damage : damaged) {
    copyUpTo(damage.position);
    copyAside(files, log, damage.position, damage.endPosition, filePath(directory, damage.offsets.first, kCutSuffix));
    const Buffer batch = emptyBatch(damage.offsets, epochAt(epochs, damage.offsets.first));
    copy->write(to, Bytes(batch));
    from = damage.endPosition;
    to += batch.size();
  }
  copyUpTo(facts.size);
  copy->sync();
  return path;
}

}  // namespace

std::vector<OffsetRange> acceptLoss(FileSystem& files, const std::string& directory) {
  const std::string root = directory + "/..";
  const IdentityFile identity(files, root);
  KJ_REQUIRE(identity.exists(), "this partition is not in a data directory of mq", directory.c_str());
  const std::unique_ptr<FileLock> lock = identity.lockDirectory();
  KJ_REQUIRE(!identity.read().mayHaveJournals(), "the node has crashed; start it and stop it first", directory.c_str());

  std::vector<OffsetRange> lost;
  Checksums checksums = readChecksums(files, directory);
  const Offset gapsEnd = gapsBelow(files, directory);
  for (const auto& [base, noted] : std::map(checksums.segments)) {
    const std::string path = filePath(directory, base, kLogSuffix);
    const FileRef log = openUnlessGone(files, path, OpenMode::read);
    if (log == nullptr || log->size() != noted.facts.size) continue;
    const CheckedPiece checked = checkPiece(*log, noted.facts, {0, base}, noted.facts.size, base >= gapsEnd);
    if (checked.damage.empty()) continue;
    const std::string rewritten = writeWithoutDamage(files, directory, *log, noted.facts, checked.damage);
    // What names positions in the segment goes first.
    checksums.segments.erase(base);
    std::erase_if(checksums.snapshots, [&](const auto& snapshot) { return snapshot.segment.facts.base == base; });
    files.replaceFile(fmt::format("{}/{}", directory, kChecksumsFile), checksums.encode());
    for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix})
      removeUnlessGone(files, filePath(directory, base, suffix));
    files.syncDirectory(directory);
    files.rename(rewritten, path);
    files.syncDirectory(directory);
    for (const Damage& damage : checked.damage) lost.push_back(damage.offsets);
  }
  return lost;
}

}  // namespace mq::storage
