// TieredPartition: the work of tiered storage for one local replica.
//
// tick() applies retention, also through LocalRetention. The rest is one job, which runs its steps one at a time:
//
//   every replica   seed a log that cannot continue the head; recall
//   the leader      upload, drop expired objects, compact, sweep; each step is one change of the head
//
// A failed job is repeated after a back-off, without end. A new leader epoch cancels it.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "tier/local_retention.h"
#include "tier/sweep.h"

namespace mq::tier {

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
  bool isDiscardable = false;  // it has lost uploads that cannot be taken back
};

class TieredPartition {
 public:
  TieredPartition(WorkContext& context, std::shared_ptr<replica::Partition> partition);
  KJ_DISALLOW_COPY(TieredPartition);

  const replica::Partition& partition() const { return *partition_; }
  void tick();
  PartitionStatus status() const;
  std::optional<Offset> lostStart() const;  // as replica::Tier has it
  // That of the head, or null. Fails if the log needs a seed that the store has lost.
  Result<ManifestRef> loadedManifest() const;

  // For an erasure of the records below this offset, on the leader.
  bool hasRemovedBelow(Offset below) const;  // the store has no object that ends there or before

  // What retention works with.
  bool hasManifest() const;                      // that of the head
  std::span<const ObjectEntry> objects() const;  // of the manifest that is loaded
  OffsetRange deletable() const;                 // by retention.ms and retention.bytes
  Offset retainedStart() const;                  // as replica::Tier has it
  const LocalRetention& localRetention() const { return local_; }

 private:
  const config::TopicSettings& settings() const { return partition_->settings(); }
  const metadata::TierHead& head() const { return *partition_->tierHead(); }
  Folder folder() const;
  bool isLeading() const;  // in the epoch of the job, with a log that continues the head

  void followEpoch();
  kj::Promise<Result<void>> unlessSettingsChange(kj::Promise<Result<void>> removal);
  storage::RetentionDecision decideRetention(storage::Log& log, Offset start,
                                             const config::TopicSettings& limits) const;
  void applyRetention(storage::Log& log);
  void hideExpired(storage::Log& log);
  Offset hiddenEnd() const;  // for a manifest
  void watchPredecessors();
  Co<void> patrol();

  std::vector<storage::SegmentInfo> dueSegments() const;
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
  Co<Result<void>> leadWithoutManifest(Failure why);
  Co<Result<void>> changeHead();
  Co<Result<void>> checkLostCommits();
  Co<Result<void>> stopAtOtherWriter(Failure why);
  Result<void> admitAttempt();
  Co<Result<void>> seed();
  Co<Result<void>> recall();
  Co<Result<void>> upload();
  Co<Result<void>> compactInTurn();
  Co<Result<void>> compact(Offset end);
  Co<Result<void>> sweep();
  Manifest nextManifest();
  Co<Result<ManifestRef>> putAndReadBack(Manifest manifest);
  Co<Result<void>> commit(Manifest manifest);
  Co<Result<void>> commitWithoutManifest();
  Co<Result<void>> commitHead(metadata::TierHead next);
  void noteFailure(const Failure& why);

  WorkContext& context_;
  Shard& shard_;
  const std::shared_ptr<replica::Partition> partition_;
  LocalRetention local_;
  Era era_ = context_.era;              // of the job
  LeaderEpoch epoch_ = kNoLeaderEpoch;  // all that follows belongs to this epoch
  ManifestRef manifest_;                // null: none, or not loaded
  bool isFolderChecked_ = false;        // no other cluster writes there
  int64_t sweptSequence_ = -1;          // no garbage is known up to this sequence
  bool isSweepComplete_ = false;        // the last sweep has deleted all garbage that it found
  Instant sweepAt_;
  std::optional<Offset> lostStart_;
  std::set<Attempt> unproposed_;  // of the next sequence; the controller has never heard of them
  struct Uploaded {               // objects whose commit has failed, so that a retry need not upload them again
    Manifest manifest;
    size_t segments = 0;
    int commits = 0;
    int64_t claim = 0;  // its generation when the upload began
  };
  std::optional<Uploaded> uploaded_;
  size_t undeletedUploads_ = 0;  // abandoned ones that the last sweep has left
  Instant attemptedAt_;
  bool isTrimFailing_ = false;
  bool isManifestLost_ = false;  // only this leader's memory has it
  bool isOtherWriterReported_ = false;
  bool isSeedLost_ = false;
  bool isPatrolling_ = false;
  Instant patrolAt_, probeAt_;
  std::optional<std::string> patrolProblem_;
  std::string adoptionProblem_;
  bool hasRunningPredecessor_ = false;
  Instant readableAt_;  // an upload waits for an index check until then
  Instant retryAt_;
  Backoff backoff_;
  std::optional<std::string> problem_;
  Error problemError_ = Error::none;  // while there is one
  std::optional<Instant> warnedAt_;
  bool isWorking_ = false;
  bool isRecalling_ = false;
  bool isMovingStart_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
