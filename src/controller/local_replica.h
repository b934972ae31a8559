// LocalReplica: this node's copy of the metadata. It owns the Raft driver, the committed image, and the callers that
// wait for that image. The other parts of Controller work on it. On shard 0.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "controller/controller.h"
#include "controller/publisher.h"
#include "metadata/record.h"
#include "quorum/raft_driver.h"

namespace mq::controller {

inline constexpr Duration kRetryEvery = 50ms;
inline constexpr Duration kShardsWithin = 1s;  // for an image to reach every shard

template <class... Args>
kj::Exception broken(kj::Exception::Type type, fmt::format_string<Args...> format, Args&&... args) {
  return kj::Exception(type, __FILE__, __LINE__,
                       kj::heapString(fmt::format(format, std::forward<Args>(args)...).c_str()));
}

class LocalReplica {
 public:
  LocalReplica(Shard& shard, const ControllerOptions& options, std::vector<MetadataFeed*> feeds);

  void attach(kj::Own<quorum::RaftDriver> driver) { driver_ = kj::mv(driver); }
  void reset();                                                 // drops the driver and the image
  quorum::RaftDriver* driver() const { return driver_.get(); }  // null until the quorum is known
  const raft::Core& core() const { return driver_->core(); }
  NodeId leader() const { return driver() != nullptr ? core().leader() : kNoNode; }
  bool isSuperseded() const { return driver() != nullptr && core().isSuperseded(); }
  elections::NodeSettings ownSettings() const;

  const metadata::ImageRef& image() const { return committed_; }
  // These two throw kj::Exception for data that this version cannot read.
  std::vector<metadata::Record> decode(Bytes data, std::string_view where) const;
  std::vector<metadata::Record> recordsOf(const raft::Entry& entry) const;
  void setImage(metadata::ImageRef image) { committed_ = std::move(image); }
  // Passes the steps to the present image on to the shards and to the waiting callers.
  void announce(std::vector<metadata::Applied> updates);

  kj::Promise<void> publish();  // as Controller::publish()
  bool isPublishing() const { return isPublishing_; }
  Publisher& publisher() { return publisher_; }
  const Publisher& publisher() const { return publisher_; }
  Co<bool> isReached(int64_t offset, Instant end);  // whether every shard has the image of that entry by `end`
  kj::Promise<bool> isPublishedWithin(Duration limit);

  kj::Promise<void> changed();  // resolves at the next wake()
  void wake();                  // the leader or the image's term has changed, or the node ends
  void beginStop();
  bool isStopping() const { return isStopping_; }
  void fail(kj::Exception reason);
  bool hasFailed() const { return failure_.has_value(); }
  kj::Promise<kj::Exception> failed() { return kj::mv(failed_.promise); }
  void checkOpen() const;  // throws after beginStop() or fail()

 private:
  Shard& shard_;
  const ControllerOptions& options_;
  Publisher publisher_;
  metadata::ImageRef committed_ = metadata::emptyImage();
  int64_t announcedTerm_ = 0;
  bool isPublishing_ = false, isStopping_ = false;
  std::multimap<int64_t, kj::Own<kj::PromiseFulfiller<void>>> awaited_;
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> changed_;
  std::optional<kj::Exception> failure_;
  kj::PromiseFulfillerPair<kj::Exception> failed_ = kj::newPromiseAndFulfiller<kj::Exception>();
  mutable kj::Own<quorum::RaftDriver> driver_;
};

}  // namespace mq::controller
