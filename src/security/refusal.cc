#include "security/refusal.h"

#include <algorithm>

namespace mq::security {
namespace {

// An administrator reads the error of any other request at once.
bool isOfProducerOrConsumer(std::string_view request) {
  constexpr std::string_view kEndings[] = {"Produce",   "Fetch", "OffsetCommit",   "JoinGroup",  "SyncGroup",
                                           "Heartbeat", "Txn",   "InitProducerId", "Acknowledge"};
  return std::ranges::any_of(kEndings, [&](std::string_view ending) { return request.ends_with(ending); });
}

}  // namespace

ErrorWeight weightOf(std::string_view request, Error error) {
  switch (error) {
    case Error::topicAuthorizationFailed:
    case Error::groupAuthorizationFailed:
    case Error::clusterAuthorizationFailed:
    case Error::transactionalIdAuthorizationFailed:
    case Error::saslAuthenticationFailed:
    case Error::throttlingQuotaExceeded: return ErrorWeight::recordedElsewhere;
    case Error::memberIdRequired:
    case Error::rebalanceInProgress:
    case Error::concurrentTransactions:
    case Error::unstableOffsetCommit:
    case Error::duplicateSequenceNumber:
    case Error::operationNotAttempted:
    case Error::topicAlreadyExists:
    case Error::electionNotNeeded:
    case Error::noReassignmentInProgress:
    case Error::unknownSubscriptionId: return ErrorWeight::routine;
    case Error::groupIdNotFound:
    case Error::transactionalIdNotFound:
    case Error::resourceNotFound:
    case Error::securityDisabled:
      return request.ends_with("Heartbeat") || request.ends_with("Commit") ? ErrorWeight::ifRepeated
                                                                           : ErrorWeight::routine;
    case Error::staleMemberEpoch: return ErrorWeight::ifLasting;
    case Error::unknownTopicOrPartition:
    case Error::notEnoughReplicas:
    case Error::notEnoughReplicasAfterAppend:
    case Error::kafkaStorageError:
    case Error::requestTimedOut:
    case Error::offsetOutOfRange:
    case Error::illegalGeneration:
    case Error::unknownMemberId:
    case Error::fencedMemberEpoch:
    case Error::unreleasedInstanceId:
    case Error::outOfOrderSequenceNumber:
    case Error::unknownProducerId:
    case Error::transactionAbortable:
    case Error::invalidRecordState: return ErrorWeight::ifRepeated;
    case Error::policyViolation:  // a tool that declares topics asks only once
      if (request == "CreateTopics" || request == "CreatePartitions" || request.ends_with("AlterConfigs"))
        return ErrorWeight::always;
      break;
    case Error::corruptMessage: return ErrorWeight::always;
    default: break;
  }
  if (isRetriable(error)) return ErrorWeight::ifLasting;
  return isOfProducerOrConsumer(request) ? ErrorWeight::always : ErrorWeight::ifRepeated;
}

Duration quietAfter(ErrorWeight weight) { return weight == ErrorWeight::ifLasting ? 10s : 60s; }

void recordRefusal(IncidentLog& log, const Principal& client, std::string_view request, std::string_view resource,
                   const Failure& why, WallMs now, std::set<std::string> topics) {
  const ErrorWeight weight = weightOf(request, why.error);
  if (weight == ErrorWeight::recordedElsewhere) return;
  // The message about a setting may quote its value, which other users must not see.
  log.record(weight == ErrorWeight::always ? Incident::Kind::refused : Incident::Kind::retried, client, request,
             resource, {.reason = why.error == Error::invalidConfig ? "" : why.message, .topics = std::move(topics)},
             now, why.error);
}

}  // namespace mq::security
