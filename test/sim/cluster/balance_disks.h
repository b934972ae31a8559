// UnequalDisks: the space of the brokers in `--balance`, and the check that no move has filled one.
#pragma once
#include <map>
#include <set>
#include <string>

#include "balance_moves.h"

namespace mq::sim {

class UnequalDisks {
 public:
  static constexpr uint64_t kFloorBytes = 1'000'000;  // disk.free.min.bytes

  UnequalDisks(Fleet& fleet, Complain complain) : fleet_(fleet), complain_(std::move(complain)) {}

  void draw(Broker& broker);  // a few MB, or room for a day of the runaway topic
  // Another program leaves so little that the broker's logs take this share. Returns what the disk may hold then.
  uint64_t shrink(Broker& broker, uint64_t percent);
  void makeRoom();  // each broker can hold all partitions, and has at least its first size again

  uint64_t logBytesOf(Broker& broker) const;
  bool wasFullWithin(NodeId node, Duration time) const;

  void noteMove(const std::string& topic, NodeId from, NodeId to, bool isUrgent);
  void forgetMoves() { moves_.clear(); }  // the controller could not foresee what happens next
  Co<void> keepWatching();

 private:
  struct Space {
    uint64_t drawn = 0, usable = 0;  // above the floor
    bool isShrunk = false;
    std::optional<Instant> fullAt;
  };
  struct Moves {  // of one broker
    std::set<std::string> arrived, left;
    bool hasRepair = false;
  };

  void resize(Broker& broker, uint64_t usable);
  uint64_t largestCopyOf(const std::string& topic) const;
  void blameMoves(Broker& full);

  Fleet& fleet_;
  const Complain complain_;
  std::map<NodeId, Space> spaces_;
  std::map<NodeId, Moves> moves_;
};

}  // namespace mq::sim
