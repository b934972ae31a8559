// RestoreSource: reads what the store knows of other clusters: their topics, their metadata and their group offsets.
#pragma once
#include "tier/objects.h"
#include "tier/restore/cluster_copy.h"
#include "wire/tier_response.h"

namespace mq::tier {

struct SourceMetadata {
  std::shared_ptr<const MetadataCopy> copy;  // null: the store has no readable one
  std::optional<Failure> defect;             // of the newest copy, if that is not the one returned
};

class RestoreSource {
 public:
  explicit RestoreSource(StoreClient& store) : store_(store) {}

  // The clusters that have something to restore, with their topics. `only`: zero for all. Of the cluster that `image`
  // describes, it lists only topics that the image does not know. The response's objects are the prefixes of topics
  // that cannot be restored, because nothing in the store has their names.
  Co<Result<wire::TierResponse>> survey(metadata::ImageRef image, Uuid only);
  Co<Result<SourceMetadata>> metadataOf(Uuid cluster);
  Co<Result<wire::TierResponse>> groupOffsetsOf(Uuid cluster);
  // The first of these manifests that is not damaged, without the objects of its pages; null if all are.
  Co<Result<ManifestRef>> firstReadable(std::vector<std::string> keys);

 private:
  struct Listed;
  static std::map<Uuid, Listed> byCluster(const std::vector<plugin::ObjectInfo>& listing);
  Co<Result<wire::TierResponse::TierSource>> surveyCluster(Uuid cluster, const Listed& listed,
                                                           std::set<TopicId>& nameless);

  StoreClient& store_;
  // A restore sends a request for each topic, and each needs the same copy.
  std::string cachedKey_;
  std::shared_ptr<const MetadataCopy> cached_;
};

}  // namespace mq::tier
