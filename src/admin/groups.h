// Operations on the consumer groups that this node coordinates. Any other group gets NOT_COORDINATOR.
// The coordinator's state machines take Kafka's messages, so these operations use the same structs.
#pragma once
#include <string>
#include <vector>

#include "admin/context.h"
#include "wire/consumer_group_describe_response.h"
#include "wire/describe_groups_response.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/offset_commit_request.h"
#include "wire/offset_commit_response.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"
#include "wire/offset_fetch_request.h"
#include "wire/offset_fetch_response.h"

namespace mq::admin {

// The groups that the principal may describe; all of them with Describe on the cluster. The error code says if a
// coordinator is still loading, and the list is then incomplete.
Co<wire::ListGroupsResponse> listGroups(Context& context, const Principal& principal, wire::ListGroupsRequest filter);

using ClassicGroupDescription = wire::DescribeGroupsResponse::DescribedGroup;
using ConsumerGroupDescription = wire::ConsumerGroupDescribeResponse::DescribedGroup;
// Needs Describe on the group.
Co<Result<ClassicGroupDescription>> describeClassicGroup(Context& context, const Principal& principal, std::string id,
                                                         bool withHistory);
// Needs Describe on the group and on every topic that is assigned to a member.
Co<Result<ConsumerGroupDescription>> describeConsumerGroup(Context& context, const Principal& principal, std::string id,
                                                           bool withHistory);
// Needs Delete on the group.
Co<Result<void>> deleteGroup(Context& context, const Principal& principal, std::string id);

enum class TopicsBy : bool { name, id };

using OffsetsQuery = wire::OffsetFetchRequest::OffsetFetchRequestGroup;
using GroupOffsets = wire::OffsetFetchResponse::OffsetFetchResponseGroup;
// Needs Describe on the group and on each topic. A query without topics returns those that the principal may describe.
Co<GroupOffsets> fetchOffsets(Context& context, const Principal& principal, OffsetsQuery query, TopicsBy by,
                              bool requireStable);

struct CommitOptions {
  int16_t version = 9;   // of OffsetCommit, whose rules and error codes apply
  bool isReset = false;  // an administrator moves the offsets, so the change is audited
  bool isFirstOfConnection = false;
};
// Needs Read on the group and on each topic.
Co<wire::OffsetCommitResponse> commitOffsets(Context& context, const Principal& principal,
                                             wire::OffsetCommitRequest request, CommitOptions options);
// Needs Delete on the group and Read on each topic.
Co<wire::OffsetDeleteResponse> deleteOffsets(Context& context, const Principal& principal,
                                             wire::OffsetDeleteRequest request);

}  // namespace mq::admin
