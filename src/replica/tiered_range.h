// TieredRange: the records of a partition that are in tiered storage, and how a local log relates to them. It changes
// no log; partition_tier.cc acts on its answers.
#pragma once
#include "config/topic_settings.h"
#include "metadata/image.h"
#include "replica/replication.h"
#include "storage/log.h"

namespace mq::replica {

class TieredRange {
 public:
  explicit TieredRange(const config::TopicSettings& settings) : settings_(settings) {}  // they outlive this object

  const metadata::TierHeadRef& head() const { return head_; }
  void setHead(metadata::TierHeadRef head) {
    head_ = std::move(head);
    setSeenInStore(seenInStore_);
  }
  Offset seenInStore() const { return seenInStore_; }
  void setSeenInStore(Offset end) { seenInStore_ = std::min(end, head_->end); }

  Offset logStart(const storage::Log& log) const;    // of the tiered and the local records together
  bool agreesWith(const storage::Log& log) const;    // the log has the head's last record, or starts after it
  Offset coveredEnd(const storage::Log& log) const;  // the log does not need its records below this offset
  // Those that began below the head's end. A leader uploads only the transactions that it knows to be complete, so such
  // a transaction may have lost its marker in an unclean election or a restore.
  std::vector<storage::ProducerView> unfinishedTransactions(storage::Log& log) const;
  // Whether an OFFSET_OUT_OF_RANGE can only be explained by a head that this node has not received yet.
  bool isBehind(const storage::Log& log, const Followed& news) const;

 private:
  const config::TopicSettings& settings_;
  metadata::TierHeadRef head_ = std::make_shared<const metadata::TierHead>();
  Offset seenInStore_{0};
};

}  // namespace mq::replica
