#include "monitor/rules/disk_limit.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/wording.h"

namespace mq::monitor {
namespace {

constexpr double kNamedFromShare = 0.03;

// In the order of DiskWork.
constexpr std::string_view kDiskUsers[kDiskWorkCount] = {"the journal",
                                                         "syncs of segments",
                                                         "write-back of segments",
                                                         "reads of old records",
                                                         "copies of replicas",
                                                         "compaction",
                                                         "uploads",
                                                         "scrubbing"};

std::string perSecond(double bytes) { return humanBytes(static_cast<uint64_t>(bytes)) + "/s"; }

}  // namespace

Finding describeDiskLimit(NodeId broker, const std::string& path, const DiskFigures& disk,
                          const std::vector<Holder>& writers) {
  const bool isBytes = disk.limit == DiskLimit::bytes;
  double bytes = 0, operations = 0;
  std::vector<std::pair<double, size_t>> users;  // by what they take of the limit
  for (size_t work = 0; work < kDiskWorkCount; ++work) {
    const DiskFigures::Use& use = disk.uses[work];
    bytes += use.bytesPerSecond;
    operations += use.operationsPerSecond;
    users.emplace_back(isBytes ? use.bytesPerSecond : use.operationsPerSecond, work);
  }
  std::ranges::sort(users, std::greater());
  const double total = std::max(isBytes ? bytes : operations, 1.0);

  Finding text;
  text.summary = fmt::format("the disk {}of broker {} is at its limit of {}", path.empty() ? "" : path + " ", broker,
                             isBytes ? "throughput" : "operations per second");
  text.evidence.push_back(fmt::format("The disk moves about {} in {:.0f} operations per second, and each takes {} ms.",
                                      perSecond(bytes), operations, disk.roundTrip / 1ms));
  std::vector<std::string> shares, topics;
  for (const auto& [amount, work] : users) {
    if (amount >= kNamedFromShare * total)
      shares.push_back(fmt::format("{} {:.0f}%", kDiskUsers[work], 100 * amount / total));
  }
  text.evidence.push_back(fmt::format("Its users: {}.", fmt::join(shares, ", ")));
  for (const Holder& writer : writers)
    topics.push_back(fmt::format("{} {}", writer.label, perSecond(static_cast<double>(writer.amount))));
  if (!topics.empty()) text.evidence.push_back(fmt::format("The broker stores most for {}.", fmt::join(topics, ", ")));
  return text;
}

}  // namespace mq::monitor
