// Why a group lags, rebalances or is stuck. Its coordinator gathers the evidence and applies the rules.
#include "admin/context.h"
#include "api/event_search.h"
#include "api/explain/client_activity.h"
#include "api/explain/rules.h"
#include "api/explain/shares.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/escape.h"
#include "base/group_kinds.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/group_offsets.h"
#include "monitor/groups/group_watch.h"
#include "monitor/rules/group_evidence.h"
#include "monitor/rules/recent_changes.h"

namespace mq::api {

struct GroupAnswer {
  std::vector<Finding> findings;
  std::vector<NodeId> unavailableBrokers;
  std::optional<std::string> type;
  std::optional<std::set<std::string>> memberClients, memberTopics, topics, memberHosts;
};
template <>
inline constexpr auto kMembers<GroupAnswer> =
    std::array{member<&GroupAnswer::findings>("findings"),
               member<&GroupAnswer::unavailableBrokers>("unavailable_brokers"),
               member<&GroupAnswer::type>("type"),
               member<&GroupAnswer::memberClients>("member_clients"),
               member<&GroupAnswer::memberTopics>("member_topics"),
               member<&GroupAnswer::topics>("topics"),
               member<&GroupAnswer::memberHosts>("member_hosts")};

namespace {

constexpr std::string_view kExplainGroupRoute = "groups.explain";

// The history has only expiries of topics for which the group has offsets again.
void explainExpiry(const monitor::GroupEvidence& group, std::vector<Finding>& into) {
  constexpr int64_t kReturnedWithinMs = 3'600'000;
  const auto& rebalances = group.history.rebalances;
  for (const monitor::Event& event : std::views::reverse(group.history.resets)) {
    if (event.changes.empty()) continue;
    if (event.kind != coordinator::kOffsetsExpired) return;  // somebody has chosen the offsets since
    const auto first = std::ranges::find_if(rebalances, [&](const auto& one) { return one.began >= event.time; });
    if (group.ageOf(first != rebalances.end() ? first->began : event.time) > kReturnedWithinMs) return;
    return into.push_back(
        {.cause = "offsets-expired",
         .summary = fmt::format("Group {} came back after its offsets had expired.", group.name()),
         .evidence = {"With auto.offset.reset=latest it has skipped what came while it was away. With earliest it "
                      "reads all again.",
                      "To go back, stop the consumers and seek to the former offsets."},
         .next = group.command("mq group lag"),
         .subject = Subject{Subject::Kind::group, group.status().id},
         .change = monitor::datedChangeOf(event, group.status().now)});
  }
}

Reply explainAtCoordinator(Call& call) {
  auto view = co_await call.service.groups().view(call.principal, call.text("group"));
  if (!view) co_return view.failure();
  Co<monitor::GroupHistory> findingHistory = findGroupHistory(call, view->status);
  const monitor::ClientActivity activity = co_await gatherClientActivity(call);
  monitor::GroupHistory history = co_await findingHistory;
  const GroupWatch& watch = call.service.groups();
  monitor::GroupEvidence group{std::move(*view), std::move(history), watch.curveOf(call.text("group")),
                               watch.progressOf(call.text("group")), activity};
  std::vector<TopicPartition> unstable;
  for (const auto& [partition, offsets] : group.view.reading.offsets)
    if (offsets && offsets->lastStable < offsets->highWatermark) unstable.push_back(partition);
  Explanation transactions;
  group.stalledTransactions = co_await explainTransactions(call, std::move(unstable), transactions);

  std::set<std::string> clients, topics, hosts;
  const auto addClient = [&](const coordinator::MemberProfile& member) {
    clients.insert(member.clientId.substr(0, security::kIncidentNameBytesMax));
    hosts.insert(member.host.substr(member.host.starts_with('/') ? 1 : 0));
  };
  for (const coordinator::MemberStatus& member : group.status().members) {
    addClient(member);
    topics.insert(member.subscribed.begin(), member.subscribed.end());
    for (const auto& assigned : member.assigned) topics.insert(assigned.first);
  }
  if (clients.empty() && !group.history.departures.empty())  // a consumer that cannot log in is no member any more
    addClient(group.history.departures.back().member);
  std::vector<NodeId> unavailable = group.history.unavailableBrokers;
  std::ranges::copy(group.view.reading.unavailableBrokers, std::back_inserter(unavailable));
  std::vector<Finding> findings = findingsOf(group);
  const auto blocked = std::ranges::find(findings, "blocked-by-transaction", &Finding::cause);
  for (const Finding& transaction : transactions.findings)
    if (blocked != findings.end() && transaction.isConcern() == blocked->isConcern())
      blocked->evidence.push_back(transaction.summary);
  explainExpiry(group, findings);
  co_return encoded(GroupAnswer{findings, unavailable, std::string(kafkaName(group.status().type)), clients, topics,
                                group.topics(), hosts});
}

// The coordinator stores no commit while its partition of the offsets topic refuses writes.
Co<void> explainOffsetsLog(Call& call, std::string group, Explanation& into) {
  const TopicScope scope{std::string(coordinator::kOffsetsTopic),
                         coordinator::coordinatorPartitionOf(call.context.image(), group)};
  if (!scope.partition ||
      !call.context.allows(call.principal, security::onTopic(admin::Operation::describe, scope.topic)))
    co_return;
  const metadata::TopicRef topic = call.context.image().topic(scope.topic);
  if (monitor::outsideIsr(*topic, scope).empty()) co_return;
  Explanation log;
  co_await explainReplication(call, scope, log);
  if (std::ranges::none_of(log.findings, &Finding::isProblem)) co_return;
  for (Finding& finding : log.findings) {
    if (!finding.subject) finding.subject = Subject{Subject::Kind::topic, scope.topic};
    if (finding.isConcern()) into.findings.push_back(std::move(finding));
  }
}

constexpr Route kExplainGroupRoutes[] = {
    {.name = kExplainGroupRoute, .place = RunsAt::group, .handle = explainAtCoordinator}};

}  // namespace

Co<void> explainGroup(Call& call, std::string group, Explanation& into) {
  Json arguments = Json::object();
  arguments["group"] = group;
  const auto answer = decoded<GroupAnswer>(co_await call.ask(kExplainGroupRoute, std::move(arguments)));
  monitor::IncidentFilter filter{.group = group};
  if (answer && answer->memberClients) filter.memberClients = *answer->memberClients;
  if (answer && answer->memberTopics) filter.memberTopics = *answer->memberTopics;
  if (answer && answer->memberHosts) filter.memberHosts = *answer->memberHosts;
  co_await explainClientErrors(call, std::move(filter), into);
  if (answer.errorCode() == Error::groupIdNotFound) co_return;
  co_await explainOffsetsLog(call, group, into);
  if (!answer) {
    const Failure& why = answer.failure();
    const bool isDown = isRetriable(why.error);
    into.findings.push_back(
        {.cause = "group-unavailable",
         .severity = isDown ? Severity::problem : Severity::warning,
         .summary = fmt::format("The coordinator of group {} did not show its state.", quoteShort(group)),
         .evidence = {why.message.empty() ? std::string(meaningOf(why.error)) : why.message},
         .next = "mq cluster health",
         .resources = {fmt::format("topic:{}", coordinator::kOffsetsTopic)}});
    co_return;
  }
  into.add(answer->findings);
  if (answer->topics) into.topics.assign(answer->topics->begin(), answer->topics->end());
  std::ranges::copy(answer->unavailableBrokers, std::back_inserter(into.unavailableBrokers));
  if (answer->type == kafkaName(GroupType::share)) co_await explainShares(call, group, into);
}

std::span<const Route> explainGroupRoutes() { return kExplainGroupRoutes; }

}  // namespace mq::api
