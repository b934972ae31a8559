// OffsetFetch: one group up to version 7, any number from 8 on; topics by id from 10 on.
#include "admin/coordinators.h"
#include "admin/groups.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/text.h"

namespace mq::kafka {

namespace {

constexpr int16_t kGroupErrorFrom = 2;
constexpr int16_t kLongMetadataFrom = 6;
constexpr int16_t kManyGroupsFrom = 8;
constexpr int16_t kTopicIdsFrom = 10;
constexpr int64_t kNoOffset = -1;
constexpr uint64_t kUnlistedBytesMax = 64_KiB;  // a larger response is a listing
constexpr uint64_t kScannedBytesMax = 256_KiB;  // of a group's offsets
constexpr uint64_t kOffsetBytesMax = 4_KiB;     // with its metadata, by default

using Asked = wire::OffsetFetchRequest;
using Answered = wire::OffsetFetchResponse;
using Group = Asked::OffsetFetchRequestGroup;
using Fetched = Answered::OffsetFetchResponseGroup;

Co<Fetched> fetchGroup(Request& request, Group asked, bool stable) {
  const admin::TopicsBy by = request.version >= kTopicIdsFrom ? admin::TopicsBy::id : admin::TopicsBy::name;
  return admin::fetchOffsets(request.server, request.session.principal, std::move(asked), by, stable);
}

// None: it asks for all offsets.
std::optional<uint64_t> namedOffsets(const auto& group) {
  if (!group.topics) return std::nullopt;
  uint64_t count = 0;
  for (const auto& topic : *group.topics) count += topic.partitionIndexes.size();
  return count;
}

bool asksForMany(const Asked& asked) {
  uint64_t count = namedOffsets(asked).value_or(UINT32_MAX);
  for (const Group& group : asked.groups) count += namedOffsets(group).value_or(UINT32_MAX);
  return count * kOffsetBytesMax > kUnlistedBytesMax;
}

// An upper bound for the group's part of the response.
Co<uint64_t> responseBytesOf(Request& request, const auto& group) {
  if (!request.server.allows(request.session.principal,
                             security::onGroup(security::Operation::describe, group.groupId)))
    co_return 0;
  auto measure = [id = group.groupId, named = namedOffsets(group)](auto& groups, const auto&, auto answer,
                                                                   auto& effects) {
    using coordinator::CommittedOffsets;
    const CommittedOffsets* offsets = groups.committedOffsets(id);
    const uint64_t all = offsets != nullptr ? offsets->bytes() : 0;
    if (!named || all > kScannedBytesMax) return effects.answer(std::move(answer), all);
    uint64_t largest = CommittedOffsets::bytesOf("");
    if (offsets != nullptr) {
      for (const auto& [name, topic] : offsets->topics())
        for (const auto& entry : topic.entries)
          largest = std::max(largest, CommittedOffsets::bytesOf(entry.metadataText()));
    }
    effects.answer(std::move(answer), *named * largest);
  };
  const Result<uint64_t> bytes =
      co_await admin::atCoordinator<uint64_t>(request.server, group.groupId, std::move(measure));
  co_return bytes.value_or(kScannedBytesMax);
}

// A fetch waits for the latest records of its groups, and as a listing it keeps the others waiting meanwhile. So the
// coordinators are asked first how large the response can be.
Co<void> admitIfLarge(Request& request, const Asked& asked) {
  uint64_t bytes = asked.groups.size() * 1_KiB;
  if (asked.groups.empty()) bytes = co_await responseBytesOf(request, asked);
  for (const Group& group : asked.groups)
    if (bytes <= kUnlistedBytesMax) bytes += co_await responseBytesOf(request, group);
  if (bytes > kUnlistedBytesMax) co_await admitListing(request);
}

// The form of versions 1 to 7.
Answered single(const Request& request, const Asked& asked, Fetched&& fetched) {
  Answered response;
  if (fetched.errorCode != Error::none) {
    if (request.version >= kGroupErrorFrom) {
      response.errorCode = fetched.errorCode;
      return response;
    }
    for (const auto& topic : *asked.topics) {
      auto& told = response.topics.emplace_back();
      told.name = topic.name;
      for (int32_t partition : topic.partitionIndexes) {
        told.partitions.push_back({.partitionIndex = partition,
                                   .committedOffset = kNoOffset,
                                   .metadata = "",
                                   .errorCode = fetched.errorCode});
      }
    }
    return response;
  }
  for (auto& topic : fetched.topics) {
    auto& told = response.topics.emplace_back();
    told.name = std::move(topic.name);
    for (auto& partition : topic.partitions) {
      // Stored metadata can be longer than a string of this version.
      if (request.version < kLongMetadataFrom && partition.metadata &&
          partition.metadata->size() > wire::kStringBytesMax) {
        partition = {.partitionIndex = partition.partitionIndex,
                     .committedOffset = kNoOffset,
                     .metadata = "",
                     .errorCode = Error::offsetMetadataTooLarge};
      }
      told.partitions.push_back({.partitionIndex = partition.partitionIndex,
                                 .committedOffset = partition.committedOffset,
                                 .committedLeaderEpoch = partition.committedLeaderEpoch,
                                 .metadata = std::move(partition.metadata),
                                 .errorCode = partition.errorCode});
    }
  }
  return response;
}

}  // namespace

Co<Answered> offsetFetch(Request& request, Asked asked) {
  if (asksForMany(asked)) co_await admitIfLarge(request, asked);
  if (request.version < kManyGroupsFrom) {
    Group group;
    group.groupId = asked.groupId;
    if (asked.topics) {
      group.topics.emplace();
      for (const auto& topic : *asked.topics)
        group.topics->push_back({.name = topic.name, .partitionIndexes = topic.partitionIndexes});
    } else {
      group.topics.reset();
    }
    auto fetched = co_await fetchGroup(request, std::move(group), asked.requireStable);
    co_return single(request, asked, std::move(fetched));
  }
  std::vector<Co<Fetched>> fetches;
  std::set<std::string> whole;  // groups of which all offsets are asked for
  std::erase_if(asked.groups, [&](const Group& group) { return !group.topics && !whole.insert(group.groupId).second; });
  for (auto& group : asked.groups) fetches.push_back(fetchGroup(request, std::move(group), asked.requireStable));
  Answered response;
  for (auto& fetch : fetches) response.groups.push_back(co_await fetch);
  co_return response;
}

}  // namespace mq::kafka
