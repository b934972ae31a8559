// SimStore: the segment store that all nodes of a simulated cluster share, with the faults of a real one. A call takes
// no time itself: the node's pools make it slow (NodeOptions::store).
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "fault_kinds.h"
#include "plugin/plugin_set.h"
#include "sim_world.h"

namespace mq::sim {

class SimStore {
 public:
  static constexpr const char* kUrl = "sim://store";

  // A chance of 0 means never.
  struct Faults {
    uint64_t failOneIn = 0;          // the call has no effect
    uint64_t loseResponseOneIn = 0;  // the call fails, but has had its effect
    uint64_t delayEffectOneIn = 0;   // the call fails, and has its effect seconds later
    uint64_t damageReadOneIn = 0;    // a get succeeds with a flipped bit
    bool isFull = false;
    bool dropsRecords = false;  // the put of a .log succeeds and stores nothing
    std::set<uint32_t> cutOffNodes;
    std::set<uint32_t> deniedNodes;  // may not read a .log
    std::set<uint32_t> strayNodes;   // their URL names another store
  };
  struct Object {
    Buffer bytes;
    Instant written;
  };

  SimStore(SimWorld& world, Prng random, Marks& marks) : world_(world), random_(random), marks_(marks) {}

  std::shared_ptr<plugin::PluginSet> pluginsFor(uint32_t node);
  const std::map<std::string, Object, std::less<>>& objects() const { return objects_; }
  // Lets the delayed puts and removes happen that are due. Returns whether more are waiting.
  bool applyDelayed();

  Faults faults;
  std::function<void(uint32_t node, const std::string& key)> onRemove;  // when a node asks for it
  std::string violation;                                                // empty: none

 private:
  class Client;
  class Plugins;
  using Effect = std::function<void()>;

  bool happens(uint64_t oneIn, const char* mark);
  plugin::Outcome admit(uint32_t node);
  plugin::Outcome change(uint32_t node, Effect effect);
  void write(const std::string& key, const Buffer& bytes);

  SimWorld& world_;
  Prng random_;
  Marks& marks_;
  std::map<std::string, Object, std::less<>> objects_;
  std::map<std::string, uint32_t> checksums_;  // of every key that was ever written
  std::multimap<Instant, Effect> delayed_;
  std::unique_ptr<SimStore> other_;  // of the stray nodes
};

}  // namespace mq::sim
