// Gathers the evidence for the rules about a topic and its transactions.
#include "api/cluster_access.h"
#include "api/event_search.h"
#include "api/explain/client_activity.h"
#include "api/explain/last_runs.h"
#include "api/explain/rules.h"
#include "api/records/leaders.h"
#include "api/records/segment_map.h"
#include "api/records/topic_reader.h"
#include "api/topic_lookup.h"
#include "api/transactions/open_transactions.h"
#include "base/escape.h"
#include "monitor/causes.h"
#include "monitor/history/reasons.h"

namespace mq::api {

using monitor::Deletion, monitor::PartitionRetention;

template <>
inline constexpr auto kMembers<Deletion> =
    std::array{member<&Deletion::state>("state"),      member<&Deletion::rule>("rule"),
               member<&Deletion::summary>("summary"),  member<&Deletion::heldBy>("held_by"),
               member<&Deletion::atMs>("at_ms"),       member<&Deletion::bytesUntil>("bytes_until"),
               member<&Deletion::limitMs>("limit_ms"), member<&Deletion::limitBytes>("limit_bytes")};
template <>
inline constexpr auto kMembers<PartitionRetention> = std::array{
    member<&PartitionRetention::total>("retention"), member<&PartitionRetention::local>("local_retention"),
    member<&PartitionRetention::compactedEnd>("compacted_end"),
    member<&PartitionRetention::tierProblem>("tier_problem"), member<&PartitionRetention::lastRuns>("last_runs")};

namespace {

constexpr size_t kTimelineEventsRead = 200, kBlockersShown = 10;

std::string keyWords(const Json& key) {
  if (key.is_string()) return quoteShort(key.get_ref<const std::string&>());
  return quoteShort(key.at("base64").get_ref<const std::string&>()) + " (in base64)";
}

Result<monitor::KeySample> keySampleOf(const Result<Json>& answer) {
  if (!answer) return Failure(answer.errorCode(), messageOf(answer.failure()));
  monitor::KeySample sample{
      answer->at("sampled_records").get<uint64_t>(), answer->at("keyless_records").get<uint64_t>(), {}};
  for (const Json& key : answer->at("items"))
    sample.keys.push_back({keyWords(key.at("key")), key.at("records").get<int64_t>(), key.at("share").get<double>()});
  return sample;
}

std::vector<TopicPartition> scopePartitions(const metadata::Image& image, const TopicScope& scope) {
  std::vector<TopicPartition> partitions;
  const metadata::TopicRef topic = image.topic(scope.topic);
  for (int32_t index = 0; topic != nullptr && index < topic->partitionCount(); ++index)
    if (scope.partition.value_or(index) == index) partitions.push_back({scope.topic, index});
  return partitions;
}

}  // namespace

Co<void> explainReplication(Call& call, TopicScope scope, Explanation& into) {
  const metadata::ImageRef image = call.context.feed().image();
  const metadata::TopicRef topic = image->topic(scope.topic);
  if (topic == nullptr) co_return;
  EventQuery query{.kinds = monitor::kindsIn("leader-moved|leader-lost|unclean-election|topic-created|topic-restored"),
                   .topic = scope.topic,
                   .partition = scope.partition,
                   .limit = kTimelineEventsRead,
                   .changesBefore = {image->offset() + 1}};
  Co<FoundEvents> findingElections = findEvents(call, query);
  query.kinds = monitor::kindsIn("isr-shrunk|topic-created|topic-restored");
  Co<FoundEvents> findingShrinks = findEvents(call, query);
  monitor::ReplicationEvidence evidence{image, scope};
  evidence.fromLeaders = co_await askLeaders(call, topic, scope, into);
  evidence.elections = (co_await findingElections).events;
  evidence.shrinks = (co_await findingShrinks).events;
  const auto outside = outsideIsr(*topic, scope);
  std::set<NodeId> followers;
  for (const auto& entry : outside) followers.insert(entry.first);
  evidence.storageFaults = co_await findStorageFaults(call, std::move(followers));
  into.add(judgeReplication(evidence, call.context.settings(), call.context.shard().wallNow()));
}

Co<void> explainReassignments(Call& call, std::optional<TopicScope> scope, Explanation& into) {
  const metadata::ImageRef image = call.context.feed().image();
  const auto topics = scope ? std::vector{image->topic(scope->topic)} : describableTopics(call);
  std::vector<TopicPartition> moving;
  std::set<NodeId> targets;
  for (const metadata::TopicRef& topic : topics) {
    for (int32_t index = 0; topic != nullptr && index < topic->partitionCount(); ++index) {
      const std::vector<NodeId>& adding = topic->partition(index)->adding;
      if (adding.empty() || (scope && scope->partition.value_or(index) != index)) continue;
      moving.push_back({topic->name, index});
      targets.insert(adding.begin(), adding.end());
    }
  }
  auto faults = co_await findStorageFaults(call, std::move(targets));
  GatheredOffsets offsets;
  if (isAllowedOnCluster(call, admin::Operation::describe)) offsets = co_await gatherOffsets(call.service, moving);
  into.add(judgeReassignments(*image, moving, offsets, std::move(faults), call.context.startConfig().settings()));
}

Co<void> explainHotKeys(Call& call, TopicScope scope, Explanation& into) {
  const metadata::TopicRef topic = call.context.image().topic(scope.topic);
  if (topic == nullptr || topic->partitionCount() < 2) co_return;
  TopicReader reader = readerOfRecent(call, topic, std::nullopt);
  reader.patience = 0s;
  co_await reader.locate();
  reader.addUnavailableLeaders(into.unavailableBrokers);
  const bool mayRead = call.context.allows(call.principal, security::onTopic(admin::Operation::read, scope.topic));
  std::map<int32_t, int64_t> recent;
  for (const InputPartition& input : reader.inputs())
    if (!input.failure) recent[input.partition] = input.unread();
  const auto hottest = monitor::hotPartitions(recent, scope.partition);
  for (const monitor::HotPartition& hot : hottest) {
    Json arguments = {{"topic", scope.topic}, {"partition", hot.partition}, {"limit", 3}};
    Result<Json> sample = Failure(Error::topicAuthorizationFailed, "That needs Read on the topic.");
    if (mayRead) sample = co_await call.ask("records.keys", std::move(arguments));
    into.findings.push_back(hotFinding(scope.topic, hot, kRecentTime, keySampleOf(sample)));
  }
}

Co<void> explainRetention(Call& call, TopicScope scope, Explanation& into) {
  admin::Context& context = call.context;
  const metadata::TopicRef topic = context.image().topic(scope.topic);
  if (!topic || !context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, scope.topic)))
    co_return;
  const config::TopicSettings settings =
      config::resolveTopic(context.settings().topicDefaults, *context.image().topicConfigs(scope.topic));
  const int32_t first = scope.partition.value_or(0), end = scope.partition ? first + 1 : topic->partitionCount();
  LeaderRequest request{.route = kRetentionRoute, .limit = 5s, .patience = 0s};
  for (int32_t index = first; index < end; ++index) request.partitions.emplace_back()["partition"] = index;
  const std::vector<Result<Json>> answers = co_await askLeaders(call, topic, std::move(request));

  std::vector<PartitionRetention> partitions;
  for (int32_t index = first; index < end; ++index) {
    const metadata::Partition* partition = topic->partition(index);
    if (auto answer = decoded<PartitionRetention>(answers[index - first]))
      partitions.push_back(std::move(*answer));
    else if (partition != nullptr && partition->leader != kNoNode &&
             answers[index - first].errorCode() != Error::offsetNotAvailable)
      into.unavailableBrokers.push_back(partition->leader);
  }
  into.add(judgeRetention(scope.topic, partitions, settings));
}

Co<void> addReasonsOfLosses(Call& call, std::vector<Finding>& findings) {
  constexpr size_t kTopicsMax = 5;
  std::map<std::string, Explanation> byTopic;
  for (Finding& loss : findings) {
    const bool isLoss = monitor::hasWord("records-skipped offset-out-of-range share-records-lost", loss.cause) ||
                        std::ranges::count(loss.resources, "error:OFFSET_OUT_OF_RANGE") > 0;
    const auto topic = std::ranges::find(loss.involves, Subject::Kind::topic, &Subject::kind);
    if (!isLoss || !loss.isConcern() || topic == loss.involves.end()) continue;
    const TopicScope scope{.topic = topic->name};
    if (!byTopic.contains(scope.topic) && byTopic.size() < kTopicsMax) {
      co_await explainRetention(call, scope, byTopic[scope.topic]);
      co_await explainKept(call, scope, byTopic[scope.topic]);
    }
    for (const Finding& deletion : byTopic[scope.topic].findings) {
      if (deletion.cause == "records-restorable")
        loss.evidence.push_back("Deleted records can be restored: " + deletion.next);
      if (deletion.cause != "records-deleted") continue;
      loss.evidence.push_back(deletion.summary);
      loss.basis.insert(loss.basis.end(), deletion.basis.begin(), deletion.basis.end());
    }
  }
}

Co<void> explainStableOffset(Call& call, TopicScope scope, Explanation& into) {
  co_await explainTransactions(call, scopePartitions(call.context.image(), scope), into);
}

Co<std::set<TopicPartition>> explainTransactions(Call& call, std::vector<TopicPartition> partitions,
                                                 Explanation& into) {
  std::set<TopicPartition> stalled;
  const auto blocked = co_await findBlockedPartitions(call, std::move(partitions), into.unavailableBrokers);
  if (blocked.empty()) co_return stalled;
  const auto mayRead = [&](const BlockedPartition& one) {
    return call.context.allows(call.principal, security::onTopic(admin::Operation::read, one.partition.topic));
  };
  if (std::ranges::none_of(blocked, mayRead)) {
    into.findings.push_back(hiddenTransactionFinding(blocked.front()));
    co_return stalled;
  }
  const monitor::ClientActivity activity = co_await gatherClientActivity(call);
  const OpenTransactions found = co_await findOpenTransactions(call, partitionsOf(blocked));
  std::ranges::copy(found.unavailableBrokers, std::back_inserter(into.unavailableBrokers));
  auto findings = judgeTransactions(blocked, found.open, activity, call.context.shard().wallNow().value(), stalled);
  for (; findings.size() > kBlockersShown; findings.pop_back())
    if (findings.back().isConcern()) ++into.omitted;
  into.add(std::move(findings));
  co_return stalled;
}

}  // namespace mq::api
