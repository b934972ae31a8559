// TierReader: serves one shard's reads of tiered records. A read goes from the partition's head to its manifest, to the
// object's .meta and to one chunk; each step is cached.
#pragma once
#include <functional>
#include <map>

#include "replica/remote_reader.h"
#include "tier/chunk_cache.h"

namespace mq::tier {

class TierReader final : public replica::RemoteReader {
 public:
  struct Options {
    uint64_t cacheBytes = 1_GiB;       // of the node
    uint64_t readAheadBytes = 32_MiB;  // for each sequential reader
  };

  // See TieredPartition::loadedManifest().
  using LoadedManifest = std::function<Result<ManifestRef>(const TopicIdPartition&)>;

  TierReader(StoreClient& store, const std::string& dataDirectory, NodeBudgets& budgets, LoadedManifest loaded);
  ~TierReader() noexcept(false) override;

  void setOptions(Options options);
  kj::Promise<void> clearCache() { return chunks_.clear(); }
  // Why reads have failed within the last minute, for each partition that no read has succeeded on since.
  std::map<TopicPartition, std::string> problems() const;

  Result<std::optional<replica::RemoteSlice>> read(replica::Partition& partition,
                                                   const replica::RemoteRead& request) override;
  Result<std::optional<std::vector<storage::EpochStart>>> epochs(replica::Partition& partition) override;
  kj::Promise<void> whenDownloaded(replica::Partition& partition) override;
  kj::Promise<Result<storage::TimestampedOffset>> offsetForTime(replica::Partition& partition, int64_t timestamp,
                                                                OffsetRange range) override;

 private:
  struct View;  // of one partition
  using ViewRef = std::shared_ptr<View>;
  using Found = Result<storage::TimestampedOffset>;

  ViewRef viewOf(replica::Partition& partition);
  Co<void> forgetIdleViews();
  Result<ManifestRef> currentManifest(const ViewRef& view);
  Co<void> downloadManifest(ViewRef view, std::string key);
  Failure report(View& view, const Failure& why);

  Result<std::optional<replica::RemoteSlice>> readObjects(const ViewRef& view, const Manifest& manifest,
                                                          const replica::RemoteRead& request);
  void readAhead(const ViewRef& view, const Manifest& manifest, OffsetRange range);

  Co<Found> searchPartition(ViewRef view, int64_t timestamp, OffsetRange range);
  Co<Found> searchObject(ViewRef view, ObjectEntry object, int64_t timestamp, OffsetRange range);
  Co<Found> searchChunk(ViewRef view, ObjectEntry object, Chunk chunk, int64_t timestamp, OffsetRange range);

  StoreClient& store_;
  Shard& shard_;
  Options options_;
  LoadedManifest loaded_;
  MetaCache metas_;
  ChunkCache chunks_;
  std::map<TopicIdPartition, ViewRef> views_;
  bool isForgetting_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
