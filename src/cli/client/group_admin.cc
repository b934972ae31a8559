#include "cli/client/group_admin.h"

#include <algorithm>

#include <kj/common.h>

#include "admin/group_members.h"
#include "admin/plans/offsets.h"
#include "base/escape.h"
#include "base/group_kinds.h"
#include "cli/client/failover.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "formats/json_error.h"
#include "formats/json_tree.h"
#include "metadata/acl.h"
#include "wire/consumer_group_describe_request.h"
#include "wire/consumer_group_describe_response.h"
#include "wire/consumer_protocol_assignment.h"
#include "wire/consumer_protocol_subscription.h"
#include "wire/describe_groups_request.h"
#include "wire/framing.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"
#include "wire/share_group_describe_request.h"
#include "wire/share_group_describe_response.h"
#include "wire/streams_group_describe_request.h"
#include "wire/streams_group_describe_response.h"

namespace mq::cli {
namespace {

constexpr int16_t kNotFoundFrom = 6;           // DescribeGroups; before, a group that is not there is "Dead"
constexpr int16_t kFetchNamesLast = 9;         // OffsetFetch and OffsetCommit: from 10 on topics have ids
constexpr int16_t kFetchGroupsFrom = 8;        // OffsetFetch
constexpr size_t kCommitPartitionsMax = 5000;  // in one request

constexpr auto kErrorOfGroup = [](auto& all) { return all.groups.empty() ? Error::none : all.groups[0].errorCode; };

GroupView classicView(const std::string& name, wire::DescribeGroupsResponse::DescribedGroup&& told) {
  GroupView view{.name = name, .state = told.groupState, .type = "classic", .protocol = told.protocolData};
  view.protocolType = told.protocolType;
  view.historySinceMs = told.historySinceMs;
  view.history = std::move(told.history);
  for (const auto& member : told.members) {
    GroupMember& row = view.members.emplace_back();
    row.id = member.memberId;
    row.instance = member.groupInstanceId;
    row.clientId = member.clientId;
    row.host = member.clientHost;
    // The clients' own: the broker has not looked at it, and other kinds of groups put other things there.
    if (told.protocolType != "consumer" || member.memberAssignment.empty()) continue;
    if (const auto subscription = wire::decodeVersioned<wire::ConsumerProtocolSubscription>(member.memberMetadata))
      view.subscribed.insert(subscription->topics.begin(), subscription->topics.end());
    auto assignment = wire::decodeVersioned<wire::ConsumerProtocolAssignment>(member.memberAssignment);
    if (!assignment) continue;
    for (const auto& topic : assignment->assignedPartitions) {
      auto& list = row.assigned[topic.topic];
      list.insert(list.end(), topic.partitions.begin(), topic.partitions.end());
    }
  }
  return view;
}

void addAssigned(Client&, const auto& group, GroupView& view) {
  for (size_t i = 0; i < group.members.size(); ++i) {
    view.subscribed.insert(group.members[i].subscribedTopicNames.begin(), group.members[i].subscribedTopicNames.end());
    for (const auto& topic : group.members[i].assignment.topicPartitions)
      view.members[i].assigned[topic.topicName] = topic.partitions;
  }
}

// An active task reads its partition of each source topic that has so many.
void addAssigned(Client& client, const wire::StreamsGroupDescribeResponse::DescribedGroup& group, GroupView& view) {
  if (group.members.empty() || !group.topology || !group.topology->subtopologies) return;
  std::multimap<std::string, std::string> readers;  // the subtopologies of each topic
  for (const auto& part : *group.topology->subtopologies) {
    for (const std::string& name : part.sourceTopics) readers.emplace(name, part.subtopologyId);
    for (const auto& topic : part.repartitionSourceTopics) readers.emplace(topic.name, part.subtopologyId);
  }
  std::vector<std::string> names;
  for (auto at = readers.begin(); at != readers.end(); at = readers.upper_bound(at->first)) names.push_back(at->first);
  const wire::MetadataResponse known = client.metadata(&names);
  std::map<std::string, std::map<std::string, size_t>> sources;  // their partition counts, by subtopology
  for (const auto& topic : known.topics) {
    for (auto [at, end] = readers.equal_range(topic.name.value_or("")); at != end; ++at)
      sources[at->second][at->first] = topic.partitions.size();
  }
  for (size_t i = 0; i < group.members.size(); ++i) {
    for (const auto& tasks : group.members[i].assignment.activeTasks) {
      for (const auto& [topic, count] : sources[tasks.subtopologyId])
        for (const int32_t partition : tasks.partitions)
          if (static_cast<size_t>(partition) < count) view.members[i].assigned[topic].push_back(partition);
    }
  }
}

// A group of a type that DescribeGroups does not know.
template <class Request>
std::optional<GroupView> findGroupOfType(Client& client, const std::string& name, const char* type, bool withHistory) {
  int32_t coordinator = client.coordinatorOf(name);
  if (client.versionOf<Request>(coordinator) < 0) return std::nullopt;
  auto response =
      client.callCoordinator(name, Request{.groupIds = {name}, .includeHistory = withHistory}, kErrorOfGroup);
  if (response.groups.empty()) return std::nullopt;
  const auto& told = response.groups[0];
  if (told.errorCode == Error::groupIdNotFound || told.errorCode == Error::unsupportedVersion) return std::nullopt;
  failOnError("group " + quoteShort(name), told.errorCode, told.errorMessage);
  GroupView view{
      .name = name, .state = told.groupState, .type = type, .protocol = std::optional(told.assignorName).value_or("")};
  view.protocolType = type;
  view.coordinator = coordinator;
  view.historySinceMs = told.historySinceMs;
  for (const auto& rebalance : told.history) {
    view.history.push_back({.beganMs = rebalance.beganMs,
                            .endedMs = rebalance.endedMs,
                            .generation = rebalance.generation,
                            .members = rebalance.members,
                            .reason = rebalance.reason});
  }
  for (const auto& member : told.members) {
    GroupMember& row = view.members.emplace_back();
    row.id = member.memberId;
    if constexpr (requires { member.instanceId; }) row.instance = member.instanceId;
    row.clientId = member.clientId;
    row.host = member.clientHost;
  }
  addAssigned(client, told, view);
  return view;
}

void sortView(GroupView& view) {
  std::sort(view.members.begin(), view.members.end(), [](auto& a, auto& b) { return a.id < b.id; });
  for (GroupMember& member : view.members) {
    for (auto& [topic, partitions] : member.assigned) std::sort(partitions.begin(), partitions.end());
  }
}

std::vector<ListedGroup> listGroupsOnce(Client& client) {
  std::vector<ListedGroup> groups;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    // Each lists those that it coordinates.
    auto response = client.call(wire::ListGroupsRequest{}, broker.nodeId);
    if (response.errorCode != Error::none)
      failOrRetry(fmt::format("cannot list the groups of {}", client.where()), response.errorCode);
    for (auto& group : response.groups) {
      groups.push_back({.name = std::move(group.groupId),
                        .state = std::move(group.groupState),
                        .type = std::move(group.groupType),
                        .protocolType = std::move(group.protocolType)});
    }
  });
  std::sort(groups.begin(), groups.end(), [](auto& a, auto& b) { return a.name < b.name; });
  return groups;
}

using GroupNames = std::vector<std::string>;
constexpr size_t kGroupsPerRequest = 100;

// The coordinator and the groups of each request. Leaves out a group whose coordinator is not known yet.
std::vector<std::pair<int32_t, GroupNames>> requestsByCoordinator(const Client& client, const GroupNames& names) {
  std::map<int32_t, GroupNames> byCoordinator;
  for (const std::string& name : names)
    if (const auto coordinator = client.knownCoordinatorOf(name)) byCoordinator[*coordinator].push_back(name);
  std::vector<std::pair<int32_t, GroupNames>> requests;
  for (const auto& [coordinator, groups] : byCoordinator)
    for (GroupNames& chunk : inChunks(groups, kGroupsPerRequest)) requests.emplace_back(coordinator, std::move(chunk));
  return requests;
}

template <class Request>
Request requestAbout(const GroupNames& names) {
  Request request;
  if constexpr (std::is_same_v<Request, wire::OffsetFetchRequest>) {
    for (const std::string& name : names) request.groups.push_back({.groupId = name, .topics = std::nullopt});
  } else if constexpr (std::is_same_v<Request, wire::DescribeGroupsRequest>) {
    request.groups = names;
  } else {
    request.groupIds = names;
  }
  return request;
}

// Hands each group's part of the responses to the client. Returns the groups that this type of request does not find.
template <class Request>
GroupNames prefetch(Client& client, const GroupNames& names, int16_t versionMin = 0,
                    int16_t versionMax = Request::kVersionMax) {
  GroupNames missing;
  client.forEach(requestsByCoordinator(client, names), [&](const auto& request) {
    const auto& [coordinator, groups] = request;
    if (client.versionOf(Request::kApiKey, versionMin, versionMax, coordinator) < 0)
      return void(missing.insert(missing.end(), groups.begin(), groups.end()));
    for (auto response = client.call(requestAbout<Request>(groups), coordinator, versionMax);
         auto& group : response.groups) {
      bool isMissing = group.errorCode == Error::groupIdNotFound || group.errorCode == Error::unsupportedVersion;
      if constexpr (std::is_same_v<Request, wire::DescribeGroupsRequest>) {
        isMissing |= group.groupState == kafkaName(GroupState::dead);
        for (auto& member : group.members) {  // these are views into the connection's buffer
          member.memberMetadata = wire::Blob::copyOf(member.memberMetadata.view());
          member.memberAssignment = wire::Blob::copyOf(member.memberAssignment.view());
        }
      }
      const std::string name = group.groupId;
      if (isMissing) missing.push_back(name);
      typename Request::Response own;
      own.groups.push_back(std::move(group));
      client.addPrefetched(Request::kApiKey, name, std::move(own));
    }
  });
  return missing;
}

void prefetchGroups(Client& client, const GroupNames& names, Prefetch what) try {
  client.forEach(inChunks(names, kGroupsPerRequest), [&](const GroupNames& chunk) { client.findCoordinators(chunk); });
  if (what == Prefetch::viewsAndOffsets) {
    GroupNames missing = prefetch<wire::DescribeGroupsRequest>(client, names);
    missing = prefetch<wire::ConsumerGroupDescribeRequest>(client, missing);
    missing = prefetch<wire::StreamsGroupDescribeRequest>(client, missing);
    prefetch<wire::ShareGroupDescribeRequest>(client, missing);
  }
  prefetch<wire::OffsetFetchRequest>(client, names, kFetchGroupsFrom, kFetchNamesLast);
} catch (const TransientError&) {
  if (Interrupts::any()) throw;
  client.forgetCoordinators();  // the requests for single groups wait for the failover
}

}  // namespace

std::vector<GroupNames> inChunks(const GroupNames& names, size_t sizeMax) {
  std::vector<GroupNames> chunks((names.size() + sizeMax - 1) / sizeMax);
  for (size_t i = 0; i < names.size(); ++i) chunks[i / sizeMax].push_back(names[i]);
  return chunks;
}

void forEachGroup(Client& client, const std::vector<std::string>& names, Prefetch what,
                  const std::function<void(const std::string&)>& each) {
  for (const GroupNames& chunk : inChunks(names, kGroupsAtOnce)) {
    KJ_DEFER(client.dropPrefetched());
    if (chunk.size() > 1) prefetchGroups(client, chunk, what);
    client.forEach(chunk, each);
  }
}

std::set<std::string> groupsKnownToAllowRead(Client& client, const std::vector<std::string>& names) try {
  using Request = wire::DescribeGroupsRequest;
  constexpr int16_t kOperationsFrom = 3, kLast = kNotFoundFrom - 1;  // these tell the operations of a missing group too
  constexpr int32_t kReadBit = 1 << static_cast<int>(metadata::AclOperation::read);
  std::set<std::string> allowed;
  client.forEach(requestsByCoordinator(client, names), [&](const auto& request) {
    const auto& [coordinator, groups] = request;
    if (client.versionOf(Request::kApiKey, kOperationsFrom, kLast, coordinator) < 0) return;
    const auto response =
        client.call(Request{.groups = groups, .includeAuthorizedOperations = true}, coordinator, kLast);
    for (const auto& group : response.groups)
      if (group.errorCode == Error::none && (group.authorizedOperations & kReadBit) != 0) allowed.insert(group.groupId);
  });
  return allowed;
} catch (const TransientError&) {
  if (Interrupts::any()) throw;
  return {};
}

std::vector<ListedGroup> listGroups(Client& client) {
  return retryDuringFailover(client, [&] { return listGroupsOnce(client); });
}

std::optional<GroupView> findGroup(Client& client, const std::string& name, bool withHistory) {
  using Request = wire::DescribeGroupsRequest;
  Request request{.groups = {name}};
  int32_t coordinator = client.coordinatorOf(name);
  int16_t version = client.versionOf<Request>(coordinator);
  request.includeHistory = withHistory && version >= 5;
  auto response = client.callCoordinator(name, request, kErrorOfGroup);
  if (response.groups.empty()) return std::nullopt;
  auto& told = response.groups[0];
  bool isThere = version >= kNotFoundFrom ? told.errorCode != Error::groupIdNotFound
                                          : told.groupState != kafkaName(GroupState::dead);
  std::optional<GroupView> view;
  if (!isThere) {
    view = findGroupOfType<wire::ConsumerGroupDescribeRequest>(client, name, "consumer", withHistory);
    if (!view) view = findGroupOfType<wire::StreamsGroupDescribeRequest>(client, name, "streams", withHistory);
    if (!view) view = findGroupOfType<wire::ShareGroupDescribeRequest>(client, name, "share", withHistory);
    if (!view) return std::nullopt;
  } else {
    failOnError("group " + quoteShort(name), told.errorCode, told.errorMessage);
    view = classicView(name, std::move(told));
    view->coordinator = client.coordinatorOf(name);
  }
  sortView(*view);
  return view;
}

GroupView describeGroup(Client& client, const std::string& name, bool withHistory) {
  auto found = findGroup(client, name, withHistory);
  if (!found) noSuchGroup(client, name);
  return std::move(*found);
}

void noSuchGroup(const Client& client, const std::string& name) {
  fail(exitNotFound, "group {} does not exist on {} ({} {}); list the groups with: {}", quoteShort(name),
       client.where(), kafkaName(Error::groupIdNotFound), static_cast<int>(Error::groupIdNotFound),
       client.suggest("group list"));
}

StoredOffsets storedOffsets(Client& client, const std::string& group, const std::set<TopicPartition>& toRead) {
  using Request = wire::OffsetFetchRequest;
  Request request;
  int16_t version =
      client.versionOf(Request::kApiKey, Request::kVersionMin, kFetchNamesLast, client.coordinatorOf(group));
  constexpr int16_t kStableFrom = 7;
  request.requireStable = !toRead.empty() && version >= kStableFrom;
  const auto name = [&](auto& topics) {
    topics.reset();
    for (const TopicPartition& at : toRead)
      topicEntry(topics ? *topics : topics.emplace(), at.topic).partitionIndexes.push_back(at.partition);
  };
  if (version >= kFetchGroupsFrom) {
    auto& asked = request.groups.emplace_back();
    asked.groupId = group;
    name(asked.topics);
  } else {
    request.groupId = group;
    name(request.topics);
  }
  auto response = client.callCoordinator(
      group, request,
      [](const auto& answer) { return answer.groups.empty() ? answer.errorCode : answer.groups[0].errorCode; },
      kFetchNamesLast);
  Error error = response.groups.empty() ? response.errorCode : response.groups[0].errorCode;
  StoredOffsets stored;
  if (error == Error::groupIdNotFound) return stored;
  failOnError("cannot fetch the offsets of group " + quoteShort(group), error);
  auto take = [&](const auto& topics) {
    for (const auto& topic : topics) {
      for (const auto& partition : topic.partitions) {
        TopicPartition at{topic.name, partition.partitionIndex};
        if (partition.errorCode == Error::unstableOffsetCommit)
          stored[at] = {.offset = kPendingOffset};
        else
          failOnError(fmt::format("group {}, {}", quoteShort(group), at), partition.errorCode);
        if (partition.committedOffset < 0) continue;
        stored[at] = {.offset = partition.committedOffset,
                      .leaderEpoch = partition.committedLeaderEpoch,
                      .metadata = partition.metadata};
      }
    }
  };
  response.groups.empty() ? take(response.topics) : take(response.groups[0].topics);
  return stored;
}

std::vector<admin::PartitionsByTopic> partitionsOfGroups(Client& client, const std::vector<GroupWithOffsets>& groups) {
  std::vector<admin::PartitionsByTopic> all;
  std::set<std::string> inUse, subscribed;
  for (const auto& [group, stored] : groups) {
    admin::PartitionsByTopic& named = all.emplace_back();
    for (const auto& entry : stored) named[entry.first.topic].push_back(entry.first.partition);
    for (const GroupMember& member : group.members)
      for (const auto& [topic, assigned] : member.assigned)
        std::ranges::copy(assigned, std::back_inserter(named[topic]));
    for (const auto& entry : named)
      if (entry.first.size() <= kTopicNameBytesMax) inUse.insert(entry.first);
    for (const std::string& topic : group.subscribed) named.try_emplace(*subscribed.insert(topic).first);
  }
  std::optional<std::map<std::string, int32_t>> counts;
  const auto countOf = [&](const std::string& name) {
    if (!counts) {
      counts.emplace();
      // A subscribed topic may be missing or hidden, and a request for it by name would count as a client's error.
      const std::vector<std::string> names(inUse.begin(), inUse.end());
      const auto response = client.metadata(std::ranges::includes(inUse, subscribed) ? &names : nullptr);
      for (const auto& topic : response.topics)
        (*counts)[topic.name.value_or("")] = static_cast<int32_t>(topic.partitions.size());
    }
    return (*counts)[name];
  };
  for (size_t i = 0; i < all.size(); ++i)
    all[i] = admin::partitionsOfGroup(std::move(all[i]), groups[i].view.protocolType, countOf);
  return all;
}

StoredOffsets storeOffsets(Client& client, const std::string& group, const StoredOffsets& offsets, Outcome& outcome) {
  StoredOffsets done;
  for (auto at = offsets.begin(); at != offsets.end();) {
    wire::OffsetCommitRequest request;
    request.groupId = group;
    for (size_t count = 0; at != offsets.end() && count < kCommitPartitionsMax; ++at, ++count) {
      auto& partition = topicEntry(request.topics, at->first.topic).partitions.emplace_back();
      partition.partitionIndex = at->first.partition;
      partition.committedOffset = at->second.offset;
      partition.committedLeaderEpoch = at->second.leaderEpoch;
      partition.committedMetadata = at->second.metadata;
    }
    auto response = client.callCoordinator(
        group, request,
        [](const auto& answer) {
          return answer.topics.empty() || answer.topics[0].partitions.empty()
                     ? Error::none
                     : answer.topics[0].partitions[0].errorCode;
        },
        kFetchNamesLast);
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        TopicPartition where{topic.name, partition.partitionIndex};
        outcome.add(fmt::format("group {}, {}", quoteShort(group), fmt::to_string(where)), partition.errorCode,
                    std::nullopt);
        auto asked = offsets.find(where);
        if (partition.errorCode == Error::none && asked != offsets.end()) done.insert(*asked);
      }
    }
  }
  return done;
}

void refuseMembers(const GroupView& group, std::string_view doing) {
  const auto idle = admin::checkNoMembers({group.name, admin::namesOfMembers(group.members)}, doing);
  if (!idle) throw CommandError{exitConflict, idle.failure().message};
}

TopicSelection parseSelection(std::string_view text, std::string_view where) {
  TopicSelection selection;
  size_t colon = text.find(':');
  selection.topic = std::string(text.substr(0, colon));
  auto refuse = [&] { fail(exitUsage, "{} takes TOPIC or TOPIC:0,3, not {}", where, quoteShort(text)); };
  if (checkedTopicName(selection.topic).empty()) refuse();
  if (colon == std::string_view::npos) return selection;
  for (const std::string& word : splitAt(text.substr(colon + 1), ',')) {
    const auto partition = naturalOf<int32_t>(word);
    if (!partition) refuse();
    selection.partitions.push_back(*partition);
  }
  return selection;
}

std::pair<TopicSelection, std::string> parseTarget(std::string_view text) {
  size_t equals = text.find('=');
  if (equals == std::string_view::npos || equals + 1 == text.size())
    fail(exitUsage, "invalid target {}; expected TOPIC=POINT or TOPIC:0,3=POINT", quoteShort(text));
  return {parseSelection(text.substr(0, equals), "the part before '='"), std::string(text.substr(equals + 1))};
}

void appendOffsetLine(std::string& into, std::string_view group, const TopicPartition& at, const StoredOffset& stored) {
  OutputJson line = {{"group", group}, {"topic", at.topic}, {"partition", at.partition}, {"offset", stored.offset}};
  if (stored.leaderEpoch >= 0) line["leaderEpoch"] = stored.leaderEpoch;
  line["metadata"] = jsonOrNull(stored.metadata);
  into += jsonLine(std::move(line));
}

Result<OffsetLine> parseOffsetLine(std::string_view text) {
  using Json = nlohmann::json;
  Json json = formats::parseOrDiscard(text);
  if (json.is_discarded()) return Failure(Error::invalidRequest, whyNotJsonLine(text));
  if (!json.is_object()) return Failure(Error::invalidRequest, "not a JSON object");
  OffsetLine line;
  std::string wrong;
  auto bytes = [&](const char* field, std::optional<std::string>* into) {
    auto at = json.find(field);
    if (at == json.end() || at->is_null()) return;
    *into = bytesOfJson(*at);
    if (!*into)
      wrong = fmt::format("\"{}\" {}", field, at->contains("base64") ? "is not valid base64" : "must be a string");
  };
  auto number = [&](const char* field, int64_t low, int64_t high, bool required, int64_t otherwise) {
    auto at = json.find(field);
    if (at == json.end() || at->is_null()) {
      if (required) wrong = fmt::format("\"{}\" is missing", field);
      return otherwise;
    }
    bool isWhole = at->is_number_integer() && !(at->is_number_unsigned() && at->get<uint64_t>() > INT64_MAX);
    int64_t value = isWhole ? at->get<int64_t>() : 0;
    if (!isWhole || value < low || value > high)
      wrong = fmt::format("\"{}\" must be a whole number from {} to {}", field, low, high);
    return value;
  };
  std::optional<std::string> topic;
  bytes("group", &line.group);
  bytes("topic", &topic);
  if (wrong.empty() && (!topic || topic->empty())) wrong = "\"topic\" is missing";
  line.at.topic = topic.value_or("");
  line.at.partition = static_cast<int32_t>(number("partition", 0, INT32_MAX, true, 0));
  line.stored.offset = number("offset", 0, INT64_MAX, true, 0);
  line.stored.leaderEpoch = static_cast<int32_t>(number("leaderEpoch", -1, INT32_MAX, false, -1));
  if (json.contains("metadata")) line.stored.metadata.reset();  // null unless it says something
  bytes("metadata", &line.stored.metadata);
  if (!wrong.empty()) return Failure(Error::invalidRequest, wrong);
  return line;
}

}  // namespace mq::cli
