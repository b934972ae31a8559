// The deletion of objects that no head names, after the checks of ownership.h. It is safe with an outdated head: a
// later manifest can name only the objects of that head's manifest and those of later sequences.
#pragma once
#include "tier/work_context.h"

namespace mq::tier {

// What decides which objects of a partition are garbage.
struct SweepRules {
  Folder folder;
  metadata::TierHead head;
  ManifestRef manifest = nullptr;  // the head's; null: it has none
  // Attempts of the next sequence that can never be committed: those of earlier leader epochs, and the abandoned ones.
  LeaderEpoch epoch{0};
  std::set<Attempt> abandoned = {};
  bool dropsExpired = false;    // also deletes the objects below the head's start that the manifest still names
  std::optional<Era> era = {};  // in which the caller has looked for lost commits; nothing is deleted in another
};

struct Swept {
  Result<void> owned = {};  // as checkSequence(); after a failure nothing was deleted
  Result<void> removed = {};
  Adoptions::Verdict adoption = {};
  bool isComplete = false;      // no garbage waits for a permit
  bool hasOpenAttempt = false;  // objects of the next sequence are left
  bool lacksManifest = false;   // or one of its pages
  size_t abandonedUploads = 0;  // that had left records
};

// Manifests go first, so that a restore never finds one whose objects are missing.
Co<Result<void>> removeKeys(StoreClient& store, ListedKeys keys);
// Deletes what `before` needed and the head's manifest does not, without listing the whole folder.
Co<Result<Swept>> removeReplaced(WorkContext& context, SweepRules rules, ManifestRef before);
// Lists the partition's folder and those that it has adopted, and deletes their garbage. It fails only if it cannot
// list the folder.
Co<Result<Swept>> sweepFolder(WorkContext& context, SweepRules rules);
// Deletes the objects of a deleted topic, and marks it as deleted in the store. True: nothing is left to do.
Co<Result<bool>> purgeTopic(WorkContext& context, TopicId topic, metadata::TierPurge purge);

}  // namespace mq::tier
