// Kinds of faults that only some seeds draw, because all of them in each run would cost too much CPU.
// `mq_sim --fault NAME` chooses them instead of the seed.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace mq::sim {

enum class FaultKind : uint8_t { skew, rollback, reuse, expiry, crashAll, limits, scarcity, shards };
using FaultKinds = std::set<FaultKind>;

struct FaultKindInfo {
  FaultKind kind;
  std::string_view name;
  uint32_t nodesMin;  // smaller clusters do not draw it
  uint64_t oneIn;     // of the seeds with enough nodes
};

inline constexpr FaultKindInfo kFaultKinds[] = {
    {FaultKind::skew, "skew", 2, 4},           // safety_settings.h
    {FaultKind::rollback, "rollback", 3, 3},   // rollback.h
    {FaultKind::reuse, "reuse", 1, 6},         // reused_name.h
    {FaultKind::expiry, "expiry", 1, 6},       // table.h, transactions.h, outages.h
    {FaultKind::crashAll, "crash-all", 2, 4},  // outages.h
    {FaultKind::limits, "limits", 1, 6},       // last_epoch.h, workload.h
    {FaultKind::scarcity, "scarcity", 1, 6},   // scarcity.h
    {FaultKind::shards, "shards", 1, 10},      // fleet.h
};

// Coverage counters by name: how often a run went through something.
using Marks = std::map<std::string, uint64_t>;

}  // namespace mq::sim
