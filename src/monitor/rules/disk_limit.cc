#include "monitor/rules/disk_limit.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/wording.h"

namespace mq::monitor {
namespace {

constexpr double kNamedFromShare = 0.03, kAdvisedFromShare = 0.2;

struct DiskUser {
  std::string_view name;
  std::string_view advice = {};
};
// In the order of DiskWork.
constexpr DiskUser kDiskUsers[kDiskWorkCount] = {
    {"the journal"},
    {"syncs of segments"},
    {"write-back of segments"},
    {"reads of old records",
     "A consumer or follower reads records that have left the page cache. Find it with mq group list, and limit it "
     "with a quota (consumer_byte_rate) if it may be slower."},
    {"copies of replicas",
     "To slow copies down, throttle the reassignment, or lower replica.alter.log.dirs.io.max.bytes.per.second."},
    {"compaction", "To slow compaction down, lower log.cleaner.io.max.bytes.per.second."},
    {"uploads", "To slow uploads down, lower remote.log.manager.copy.max.bytes.per.second."},
    {"scrubbing", "To slow scrubbing down, lower log.scrub.bytes.per.second."},
};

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
  std::vector<std::string> shares, topics, advice;
  for (const auto& [amount, work] : users) {
    if (amount >= kNamedFromShare * total)
      shares.push_back(fmt::format("{} {:.0f}%", kDiskUsers[work].name, 100 * amount / total));
    if (amount >= kAdvisedFromShare * total && !kDiskUsers[work].advice.empty())
      advice.emplace_back(kDiskUsers[work].advice);
  }
  text.evidence.push_back(fmt::format("Its users: {}.", fmt::join(shares, ", ")));
  for (const Holder& writer : writers)
    topics.push_back(fmt::format("{} {}", writer.label, perSecond(static_cast<double>(writer.amount))));
  if (!topics.empty()) text.evidence.push_back(fmt::format("The broker stores most for {}.", fmt::join(topics, ", ")));
  text.evidence.insert(text.evidence.end(), advice.begin(), advice.end());
  text.evidence.emplace_back(
      isBytes
          ? "Give the volume more throughput, add a disk or a broker, or store fewer bytes with compression.type=zstd."
          : "Give the volume more IOPS, or let producers send larger batches (linger.ms, batch.size) to fewer "
            "partitions. Leave the journal on (log.journal.bytes).");
  return text;
}

}  // namespace mq::monitor
