// Tiering: the faults of the segment store, and the checks that look into the store and onto the disks. What clients
// see of tiered topics is checked as for any topic, and by twins.h.
//
//   tier-immutable   no key is written with two contents
//   tier-committed   every object that a committed head needs is in the store, and no node tries to delete it
//   tier-local-kept  the log of an in-sync replica has every record that is neither in the store nor deleted by a
//   client tier-progress    when all is healed, every sealed segment is uploaded and every recall ends tier-no-orphan
//   then the store holds nothing but what the heads need, and the markers of deleted topics
//
// A violation is thrown as kj::Exception that begins with the check's name.
#pragma once
#include "fleet.h"
#include "sim_store.h"
#include "tier/formats.h"
#include "wire/create_topics_request.h"
#include "workload.h"

namespace mq::sim {

class Tiering {
 public:
  Tiering(Fleet& fleet, const History& history);

  // Draws the brokers' settings, which are small and quick enough for a run to pass through all states.
  void configure(const std::function<void(std::string name, std::string value)>& set);
  Co<void> strike();  // one outage of the store
  void heal();
  void endDamagedReads() { store_.faults.damageReadOneIn = 0; }

  Co<void> watch();  // never ends
  // Turns tiering on for topics that exist, recalls their records, and takes that back.
  static Co<void> reconfigureUntilStopped(Workload& workload);
  Co<void> checkAtRest();  // when all is healed and in sync

 private:
  struct Needs {
    metadata::TierHead head;
    std::set<std::string> keys;
  };

  void endOutage();
  bool hasConfig(const metadata::Topic& topic, std::string_view name) const;
  const Needs& needsOf(const TopicIdPartition& id);
  std::optional<tier::Manifest> readManifest(const std::string& key);
  const Buffer* require(const std::string& key);
  void checkRemove(uint32_t node, const std::string& key);
  void checkLocalLogs(const metadata::Topic& topic);
  std::string findBacklog() const;
  std::string findOrphan();

  Fleet& fleet_;
  const History& history_;
  Prng random_;
  SimStore store_;
  Instant outageEnd_;
  std::map<TopicIdPartition, Needs> needs_;
  std::set<std::string> unjudged_;  // removed by a starting node, whose metadata may be newer than any known here
  std::string violation_;           // found inside a call of a node, which must not throw
};

// Makes a new topic a tiered one, mostly with a short local retention.
void addTierConfigs(wire::CreateTopicsRequest::CreatableTopic& topic, Prng& random);

}  // namespace mq::sim
