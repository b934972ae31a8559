// LinkRole: the part of a Partition whose topic is, or was, copied from another cluster. link/ drives it.
// As in Partition, dropping a promise ends only the wait.
#pragma once
#include "metadata/links.h"
#include "runtime/shard.h"
#include "storage/log.h"

namespace mq::replica {

class Partition;

class LinkRole {
 public:
  LinkRole(Partition& replica, Shard& shard) : replica_(replica), shard_(shard) {}

  void setTopic(metadata::LinkedTopicRef topic) { topic_ = std::move(topic); }  // before the same image's assignment
  const metadata::LinkedTopicRef& topic() const { return topic_; }              // null: never linked
  bool isCopy() const { return topic_ && topic_->isCopy(); }
  Result<void> admitsWrite(Bytes batch, storage::Origin origin) const;  // needs a topic
  Result<void> admitsDeletion() const;
  bool skipsMarkerOf(ProducerId producer) const;
  bool mayContinue(LeaderEpoch epoch) const;  // the source may have records of it beyond the log end

  // --- every replica. While it has a truncation to carry out, it neither leads nor follows.
  const metadata::Truncation* truncation() const;
  kj::Promise<Result<void>> truncate();

  // --- the leader
  // Appends whole batches with the source's offsets and epochs. `owner` keeps them alive.
  kj::Promise<Result<void>> append(MutableBytes batches, std::shared_ptr<void> owner, bool isBacklog);
  kj::Promise<Result<void>> startAt(Offset start);    // for a log that ends at 0
  kj::Promise<Result<void>> moveStart(Offset start);  // at most to the high watermark
  kj::Promise<Result<Buffer>> lastBatchHeader();      // empty: this node's disk does not have that batch
  Offset endOfEpoch(LeaderEpoch epoch) const;         // or of the last one before it
  Co<Result<void>> abortCopiedTransactions();         // once the topic is no copy, nobody else would end them

 private:
  kj::Promise<Result<Buffer>> readLastBatchHeader();
  const metadata::LinkedPartition* linked() const;
  Result<void> checkLeads() const;
  kj::Promise<Result<void>> restartAt(Offset start, storage::Removed removed);
  kj::Promise<Result<void>> detached(kj::Promise<Result<void>> work);
  storage::Log& log() const;  // not after the partition has stopped

  Partition& replica_;
  Shard& shard_;
  metadata::LinkedTopicRef topic_;
  bool isMovingStart_ = false;
};

}  // namespace mq::replica
