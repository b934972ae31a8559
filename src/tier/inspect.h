// What `mq tier list` and `verify` do on a broker. They need only the metadata and the store, so any broker can
// serve them. actions.h describes the responses.
#pragma once
#include "controller/metadata_feed.h"
#include "tier/work_context.h"
#include "wire/tier_response.h"

namespace mq::tier {

Co<Result<wire::TierResponse>> listObjects(StoreClient& store, controller::MetadataFeed& feed, TopicIdPartition id);

// Downloads and checks the partition's objects from an offset on, for about a second.
Co<Result<wire::TierResponse>> verifyObjects(WorkContext& context, controller::MetadataFeed& feed, TopicIdPartition id,
                                             Offset from);

}  // namespace mq::tier
