// Why a group lags, rebalances or is stuck. Its coordinator gathers the evidence and applies the rules.
#include "admin/context.h"
#include "api/explain/group_evidence.h"
#include "api/explain/rules.h"
#include "api/groups/group_watch.h"
#include "api/record_times.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "base/escape.h"

namespace mq::api {
namespace {

constexpr std::string_view kExplainGroupRoute = "groups.explain";
constexpr size_t kLastRecordsMax = 1000;
constexpr Duration kLastRecordsBudget = 100ms;

Co<std::map<TopicPartition, int64_t>> lastRecordTimes(Call& call, const GroupView& view) {
  std::vector<TopicPartition> partitions;
  std::vector<RecordPlace> places;
  for (const auto& [partition, lag] : view.lags()) {
    const std::optional<PartitionOffsets>& offsets = view.reading.offsets.at(partition);
    const metadata::TopicRef topic = call.context.image().topic(partition.topic);
    if (lag.committed || !offsets || offsets->highWatermark <= offsets->start || topic == nullptr) continue;
    if (places.size() == kLastRecordsMax) break;
    partitions.push_back(partition);
    // The last offset may be a transaction marker.
    places.push_back({{topic->id, partition.partition}, std::max(offsets->start, offsets->highWatermark - 2)});
  }
  const auto times = co_await gatherRecordTimes(call.service, std::move(places), kLastRecordsBudget);
  std::map<TopicPartition, int64_t> found;
  for (size_t i = 0; i < times.size(); ++i) found[partitions[i]] = times[i].ms.value_or(-1);
  co_return found;
}

Reply explainAtCoordinator(Call& call) {
  auto view = co_await viewGroup(call, call.text("group"));
  if (!view) co_return view.failure();
  GroupEvidence group;
  group.view = std::move(*view);
  group.curve = call.service.groups().curveOf(group.status().id);
  group.lastRecordMs = co_await lastRecordTimes(call, group.view);
  group.history = co_await findGroupHistory(call, group.status());

  std::vector<Finding> findings;
  explainRebalances(group, findings);
  explainLag(group, findings);
  Json result = Json::object();
  Json& items = result["findings"] = Json::array();
  for (const Finding& finding : findings) items.push_back(jsonOf(finding));
  std::vector<NodeId> unavailable = group.history.unavailableBrokers;
  std::ranges::copy(group.view.reading.unavailableBrokers, std::back_inserter(unavailable));
  result["unavailable_brokers"] = nodeList(unavailable);
  co_return std::move(result);
}

constexpr Route kExplainGroupRoutes[] = {
    {.name = kExplainGroupRoute, .place = Place::group, .handle = explainAtCoordinator}};

}  // namespace

std::string lagCommand(const GroupEvidence& group) {
  return fmt::format("mq group lag {}", operandWords({group.status().id}));
}

std::string historyCommand(const GroupEvidence& group) {
  return fmt::format("mq group history {}", operandWords({group.status().id}));
}

std::string kickCommand(const GroupEvidence& group, const coordinator::MemberStatus& member) {
  return fmt::format("mq group kick {}", operandWords({group.status().id, member.instance.value_or(member.id)}));
}

Co<void> explainGroup(Call& call, std::string group, Explanation& into) {
  Json arguments = Json::object();
  arguments["group"] = group;
  const Result<Json> answer = co_await call.ask(kExplainGroupRoute, std::move(arguments));
  if (!answer) {
    const Failure& why = answer.failure();
    const bool isDown = isRetriable(why.error);
    into.findings.push_back(
        {.cause = "group-unavailable",
         .severity = isDown ? Severity::problem : Severity::warning,
         .summary = fmt::format("The coordinator of group {} did not show its state.", quoteShort(group)),
         .evidence = {why.message.empty() ? std::string(meaningOf(why.error)) : why.message},
         .next = "mq cluster health"});
    co_return;
  }
  for (const Json& finding : answer->at("findings")) into.findings.push_back(findingOf(finding));
  for (const Json& broker : answer->at("unavailable_brokers"))
    into.unavailableBrokers.emplace_back(broker.get<int32_t>());
}

std::span<const Route> explainGroupRoutes() { return kExplainGroupRoutes; }

}  // namespace mq::api
