// Elections: who leads a partition and who is in sync, as brokers come, go and propose. Pure: each rule turns a
// partition's state into the next one; nothing changes, nothing comes out.
//
// What holds always (design: KIP-966 without a wait):
//   - Every member of the ISR, and every eligible leader, holds all that was committed. README.md has the limit.
//   - A replica that the controller takes out of the ISR stays eligible, and no leader commits while one is. Only a
//     leader's proposal of at least min.insync.replicas ends that: the rest of the ISR may have died unnoticed.
//   - The last member of the ISR stays in it, unless it has lost its log. Then the partition is offline until the
//     operator accepts the loss (unclean.leader.election.enable, or an unclean ElectLeaders).
//   - The exception to the first rule is an unverified replica (log_comparison.h). It leads only after a comparison of
//     logs, or when it is the only in-sync or eligible replica and not in doubt.
//   - A replica that is away counts as down: it never leads, its log is unknown, and it may still be a candidate.
//   - Leaders come from the ISR, in the order of the replicas, else from the eligible ones. Among these, drained
//     brokers come last. log_comparison.h has the unclean election.
#pragma once
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "config/broker_settings.h"
#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::elections {

// What the settings of a partition's topic ask for.
struct PartitionRules {
  size_t minInSync = 1;
  bool unclean = false;    // a replica that may lack records may lead, when no other can
  bool isSynced = true;    // durability=fsync: an unclean stop loses nothing that was acknowledged
  bool wasTiered = false;  // a recall may have lowered the log start
};

// Whether a broker may be made a leader now; at need: it is drained (broker.drained), and leads only what no other can.
enum class MayLead : uint8_t { no, atNeed, yes };
bool isDrained(const metadata::Image& image, NodeId node);
MayLead mayLead(const metadata::Image& image, const metadata::Broker& broker);
MayLead mayLead(const metadata::Image& image, NodeId node);

class Elections {
 public:
  // `settings`: this node's; the image has the defaults that the cluster enforces. The image outlives this object.
  Elections(const metadata::Image& image, const config::BrokerSettings& settings);

  // Says who may lead; what the image says, but for what is being decided.
  using Judge = std::function<MayLead(NodeId)>;

  // The broker leaves the ISR and stops leading. It stays eligible.
  static void leave(metadata::Partition& partition, NodeId broker);
  // The broker has lost its log: nobody counts on it any more, not even when it is the last.
  static void doubt(metadata::Partition& partition, NodeId broker);
  // The replica's disk has failed or is missing. Otherwise as leave().
  static void markAway(metadata::Partition& partition, NodeId broker);
  // A leader, unless the present one may go on. False: there is none now.
  static bool elect(metadata::Partition& partition, const Judge& judge, const PartitionRules& rules);
  // This one, if it is a verified member of the ISR. False: it is not, or leads already.
  static bool electThis(metadata::Partition& partition, NodeId leader);
  static void setLeader(metadata::Partition& partition, NodeId leader);
  // Makes `leader` the leader, with `isr` as the verified ISR. The other candidates stay eligible.
  static void lead(metadata::Partition& partition, NodeId leader, std::vector<NodeId> isr);
  // The leader's proposal was found right.
  static void setInSync(metadata::Partition& partition, std::vector<NodeId> isr, const PartitionRules& rules);
  // Removes from the partition's other lists what its replicas, its ISR and its leader have made void.
  static void trimEligible(metadata::Partition& partition);
  // Ends a reassignment when all its new replicas are in sync. False: it goes on, or there is none.
  static bool finishReassignment(metadata::Partition& partition, const Judge& judge, const PartitionRules& rules);

  // What `edit` makes of the partitions that are wanted, as records.
  using Wanted = std::function<bool(const metadata::Partition&)>;
  using Edit = std::function<void(metadata::Partition&, const PartitionRules&, const TopicIdPartition&)>;
  std::vector<metadata::Record> change(const Wanted& wanted, const Edit& edit) const;
  // The same without a search through all partitions.
  std::vector<metadata::Record> change(const std::set<TopicIdPartition>& among, const Wanted& wanted,
                                       const Edit& edit) const;

  PartitionRules rulesOf(const metadata::Topic& topic, size_t replicas) const;

 private:
  metadata::Partition edited(const metadata::Topic& topic, int32_t index, const config::TopicSettings& settings,
                             const Edit& edit) const;
  PartitionRules rulesOf(const config::TopicSettings& settings, size_t replicas) const;
  static bool findLeader(metadata::Partition& partition, const Judge& judge);
  config::TopicSettings settingsOf(const metadata::Topic& topic) const;

  const metadata::Image& image_;
  config::TopicSettings defaults_;
};

// Partitions whose state is not that of the image any more, as records: neighbours share one.
class PartitionChanges {
 public:
  // In the order of topics, then partitions. Nothing happens when `next` is the present state, unless it is `always` to
  // get a new partition epoch. In place of a change that breaks an invariant, the partition loses its leader until its
  // logs are compared.
  void add(const metadata::Topic& topic, int32_t index, metadata::Partition next, bool always = false);
  std::vector<metadata::Record> take() && { return std::move(records_); }

 private:
  std::vector<metadata::Record> records_;
  TopicId topic_;
  int32_t next_ = -1;  // index that would join the last record
};

}  // namespace mq::elections
