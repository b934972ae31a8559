// The lists of errors for the table of APIs. Add a code only if Kafka's broker sends it in that response, or if Java,
// librdkafka, franz-go and sarama all do the right thing with it there.
#pragma once
#include "kafka/api_errors.h"

namespace mq::kafka::errors {

using enum Error;

// Kafka answers any request with these.
inline constexpr ApiErrors kAny = ApiErrors().with({unknownServerError, invalidRequest, unsupportedVersion});
inline constexpr ApiErrors kOfCluster = kAny.with({clusterAuthorizationFailed});
inline constexpr ApiErrors kOfTopic = kAny.with({topicAuthorizationFailed, unknownTopicOrPartition});

// --- partitions

inline constexpr ApiErrors kOfLeader = kOfTopic.with({notLeaderOrFollower, kafkaStorageError, corruptMessage});
inline constexpr ApiErrors kOfEpoch = kOfLeader.with({fencedLeaderEpoch, unknownLeaderEpoch});
// POLICY_VIOLATION is for a topic that a link copies, and for one producer id too many. No client retries it.
inline constexpr ApiErrors kProduce =
    kOfLeader
        .with({unknownTopicId, invalidTopicException, invalidRequiredAcks, requestTimedOut, notEnoughReplicas,
               notEnoughReplicasAfterAppend, messageTooLarge, recordListTooLarge, invalidRecord, invalidTimestamp,
               unsupportedCompressionType, outOfOrderSequenceNumber, invalidProducerEpoch, invalidProducerIdMapping,
               transactionalIdAuthorizationFailed, policyViolation, unknownProducerId})
        .since(4, kafkaStorageError, notLeaderOrFollower)
        .since(11, transactionAbortable, invalidTxnState);
// Java's consumer throws on a code that it does not expect here, even on a retriable one such as REQUEST_TIMED_OUT.
inline constexpr ApiErrors kFetch = kOfEpoch
                                        .with({unknownTopicId, offsetOutOfRange, fetchSessionIdNotFound,
                                               invalidFetchSessionEpoch, fetchSessionTopicIdError})
                                        .since(6, kafkaStorageError, notLeaderOrFollower)
                                        .since(11, offsetNotAvailable, notLeaderOrFollower);
inline constexpr ApiErrors kListOffsets = kOfEpoch.with({requestTimedOut})
                                              .since(3, kafkaStorageError, notLeaderOrFollower)
                                              .since(5, offsetNotAvailable, leaderNotAvailable);
inline constexpr ApiErrors kOffsetForLeaderEpoch = kOfEpoch.with({offsetNotAvailable});
inline constexpr ApiErrors kDeleteRecords =
    kOfLeader.with({offsetOutOfRange, policyViolation, invalidTopicException, requestTimedOut, fencedLeaderEpoch});
inline constexpr ApiErrors kDescribeProducers = kOfLeader.with({invalidTopicException});
inline constexpr ApiErrors kWriteTxnMarkers =
    kOfLeader.with({clusterAuthorizationFailed, invalidProducerEpoch, transactionCoordinatorFenced, invalidTxnState,
                    notEnoughReplicas, notEnoughReplicasAfterAppend, requestTimedOut, policyViolation});
inline constexpr ApiErrors kShareFetch =
    kOfLeader.with({groupAuthorizationFailed, unknownTopicId, fencedLeaderEpoch, invalidRecordState,
                    shareSessionNotFound, invalidShareSessionEpoch, shareSessionLimitReached, requestTimedOut});
inline constexpr ApiErrors kDescribeTopicPartitions = kOfTopic.with({invalidTopicException, leaderNotAvailable});
// The last four are for a topic that cannot be created automatically.
inline constexpr ApiErrors kMetadata = kDescribeTopicPartitions.with(
    {unknownTopicId, replicaNotAvailable, invalidReplicationFactor, invalidPartitions, invalidConfig, policyViolation});

// --- groups

inline constexpr ApiErrors kFindCoordinator =
    kAny.with({coordinatorNotAvailable, groupAuthorizationFailed, transactionalIdAuthorizationFailed});
inline constexpr ApiErrors kOfCoordinator =
    kAny.with({notCoordinator, coordinatorNotAvailable, coordinatorLoadInProgress});
inline constexpr ApiErrors kOfGroup = kOfCoordinator.with({groupAuthorizationFailed, invalidGroupId, groupIdNotFound});
inline constexpr ApiErrors kOfMember =
    kOfGroup.with({unknownMemberId, fencedInstanceId, illegalGeneration, rebalanceInProgress});
inline constexpr ApiErrors kSyncGroup = kOfMember.with({inconsistentGroupProtocol});
inline constexpr ApiErrors kJoinGroup = kSyncGroup.with({invalidSessionTimeout, memberIdRequired, groupMaxSizeReached});
inline constexpr ApiErrors kDescribeGroup = kOfGroup.with({topicAuthorizationFailed});
inline constexpr ApiErrors kGroupHeartbeat = kDescribeGroup.with(
    {unknownMemberId, fencedMemberEpoch, fencedInstanceId, unreleasedInstanceId, groupMaxSizeReached});
inline constexpr ApiErrors kConsumerGroupHeartbeat =
    kGroupHeartbeat.with({unsupportedAssignor, invalidRegularExpression});
inline constexpr ApiErrors kStreamsGroupHeartbeat =
    kGroupHeartbeat.with({streamsInvalidTopology, streamsInvalidTopologyEpoch, streamsTopologyFenced});
inline constexpr ApiErrors kDeleteGroups = kOfGroup.with({nonEmptyGroup});
inline constexpr ApiErrors kOfOffsets =
    kOfGroup.with({topicAuthorizationFailed, unknownTopicOrPartition, unknownTopicId});
inline constexpr ApiErrors kOfCommit =
    kOfOffsets.with({unknownMemberId, fencedInstanceId, illegalGeneration, rebalanceInProgress, offsetMetadataTooLarge,
                     invalidCommitOffsetSize});
inline constexpr ApiErrors kOffsetCommit = kOfCommit.with({staleMemberEpoch});
inline constexpr ApiErrors kOffsetFetch =
    kOfOffsets.with({unknownMemberId, staleMemberEpoch, unstableOffsetCommit, offsetMetadataTooLarge});
inline constexpr ApiErrors kChangeOffsets = kOfOffsets.with({nonEmptyGroup, groupSubscribedToTopic});

// --- transactions

inline constexpr ApiErrors kListTransactions = kOfCoordinator.with({invalidRegularExpression});
inline constexpr ApiErrors kDescribeTransactions =
    kOfCoordinator.with({transactionalIdAuthorizationFailed, transactionalIdNotFound});
inline constexpr ApiErrors kOfTransaction = kOfCoordinator.with(
    {transactionalIdAuthorizationFailed, concurrentTransactions, invalidProducerIdMapping, invalidTxnState});
inline constexpr ApiErrors kInitProducerId =
    kOfTransaction.with({clusterAuthorizationFailed, invalidTransactionTimeout})
        .since(4, producerFenced, invalidProducerEpoch);
inline constexpr ApiErrors kOfOpenTransaction =
    kOfTransaction.since(2, producerFenced, invalidProducerEpoch).since(4, transactionAbortable, invalidTxnState);
inline constexpr ApiErrors kEndTxn = kOfOpenTransaction.with({unknownProducerId});
inline constexpr ApiErrors kAddOffsetsToTxn = kOfOpenTransaction.with({groupAuthorizationFailed});
inline constexpr ApiErrors kAddPartitionsToTxn = kOfOpenTransaction.with(
    {clusterAuthorizationFailed, topicAuthorizationFailed, unknownTopicOrPartition, operationNotAttempted});
inline constexpr ApiErrors kTxnOffsetCommit =
    kOfCommit.with({transactionalIdAuthorizationFailed, invalidProducerIdMapping, invalidProducerEpoch})
        .since(4, transactionAbortable, invalidTxnState)
        .since(6, staleMemberEpoch, illegalGeneration)
        .since(6, groupIdNotFound, illegalGeneration);

// --- administration. Admin clients retry on NOT_CONTROLLER, and hand the other errors to their caller.

// KAFKA_STORAGE_ERROR means that the disk of the metadata is full.
inline constexpr ApiErrors kOfController = kOfCluster.with(
    {notController, requestTimedOut, policyViolation, kafkaStorageError, throttlingQuotaExceeded, messageTooLarge});
inline constexpr ApiErrors kChangeTopic =
    kOfController.with({topicAuthorizationFailed, unknownTopicOrPartition, invalidTopicException});
inline constexpr ApiErrors kCreatePartitions =
    kChangeTopic.with({invalidPartitions, invalidReplicationFactor, invalidReplicaAssignment});
inline constexpr ApiErrors kCreateTopics = kCreatePartitions.with({topicAlreadyExists, invalidConfig});
inline constexpr ApiErrors kDeleteTopics =
    kChangeTopic.with({unknownTopicId}).since(3, topicDeletionDisabled, invalidRequest);
inline constexpr ApiErrors kDescribeConfigs =
    kOfTopic.with({invalidTopicException, groupAuthorizationFailed, clusterAuthorizationFailed});
inline constexpr ApiErrors kAlterConfigs =
    kChangeTopic.with({groupAuthorizationFailed, invalidConfig, brokerNotAvailable});
inline constexpr ApiErrors kElectLeaders = kChangeTopic.with(
    {electionNotNeeded, preferredLeaderNotAvailable, eligibleLeadersNotAvailable, leaderNotAvailable});
inline constexpr ApiErrors kReassignments =
    kChangeTopic.with({invalidReplicaAssignment, invalidReplicationFactor, noReassignmentInProgress});
inline constexpr ApiErrors kDescribeLogDirs = kOfCluster.with({kafkaStorageError});
inline constexpr ApiErrors kAlterReplicaLogDirs = kDescribeLogDirs.with(
    {logDirNotFound, replicaNotAvailable, unknownTopicOrPartition, invalidReplicaAssignment, brokerNotAvailable});
inline constexpr ApiErrors kAcls = kOfController.with({securityDisabled});
inline constexpr ApiErrors kScramCredentials =
    kOfController.with({resourceNotFound, duplicateResource, unacceptableCredential, unsupportedSaslMechanism});
inline constexpr ApiErrors kUpdateFeatures =
    kOfController.with({invalidUpdateVersion, featureUpdateFailed, brokerNotAvailable});
inline constexpr ApiErrors kDescribeCluster = kOfCluster.with({mismatchedEndpointType, unsupportedEndpointType});
inline constexpr ApiErrors kDescribeQuorum = kOfController.with({unknownTopicOrPartition});
inline constexpr ApiErrors kUnregisterBroker = kOfController.with({brokerIdNotRegistered});
inline constexpr ApiErrors kChangeVoter =
    kOfController.with({inconsistentClusterId, duplicateVoter, voterNotFound, ineligibleReplica,
                        controllerIdNotRegistered, reassignmentInProgress});

// --- connections

inline constexpr ApiErrors kApiVersions = kAny.with({rebootstrapRequired, illegalSaslState});
inline constexpr ApiErrors kSasl = kAny.with({unsupportedSaslMechanism, illegalSaslState, saslAuthenticationFailed});
inline constexpr ApiErrors kTelemetry = kAny.with(
    {unknownSubscriptionId, telemetryTooLarge, unsupportedCompressionType, invalidRecord, throttlingQuotaExceeded});

// Only mq's commands send mq's own requests, and they print any error.
inline constexpr ApiErrors kOwn = ApiErrors().with({
#define MQ_ERROR(name, code, kafkaName, retriable, meaning) name,
#include "base/errors.def"
#undef MQ_ERROR
});

}  // namespace mq::kafka::errors
