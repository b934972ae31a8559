// OffsetFetch: one group up to version 7, any number from 8 on; topics by id from 10 on.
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
constexpr int64_t kUnlistedOffsetsMax = 16;  // a request for more is a listing, since each may have 4 KiB of metadata

using Asked = wire::OffsetFetchRequest;
using Answered = wire::OffsetFetchResponse;
using Group = Asked::OffsetFetchRequestGroup;
using Fetched = Answered::OffsetFetchResponseGroup;

Co<Fetched> fetchGroup(Request& request, Group asked, bool stable) {
  const admin::TopicsBy by = request.version >= kTopicIdsFrom ? admin::TopicsBy::id : admin::TopicsBy::name;
  return admin::fetchOffsets(request.server, request.session.principal, std::move(asked), by, stable);
}

bool asksForMany(const Asked& asked) {
  int64_t left = kUnlistedOffsetsMax;
  const auto exceeds = [&left](const auto& group) {
    return !group.topics || std::ranges::any_of(*group.topics, [&left](const auto& topic) {
      return (left -= std::ssize(topic.partitionIndexes)) < 0;
    });
  };
  return exceeds(asked) || std::ranges::any_of(asked.groups, exceeds);
}

// A member's fetch waits for the latest records of its group. It must not keep the listings of others waiting
// meanwhile.
kj::Promise<void> whenGroupIsCommitted(Request& request, const Asked& asked) {
  if (!asked.topics || (!asked.groups.empty() && !asked.groups.front().topics)) return kj::READY_NOW;
  Group nothing;
  nothing.groupId = asked.groups.empty() ? asked.groupId : asked.groups.front().groupId;
  nothing.topics.emplace();
  return fetchGroup(request, std::move(nothing), false).ignoreResult();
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
  if (asksForMany(asked)) {
    co_await whenGroupIsCommitted(request, asked);
    co_await admitListing(request);
  }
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
