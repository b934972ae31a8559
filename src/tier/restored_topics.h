// What earlier restores have left in this cluster. With it a restore can be repeated, finished or turned into an
// adoption.
#pragma once
#include "tier/restore.h"
#include "tier/restore_partition.h"

namespace mq::tier {

// The source cluster may have held elections after its last write to the store.
inline constexpr int32_t kRestoreEpochMargin = 100;

// The id of a restored topic records its source, also after its last restored record is gone: the first half is
// random, and the XOR of both halves is the first half of the source's id.
TopicId restoredTopicId(const TopicId& source, TopicId random);
bool isRestoredFrom(const TopicId& id, const TopicId& source);

// The manifests that the heads of a topic name, by partition; null where a head names none.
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

// Makes a restored partition, which this broker leads, the owner of the folders. If an upload changes the head at the
// same time, the controller refuses one of the two, and that one is repeated.
Co<Result<void>> adoptFolders(RestoreContext& context, TopicIdPartition id, std::vector<Folder> folders);

}  // namespace mq::tier
