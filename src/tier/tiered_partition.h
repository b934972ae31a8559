// TieredPartition: the work of tiered storage for one local replica.
//
// tick() applies retention and needs no store. Everything that does is one job, which runs its steps one at a time:
//
//   every replica   seed a log that cannot continue the head; recall
//   the leader      upload, drop expired objects, compact, sweep; each step is one change of the head
//
// A failed job is repeated after a back-off, without end. A new leader epoch cancels it.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "config/broker_settings.h"
#include "replica/partition.h"
#include "storage/age_clock.h"
#include "tier/head_proposer.h"
#include "tier/objects.h"
#include "tier/plans.h"
#include "tier/slots.h"

namespace mq::tier {

// What the tiered partitions of one shard share.
struct WorkContext {
  StoreClient& store;
  HeadProposer& proposer;
  config::BrokerSettings settings;  // with the dynamic values
  metadata::ImageRef image;
  storage::AgeClock wall{store.shard()};  // for ages, so that a wrong clock deletes nothing
  Slots transfers{4};                     // uploads, sweeps and recalls
  Slots compactions{1};

  Backoff backoff() const;
};

struct PartitionStatus {
  TopicIdPartition id;
  TopicPartition name;
  bool isLeader = false;
  Offset localStart;
  Offset localEnd;
  uint64_t localBytes = 0;
  uint64_t tieredBytes = 0;
  uint64_t lagBytes = 0;  // of the leader's sealed segments that the store lacks
  std::string state;      // "ok", "uploading", "copy-disabled", "seeding", "recalling", "recalled" or "failing"
  std::string problem;    // why the latest job failed, or what it waits for; empty: nothing
  bool isFailing = false;
};

class TieredPartition {
 public:
  TieredPartition(WorkContext& context, std::shared_ptr<replica::Partition> partition);
  KJ_DISALLOW_COPY(TieredPartition);

  const replica::Partition& partition() const { return *partition_; }
  void tick();
  PartitionStatus status() const;

  // What retention works with.
  bool hasManifest() const;                      // that of the head
  std::span<const ObjectEntry> objects() const;  // of the manifest that is loaded
  OffsetRange deletable() const;                 // by retention.ms and retention.bytes
  // `segments` are those of the log, and not empty. Records below the result's start go whatever their age.
  storage::RetentionRules localRetentionRules(const storage::Log& log, Segments segments) const;

 private:
  const config::TopicSettings& settings() const { return partition_->settings(); }
  const metadata::TierHead& head() const { return *partition_->tierHead(); }
  Folder folder() const;
  bool isLeading() const;  // in the epoch of the job, with a log that continues the head

  void followEpoch();
  void applyRetention(storage::Log& log);
  void applyLocalRetention(storage::Log& log);

  Segments dueSegments(Segments segments) const;
  bool needsRecall() const;
  bool endsRecall() const;
  bool needsUpload() const;
  bool needsTrim() const;
  std::optional<Offset> compactionEnd() const;
  bool needsSweep() const;
  bool hasWork() const;

  Co<void> runJob();
  Co<Result<void>> work();
  Co<Result<void>> lead();
  Co<Result<void>> loadHeadManifest();
  Co<Result<void>> seed();
  Co<Result<void>> recall();
  Co<Result<void>> upload();
  Co<Result<void>> compact(Offset end);
  Co<Result<void>> sweep();
  Manifest nextManifest() const;
  Co<Result<void>> commit(Manifest manifest);
  Co<Result<void>> commitWithoutManifest();
  Co<Result<void>> commitHead(metadata::TierHead next);
  void noteFailure(const Failure& why);

  WorkContext& context_;
  Shard& shard_;
  const std::shared_ptr<replica::Partition> partition_;
  LeaderEpoch epoch_ = kNoLeaderEpoch;  // all that follows belongs to this epoch
  ManifestRef manifest_;                // null: none, or not loaded
  bool isFolderChecked_ = false;        // no other cluster writes there
  int64_t sweptSequence_ = -1;          // no garbage is known up to this sequence
  Instant sweepAt_;
  Instant readableAt_;  // an upload waits for an index check until then
  Instant retryAt_;
  Backoff backoff_;
  std::optional<std::string> problem_;
  std::optional<Instant> warnedAt_;
  bool isWorking_ = false;
  bool isRecalling_ = false;
  bool isMovingStart_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
