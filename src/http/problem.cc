#include "http/problem.h"

#include <algorithm>

namespace mq::http {
namespace {

constexpr api::Field kProblemFields[] = {
    api::field("type", api::text(), "Always about:blank. The field `error` tells problems apart."),
    api::field("title", api::text(), "The name of the HTTP status."),
    api::field("status", api::integer(400, 599), "The HTTP status."),
    api::field("detail", api::text(), "What went wrong."),
    api::field("error", api::text(), "Kafka's name of the error, such as TOPIC_ALREADY_EXISTS."),
    api::field("code", api::integer(INT16_MIN, INT16_MAX), "Kafka's number of the error."),
    api::field("hint", api::text(), "What to try."),
};

struct Treatment {
  Error error;
  unsigned status;
  std::string_view hint = {};  // empty: that of the status
};

constexpr std::string_view kSeeTopics = "GET /topics lists the topics.";
constexpr std::string_view kSeeMoves = "GET /reassignments lists the moves in progress.";
constexpr std::string_view kStopMembers = "Stop the group's consumers first.";
constexpr std::string_view kSendLess = "Send fewer or smaller records, or raise the topic's max.message.bytes.";

// Any other error is 503 if a retry can help, and 400 otherwise.
constexpr Treatment kTreatments[] = {
    {Error::offsetOutOfRange, 400, "Choose an offset between the start and the end of the partition."},
    {Error::invalidTopicException, 400, "A topic's name has up to 249 ASCII letters, digits, '.', '_' and '-'."},
    {Error::invalidReplicationFactor, 400, "GET /brokers lists the brokers. Each holds at most one replica."},
    {Error::invalidConfig, 400, "mq.toml(5) describes the settings and their ranges."},
    {Error::invalidRegularExpression, 400, "Write the pattern in RE2's syntax."},
    {Error::saslAuthenticationFailed, 401},
    {Error::topicAuthorizationFailed, 403},
    {Error::groupAuthorizationFailed, 403},
    {Error::clusterAuthorizationFailed, 403},
    {Error::transactionalIdAuthorizationFailed, 403},
    {Error::unknownTopicOrPartition, 404, kSeeTopics},
    {Error::unknownTopicId, 404, kSeeTopics},
    {Error::groupIdNotFound, 404, "GET /groups lists the groups."},
    {Error::transactionalIdNotFound, 404, "GET /transactions lists the transactions."},
    {Error::brokerIdNotRegistered, 404, "GET /brokers lists the brokers."},
    {Error::unknownMemberId, 404},
    {Error::unknownProducerId, 404},
    {Error::resourceNotFound, 404},
    {Error::logDirNotFound, 404},
    {Error::voterNotFound, 404},
    {Error::topicAlreadyExists, 409, "Choose another name, or use the topic that exists."},
    {Error::nonEmptyGroup, 409, kStopMembers},
    {Error::groupSubscribedToTopic, 409, kStopMembers},
    {Error::rebalanceInProgress, 409, kStopMembers},
    {Error::reassignmentInProgress, 409, kSeeMoves},
    {Error::noReassignmentInProgress, 409, kSeeMoves},
    {Error::securityDisabled, 409, "Set authorizer.class.name=StandardAuthorizer to turn ACLs on."},
    {Error::topicDeletionDisabled, 409, "Set delete.topic.enable=true on the brokers."},
    {Error::unsupportedVersion, 409, "Finish the cluster's upgrade, or turn the feature on."},
    {Error::duplicateResource, 409},
    {Error::duplicateVoter, 409},
    {Error::electionNotNeeded, 409},
    {Error::preferredLeaderNotAvailable, 409},
    {Error::eligibleLeadersNotAvailable, 409},
    {Error::ineligibleReplica, 409},
    {Error::invalidTxnState, 409},
    {Error::invalidProducerEpoch, 409},
    {Error::producerFenced, 409},
    {Error::concurrentTransactions, 409},
    {Error::featureUpdateFailed, 409},
    {Error::policyViolation, 409},
    {Error::operationNotAttempted, 409, "Look at the present state, and decide again."},
    {Error::messageTooLarge, 413, kSendLess},
    {Error::recordListTooLarge, 413, kSendLess},
    {Error::throttlingQuotaExceeded, 429},
    {Error::unknownServerError, 500},
    {Error::corruptMessage, 500},
    {Error::brokerNotAvailable, 503},
    {Error::requestTimedOut, 504},
};

Treatment treatmentOf(Error error) {
  const auto* found = std::ranges::find(kTreatments, error, &Treatment::error);
  return found != std::end(kTreatments) ? *found : Treatment{error, isRetriable(error) ? 503U : 400U};
}

std::string_view hintOfStatus(unsigned status) {
  switch (status) {
    case 401: return "Log in with the credentials that you use on the Kafka port.";
    case 403: return "Ask an administrator for an ACL that allows it. GET /session shows who you are.";
    case 404: return "Check the name.";
    case 409: return "Look at the present state, and then decide whether to send the request again.";
    case 429: return "Wait a moment, and send the request again.";
    case 500: return "The broker's log has the cause.";
    case 503: return "Send the request again in a moment. GET /health shows what is wrong.";
    case 504: return "GET /health shows what is wrong. Before you repeat a change, check whether it took effect.";
    default: return "/openapi.json and mq-api(7) describe the routes and their arguments.";
  }
}

}  // namespace

Problem::Problem(Failure cause) : status(treatmentOf(cause.error).status), failure(std::move(cause)) {
  hint = treatmentOf(failure.error).hint;
}

Problem::Problem(unsigned httpStatus, Failure cause, std::string advice)
    : status(httpStatus), failure(std::move(cause)), hint(std::move(advice)) {}

api::Json problemJson(const Problem& problem) {
  const Failure& cause = problem.failure;
  api::Json json = api::Json::object();
  json["type"] = "about:blank";
  json["title"] = reasonOf(problem.status);
  json["status"] = problem.status;
  json["detail"] = cause.message.empty() ? meaningOf(cause.error) : cause.message;
  json["error"] = kafkaName(cause.error);
  json["code"] = static_cast<int>(cause.error);
  json["hint"] = problem.hint.empty() ? hintOfStatus(problem.status) : problem.hint;
  return json;
}

Answer problemAnswer(const Problem& problem) {
  Answer answer{problem.status, kProblemType, api::jsonText(problemJson(problem)) + "\n"};
  if (problem.status == 429 || problem.status == 503) answer.headers.emplace_back("Retry-After", "1");
  if (problem.status == 405) answer.headers.emplace_back("Allow", problem.allowedMethods);
  return answer;
}

std::span<const api::Field> problemFields() { return kProblemFields; }

}  // namespace mq::http
