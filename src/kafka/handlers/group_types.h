// The requests that the coordinators of share groups and streams groups answer.
#pragma once
#include "kafka/request.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/delete_share_group_offsets_request.h"
#include "wire/delete_share_group_offsets_response.h"
#include "wire/describe_share_group_offsets_request.h"
#include "wire/describe_share_group_offsets_response.h"
#include "wire/share_group_describe_request.h"
#include "wire/share_group_describe_response.h"
#include "wire/share_group_heartbeat_request.h"
#include "wire/share_group_heartbeat_response.h"
#include "wire/streams_group_describe_request.h"
#include "wire/streams_group_describe_response.h"
#include "wire/streams_group_heartbeat_request.h"
#include "wire/streams_group_heartbeat_response.h"
#include "wire/streams_group_topology_description_update_request.h"
#include "wire/streams_group_topology_description_update_response.h"

namespace mq::kafka {

Co<wire::ShareGroupHeartbeatResponse> shareGroupHeartbeat(Request& request, wire::ShareGroupHeartbeatRequest message);
Co<wire::ShareGroupDescribeResponse> shareGroupDescribe(Request& request, wire::ShareGroupDescribeRequest message);
Co<wire::StreamsGroupHeartbeatResponse> streamsGroupHeartbeat(Request& request,
                                                              wire::StreamsGroupHeartbeatRequest message);
Co<wire::StreamsGroupDescribeResponse> streamsGroupDescribe(Request& request,
                                                            wire::StreamsGroupDescribeRequest message);
Co<wire::DescribeShareGroupOffsetsResponse> describeShareGroupOffsets(Request& request,
                                                                      wire::DescribeShareGroupOffsetsRequest message);
Co<wire::AlterShareGroupOffsetsResponse> alterShareGroupOffsets(Request& request,
                                                                wire::AlterShareGroupOffsetsRequest message);
Co<wire::DeleteShareGroupOffsetsResponse> deleteShareGroupOffsets(Request& request,
                                                                  wire::DeleteShareGroupOffsetsRequest message);
wire::StreamsGroupTopologyDescriptionUpdateResponse streamsGroupTopologyDescriptionUpdate(
    Request& request, wire::StreamsGroupTopologyDescriptionUpdateRequest message);

}  // namespace mq::kafka
