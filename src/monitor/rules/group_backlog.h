// Backlog: which partitions of a group lag, for how long, and who should read them. The rules about lag judge it. Pure.
#pragma once
#include <ranges>

#include "monitor/rules/group_evidence.h"

namespace mq::monitor {

using coordinator::MemberStatus;

// A consumer that commits every 5 s, as by default, leaves no record uncommitted for this long.
inline constexpr int64_t kPatienceMinMs = 10'000, kPatienceMaxMs = 300'000;
inline constexpr int64_t kBurstMs = 120'000;  // a backlog that is younger, and gone as soon, is no concern
inline constexpr size_t kLaggingShown = 3;

// A member, or all consumers that assign partitions themselves.
struct Reader {
  bool isFetching = false;
  std::optional<int64_t> commitIntervalMs;
  std::optional<int64_t> movedAgoMs;  // since any of its offsets has moved; nullopt: it has none
};

// A partition with records that the group has not committed.
struct Lagging {
  const TopicPartition* partition;
  const admin::PartitionLag* lag;
  const MemberStatus* owner;  // null: none
  int64_t records;            // without those that a consumer may have left out at its start
  int64_t waitingMs;          // of the oldest of them
  int64_t movedAgoMs;
  int64_t stalledMs;  // for how long an owner could have committed more, and has not
};
using LaggingList = std::vector<Lagging>;

// Records that the group reads again, because its offsets were reset or deleted.
struct Replay {
  const Event* reset;  // in the group's history
  int64_t records;     // between the present offsets and those before the reset
};
std::optional<Replay> replayOf(const GroupEvidence& group);  // of the reset that leaves the most to read again
Finding findingOfReplay(const GroupEvidence& group, const Replay& replay);

struct Backlog {
  explicit Backlog(const GroupEvidence& evidence);

  bool isShare() const { return status.type == GroupType::share; }
  const MemberStatus* ownerOf(const TopicPartition& partition) const;
  // For how long a record may stay uncommitted.
  int64_t patienceMsOf(const MemberStatus* owner) const;
  // Members subscribe to its topic, but the assignment has left it out.
  bool isPassedOver(const TopicPartition& partition) const;
  std::string lagText() const;
  std::vector<std::string> evidenceFor(const LaggingList& partitions) const;
  std::string seekToStart(const std::map<std::string, std::vector<int32_t>>& partitions) const;
  // Its partitions that hold records, but have no committed offset.
  std::map<std::string, std::vector<int32_t>> neverCommitted() const;
  // For a group without members.
  void adviseOnNeverCommitted(Finding& finding) const;

  const GroupEvidence& group;
  const coordinator::GroupStatus& status = group.status();
  const std::map<TopicPartition, const MemberStatus*> owners = group.view.owners();
  const std::map<TopicPartition, const coordinator::GroupPosition*> positions = group.view.positions();
  const LagPoint present = LagPoint::of(group.view.lags(), group.view.reading.time);
  const std::optional<LagRates> rates = group.curve.rates(present);
  // For how long a record may stay uncommitted while no consumer fetches.
  const int64_t patienceMs = std::clamp(2 * group.curve.usualPauseMs(), kPatienceMinMs, kPatienceMaxMs);
  const int64_t assignedMs = assignedForMs();
  const std::optional<Replay> replay = replayOf(group);
  std::map<const MemberStatus*, Reader> readers;  // only for look-ups
  std::vector<Lagging> blocked;                   // by an open transaction
  std::vector<Lagging> lagging;                   // the most records first

 private:
  // A rebalance or a new coordinator gives the members a new start. A classic rebalance stops all of them.
  int64_t assignedForMs() const;
  // A Fetch names no group, so the client id has to tell. Any client may be one that assigns partitions itself.
  bool mayFetch(const MemberStatus* member, const std::string& topic) const;
  void findReaders();
  void findLagging();

  mutable MapCursor<decltype(owners)> owner_{owners};
  MapCursor<decltype(positions)> position_{positions};
  MapCursor<const admin::Lags> lags_{group.view.lags()};
  MapCursor<const decltype(LagReading::offsets)> offsets_{group.view.reading.offsets};
  MapCursor<const GroupProgress> progress_{group.progress};
};

inline std::string recordsText(int64_t records) { return counted(static_cast<uint64_t>(records), "record"); }
void addPartitions(const LaggingList& partitions, std::vector<std::string>& evidence);
std::string partitionCommand(const TopicPartition& partition);

void explainOffsets(const Backlog& backlog, std::vector<Finding>& into);
bool explainAbsence(const Backlog& backlog, std::vector<Finding>& into);  // true: that explains the lag
void explainStalls(const Backlog& backlog, std::vector<Finding>& into);
void explainPace(const Backlog& backlog, std::vector<Finding>& into);

}  // namespace mq::monitor
