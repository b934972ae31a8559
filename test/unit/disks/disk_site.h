// DiskSite: the storage of a simulated node with the home /data and the disks /a, /b and /c, and a model of what its
// logs have promised. Each call runs the simulation until it is done. `--rand-seed=N` gives other runs.
#pragma once
#include <map>
#include <memory>

#include "sim_world.h"
#include "storage/disks.h"

namespace mq::storage::test {

// Each batch has one record. Offsets repeat in fours: an idempotent record, a transactional one, a plain one, and the
// marker that aborts the transaction. A producer's id is the offset of its record.
struct Promised {
  TopicId topic;
  std::vector<int> values = {};  // by offset: everything that may be there
  int64_t durable = 0;
  int64_t startMin = 0, startMax = 0;
  int64_t storedHighWatermark = 0;
  int64_t producersFrom = 0;  // a truncation may forget those below the log start
  bool isAppending = false;
  Log* log = nullptr;  // while the node runs
};

// Partitions 0 to 9 belong to the topic t0, 10 to 19 to t1, and so on. They alternate between two shards.
class DiskSite {
 public:
  explicit DiskSite(uint64_t seed = 0);
  ~DiskSite();

  void start();      // opens the logs of the model, and verifies those that are not away
  void openDisks();  // the first part of that
  void stop();
  void restart();  // after a power cut; it ends all faults
  void sleep(Duration time);
  void wait(kj::Promise<void> promise);
  void waitUntil(const std::function<bool()>& isDone);

  void open(int partition);
  void create(int partition, const std::string& path, int records);
  bool append(int partition, int records = 1);  // false: one was not acknowledged
  void appendInBackground(int partition, int records);
  void endAppends();
  void deleteTo(int partition, int64_t start);
  void truncate(int partition, int64_t end);
  void remove(int partition, Removal how);
  Error move(int partition, const std::string& path);
  void moveInBackground(int partition, const std::string& path);
  bool isMoving() const;
  void finishMoves();  // and the background appends
  void limitMoves(uint64_t bytesPerSecond);
  void cordon(std::vector<std::string> paths);
  Error forget(const std::string& path);

  void verify(int partition);
  std::string copiesOf(int partition);  // such as "/a /b-future"
  size_t quarantined();
  DiskState stateOf(const std::string& path) const;
  Log& log(int partition) { return *model.at(partition).log; }
  LogShard& shardOf(int partition) { return *shards_.at(static_cast<size_t>(partition + 1) % 2); }
  sim::SimDisk& disk(const std::string& path) { return node.disk().diskAt(path); }
  FileSystem& files() { return node.shard(0).files(); }
  void setFault(const sim::SimDisk::Fault& fault);  // of all disks
  // From the step-th change below `prefix` on, every call there fails, and hasFailed is set. "/" is a power cut.
  void failFrom(int step, const std::string& prefix);

  sim::SimWorld world;
  sim::SimNode& node;
  DisksOptions options;
  config::TopicSettings settings;
  std::map<int, Promised> model;
  size_t recordBytes = 150;
  bool hasFailed = false;
  bool verifiesAtStart = true;
  Removal removalAtStart = Removal::topicDeleted;  // of the logs that the model lacks
  std::unique_ptr<Disks> disks;                    // while the node runs

 private:
  Co<bool> appendOne(int partition);
  Co<void> appendSlowly(int partition, int records);

  DisksTuning tuning_;
  std::vector<std::unique_ptr<LogShard>> shards_;
  int requests_ = 0;  // of moveInBackground(), without a response
  int values_ = 0;
  bool endsAppends_ = false;
};

}  // namespace mq::storage::test
