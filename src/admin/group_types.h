// Operations on the share groups and streams groups that this node coordinates. Any other group gets NOT_COORDINATOR.
#pragma once
#include "admin/context.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/delete_share_group_offsets_request.h"
#include "wire/delete_share_group_offsets_response.h"
#include "wire/describe_share_group_offsets_request.h"
#include "wire/describe_share_group_offsets_response.h"
#include "wire/share_group_describe_response.h"
#include "wire/streams_group_describe_response.h"

namespace mq::admin {

// UNSUPPORTED_VERSION while the feature is at level 0.
Result<void> requireFeature(const Context& context, const std::string& feature);

// Sets the error of a response, or of a part of one.
template <class Response>
Response withError(Response response, const Failure& why) {
  response.errorCode = why.error;
  if (!why.message.empty()) response.errorMessage = why.message;
  return response;
}

// These need Describe on the group, and on every topic that is assigned or in the topology.
using ShareGroupDescription = wire::ShareGroupDescribeResponse::DescribedGroup;
using StreamsGroupDescription = wire::StreamsGroupDescribeResponse::DescribedGroup;
Co<Result<ShareGroupDescription>> describeShareGroup(Context& context, const Principal& principal, std::string id,
                                                     bool withHistory);
Co<Result<StreamsGroupDescription>> describeStreamsGroup(Context& context, const Principal& principal, std::string id,
                                                         bool withHistory);

using ShareOffsetsQuery = wire::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using ShareOffsets = wire::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
// Needs Describe on the group and on each topic. A query without topics returns those that the principal may describe.
// A lag is -1 if the partition has no start, or if its leader does not answer.
Co<ShareOffsets> describeShareOffsets(Context& context, const Principal& principal, ShareOffsetsQuery query,
                                      bool withLag);
// Needs Read on the group and on each topic.
Co<wire::AlterShareGroupOffsetsResponse> alterShareOffsets(Context& context, const Principal& principal,
                                                           wire::AlterShareGroupOffsetsRequest request);
// Needs Delete on the group and Read on each topic.
Co<wire::DeleteShareGroupOffsetsResponse> deleteShareOffsets(Context& context, const Principal& principal,
                                                             wire::DeleteShareGroupOffsetsRequest request);

}  // namespace mq::admin
