// ClusterCopier: keeps the copies of restore/cluster_copy.h current. One for each shard.
//
// Shard 0 of the live broker with the lowest id copies the metadata. Each shard copies the group offsets that it
// coordinates. A copy is written only when its content has changed, and at most once per interval. The exception is a
// change of topics, settings, ACLs or quotas, which is copied within a second.
//
// Stores bill each request, so a writer lists the old copies only after its first one, and then remembers them.
#pragma once
#include <functional>
#include <map>

#include "controller/metadata_feed.h"
#include "runtime/tasks.h"
#include "tier/keys.h"
#include "tier/restore/cluster_copy.h"

namespace mq::tier {

// The group offsets of one shard.
class OffsetsSource {
 public:
  struct Led {  // a partition of __consumer_offsets
    int32_t partition = 0;
    LeaderEpoch epoch;
    Offset highWatermark;
    friend bool operator==(const Led&, const Led&) = default;
  };

  virtual ~OffsetsSource() noexcept(false) {}
  virtual std::vector<Led> led() = 0;
  virtual Co<Result<OffsetsCopy>> read(int32_t partition) = 0;  // fails while the partition loads
};

class ClusterCopier {
 public:
  // `settings`: the shard's present ones, which change in place.
  ClusterCopier(StoreClient& store, controller::MetadataFeed& feed, OffsetsSource& offsets,
                const config::BrokerSettings& settings);

  Co<void> finish();  // stops, after a last copy of what has changed; takes at most two seconds
  const std::optional<std::string>& problem() const { return problem_ ? problem_ : removalProblem_; }

 private:
  struct Written {
    uint32_t crc = 0;
    Instant at;
  };
  struct OffsetsState {
    OffsetsSource::Led copied;
    Written written;
  };

  Co<void> run();
  Co<void> tidy();
  Co<Result<void>> copyAll();
  bool writesMetadata() const;
  Co<Result<void>> copyMetadata();
  Co<Result<void>> copyDefaults();
  Co<Result<void>> copyOffsets(OffsetsSource::Led led);
  // `isFirst`: another broker may have written the previous copy.
  Co<Result<void>> publish(std::string prefix, std::string key, Buffer bytes, bool isFirst);
  Co<Result<void>> removeOldCopies(std::string prefix, std::string written);
  Duration interval() const;
  bool isDue(const Written& written) const { return shard_.now() - written.at >= interval(); }

  StoreClient& store_;
  Shard& shard_;
  controller::MetadataFeed& feed_;
  OffsetsSource& offsets_;
  const config::BrokerSettings& settings_;
  bool isFinishing_ = false;
  bool isTidying_ = false;

  int64_t copiedImage_ = -1;   // the offset of the image that the store reflects
  int64_t checkedImage_ = -1;  // and of the latest one that was compared with it
  uint32_t definitionsCrc_ = 0;
  std::vector<TopicId> copiedKept_;  // ascending
  config::Overrides copiedDefaults_;
  std::optional<Written> metadata_;
  std::map<int32_t, OffsetsState> offsetsStates_;
  std::map<std::string, std::string> untidy_;  // prefixes that may have old copies, each with the last key written
  std::map<std::string, std::vector<std::string>> stored_;  // the keys below a prefix, newest first; absent: unknown
  std::optional<std::string> problem_, removalProblem_;
  Tasks tasks_;
};

}  // namespace mq::tier
