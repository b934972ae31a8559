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
    api::optional("see", api::text(), "A route that shows more, such as GET /topics."),
    api::optional("field", api::text(), "If a value does not fit /openapi.json: its name, without the path to it."),
    api::optional("reason", api::text(), "With `field`: what is wrong with it, such as \"is required\"."),
};
constexpr size_t kFieldNameBytesMax = 256;  // the client chooses an unknown name

struct Treatment {
  Error error;
  unsigned status;
  std::string_view hint = {};  // empty: that of the status
  std::string_view see = {};   // likewise
};

constexpr std::string_view kStopMembers = "Stop the group's consumers first.";
constexpr std::string_view kSendLess = "Send fewer or smaller records, or raise the topic's max.message.bytes.";

// Any other error is 503 if a retry can help, and 400 otherwise.
constexpr Treatment kTreatments[] = {
    {Error::offsetOutOfRange, 400, "Choose an offset between the start and the end of the partition."},
    {Error::invalidTopicException, 400, "A topic's name has up to 249 ASCII letters, digits, '.', '_' and '-'."},
    {Error::invalidReplicationFactor, 400, "Each broker holds at most one replica.", "GET /brokers"},
    {Error::invalidConfig, 400, "mq.toml(5) describes the settings and their ranges."},
    {Error::invalidRegularExpression, 400, "Write the pattern in RE2's syntax."},
    {Error::saslAuthenticationFailed, 401},
    {Error::topicAuthorizationFailed, 403},
    {Error::groupAuthorizationFailed, 403},
    {Error::clusterAuthorizationFailed, 403},
    {Error::transactionalIdAuthorizationFailed, 403},
    {Error::unknownTopicOrPartition, 404, {}, "GET /topics"},
    {Error::unknownTopicId, 404, {}, "GET /topics"},
    {Error::groupIdNotFound, 404, {}, "GET /groups"},
    {Error::transactionalIdNotFound, 404, {}, "GET /transactions"},
    {Error::brokerIdNotRegistered, 404, {}, "GET /brokers"},
    {Error::unknownMemberId, 404},
    {Error::unknownProducerId, 404},
    {Error::resourceNotFound, 404},
    {Error::logDirNotFound, 404},
    {Error::voterNotFound, 404},
    {Error::topicAlreadyExists, 409, "Choose another name, or use the topic that exists."},
    {Error::nonEmptyGroup, 409, kStopMembers},
    {Error::groupSubscribedToTopic, 409, kStopMembers},
    {Error::rebalanceInProgress, 409, kStopMembers},
    {Error::reassignmentInProgress, 409, {}, "GET /reassignments"},
    {Error::noReassignmentInProgress, 409, {}, "GET /reassignments"},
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
    case 403: return "Ask an administrator for an ACL that allows it.";
    case 404: return "Check the name.";
    case 409: return "Look at the present state, and then decide whether to send the request again.";
    case 429: return "Wait a moment, and send the request again.";
    case 500: return "The broker's log has the cause.";
    case 503: return "Send the request again in a moment.";
    case 504: return "Before you repeat a change, check whether it took effect.";
    default: return "Correct the request, and send it again.";
  }
}

std::string_view routeOfStatus(unsigned status) {
  switch (status) {
    case 400: return "GET /openapi.json";
    case 403: return "GET /session";
    case 503:
    case 504: return "GET /health";
    default: return {};
  }
}

}  // namespace

Problem::Problem(Failure cause) : status(treatmentOf(cause.error).status), failure(std::move(cause)) {
  hint = treatmentOf(failure.error).hint;
  see = treatmentOf(failure.error).see;
}

Problem::Problem(api::Mismatch wrong) : Problem(wrong.toFailure()) { mismatch = std::move(wrong); }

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
  if (const std::string_view see = problem.see.empty() ? routeOfStatus(problem.status) : problem.see; !see.empty())
    json["see"] = see;
  if (problem.mismatch && !problem.mismatch->name.empty()) {
    json["field"] = problem.mismatch->name.substr(0, kFieldNameBytesMax);
    json["reason"] = problem.mismatch->problem;
  }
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
