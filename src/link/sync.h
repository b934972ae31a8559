// Sync: copies everything but records, for all links. One per broker, on shard 0.
//
// The live broker with the lowest id copies topics, settings, ACLs and quotas. Each broker copies the offsets of the
// groups that it coordinates.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "link/plan.h"
#include "link/status.h"

namespace mq::link {

// The outcome of a periodic copy.
struct CopyStatus {
  std::optional<Instant> lastSuccess = {};
  Problem problem = Problem::none;  // of the last attempt
  std::string detail = {};
};

// A group that has not moved yet. The metadata lists the others.
struct LinkedGroup {
  std::string name = {};
  std::string sourceState = {};  // Kafka's name, such as "Stable"; empty: not known
  std::string waitsFor = {};     // why members that try to join here are held back; empty: none does
};

struct SyncStatus {
  std::string link = {};
  std::optional<CopyStatus> topics = {};  // nullopt: another broker copies them
  Plan plan = {};                         // the last one, for what it leaves out
  CopyStatus offsets = {};
  std::vector<LinkedGroup> groups = {};
  std::vector<std::string> movedButAtSource = {};  // groups that have members there, although they have moved
};

class Sync {
 public:
  explicit Sync(admin::Context& context);
  ~Sync() noexcept(false);
  KJ_DISALLOW_COPY(Sync);

  std::vector<SyncStatus> status() const;  // of each link that has topic patterns; it does no I/O
  // Moves the group to this cluster if it can move. COORDINATOR_LOAD_IN_PROGRESS, with the reason, if it cannot yet.
  Co<Result<void>> admit(std::string group, admin::GroupUse use);
  void stop();

 private:
  class Worker;
  void followLinks();

  admin::Context& context_;
  std::map<std::string, std::unique_ptr<Worker>> workers_;
  kj::Own<void> subscription_;
};

}  // namespace mq::link
