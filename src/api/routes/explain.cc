// The routes of `mq explain`. Each checks its subject, runs the rules of explain/ side by side, and joins their
// findings.
#include <deque>
#include <set>

#include "admin/changes.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/event_items.h"
#include "api/explain/migration.h"
#include "api/explain/rules.h"
#include "api/explain/silences.h"
#include "api/explain/sweep.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/topic_lookup.h"
#include "base/escape.h"
#include "monitor/causes.h"
#include "monitor/history/changes.h"
#include "monitor/rules/cluster.h"
#include "monitor/rules/recent_changes.h"
#include "runtime/tasks.h"

namespace mq::api {
namespace {

constexpr Duration kRuleTimeout = 15s;
constexpr std::string_view kErrorsMatter = "the errors and quotas of clients";
constexpr std::string_view kLinksMatter = "the connections to replicas that are out of sync";
constexpr std::string_view kThrottlesMatter = "replication throttles";
constexpr std::string_view kHeldMatter = "what it uses up in the brokers";

constexpr Field kExplainKeyArgument =
    optional("key", text(0, kNameBytesMax), "Find the record with this key, instead of running the other rules.");
constexpr Field kExplainOffsetArgument =
    optional("offset", integer(0), "Find the record at this offset, instead of running the other rules.");

constexpr Field kExplainGroupArguments[] = {kGroupArgument};
constexpr Field kExplainTopicArguments[] = {kTopicArgument, kExplainKeyArgument, kExplainOffsetArgument};
constexpr Field kExplainPartitionArguments[] = {kTopicArgument, kPartitionArgument, kExplainKeyArgument,
                                                kExplainOffsetArgument};
constexpr Field kExplainBrokerArguments[] = {kBrokerArgument};
constexpr Field kExplainClientArguments[] = {
    field("client", text(1, kNameBytesMax), "A client id, a user as app or User:app, or an IP address."),
};
constexpr Field kExplanationResult[] = {
    field("subject", text(), "What was explained, such as partition orders:3."),
    field("changes", listOf(object("Event", kEventFields)),
          "Administrative changes of the last day to the subject and its topics, newest first: up to five, or more if "
          "findings name them."),
    field("findings", listOf(object("Finding", kFindingFields)),
          "The most severe and urgent first. The answer for the cluster leaves out those with the severity info."),
    field("omitted", integer(0), "How many further problems and warnings there are."),
    field("silenced", listOf(object("Silence", kSilenceFields)), "The silences that have removed findings."),
    field("checked", listOf(text()), "What the brokers have checked."),
    field("unknown", listOf(text()), "What they could not see."),
    kUnavailableResult,
};

// Without a quorum, no controller fences a dead broker or replaces a dead leader.
Co<void> explainStaleMetadata(Call& call, Explanation& into) {
  const admin::Conditions conditions = co_await call.service.options().conditions();
  const auto lost = conditions.find(admin::ConditionId::noQuorum);
  if (lost == conditions.end()) co_return;
  into.findings.push_back(
      {.cause = "metadata-stale",
       .summary = fmt::format(
           "Broker {} has no controller quorum, so it does not know which brokers are online, lead or are in sync.",
           call.context.node()),
       .evidence = {"No leader is elected and no ISR shrinks, so writes that need a dead broker fail."},
       .next = "mq doctor",
       .subject = Subject()});
  if (isAllowedOnCluster(call, admin::Operation::describe))
    for (const admin::ConditionItem& item : lost->second) into.findings.back().evidence.push_back(item.reason);
}

// These findings only repeat the metadata.
bool isStaleWithoutQuorum(const Finding& finding) {
  constexpr std::string_view kCauses[] = {"leader-preferred", "leader-moved", "leader-failover", "broker-online",
                                          "isr-shrank-earlier"};
  return !finding.isConcern() && std::ranges::count(kCauses, finding.cause) > 0;
}

// The subjects whose changes an explanation lists. Empty: all.
std::vector<std::string> changedSubjectsOf(const Subject& subject, const std::deque<Explanation>& parts) {
  if (subject.kind == Subject::Kind::cluster) return {};
  std::vector<std::string> subjects = {subject.key()};
  if (subject.kind == Subject::Kind::client)
    subjects.insert(subjects.end(),
                    {fmt::format("user:{}", security::withoutUserPrefix(subject.name)), "ip:" + subject.name});
  for (const Explanation& part : parts)
    for (const std::string& topic : part.topics) subjects.push_back("topic:" + topic);
  return subjects;
}

// The rules that run for one subject. A rule that fails or takes too long keeps what it has found so far.
class Inquiry {
 public:
  explicit Inquiry(Call& call) : call_(call), silences_(gatherSilences(call)) {}

  // Starts rule(call, subject..., explanation). `matter` completes "The check of ...".
  template <class Rule, class... Arguments>
  void start(std::string_view matter, Rule rule, const Arguments&... subject) {
    checked_.emplace_back(matter);
    running_.push_back(watch(matter, rule(call_, subject..., parts_.emplace_back())));
  }

  // For a rule that needs Describe on the cluster.
  template <class Rule>
  void startIfAllowed(std::string_view matter, Rule rule, const Subject& subject) {
    if (isAllowedOnCluster(call_, admin::Operation::describe)) start(matter, rule, subject);
  }

  template <class Rule, class Argument>
  void startIfLinked(Rule rule, const Argument& subject) {
    if (!call_.context.image().links().byName.empty()) start("the links to other clusters", rule, subject);
  }

  void cannotSee(std::string_view what) { unknown_.emplace_back(what); }

  // `title` names the subject if that is a partition.
  Reply finish(Subject subject, std::string title = "") {
    for (kj::Promise<void>& rule : running_) co_await rule;
    std::vector<Finding> findings;
    std::set<NodeId> unavailable;
    size_t omitted = 0;
    for (Explanation& part : parts_) {
      std::ranges::move(part.findings, std::back_inserter(findings));
      std::ranges::move(part.gaps, std::back_inserter(gaps_));
      std::ranges::move(part.unknown, std::back_inserter(unknown_));
      omitted += part.omitted;
      unavailable.insert(part.unavailableBrokers.begin(), part.unavailableBrokers.end());
    }
    co_await watch("deleted records", addReasonsOfLosses(call_, findings));
    std::vector<Subject> silent;
    if (gaps_.empty()) std::ranges::transform(unavailable, std::back_inserter(silent), Subject::broker);
    for (const NodeId broker : unavailable) gaps_.push_back(fmt::format("Broker {} did not answer.", broker));
    if (!gaps_.empty())
      findings.push_back({.cause = "evidence-missing",
                          .summary = "Some evidence is missing, so there may be other causes.",
                          .evidence = gaps_,
                          .next = "mq doctor",
                          .involves = std::move(silent)});
    if (std::ranges::count(findings, "metadata-stale", &Finding::cause) > 0)
      std::erase_if(findings, isStaleWithoutQuorum);
    for (Finding& finding : findings)
      if (!finding.subject) finding.subject = subject;
    const monitor::Silences silences = co_await silences_;
    std::vector<monitor::Silence> silenced = silences.apply(findings, call_.context.shard().wallNow());
    monitor::markSymptoms(findings);
    if (subject.kind == Subject::Kind::cluster) omitted += rankConcerns(findings, kFindingsMax);
    monitor::sortByUrgency(findings);
    for (Finding& finding : findings)
      if (gaps_.empty() && finding.symptomOf.empty() &&
          monitor::causeNamed(finding.cause).role == monitor::Cause::Role::effect)
        finding.evidence.emplace_back("These are only measurements: the checks found no cause in the brokers.");
    Json changes = co_await relateChanges(subject, findings, unavailable);
    if (!isAllowedOnCluster(call_, admin::Operation::describe)) {
      cannotSee(
          "The errors of other users' clients, and the connections and resources of brokers. They need Describe on the "
          "cluster.");
      for (monitor::Silence& silence : silenced) silence.principal.clear();
    }
    unknown_.insert(unknown_.begin(), gaps_.begin(), gaps_.end());

    Json result = {{"subject", title.empty() ? subject.toString() : title},
                   {"changes", std::move(changes)},
                   {"findings", monitor::jsonOf(findings)},
                   {"omitted", omitted},
                   {"silenced", monitor::jsonOf(silenced)},
                   {"checked", checked_},
                   {"unknown", unknown_},
                   {"unavailable_brokers", nodeList({unavailable.begin(), unavailable.end()})}};
    co_return result;
  }

 private:
  // The findings tell which users and topics matter, so this cannot run beside the rules.
  Co<Json> relateChanges(const Subject& subject, std::vector<Finding>& findings, std::set<NodeId> silent) {
    const std::vector<std::string> asked = changedSubjectsOf(subject, parts_);
    std::vector<Event> events = co_await findRecentChanges(
        call_, asked.empty() ? asked : monitor::subjectsToSearch(asked, findings), std::move(silent));
    Json items = Json::array();
    admin::Context& context = call_.context;
    const monitor::SettingsInForce settings{context.image(), context.settings().topicDefaults,
                                            context.startConfig().settings().topicDefaults};
    for (const Event& event :
         monitor::relateChanges(std::move(events), asked, findings, settings, context.shard().wallNow()))
      items.push_back(itemOfEvent(event));
    for (Finding& finding : findings) {
      finding.resources.clear();
      finding.affects.clear();
      finding.basis.clear();
    }
    co_return items;
  }

  Co<void> watch(std::string_view matter, kj::Promise<void> rule) {
    Shard& shard = call_.context.shard();
    const Instant deadline = shard.now() + kRuleTimeout;
    try {
      co_await shard.within(kRuleTimeout, kj::mv(rule));
    } catch (...) {
      const std::string why = describe(caughtException());
      if (shard.now() < deadline) shard.log().error("api-failed", "the check of {} failed: {}", matter, why);
      std::erase(checked_, matter);
      gaps_.push_back(fmt::format("The check of {} did not finish: {}.", matter, why));
    }
  }

  Call& call_;
  Co<monitor::Silences> silences_;
  std::deque<Explanation> parts_;  // one for each rule, so that the order of the findings does not depend on timing
  std::vector<std::string> checked_;
  std::vector<std::string> gaps_;           // missing evidence, which is a warning
  std::vector<std::string> unknown_;        // what this question never sees
  std::vector<kj::Promise<void>> running_;  // last: the rules use the rest
};

// The failure of a question about something that does not exist, with the event of its deletion. A group also goes with
// its last offsets.
Co<Failure> withDeletion(Call& call, Failure missing, std::string subject, std::string_view kind) {
  const std::vector<Event> events = co_await findRecentChanges(call, {subject});
  const auto deletion = std::ranges::find_if(events, [&](const Event& event) {
    const auto& values = event.changes.front().values;
    return event.kind == kind || (kind == admin::kGroupDeleted && event.kind == admin::kOffsetsChanged &&
                                  !values.empty() && !values.front().to);
  });
  if (deletion == events.end()) co_return missing;
  missing.message += (missing.message.ends_with('.') ? " " : ". ") +
                     monitor::datedChangeOf(*deletion, call.context.shard().wallNow()) + ".";
  if (kind == admin::kGroupDeleted && !monitor::undoOf(*deletion).empty())
    missing.message += " Its event shows the way back; see: mq help cluster events";
  co_return missing;
}

Reply answerAboutGroup(Call& call) {
  const std::string& group = call.text("group");
  const auto allowed = call.context.authorize(call.principal, security::onGroup(admin::Operation::describe, group));
  if (!allowed) co_return allowed.failure();
  Inquiry inquiry(call);
  inquiry.start("the quorum", explainStaleMetadata);
  inquiry.start("members, rebalances, lag and errors", explainGroup, group);
  inquiry.startIfLinked(explainLinkedGroups, group);
  inquiry.cannotSee("What the consumers do with the records that they fetch.");
  // Any other failure is the rule's to explain.
  const Result<Json> status = co_await call.ask("groups.status", call.arguments);
  Result<Json> result = co_await inquiry.finish({Subject::Kind::group, group});
  // A group does not exist while all of its joins are refused.
  const auto isRefusal = [](const Finding& finding) {
    return finding.cause == kWaitsForSourceCause ||
           (finding.isConcern() && finding.subject->kind == Subject::Kind::client);
  };
  if (status.errorCode() == Error::groupIdNotFound && result->at("silenced").empty() &&
      std::ranges::none_of(monitor::findingsIn(*result), isRefusal))
    co_return co_await withDeletion(call, status.failure(), "group:" + group, admin::kGroupDeleted);
  co_return std::move(result);
}

Result<TopicScope> explainedScope(Call& call) {
  TopicScope scope{.topic = call.text("topic")};
  const auto topic = describableTopic(call, scope.topic);
  if (!topic) return topic.failure();
  const int32_t count = (*topic)->partitionCount();
  if (call.has("partition")) scope.partition = call.integer32("partition");
  if (scope.partition >= count) return unknownPartition(**topic, *scope.partition);
  if (call.has("key") && call.has("offset")) return failure(Error::invalidRequest, "Set only one of key and offset.");
  if (call.has("offset") && count == 1) scope.partition = 0;
  if (call.has("offset") && !scope.partition)
    return failure(Error::invalidRequest, "The topic {} has {} partitions. Name the one that has the offset.",
                   quoteShort(scope.topic), count);
  return scope;
}

Reply answerAboutTopic(Call& call) {
  const Result<TopicScope> scope = explainedScope(call);
  if (scope.errorCode() == Error::unknownTopicOrPartition && !call.context.image().topic(call.text("topic"))) {
    Failure missing = co_await withDeletion(call, scope.failure(), "topic:" + call.text("topic"), "topic-deleted");
    missing = co_await explainMissingTopic(call, call.text("topic"), std::move(missing));
    co_return withRestoreCommand(call, call.text("topic"), std::move(missing));
  }
  if (!scope) co_return scope.failure();
  RecordQuery query;
  if (call.has("key")) query.key = call.text("key");
  if (call.has("offset")) query.offset = call.integer("offset");

  Inquiry inquiry(call);
  if (query.key || query.offset) {
    inquiry.start("the record", explainRecord, *scope, query);
  } else {
    inquiry.cannotSee(monitor::kAddressesUntried);
    inquiry.start("the quorum", explainStaleMetadata);
    inquiry.start("replication", explainReplication, *scope);
    inquiry.startIfAllowed(kLinksMatter, explainLinks, {Subject::Kind::topic, scope->topic});
    inquiry.startIfAllowed(kThrottlesMatter, explainThrottles, {Subject::Kind::topic, scope->topic});
    inquiry.startIfAllowed(kHeldMatter, explainResourcesHeld, {Subject::Kind::topic, scope->topic});
    inquiry.start("reassignments", explainReassignments, *scope);
    inquiry.start(kErrorsMatter, explainClientErrors, monitor::IncidentFilter{.topic = scope->topic});
    inquiry.start("the last stable offset", explainStableOffset, *scope);
    inquiry.start("hot keys", explainHotKeys, *scope);
    inquiry.start("retention", explainRetention, *scope);
    inquiry.startIfLinked(explainLinkedTopic, *scope);
  }
  if (isAllowedOnCluster(call, admin::Operation::alter)) inquiry.start("what can be restored", explainKept, *scope);
  co_return co_await inquiry.finish(
      {Subject::Kind::topic, scope->topic},
      scope->partition ? fmt::format("partition {}:{}", scope->topic, *scope->partition) : "");
}

Reply answerAboutBroker(Call& call) {
  if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const Result<NodeId> broker = registeredBroker(call);
  if (!broker) co_return broker.failure();
  Inquiry inquiry(call);
  inquiry.cannotSee(monitor::kAddressesUntried);
  inquiry.start("the quorum", explainStaleMetadata);
  inquiry.start("its state, resources and writes", explainBroker, *broker);
  inquiry.start(kLinksMatter, explainLinks, Subject::broker(*broker));
  inquiry.start(kThrottlesMatter, explainThrottles, Subject::broker(*broker));
  inquiry.start(kErrorsMatter, explainClientErrors, monitor::IncidentFilter{.broker = *broker});
  co_return co_await inquiry.finish(Subject::broker(*broker));
}

Reply answerAboutClient(Call& call) {
  const std::string& client = call.text("client");
  Inquiry inquiry(call);
  inquiry.cannotSee("Requests that never reached a broker.");
  inquiry.start("its connections, logins, errors and quotas", explainClient, client);
  inquiry.start("the metrics that it pushes", explainClientMetrics, client);
  inquiry.startIfAllowed(kHeldMatter, explainResourcesHeld, {Subject::Kind::client, client});
  Result<Json> result = co_await inquiry.finish({Subject::Kind::client, client});
  // The rule finds nothing if the client is another principal's, and this principal may see only its own.
  if (result->at("findings").empty() && result->at("silenced").empty())
    if (auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  co_return std::move(result);
}

Reply answerAboutCluster(Call& call) {
  Inquiry inquiry(call);
  inquiry.start("the quorum, brokers, partitions and settings", sweepDiagnosis);
  inquiry.start("groups, writes and resources", sweepBrokers);
  inquiry.startIfAllowed(kLinksMatter, explainLinks, {});
  inquiry.startIfAllowed(kThrottlesMatter, explainThrottles, {});
  inquiry.start("transactions", sweepTransactions);
  inquiry.startIfLinked(explainLinkedGroups, std::nullopt);
  inquiry.start("reassignments", explainReassignments, std::nullopt);
  inquiry.start(kErrorsMatter, explainClientErrors, monitor::IncidentFilter());
  inquiry.cannotSee(monitor::kAddressesUntried);
  inquiry.cannotSee("Hot keys, which are checked for one topic at a time.");
  co_return co_await inquiry.finish({});
}

constexpr Route kExplainRoutes[] = {
    {.name = "explain.cluster",
     .path = "/explain",
     .summary = "Check the whole cluster, and rank its problems and warnings.",
     .needs = "Describe on each checked topic and group; Describe on the cluster for brokers and other users' clients",
     .result = kExplanationResult,
     .handle = answerAboutCluster},
    {.name = "explain.own-sweep", .handle = sweepOwnBroker},
    {.name = "explain.count", .handle = countOwnFindings},
    {.name = "explain.group",
     .path = "/explain/group/{group}",
     .summary = "Explain why a group lags, rebalances or is stuck.",
     .needs = "Describe on the group",
     .arguments = kExplainGroupArguments,
     .result = kExplanationResult,
     .handle = answerAboutGroup},
    {.name = "explain.topic",
     .path = "/explain/topic/{topic}",
     .summary = "Explain a topic's replication, speed, hot keys and retention, or find a record.",
     .needs = "Describe on the topic; Read to see keys and records",
     .arguments = kExplainTopicArguments,
     .result = kExplanationResult,
     .handle = answerAboutTopic},
    {.name = "explain.partition",
     .path = "/explain/partition/{topic}/{partition}",
     .summary = "Explain the same for one partition.",
     .needs = "Describe on the topic; Read to see keys and records",
     .arguments = kExplainPartitionArguments,
     .result = kExplanationResult,
     .handle = answerAboutTopic},
    {.name = "explain.broker",
     .path = "/explain/broker/{broker}",
     .summary = "Explain why a broker is down or slow, and what it runs out of.",
     .needs = "Describe on the cluster",
     .arguments = kExplainBrokerArguments,
     .result = kExplanationResult,
     .handle = answerAboutBroker},
    {.name = "explain.client",
     .path = "/explain/client/{client}",
     .summary = "Explain why a client was refused, denied or throttled.",
     .needs = "Describe on the cluster, unless the client is the principal's own",
     .arguments = kExplainClientArguments,
     .result = kExplanationResult,
     .handle = answerAboutClient},
};

}  // namespace

std::span<const Route> explainRoutes() { return kExplainRoutes; }

}  // namespace mq::api
