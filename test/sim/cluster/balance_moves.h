// MoveRules: the checks of `--balance` on each change of the metadata. balancing.h lists them.
#pragma once
#include <map>
#include <string>

#include "fleet.h"

namespace mq::sim {

using Complain = std::function<void(std::string violation)>;

inline constexpr Duration kRepairDelay = 9s;  // balance.repair.after.ms

class MoveRules {
 public:
  MoveRules(Fleet& fleet, Complain complain) : fleet_(fleet), complain_(std::move(complain)) {}

  void watch(const metadata::Image& before, const metadata::Image& after);
  std::string lackOfRacks() const;  // empty: every partition spans as many as it ever did since its last move by hand
  Instant lastMoveAt() const { return lastMoveAt_; }

  bool isRepairOnly = false;
  std::string foreign;      // the topic that the operator moves
  NodeId cutOff = kNoNode;  // a broker that has reached no other one for a while
  Instant controllerFailedAt;
  // `isUrgent`: it replaces a lost replica.
  std::function<void(const std::string& topic, NodeId from, NodeId to, bool isUrgent)> began;

 private:
  struct Absence {
    bool isDown = false;
    Instant since;
    Duration earlier{0};
  };

  void checkBeginning(const metadata::Image& before, const metadata::Image& after, const std::string& name);

  Fleet& fleet_;
  const Complain complain_;
  std::map<NodeId, Absence> absences_;
  std::map<std::string, size_t> racksOwed_;         // by topic
  std::map<std::string, std::set<NodeId>> chosen_;  // by the controller, since the last move by hand that has ended
  Instant lastMoveAt_;
};

}  // namespace mq::sim
