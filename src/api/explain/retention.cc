// What retention deletes next, when, and by which rule.
#include <algorithm>
#include <tuple>

#include "api/explain/rules.h"
#include "api/records/leaders.h"
#include "api/records/segment_map.h"
#include "base/wording.h"

namespace mq::api {
namespace {

// The least is deleted first. A partition without records comes last.
std::tuple<int, int64_t, int64_t> urgencyOf(const Json& deletion) {
  const auto numberOf = [&](const char* name) {
    return deletion.at(name).is_null() ? INT64_MAX : deletion.at(name).get<int64_t>();
  };
  const Json& state = deletion.at("state");
  if (state == "never") return {deletion.at("rule") == "none" ? 4 : 3, 0, 0};
  return {state == "due" ? 0 : state == "held" ? 1 : 2, numberOf("at_ms"), numberOf("bytes_until")};
}

// Of the partitions that have this part, which is "retention" or "local_retention". Null: none has it.
const Json* mostUrgent(const std::vector<Json>& partitions, const char* part) {
  const Json* first = nullptr;
  for (const Json& partition : partitions)
    if (!partition.at(part).is_null() && (!first || urgencyOf(partition.at(part)) < urgencyOf(first->at(part))))
      first = &partition;
  return first;
}

Finding deletionFinding(const std::string& topic, const Json& deletion, std::string_view prefix) {
  const Json &ms = deletion.at("limit_ms"), &bytes = deletion.at("limit_bytes");
  return {
      .severity = Severity::info,
      .summary = deletion.at("summary").get<std::string>(),
      .evidence = {fmt::format("{}retention.ms allows {}.", prefix,
                               ms.is_null() ? "any age" : "an age of " + humanDuration(ms.get<uint64_t>())),
                   fmt::format("{}retention.bytes allows {}.", prefix,
                               bytes.is_null() ? "any size" : humanBytes(bytes.get<uint64_t>()) + " per partition")},
      .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

Finding totalFinding(const std::string& topic, const Json& deletion, const config::TopicSettings& settings) {
  Finding finding = deletionFinding(topic, deletion, "");
  if (!settings.cleanup.deletes)
    finding.evidence = {"cleanup.policy does not include delete, so retention.ms and retention.bytes do not apply."};
  const Json& rule = deletion.at("rule");
  if (rule == "policy" || deletion.at("held_by") == "policy") {
    finding.cause = "retention-policy";
  } else if (rule == "time") {
    finding.cause = "retention-time";
    finding.evidence.emplace_back("A segment is deleted as a whole, when its newest record is too old.");
  } else if (rule == "size") {
    finding.cause = "retention-size";
    finding.evidence.emplace_back("A segment is deleted as a whole, when the later ones alone reach the limit.");
  } else {
    finding.cause = "retention-none";
  }
  if (!settings.retentionPolicy.empty() && finding.cause != "retention-policy")
    finding.evidence.emplace_back("The retention.policy of the topic may delete records earlier, or keep them longer.");
  return finding;
}

Finding localFinding(const std::string& topic, const Json& partition) {
  Finding finding = deletionFinding(topic, partition.at("local_retention"), "local.");
  finding.cause = "retention-local";
  finding.next = fmt::format("mq tier status {}", shellWord(topic));
  const auto& problem = partition.at("tier_problem").get_ref<const std::string&>();
  if (!problem.empty() && partition.at("local_retention").at("state") == "held") {
    finding.cause = "retention-awaits-upload";
    finding.severity = Severity::warning;
    finding.evidence.push_back(fmt::format("Nothing is uploaded, so the local log grows: {}.", problem));
  }
  return finding;
}

Finding compactionFinding(const std::string& topic, const std::vector<Json>& partitions,
                          const config::TopicSettings& settings) {
  const auto compacted = std::ranges::count_if(partitions, [](const Json& one) { return one.at("compacted_end") > 0; });
  return {.cause = "retention-compaction",
          .severity = Severity::info,
          .summary = fmt::format("Compaction removes a record of {} when a later one has the same key.", topic),
          .evidence = {fmt::format("It has run in {} of {}.", compacted, counted(partitions.size(), "partition")),
                       fmt::format("It runs when {:.0f}% of the sealed segments are new (min.cleanable.dirty.ratio).",
                                   100 * settings.minCleanableDirtyRatio),
                       "It never touches the active segment.",
                       fmt::format("A tombstone stays for {} after that (delete.retention.ms).",
                                   humanDuration(settings.deleteRetentionMs))},
          .next = fmt::format("mq topic describe {}", shellWord(topic))};
}

}  // namespace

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
  std::vector<Result<Json>> answers = co_await askLeaders(call, topic, std::move(request));

  std::vector<Json> partitions;
  for (int32_t index = first; index < end; ++index) {
    const metadata::Partition* partition = topic->partition(index);
    if (Result<Json>& answer = answers[index - first])
      partitions.push_back(std::move(*answer));
    else if (partition != nullptr && partition->leader != kNoNode)
      into.unavailableBrokers.push_back(partition->leader);
  }
  if (partitions.empty()) co_return;
  const Json& total = mostUrgent(partitions, "retention")->at("retention");
  if (total.at("rule") != "compaction") into.findings.push_back(totalFinding(scope.topic, total, settings));
  if (const Json* local = mostUrgent(partitions, "local_retention"))
    into.findings.push_back(localFinding(scope.topic, *local));
  if (settings.cleanup.compacts) into.findings.push_back(compactionFinding(scope.topic, partitions, settings));
}

}  // namespace mq::api
