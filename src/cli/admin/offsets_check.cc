#include "cli/admin/offsets_check.h"

#include <algorithm>
#include <ranges>

#include "admin/plans/offset_changes.h"
#include "cli/client/config_admin.h"
#include "cli/client/offset_range.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"

namespace mq::cli {
namespace {

// OffsetCommit has no dry run. A commit for partition -1 meets the same access checks, and then fails as unknown.
void checkRightToCommit(Client& client, const std::string& group, const StoredOffsets& offsets) {
  constexpr int16_t kLastVersionWithNames = 9;
  wire::OffsetCommitRequest request;
  request.groupId = group;
  for (const auto& [at, stored] : offsets) {
    if (!request.topics.empty() && request.topics.back().name == at.topic) continue;
    request.topics.emplace_back().name = at.topic;
    request.topics.back().partitions.emplace_back().partitionIndex = -1;
  }
  const auto noError = [](const auto&) { return Error::none; };
  for (const auto& topic : client.callCoordinator(group, request, noError, kLastVersionWithNames).topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.errorCode == Error::groupAuthorizationFailed ||
          partition.errorCode == Error::topicAuthorizationFailed)
        failOnError(fmt::format("group {}, topic {}", quoteShort(group), quoteShort(topic.name)), partition.errorCode);
    }
  }
}

// A group gets its own check only if it names a topic first, or if its permission Read is in doubt.
void checkRightsToCommit(Client& client, const OffsetsByGroup& groups) {
  std::set<std::string> topics;
  std::vector<std::string> others;
  for (const auto& [group, offsets] : groups) {
    const size_t known = topics.size();
    for (const auto& entry : offsets) topics.insert(entry.first.topic);
    if (topics.size() == known) others.push_back(group);
  }
  const std::set<std::string> allowed = groupsKnownToAllowRead(client, others);
  std::vector<std::string> toCheck;
  std::ranges::set_difference(std::views::keys(groups), allowed, std::back_inserter(toCheck));
  client.forEach(toCheck, [&](const std::string& group) { checkRightToCommit(client, group, groups.at(group)); });
}

// None if the user may not read the broker's settings.
std::optional<int64_t> metadataLimitOf(Client& client, int32_t broker) try {
  return integerOf(brokerSetting(client, broker, "offset.metadata.max.bytes").value_or(""));
} catch (const CommandError& error) {
  if (error.exitCode != exitDenied) throw;
  return std::nullopt;
}

}  // namespace

void checkOffsets(Client& client, const OffsetsByGroup& groups) try {
  std::map<std::string, size_t> partitionCounts;
  for (const auto& [group, offsets] : groups)
    for (const auto& [at, stored] : offsets) partitionCounts[at.topic];
  client.forEach(partitionCounts, [&](auto& entry) {
    warnOfInvisibleEdge("the topic " + quoteShort(entry.first), entry.first);
    entry.second = partitionsOf(client, entry.first).size();
  });
  std::map<int32_t, std::optional<int64_t>> metadataLimits;  // by coordinator
  for (const auto& [group, offsets] : groups) {
    warnOfInvisibleEdge("the group " + quoteShort(group), group);
    for (const auto& [at, stored] : offsets) {
      const size_t bytes = stored.metadata ? stored.metadata->size() : 0;
      const int32_t broker = bytes > 0 ? client.coordinatorOf(group) : -1;
      if (bytes > 0 && !metadataLimits.contains(broker)) metadataLimits[broker] = metadataLimitOf(client, broker);
      const auto valid =
          admin::checkOffsetToSet({at, stored.offset, bytes}, partitionCounts[at.topic], metadataLimits[broker]);
      if (!valid) fail(exitCodeOf(valid.errorCode()), "group {}, {}", quoteShort(group), valid.failure().message);
    }
  }
  checkRightsToCommit(client, groups);
} catch (const CommandError& error) {
  fail(error.exitCode, "nothing was changed: {}", error.message);
}

}  // namespace mq::cli
