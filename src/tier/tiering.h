// Tiering: tiered storage on one shard. It owns the store client, the reader, and a TieredPartition for each local
// replica that is or was tiered. On shard 0 of one broker it also removes the objects of deleted topics.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "controller/metadata_feed.h"
#include "replica/partitions.h"
#include "tier/restore/source.h"
#include "tier/store_guard.h"
#include "tier/tier_reader.h"
#include "tier/tiered_partition.h"

namespace mq::tier {

struct TieringOptions {
  NodeId node = kNoNode;
  config::BrokerConfig config;  // as the node was started
  std::string dataDirectory;
  std::shared_ptr<plugin::SegmentStore> store;
  std::shared_ptr<StoreRates> rates;  // the same for all shards
  AlterTier alter;
  std::shared_ptr<StoreGate> gate = nullptr;       // the same for all shards
  std::shared_ptr<NodeBudgets> budgets = nullptr;  // likewise
};

class Tiering final : private replica::Tier {
 public:
  Tiering(Shard& shard, TieringOptions options, replica::Partitions& partitions, controller::MetadataFeed& feed,
          metrics::ShardMetrics& metrics);
  ~Tiering() noexcept(false) override;
  KJ_DISALLOW_COPY(Tiering);

  StoreClient& store() { return store_; }
  const config::BrokerSettings& settings() const { return context_.settings; }  // with the dynamic values
  WorkContext& context() { return context_; }
  StoreGuard& guard() { return guard_; }
  TierReader& reader() { return reader_; }
  RestoreSource& restoreSource() { return restoreSource_; }
  std::vector<PartitionStatus> status() const;
  // Null if the replica is not tiered, or not here. The pointer is valid until the end of the turn.
  const TieredPartition* find(const TopicIdPartition& id) const {
    const auto found = tiered_.find(id);
    return found == tiered_.end() ? nullptr : found->second.get();
  }
  // Why the objects of deleted topics cannot be removed; nullopt if nothing has failed.
  const std::optional<std::string>& purgeProblem() const { return purgeProblem_; }

  // Once the node has caught up with the metadata. Nothing is written or deleted before.
  void startGuard();
  // Cancels all writing. The next leader finishes or sweeps what was under way.
  void stop();

 private:
  void changed(replica::Partition& partition) override;
  kj::Promise<Result<void>> moveStart(replica::Partition& partition, Offset start) override;
  kj::Promise<bool> hasLostRecords(replica::Partition& partition, Offset start) override;
  Offset retainedStart(const replica::Partition& partition) const override;
  std::optional<Offset> lostStart(const replica::Partition& partition) const override;

  void follow(const metadata::ImageRef& image, const metadata::Delta& delta);
  Co<Result<void>> proposeStart(std::shared_ptr<replica::Partition> partition, Offset start);
  void applySettings();
  void noteChange(const TopicIdPartition& id);
  Co<void> searchUntiered();
  void takeChanges();
  Co<void> tickAll();
  bool isPurger() const;
  Co<void> purgeDeletedTopics();

  Shard& shard_;
  const TieringOptions options_;
  replica::Partitions& partitions_;
  StoreClient store_;
  TierReader reader_;
  RestoreSource restoreSource_{store_};
  HeadProposer proposer_;
  WorkContext context_;
  StoreRates unlimited_;
  StoreClient guardStore_;  // without the gate and the rate limits
  StoreGuard guard_{context_, guardStore_, options_.node};
  std::map<TopicIdPartition, std::unique_ptr<TieredPartition>> tiered_;
  std::set<TopicIdPartition> changed_;
  std::set<TopicIdPartition> unsearched_, searched_;  // by searchUntiered()
  bool isTicking_ = false;
  bool isPurging_ = false;
  bool isStopped_ = false;
  std::optional<std::string> purgeProblem_;
  Tasks tasks_;
  kj::Own<void> subscription_;
};

}  // namespace mq::tier
