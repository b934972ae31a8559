#include "elections/comeback.h"

namespace mq::elections {
namespace {

using metadata::Partition;
using metadata::Trust;

// What a registration shows about the broker's data directory. A restored snapshot looks like kill -9.
enum class Directory : uint8_t {
  current,    // the registered incarnation has stopped cleanly on it
  unproven,   // it shows no clean stop
  older,      // it shows an earlier clean stop, or its files have changed since the stop
  fresh,      // it is not the registered one, and shows no use
  otherUsed,  // it is not the registered one, and a broker has run on it
};

Directory classify(const metadata::Broker* before, const BrokerRegistration& now) {
  using enum Directory;
  const bool showsStop = !now.stoppedIncarnation.isZero();
  if (before != nullptr && !before->directories.empty() && before->directories != now.directories)
    return now.mayLack || showsStop ? otherUsed : fresh;
  if (now.isAlone ? !now.mayLack : before != nullptr && before->incarnation == now.stoppedIncarnation) return current;
  return before != nullptr && before->incarnation != now.incarnation && showsStop ? older : unproven;
}

// A directory that returns may be a backup of it, unless it shows the clean stop of its last incarnation.
Trust trustOnReturn(const metadata::AbsentDirectory& directory, const Uuid& stoppedIncarnation) {
  if (directory.trust != Trust::verified || directory.lastIncarnation == stoppedIncarnation) return directory.trust;
  return stoppedIncarnation.isZero() ? Trust::unverified : Trust::olderCopy;
}

struct Comeback {
  const metadata::Image& image;
  const metadata::Broker& broker;
  const BrokerRegistration& registration;
  const metadata::Broker* before = image.broker(broker.id);
  Directory directory = classify(before, registration);
  std::set<TopicIdPartition> away{registration.away.begin(), registration.away.end()};

  void operator()(Partition& partition, const PartitionRules& rules, const TopicIdPartition& id) const {
    if (away.contains(id))
      Elections::markAway(partition, broker.id);
    else
      std::erase(partition.away, broker.id);
    switch (directory) {
      case Directory::current: break;
      case Directory::unproven: lowerTrust(partition, Trust::unverified); break;
      case Directory::older: lowerTrust(partition, Trust::olderCopy); break;
      case Directory::fresh:
      case Directory::otherUsed: leaveFormerDirectory(partition); takeBackIfAbsent(partition, rules);
    }
    if (partition.unverified.contains(broker.id)) Elections::leave(partition, broker.id);
    if (partition.leader == broker.id) endLeaderEpoch(partition);
    const MayLead own = std::max(mayLead(image, broker), partition.leader == broker.id ? MayLead::atNeed : MayLead::no);
    Elections::elect(partition, [&](NodeId node) { return node == broker.id ? own : mayLead(image, node); }, rules);
  }

  bool comparesLogs(const Partition& partition) const { return partition.replicas.size() > 1; }
  bool isCandidate(const Partition& partition) const {
    return std::ranges::count(candidatesOf(partition), broker.id) > 0;
  }

  // After a crash, a sole candidate stays verified: no other replica is known to be as good.
  void lowerTrust(Partition& partition, Trust trust) const {
    if (!comparesLogs(partition) || !isCandidate(partition)) return;
    if (trust == Trust::olderCopy || candidatesOf(partition).size() > 1)
      partition.unverified.lowerTrust(broker.id, trust);
    if (trust == Trust::olderCopy) doubtOlderCopyIfAlone(partition);
  }

  // The former directory may come back, as when a volume was not mounted. It counts again if no replica has led since.
  void leaveFormerDirectory(Partition& partition) const {
    const Trust trust = partition.unverified.trustOf(broker.id);
    if (isCandidate(partition) && (trust == Trust::verified || isSoleCandidateInDoubt(partition))) {
      const Trust kept = comparesLogs(partition) ? trust : Trust::unverified;
      partition.absentDirectories.push_back(
          {before->directories.front(), kept, kept == Trust::verified ? before->incarnation : Uuid()});
    }
    Elections::doubt(partition, broker.id);
    doubtOlderCopyIfAlone(partition);
    if (directory == Directory::otherUsed && std::ranges::count(partition.diverged, broker.id) == 0)
      partition.diverged.push_back(broker.id);
  }

  void takeBackIfAbsent(Partition& partition, const PartitionRules& rules) const {
    auto& absent = partition.absentDirectories;
    if (broker.directories.empty()) return;
    const auto found = std::ranges::find(absent, broker.directories.front(), &metadata::AbsentDirectory::id);
    if (found == absent.end()) return;
    const Trust trust = trustOnReturn(*found, registration.stoppedIncarnation);
    absent.erase(found);
    if (!rules.isSynced && registration.mayLack && partition.replicas.size() > 1) return;
    const bool isAlone = candidatesOf(partition).empty();
    partition.eligibleLeaders.push_back(broker.id);
    if (isAlone && trust != Trust::verified && comparesLogs(partition)) doubtSoleCandidate(partition);
    lowerTrust(partition, std::max(trust, Trust::unverified));
  }

  // Another replica takes over, or a new epoch tells consumers where records may have been lost (KIP-320).
  void endLeaderEpoch(Partition& partition) const {
    if (partition.unverified.contains(broker.id) || partition.isr.size() > 1)
      Elections::setLeader(partition, kNoNode);
    else if (partition.replicas.size() > 1 || registration.mayLack || directory != Directory::current)
      Elections::setLeader(partition, broker.id);
  }
};

}  // namespace

Elections::Edit comebackOf(const metadata::Image& image, const metadata::Broker& broker,
                           const BrokerRegistration& registration) {
  return Comeback{image, broker, registration};
}

}  // namespace mq::elections
