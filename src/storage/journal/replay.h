// Replay: copies the live entries of the journal into their segments, syncs them, and removes the journal. It runs
// before any log opens, and ordinary recovery (recovery.h) follows. A crash during a replay repeats it.
//
// Every function blocks, and throws one line for the operator if it cannot do its work.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "runtime/file.h"
#include "runtime/logger.h"
#include "storage/catalog.h"
#include "storage/identity_file.h"
#include "storage/recovery.h"

namespace mq::storage {

enum class JournalDamage : uint8_t {
  refuse,      // and change nothing: a lost frame may hold acknowledged records, or a release
  acceptLoss,  // write only entries that continue a log at its last good batch, and move the journal to quarantine/
};

struct Replayed {
  uint64_t logs = 0;
  uint64_t bytes = 0;
  std::map<TopicPartition, ReplayedTail> tails;
  std::optional<std::string> damage;  // that was accepted
};

// The caller holds the directory's lock. Does nothing if there is no journal.
Replayed replayJournal(FileSystem& files, Logger& log, IdentityFile& identity, const Catalog& catalog,
                       const std::string& directory, const std::function<JournalDamage()>& onDamage);

// Makes the journal void and deletes it. The segments must hold all of its entries, synced.
void removeJournal(FileSystem& files, IdentityFile& identity, const std::string& directory);

// For a directory that no node uses: locks it, replays the journal and folds in the catalog's, which leaves format 1.
// The next start still counts as one after a crash.
Replayed replayDirectory(FileSystem& files, Logger& log, const std::string& directory, JournalDamage onDamage);

}  // namespace mq::storage
