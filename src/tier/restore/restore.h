// The steps of `mq tier restore` that change this cluster. actions.h describes the requests and responses.
//
// Each step checks first that this broker is as secure as the source cluster was, and a topic gets its ACLs before it
// exists. Each step may be repeated.
#pragma once
#include "controller/controller.h"
#include "controller/metadata_feed.h"
#include "tier/restore/source.h"
#include "wire/tier_request.h"

namespace mq::tier {

struct RestoreContext {
  StoreClient& store;
  RestoreSource& source;
  controller::MetadataFeed& feed;
  controller::ControllerClient controller;
  const config::BrokerSettings& settings;  // that the node was started with
  const config::BrokerSettings& dynamicSettings;
};

// ACLs, quotas and the dynamic settings of brokers and groups.
Co<Result<wire::TierResponse>> restoreSettings(RestoreContext context, wire::TierRequest request);
// Creates the topic under a new id, together with the heads of its partitions. If an earlier request has
// done that, it only adopts the objects, if asked to.
Co<Result<wire::TierResponse>> restoreTopic(RestoreContext context, wire::TierRequest request);
// The committed offsets in the source cluster. The command caps and commits them.
Co<Result<wire::TierResponse>> readGroupOffsets(RestoreContext context, wire::TierRequest request);

}  // namespace mq::tier
