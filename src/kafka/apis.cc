#include "kafka/apis.h"

#include <algorithm>
#include <array>

#include <kj/debug.h>

#include "kafka/error_lists.h"
#include "kafka/handlers/group_types.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/sasl.h"
#include "kafka/handlers/telemetry.h"
#include "kafka/handlers/users_and_quotas.h"
#include "kafka/refusals.h"
#include "kafka/server.h"
#include "wire/api.h"
#include "wire/api_messages.h"

namespace mq::kafka {

namespace {

Response malformed(const Request& request, const Failure& why) {
  return Response::close(
      fmt::format("sent a malformed {} version {}: {}", request.api.name, request.version, why.message));
}

template <class M>
Response finish(Request& request, M answer) {
  settleErrors(request, answer);
  return respond(request, answer);
}

// Of a handler that takes a decoded message and answers another, at once or later.
template <class M, auto handler>
kj::Promise<Response> serve(Request& request) {
  auto message = decodeBody<M>(request);
  if (!message) return malformed(request, message.failure());
  noteSubject(request.session, *message);
  using Answer = decltype(handler(request, std::move(*message)));
  if constexpr (requires(Answer answer) { Answer::kDescriptor; }) {
    return finish(request, handler(request, std::move(*message)));
  } else {
    auto later = handler(request, std::move(*message));
    // A request that waits, such as a JoinGroup, holds no frame. Decoded strings are copies; a handler copies a bytes
    // field (own()) before its first co_await.
    request.frame = {};
    return later.then([&request](auto&& answer) { return finish(request, std::move(answer)); });
  }
}

template <class M, auto handler>
Co<typename M::Response> listing(Request& request, M message) {
  co_await admitListing(request);
  if constexpr (std::is_same_v<decltype(handler(request, std::move(message))), typename M::Response>) {
    co_return handler(request, std::move(message));
  } else {
    co_return co_await handler(request, std::move(message));
  }
}

struct Handler {
  constexpr Handler(Serve function, RequestClass of = RequestClass::small) : serve(function), kind(of) {}  // NOLINT
  Serve serve;
  RequestClass kind;
};

// The same, if the response may be large. Metadata and OffsetFetch decide that for each request.
template <class M, auto handler>
constexpr Handler serveListing{serve<M, listing<M, handler>>, RequestClass::listing};

// Of a handler that makes the frame itself.
template <class M, auto handler>
kj::Promise<Response> serveFrame(Request& request) {
  auto message = decodeBody<M>(request);
  if (!message) return malformed(request, message.failure());
  return handler(request, std::move(*message));
}

template <class M>
constexpr Api row(std::string_view name, Needs needs, const ApiErrors& errors, Handler handler,
                  int16_t first = M::kVersionMin, int16_t last = M::kVersionMax) {
  return {.key = M::kApiKey,
          .name = name,
          .versions = {first, last},
          .listedFrom = first,
          .request = M::kDescriptor,
          .needs = needs,
          .errors = errors,
          .serve = handler.serve,
          .kind = handler.kind};
}

using namespace wire;
using Op = security::Operation;

constexpr Api listedFrom(int16_t first, Api api) {
  api.listedFrom = first;
  return api;
}

constexpr std::array kServed = {
    // Listed from 0, though 0-2 are refused: librdkafka turns features off that it derives from Produce 1 and 2.
    listedFrom(0, row<ProduceRequest>("Produce", {.topic = Op::write, .transaction = Op::write}, errors::kProduce,
                                      {serveFrame<ProduceRequest, produce>, RequestClass::produce})),
    // ClusterAction is needed only by a request that claims to come from a follower.
    row<FetchRequest>("Fetch", {.topic = Op::read, .cluster = Op::clusterAction}, errors::kFetch,
                      {serveFrame<FetchRequest, fetch>, RequestClass::fetch}),
    row<ListOffsetsRequest>("ListOffsets", {.topic = Op::describe}, errors::kListOffsets,
                            serve<ListOffsetsRequest, listOffsets>),
    row<MetadataRequest>("Metadata", {.topic = Op::describe}, errors::kMetadata, serve<MetadataRequest, metadata>),
    row<OffsetCommitRequest>("OffsetCommit", {.topic = Op::read, .group = Op::read}, errors::kOffsetCommit,
                             serve<OffsetCommitRequest, offsetCommit>),
    row<OffsetFetchRequest>("OffsetFetch", {.topic = Op::describe, .group = Op::describe}, errors::kOffsetFetch,
                            serve<OffsetFetchRequest, offsetFetch>),
    row<FindCoordinatorRequest>("FindCoordinator", {.group = Op::describe, .transaction = Op::describe},
                                errors::kFindCoordinator, serve<FindCoordinatorRequest, findCoordinator>),
    row<JoinGroupRequest>("JoinGroup", {.group = Op::read}, errors::kJoinGroup, serve<JoinGroupRequest, joinGroup>),
    row<HeartbeatRequest>("Heartbeat", {.group = Op::read}, errors::kOfMember, serve<HeartbeatRequest, heartbeat>),
    row<LeaveGroupRequest>("LeaveGroup", {.group = Op::read}, errors::kOfMember, serve<LeaveGroupRequest, leaveGroup>),
    row<SyncGroupRequest>("SyncGroup", {.group = Op::read}, errors::kSyncGroup, serve<SyncGroupRequest, syncGroup>),
    row<DescribeGroupsRequest>("DescribeGroups", {.group = Op::describe}, errors::kOfGroup,
                               serveListing<DescribeGroupsRequest, describeGroups>),
    row<ListGroupsRequest>("ListGroups", {.group = Op::describe, .isFiltered = true}, errors::kOfCoordinator,
                           serveListing<ListGroupsRequest, listGroups>),
    row<SaslHandshakeRequest>("SaslHandshake", {.isOpen = true}, errors::kSasl,
                              serve<SaslHandshakeRequest, saslHandshake>),
    row<ApiVersionsRequest>("ApiVersions", {.isOpen = true}, errors::kApiVersions, apiVersions),
    row<CreateTopicsRequest>("CreateTopics", {.topic = Op::create}, errors::kCreateTopics,
                             serve<CreateTopicsRequest, createTopics>),
    row<DeleteTopicsRequest>("DeleteTopics", {.topic = Op::delete_}, errors::kDeleteTopics,
                             serve<DeleteTopicsRequest, deleteTopics>),
    row<DeleteRecordsRequest>("DeleteRecords", {.topic = Op::delete_}, errors::kDeleteRecords,
                              serve<DeleteRecordsRequest, deleteRecords>),
    // Version 6 is not stable in Kafka 4.4.
    row<InitProducerIdRequest>("InitProducerId", {.transaction = Op::write, .cluster = Op::idempotentWrite},
                               errors::kInitProducerId, serve<InitProducerIdRequest, initProducerId>, 0, 5),
    // Either permission is enough.
    row<OffsetForLeaderEpochRequest>("OffsetForLeaderEpoch", {.topic = Op::describe, .cluster = Op::clusterAction},
                                     errors::kOffsetForLeaderEpoch,
                                     serve<OffsetForLeaderEpochRequest, offsetForLeaderEpoch>),
    // From version 4 on it needs ClusterAction in place of the other two.
    row<AddPartitionsToTxnRequest>("AddPartitionsToTxn",
                                   {.topic = Op::write, .transaction = Op::write, .cluster = Op::clusterAction},
                                   errors::kAddPartitionsToTxn, serve<AddPartitionsToTxnRequest, addPartitionsToTxn>),
    row<AddOffsetsToTxnRequest>("AddOffsetsToTxn", {.group = Op::read, .transaction = Op::write},
                                errors::kAddOffsetsToTxn, serve<AddOffsetsToTxnRequest, addOffsetsToTxn>),
    row<EndTxnRequest>("EndTxn", {.transaction = Op::write}, errors::kEndTxn, serve<EndTxnRequest, endTxn>),
    row<WriteTxnMarkersRequest>("WriteTxnMarkers", {.cluster = Op::alter}, errors::kWriteTxnMarkers,
                                serve<WriteTxnMarkersRequest, writeTxnMarkers>),
    row<TxnOffsetCommitRequest>("TxnOffsetCommit", {.topic = Op::read, .group = Op::read, .transaction = Op::write},
                                errors::kTxnOffsetCommit, serve<TxnOffsetCommitRequest, txnOffsetCommit>),
    row<DescribeAclsRequest>("DescribeAcls", {.cluster = Op::describe}, errors::kAcls,
                             serveListing<DescribeAclsRequest, describeAcls>),
    row<CreateAclsRequest>("CreateAcls", {.cluster = Op::alter}, errors::kAcls, serve<CreateAclsRequest, createAcls>),
    row<DeleteAclsRequest>("DeleteAcls", {.cluster = Op::alter}, errors::kAcls, serve<DeleteAclsRequest, deleteAcls>),
    row<DescribeConfigsRequest>(
        "DescribeConfigs", {.topic = Op::describeConfigs, .group = Op::describeConfigs, .cluster = Op::describeConfigs},
        errors::kDescribeConfigs, serveListing<DescribeConfigsRequest, describeConfigs>),
    row<AlterConfigsRequest>("AlterConfigs",
                             {.topic = Op::alterConfigs, .group = Op::alterConfigs, .cluster = Op::alterConfigs},
                             errors::kAlterConfigs, serve<AlterConfigsRequest, alterConfigs>),
    row<AlterReplicaLogDirsRequest>("AlterReplicaLogDirs", {.cluster = Op::alter}, errors::kAlterReplicaLogDirs,
                                    serve<AlterReplicaLogDirsRequest, alterReplicaLogDirs>),
    row<DescribeLogDirsRequest>("DescribeLogDirs", {.cluster = Op::describe}, errors::kDescribeLogDirs,
                                serveListing<DescribeLogDirsRequest, describeLogDirs>),
    row<SaslAuthenticateRequest>("SaslAuthenticate", {.isOpen = true}, errors::kSasl,
                                 serveFrame<SaslAuthenticateRequest, saslAuthenticate>),
    row<CreatePartitionsRequest>("CreatePartitions", {.topic = Op::alter}, errors::kCreatePartitions,
                                 serve<CreatePartitionsRequest, createPartitions>),
    row<DeleteGroupsRequest>("DeleteGroups", {.group = Op::delete_}, errors::kDeleteGroups,
                             serve<DeleteGroupsRequest, deleteGroups>),
    row<ElectLeadersRequest>("ElectLeaders", {.cluster = Op::alter}, errors::kElectLeaders,
                             serve<ElectLeadersRequest, electLeaders>),
    row<IncrementalAlterConfigsRequest>(
        "IncrementalAlterConfigs", {.topic = Op::alterConfigs, .group = Op::alterConfigs, .cluster = Op::alterConfigs},
        errors::kAlterConfigs, serve<IncrementalAlterConfigsRequest, incrementalAlterConfigs>),
    row<AlterPartitionReassignmentsRequest>("AlterPartitionReassignments", {.cluster = Op::alter},
                                            errors::kReassignments,
                                            serve<AlterPartitionReassignmentsRequest, alterPartitionReassignments>),
    row<ListPartitionReassignmentsRequest>("ListPartitionReassignments", {.cluster = Op::describe},
                                           errors::kOfController,
                                           serveListing<ListPartitionReassignmentsRequest, listPartitionReassignments>),
    row<OffsetDeleteRequest>("OffsetDelete", {.topic = Op::read, .group = Op::delete_}, errors::kChangeOffsets,
                             serve<OffsetDeleteRequest, offsetDelete>),
    row<DescribeClientQuotasRequest>("DescribeClientQuotas", {.cluster = Op::describeConfigs}, errors::kOfCluster,
                                     serveListing<DescribeClientQuotasRequest, describeClientQuotas>),
    row<AlterClientQuotasRequest>("AlterClientQuotas", {.cluster = Op::alterConfigs}, errors::kOfController,
                                  serve<AlterClientQuotasRequest, alterClientQuotas>),
    row<DescribeUserScramCredentialsRequest>(
        "DescribeUserScramCredentials", {.cluster = Op::describe}, errors::kScramCredentials,
        serveListing<DescribeUserScramCredentialsRequest, describeUserScramCredentials>),
    row<AlterUserScramCredentialsRequest>("AlterUserScramCredentials", {.cluster = Op::alter},
                                          errors::kScramCredentials,
                                          serve<AlterUserScramCredentialsRequest, alterUserScramCredentials>),
    row<DescribeQuorumRequest>("DescribeQuorum", {.cluster = Op::describe}, errors::kDescribeQuorum,
                               serve<DescribeQuorumRequest, describeQuorum>),
    row<UpdateFeaturesRequest>("UpdateFeatures", {.cluster = Op::alter}, errors::kUpdateFeatures,
                               serve<UpdateFeaturesRequest, updateFeatures>),
    // Only mq's own fields need the permission.
    row<DescribeClusterRequest>("DescribeCluster", {.cluster = Op::describe}, errors::kDescribeCluster,
                                serve<DescribeClusterRequest, describeCluster>),
    row<DescribeProducersRequest>("DescribeProducers", {.topic = Op::read}, errors::kDescribeProducers,
                                  serveListing<DescribeProducersRequest, describeProducers>),
    row<UnregisterBrokerRequest>("UnregisterBroker", {.cluster = Op::alter}, errors::kUnregisterBroker,
                                 serve<UnregisterBrokerRequest, unregisterBroker>),
    row<ConsumerGroupHeartbeatRequest>("ConsumerGroupHeartbeat", {.topic = Op::describe, .group = Op::read},
                                       errors::kConsumerGroupHeartbeat,
                                       serve<ConsumerGroupHeartbeatRequest, consumerGroupHeartbeat>),
    row<ConsumerGroupDescribeRequest>("ConsumerGroupDescribe", {.topic = Op::describe, .group = Op::describe},
                                      errors::kDescribeGroup,
                                      serveListing<ConsumerGroupDescribeRequest, consumerGroupDescribe>),
    row<ShareGroupHeartbeatRequest>("ShareGroupHeartbeat", {.topic = Op::describe, .group = Op::read},
                                    errors::kGroupHeartbeat, serve<ShareGroupHeartbeatRequest, shareGroupHeartbeat>),
    row<ShareGroupDescribeRequest>("ShareGroupDescribe", {.topic = Op::describe, .group = Op::describe},
                                   errors::kDescribeGroup, serveListing<ShareGroupDescribeRequest, shareGroupDescribe>),
    row<StreamsGroupHeartbeatRequest>("StreamsGroupHeartbeat", {.topic = Op::describe, .group = Op::read},
                                      errors::kStreamsGroupHeartbeat,
                                      serve<StreamsGroupHeartbeatRequest, streamsGroupHeartbeat>),
    row<StreamsGroupDescribeRequest>("StreamsGroupDescribe", {.topic = Op::describe, .group = Op::describe},
                                     errors::kDescribeGroup,
                                     serveListing<StreamsGroupDescribeRequest, streamsGroupDescribe>),
    row<DescribeShareGroupOffsetsRequest>("DescribeShareGroupOffsets", {.topic = Op::describe, .group = Op::describe},
                                          errors::kOfOffsets,
                                          serveListing<DescribeShareGroupOffsetsRequest, describeShareGroupOffsets>),
    row<AlterShareGroupOffsetsRequest>("AlterShareGroupOffsets", {.topic = Op::read, .group = Op::read},
                                       errors::kChangeOffsets,
                                       serve<AlterShareGroupOffsetsRequest, alterShareGroupOffsets>),
    row<DeleteShareGroupOffsetsRequest>("DeleteShareGroupOffsets", {.topic = Op::read, .group = Op::delete_},
                                        errors::kChangeOffsets,
                                        serve<DeleteShareGroupOffsetsRequest, deleteShareGroupOffsets>),
    row<StreamsGroupTopologyDescriptionUpdateRequest>(
        "StreamsGroupTopologyDescriptionUpdate", {.group = Op::read}, errors::kOfGroup,
        serve<StreamsGroupTopologyDescriptionUpdateRequest, streamsGroupTopologyDescriptionUpdate>),
    row<DescribeTransactionsRequest>("DescribeTransactions", {.topic = Op::describe, .transaction = Op::describe},
                                     errors::kDescribeTransactions,
                                     serveListing<DescribeTransactionsRequest, describeTransactions>),
    row<ListTransactionsRequest>("ListTransactions", {.transaction = Op::describe, .isFiltered = true},
                                 errors::kListTransactions, serveListing<ListTransactionsRequest, listTransactions>),
    row<GetTelemetrySubscriptionsRequest>("GetTelemetrySubscriptions", {.isOpen = true}, errors::kTelemetry,
                                          serve<GetTelemetrySubscriptionsRequest, getTelemetrySubscriptions>),
    row<PushTelemetryRequest>("PushTelemetry", {.isOpen = true}, errors::kTelemetry,
                              serve<PushTelemetryRequest, pushTelemetry>),
    row<ListConfigResourcesRequest>("ListConfigResources", {.cluster = Op::describeConfigs}, errors::kOfCluster,
                                    serveListing<ListConfigResourcesRequest, listConfigResources>),
    row<DescribeTopicPartitionsRequest>("DescribeTopicPartitions", {.topic = Op::describe},
                                        errors::kDescribeTopicPartitions,
                                        serveListing<DescribeTopicPartitionsRequest, describeTopicPartitions>),
    row<ShareFetchRequest>("ShareFetch", {.topic = Op::read, .group = Op::read}, errors::kShareFetch,
                           serveFrame<ShareFetchRequest, shareFetch>),
    row<ShareAcknowledgeRequest>("ShareAcknowledge", {.topic = Op::read, .group = Op::read}, errors::kShareFetch,
                                 serve<ShareAcknowledgeRequest, shareAcknowledge>),
    row<AddRaftVoterRequest>("AddRaftVoter", {.cluster = Op::alter}, errors::kChangeVoter,
                             serve<AddRaftVoterRequest, addRaftVoter>),
    row<RemoveRaftVoterRequest>("RemoveRaftVoter", {.cluster = Op::alter}, errors::kChangeVoter,
                                serve<RemoveRaftVoterRequest, removeRaftVoter>),
    row<UnregisterControllerRequest>("UnregisterController", {.cluster = Op::alter}, errors::kChangeVoter,
                                     serve<UnregisterControllerRequest, unregisterController>),
    // Describe is enough for the actions that only show metadata.
    row<TierRequest>("Tier", {.cluster = Op::alter}, errors::kOwn, serve<TierRequest, tierAction>),
    // It needs the permission on its subject. A question about another client needs that on the cluster.
    row<ExplainRequest>("Explain", {.topic = Op::describe, .group = Op::describe, .cluster = Op::describe},
                        errors::kOwn, serve<ExplainRequest, explainSubject>),
};

static_assert(std::ranges::all_of(kServed, &Needs::isStated, &Api::needs),
              "every API must state the access that it needs");

constexpr int16_t kKeysEnd = 128;

// Place in kServed by key; -1: not served.
constexpr std::array<int8_t, kKeysEnd> kPlaces = [] {
  std::array<int8_t, kKeysEnd> places{};
  places.fill(-1);
  for (size_t i = 0; i < kServed.size(); ++i) {
    if (kServed[i].key < kKeysEnd) places[static_cast<size_t>(kServed[i].key)] = static_cast<int8_t>(i);
  }
  return places;
}();

}  // namespace

std::span<const Api> apis() { return kServed; }

const Api* findApi(int16_t key) {
  if (key >= wire::kOwnApiKeysFrom) {
    const auto own = std::ranges::find(kServed, key, &Api::key);
    return own == kServed.end() ? nullptr : &*own;
  }
  if (key < 0 || key >= kKeysEnd || kPlaces[static_cast<size_t>(key)] < 0) return nullptr;
  return &kServed[static_cast<size_t>(kPlaces[static_cast<size_t>(key)])];
}

size_t indexOf(const Api& api) { return static_cast<size_t>(&api - kServed.data()); }

bool hasKnownHeader(int16_t key, int16_t version) {
  const Api* api = findApi(key);
  return api != nullptr && version >= 0 && version <= api->versions.last;
}

Response respondAs(const Request& request, const wire::Message& descriptor, const void* message, int16_t version) {
  Response response;
  response.bytes.reserve(256);  // enough for most
  ByteWriter writer(response.bytes);
  writer.int32(0);
  writer.int32(request.correlationId);
  // A client reads ApiVersions before it knows what we speak: its header has no tags in any version.
  if (descriptor.flexible.contains(version) && request.api.key != wire::kApiVersionsKey) writer.unsignedVarint(0);
  auto done = wire::encodeFrom(descriptor, message, version, response.bytes, &response.splices);
  if (!done) {
    return Response::close(fmt::format("asked for a response that {} version {} cannot encode: {}", request.api.name,
                                       version, done.failure().message));
  }
  size_t size = response.bytes.size() - 4;
  for (const wire::Splice& splice : response.splices) size += splice.length;
  writer.patchInt32(0, static_cast<int32_t>(size));
  return response;
}

Response respond(const Request& request, const wire::Message& descriptor, const void* message) {
  return respondAs(request, descriptor, message, request.version);
}

}  // namespace mq::kafka
