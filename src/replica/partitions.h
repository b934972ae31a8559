// Partitions: the replicas that live on one shard. Each shard has one; all of them see every metadata image and each
// takes up the partitions that are its own.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "config/broker_settings.h"
#include "controller/metadata_feed.h"
#include "elections/broker_reports.h"
#include "elections/hand_overs.h"
#include "metadata/image.h"
#include "metrics/registry.h"
#include "replica/following.h"
#include "replica/healer.h"
#include "replica/hider.h"
#include "replica/in_sync.h"
#include "replica/partition.h"
#include "replica/served_follower.h"
#include "replica/shard_map.h"
#include "replica/subscription.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/log_directory.h"

namespace mq::replica {

// How a node of a cluster reaches the others; each shard has its own.
struct Peers {
  LeaderSessions* leaders = nullptr;  // null: nothing is followed
  ProposeInSync propose;              // none: the in-sync replicas stay as they are
  CopyFrom copy;                      // none: nothing is healed
  Withdraw withdraw;
  std::shared_ptr<Throttles> throttles = std::make_shared<Throttles>();  // the same for all shards
  bool isMetadataContinued = false;  // it has every entry under which this node's files were written
};

class AwayReplicas;

class Partitions final : private Partition::Watcher, private ServedFollower::Home, private Healer::Home {
 public:
  Partitions(Shard& shard, NodeId self, config::BrokerConfig config, storage::LogShard& logs,
             controller::MetadataFeed& feed, metrics::Registry& metrics);
  ~Partitions() noexcept;
  KJ_DISALLOW_COPY(Partitions);

  Shard& shard() { return shard_; }
  bool trimsFullDisks() const { return config_.settings().retentionDiskTrim; }
  uint32_t shardOf(const TopicIdPartition& id) const { return shardMap_.shardOf(id); }

  // Once, at any time before close(): until then nothing is followed or proposed. What `peers` points at outlives
  // close().
  void connect(Peers peers);
  // Before the first image. Without this call, no deleted record is kept.
  void keepDeleted(AlterHidden alter);
  // On a node with several disks, before the first image; see AwayReplicas.
  void watchDisks(Withdraw withdraw, std::function<void(std::string)> endNode);
  // Null detaches them. They must be detached before they are destroyed.
  void setTier(Tier* tier);
  void setRemoteReader(RemoteReader* remote);
  // A session of a follower on this shard. The session may outlive this object, and is over then.
  kj::Own<FollowerSession> serveFollower(Follower who);
  kj::Promise<Result<Buffer>> copy(const CopyRequest& request);
  // DeleteRecords for a leader whose log is offline: stores the new log start, and opens the log again. It is served
  // if all damage lay below `before`.
  Co<Result<Offset>> trimDamaged(TopicIdPartition id, Offset before);

  // Null: this node holds no replica of it, or it is not on this shard, or it is still being opened. The pointer is
  // good until the end of the turn; what it returns as a promise is good for longer.
  Partition* find(const TopicIdPartition& id);
  // Why find() was null: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR (with the reason).
  Failure whyMissing(const TopicIdPartition& id) const;
  bool isOffline() const override { return logs_.offlineReason().has_value(); }
  bool hasFailedToOpen(const TopicIdPartition& id) const {
    return failed_.contains(id) && failed_.at(id).error == Error::kafkaStorageError;
  }

  // For consumers. A fetch of a partition that is not here returns whyMissing().
  Subscribers& subscribers() { return subscribers_; }
  // The listener hears of everything that a consumer would. It is called in the middle of a change, so it must not use
  // the partition before a later event.
  void onNews(std::function<void(const TopicIdPartition&)> listener) { onNews_ = std::move(listener); }

  // As Partition::judgeContact(). Returns the number of leaders that are cut off.
  size_t judgeContact(bool isQuorumSilent);

  // As LeaderRole::prepareHandOver(), once this shard knows their leader epochs.
  // Returns those that are ready within elections::kPrepareWithin.
  Co<std::vector<elections::HandOver>> prepareHandOvers(std::vector<elections::HandOver> handOvers);

  // Takes no more sessions of followers: the node is stopping.
  void stopServing() { stopping_ = true; }

  // Lets go of every log: before LogShard::close().
  void close();

  bool isCleanupPaused() const { return config_.settings().cleanupPaused; }
  std::vector<TopicIdPartition> ledWithRetentionPolicy() const;

  // Hidden records, by disk and by segment. evict() asks for their removal below that offset, on all replicas.
  std::map<DiskIndex, uint64_t> hiddenBytes() const;
  std::vector<HiddenSegment> hiddenSegments() const;
  void evict(const TopicIdPartition& id, Offset below);
  void setNearlyFull(std::set<DiskIndex> disks) { nearlyFull_ = std::move(disks); }  // those keep nothing

  // For DescribeLogDirs.
  struct Usage {
    TopicPartition name;
    TopicIdPartition id;
    uint64_t bytes = 0;
    bool offline = false;
    int64_t bytesIn = 0, bytesOut = 0;  // per second
  };
  std::vector<Usage> usage() const;
  elections::BrokerLoad load();  // this shard's part of it
  struct Active {
    TopicIdPartition id;
    Activity activity;
  };
  // What the replicas have done since the last call. Idle ones are left out, and cost nothing.
  std::vector<Active> takeActivity();
  // For health reports. Each line begins with the name of a partition.
  struct Troubles {
    std::vector<std::string> stalled;   // producers wait, and the high watermark has not moved for several seconds
    std::vector<std::string> setAside;  // committed records were truncated; shard 0 reports them for the whole node
    std::vector<std::string> offline;   // the replica cannot be served
    std::vector<std::string> damaged;   // some of its records cannot
  };
  Troubles troubles() const;
  // As Partition::suspect(), from any shard.
  void suspect(Shard& from, const TopicIdPartition& id, Offset offset);
  struct Counts {
    size_t held = 0;
    size_t led = 0;
    size_t underReplicated = 0, underMinInSync = 0;  // of those that are led
    size_t offline = 0;    // cannot be served: damaged, could not be opened, or the directory failed
    size_t damaged = 0;    // some of their records cannot be served
    uint64_t bytes = 0;    // of their logs
    uint64_t refills = 0;  // since the start
  };
  Counts counts() const;
  const Throttles& throttles() const { return *peers_.throttles; }

  // Resolves when every partition of the present image is open or has failed to open.
  kj::Promise<void> whenOpened();
  struct Progress {
    size_t opened = 0;
    size_t total = 0;
  };
  Progress progress() const {
    return {partitions_.size() + failed_.size(), partitions_.size() + failed_.size() + opening_.size()};
  }

 private:
  void readable(Partition& partition, uint64_t bytes) override;
  void changed(Partition& partition) override;
  void loaded(Partition& partition) override;
  void startMoved(Partition& partition) override;
  void ails(Partition& partition) override;
  void active(Partition& partition) override { active_.insert(partition.id()); }
  void refill(const TopicIdPartition& id) override;
  bool isInRack(NodeId node, const std::string& rack) const override;
  bool mayHold(NodeId node) const override;
  void written(Partition& partition) override;
  void lags(Partition& partition) override;
  void hasCandidate(Partition& partition) override;
  void followAnew(Partition& partition) override;
  void durableHere(Partition& partition) override;
  void hides(Partition& partition) override;
  Duration keptFor(const Partition& partition) const override;
  bool isNearlyFull(DiskIndex disk) const override { return nearlyFull_.contains(disk); }

  Partition* partitionOf(const TopicIdPartition& id) override { return find(id); }
  const metadata::Image& image() const override { return *image_; }
  Throttle& sendThrottle() override { return peers_.throttles->leader; }
  void hear(const TopicIdPartition& id, ServedFollower& session) override;
  void hearNoMore(const TopicIdPartition& id, ServedFollower& session) override;
  void recognised(ServedFollower& session) override;
  void forget(ServedFollower& session) override;
  Co<void> endSilentSessions();
  void tellFollowers(const TopicIdPartition& id, bool isUrgent);
  bool isHeldHere(const metadata::Partition* assignment) const;

  void follow(const metadata::ImageRef& image, const metadata::Delta& delta);
  void take(const metadata::Topic& topic, int32_t index);
  void drop(const metadata::Topic& topic, int32_t index, storage::Removal how);
  void stopReplica(const TopicIdPartition& id, const Failure& why);
  // Of a replica that an earlier image assigned, under this name of its topic.
  storage::Removal removalFor(const TopicIdPartition& id, std::string_view name) const;
  bool isHeldAs(const TopicIdPartition& id, std::string_view name) const;
  Co<void> reopen(TopicIdPartition id, TopicPartition name);
  Co<void> remove(TopicIdPartition id, TopicPartition name, storage::Removal how);
  void noteOffline(Partition& partition);
  void followLinks();
  void followHidden(const metadata::Delta& delta);
  void tuneThrottles();
  void applySettings(const std::string& topic);
  kj::Promise<void> open(TopicIdPartition id, TopicPartition name);
  config::TopicSettings settingsOf(std::string_view topic) const;
  void tell(const Partition& partition, Subscribers::Change change, uint64_t bytes = 0);
  void checkOpened();

  Shard& shard_;
  const NodeId self_;
  const config::BrokerConfig started_;                                      // as the process was started
  config::BrokerConfig config_;                                             // with the dynamic values
  config::TopicSettings topicDefaults_ = config_.settings().topicDefaults;  // as the cluster enforces them
  storage::LogShard& logs_;
  metrics::Registry& metrics_;
  metadata::ImageRef image_;
  ShardMap shardMap_{shard_.count()};

  std::map<TopicIdPartition, std::shared_ptr<Partition>> partitions_;
  std::map<TopicIdPartition, Failure> failed_;  // could not be opened
  std::set<TopicIdPartition> opening_;
  std::set<TopicIdPartition> removing_;
  std::set<TopicIdPartition> active_;   // see Partition::isStillActive()
  std::set<TopicIdPartition> offline_;  // of partitions_
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> whenOpened_;

  Subscribers subscribers_;
  std::function<void(const TopicIdPartition&)> onNews_;
  std::map<TopicIdPartition, std::set<uint64_t>> followedBy_;  // keys of sessions_
  std::map<uint64_t, ServedFollower*> sessions_;               // of followers
  uint64_t lastSession_ = 0;
  bool stopping_ = false;

  Peers peers_;
  Tier* tier_ = nullptr;
  RemoteReader* remote_ = nullptr;
  std::unique_ptr<InSync> inSync_;
  std::unique_ptr<Following> following_;
  std::unique_ptr<Healer> healer_;
  std::unique_ptr<Hider> hider_;
  std::set<DiskIndex> nearlyFull_;
  std::unique_ptr<AwayReplicas> away_;
  uint64_t refills_ = 0;
  Tasks tasks_;
  kj::Own<void> subscription_;  // last: follow() is not called once this is gone
};

}  // namespace mq::replica
