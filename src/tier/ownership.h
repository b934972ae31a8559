// Whether a partition owns the objects that it is about to delete. Retention, the sweep, the purge of a deleted topic
// and `mq tier gc` all ask here. store_guard.h answers the same question for the cluster as a whole.
#pragma once
#include <map>

#include "config/broker_settings.h"
#include "runtime/tasks.h"
#include "tier/objects.h"

namespace mq::tier {

// How often a running broker reads its cluster's marks.
Duration markInterval(const config::BrokerSettings& settings);
// How long a new owner waits for another cluster to object before it deletes anything.
inline Duration objectionTime(const config::BrokerSettings& settings) { return 2 * markInterval(settings); }

// Fails if another writer has moved beyond the head. `keys` are of one folder, and include all its manifests.
Result<void> checkSequence(std::string_view url, const metadata::TierHead& head, const ListedKeys& keys);

// The folders that restored partitions have adopted. An adopter marks each folder, and a predecessor that still runs
// answers with a mark of its own.
class Adoptions {
 public:
  Adoptions(StoreClient& store, const config::BrokerSettings& settings);

  struct Verdict {
    Permit remove = Permit::granted;
    std::string problem = {};      // why it is refused
    std::vector<Mark> marks = {};  // that the partition removes when it gives up the folders
  };
  // `folders` are all that one partition of cluster `self` has adopted.
  Co<Result<Verdict>> check(Uuid self, std::vector<Folder> folders);
  // Whether that cluster has lately been seen to run. A call refreshes the answer in the background.
  bool isRunning(const Uuid& cluster);

 private:
  struct Predecessor {
    bool isRunning = false;
    bool isChecking = false;
    Instant checkAt;
  };
  Co<Result<bool>> checkRunning(Uuid cluster);
  Co<Result<void>> checkFolder(Mark own, const std::vector<Folder>& folders, Verdict& verdict);

  StoreClient& store_;
  const config::BrokerSettings& settings_;
  std::map<Folder, Instant> markedAt_;
  std::map<Uuid, Predecessor> predecessors_;
  Tasks tasks_;
};

}  // namespace mq::tier
