// Scrubber: reads the segments of one shard's logs over and over, at a bounded rate, and takes the checksum of every
// batch, so that a bit that flips on the disk is repaired while the other replicas are sound.
//
// A batch that fails is not served from then on (Log::read answers CORRUPT_MESSAGE for it, what lies around stays
// readable), named in the log with file and offset, counted, and told to the log's observer, who may fetch it from a
// replica. On its way it checks the indexes of the sealed segments.
//
// One pass takes as long as Tuning::scrubBytesPerSecond says; passes begin at least Options::scrubPassMin apart, and
// take the active segments along every Options::scrubActiveEvery. Suspects are looked at beside the passes, also when
// there are none. After a restart the pass goes on where it was. Reading happens on Pool::background. Belongs to its
// shard.
#pragma once
#include <optional>
#include <set>

#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/checksums.h"

namespace mq::storage {

class ShardLogs;
class Log;

class Scrubber {
 public:
  explicit Scrubber(ShardLogs& logs);
  void restart();  // the rate is another
  void stop();
  // A reader has failed at the offset or, with `isAnywhere`, in the segment that holds it.
  void suspect(const TopicPartition& name, Offset offset, bool isAnywhere);

 private:
  enum class Pace { bounded, atOnce };
  Log* find(const TopicPartition& name);
  std::optional<TopicPartition> logAfter(const TopicPartition& name, bool active) const;
  Co<void> run();
  struct Place {
    TopicPartition name{"", -1};
    ScrubPosition position = {};
  };
  Place storedPlace() const;
  Co<void> pass(Place from, Instant activeAt);
  Co<void> scrub(TopicPartition name, Offset offset, Pace pace);
  Co<void> lookAtSuspects();

  ShardLogs& logs_;
  int64_t lastNumber_ = 0;                                // of a stored position
  std::set<std::pair<TopicPartition, Offset>> suspects_;  // segments; the one that is being looked at, too
  Tasks passes_, looks_;
};

}  // namespace mq::storage
