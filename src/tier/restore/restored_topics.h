// What earlier restores have left in this cluster. With it a restore can be repeated, finished or turned into an
// adoption.
#pragma once
#include "tier/restore/partition.h"
#include "tier/restore/restore.h"
#include "tier/restore/restored_id.h"

namespace mq::tier {

// The source cluster may have held elections after its last write to the store.
inline constexpr int32_t kRestoreEpochMargin = 100;

// The manifests that the heads of a topic name, by partition; null where a head names none, or a lost one.
Co<Result<std::vector<ManifestRef>>> manifestsOf(RestoreContext& context, metadata::TopicRef topic);

// The topics in whose folders a topic reads objects, and those in which it deletes them.
struct ObjectUse {
  std::set<TopicId> reads, deletes;

  void add(const Manifest& manifest);
};
// By topic name, for the restored topics that may share objects with `source`, a topic of the cluster of `copy`.
Co<Result<std::map<std::string, ObjectUse>>> objectUses(RestoreContext& context, const MetadataCopy& copy,
                                                        TopicId source);
// Two topics may share objects only if neither deletes them.
Result<void> checkNotShared(const ObjectUse& use, const std::map<std::string, ObjectUse>& others);

// What is left of a partition's restored records. `sourceEpoch` is its leader epoch in the source.
metadata::TierHead restoredPart(const metadata::TierHead& head, const Manifest* manifest, LeaderEpoch sourceEpoch);

// Refuses a later adoption if the source has changed since the restore, because the adoption would delete the only
// copy of records. `own` is the restored partition's manifest, and `restored` are the offsets of restoredPart().
Result<void> checkAdoptable(const Manifest* own, OffsetRange restored, const PartitionPlan& source);

// Makes a restored partition, which this broker leads, the owner of the folders. If an upload changes the head at the
// same time, the controller refuses one of the two, and that one is repeated.
Co<Result<void>> adoptFolders(RestoreContext& context, TopicIdPartition id, std::vector<Folder> folders);

}  // namespace mq::tier
