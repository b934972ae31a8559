#include "monitor/rules/clients.h"

#include <algorithm>
#include <tuple>

#include "base/escape.h"
#include "base/wording.h"
#include "monitor/causes.h"
#include "monitor/history/reasons.h"
#include "security/acl/acl_checks.h"
#include "security/refusal.h"

namespace mq::monitor {
namespace {

using security::ErrorWeight;
using security::Incident;

constexpr uint64_t kErrorsForRepeated = 5, kLoginsForRepeated = 10, kFailoverErrorsForRepeated = 10;
constexpr int64_t kErrorLastingMs = 10'000;

// The sum of the incidents that differ only in their client and broker.
struct ClientTrouble : BrokerIncident {
  Subject subject;
  Severity refusalSeverity;
  std::set<std::string> clientIds = {}, hosts = {}, brokers = {};
  std::set<std::string> clients = {};  // the ids and hosts, as in Finding::resources
};

// The user of a command or of the console has seen the error already.
bool isOwnTool(std::string_view clientId) { return clientId == "mq" || clientId == "mq-api"; }

struct ErrorRow {
  Error error;
  std::string_view basis;      // see Finding::basis
  std::string_view rule = {};  // what the broker has applied, if the error's own text does not say it
};
constexpr std::string_view kSameInstance = "Another member has joined with the same group.instance.id.";
constexpr std::string_view kNewerEpoch = "Its transactional.id has a newer epoch.";
constexpr ErrorRow kErrorRows[] = {
    {Error::messageTooLarge, "max.message.bytes", "The limit is max.message.bytes of the topic."},
    {Error::recordListTooLarge, "segment.bytes"},
    {Error::notEnoughReplicas, "min.insync.replicas"},
    {Error::unknownTopicOrPartition, "topic-deleted"},
    {Error::unknownTopicId, "topic-deleted"},
    {Error::inconsistentGroupProtocol, "", "All members need a common assignor in partition.assignment.strategy."},
    {Error::invalidSessionTimeout, "", "The limits are group.min.session.timeout.ms and group.max.session.timeout.ms."},
    {Error::invalidTransactionTimeout, "transaction.max.timeout.ms", "The limit is transaction.max.timeout.ms."},
    {Error::fencedInstanceId, "", kSameInstance},
    {Error::unreleasedInstanceId, "", kSameInstance},
    {Error::producerFenced, "transaction-ended|transaction-expired", kNewerEpoch},
    {Error::invalidProducerEpoch, "transaction-ended|transaction-expired", kNewerEpoch},
    {Error::offsetOutOfRange, "", "auto.offset.reset decides where the consumer goes on."},
};

Finding describeRefusal(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string who = someNames(trouble.clientIds.empty() ? trouble.hosts : trouble.clientIds);
  const std::string where = incident.resource.empty() ? "" : " on " + incident.resource;
  Finding finding{.cause = "request-refused",
                  .severity = trouble.refusalSeverity,
                  .summary = incident.action == security::kConnectionRequest
                                 ? fmt::format("A broker closed or refused the connection of {}{}.", who, where)
                                 : fmt::format("{} of {}{} failed with {}: {}.", incident.action, who, where,
                                               incident.error, meaningOf(incident.error))};
  if (std::string_view reason = trouble.tally.reason; !reason.empty())
    finding.evidence.push_back(fmt::format("The reason was: {}{}", reason, reason.ends_with('.') ? "" : "."));
  if (!trouble.cure) finding.evidence.emplace_back("The topic exists now.");
  if (!trouble.remark.empty()) finding.evidence.push_back(trouble.remark);
  if (const auto* row = std::ranges::find(kErrorRows, incident.error, &ErrorRow::error); row != std::end(kErrorRows)) {
    if (!row->rule.empty()) finding.evidence.emplace_back(row->rule);
    if (!row->basis.empty()) finding.basis = kindsIn(row->basis);
  }
  if (incident.error == Error::requestTimedOut) finding.involves = {Subject()};  // any broker may be the slow one
  if (const auto resource = resourceOf(incident); resource && incident.error == Error::offsetOutOfRange)
    finding.involves = {{Subject::Kind::topic, std::string(resource->name)}};
  if ((incident.action == security::kConnectionRequest && incident.error == Error::policyViolation) ||
      incident.error == Error::kafkaStorageError) {
    for (const std::string& broker : trouble.brokers) finding.involves.push_back({Subject::Kind::broker, broker});
  } else if (incident.kind == Incident::Kind::retried && !finding.isConcern()) {
    finding.evidence.emplace_back("Healthy clients get this error at times too.");
  }
  return finding;
}

Finding describeDenial(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string what =
      fmt::format("{} was denied {} on {}", incident.principal, incident.action, incident.resource);
  const std::string reason = fmt::format("The reason was: {}.", trouble.tally.reason);
  if (!trouble.cure)
    return {.cause = "access-restored", .summary = what + ", and is allowed now.", .evidence = {reason}};
  Finding finding{.cause = "access-denied", .summary = what + ".", .evidence = {reason}, .basis = {incident.action}};
  if (incident.action == "IdempotentWrite") finding.basis.emplace_back("Write");
  finding.evidence.emplace_back("Change the ACLs only if this principal should have access.");
  const auto resource = resourceOf(incident);
  if (incident.action == "Describe" && resource && resource->type != security::ResourceType::cluster)
    finding.evidence.emplace_back("Clients ask for Describe first. Consumers then need Read, and producers Write.");
  if (incident.action == "DescribeConfigs") finding.severity = Severity::warning;  // some clients work without it
  return finding;
}

Finding describeFailedLogin(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  std::string what = fmt::format("A login as {} failed", incident.principal);
  if (incident.principal == security::kAnonymous)
    what = fmt::format("A {} from {} failed", incident.action == "Login:TLS" ? "TLS handshake" : "login",
                       someNames(trouble.hosts));
  const std::vector<std::string> evidence = {
      fmt::format("The reason was: {}.", trouble.tally.reason),
      fmt::format("The attempt was {} on {}.", incident.action, incident.resource)};
  if (!trouble.cure)
    return {.cause = "login-restored", .summary = what + ", and the client has logged in since.", .evidence = evidence};
  // A person mistypes a password a few times. An application that is locked out keeps trying.
  const bool keepsTrying = trouble.tally.count >= kLoginsForRepeated &&
                           trouble.tally.last - trouble.tally.first >= kErrorLastingMs &&
                           !isOwnTool(trouble.subject.name);
  return {.cause = "login-failed",
          .severity = keepsTrying ? Severity::problem : Severity::warning,
          .summary = what + ".",
          .evidence = evidence};
}

Finding describeThrottling(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  const std::string what =
      fmt::format("{} was throttled by the quota {}",
                  incident.principal.empty() ? someNames(trouble.hosts) : incident.principal, incident.action);
  std::vector<std::string> evidence = {fmt::format("The quota on each broker was {}.", trouble.tally.reason),
                                       fmt::format("The longest delay was {}.", spanText(trouble.tally.longestDelay))};
  if (!trouble.tally.topics.empty())
    evidence.push_back(fmt::format("It produced to {}.", someNames(trouble.tally.topics)));
  if (!trouble.cure)
    return {.cause = "quota-changed", .summary = what + ", which has changed since.", .evidence = evidence};
  return {.cause = "throttled", .summary = what + ".", .evidence = evidence, .basis = {trouble.quota}};
}

std::vector<std::string> resourcesOfTrouble(const ClientTrouble& trouble) {
  const Incident& incident = trouble.incident;
  std::vector<std::string> resources(trouble.clients.begin(), trouble.clients.end());
  resources.push_back("user:" + incident.principal.substr(incident.principal.find(':') + 1));
  if (incident.error != Error::none) resources.push_back(fmt::format("error:{}", kafkaName(incident.error)));
  for (const std::string& broker : trouble.brokers) resources.push_back("broker:" + broker);
  for (const std::string& topic : trouble.tally.topics) resources.push_back("topic:" + topic);
  if (incident.kind == Incident::Kind::retried && !incident.resource.starts_with("Topic")) {  // a coordinator's log
    if (!incident.resource.starts_with("TransactionalId:")) resources.emplace_back("topic:__consumer_offsets");
    if (!incident.resource.starts_with("Group:")) resources.emplace_back("topic:__transaction_state");
  }
  if (incident.action == "IdempotentWrite") resources.emplace_back("topic:*");  // Write on any topic allows that
  const std::optional<security::Resource> resource = resourceOf(incident);
  if (!resource || resource->type == security::ResourceType::cluster) return resources;
  const std::string_view kind = resource->type == security::ResourceType::topic   ? "topic"
                                : resource->type == security::ResourceType::group ? "group"
                                                                                  : "transaction";
  resources.push_back(fmt::format("{}:{}", kind, resource->name));
  return resources;
}

constexpr std::string_view kErrorsOfEveryRequest = "UNKNOWN_TOPIC_OR_PARTITION FENCED_INSTANCE_ID PRODUCER_FENCED";

// The group or the consumers that cannot fetch or commit because of it.
std::vector<std::string> consumersHeldBy(const Incident& incident, std::vector<std::string> keys) {
  const bool isOfGroup = incident.resource.starts_with("Group:");
  const bool isEvicted = hasWord(causeNamed("session-timed-out").explains, kafkaName(incident.error));
  constexpr std::string_view kHolds = "Read Fetch OffsetCommit TxnOffsetCommit consumer_byte_rate request_percentage";
  const bool isMissing = incident.error == Error::unknownTopicOrPartition && incident.action != "Produce";
  if (isEvicted || !(hasWord(kHolds, incident.action) || isMissing || incident.error == Error::fencedInstanceId))
    return {};
  std::erase_if(keys, [&](const std::string& key) {
    return !key.starts_with("client:") && !key.starts_with(isOfGroup ? "group:" : "topic:");
  });
  return keys;
}

Finding findingOfTrouble(const ClientTrouble& trouble, WallMs now) {
  const auto ago = [&](WallMs time) { return spanText(now - time) + " ago"; };
  const Incident::Kind kind = trouble.incident.kind;
  Finding finding = kind == Incident::Kind::denied        ? describeDenial(trouble)
                    : kind == Incident::Kind::loginFailed ? describeFailedLogin(trouble)
                    : kind == Incident::Kind::throttled   ? describeThrottling(trouble)
                                                          : describeRefusal(trouble);
  const security::IncidentTally& tally = trouble.tally;
  finding.subject = trouble.subject;
  finding.resources = resourcesOfTrouble(trouble);
  if (now - tally.last < kErrorLastingMs + tally.longestDelay / 1ms)
    finding.affects = consumersHeldBy(trouble.incident, finding.resources);
  finding.weight = static_cast<int64_t>(tally.count);
  if (finding.isProblem() && now - tally.last >= security::quietAfter(ErrorWeight::always) / 1ms)
    finding.severity = Severity::warning;
  if (!trouble.cure || now - tally.last >= kRecentIncidentMs) finding.severity = Severity::info;
  finding.next = trouble.cure.value_or(kind == Incident::Kind::denied        ? "mq acl list"
                                       : kind == Incident::Kind::loginFailed ? "mq user list"
                                       : kind == Incident::Kind::throttled   ? "mq quota list"
                                                                             : "mq topic list");
  finding.evidence.push_back(
      tally.count == 1 ? fmt::format("It happened once, {}, on broker {}.", ago(tally.last), someNames(trouble.brokers))
                       : fmt::format("It happened {} times on broker {}, first {} and last {}.", tally.count,
                                     someNames(trouble.brokers), ago(tally.first), ago(tally.last)));
  finding.evidence.push_back(
      fmt::format("The client came from {}{}.", someNames(trouble.hosts),
                  trouble.clientIds.empty() ? "" : ", with the client id " + someNames(trouble.clientIds)));
  return finding;
}

}  // namespace

std::string someNames(const std::set<std::string>& names) { return someOf({names.begin(), names.end()}); }

std::optional<security::Resource> resourceOf(const Incident& incident) {
  const size_t colon = incident.resource.find(':');
  const auto type = security::parseAclName<security::ResourceType>(incident.resource.substr(0, colon));
  if (!type) return std::nullopt;
  return security::Resource{*type, std::string_view(incident.resource).substr(colon + 1)};
}

bool namesClient(std::string_view subject, const security::Principal& client) {
  subject = subject.substr(0, security::kIncidentNameBytesMax);
  return subject == client.clientId || subject == client.name || subject == client.user() || subject == client.host;
}

bool IncidentFilter::matches(const Incident& incident, const security::IncidentTally& tally) const {
  const auto isOn = [&](const security::Resource& resource) {
    return incident.resource == resource.toString().substr(0, security::kIncidentNameBytesMax);
  };
  if (client) return namesClient(*client, {incident.principal, incident.host, incident.clientId});
  if (topic) return isOn(security::Resource::topic(*topic)) || tally.topics.contains(*topic);
  if (!group || isOn(security::Resource::group(*group))) return true;
  if (!memberClients.contains(incident.clientId)) return false;
  if (incident.kind == Incident::Kind::loginFailed) return memberHosts.empty() || memberHosts.contains(incident.host);
  if (incident.kind == Incident::Kind::throttled) return tally.topics.empty();
  const auto resource = resourceOf(incident);
  return incident.action != "Produce" && incident.action != "Write" && resource &&
         resource->type == security::ResourceType::topic && memberTopics.contains(std::string(resource->name));
}

Severity severityOfRefusal(const Incident& incident, const security::IncidentTally& tally, WallMs now) {
  const ErrorWeight weight = security::weightOf(incident.action, incident.error);
  const bool isPresent = now - tally.last < security::quietAfter(weight) / 1ms;
  if (weight == ErrorWeight::always && now - tally.last < kRecentIncidentMs)
    return isPresent ? Severity::problem : Severity::warning;
  if (weight == ErrorWeight::routine || !isPresent || tally.count < kErrorsForRepeated) return Severity::info;
  const bool lasts = tally.last - tally.first >= kErrorLastingMs;
  if (weight == ErrorWeight::ifLasting && (!lasts || tally.count < kFailoverErrorsForRepeated)) return Severity::info;
  return lasts && !isOwnTool(incident.clientId) ? Severity::problem : Severity::warning;
}

std::vector<Finding> explainIncidents(std::vector<BrokerIncident> incidents, WallMs now) {
  std::ranges::stable_sort(incidents, std::greater(), [](const BrokerIncident& one) { return one.tally.last; });
  std::vector<ClientTrouble> troubles;
  std::map<std::tuple<Incident, std::optional<std::string>, Severity>, size_t> indexes;
  for (auto& [broker, incident, tally, cure, remark, quota] : incidents) {
    // Each client is judged alone: one error for each of many clients is no repetition.
    const Severity severity = incident.error == Error::none ? Severity::info : severityOfRefusal(incident, tally, now);
    Subject subject{Subject::Kind::client, incident.clientId.empty() ? incident.host : incident.clientId};
    const std::string clientId = std::exchange(incident.clientId, "");
    const std::string host = std::exchange(incident.host, "");
    auto key = std::tuple(incident, cure, severity);
    if (hasWord(kErrorsOfEveryRequest, kafkaName(incident.error)) && severity != Severity::info)
      key = {Incident{.resource = incident.resource, .error = incident.error}, cure, Severity::warning};
    const auto [known, isNew] = indexes.try_emplace(key, troubles.size());
    if (isNew) troubles.push_back({{broker, incident, tally, cure, remark, quota}, std::move(subject), severity});
    ClientTrouble& trouble = troubles[known->second];
    if (!isNew) trouble.tally.add(tally);
    if (trouble.incident.action != incident.action) trouble.incident.action = "Requests";
    trouble.refusalSeverity = std::min(trouble.refusalSeverity, severity);
    if (!clientId.empty()) trouble.clientIds.insert(quoteShort(clientId));
    trouble.hosts.insert(host);
    trouble.clients.insert({"client:" + clientId, "ip:" + host});
    trouble.brokers.insert(fmt::to_string(broker));
  }
  std::vector<Finding> findings;
  findings.reserve(troubles.size());
  for (const ClientTrouble& trouble : troubles) findings.push_back(findingOfTrouble(trouble, now));
  return findings;
}

}  // namespace mq::monitor
