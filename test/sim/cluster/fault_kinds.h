// Kinds of faults that only some seeds draw, because all of them in each run would cost too much CPU.
// `mq_sim --fault NAME` chooses them instead of the seed.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace mq::sim {

enum class FaultKind : uint8_t {
  skew,
  rollback,
  reuse,
  expiry,
  crashAll,
  limits,
  scarcity,
  shards,
  damage,
  hang,
  share,
  tiered,
  tls,
  disks,
  caps,
  old,
  lines
};
using FaultKinds = std::set<FaultKind>;

struct FaultKindInfo {
  FaultKind kind;
  std::string_view name;
  uint32_t nodesMin;                  // smaller clusters do not draw it
  uint64_t oneIn;                     // of the seeds with enough nodes
  std::array<const char*, 16> marks;  // that the suite must see; null where there are fewer
};

inline constexpr FaultKindInfo kFaultKinds[] = {
    {FaultKind::skew, "skew", 2, 4, {"settings-differ", "settings-changed", "leader-stranded"}},
    {FaultKind::rollback,
     "rollback",
     3,
     3,
     {"backup-restored", "snapshot-restored", "voter-restored", "restored-while-all-down"}},
    {FaultKind::reuse, "reuse", 1, 6, {"name-reused"}},
    {FaultKind::expiry, "expiry", 1, 6, {"stayed-away", "tombstone-expired", "marker-expired"}},
    {FaultKind::crashAll, "crash-all", 2, 4, {"crash-all", "page-cache-lost"}},
    {FaultKind::limits, "limits", 1, 6, {"sequence-wrapped", "epoch-exhausted"}},
    {FaultKind::scarcity, "scarcity", 1, 6, {"no-descriptor", "large-request", "large-request-left"}},
    {FaultKind::shards, "shards", 1, 10, {"many-shards"}},
    {FaultKind::damage, "damage", 3, 4, {"batch-mended", "replica-refilled", "wiped-refilled"}},
    {FaultKind::tiered,
     "tiered",
     1,
     4,
     {"store-away", "store-full", "store-slow", "store-lost-response", "store-late-effect", "store-damaged-read",
      "tier-local-deleted", "tier-read", "tier-snapshot-read", "tier-paged", "tier-compacted", "tier-removed",
      "tier-purged", "tier-recalled", "twin-search"}},
    {FaultKind::tls, "tls", 2, 4, {"peer-tls-steps-differ", "peer-tls-required"}},
    {FaultKind::hang, "hang", 2, 5, {"disk-hung", "shard-hung", "broker-relieved"}},
    {FaultKind::share, "share", 1, 4, {"share-confirmed", "share-refused", "share-redelivered", "share-letters"}},
    {FaultKind::disks,
     "disks",
     1,
     5,
     {"move-accepted", "fault-near-commit", "disk-failed", "disk-filled", "disk-slowed", "disk-squeezed", "disk-paused",
      "disk-missing", "disks-swapped", "disk-drained", "disk-replaced", "disk-rolled-back"}},
    {FaultKind::caps, "caps", 1, 4, {"journal-left", "journal-rejoined"}},
    {FaultKind::old, "old", 1, 5, {"aged"}},
    {FaultKind::lines, "lines", 2, 6, {"line-capped"}},
};

// Coverage counters by name: how often a run went through something.
using Marks = std::map<std::string, uint64_t>;

}  // namespace mq::sim
