#include "link/source_groups.h"

#include "base/escape.h"
#include "link/source_versions.h"
#include "wire/describe_groups_request.h"
#include "wire/describe_groups_response.h"
#include "wire/list_groups_request.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"

namespace mq::link {

Co<Result<std::vector<SourceGroup>>> listSourceGroups(Source& source, int32_t broker) {
  auto listed = co_await source.call(wire::ListGroupsRequest(), broker);
  if (!listed) co_return listed.failure();
  if (listed->errorCode != Error::none)
    co_return failure(listed->errorCode, "broker {} of the source cannot list its groups: {}", broker,
                      meaningOf(listed->errorCode));
  if (listed->apiVersion >= kListGroupsHasStates || listed->groups.empty()) co_return std::move(listed->groups);

  wire::DescribeGroupsRequest request;
  for (const SourceGroup& group : listed->groups) request.groups.push_back(group.groupId);
  const auto described = co_await source.call(std::move(request), broker);
  if (!described) co_return described.failure();
  std::map<std::string, std::string> states;
  for (const auto& group : described->groups)
    if (group.errorCode == Error::none) states[group.groupId] = group.groupState;
  for (SourceGroup& group : listed->groups) group.groupState = states[group.groupId];
  co_return std::move(listed->groups);
}

Co<Result<OffsetsByPartition>> fetchSourceOffsets(Source& source, int32_t coordinator, std::string group) {
  const Result<int16_t> version = co_await source.versionOf(wire::OffsetFetchRequest::kDescriptor, coordinator);
  if (!version) co_return version.failure();
  wire::OffsetFetchRequest request{
      .groupId = group, .topics = std::nullopt, .requireStable = *version >= kOffsetFetchIsStable};
  const auto fetched = co_await source.call(std::move(request), coordinator, {.versionMax = 7});  // Kafka 2.8's last
  if (!fetched) co_return fetched.failure();
  Result<OffsetsByPartition> offsets = fetchedOffsets(fetched->topics);
  const Error error = fetched->errorCode != Error::none ? fetched->errorCode : offsets.errorCode();
  if (error == Error::none) co_return offsets;
  co_return failure(error, "the source does not return the offsets of group {}: {}", quoteShort(group),
                    meaningOf(error));
}

}  // namespace mq::link
