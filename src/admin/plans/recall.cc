#include "admin/plans/recall.h"

#include <algorithm>

#include "base/wording.h"

namespace mq::admin {

Recall planRecall(const std::vector<wire::TierResponse::TierPartition>& rows) {
  if (rows.empty()) return {};
  uint64_t bytes = 0;
  size_t complete = 0;
  int64_t offsetsLeft = 0;
  std::string reason;
  for (const auto& row : rows) {
    bytes += static_cast<uint64_t>(row.tieredBytes);
    // Only the leader knows that no upload is under way any more.
    if (row.start >= row.tieredEnd && row.state == "recalled") {
      ++complete;
      continue;
    }
    offsetsLeft += std::max<int64_t>((row.localStart < 0 ? row.tieredEnd : row.localStart) - row.start, 0);
    if (reason.empty() && (!row.problem.empty() || row.leader < 0)) {
      reason = fmt::format("; partition {}: {}", row.partition, row.leader < 0 ? "it has no leader" : row.problem);
    }
  }
  if (complete == rows.size())
    return {{{"remote.storage.enable", "false"}, {"remote.log.recall", std::nullopt}}, "", bytes};
  auto progress = fmt::format("recalled {} of {}; the leaders lack {}{}", complete, counted(rows.size(), "partition"),
                              counted(static_cast<uint64_t>(offsetsLeft), "offset"), reason);
  return {{{"remote.log.recall", "true"}}, std::move(progress), bytes};
}

}  // namespace mq::admin
